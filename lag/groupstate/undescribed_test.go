package groupstate_test

import (
	"testing"
	"time"

	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/lag/tracker"
	"github.com/lso-exporter/lso-exporter/test/lagtest"
)

// withoutDescription returns a group whose description failed. Its state is empty if its listing failed too.
func withoutDescription(state string, offsets ...lag.Offset) lag.Group {
	g := lagtest.Committed(offsets...)
	g.State, g.Members, g.Assignment = state, lag.OptionalInt[int]{}, lag.Optional[[]lag.TopicAssignment]{}
	return g
}

// afterSweeps returns a group after some sweeps, in which partition 0 grows and partition 1 stays at offset 9.
func afterSweeps(policy lag.Policy, sweeps ...lag.Group) (last lag.GroupView) {
	views := tracker.New(lag.Settings{Period: 10 * time.Second, Policy: policy})
	for i, g := range sweeps {
		seconds, end := float64(10*i), lag.Offset(10*(i+1))
		topics := lagtest.Topic(1, lagtest.Read(seconds, 0, 0, end, end, end), lagtest.Read(seconds, 1, 0, 9, 9, 9))
		last = views.Observe(lagtest.Sample(seconds, topics, g)).Groups[0]
	}
	return last
}

func TestEmptyWithoutADescription(t *testing.T) {
	for _, c := range []struct {
		reason string
		sweeps []lag.Group
		want   bool
	}{
		{"nothing is known", []lag.Group{withoutDescription("", 5)}, false},
		{"it is listed as empty", []lag.Group{withoutDescription("Empty", 5)}, true},
		{"it was empty", []lag.Group{lagtest.Committed(5), withoutDescription("", 5)}, true},
		{"it had a member", []lag.Group{lagtest.WithOneMember(5), withoutDescription("", 5)}, false},
		{"it was listed with members since", []lag.Group{lagtest.Committed(5), withoutDescription("Stable", 5), withoutDescription("", 5)}, false},
		{"it has committed since", []lag.Group{lagtest.Committed(5), withoutDescription("", 6), withoutDescription("", 6)}, false},
		{"it always commits without members", []lag.Group{lagtest.Committed(5), lagtest.Committed(6), withoutDescription("", 7)}, true},
	} {
		if g := afterSweeps(lag.Policy{}, c.sweeps...); g.Empty() != c.want || g.Members.IsKnown() {
			t.Errorf("%s: empty is %t with members %v, want %t with unknown members", c.reason, g.Empty(), g.Members, c.want)
		}
	}
}

func TestAFailedDescriptionRetiresNoGroup(t *testing.T) {
	ephemeral := lag.Policy{Ephemeral: func(string) bool { return true }}
	for reason, sweeps := range map[string][]lag.Group{
		"it had a member":           {lagtest.WithOneMember(5), withoutDescription("", 5)},
		"it is listed with members": {lagtest.Committed(5), withoutDescription("Stable", 5)},
	} {
		if g := afterSweeps(ephemeral, sweeps...); g.Duty != lag.DutyTrying {
			t.Errorf("%s: the duty is %d, want DutyTrying", reason, g.Duty)
		}
	}
}

// The expiry of a group's committed offsets is forecast from this time.
func TestEmptyForWithoutADescription(t *testing.T) {
	listed := withoutDescription("Empty", 5)
	for reason, sweeps := range map[string][]lag.Group{
		"it was never described": {listed, listed},
		"its member has left":    {lagtest.WithOneMember(5), listed, listed},
		"it was empty before":    {lagtest.Committed(5), withoutDescription("Stable", 5), listed, lagtest.Committed(5)},
		"its listing fails too":  {lagtest.WithOneMember(5), listed, withoutDescription("", 5)},
	} {
		if got := afterSweeps(lag.Policy{}, sweeps...).EmptyFor; got != 10*time.Second {
			t.Errorf("%s: empty for %v, want 10s", reason, got)
		}
	}
}

func TestAFailedDescriptionHidesNoBacklog(t *testing.T) {
	stuck, hidden := lagtest.WithOneMember(lagtest.None, 9), withoutDescription("", lagtest.None, 9)
	if got := afterSweeps(lag.Policy{}, stuck, stuck, hidden).Topics[0].State; got != lag.StateUnknown {
		t.Errorf("with a backlog on a partition without a committed offset, the state is %q, want unknown", got)
	}
	if got := afterSweeps(lag.Policy{}, stuck, hidden).Topics[0].State; got != lag.StateUnknown {
		t.Errorf("with a backlog that begins during the failure, the state is %q, want unknown", got)
	}
	if got := afterSweeps(lag.Policy{}, lagtest.WithOneMember(10), lagtest.WithOneMember(20), withoutDescription("", 30)).Topics[0].State; got != lag.StateCaughtUp {
		t.Errorf("without a backlog, the state is %q, want %q", got, lag.StateCaughtUp)
	}
}

func TestARebalanceHidesNoBacklog(t *testing.T) {
	stuck, rebalancing := lagtest.WithOneMember(lagtest.None, 9), lagtest.WithOneMember(lagtest.None, 9)
	rebalancing.Assignment = lag.Optional[[]lag.TopicAssignment]{}
	if got := afterSweeps(lag.Policy{}, stuck, stuck, rebalancing).Topics[0].State; got != lag.StateUnknown {
		t.Errorf("the state is %q, want unknown", got)
	}
	g := afterSweeps(lag.Policy{}, stuck, stuck, rebalancing, rebalancing, rebalancing, rebalancing, stuck)
	if got := g.Topics[0].Uncommitted[0].WaitingFor; got != 50*time.Second {
		t.Errorf("the backlog has waited for %v, want 50s", got)
	}
}

// A commit during a failed sweep may be an operator's reset, which does not delay the expiry of the offsets.
func TestAGuessedMemberRestartsNoClock(t *testing.T) {
	if got := afterSweeps(lag.Policy{}, lagtest.Committed(5), withoutDescription("", 2), lagtest.Committed(2)).EmptyFor; got != 20*time.Second {
		t.Errorf("empty for %v, want 20s", got)
	}
}

func TestASuccessorNeedsNoDescription(t *testing.T) {
	const renamed = 900 // seconds
	views := tracker.New(lag.Settings{Period: 10 * time.Second})
	var old lag.GroupView
	for now := lag.Offset(0); now < 2*renamed; now += 10 {
		groups := []lag.Group{withoutDescription("Stable", now)}
		if now > renamed {
			groups[0].Name += "-v2"
			groups = []lag.Group{withoutDescription("Empty", renamed), groups[0]}
		}
		seconds := float64(now)
		old = views.Observe(lagtest.Sample(seconds, lagtest.Topic(1, lagtest.Read(seconds, 0, 0, now, now, now)), groups...)).Groups[0]
	}
	if old.Duty != lag.DutyReplaced {
		t.Errorf("the duty is %d, want DutyReplaced", old.Duty)
	}
}
