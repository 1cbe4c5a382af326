package collector

import (
	"fmt"
	"maps"
	"slices"
	"testing"
	"testing/synctest"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/collector/internal/kafka"
	"github.com/lso-exporter/lso-exporter/lag"
)

// shownBy renders a scoped sample: partitions with offsets, and committed
// offsets.
func shownBy(s lag.Sample) string {
	text := ""
	for _, t := range s.Topics {
		for i := range t.Partitions {
			text += fmt.Sprintf("%s-%d %s, ", t.Name, t.Partitions[i].Number, showOffsets(&t.Partitions[i]))
		}
	}
	for i := range s.Groups {
		text += s.Groups[i].Name
		for _, t := range s.Groups[i].Commits {
			for _, c := range t.Partitions {
				offset, _ := c.Offset.Get()
				text += fmt.Sprintf(" %s-%d@%d", t.Topic, c.Partition, offset)
			}
		}
		text += "; "
	}
	return text
}

// noteOffsets notes which partitions a request asks for.
func noteOffsets(requested map[string]bool, r *kmsg.ListOffsetsRequest) {
	for _, topic := range r.Topics {
		for _, p := range topic.Partitions {
			requested[fmt.Sprint(topic.Topic, "-", p.Partition)] = true
		}
	}
}

// inScope returns a sweeper scoped to one member's assignment.
func inScope(sim *cluster, member string) *Sweeper {
	return NewSweeper(sim, Options{
		Serial: true, Disabled: noLookUps, NoPendingCommits: true,
		Assigned: func(m lag.Member) bool { return m.ID == member },
	})
}

// Other members' partitions are neither requested nor exported. The scope is
// unchanged during a rebalance. A partition being reassigned belongs to its
// target member, and one whose topic has lost its last member stays with that member.
func TestScope(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		sim := newCluster(t, 2)
		sim.topic("orders", 2)
		sim.topic("payments", 1)
		g := sim.group("billing", 1, "orders").commit("orders", 0, 3).commit("orders", 1, 4).commit("payments", 0, 6)
		sim.group("other", 2).commit("orders", 1, 5).leave()

		member := g.members[0]
		s := inScope(sim, member)
		want := "orders-0 0 5 7 7, billing orders-0@3; "
		both := "orders-0 0 5 7 7, payments-0 0 5 7 7, billing orders-0@3 payments-0@6; "
		for _, step := range []struct {
			reason string
			change func()
			want   string
		}{
			{"assigned", func() {}, want},
			{"a rebalance", func() { g.join() }, want},
			{"another assignment", func() { g.assign("payments") }, both},
			{"none", func() { g.assign() }, both},
			{"a rebalance after none", func() { g.join() }, both},
			{"the consumer protocol, during a reassignment", func() {
				s = inScope(sim, member)
				g.assign().leave().joinConsumer(member, "payments")
				edit(sim, func(r *kmsg.ConsumerGroupDescribeResponse) {
					r.Groups[0].State, r.Groups[0].Members[0].Assignment.TopicPartitions = "Reconciling", nil
				})
			}, "payments-0 0 5 7 7, billing payments-0@6; "},
		} {
			step.change()
			sim.take()
			requested := make(map[string]bool)
			sim.before = func(_ int32, req kmsg.Request) (kmsg.Response, error) {
				switch r := req.(type) {
				case *kmsg.ListOffsetsRequest:
					noteOffsets(requested, r)
				case *kmsg.OffsetFetchRequest:
					for _, group := range r.Groups {
						requested[group.Group] = true
					}
				}
				return nil, nil
			}
			sample := s.Sweep(t.Context())
			if got := shownBy(sample); got != step.want || len(sample.Missed) > 0 {
				t.Errorf("%s: got %s, want %s; missed %s", step.reason, got, step.want, missed(sample))
			}
			may := map[string]bool{"billing": true}
			for _, topic := range sample.Topics {
				may[topic.Name+"-0"] = true
			}
			if !maps.Equal(requested, may) {
				t.Errorf("%s: requested %v, want %v", step.reason, requested, may)
			}
			if n := len(sim.take()); n > 2+8*2 {
				t.Errorf("%s: %d requests", step.reason, n)
			}
		}
		if got := shownBy(inScope(sim, "another").Sweep(t.Context())); got != "" {
			t.Errorf("another member shows %s", got)
		}
	})
}

// With the partition collectors disabled, offsets are read only for partitions
// with a committed offset.
func TestOnlyNeededOffsetsAreRead(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		sim := newCluster(t, 1)
		sim.topic("orders", 2)
		sim.group("g", 1).commit("orders", 1, 3)
		requested := 0
		sim.before = func(_ int32, req kmsg.Request) (kmsg.Response, error) {
			if r, ok := req.(*kmsg.ListOffsetsRequest); ok {
				requested += len(r.Topics[0].Partitions)
			}
			return nil, nil
		}
		sample := NewSweeper(sim, Options{Serial: true, Disabled: []Collector{Offsets, Transactions}}).Sweep(t.Context())
		if got := showOffsets(partition(t, sample, "orders", 1)); got != "0 5 7 -" || requested != 3 {
			t.Errorf("offsets %s, requested %d of partitions", got, requested)
		}
		if got := showOffsets(partition(t, sample, "orders", 0)); got != "- - - -" || len(sample.Missed) > 0 {
			t.Errorf("offsets %s, missed %s", got, missed(sample))
		}
	})
}

// Blockers are looked up for partitions in scope, and not for partitions that
// are not exported.
func TestScopeLooksUpItsOwnBlockers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		sim := newCluster(t, 2)
		topic := sim.calm("orders", 2)
		for i := range int32(2) {
			topic.write(batchOf{last: 1, producer: int64(100 + i)}, i)
		}
		sim.reveal(onTopics, kafka.ConsumerOffsetsTopic)
		g := sim.group("billing", 1, "orders").commit("orders", 0, 3).commitPending("orders", 0)
		var requested []string
		sim.before = func(_ int32, req kmsg.Request) (kmsg.Response, error) {
			if r, ok := req.(*kmsg.DescribeProducersRequest); ok {
				for _, topic := range r.Topics {
					requested = append(requested, fmt.Sprint(topic.Topic, topic.Partitions))
				}
			}
			return nil, nil
		}
		runner := NewRunner(sim, Options{Serial: true, Assigned: func(m lag.Member) bool { return m.ID == g.members[0] }})
		runner.Sweep(t.Context())
		view := runner.View()
		if len(view.Topics) != 1 || len(view.Topics[0].Partitions) != 1 {
			t.Fatalf("topics %+v", view.Topics)
		}
		b := view.Topics[0].Partitions[0].Blocker
		if b == nil {
			t.Fatal("no blocker")
		}
		if p, _ := b.Producer.Get(); p.ID != 100 {
			t.Errorf("blocker %+v, want producer 100", b)
		}
		if slices.Contains(requested, "orders[1]") || !slices.Contains(requested, "orders[0]") {
			t.Errorf("described the producers of %v", requested)
		}
		if rows := view.Groups[0].Topics[0].Partitions; len(rows) != 1 || rows[0].LSOLag != lag.KnownInt(lag.Count(2)) {
			t.Errorf("rows %+v", rows)
		}
	})
}
