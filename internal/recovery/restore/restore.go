// Package restore produces the records of a backup again.
//
// It keeps no state of its own. It compares the backup with what the destination
// partitions hold, and writes in one transaction. It is therefore safe to interrupt
// at any point and run again.
package restore

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/lso-exporter/lso-exporter/internal/recovery/evidence"
	"github.com/lso-exporter/lso-exporter/internal/recovery/logread"
	"github.com/lso-exporter/lso-exporter/lag"
)

// Restorer plans and executes restores in one cluster.
type Restorer struct {
	Source logread.Source
	// Connect returns a client that may write, and a function that closes it.
	Connect func(...kgo.Opt) (*kgo.Client, func(), error)
}

// Plan compares a backup with the cluster. It writes nothing.
func (r *Restorer) Plan(ctx context.Context, req Request) (*Plan, error) {
	cluster, err := r.Source.Connect(ctx)
	if err != nil {
		return nil, err
	}
	plan := &Plan{Format: 1}
	if plan.Transactions, err = req.selection(cluster.ID); err != nil {
		return nil, err
	}
	var partitions []logread.TopicPartition
	for _, item := range plan.Transactions {
		if err := plan.checkOrigin(ctx, cluster, item); err != nil {
			return nil, err
		}
		if !internal(item.Topic) && !slices.Contains(partitions, item.destination()) {
			partitions = append(partitions, item.destination())
		}
	}
	topics := make(map[string]logread.TopicConfig)
	for _, tp := range partitions {
		if _, known := topics[tp.Topic]; !known {
			if topics[tp.Topic], err = cluster.TopicConfig(ctx, tp); err != nil {
				return nil, err
			}
		}
		if err := compare(ctx, cluster, tp, topics[tp.Topic].Compacted, plan.candidatesIn(tp), req.Planned); err != nil {
			return nil, err
		}
	}
	for _, item := range plan.Transactions {
		item.open = item.open && !req.Aborting
		item.choose(req.Include)
		plan.Records += item.Records
		if item.open && item.Records > 0 {
			plan.warn("The transaction in %s has not ended. If it commits, or repair commits it, consumers receive both the originals and the copies.", item.saved.TopicPartition())
		}
		plan.warnOfTimestamps(item, topics[item.Topic])
	}
	return plan, nil
}

// selection returns the items that the request selects.
func (req Request) selection(clusterID string) ([]*Item, error) {
	var items []*Item
	from, _ := req.From.Get()
	to, limited := req.To.Get()
	partition, restricted := req.SourcePartition.Get()
	for _, t := range req.Transactions {
		switch {
		case req.SourceTopic != "" && t.Topic != req.SourceTopic, restricted && t.Partition != partition:
			continue
		case t.ClusterID != clusterID && req.Topic == "":
			return nil, fmt.Errorf("the backup is from cluster %q, but this is %q: check the bootstrap servers, or name the destination with --topic", t.ClusterID, clusterID)
		case req.Topic != "" && len(items) > 0 && items[0].SourceTopic != t.Topic:
			return nil, errors.New("the backup has several topics: select the one for --topic with --source-topic")
		}
		item := &Item{
			SourceTopic: t.Topic, Topic: cmp.Or(req.Topic, t.Topic), Partition: t.Partition, ProducerID: t.ProducerID,
			StartOffset: t.StartOffset, Skipped: make(map[Reason]int), saved: t,
		}
		for _, record := range t.Records {
			if record.Offset >= from && (!limited || record.Offset <= to) {
				// For a record that is deleted by now, the planned marker is the only evidence.
				delivered := t.Marker == logread.Commit && req.Topic == ""
				item.candidates = append(item.candidates, &candidate{Record: record, item: item, visible: delivered})
			}
		}
		items = append(items, item)
	}
	if len(items) == 0 {
		return nil, errors.New("the backup has no transaction in --source-topic and --source-partition: run without them to list its content")
	}
	return items, nil
}

// checkOrigin determines whether an item's transaction has ended, and the outcome of a
// version 1 backup.
func (p *Plan) checkOrigin(ctx context.Context, cluster *logread.Cluster, item *Item) error {
	t := item.saved
	if _, err := cluster.Partitions(t.Topic); t.ClusterID != cluster.ID || err != nil && item.Topic != t.Topic {
		p.warn("The original partition is not in this cluster, so it is not known whether the transaction has ended.")
		if t.Version == 1 {
			p.warn("The backup has version 1, whose outcome can be wrong. Only the original cluster can confirm it.")
		}
		return nil
	}
	producers := cluster.Producers(ctx, t.TopicPartition())[t.TopicPartition()]
	if producers.Err != nil {
		return producers.Err
	}
	producer, open := producers.Open(t.ProducerID)
	item.open = open && producer.CurrentTxnStartOffset == t.StartOffset
	if t.Version == 1 && len(t.Records) > 0 {
		return item.checkOutcome(ctx, cluster)
	}
	return nil
}

// checkOutcome replaces the saved outcome with the one that the cluster proves.
func (i *Item) checkOutcome(ctx context.Context, cluster *logread.Cluster) error {
	t := i.saved
	last := t.Records[len(t.Records)-1]
	s := &evidence.Subject{Partition: t.TopicPartition(), TransactionalID: t.TransactionalID, Producer: logread.Producer{
		ProducerID: t.ProducerID, ProducerEpoch: int32(last.ProducerEpoch), CurrentTxnStartOffset: t.StartOffset, LastTimestamp: last.TimestampMs,
	}}
	for _, r := range t.Records {
		s.RecordEpochs = slices.Compact(append(s.RecordEpochs, r.ProducerEpoch))
	}
	if evidence.Gather(ctx, cluster, []*evidence.Subject{s}); s.Err != nil {
		return s.Err
	}
	for _, c := range i.candidates {
		c.Outcome = cmp.Or(s.Epochs[c.ProducerEpoch], lag.OutcomeUnknown)
	}
	i.note("The backup has version 1, whose outcome can be wrong. It says %s; checked again, the outcome is %s.", t.Outcome, s.Outcome())
	i.Notes = append(i.Notes, s.Facts...)
	return nil
}

func (p *Plan) candidatesIn(tp logread.TopicPartition) []*candidate {
	var all []*candidate
	for _, item := range p.Transactions {
		if item.destination() == tp {
			all = append(all, item.candidates...)
		}
	}
	slices.SortStableFunc(all, func(a, b *candidate) int { return cmp.Compare(a.Offset, b.Offset) })
	return all
}

// choose decides on each record.
func (i *Item) choose(include []Reason) {
	for _, c := range i.candidates {
		reasons := slices.DeleteFunc(c.reasons(), func(r Reason) bool {
			return slices.Contains(include, r) || r == Contested && slices.Contains(include, Superseded)
		})
		if c.restore = len(reasons) == 0; c.restore {
			i.Records++
		} else {
			i.Skipped[reasons[0]]++
		}
	}
	if i.Skipped[Offsets] > 0 {
		i.explainOffsets()
	}
}

func (p *Plan) warn(format string, a ...any) {
	if text := fmt.Sprintf(format, a...); !slices.Contains(p.Warnings, text) {
		p.Warnings = append(p.Warnings, text)
	}
}

func (p *Plan) warnOfTimestamps(item *Item, topic logread.TopicConfig) {
	expired := func(c *candidate) bool {
		return c.restore && topic.RetentionMs >= 0 && c.TimestampMs >= 0 && time.Now().UnixMilli()-c.TimestampMs > topic.RetentionMs
	}
	switch {
	case item.Records > 0 && topic.LogAppendTime:
		p.warn("%s uses LogAppendTime, so the broker replaces the saved timestamps.", item.Topic)
	case slices.ContainsFunc(item.candidates, expired):
		p.expires = true
		p.warn("Some timestamps are older than the retention.ms of %s (%d). Retention can delete those records at once; raise it first.", item.Topic, topic.RetentionMs)
	}
}
