package collector

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/simbroker"
	simkafka "github.com/lso-exporter/lso-exporter/simbroker/kafka"
)

// teamA matches the transactional IDs of one of the teams of these tests.
var teamA = regexp.MustCompile("^(?s:a-.*)$")

// twoTeams returns a cluster on which a-1 and b-1 write orders-0 and payments-0,
// coordinated by brokers 1 and 2.
func twoTeams(t *testing.T) (*cluster, *testProducer, *testProducer) {
	sim := newCluster(t, 2)
	orders, payments := sim.calm("orders", 2), sim.calm("payments", 2)
	sim.group("billing", 1).commit("orders", 0, 3)
	return sim, sim.transaction("a-1", orders, 0), sim.transaction("b-1", payments, 0)
}

// Only partitions written by IDs in scope are requested. They stay in scope
// after a transaction ends, until the ID expires.
func TestScopeOfIDs(t *testing.T) {
	sim, ours, _ := twoTeams(t)
	s := NewSweeper(sim, Options{Serial: true, TransactionalIDs: teamA, Disabled: noLookUps})
	ignoresPattern := false
	requested := make(map[string]bool)
	sim.before = func(_ int32, req kmsg.Request) (kmsg.Response, error) {
		switch r := req.(type) {
		case *kmsg.ListOffsetsRequest:
			noteOffsets(requested, r)
		case *kmsg.ListTransactionsRequest:
			if p := *r.TransactionalIDPattern; p != teamA.String()+"|"+lag.IntentPrefix+".*" {
				t.Errorf("a broker is sent the expression %q", p)
			}
			if ignoresPattern {
				r.TransactionalIDPattern = nil
			}
		case *kmsg.DescribeTransactionsRequest:
			for _, id := range r.TransactionalIDs {
				requested[id] = true
			}
		}
		return nil, nil
	}
	const first, ended, both = "orders-0 0 5 7 7, ", "orders-0 0 8 8 8, ", "orders-0 0 8 8 8, orders-1 0 5 7 7, "
	orders := sim.topics["orders"].block(1)
	restore := sim.simulator.Install(simbroker.HoldMarkers{})
	for _, step := range []struct {
		reason    string
		change    func()
		want      string
		requested []string
	}{
		{"open", func() {}, first, []string{"a-1", "orders-0"}},
		{"on brokers that list all ids", func() { ignoresPattern = true }, first, []string{"a-1", "orders-0"}},
		{"transaction markers in flight", func() { ours.end(kgo.TryCommit) }, first, []string{"a-1", "orders-0"}},
		{"ended", restore, ended, []string{"orders-0"}},
		{"another transaction", func() { ours.add(orders, 1) }, both, []string{"a-1", "orders-0", "orders-1"}},
		{"loading", func() { restore = sim.failCoordinator(1, simkafka.ErrCoordinatorLoadInProgress) }, both, []string{"orders-0", "orders-1"}},
		{"loading on", func() {}, both, []string{"orders-0", "orders-1"}},
		{"loading still", func() {}, both, []string{"orders-0", "orders-1"}},
		{"unaware", func() {
			restore()
			restore = sim.unaware(1)
		}, both, []string{"orders-0", "orders-1"}},
		{"unaware still", func() {}, both, []string{"orders-0", "orders-1"}},
		{"back", func() {
			restore()
			ours.forget()
			sim.producer("a-1", time.Minute)
		}, both, []string{"orders-0", "orders-1"}},
		{"forgotten", ours.forget, both, []string{"orders-0", "orders-1"}},
		{"forgotten still", func() {}, both, []string{"orders-0", "orders-1"}},
		{"forgotten for good", func() {}, "", nil},
	} {
		step.change()
		sim.simulator.Advance(time.Millisecond) // delivers released markers
		sim.take()
		clear(requested)
		sample := s.Sweep(t.Context())
		if got := shownBy(sample); got != step.want {
			t.Errorf("%s: got %q, want %q", step.reason, got, step.want)
		}
		maps.DeleteFunc(requested, func(partition string, _ bool) bool { return strings.HasPrefix(partition, "__") }) // identity checks
		if got := slices.Sorted(maps.Keys(requested)); !slices.Equal(got, step.requested) {
			t.Errorf("%s: requested %v, want %v", step.reason, got, step.requested)
		}
		if loads := strings.HasPrefix(step.reason, "loading"); (len(sample.Missed) > 0) != loads {
			t.Errorf("%s: missed %s", step.reason, missed(sample))
		}
		calls := sim.take()
		for _, c := range calls {
			if slices.Contains([]string{"ListGroups", "DescribeGroups", "ConsumerGroupDescribe", "OffsetFetch"}, c.name) {
				t.Errorf("%s: asked broker %d %s", step.reason, c.broker, c.name)
			}
		}
		if n := len(calls); n > 1+6*2 {
			t.Errorf("%s: %d requests", step.reason, n)
		}
	}
}

// If a broker rejects the ID pattern, it is asked for all IDs. This costs one
// extra request, once.
func TestScopeOfIDsInAnotherSyntax(t *testing.T) {
	sim, _, _ := twoTeams(t)
	sim.before = func(_ int32, req kmsg.Request) (kmsg.Response, error) {
		if r, ok := req.(*kmsg.ListTransactionsRequest); ok && r.TransactionalIDPattern != nil {
			resp := kmsg.NewPtrListTransactionsResponse()
			resp.ErrorCode = 128
			return resp, nil
		}
		return nil, nil
	}
	s := NewSweeper(sim, Options{Serial: true, TransactionalIDs: teamA, Disabled: noLookUps})
	for _, lists := range []int{3, 2} {
		sim.take()
		sample := s.Sweep(t.Context())
		if got := shownBy(sample); got != "orders-0 0 5 7 7, " || len(sample.Missed) > 0 {
			t.Errorf("got %q, missed %s", got, missed(sample))
		}
		n := 0
		for _, c := range sim.take() {
			if c.name == "ListTransactions" {
				n++
			}
		}
		if n != lists {
			t.Errorf("%d lists, want %d", n, lists)
		}
	}
}

// A hanging broker costs its timeout once, and rejoins as soon as it responds.
func TestScopeOfIDsAfterAHang(t *testing.T) { synctest.Test(t, scopeOfIDsAfterAHang) }

func scopeOfIDsAfterAHang(t *testing.T) {
	sim, _, _ := twoTeams(t)
	s := NewSweeper(sim, Options{TransactionalIDs: teamA, Disabled: noLookUps, BrokerTimeout: 20 * time.Millisecond})
	sim.set(func() { sim.hung[1] = true })
	s.Sweep(t.Context())
	if !s.brokers.Suspended(1) {
		t.Error("a broker that hangs is not suspended")
	}
	sim.set(func() { sim.hung[1] = false })
	s.brokers.Wait()
	got := ""
	for range 100 { // a recovered broker has only a short grace period
		got = shownBy(s.Sweep(t.Context()))
		if got != "" && !s.brokers.Suspended(1) {
			break
		}
		s.brokers.Wait()
	}
	if got != "orders-0 0 5 7 7, " {
		t.Errorf("got %q", got)
	}
}

// A partition blocked by another team's transaction is reported as stalled,
// without details. IDs in scope are counted, even if the principal may describe
// no others.
func TestScopeReportsOnlyItsOwnIDs(t *testing.T) {
	sim, ours, theirs := twoTeams(t)
	sim.before = func(_ int32, req kmsg.Request) (kmsg.Response, error) {
		if r, ok := req.(*kmsg.ListTransactionsRequest); ok {
			r.TransactionalIDPattern = nil // old brokers list all IDs
		}
		return nil, nil
	}
	runner := NewRunner(sim, Options{LookUpAfter: time.Nanosecond, Serial: true, TransactionalIDs: teamA, ACLProbeID: "a-", CensusPeriod: time.Second})
	blocker := func() *lag.Blocker {
		t.Helper()
		view := runner.View()
		if len(view.Topics) != 1 || len(view.Topics[0].Partitions) != 1 {
			t.Fatalf("topics %+v", view.Topics)
		}
		return view.Topics[0].Partitions[0].Blocker
	}
	ids := func() string {
		counts, known := runner.View().TransactionalIDs.Get()
		text := ""
		for _, c := range counts {
			if c.Count > 0 {
				text += fmt.Sprintf("%s %d ", c.State, c.Count)
			}
		}
		return fmt.Sprint(text, known)
	}
	sim.take()
	runner.Sweep(t.Context())
	if b := blocker(); b == nil || b.TransactionalID != "a-1" {
		t.Errorf("blocker %+v, want a-1", b)
	}
	if got := ids(); got != "Ongoing 1 true" {
		t.Errorf("ids %s", got)
	}
	// One each for the sweep, the lookup and the ID count.
	if n := len(sim.take()); n > (1+6*2)+(4*2+1)+2*2 {
		t.Errorf("%d requests", n)
	}

	// Another team's transaction blocks the same partition.
	orders := sim.topics["orders"]
	theirs.add(orders, 0).write(orders, 0)
	ours.end(kgo.TryCommit)
	runner.Sweep(t.Context()) // the LSO has moved, so only the next sweep finds a stall
	runner.Sweep(t.Context())
	if b := blocker(); b != nil {
		t.Errorf("reported another team's %+v", b)
	}
	if p := runner.View().Topics[0].Partitions[0]; !p.Below {
		t.Errorf("partition %+v is not below", p)
	}

	// A producer without a known ID may belong to the team.
	sim.allowOnly(onIDs, "a-*")
	runner = NewRunner(sim, Options{Serial: true, TransactionalIDs: teamA, ACLProbeID: "a-", CensusPeriod: time.Second})
	ours.add(orders, 0)
	for range 3 {
		runner.Sweep(t.Context())
	}
	if b := blocker(); b == nil || b.TransactionalID != "" || b.Reason != lag.ReasonNoDescribeOnTransactionalID {
		t.Errorf("blocker %+v, want one whose id may be hidden", b)
	}
	if got := ids(); got != "Ongoing 1 true" {
		t.Errorf("ids %s for who may not describe others", got)
	}
	sim.allowOnly(onIDs, "*")
	sim.hide(onIDs, "a-*")
	runner = NewRunner(sim, Options{Serial: true, TransactionalIDs: teamA, ACLProbeID: "a-", CensusPeriod: time.Second})
	runner.Sweep(t.Context())
	if got := ids(); got != " false" && got != "false" {
		t.Errorf("ids %s for who may not describe them", got)
	}
	if !slices.ContainsFunc(runner.View().Missed, func(m lag.Miss) bool { return m.Kind == lag.MissUnauthorized }) {
		t.Errorf("collection errors %v, want an authorization error", runner.View().Missed)
	}
}
