package lag

import (
	"fmt"
	"testing"
	"time"
)

// afterTransactions runs consecutive transactions of an application on one partition. It returns
// the partition just before the last one ends.
func afterTransactions(tracker *Tracker, application string, lengths ...time.Duration) (p PartitionView) {
	m := &partitionTracker{readAt: start}
	for _, length := range lengths {
		deadline := m.readAt.Add(time.Hour)
		for age := time.Duration(0); age <= length; age += tick {
			p = PartitionView{LastStable: Known[Offset](1), Below: true, StalledFor: age}
			if age > 0 {
				p.Blocker = &Blocker{Verdict: OngoingTransaction, TransactionalID: application, Age: age, Deadline: Known(deadline)}
			}
			tracker.observeHolder(m, &p)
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
		if p := afterTransactions(NewTracker(tick), "sink", c.lengths...); p.Held(tick) != c.held {
			t.Errorf("%v: held %t, want %t", c.lengths, !c.held, c.held)
		}
	}
}

func TestEveryApplicationHasItsOwnCadence(t *testing.T) {
	tracker := NewTracker(tick)
	for n := range 1000 {
		name, usual := fmt.Sprint("sink", n), time.Duration(1+n%5)*time.Minute
		if p := afterTransactions(tracker, name, usual, usual); p.Application != name || p.UsualTransaction != Known(usual) {
			t.Fatalf("%s is %s with %v, want %v", name, p.Application, p.UsualTransaction.value, usual)
		}
	}
}
