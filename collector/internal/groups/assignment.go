package groups

import (
	"cmp"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/collector/internal/topology"
	"github.com/lso-exporter/lso-exporter/lag"
)

// assignments collects the partitions that the members of a group are assigned.
type assignments struct {
	topo      *topology.Topology
	owners    map[string][]lag.AssignedPartition // by topic
	elsewhere bool                               // a topic that is not monitored is assigned
}

func newAssignments(topo *topology.Topology) *assignments {
	return &assignments{topo: topo, owners: make(map[string][]lag.AssignedPartition)}
}

// inTransit converts between a member's index and the owner of a partition that is
// only in that member's target assignment; see lag.AssignedPartition.
func inTransit(member int) int { return ^member }

func (a *assignments) add(topic string, partitions []int32, member int) {
	name, wanted := a.topo.Intern(topic)
	if len(partitions) == 0 {
		return
	}
	if !wanted {
		a.elsewhere = true
		return
	}
	owners := slices.Grow(a.owners[name], len(partitions))
	for _, n := range partitions {
		owners = append(owners, lag.AssignedPartition{Partition: n, Member: member})
	}
	a.owners[name] = owners
}

// addTasks adds the partitions of Streams tasks. A task stands for one partition of
// each source topic of its subtopology, if the topic has that many.
func (a *assignments) addTasks(tasks []kmsg.TaskIDs, sources map[string][]string, member int) {
	for _, task := range tasks {
		for _, topic := range sources[task.SubtopologyID] {
			a.add(topic, slices.DeleteFunc(slices.Clone(task.Partitions), func(n int32) bool {
				_, exists := a.topo.Index(topic, n)
				return !exists && a.topo.Topic(topic) != nil
			}), member)
		}
	}
}

// assign sets a group's assignment, in order. If several members name a partition, the
// first current owner takes precedence.
func (a *assignments) assign(g *lag.Group) {
	var topics []lag.TopicAssignment
	for name, owners := range a.owners {
		slices.SortStableFunc(owners, func(a, b lag.AssignedPartition) int {
			if a.Partition != b.Partition {
				return cmp.Compare(a.Partition, b.Partition)
			}
			return cmp.Compare(min(b.Member, 0), min(a.Member, 0))
		})
		owners = slices.CompactFunc(owners, func(a, b lag.AssignedPartition) bool { return a.Partition == b.Partition })
		topics = append(topics, lag.TopicAssignment{Topic: name, Partitions: owners})
	}
	slices.SortFunc(topics, func(a, b lag.TopicAssignment) int { return strings.Compare(a.Topic, b.Topic) })
	g.Assignment, g.AssignedElsewhere = lag.Known(topics), a.elsewhere
}

// assignClassic decodes the assignment of a classic group. It stays unknown during a
// rebalance, and empty for protocols that do not assign partitions, such as Connect.
func assignClassic(g *lag.Group, d *kmsg.DescribeGroupsResponseGroup, topo *topology.Topology) {
	g.Assignment = lag.Optional[[]lag.TopicAssignment]{}
	if d.ProtocolType != "consumer" || len(d.Members) == 0 {
		g.Assignment = lag.Known[[]lag.TopicAssignment](nil)
		return
	}
	if d.State != "Stable" {
		return
	}
	sum := newAssignments(topo)
	for i := range d.Members {
		var a kmsg.ConsumerMemberAssignment
		if len(d.Members[i].MemberAssignment) == 0 {
			continue // a member without an assignment
		}
		if err := a.ReadFrom(d.Members[i].MemberAssignment); err != nil {
			return
		}
		for _, t := range a.Topics {
			sum.add(t.Topic, t.Partitions, i)
		}
	}
	sum.assign(g)
}

// sourceTopics returns the topics that each subtopology reads.
func sourceTopics(streams *kmsg.StreamsGroupDescribeResponseGroupTopology) map[string][]string {
	sources := make(map[string][]string)
	if streams == nil {
		return sources
	}
	for i := range streams.Subtopologies {
		s := &streams.Subtopologies[i]
		topics := slices.Clone(s.SourceTopics)
		for _, t := range s.RepartitionSourceTopics {
			topics = append(topics, t.Topic)
		}
		sources[s.SubtopologyID] = topics
	}
	return sources
}
