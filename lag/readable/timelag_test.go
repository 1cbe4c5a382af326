package readable_test

import (
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/lag/tracker"
	"github.com/lso-exporter/lso-exporter/test/lagtest"
)

// story simulates a partition and its consumer in ten-second steps.
type story struct {
	reason   string
	steps    int
	produced func(step int) int // records in that step
	consumed func(step int, committed, end lag.Offset) lag.Offset
	start    func(step int, end lag.Offset) lag.Offset // log start
	held     func(step int, end lag.Offset) lag.Offset // last stable offset
	ahead    time.Duration                             // by how much the producers' clock is ahead
	restarts func(step int) bool                       // of the exporter
	noIndex  bool                                      // the time index does not respond
}

// TestTimeLag compares the tracker's ages with the true append times.
func TestTimeLag(t *testing.T) {
	never := func(int) bool { return false }
	even := func(int) int { return 10 }
	whole := func(_ int, end lag.Offset) lag.Offset { return end }
	kept := func(int, lag.Offset) lag.Offset { return 0 }
	half := func(_ int, c, end lag.Offset) lag.Offset { return min(end, c+5) } // falls behind for ever
	for _, s := range []story{
		{reason: "a consumer that falls behind", steps: 2000, produced: even, consumed: half, start: kept, held: whole, restarts: never},
		{reason: "the same, and no time index", steps: 2000, produced: even, consumed: half, start: kept, held: whole, restarts: never, noIndex: true},
		{reason: "the exporter restarts", steps: 600, produced: even, consumed: half, start: kept, held: whole,
			restarts: func(i int) bool { return i%150 == 149 }},
		{reason: "bursts", steps: 600, produced: func(i int) int { return (i % 37) / 36 * 2000 }, start: kept, held: whole, restarts: func(i int) bool { return i == 300 },
			consumed: func(_ int, c, end lag.Offset) lag.Offset { return min(end, c+30) }},
		{reason: "producer and consumer pause in turn", steps: 600, start: kept, held: whole, restarts: func(i int) bool { return i == 320 },
			produced: func(i int) int { return 20 * (i / 50 % 2) },
			consumed: func(i int, c, end lag.Offset) lag.Offset { return min(end, c+25*lag.Offset(i/70%2)) }},
		{reason: "retention overtakes a consumer that is dead", steps: 600, produced: even, held: whole, restarts: func(i int) bool { return i == 400 },
			consumed: func(i int, c, end lag.Offset) lag.Offset { return c },
			start:    func(i int, end lag.Offset) lag.Offset { return max(0, end-1000) / 100 * 100 }},
		{reason: "a transaction blocks the LSO", steps: 300, produced: even, start: kept, restarts: func(i int) bool { return i == 200 },
			consumed: func(i int, c, end lag.Offset) lag.Offset { return min(end, c+9, 1000) },
			held:     func(i int, end lag.Offset) lag.Offset { return min(end, 1000) }},
		{reason: "the producers' clock is a minute ahead", steps: 300, produced: even, consumed: half, start: kept, held: whole, ahead: time.Minute, restarts: never},
	} {
		t.Run(s.reason, func(t *testing.T) { s.play(t) })
	}
}

// play runs the scenario and checks every age.
func (s *story) play(t *testing.T) {
	rnd := rand.New(rand.NewPCG(1, uint64(len(s.reason))))
	views := tracker.New(lag.Settings{Period: lagtest.Tick})
	l := &lagtest.TrueLog{}
	committed := lag.Offset(0)
	known, due, questions := 0, 0, 0
	sinceStart := 0
	for i := range s.steps {
		now := lagtest.Start.Add(time.Duration(i) * lagtest.Tick)
		moments := make([]time.Duration, s.produced(i))
		for k := range moments {
			moments[k] = time.Duration(rnd.Int64N(int64(lagtest.Tick)))
		}
		slices.Sort(moments)
		for _, d := range moments {
			l.Append(now.Add(d), 1, s.ahead)
		}
		now = now.Add(lagtest.Tick)
		committed = s.consumed(i, committed, l.End())
		l.First = s.start(i, l.End())
		sinceStart++
		if s.restarts(i) {
			views, sinceStart = tracker.New(lag.Settings{Period: lagtest.Tick}), 1
		}
		lso := s.held(i, l.End())
		row, requested := s.sweep(views, l, committed, lso, now)
		questions += requested

		position := max(committed, l.First)
		if committed >= l.End() {
			if row.HWMLagFor != lag.KnownInt(time.Duration(0)) || row.LSOLagFor != lag.KnownInt(time.Duration(0)) {
				t.Fatalf("step %d: everything is read, ages %v and %v", i, row.LSOLagFor, row.HWMLagFor)
			}
			continue
		}
		if position >= lso && row.LSOLagFor.IsKnown() {
			t.Fatalf("step %d: nothing is readable below %d, age %v", i, lso, row.LSOLagFor.OrZero())
		}
		truth := now.Sub(l.Appended[position])
		due++
		age, ok := row.HWMLagFor.Get()
		if !ok {
			continue
		}
		known++
		if lsoAge, ok := row.LSOLagFor.Get(); ok && lsoAge != age {
			t.Fatalf("step %d: ages %v and %v of the same record", i, lsoAge, age)
		}
		// Records appended before the exporter started use producer timestamps,
		// capped at the time they were first seen.
		allowed := max(2*lagtest.Tick, truth/7) + s.ahead
		if off := (age - truth).Abs(); off > allowed || age < 0 {
			t.Fatalf("step %d, %d since the exporter began: offset %d of %d: age %v, in truth %v", i, sinceStart, position, l.End(), age, truth)
		}
	}
	t.Logf("known %d of %d times, %d lookups", known, due, questions)
	if known < due*9/10 && !s.noIndex {
		t.Errorf("the age is known in %d of %d sweeps", known, due)
	}
}

// sweep feeds the log to a tracker, with four rounds of timestamp lookups, and
// returns the group's row.
func (s *story) sweep(views *tracker.Tracker, l *lagtest.TrueLog, committed, lso lag.Offset, now time.Time) (row lag.GroupPartitionView, requested int) {
	w := &lag.Window{Sent: now, Answered: now}
	p := lag.Partition{
		Leader: 1, LogStart: lag.Reading{Offset: l.First, Within: w}, LastStable: lag.Reading{Offset: lso, Within: w}, HighWatermark: lag.Reading{Offset: l.End(), Within: w}, LogEnd: lag.Reading{Offset: l.End(), Within: w},
	}
	g := lagtest.GroupOf(lag.TopicCommits{Topic: "t", Partitions: lagtest.Commits(committed)})
	sample := lag.Sample{Started: now, Ended: now, Cluster: lag.Known(lag.Cluster{}), Topics: lagtest.Topic(1, p), Groups: []lag.Group{g}}
	for range 4 {
		wants := views.SearchDates(&sample)(&sample)
		if len(wants) == 0 || s.noIndex {
			break
		}
		requested += len(wants)
		read := &sample.Topics[0].Partitions[0]
		read.Datings = append(read.Datings, l.Find(wants[0].Timestamp))
	}
	v := views.Observe(sample)
	return v.Groups[0].Topics[0].Partitions[0], requested
}

// A consumer that keeps up needs no timestamp lookups. The tracker's history is
// enough.
func TestHealthyGroupsNeedNoLookups(t *testing.T) {
	s := &story{}
	views := tracker.New(lag.Settings{Period: lagtest.Tick})
	l := &lagtest.TrueLog{}
	for i := range 100 {
		now := lagtest.Start.Add(time.Duration(i) * lagtest.Tick)
		committed := l.End()
		if _, requested := s.sweep(views, l, committed, l.End(), now); requested > 0 {
			t.Fatalf("sweep %d: %d lookups", i, requested)
		}
		l.Append(now.Add(time.Second), 10, 0)
	}
}
