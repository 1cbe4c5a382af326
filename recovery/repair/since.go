package repair

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"iter"
	"slices"
	"sync"
	"time"

	"github.com/lso-exporter/lso-exporter/recovery/evidence"
	"github.com/lso-exporter/lso-exporter/recovery/logread"
	"github.com/lso-exporter/lso-exporter/recovery/result"
)

// scanSince searches partitions for the transactions that have ended since the request's time.
func (s *search) scanSince(ctx context.Context, partitions []logread.TopicPartition) {
	since := s.plan.request.Since
	locate := func(ctx context.Context, log *logread.Partition) (evidence.Window, error) {
		return evidence.WindowSince(ctx, log, since)
	}
	producers := s.cluster.Producers(ctx, partitions...)
	hasNoProducer := func(tp logread.TopicPartition) bool {
		return producers[tp].Err == nil && !producers[tp].Transactional()
	}
	inTransactions := sync.OnceValues(func() (map[logread.TopicPartition]bool, error) {
		return evidence.PartitionsInTransactions(ctx, s.cluster, since)
	})
	unknownToCoordinators := func(tp logread.TopicPartition) bool {
		named, err := inTransactions()
		return err == nil && !named[tp]
	}
	if slices.ContainsFunc(partitions, hasNoProducer) && s.leadersRemember(ctx, since) {
		partitions = slices.DeleteFunc(slices.Clone(partitions), hasNoProducer)
	}
	for tp := range s.withProgress(partitions) {
		found, err := s.scan(ctx, tp, locate, func(*evidence.Stretch) bool { return true })
		s.named = append(s.named, found.suspects...)
		switch {
		case err != nil:
			f := failedCheck(result.In(tp), result.Unchecked, tp, err)
			f.HiddenTopic = hiddenBy(err)
			s.plan.add(f)
		case found.gap == noGap:
		case found.gap == gapWithinEpoch:
			s.plan.partlyChecked(result.In(tp), "Losing a marker takes a leader election, and none fell among those records.")
		case evidence.IsRepartitionTopic(tp.Topic):
			s.plan.partlyChecked(result.In(tp), "Kafka Streams deletes the records of a repartition topic as soon as it has read past them.")
		case !found.transactional && hasNoProducer(tp) && unknownToCoordinators(tp):
			s.plan.partlyChecked(result.In(tp), "Kafka has no sign of a transaction there.")
		default:
			s.plan.unjudged(result.In(tp), result.Purged, tp, errDeletedAtElection)
		}
	}
	s.checkProducerIDs(ctx, producers)
}

var errDeletedAtElection = errors.New("retention or compaction has deleted records that can have been open during a leader election. " +
	"If the partition always had a leader and no unclean election, no marker was lost: select the other topics with --topic. " +
	"Otherwise compare the topic with the application's log")

// leadersRemember reports whether the leaders still list every producer that has got a marker since a time.
func (s *search) leadersRemember(ctx context.Context, since time.Time) bool {
	expiration, known := s.cluster.ProducerExpiration(ctx)
	if time.Since(since) >= expiration {
		return false
	}
	if !known {
		s.plan.warn("Partitions whose leader lists no transactional producer were skipped. That assumes the default producer.id.expiration.ms, which takes the DescribeConfigs ACL on the cluster to read.")
	}
	return true
}

// withProgress yields the partitions, and adds the position among them to each progress report.
func (s *search) withProgress(partitions []logread.TopicPartition) iter.Seq[logread.TopicPartition] {
	return func(yield func(logread.TopicPartition) bool) {
		source := s.cluster.Source
		defer func() { s.cluster.Source = source }()
		for n, tp := range partitions {
			s.cluster.Progress = func(text string) { source.Report("searching partition %d of %d: %s", n+1, len(partitions), text) }
			s.cluster.Report("%s", tp)
			if !yield(tp) {
				return
			}
		}
	}
}

// checkProducerIDs fails the search for a selected producer that nothing knows, because a mistyped ID
// would look like a producer without losses.
func (s *search) checkProducerIDs(ctx context.Context, producers map[logread.TopicPartition]logread.Producers) {
	for _, id := range s.plan.request.ProducerIDs {
		known := slices.ContainsFunc(s.named, func(x *evidence.Stretch) bool { return x.Producer.ProducerID == id })
		for _, p := range producers {
			_, listed := p.ByID[id]
			known = known || listed
		}
		if known {
			continue
		}
		if owners, err := s.cluster.Transactions(ctx, []int64{id}); len(owners) == 0 {
			s.plan.unjudged(result.Place{}, result.Unchecked, producerID(id), cmp.Or(err, errUnknownProducer))
		}
	}
}

var errUnknownProducer = errors.New("no coordinator and no selected partition knows this ID: check it, or select by --topic if it has expired")

type producerID int64

func (id producerID) String() string { return fmt.Sprint("producer ", int64(id)) }
