package repair

import (
	"context"
	"fmt"
	"slices"

	"github.com/lso-exporter/lso-exporter/internal/slicesx"
	"github.com/lso-exporter/lso-exporter/recovery/evidence"
	"github.com/lso-exporter/lso-exporter/recovery/logread"
	"github.com/lso-exporter/lso-exporter/recovery/result"
)

// This file follows a transaction from one partition to its others.

// An origin is a partition from which a transaction is followed.
type origin struct {
	partition logread.TopicPartition
	trace     evidence.Trace
	// item is the plan's action in that partition. It is nil while the plan is being made.
	item *Item
}

// A lead is another partition that an origin's transaction can have.
type lead struct {
	origin
	to logread.TopicPartition
}

func (l lead) place() result.Place { return result.In(l.to).Of(l.trace.ProducerID) }

// certain reports whether the coordinator's log names the partition. Otherwise it is only known that
// the producer has written there at some time.
func (l lead) certain() bool { return slices.Contains(l.trace.Partitions, l.to) }

// origins returns the named transactions that hang or have hung, or whose marker is or may be wrong.
func (s *search) origins() (list []origin) {
	for _, r := range s.deleted {
		if last, settled := s.settledAt(r); settled {
			list = append(list, origin{partition: r.TopicPartition, trace: evidence.TraceFrom(last)})
		}
	}
	for _, x := range s.named {
		byStart := s.plan.request.namesStart(x.Partition, x.Key().StartOffset)
		if byStart || x.Contradicted() || x.Incomplete {
			list = append(list, origin{partition: x.Partition, trace: x.Trace()})
		}
	}
	for _, i := range s.plan.Transactions {
		switch {
		case !s.plan.request.namesStart(i.open.Partition, i.StartOffset):
		case i.trace.Known():
			list = append(list, origin{partition: i.open.Partition, trace: i.trace})
		case i.open.Deleted:
			list = append(list, origin{partition: i.open.Partition, trace: evidence.TraceFrom(i.lastWrite())})
		}
	}
	return list
}

// originsOf returns the origins of some items.
func (s *search) originsOf(items []*Item) (list []origin) {
	for _, i := range items {
		switch last := i.lastWrite(); {
		case i.trace.Known():
			list = append(list, origin{i.open.Partition, i.trace, i})
		case last.TimestampMs != 0:
			list = append(list, origin{i.open.Partition, evidence.TraceFrom(last), i})
		default: // a loss can be accepted without any record
			s.plan.note(result.Place{}, result.Unchecked, fmt.Sprintf("the other partitions of %s, because no record leads to them", i))
		}
	}
	return list
}

// leads returns the other partitions of some transactions in the wanted topics. The coordinator's log
// names them, and the leaders do once it is compacted.
func (s *search) leads(ctx context.Context, origins []origin, wanted func(topic string) bool) (list []lead) {
	if len(origins) == 0 {
		return nil
	}
	unwanted := func(tp logread.TopicPartition) bool { return !wanted(tp.Topic) }
	all := slices.DeleteFunc(evidence.AllPartitions(s.cluster), unwanted)
	producers := s.cluster.Producers(ctx, all...)
	for _, o := range origins {
		partitions := slices.DeleteFunc(slices.Clone(o.trace.Partitions), unwanted)
		for _, tp := range all {
			if _, wrote := producers[tp].ByID[o.trace.ProducerID]; wrote {
				partitions = slicesx.AppendNew(partitions, tp)
			}
		}
		for _, tp := range partitions {
			if l := (lead{o, tp}); tp != o.partition && !slices.ContainsFunc(s.planned, l.endsAt) {
				list = append(list, l)
			}
		}
	}
	return list
}

// endsAt reports whether an item has the records of a lead. An item of the same producer can also be a
// later transaction.
func (l lead) endsAt(i *Item) bool {
	switch {
	case i.open.Partition != l.to, i.ProducerID != l.trace.ProducerID:
		return false
	case l.item == nil:
		return i.trace.HasEpochsOf(l.trace)
	case !i.trace.Known(), !l.item.trace.Known():
		return true
	}
	return i.trace.HasEpochsOf(l.trace) && !i.open.Authors().Excludes(l.item.open.Authors())
}

// scanRelated follows some transactions to their other output partitions, which another shard may watch.
func (s *search) scanRelated(ctx context.Context, origins []origin) {
	followed := make(map[logread.TopicPartition][]evidence.Trace)
	for _, l := range s.leads(ctx, origins, func(topic string) bool { return topic != offsetsTopic }) {
		if !slices.ContainsFunc(followed[l.to], func(t evidence.Trace) bool { return t.Covers(l.trace) }) {
			followed[l.to] = append(followed[l.to], l.trace)
			s.follow(ctx, l)
		}
	}
	evidence.Decide(ctx, s.cluster, s.related)
}

func (s *search) follow(ctx context.Context, l lead) {
	if !s.plan.request.wantsPartition(l.to) {
		s.plan.warn("The transaction's partitions outside the selection were not checked for undelivered records.")
		return
	}
	found, err := s.scanLead(ctx, l)
	s.related = append(s.related, found.suspects...)
	switch {
	case err != nil && s.cluster.Absent(ctx, l.to.Topic):
		s.plan.partlyChecked(l.place(), "The topic no longer exists.")
	case err != nil:
		s.plan.unjudged(l.place(), result.Unchecked, l.to, err)
	case slices.ContainsFunc(s.plan.Transactions, l.endsAt): // its item accounts for any deleted records
	case found.gap != noGap: // Kafka Streams deletes its repartition records all the time
		s.purged = append(s.purged, l)
	case l.certain(), len(found.suspects) > 0:
		s.plan.note(l.place(), result.Settled, "") // any finding on a suspect replaces this
	}
}

// scanLead stops at a known hang of the producer. It would otherwise read all the records since then.
func (s *search) scanLead(ctx context.Context, l lead) (scanResult, error) {
	locate := func(ctx context.Context, log *logread.Partition) (evidence.Window, error) {
		w, err := l.trace.Window(ctx, log)
		for _, f := range s.plan.findings {
			if f.State == result.Hanging && l.place().Includes(f.Place) {
				w.Until = min(w.Until, *f.StartOffset)
			}
		}
		return w, err
	}
	return s.scan(ctx, l.to, locate, l.trace.Leads)
}
