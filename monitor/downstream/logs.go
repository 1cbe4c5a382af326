package downstream

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/internal/slicesx"
	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/recovery/logread"
)

const offsetsTopic = "__consumer_offsets"

// The limits of the reads.
const (
	maxPartitions                 = 20_000  // whose producers are described
	maxSearches                   = 200     // for the commits of a producer
	searchBudget   logread.Budget = 2 << 20 // of each
	recordsPerTime                = 100     // how many records may share the time of a producer's last write
)

// Logs finds outputs in producer state and in __consumer_offsets. It implements Outputs, and
// is not safe for concurrent use.
type Logs struct {
	ctx     context.Context
	cluster *logread.Cluster

	topics     map[int64][]string   // the consumed topics that each producer has written to
	written    map[string]time.Time // by topic
	incomplete error                // why topics may lack some

	groups   map[int64][]string // whose offsets each producer has committed
	searched map[int32]error    // by partition of __consumer_offsets
	searches int
}

// ReadLogs describes the producers of the topics that a view's groups read. first is an
// earlier view, which shows writes by producers that have no ID.
func ReadLogs(ctx context.Context, cluster *logread.Cluster, first, view *lag.View) *Logs {
	l := &Logs{
		ctx: ctx, cluster: cluster, topics: make(map[int64][]string), written: make(map[string]time.Time),
		groups: make(map[int64][]string), searched: make(map[int32]error),
	}
	partitions := consumed(cluster, view)
	if len(partitions) > maxPartitions {
		partitions, l.incomplete = partitions[:maxPartitions], fmt.Errorf("only %d partitions are examined", maxPartitions)
	}
	producers := cluster.Producers(ctx, partitions...)
	for _, tp := range partitions {
		if err := producers[tp].Err; err != nil && l.incomplete == nil {
			l.incomplete = err
		}
		for id, p := range producers[tp].ByID {
			l.topics[id] = slicesx.AppendNew(l.topics[id], tp.Topic)
			l.written[tp.Topic] = lag.Later(l.written[tp.Topic], time.UnixMilli(p.LastTimestamp))
		}
	}
	before := ends(first)
	for tp, end := range ends(view) {
		if earlier, known := before[tp]; known && end > earlier {
			l.written[tp.Topic] = view.Ended
		}
	}
	return l
}

// FedByTransactions reports whether a transactional producer has written to a topic that a
// view's groups read. Otherwise no stall can starve them.
func FedByTransactions(ctx context.Context, cluster *logread.Cluster, view *lag.View) bool {
	for _, producers := range cluster.Producers(ctx, consumed(cluster, view)...) {
		for _, p := range producers.ByID {
			if p.CoordinatorEpoch >= 0 { // set by a transaction marker
				return true
			}
		}
	}
	return false
}

func consumed(cluster *logread.Cluster, view *lag.View) (all []logread.TopicPartition) {
	for _, topic := range slices.Sorted(maps.Keys(readers(view))) {
		partitions, _ := cluster.Partitions(topic) // none if it was deleted since
		all = append(all, partitions...)
	}
	return all
}

// ends returns the high watermarks of a view.
func ends(view *lag.View) map[logread.TopicPartition]lag.Offset {
	all := make(map[logread.TopicPartition]lag.Offset)
	for t, p := range view.AllPartitions {
		if end, known := p.HighWatermark.Get(); known {
			all[logread.TopicPartition{Topic: t.Name, Number: p.Number}] = end
		}
	}
	return all
}

// WrittenSince implements Outputs.
func (l *Logs) WrittenSince(topic string, since time.Time) bool { return l.written[topic].After(since) }

// Of implements Outputs.
func (l *Logs) Of(group string) (links []Link, gap string) {
	partitions, err := l.cluster.Partitions(offsetsTopic)
	if err != nil {
		return nil, err.Error()
	}
	tp := partitions[lag.CoordinatorPartition(group, len(partitions))]
	if _, done := l.searched[tp.Number]; !done {
		l.searched[tp.Number] = l.search(tp)
	}
	for _, id := range slices.Sorted(maps.Keys(l.groups)) {
		for _, topic := range l.topics[id] {
			if slices.Contains(l.groups[id], group) && !slices.ContainsFunc(links, func(k Link) bool { return k.Topic == topic }) {
				links = append(links, Link{group, topic, id})
			}
		}
	}
	switch {
	case l.searched[tp.Number] != nil:
		gap = l.searched[tp.Number].Error()
	case l.incomplete != nil:
		gap = l.incomplete.Error()
	case len(links) == 0:
		gap = "no recent transaction has both its offsets and records that a group reads"
	}
	return links, gap
}

// search finds the groups of the producers that have written both to a partition of
// __consumer_offsets and to a consumed topic. The partition alone proves nothing, because
// many groups share it.
func (l *Logs) search(tp logread.TopicPartition) error {
	producers := l.cluster.Producers(l.ctx, tp)[tp]
	candidates := slices.DeleteFunc(slices.Sorted(maps.Keys(producers.ByID)), func(id int64) bool { return len(l.topics[id]) == 0 })
	if len(candidates) == 0 {
		return producers.Err
	}
	log, err := l.cluster.Partition(l.ctx, tp)
	if err != nil {
		return err
	}
	var failure error
	for _, id := range candidates {
		l.searches++
		if l.searches > maxSearches {
			return fmt.Errorf("only the commits of %d producers are read", maxSearches)
		}
		if err := l.readCommits(log, producers.ByID[id]); errors.Is(err, logread.ErrBudget) {
			failure = err
		} else if err != nil {
			return err
		}
	}
	return failure
}

// readCommits reads backward from a producer's last write to its last offset commit.
func (l *Logs) readCommits(log *logread.Partition, p logread.Producer) error {
	last, err := log.OffsetAt(l.ctx, p.LastTimestamp)
	if err != nil {
		return err
	}
	for b, err := range log.BatchesBefore(l.ctx, min(last+recordsPerTime, log.HighWatermark), new(searchBudget)) {
		if err != nil {
			return err
		}
		if b.ProducerID != p.ProducerID || b.Control() {
			continue
		}
		records, err := b.Decode()
		for _, r := range records {
			// Key versions 0 and 1 are offset commits.
			if key := (kmsg.OffsetCommitKey{}); len(r.Key) > 2 && r.Key[0] == 0 && r.Key[1] <= 1 && key.ReadFrom(r.Key) == nil {
				l.groups[p.ProducerID] = append(l.groups[p.ProducerID], key.Group)
			}
		}
		return err
	}
	return nil
}
