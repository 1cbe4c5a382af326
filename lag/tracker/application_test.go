package tracker

import (
	"fmt"
	"testing"
	"time"

	"github.com/lso-exporter/lso-exporter/internal/testutil/matrix"
	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/lag/cadence"
)

// afterTransactions runs consecutive transactions of an application on one partition. It returns
// the partition just before the last one ends.
func afterTransactions(tracker *Tracker, application string, lengths ...time.Duration) lag.PartitionView {
	return runTransactions(tracker, &partitionTracker{readAt: start}, application, lengths...)
}

func runTransactions(tracker *Tracker, m *partitionTracker, application string, lengths ...time.Duration) (p lag.PartitionView) {
	for _, length := range lengths {
		deadline := m.readAt.Add(time.Hour)
		for age := time.Duration(0); age <= length; age += tick {
			p = lag.PartitionView{LastStable: lag.KnownInt[lag.Offset](1), Below: true, StalledFor: age}
			if age > 0 {
				p.Blocker = &lag.Blocker{Verdict: lag.OngoingTransaction, TransactionalID: application, Age: age, Deadline: lag.Known(deadline)}
			}
			tracker.observeHolder(m, &p)
			tracker.settleApplications(&lag.View{Ended: m.readAt})
			m.readAt = m.readAt.Add(tick)
		}
	}
	return p
}

func TestOneShortTransactionDoesNotMakeTheNextLate(t *testing.T) {
	const short = 20 * time.Second
	for _, c := range []struct {
		lengths []time.Duration
		held    bool
	}{
		{[]time.Duration{short}, true},
		{[]time.Duration{short, 80 * time.Second}, false},
		{[]time.Duration{short, 90 * time.Second}, true},
		{[]time.Duration{short, short, 30 * time.Second}, true},
	} {
		if p := afterTransactions(New(lag.Settings{Period: tick}), "sink", c.lengths...); p.Held(tick) != c.held {
			t.Errorf("%v: held %t, want %t", c.lengths, !c.held, c.held)
		}
	}
}

func TestEveryApplicationHasItsOwnCadence(t *testing.T) {
	tracker := New(lag.Settings{Period: tick})
	for n := range matrix.Choose(250, 1000) {
		name, usual := fmt.Sprint("sink", n), time.Duration(1+n%5)*time.Minute
		if p := afterTransactions(tracker, name, usual, usual, usual); p.Application != name || p.UsualTransaction != lag.KnownInt(usual) {
			t.Fatalf("%s is %s with %v, want %v", name, p.Application, p.UsualTransaction.OrZero(), usual)
		}
	}
}

// The producer is fast for some time. Then one transaction takes twelve minutes, and the next begins.
func TestOneSlowTransactionIsNotUsual(t *testing.T) {
	for _, fast := range []time.Duration{0, 12 * minute, hour} {
		tracker := New(lag.Settings{Period: tick})
		m := &partitionTracker{readAt: start, flowed: fast}
		if p := runTransactions(tracker, m, "app", 12*minute, minute); p.UsualTransaction.IsKnown() {
			t.Errorf("after %v of short transactions, %v is usual", fast, p.UsualTransaction.OrZero())
		}
	}
}

func TestOnlyTimeWithoutAStallIsHealthy(t *testing.T) {
	tracker := New(lag.Settings{Period: tick})
	for i, e := range [][2]lag.Offset{{1, 1}, {5, 5}, {9, 12}, {15, 18}, {15, 20}, {21, 21}, {21, 21}} {
		now := float64(10 * i)
		tracker.Observe(sampled(now, topic(1, four(now, 0, 0, e[0], e[1], e[1]))))
	}
	if got := tracker.topics["t"].partitions[0].flowed; got != 3*tick {
		t.Errorf("%v of healthy time, want three sweeps", got)
	}
}

func TestAScheduledTransactionIsLearned(t *testing.T) {
	tracker, m := New(lag.Settings{Period: tick}), &partitionTracker{readAt: start}
	for range 2 {
		runTransactions(tracker, m, "job", 12*minute, 0)
		m.readAt = m.readAt.Add(24 * hour)
		tracker.settleApplications(&lag.View{Ended: m.readAt})
	}
	if p := runTransactions(tracker, m, "job", 12*minute); p.UsualTransaction != lag.KnownInt(12*minute) || p.Held(tick) {
		t.Errorf("in the third run: usual %v, held %t", p.UsualTransaction.OrZero(), p.Held(tick))
	}
}

func TestApplicationsAreForgotten(t *testing.T) {
	var (
		unlearned = cadence.Habit{}
		oneBrief  = cadence.Habit{Count: 1, Longest: briefTransaction - 1}
		twoBrief  = cadence.Habit{Count: 2, Longest: briefTransaction - 1}
		oneLong   = cadence.Habit{Count: 1, Longest: briefTransaction}
	)
	for _, c := range []struct {
		habit cadence.Habit
		idle  time.Duration
		kept  bool
	}{
		{unlearned, hour, true}, {unlearned, hour + 1, false}, {oneBrief, hour + 1, false}, {twoBrief, hour + 1, true},
		{oneLong, cadence.Remembered, true}, {oneLong, cadence.Remembered + 1, false},
	} {
		tracker := New(lag.Settings{Period: tick})
		tracker.applications["app"] = &applicationTracker{seen: start, habit: c.habit}
		if tracker.settleApplications(&lag.View{Ended: start.Add(c.idle)}); (tracker.applications["app"] != nil) != c.kept {
			t.Errorf("%+v", c)
		}
	}
}

func TestAnAbortedTransactionIsNotLearned(t *testing.T) {
	for result, want := range map[lag.TransactionResult]time.Duration{lag.Committed: minute, lag.Aborted: 0, lag.TimedOut: 0} {
		ended := []lag.EndedTransaction{{Application: "app", Result: result}}
		for _, view := range []*lag.View{{Ended: start, Fetched: ended}, {Ended: start, TransactionLog: &lag.TransactionLog{Ended: ended}}} {
			tracker := New(lag.Settings{Period: tick})
			tracker.applications["app"] = &applicationTracker{seen: start, candidate: minute, ended: start}
			if tracker.settleApplications(view); tracker.applications["app"].habit.Usual != want {
				t.Errorf("%s: the usual duration is %v, want %v", result, tracker.applications["app"].habit.Usual, want)
			}
		}
	}
}

// A hang has no deadline, so nothing else replaces the holder that its partition had before.
func TestAHangNamesItsOwnApplication(t *testing.T) {
	tracker, partition := New(lag.Settings{Period: 10 * time.Second}), &partitionTracker{}
	for _, b := range []lag.Blocker{{TransactionalID: "billing", Verdict: lag.OngoingTransaction}, {TransactionalID: "ledger", Verdict: lag.Hanging}} {
		p := lag.PartitionView{LastStable: lag.KnownInt[lag.Offset](5), StalledFor: time.Minute, Blocker: &b}
		tracker.observeHolder(partition, &p)
		if p.Application != b.TransactionalID {
			t.Errorf("%s holds the partition, whose application is %s", b.TransactionalID, p.Application)
		}
	}
}
