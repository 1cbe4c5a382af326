package producer

import (
	"fmt"
	"testing"
	"time"

	"github.com/lso-exporter/lso-exporter/internal/testutil/matrix"
	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/lag/cadence"
	"github.com/lso-exporter/lso-exporter/lag/outage"
	"github.com/lso-exporter/lso-exporter/lag/stall"
	"github.com/lso-exporter/lso-exporter/lag/verdict"
	"github.com/lso-exporter/lso-exporter/test/lagtest"
)

func newTracker() *Tracker {
	return New(new(lag.Settings{Period: lagtest.Tick}.WithDefaults()), &verdict.Tracker{})
}

// timedPartition is a partition with the time of its next sweep.
type timedPartition struct {
	partition
	readAt time.Time
}

// afterTransactions runs consecutive transactions of an application on one partition. It returns
// the partition just before the last one ends.
func afterTransactions(tracker *Tracker, application string, lengths ...time.Duration) lag.PartitionView {
	return runTransactions(tracker, &timedPartition{readAt: lagtest.Start}, application, lengths...)
}

func runTransactions(tracker *Tracker, m *timedPartition, application string, lengths ...time.Duration) (p lag.PartitionView) {
	for _, length := range lengths {
		deadline := m.readAt.Add(time.Hour)
		for age := time.Duration(0); age <= length; age += lagtest.Tick {
			p = lag.PartitionView{LastStable: lag.KnownInt[lag.Offset](1), Below: true, StalledFor: age}
			if age > 0 {
				p.Blocker = &lag.Blocker{Verdict: lag.OngoingTransaction, TransactionalID: application, Age: age, Deadline: lag.Known(deadline)}
			}
			tracker.observeHolder(&m.partition, &p, m.readAt, &outage.Set{})
			tracker.settleApplications(&lag.View{Ended: m.readAt})
			m.readAt = m.readAt.Add(lagtest.Tick)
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
		if p := afterTransactions(newTracker(), "sink", c.lengths...); p.Held(lagtest.Tick) != c.held {
			t.Errorf("%v: held %t, want %t", c.lengths, !c.held, c.held)
		}
	}
}

func TestEveryApplicationHasItsOwnCadence(t *testing.T) {
	tracker := newTracker()
	for n := range matrix.Choose(250, 1000) {
		name, usual := fmt.Sprint("sink", n), time.Duration(1+n%5)*time.Minute
		if p := afterTransactions(tracker, name, usual, usual, usual); p.Application != name || p.UsualTransaction != lag.KnownInt(usual) {
			t.Fatalf("%s is %s with %v, want %v", name, p.Application, p.UsualTransaction.OrZero(), usual)
		}
	}
}

// The producer is fast for some time. Then one transaction takes twelve minutes, and the next begins.
func TestOneSlowTransactionIsNotUsual(t *testing.T) {
	for _, fast := range []time.Duration{0, 12 * time.Minute, time.Hour} {
		tracker := newTracker()
		m := &timedPartition{readAt: lagtest.Start, partition: partition{flowed: fast}}
		if p := runTransactions(tracker, m, "app", 12*time.Minute, time.Minute); p.UsualTransaction.IsKnown() {
			t.Errorf("after %v of short transactions, %v is usual", fast, p.UsualTransaction.OrZero())
		}
	}
}

func TestOnlyTimeWithoutAStallIsHealthy(t *testing.T) {
	var stalls stall.Tracker
	tracker := newTracker()
	for i, e := range [][2]lag.Offset{{1, 1}, {5, 5}, {9, 12}, {15, 18}, {15, 20}, {21, 21}, {21, 21}} {
		now := float64(10 * i)
		s := lagtest.Sample(now, lagtest.Topic(1, lagtest.Read(now, 0, 0, e[0], e[1], e[1])))
		view := lag.NewView(&s, lagtest.Tick)
		stalls.Observe(view, &s)
		tracker.Observe(view, &s)
	}
	if got := tracker.topics.Topic("t").Partitions[0].flowed; got != 3*lagtest.Tick {
		t.Errorf("%v of healthy time, want three sweeps", got)
	}
}

func TestAScheduledTransactionIsLearned(t *testing.T) {
	tracker, m := newTracker(), &timedPartition{readAt: lagtest.Start}
	for range 2 {
		runTransactions(tracker, m, "job", 12*time.Minute, 0)
		m.readAt = m.readAt.Add(24 * time.Hour)
		tracker.settleApplications(&lag.View{Ended: m.readAt})
	}
	if p := runTransactions(tracker, m, "job", 12*time.Minute); p.UsualTransaction != lag.KnownInt(12*time.Minute) || p.Held(lagtest.Tick) {
		t.Errorf("in the third run: usual %v, held %t", p.UsualTransaction.OrZero(), p.Held(lagtest.Tick))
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
		{unlearned, time.Hour, true}, {unlearned, time.Hour + 1, false}, {oneBrief, time.Hour + 1, false}, {twoBrief, time.Hour + 1, true},
		{oneLong, cadence.Remembered, true}, {oneLong, cadence.Remembered + 1, false},
	} {
		tracker := newTracker()
		tracker.applications["app"] = &applicationTracker{seen: lagtest.Start, habit: c.habit}
		if tracker.settleApplications(&lag.View{Ended: lagtest.Start.Add(c.idle)}); (tracker.applications["app"] != nil) != c.kept {
			t.Errorf("%+v", c)
		}
	}
}

func TestAnAbortedTransactionIsNotLearned(t *testing.T) {
	for result, want := range map[lag.TransactionResult]time.Duration{lag.Committed: time.Minute, lag.Aborted: 0, lag.TimedOut: 0} {
		ended := []lag.EndedTransaction{{Application: "app", Result: result}}
		for _, view := range []*lag.View{{Ended: lagtest.Start, Fetched: ended}, {Ended: lagtest.Start, TransactionLog: &lag.TransactionLog{Ended: ended}}} {
			tracker := newTracker()
			tracker.applications["app"] = &applicationTracker{seen: lagtest.Start, candidate: time.Minute, ended: lagtest.Start}
			if tracker.settleApplications(view); tracker.applications["app"].habit.Usual != want {
				t.Errorf("%s: the usual duration is %v, want %v", result, tracker.applications["app"].habit.Usual, want)
			}
		}
	}
}

// A hang has no deadline, so nothing else replaces the holder that its partition had before.
func TestAHangNamesItsOwnApplication(t *testing.T) {
	tracker, m := newTracker(), &timedPartition{}
	for _, b := range []lag.Blocker{{TransactionalID: "billing", Verdict: lag.OngoingTransaction}, {TransactionalID: "ledger", Verdict: lag.Hanging}} {
		p := lag.PartitionView{LastStable: lag.KnownInt[lag.Offset](5), StalledFor: time.Minute, Blocker: &b}
		tracker.observeHolder(&m.partition, &p, m.readAt, &outage.Set{})
		if p.Application != b.TransactionalID {
			t.Errorf("%s holds the partition, whose application is %s", b.TransactionalID, p.Application)
		}
	}
}

func TestTransactionDurationIsLearned(t *testing.T) {
	const timeout = 15 * time.Minute
	for _, c := range []struct {
		reason           string
		open, fast, want time.Duration
	}{
		{"checkpoints", 8 * time.Minute, 0, 8 * time.Minute},
		{"a loop of timeouts", timeout, 0, 0},
		{"outages of a fast application", 8 * time.Minute, 30 * time.Minute, 0},
	} {
		tracker, m := newTracker(), &timedPartition{readAt: lagtest.Start}
		var p lag.PartitionView
		for range 4 {
			m.readAt = m.readAt.Add(c.fast)
			m.flowed = c.fast
			deadline := m.readAt.Add(timeout)
			for age := time.Duration(0); age < c.open+2*lagtest.Tick; age += lagtest.Tick {
				p = lag.PartitionView{LastStable: lag.KnownInt[lag.Offset](1)}
				if age > 0 && age <= c.open {
					p.StalledFor, p.Blocker = age, &lag.Blocker{Verdict: lag.OngoingTransaction, TransactionalID: "sink", Age: age, Deadline: lag.Known(deadline)}
				}
				tracker.observeHolder(&m.partition, &p, m.readAt, &outage.Set{})
				tracker.settleApplications(&lag.View{Ended: m.readAt})
				m.readAt = m.readAt.Add(lagtest.Tick)
			}
		}
		if p.UsualTransaction != lag.Positive(c.want) {
			t.Errorf("%s: %v, want %v", c.reason, p.UsualTransaction.OrZero(), c.want)
		}
	}
}
