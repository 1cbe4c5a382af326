// Package collector reads a Kafka cluster and produces samples for package lag.
//
// A sweep reads log start offsets, committed offsets, high watermarks, last stable
// offsets and log end offsets, in that order, so that no race can produce a negative
// lag or a false stall. With B brokers that takes at most 2 + 8 B requests. Lookups,
// opt-in collectors, split requests and brokers without batching add to this.
//
// The order matters. Take a busy partition without transactions, whose end moves from 100 to 105
// between two reads. An HWM of 100 and then a committed offset of 105 would be a lag of -5. An
// LSO of 100 and then an HWM of 105 would be a false open transaction. The price is that a
// transaction which ends between the HWM and the LSO goes unseen: a gap of 1 ms understates
// the time in transactions of 100 ms by about 1%. Brokers are asked in parallel, but each step
// waits for the previous response. In a scope, the groups come first, because they determine
// the partitions.
//
// A failure costs only the data that depends on it, and is listed in the sample. A
// hanging broker delays the first sweep by one request timeout, and later sweeps by a
// twentieth of it. A slow one delays a sweep by at most 24 s at the default interval.
// Package broker has the policy.
package collector

import (
	"context"
	"slices"
	"time"

	"github.com/lso-exporter/lso-exporter/collector/internal/broker"
	"github.com/lso-exporter/lso-exporter/collector/internal/groups"
	"github.com/lso-exporter/lso-exporter/collector/internal/kafka"
	"github.com/lso-exporter/lso-exporter/collector/internal/logdirs"
	"github.com/lso-exporter/lso-exporter/collector/internal/metadata"
	"github.com/lso-exporter/lso-exporter/collector/internal/offsets"
	"github.com/lso-exporter/lso-exporter/collector/internal/records"
	"github.com/lso-exporter/lso-exporter/collector/internal/replicas"
	"github.com/lso-exporter/lso-exporter/collector/internal/topology"
	"github.com/lso-exporter/lso-exporter/collector/internal/txn"
	"github.com/lso-exporter/lso-exporter/judge/forecast"
	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/lag/tracker"
)

// Sweeper reads samples of one cluster. It is not safe for concurrent use.
type Sweeper struct {
	options  Options
	coverage lag.Coverage
	brokers  *broker.Pool
	metadata *metadata.Reader
	readers  *readers
	advisor  advisor         // nil disables the lookups that it selects
	waiting  []forecast.Wait // in the last view
	handover handover        // in the last view; a cancelled sweep may have read further
	scope    scopeReader
	shard    shardTopics

	wanted txn.Wanted
}

// NewSweeper returns a sweeper. It panics if the options are invalid.
func NewSweeper(client Client, options Options) *Sweeper {
	o, policy := options.resolve()
	s := &Sweeper{options: o, coverage: coverageOf(options), brokers: broker.NewPool(client, policy), metadata: metadata.NewReader(o.Topics)}
	s.wanted = txn.Wanted{Producers: func(string, int32) bool { return true }, AtOnce: func(string, int32) bool { return false }}
	s.metadata.Polls = o.Conclusive
	s.scope = newScopeReader(&s.options, s.metadata)
	if o.enabled(TransactionLog) && !o.OptionalTransactionLog {
		s.metadata.Tail(kafka.TransactionStateTopic)
	}
	if o.Shard.Partial() {
		s.shard.shard, s.metadata.Needed = o.Shard, s.shard.contains
	}
	return s
}

// follow lets a tracker select the lookups.
func (s *Sweeper) follow(t *tracker.Tracker) {
	s.advisor, s.wanted = t, txn.Wanted{Producers: t.WantProducers, AtOnce: t.WantBlocker}
}

// Sweep reads one sample. If it can read nothing, the sample says why.
func (s *Sweeper) Sweep(ctx context.Context) lag.Sample {
	round := s.brokers.Begin(ctx)
	defer round.End()
	sample := lag.Sample{Started: round.Now(), Coverage: s.coverage}
	watch := &stopwatch{now: round.Now, last: sample.Started, took: make(map[Collector]time.Duration)}
	if err := s.read(ctx, round, watch, &sample); err != nil {
		sample.Failure = err.Error()
	}
	sample.Ended, sample.Missed, sample.SlowBrokers = round.Now(), round.Errors.List(), round.SlowBrokers()
	for _, c := range sweepCollectors {
		if s.options.enabled(c) {
			s.options.Observer.Collector(c, sample.Failure == "" && !round.Errors.Failed(broker.Collector(c)), watch.took[c])
		}
	}
	return sample
}

// read runs the phases of a sweep, in order of priority.
//
// Offsets and groups come first, then the transactions that hold an LSO, then Fetch and timestamp lookups,
// then the other collectors. A sweep that runs out of time thus loses the least important data.
func (s *Sweeper) read(ctx context.Context, round *broker.Round, watch *stopwatch, sample *lag.Sample) error {
	o := &s.options
	topo, err := s.readTopology(ctx, round)
	watch.lap(Replicas)
	if err != nil {
		return err
	}
	var pass *offsets.Pass
	if o.readsOffsets() && !o.narrow() {
		pass = s.readers.offsets.ReadStarts(ctx, round, topo, nil)
		watch.lap(Offsets)
	}

	committed := s.readClients(ctx, round, topo, sample)
	first := topo
	topo = s.metadata.Last() // it now includes the topics of the scope, or of a shard's groups
	shown, needed := s.scope.selectPartitions(topo, committed, sample)
	sample.Cluster, sample.Groups = lag.Known(topo.Cluster), committed.Groups
	s.findHiddenTopics(ctx, round, topo.Names(shown), sample)
	watch.lap(Groups)

	if o.readsOffsets() {
		if pass == nil || topo != first {
			pass = s.readers.offsets.ReadStarts(ctx, round, topo, needed)
			topo.CopyLogStarts(first) // those precede the committed offsets
		}
		sample.Offsetless = pass.ReadEnds(ctx, func() *topology.Topology { return s.metadata.Refresh(ctx, round) })
		if o.Conclusive {
			sample.Elections = s.readers.epochs.Read(ctx, round.Caller(broker.Required, broker.Offsets), topo)
		}
		watch.lap(Offsets)
	}
	sample.Availability = s.readers.availability.Read(ctx, round, topo)
	watch.lap(Replicas)
	soFar := func() *lag.Sample {
		sample.Topics, sample.Ended = topo.Sample(shown), round.Now()
		return sample
	}
	if o.enabled(Transactions) {
		sample.Transactions = s.readers.blockers.Lookup(ctx, round, topo, s.wanted)
		if s.advisor != nil {
			txn.Confirm(ctx, round, topo, s.advisor.WantConfirmations(soFar()), s.metadata.Prefer)
		}
		if s.advisor != nil && !o.NoReadableLag {
			records.ReadEndings(ctx, round, topo, s.advisor.WantEndings(soFar()))
		}
		if followsProducers := !o.narrow() || s.readers.ids != nil; followsProducers && sample.Availability.Troubled() {
			sample.Unfinished = s.readers.ids.Unfinished(ctx, round, topo)
			sample.RecentWriters = s.readers.ids.RecentWriters(ctx, round, topo)
		}
		sample.Census = s.readers.counter.Read(ctx, round, topo)
		sample.Intents, sample.ListedIDs = s.readers.counter.Intents(), s.readers.counter.Listed()
		watch.lap(Transactions)
	}
	if o.enabled(Groups) {
		s.readGroupDetails(ctx, round, topo, committed, soFar)
		watch.lap(Groups)
	}
	s.readExtras(ctx, round, topo, watch, soFar())
	return nil
}

// readTopology reads the metadata, and resets the readers if the cluster has changed.
func (s *Sweeper) readTopology(ctx context.Context, round *broker.Round) (*topology.Topology, error) {
	topo, err := s.metadata.Read(ctx, round, s.scope.request(round.Number))
	if err != nil {
		return nil, err
	}
	if s.options.TopicNames != nil && s.options.Auto == nil && topo.Empty() {
		topo = s.metadata.Extend(ctx, round, nil) // to report which topics exist instead
	}
	if s.readers == nil || s.readers.clusterID != topo.Cluster.ID {
		s.readers = newReaders(&s.options, topo.Cluster.ID, s.handover)
	}
	return topo, nil
}

// readClients reads the groups and the scope, and the metadata of their topics.
func (s *Sweeper) readClients(ctx context.Context, round *broker.Round, topo *topology.Topology, sample *lag.Sample) *groups.Result {
	o, committed := &s.options, &groups.Result{}
	if o.enabled(Groups) {
		committed = s.readers.groups.Read(ctx, round, topo, s.metadata.Source())
		sample.Unmatched = committed.Unmatched
	}
	if o.scoped() {
		s.readers.ids.DropTopics(func(topic string) bool { return topo.Topic(topic) == nil && !s.readers.watchlist.Has(topic) })
		s.scope.read(ctx, round, committed, s.readers.ids, sample)
	}
	if o.OnlyGroupTopics {
		s.scope.followGroups(committed)
		s.metadata.Extend(ctx, round, s.scope.topics)
		sample.SeesAllTopics = s.metadata.SeesAll(ctx, round)
	}
	if o.Conclusive {
		committed.ReportDenied(ctx, round.Caller(broker.Required, broker.Groups), round.Any(s.metadata.Source()), o.RequiredGroups)
	}
	if o.Shard.Partial() {
		s.metadata.Reindex(s.shard.follow(committed))
	}
	if o.Auto == nil {
		sample.Unmatched = append(topo.Unmatched(o.ACLProbeTopic), sample.Unmatched...)
	}
	s.readers.groups.CheckTopics(ctx, round, s.metadata, committed)
	s.metadata.ReportErrors(ctx, round, o.ACLProbeTopic)
	return committed
}

// findHiddenTopics adds to a sample the topics that it lacks because of an ACL.
func (s *Sweeper) findHiddenTopics(ctx context.Context, round *broker.Round, shown []string, sample *lag.Sample) {
	c := round.Caller(broker.Required, broker.Offsets).Half()
	sample.Hidden = s.readers.watchlist.Update(ctx, c, s.metadata.Source(), shown, s.options.Topics)
	if len(sample.Hidden) > 0 { // the settings do select a topic
		sample.Unmatched = slices.DeleteFunc(sample.Unmatched, func(u lag.Unmatched) bool { return u.Selection != lag.SelectGroups })
	}
}

// readGroupDetails makes the lookups that no offset or offset lag depends on.
func (s *Sweeper) readGroupDetails(ctx context.Context, round *broker.Round, topo *topology.Topology, committed *groups.Result, soFar func() *lag.Sample) {
	committed.ReadShares(ctx, round, topo)
	if s.options.OnlyGroupTopics {
		s.scope.followGroups(committed) // only now are the topics of a share group without members known
	}
	s.readers.groups.ReadIsolation(ctx, round, committed)
	committed.ReadPending(ctx, round, topo, !s.options.NoPendingCommits)
	if s.advisor != nil && !s.options.NoReadableLag {
		s.readers.records.ReadReadable(ctx, round, topo, s.advisor.WantFetches(soFar()))
	}
	if s.advisor != nil && !s.options.NoTimeIndex {
		next := s.advisor.SearchDates(soFar())
		s.readers.records.ReadTimestamps(ctx, round, topo, func() []lag.WantedDate { return next(soFar()) })
		soFar().Retention = s.readers.records.ReadRetention(ctx, round, topo, s.waiting)
	}
}

// readExtras runs the collectors on which no other data depends.
func (s *Sweeper) readExtras(ctx context.Context, round *broker.Round, topo *topology.Topology, watch *stopwatch, sample *lag.Sample) {
	run := func(name Collector, read func(broker.Caller)) {
		if s.options.enabled(name) {
			read(round.Caller(broker.Optional, broker.Collector(name)))
			watch.lap(name)
		}
	}
	run(TransactionLog, func(c broker.Caller) {
		sample.TransactionRecords, sample.LogAccess, sample.LogCoverage = s.readers.tail.Read(ctx, c, topo.TransactionState)
		// Without the topic, a count is known only if it found IDs. No error is counted for a hidden topic,
		// because nothing that an operator does could end its ticket.
		hidden := sample.LogAccess == lag.LogAbsent && sample.Census != nil && sample.Census.IDs.IsKnown()
		if hidden || sample.LogAccess == lag.LogDenied {
			c.Errors.Fail(broker.Collector(TransactionLog))
		}
	})
	run(ReplicaOffsets, func(c broker.Caller) { sample.Storage.Replicas = replicas.Read(ctx, c, topo, s.options.Shard.Owns) })
	run(LogDirs, func(c broker.Caller) { sample.Storage.LogDirs = logdirs.Read(ctx, c, topo) })
}

// A stopwatch attributes the time of a sweep to collectors.
type stopwatch struct {
	now  func() time.Time
	last time.Time
	took map[Collector]time.Duration
}

func (w *stopwatch) lap(c Collector) {
	now := w.now()
	w.took[c] += now.Sub(w.last)
	w.last = now
}
