package collector

import (
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/lag"
)

type responseEdit func(broker int32, req kmsg.Request, resp kmsg.Response)

// override edits every response of type R until remove is called. It is for states that
// the simulator cannot reach or hold. Edits run in order, under the cluster's lock.
func override[R kmsg.Response](c *cluster, edit func(broker int32, req kmsg.Request, resp R)) (remove func()) {
	untyped := responseEdit(func(broker int32, req kmsg.Request, resp kmsg.Response) {
		if typed, ok := resp.(R); ok {
			edit(broker, req, typed)
		}
	})
	c.set(func() { c.overrides = append(c.overrides, &untyped) })
	return func() {
		c.set(func() {
			c.overrides = slices.DeleteFunc(c.overrides, func(e *responseEdit) bool { return e == &untyped })
		})
	}
}

// edit is an override that depends on neither the broker nor the request.
func edit[R kmsg.Response](c *cluster, change func(R)) (remove func()) {
	return override(c, func(_ int32, _ kmsg.Request, resp R) { change(resp) })
}

// reverseResponses keeps the collector from relying on the simulator's sort order.
func (c *cluster) reverseResponses() {
	edit(c, func(r *kmsg.ListOffsetsResponse) { slices.Reverse(r.Topics) })
	edit(c, func(r *kmsg.MetadataResponse) {
		slices.Reverse(r.Topics)
		for _, topic := range r.Topics {
			slices.Reverse(topic.Partitions)
		}
	})
	edit(c, func(r *kmsg.OffsetFetchResponse) {
		for _, group := range r.Groups {
			slices.Reverse(group.Topics)
			for _, topic := range group.Topics {
				slices.Reverse(topic.Partitions)
			}
		}
	})
}

// forbidFetchesAtLSO fails the test if a read_committed Fetch can return no records.
func (c *cluster) forbidFetchesAtLSO() {
	override(c, func(_ int32, req kmsg.Request, r *kmsg.FetchResponse) {
		fetch := req.(*kmsg.FetchRequest)
		for i, topic := range r.Topics {
			for j, p := range topic.Partitions {
				if p.ErrorCode == 0 && fetch.Topics[i].Partitions[j].FetchOffset >= p.LastStableOffset {
					c.t.Errorf("Fetch of %s-%d at or above its LSO %d", topic.Topic, p.Partition, p.LastStableOffset)
				}
			}
		}
	})
}

func omitTopic(r *kmsg.MetadataResponse, name string) {
	r.Topics = slices.DeleteFunc(r.Topics, func(t kmsg.MetadataResponseTopic) bool { return *t.Topic == name })
}

// editMetadata edits the topic in Metadata responses.
func (t *testTopic) editMetadata(change func(*kmsg.MetadataResponseTopic)) {
	edit(t.cluster, func(r *kmsg.MetadataResponse) {
		for i := range r.Topics {
			if *r.Topics[i].Topic == t.name {
				change(&r.Topics[i])
			}
		}
	})
}

// reportLeader replaces a partition's leader in Metadata responses. -1 means none.
func (t *testTopic) reportLeader(partition, leader int32) {
	t.editMetadata(func(topic *kmsg.MetadataResponseTopic) {
		for i := range topic.Partitions {
			if p := &topic.Partitions[i]; p.Partition == partition {
				p.Leader = leader
				if leader < 0 {
					p.ErrorCode = kerr.LeaderNotAvailable.Code
				}
			}
		}
	})
}

// editOffsets edits a partition in the ListOffsets responses of some steps.
func (t *testTopic) editOffsets(partition int32, steps []step, change func(*kmsg.ListOffsetsResponseTopicPartition)) (remove func()) {
	return override(t.cluster, func(_ int32, req kmsg.Request, r *kmsg.ListOffsetsResponse) {
		if !slices.Contains(steps, stepOf(req.(*kmsg.ListOffsetsRequest))) {
			return
		}
		for _, topic := range r.Topics {
			for i, p := range topic.Partitions {
				if topic.Topic == t.name && p.Partition == partition {
					change(&topic.Partitions[i])
				}
			}
		}
	})
}

func (t *testTopic) reportOffset(partition int32, offset int64, steps ...step) (remove func()) {
	return t.editOffsets(partition, steps, func(p *kmsg.ListOffsetsResponseTopicPartition) { p.Offset = offset })
}

func (t *testTopic) failOffsets(partition int32, err *kerr.Error, steps ...step) (remove func()) {
	return t.editOffsets(partition, steps, func(p *kmsg.ListOffsetsResponseTopicPartition) { p.Offset, p.ErrorCode = -1, err.Code })
}

// unlist omits the group from ListGroups responses.
func (g *testGroup) unlist() (remove func()) {
	return edit(g.cluster, func(r *kmsg.ListGroupsResponse) {
		r.Groups = slices.DeleteFunc(r.Groups, func(l kmsg.ListGroupsResponseGroup) bool { return l.Group == g.name })
	})
}

// reportMembers replaces the instance IDs and hosts of a classic group's members.
func (g *testGroup) reportMembers(members ...lag.Member) {
	edit(g.cluster, func(r *kmsg.DescribeGroupsResponse) {
		for _, group := range r.Groups {
			for i := range group.Members {
				m := &group.Members[i]
				if n := slices.Index(g.members, m.MemberID); n >= 0 {
					m.MemberID, m.InstanceID, m.ClientHost = fmt.Sprint("m", n), &members[n].InstanceID, members[n].Host
				}
			}
		}
	})
}

// unaware makes a transaction coordinator respond as if it had not learned of its election.
func (c *cluster) unaware(id int32) (remove func()) {
	return override(c, func(broker int32, _ kmsg.Request, resp kmsg.Response) {
		if broker != id {
			return
		}
		switch r := resp.(type) {
		case *kmsg.ListTransactionsResponse:
			r.TransactionStates = nil
		case *kmsg.DescribeTransactionsResponse:
			for i := range r.TransactionStates {
				r.TransactionStates[i].ErrorCode = kerr.NotCoordinator.Code
			}
		}
	})
}

// loseMarkers reports all transactions as committed, while their partitions stay blocked.
func (c *cluster) loseMarkers() {
	edit(c, func(r *kmsg.ListTransactionsResponse) {
		for i := range r.TransactionStates {
			r.TransactionStates[i].TransactionState = "CompleteCommit"
		}
	})
	edit(c, func(r *kmsg.DescribeTransactionsResponse) {
		for i := range r.TransactionStates {
			r.TransactionStates[i].State, r.TransactionStates[i].Topics = "CompleteCommit", nil
		}
	})
}

// reportConfig replaces a property's value. An empty value denies DescribeConfigs instead.
func (c *cluster) reportConfig(on kmsg.ACLResourceType, name, value string) {
	if value == "" {
		c.deny(kmsg.ACLOperationDescribeConfigs, on, "*")
	}
	edit(c, func(r *kmsg.DescribeConfigsResponse) {
		for _, resource := range r.Resources {
			for i, config := range resource.Configs {
				if config.Name == name {
					resource.Configs[i].Value = &value
				}
			}
		}
	})
}
