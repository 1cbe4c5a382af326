package collector

import (
	"context"
	"fmt"
	"slices"

	"github.com/lso-exporter/lso-exporter/collector/internal/broker"
	"github.com/lso-exporter/lso-exporter/collector/internal/groups"
	"github.com/lso-exporter/lso-exporter/collector/internal/metadata"
	"github.com/lso-exporter/lso-exporter/collector/internal/topology"
	"github.com/lso-exporter/lso-exporter/collector/internal/txn"
	"github.com/lso-exporter/lso-exporter/lag"
)

// adviceForAuto replaces the advice for the scopes that select only members or IDs.
const adviceForAuto = "name the application in groups.include, topics.include or scope.transactional_ids, or check those names"

// A scopeReader determines what sweeps watch, and which topics they request.
type scopeReader struct {
	options  *Options
	metadata *metadata.Reader
	topics   []string     // to request in Metadata; nil for all
	search   *topicSearch // nil unless a pattern names the topics of an automatic scope
}

func newScopeReader(o *Options, source *metadata.Reader) scopeReader {
	s := scopeReader{options: o, metadata: source, topics: o.TopicNames}
	if (o.scoped() || o.OnlyGroupTopics) && s.topics == nil {
		s.topics = []string{}
		if o.Auto != nil && o.Auto.NamedTopics {
			s.search = &topicSearch{}
		}
	}
	return s
}

// inherit requests the topics of the scope before a reload, so that the first sweep finds its partitions.
func (s *scopeReader) inherit(previous *scopeReader) {
	if s.options.scoped() && s.options.TopicNames == nil {
		s.topics = topicsOf(nil, previous.topics)
	}
}

// request returns the topics of a round's first Metadata request, or nil for all.
func (s *scopeReader) request(round int) []string {
	if s.search != nil && s.search.Due(round) {
		return nil
	}
	return s.topics
}

// read sets the scope of a sample, and reads the metadata of its topics. ids may be nil.
func (s *scopeReader) read(ctx context.Context, round *broker.Round, committed *groups.Result, ids *txn.Scope, sample *lag.Sample) {
	o, topo := s.options, s.metadata.Last()
	watches, unmatched := committed.Watches, committed.Unmatched
	var writes []lag.Watch
	if ids != nil {
		var noIDs []lag.Unmatched
		// Beside groups, these requests do not fit into the budget.
		writes, noIDs = ids.Read(ctx, round, topo, !o.enabled(Groups))
		unmatched = append(unmatched, noIDs...)
	}
	if o.Auto != nil {
		watches = append(watches, o.Auto.namedTopics(topo, committed.Divided)...)
	}
	watches = append(watches, writes...)
	if o.TopicNames == nil {
		s.topics = topicsOf(watches, committed.Topics(), committed.Divided)
		topo = s.metadata.Extend(ctx, round, s.topics)
		if s.search != nil {
			s.search.update(topo, round.Number)
			s.topics = topicsOf(nil, s.topics, s.search.found)
		}
	}
	for i, w := range watches {
		watches[i].Partitions = slices.DeleteFunc(slices.Clone(w.Partitions), func(n int32) bool { _, exists := topo.Index(w.Topic, n); return !exists })
		if t := topo.Topic(w.Topic); t != nil {
			watches[i].Of = int(t.End - t.First)
		}
	}
	sample.Unmatched = unmatched
	if o.Auto != nil {
		sample.Unmatched = unmatchedAuto(round, watches, unmatched)
		if !round.Errors.Failed(broker.Groups) {
			watches = append(watches, o.missingNames(topo, committed)...)
		}
	}
	sample.Scope = lag.Known(watches)
}

// followGroups adds the groups' topics to those that sweeps request. A topic stays when its group leaves it.
func (s *scopeReader) followGroups(committed *groups.Result) {
	s.topics = topicsOf(nil, s.topics, committed.Topics())
}

// missingNames returns a watch without partitions for each literal name that does not exist.
func (o *Options) missingNames(topo *topology.Topology, committed *groups.Result) (watches []lag.Watch) {
	const format = "%s %q is named, but does not exist or is hidden by ACLs"
	for _, name := range o.GroupNames {
		if o.enabled(Groups) && !committed.Saw(name) {
			watches = append(watches, lag.Watch{Reason: lag.WatchGroup, Why: fmt.Sprintf(format, "group", name)})
		}
	}
	for _, name := range o.TopicNames {
		if topo.Topic(name) == nil && !isCoordinatorTopic(topology.Topic{Name: name}) {
			watches = append(watches, lag.Watch{Reason: lag.WatchTopic, Why: fmt.Sprintf(format, "topic", name)})
		}
	}
	return watches
}

// unmatchedAuto reports an automatic scope only if all its parts select nothing.
// Transactional IDs that exist count, because their next open transaction will be seen.
func unmatchedAuto(round *broker.Round, watches []lag.Watch, parts []lag.Unmatched) []lag.Unmatched {
	selects := func(w lag.Watch) bool { return len(w.Partitions) > 0 || w.Reason == lag.WatchTransactionalID }
	if slices.ContainsFunc(watches, selects) || round.Errors.Failed(broker.Groups) || round.Errors.Failed(broker.Transactions) {
		return nil
	}
	var examples topology.Examples
	for _, u := range parts {
		examples.Add(u.Examples...)
	}
	return []lag.Unmatched{{Selection: lag.SelectScope, Examples: examples, Advice: adviceForAuto}}
}

// selectPartitions returns the partitions that a sample shows and those whose offsets
// it needs.
func (s *scopeReader) selectPartitions(topo *topology.Topology, committed *groups.Result, sample *lag.Sample) (shown, needed topology.Selection) {
	o := s.options
	if !o.narrow() {
		return nil, nil
	}
	if o.OnlyGroupTopics {
		return nil, topo.SelectTopics(s.topics) // the topology has only those and the internal ones
	}
	var keys []lag.TopicPartition
	if watches, scoped := sample.Scope.Get(); scoped {
		for _, w := range watches {
			for _, n := range w.Partitions {
				keys = append(keys, lag.TopicPartition{Topic: w.Topic, Partition: n})
			}
		}
		shown = topo.Select(keys)
	}
	keys = slices.AppendSeq(keys, committed.Committed)
	if !o.NoPendingCommits {
		keys = append(keys, committed.OffsetsPartitions(topo)...)
	}
	return shown, topo.Select(keys)
}

// topicsOf returns the sorted topics whose metadata a scope needs. It is never nil.
func topicsOf(watches []lag.Watch, more ...[]string) []string {
	names := append([]string{}, slices.Concat(more...)...)
	for _, w := range watches {
		if len(w.Partitions) > 0 {
			names = append(names, w.Topic)
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}
