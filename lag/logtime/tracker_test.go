package logtime

import (
	"testing"
	"time"

	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/test/lagtest"
)

// sweep applies a sample with one partition, on which one group has a position.
func sweep(tracker *Tracker, s lag.Sample, position lag.Offset) {
	view := lag.NewView(&s, lagtest.Tick)
	tracker.Observe(view, &s)
	tracker.Topic(view, &s.Topics[0]).Keep(0, position)
	tracker.Trim(view)
}

func points(tracker *Tracker) int { return len(tracker.topics.Topic("t").Partitions[0].history.points) }

// A lasting collection error delays the cleanup of histories, but does not stop it.
func TestLastingErrorStopsNoCleanup(t *testing.T) {
	var tracker Tracker
	for n := range 2000 {
		now, end := float64(10*n), lag.Offset(n*n)
		s := lagtest.Sample(now, lagtest.Topic(1, lagtest.Read(now, 0, 0, end, end, end)))
		s.Missed = []lag.Miss{{Kind: lag.MissUnauthorized, Count: 1}}
		sweep(&tracker, s, end)
	}
	if n := points(&tracker); n > 2*historyGrace+2 {
		t.Errorf("the history of a group that is caught up has %d points", n)
	}
}

func TestAGroupThatKeepsUpNeedsFewPoints(t *testing.T) {
	var tracker Tracker
	for n := range 100 {
		now, end := float64(10*n), lag.Offset(10*n)
		sweep(&tracker, lagtest.Sample(now, lagtest.Topic(1, lagtest.Read(now, 0, 0, end, end, end))), end)
	}
	if n := points(&tracker); n > 3 {
		t.Errorf("%d points are kept", n)
	}
}

func TestAnUnknownAgeProvesNoBacklog(t *testing.T) {
	var tracker Tracker
	var s lag.Sample
	for _, e := range []struct {
		seconds float64
		end     lag.Offset
	}{{0, 100}, {600, 200}, {660, 300}} { // the sweeps between these missed the partition
		s = lagtest.Sample(e.seconds, lagtest.Topic(1, lagtest.Read(e.seconds, 0, 0, e.end, e.end, e.end)))
		sweep(&tracker, s, 0)
	}
	times := tracker.Topic(lag.NewView(&s, lagtest.Tick), &s.Topics[0])
	for offset, want := range map[lag.Offset]time.Duration{50: 11 * time.Minute, 150: time.Minute, 250: 0} {
		if got := times.LeastAge(0, offset); got != want {
			t.Errorf("offset %d is %v old, want %v", offset, got, want)
		}
	}
}
