package groups

import (
	"context"
	"maps"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/lso-exporter/lso-exporter/collector/internal/broker"
	"github.com/lso-exporter/lso-exporter/collector/internal/metadata"
	"github.com/lso-exporter/lso-exporter/collector/internal/topology"
	"github.com/lso-exporter/lso-exporter/lag"
)

// CheckTopics handles the partitions that groups refer to and Metadata does not list.
func (r *Reader) CheckTopics(ctx context.Context, round *broker.Round, source *metadata.Reader, result *Result) {
	r.dropNewPartitions(source.Last(), result, func() *topology.Topology { return source.Refresh(ctx, round) })
	reportHiddenTopics(ctx, round.Caller(broker.Required, broker.Groups).Budgeted(true).Half(), source, result)
}

// ReportDenied counts those of some named groups that are missing because of an ACL. Kafka omits such a group
// from its listing, as it does one that has been removed. id is any broker.
func (r *Result) ReportDenied(ctx context.Context, c broker.Caller, id int32, names []string) {
	for _, name := range names {
		if !r.Saw(name) && metadata.MayDescribeGroup(ctx, c, id, name) == lag.Known(false) {
			c.ReportCode(lag.GroupResource(name), lag.APIDescribeGroups, kerr.GroupAuthorizationFailed.Code)
		}
	}
}

// dropNewPartitions drops offsets on partitions that were created after the sweep's
// Metadata response. They would look like orphans: offsets on deleted partitions. It
// calls refresh only for orphans that the previous sweep did not have.
func (r *Reader) dropNewPartitions(topo *topology.Topology, result *Result, refresh func() *topology.Topology) {
	orphans, changed := make(map[lag.TopicPartition]bool), false
	for i := range result.Groups {
		for _, commits := range result.Groups[i].Commits {
			for _, key := range orphansOf(topo, commits) {
				orphans[key] = true
				changed = changed || !r.orphans[key]
			}
		}
	}
	r.orphans = orphans
	if !changed {
		return
	}
	newer := refresh()
	if newer == nil {
		return
	}
	created := func(key lag.TopicPartition, orphan bool) bool {
		_, exists := newer.Index(key.Topic, key.Partition)
		return orphan && exists
	}
	for i := range result.Groups {
		g := &result.Groups[i]
		for j, t := range g.Commits {
			g.Commits[j].Partitions = slices.DeleteFunc(t.Partitions, func(c lag.Commit) bool {
				key := lag.TopicPartition{Topic: t.Topic, Partition: c.Partition}
				return created(key, orphans[key])
			})
		}
		g.Commits = slices.DeleteFunc(g.Commits, func(t lag.TopicCommits) bool { return len(t.Partitions) == 0 })
	}
	maps.DeleteFunc(orphans, created)
}

// reportHiddenTopics counts groups that are assigned a topic that the principal may
// not describe. OffsetFetch omits such topics, so the group seems to have no offsets.
func reportHiddenTopics(ctx context.Context, c broker.Caller, source *metadata.Reader, result *Result) {
	consumers := make(map[string][]string) // by topic
	for i := range result.Groups {
		for _, t := range result.Groups[i].Assignment.OrZero() {
			if source.Last().Topic(t.Topic) == nil {
				consumers[t.Topic] = append(consumers[t.Topic], result.Groups[i].Name)
			}
		}
	}
	topics := slices.Sorted(maps.Keys(consumers))
	hidden := source.Hidden(ctx, c, topics)
	for _, topic := range topics {
		for _, group := range consumers[topic] {
			if hidden[topic] {
				c.Report(partitionError(group, topic, lag.APIMetadata, kerr.TopicAuthorizationFailed.Code))
			}
		}
	}
}

// orphansOf returns the partitions of committed offsets that the topology shows not to exist.
func orphansOf(topo *topology.Topology, commits lag.TopicCommits) (orphans []lag.TopicPartition) {
	topic := topo.Topic(commits.Topic)
	if topic == nil {
		topic = &topology.Topic{} // it has no partitions
	}
	for _, c := range commits.Partitions {
		if _, exists := topo.IndexIn(topic, c.Partition); !exists && topic.ErrorCode == 0 {
			orphans = append(orphans, lag.TopicPartition{Topic: commits.Topic, Partition: c.Partition})
		}
	}
	return orphans
}
