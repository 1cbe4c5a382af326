package stall

import (
	"testing"
	"time"

	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/test/lagtest"
)

// partitionReading is one sweep's observation of a partition.
type partitionReading struct {
	at            float64
	start, lso    lag.Offset
	hwm           lag.Offset
	id            byte // topic id, 1 if 0
	failed        bool // Metadata was not answered
	below         float64
	observed      float64
	stalled       float64
	regressions   lag.Regressions
	notInThisView bool
}

func TestBelowObservedAndStalled(t *testing.T) {
	gone := partitionReading{lso: lagtest.None, hwm: lagtest.None, start: lagtest.None, notInThisView: true}
	unread := func(at float64) partitionReading { l := gone; l.at = at; return l }
	for _, c := range []struct {
		reason string
		looks  []partitionReading
	}{
		{"overlapping transactions keep LSO < HWM without a stall, until one stays open", []partitionReading{
			{at: 0, lso: 100, hwm: 150},
			{at: 15, lso: 1100, hwm: 1150, below: 15, observed: 15},
			{at: 30, lso: 2100, hwm: 2150, below: 30, observed: 30},
			{at: 45, lso: 3100, hwm: 3150, below: 45, observed: 45},
			{at: 60, lso: 3100, hwm: 9000, below: 60, observed: 60, stalled: 15},
		}},
		{"an interval counts as below by the sweep at its beginning", []partitionReading{
			{at: 0, lso: 5, hwm: 5},
			{at: 15, lso: 5, hwm: 9, observed: 15},
			{at: 30, lso: 9, hwm: 9, below: 15, observed: 30},
			{at: 45, lso: 9, hwm: 9, below: 15, observed: 45},
		}},
		{"a healthy partition is only observed", []partitionReading{
			{at: 0, lso: 5, hwm: 5},
			{at: 15, lso: 7, hwm: 7, observed: 15},
		}},
		{"three periods are an interval", []partitionReading{
			{at: 0, lso: 5, hwm: 9},
			{at: 45, lso: 5, hwm: 9, below: 45, observed: 45, stalled: 45},
		}},
		{"a gap of more than three periods counts for neither, and the stall continues", []partitionReading{
			{at: 0, lso: 5, hwm: 9},
			{at: 45.001, lso: 5, hwm: 9, stalled: 45.001},
			{at: 60, lso: 5, hwm: 9, below: 14.999, observed: 14.999, stalled: 60},
		}},
		{"an interval that ends with a sweep which did not read counts, the one that begins there does not", []partitionReading{
			{at: 0, lso: 5, hwm: 9},
			unread(15),
			{at: 30, lso: 5, hwm: 9, below: 15, observed: 15, stalled: 30},
			{at: 45, lso: 5, hwm: 9, below: 30, observed: 30, stalled: 45},
		}},
		{"the same when nothing at all was read", []partitionReading{
			{at: 0, lso: 5, hwm: 9},
			{at: 15, failed: true, notInThisView: true},
			{at: 30, lso: 5, hwm: 9, below: 15, observed: 15, stalled: 30},
		}},
		{"a sweep that did not read closes an interval that is too long as well", []partitionReading{
			{at: 0, lso: 5, hwm: 9},
			unread(50),
			{at: 60, lso: 5, hwm: 9, stalled: 60},
		}},
		{"a clock that goes back makes no negative interval", []partitionReading{
			{at: 30, lso: 5, hwm: 9},
			{at: 15, lso: 6, hwm: 9},
			{at: 30, lso: 6, hwm: 9, below: 15, observed: 15, stalled: 15},
		}},
		{"the last stable offset moves to another transaction", []partitionReading{
			{at: 0, lso: 5, hwm: 9},
			{at: 15, lso: 5, hwm: 9, below: 15, observed: 15, stalled: 15},
			{at: 30, lso: 7, hwm: 9, below: 30, observed: 30},
			{at: 45, lso: 7, hwm: 12, below: 45, observed: 45, stalled: 15},
		}},
		{"released, then stalled at the same offset by the next transaction", []partitionReading{
			{at: 0, lso: 5, hwm: 9},
			{at: 15, lso: 9, hwm: 9, below: 15, observed: 15},
			{at: 30, lso: 9, hwm: 12, below: 15, observed: 30},
			{at: 45, lso: 9, hwm: 12, below: 30, observed: 45, stalled: 15},
		}},
		{"the log start advances the LSO while the transaction stays open", []partitionReading{
			{at: 0, start: 0, lso: 0, hwm: 8},
			{at: 15, start: 3, lso: 3, hwm: 8, below: 15, observed: 15, stalled: 15},
			{at: 30, start: 5, lso: 5, hwm: 8, below: 30, observed: 30, stalled: 30},
			{at: 45, start: 5, lso: 6, hwm: 8, below: 45, observed: 45},
		}},
		{"the last stable offset goes back to the log start: the log was truncated", []partitionReading{
			{at: 0, start: 3, lso: 6, hwm: 8},
			{at: 15, start: 3, lso: 3, hwm: 8, below: 15, observed: 15, regressions: lag.Regressions{LastStable: 1}},
		}},
		{"a new topic ID resets the state and is not a regression", []partitionReading{
			{at: 0, lso: 5, hwm: 9},
			{at: 15, lso: 5, hwm: 9, below: 15, observed: 15, stalled: 15},
			{at: 30, lso: 2, hwm: 4, id: 2},
			{at: 45, lso: 2, hwm: 4, id: 2, below: 15, observed: 15, stalled: 15},
		}},
		{"a broker without topic IDs gives no evidence of recreation", []partitionReading{
			{at: 0, lso: 5, hwm: 9},
			{at: 15, lso: 5, hwm: 9, id: 255, below: 15, observed: 15, stalled: 15},
			{at: 30, lso: 5, hwm: 9, below: 30, observed: 30, stalled: 30},
		}},
		{"regressions, each offset by itself", []partitionReading{
			{at: 0, start: 4, lso: 5, hwm: 9},
			{at: 15, start: 4, lso: 5, hwm: 8, below: 15, observed: 15, stalled: 15, regressions: lag.Regressions{HighWatermark: 1, LogEnd: 1}},
			{at: 30, start: 3, lso: 4, hwm: 8, below: 30, observed: 30,
				regressions: lag.Regressions{LogStart: 1, LastStable: 1, HighWatermark: 1, LogEnd: 1}},
			unread(45),
			{at: 60, start: 3, lso: 4, hwm: 6, below: 45, observed: 45, stalled: 30,
				regressions: lag.Regressions{LogStart: 1, LastStable: 1, HighWatermark: 2, LogEnd: 2}},
		}},
	} {
		t.Run(c.reason, func(t *testing.T) {
			tracker := &Tracker{}
			for i, l := range c.looks {
				sample := lagtest.Sample(l.at, lagtest.Topic(topicByte(l.id), lagtest.Read(l.at, 0, l.start, l.lso, l.hwm, l.hwm)))
				if l.failed {
					sample = lag.Sample{Started: lagtest.At(l.at).Sent, Ended: lagtest.At(l.at).Sent, Failure: "no broker responded"}
				} else if topicByte(l.id) == 255 {
					sample.Topics[0].ID = lag.TopicID{}
				}
				view := observe(tracker, sample)
				if l.failed {
					continue
				}
				got := view.Topics[0].Partitions[0]
				if l.notInThisView {
					if got.LastStable.IsKnown() {
						t.Errorf("sweep %d: a last stable offset that was not read", i)
					}
					continue
				}
				want := lag.PartitionView{
					Below: l.lso < l.hwm, BelowFor: lagtest.Seconds(l.below), ObservedFor: lagtest.Seconds(l.observed),
					StalledFor: lagtest.Seconds(l.stalled), Regressions: l.regressions,
				}
				if got.Below != want.Below || got.BelowFor != want.BelowFor || got.ObservedFor != want.ObservedFor ||
					got.StalledFor != want.StalledFor || got.Regressions != want.Regressions {
					t.Errorf("sweep %d at %v s:\n got below %v %v, observed %v, stalled %v, regressions %v\nwant below %v %v, observed %v, stalled %v, regressions %v",
						i, l.at, got.Below, got.BelowFor, got.ObservedFor, got.StalledFor, got.Regressions,
						want.Below, want.BelowFor, want.ObservedFor, want.StalledFor, want.Regressions)
				}
			}
		})
	}
}

// topicByte returns the byte of a topic's id, 1 by default.
func topicByte(id byte) byte {
	if id == 0 {
		return 1
	}
	return id
}

func TestIntervalsUseEachPartitionsResponseTimes(t *testing.T) {
	tracker := &Tracker{}
	late := func(ended, responded float64) lag.Sample {
		return lagtest.Sample(ended, lagtest.Topic(1, lagtest.Read(responded, 0, 0, 5, 9, 9)))
	}
	observe(tracker, late(1, 0.5))
	view := observe(tracker, late(12, 10.25))
	p := view.Topics[0].Partitions[0]
	if p.ObservedFor != lagtest.Seconds(9.75) || p.StalledFor != lagtest.Seconds(9.75) {
		t.Errorf("observed %v, stalled %v; want 9.75s between the two responses", p.ObservedFor, p.StalledFor)
	}
}

func TestStateFollowsPartitions(t *testing.T) {
	tracker := &Tracker{}
	observe(tracker, lagtest.Sample(0, lagtest.Topic(1, lagtest.Read(0, 0, 0, 5, 9, 9), lagtest.Read(0, 1, 0, 6, 9, 9))))

	t.Run("a partition is added", func(t *testing.T) {
		view := observe(tracker, lagtest.Sample(10, lagtest.Topic(1, lagtest.Read(10, 0, 0, 5, 9, 9), lagtest.Read(10, 1, 0, 6, 9, 9), lagtest.Read(10, 2, 0, 1, 2, 2))))
		for i, want := range []float64{10, 10, 0} {
			if got := view.Topics[0].Partitions[i].StalledFor; got != lagtest.Seconds(want) {
				t.Errorf("partition %d stalled for %v, want %v s", i, got, want)
			}
		}
	})
	t.Run("Metadata returns an error for the topic", func(t *testing.T) {
		view := observe(tracker, lagtest.Sample(20, []lag.Topic{{Name: "t", ID: lag.TopicID{15: 1}, Unreadable: true}}))
		if len(view.Topics[0].Partitions) != 0 || !view.Topics[0].Unreadable {
			t.Errorf("got %+v, want an unreadable topic", view.Topics[0])
		}
		view = observe(tracker, lagtest.Sample(30, lagtest.Topic(1, lagtest.Read(30, 0, 0, 5, 9, 9))))
		if got := view.Topics[0].Partitions[0]; got.StalledFor != lagtest.Seconds(30) || got.ObservedFor != lagtest.Seconds(20) {
			t.Errorf("stalled %v, observed %v; want 30s and 20s", got.StalledFor, got.ObservedFor)
		}
	})
	t.Run("a deleted topic disappears at once and loses its state", func(t *testing.T) {
		if view := observe(tracker, lagtest.Sample(40, nil)); len(view.Topics) != 0 {
			t.Errorf("got %+v, want no topic", view.Topics)
		}
		if tracker.topics.Topic("t") != nil {
			t.Error("the topic is remembered")
		}
		view := observe(tracker, lagtest.Sample(50, lagtest.Topic(1, lagtest.Read(50, 0, 0, 5, 9, 9))))
		if got := view.Topics[0].Partitions[0]; got.StalledFor != 0 || got.ObservedFor != 0 {
			t.Errorf("stalled %v, observed %v; want 0", got.StalledFor, got.ObservedFor)
		}
	})
}

const period = 15 * time.Second

func observe(tracker *Tracker, s lag.Sample) *lag.View {
	view := lag.NewView(&s, period)
	tracker.Observe(view, &s)
	return view
}
