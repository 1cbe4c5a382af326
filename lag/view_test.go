package lag_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/test/lagtest"
)

func TestReportedOffsetsAreInOrder(t *testing.T) {
	for _, c := range []struct {
		reason string
		read   lag.Partition
		want   string
	}{
		{"as read", lagtest.Read(0, 0, 1, 5, 7, 9), "1 5 7 9 unstable 2 unreplicated 2"},
		{"empty", lagtest.Read(0, 0, 0, 0, 0, 0), "0 0 0 0 unstable 0 unreplicated 0"},
		{"last stable read after the high watermark lies above it", lagtest.Read(0, 0, 0, 9, 7, 9), "0 7 7 9 unstable 0 unreplicated 2"},
		{"DeleteRecords inside a batch leaves last stable below the log start", lagtest.Read(0, 0, 5, 3, 8, 8), "5 5 8 8 unstable 3 unreplicated 0"},
		{"last stable below a log start at the high watermark", lagtest.Read(0, 0, 8, 3, 8, 8), "8 8 8 8 unstable 0 unreplicated 0"},
		{"log end below the high watermark", lagtest.Read(0, 0, 0, 7, 7, 5), "0 7 7 7 unstable 0 unreplicated 0"},
		{"no log end, as from brokers without replica -2", lagtest.Read(0, 0, 0, 5, 7, lagtest.None), "0 5 7 - unstable 2 unreplicated -"},
		{"a new leader does not know its high watermark yet", lagtest.Read(0, 0, 2, lagtest.None, lagtest.None, 9), "2 - - 9 unstable - unreplicated -"},
		{"the LSO alone does not show whether LSO < HWM", lagtest.Read(0, 0, 2, 4, lagtest.None, 9), "2 - - 9 unstable - unreplicated -"},
		{"high watermark without last stable", lagtest.Read(0, 0, 2, lagtest.None, 7, 9), "2 - 7 9 unstable - unreplicated 2"},
		{"no log start", lagtest.Read(0, 0, lagtest.None, 5, 7, 9), "- 5 7 9 unstable 2 unreplicated 2"},
		{"nothing read", lagtest.Read(0, 0, lagtest.None, lagtest.None, lagtest.None, lagtest.None), "- - - - unstable - unreplicated -"},
		{"the log starts above the high watermark: re-created between the reads", lagtest.Read(0, 0, 50, 3, 3, 3), "- - - - unstable - unreplicated -"},
		{"the log starts above the log end", lagtest.Read(0, 0, 50, lagtest.None, lagtest.None, 3), "- - - - unstable - unreplicated -"},
	} {
		t.Run(c.reason, func(t *testing.T) {
			view := lag.NewView(new(lagtest.Sample(0, lagtest.Topic(1, c.read))), 10*time.Second)
			if got := lagtest.ShowOffsets(view.Topics[0].Partitions[0]); got != c.want {
				t.Errorf("got %s, want %s", got, c.want)
			}
		})
	}
}

func TestNegativeOffsetsAreUnknown(t *testing.T) {
	for _, o := range []lag.Offset{-1, -2, -1001} {
		p := lagtest.Read(0, 0, 0, 5, 7, 9)
		p.HighWatermark.Offset = o
		view := lag.NewView(new(lagtest.Sample(0, lagtest.Topic(1, p))), 10*time.Second)
		if got, want := lagtest.ShowOffsets(view.Topics[0].Partitions[0]), "0 - - 9 unstable - unreplicated -"; got != want {
			t.Errorf("high watermark %d: got %s, want %s", o, got, want)
		}
	}
}

func TestInconsistentPartitionsAreErrors(t *testing.T) {
	sample := lagtest.Sample(0, lagtest.Topic(1, lagtest.Read(0, 0, 50, 3, 3, 3), lagtest.Read(0, 1, 0, 1, 1, 1), lagtest.Read(0, 2, 9, 1, 1, 1)))
	sample.Missed = []lag.Miss{{Kind: lag.MissTimeout, Subject: "broker 2", Count: 1}}
	view := lag.NewView(&sample, 10*time.Second)
	var missed []string
	for _, m := range view.Missed {
		missed = append(missed, fmt.Sprint(m.Kind, " ", m.Subject, " ", m.Count))
	}
	want := "[timeout broker 2 1 inconsistent partitions 2]"
	if got := fmt.Sprint(missed); got != want {
		t.Errorf("missed %s, want %s", got, want)
	}
	if len(sample.Missed) != 1 {
		t.Errorf("the sample was changed: missed %v", sample.Missed)
	}
}

func TestLeaderlessPartitionKeepsItsMetadata(t *testing.T) {
	p := lag.Partition{Number: 1, Leader: lag.NoBroker, Replicas: 3, InSync: 1}
	view := lag.NewView(new(lagtest.Sample(0, lagtest.Topic(1, lagtest.Read(0, 0, 0, 5, 5, 5), p, lagtest.Read(0, 2, 0, 5, 5, 5)))), 10*time.Second)
	got := view.Topics[0].Partitions[1]
	if got.Leader != lag.NoBroker || got.Replicas != 3 || got.InSync != 1 {
		t.Errorf("got leader %d, replicas %d, in sync %d", got.Leader, got.Replicas, got.InSync)
	}
	if text, want := lagtest.ShowOffsets(got), "- - - - unstable - unreplicated -"; text != want {
		t.Errorf("got %s, want %s", text, want)
	}
}

func TestViewExpiresAfterThreePeriods(t *testing.T) {
	view := lag.NewView(new(lagtest.Sample(5, nil)), 10*time.Second)
	for _, c := range []struct {
		now  float64
		want bool
	}{{5, false}, {35, false}, {35.001, true}} {
		if got := view.Expired(lagtest.At(c.now).Answered); got != c.want {
			t.Errorf("expired %v at %v s, want %v", got, c.now, c.want)
		}
	}
}

func TestViewIsComplete(t *testing.T) {
	for _, c := range []struct {
		reason string
		sample lag.Sample
		want   bool
	}{
		{"nothing is missing", lagtest.Sample(0, nil), true},
		{"a broker lacks an API", lag.Sample{Missed: []lag.Miss{{Kind: lag.MissAPIMissing, Count: 1}}}, true},
		{"a partition has no leader", lag.Sample{Missed: []lag.Miss{{Kind: lag.MissAPIMissing, Count: 1}, {Kind: lag.MissNoLeader, Count: 1}}}, false},
		{"no broker responded", lag.Sample{Failure: "no broker responded"}, false},
	} {
		if got := lag.NewView(&c.sample, time.Second).Complete(); got != c.want {
			t.Errorf("%s: complete %v, want %v", c.reason, got, c.want)
		}
	}
}
