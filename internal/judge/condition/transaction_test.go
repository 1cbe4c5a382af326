package condition

import (
	"testing"
	"time"

	"github.com/lso-exporter/lso-exporter/lag"
)

// stalledView returns a view whose only partition has been stalled at an offset for some time.
func stalledView(now time.Duration, topic byte, lso lag.Offset, stalled time.Duration, b *lag.Blocker) *lag.View {
	p := lag.PartitionView{LastStable: lag.Known(lso), HighWatermark: lag.Known(lso + 1), Below: true, StalledFor: stalled, Blocker: b}
	return &lag.View{
		Ended: time.Unix(1_800_000_000, 0).Add(now), Period: 10 * time.Second,
		Topics: []lag.TopicView{{Name: "out", ID: lag.TopicID{topic}, Partitions: []lag.PartitionView{p}}},
	}
}

func TestProducerTimestampsDateOnlyHangs(t *testing.T) {
	for verdict, want := range map[lag.Verdict]time.Duration{lag.Unknown: 2 * time.Minute, lag.Hanging: time.Hour, lag.Ownerless: time.Hour} {
		b := &lag.Blocker{Verdict: verdict, Age: time.Hour, AgeSource: lag.AgeByProducer}
		if got := NewTracker(Policy{}).Judge(stalledView(0, 1, 5, 2*time.Minute, b)).Find(Stalled, OfPartition("out", 0)).For; got != want {
			t.Errorf("%s: stalled for %v, want %v", verdict, got, want)
		}
	}
}

func TestRecreatedTopicStartsANewStall(t *testing.T) {
	tracker := NewTracker(Policy{})
	tracker.Judge(stalledView(0, 1, 0, 20*time.Minute, nil))
	if got := tracker.Judge(stalledView(time.Minute, 2, 0, 40*time.Second, nil)).Find(Stalled, OfPartition("out", 0)).For; got != 40*time.Second {
		t.Errorf("stalled for %v, want 40s", got)
	}
}

func TestRecurringStallIsOrdinaryUntilOneTakesLonger(t *testing.T) {
	tracker := NewTracker(Policy{})
	for i, stall := range []struct {
		lasts time.Duration
		want  Concern
	}{{2 * time.Minute, Trouble}, {2 * time.Minute, Trouble}, {2 * time.Minute, Ordinary}, {time.Minute, Ordinary}, {4 * time.Minute, Trouble}} {
		set := tracker.Judge(stalledView(time.Duration(i*i)*time.Hour, 1, lag.Offset(i), stall.lasts, nil))
		if got := set.Find(Stalled, OfPartition("out", 0)).Concern; got != stall.want {
			t.Errorf("stall %d has concern %d, want %d", i, got, stall.want)
		}
	}
}

func TestDeclaredDurationCoversAPendingCommit(t *testing.T) {
	const declared = 10 * time.Minute
	for pending, want := range map[time.Duration]bool{8 * time.Minute: false, 16 * time.Minute: true} {
		set := NewTracker(Policy{TransactionDuration: func(string) time.Duration { return declared }}).Judge(&lag.View{
			Topics: []lag.TopicView{{Name: "__consumer_offsets", Partitions: []lag.PartitionView{{Application: "app", UsualTransaction: lag.Known(declared)}}}},
			Groups: []lag.GroupView{{Name: "g", Pending: []lag.PendingCommit{{Topic: "in", For: pending}}}},
		})
		if got := set.Find(PendingCommit, Subject{Group: "g", Topic: "in", Partition: "0"}) != nil; got != want {
			t.Errorf("pending for %v: has a condition %t, want %t", pending, got, want)
		}
	}
}

func TestAbortingWaitsAfterTheLastCommit(t *testing.T) {
	tracker := NewTracker(Policy{})
	for now := time.Duration(0); now <= 2*withoutCommit; now += 10 * time.Second {
		result := lag.Aborted
		if now == 0 {
			result = lag.Committed
		}
		log := &lag.TransactionLog{Ended: []lag.EndedTransaction{{Application: "a", Result: result}}}
		set := tracker.Judge(&lag.View{Ended: time.Unix(1_800_000_000, 0).Add(now), TransactionLog: log})
		if got, want := set.Holds(Aborting, Subject{Application: "a"}), now > withoutCommit; got != want {
			t.Fatalf("%v after a commit: aborting is %t, want %t", now, got, want)
		}
	}
}
