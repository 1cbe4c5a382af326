package lag

import (
	"testing"
	"time"
)

func TestNearTimeout(t *testing.T) {
	for age, want := range map[time.Duration]bool{9 * time.Minute: false, 9*time.Minute + 1: true} {
		if p := (PartitionView{Blocker: &Blocker{Age: age, Timeout: KnownInt(15 * time.Minute)}}); p.NearTimeout() != want {
			t.Errorf("after %v of 15m: %t", age, !want)
		}
	}
	for _, b := range []*Blocker{nil, {Age: time.Hour}} {
		if p := (PartitionView{Blocker: b}); p.NearTimeout() {
			t.Errorf("%+v has no timeout", b)
		}
	}
}

func TestWhichAgeCounts(t *testing.T) {
	for _, c := range []struct {
		Blocker
		age  time.Duration
		held bool
	}{
		{Blocker{Verdict: OngoingTransaction, AgeSource: AgeByCoordinator}, 2 * time.Minute, false},
		{Blocker{Verdict: Completing, AgeSource: AgeByCoordinator}, 10 * time.Second, false},
		{Blocker{Verdict: Unknown, AgeSource: AgeByProducer}, 10 * time.Second, false},
		{Blocker{Verdict: Hanging, AgeSource: AgeByProducer}, 2 * time.Minute, true},
		{Blocker{Verdict: Overdue, AgeSource: AgeByCoordinator}, 2 * time.Minute, true},
	} {
		c.Age = 2 * time.Minute
		if p := (PartitionView{Below: true, StalledFor: 10 * time.Second, Blocker: &c.Blocker}); p.OpenFor() != c.age || p.Held(time.Hour) != c.held {
			t.Errorf("%s by %s: open for %v, held %t", c.Verdict, c.AgeSource, p.OpenFor(), p.Held(time.Hour))
		}
	}
}
