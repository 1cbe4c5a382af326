package groups

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/collector/internal/broker"
	"github.com/lso-exporter/lso-exporter/collector/internal/kafka"
	"github.com/lso-exporter/lso-exporter/lag"
)

// fetchCommitted reads the committed offsets. Share groups have none.
func (s *session) fetchCommitted(ctx context.Context) {
	wanted := func(e *entry) bool { return e.Type != lag.ShareGroup && !e.outside && !e.fetched }
	for i, part := range split(s.names(wanted), kafka.MaxPartitions, func(name string) int { return s.known[name].commits }) {
		if broker.Send(ctx, s.caller.Budgeted(i == 0), s.broker, s.offsetFetch(part...), s.applyCommitted) != "" {
			return
		}
		if s.version < batchedFetchVersion {
			rest := s.names(wanted)
			slices.SortStableFunc(rest, s.byUrgency)
			sendUnbatched(ctx, s.caller, s.broker, lag.APIOffsetFetch, rest, MaxUnbatched-1, s.offsetFetch, s.applyCommitted)
			return
		}
	}
}

// byUrgency orders groups with members first, then those read longest ago.
func (s *session) byUrgency(a, b string) int {
	active := func(name string) int { return min(len(s.entries[name].MemberList), 1) }
	return cmp.Or(active(b)-active(a), s.known[a].fetched-s.known[b].fetched)
}

// offsetFetch requests the offsets of groups on all topics, or on the scope's
// partitions. With RequireStable, a pending offset would hide the committed one.
func (s *session) offsetFetch(names ...string) kmsg.Request {
	return kafka.OffsetFetch(requestedGroups(names, func(name string) []lag.TopicPartitions { return s.entries[name].claim.requested() }), false)
}

func requestedGroups(names []string, partitions func(group string) []lag.TopicPartitions) []kmsg.OffsetFetchRequestGroup {
	groups := make([]kmsg.OffsetFetchRequestGroup, len(names))
	for i, name := range names {
		g := kmsg.NewOffsetFetchRequestGroup()
		g.Group = name
		for _, t := range partitions(name) {
			g.Topics = append(g.Topics, kmsg.OffsetFetchRequestGroupTopic{Topic: t.Topic, Partitions: t.Partitions})
		}
		groups[i] = g
	}
	return groups
}

func (s *session) applyCommitted(resp *kmsg.OffsetFetchResponse, from broker.Origin) {
	s.version = resp.Version
	for _, g := range fetchedGroups(resp, from) {
		if e := s.entries[g.Group]; e != nil {
			e.fetched = true
		}
		if e := s.accept(g.Group, lag.APIOffsetFetch, g.ErrorCode); e != nil {
			e.CommitsRead, e.Commits = true, s.commitsOf(g)
			e.finishSearch(s.mayBeHidden)
		}
	}
}

// commitsOf returns a group's offsets on monitored topics, in order. Kafka 4.3.1 can
// return a topic or partition twice while the group commits.
func (s *session) commitsOf(g kmsg.OffsetFetchResponseGroup) []lag.TopicCommits {
	slices.SortStableFunc(g.Topics, func(a, b kmsg.OffsetFetchResponseGroupTopic) int { return strings.Compare(a.Topic, b.Topic) })
	topics := make([]lag.TopicCommits, 0, len(g.Topics))
	for _, t := range g.Topics {
		name, accepted := s.topo.Intern(t.Topic)
		if !accepted {
			continue
		}
		commits := make([]lag.Commit, 0, len(t.Partitions))
		if last := len(topics) - 1; last >= 0 && topics[last].Topic == name {
			commits, topics = topics[last].Partitions, topics[:last]
		}
		for _, p := range t.Partitions {
			if p.ErrorCode != 0 {
				s.caller.Report(partitionError(g.Group, name, lag.APIOffsetFetch, p.ErrorCode))
				commits = append(commits, lag.Commit{Partition: p.Partition})
			} else if p.Offset >= 0 {
				commits = append(commits, lag.Commit{Partition: p.Partition, Offset: lag.KnownInt(lag.Offset(p.Offset))})
			}
		}
		if len(commits) > 0 {
			topics = append(topics, lag.TopicCommits{Topic: name, Partitions: deduplicate(commits)})
		}
	}
	return topics
}

// deduplicate sorts offsets by partition and keeps the highest known one of each.
func deduplicate(commits []lag.Commit) []lag.Commit {
	height := func(c lag.Commit) lag.Offset {
		if offset, ok := c.Offset.Get(); ok {
			return offset
		}
		return -1
	}
	slices.SortFunc(commits, func(a, b lag.Commit) int {
		if a.Partition != b.Partition {
			return cmp.Compare(a.Partition, b.Partition)
		}
		return cmp.Compare(height(b), height(a))
	})
	return slices.CompactFunc(commits, func(a, b lag.Commit) bool { return a.Partition == b.Partition })
}
