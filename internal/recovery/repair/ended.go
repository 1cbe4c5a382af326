package repair

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/lso-exporter/lso-exporter/internal/recovery/evidence"
	"github.com/lso-exporter/lso-exporter/internal/recovery/ledger"
	"github.com/lso-exporter/lso-exporter/internal/recovery/logread"
	"github.com/lso-exporter/lso-exporter/internal/recovery/proof"
)

// A search finds lost markers among transactions that have ended. It uses the scan and the decision of
// the exporter's check after an outage, without their limits.
type search struct {
	cluster *logread.Cluster
	plan    *Plan
	kept    *proof.Set
	// ledger is incomplete if unlisted is set.
	ledger   *ledger.Ledger
	unlisted error

	// named are the suspects that the request names, and related those of the same transactions in
	// other partitions.
	named, related []*evidence.Stretch
	// deleted are the named ranges of which Kafka has deleted records.
	deleted []Range
	// occupied are the named ranges that have a transaction to check, whether or not it is selected.
	occupied []Range
	// repaired are the transactions that this run has finished, and that need no scan.
	repaired []*Item
}

func (p *Plan) newSearch(ctx context.Context, cluster *logread.Cluster, kept *proof.Set) *search {
	s := &search{cluster: cluster, plan: p, kept: kept}
	s.ledger, s.unlisted = ledger.Read(ctx, cluster)
	return s
}

// searchEnded runs after the open transactions are in the plan.
func (p *Plan) searchEnded(ctx context.Context, cluster *logread.Cluster, partitions []logread.TopicPartition, kept *proof.Set) *search {
	s := p.newSearch(ctx, cluster, kept)
	for _, r := range p.request.ranges() {
		if err := s.scanRange(ctx, r); err != nil && p.request.wantsPartition(r.TopicPartition) {
			p.unchecked(r, err)
		}
	}
	if !p.request.Since.IsZero() {
		s.scanSince(ctx, partitions)
	}
	evidence.Decide(ctx, cluster, s.named)
	s.named = slices.DeleteFunc(s.named, func(x *evidence.Stretch) bool {
		return x.TransactionalID != "" && !p.request.wantsID(x.TransactionalID)
	})
	if len(p.request.Ranges) > 0 && !p.request.decidesOnRange() {
		s.scanRelated(ctx, s.origins())
	}
	s.named = slices.DeleteFunc(s.named, func(x *evidence.Stretch) bool { return !p.request.wantsPartition(x.Partition) })
	if len(s.named)+len(s.related) == 0 {
		p.unselected = s.occupied
	}
	p.warnOfGaps()
	return s
}

func (s *search) scanRange(ctx context.Context, r Range) error {
	if slices.ContainsFunc(s.plan.Transactions, func(i *Item) bool { return r.names(i.open.Partition, i.StartOffset) }) {
		return nil
	}
	log, err := s.cluster.Partition(ctx, r.TopicPartition)
	if err != nil {
		return err
	}
	last, bounded := r.Last.Get()
	if max(r.First, last) >= log.HighWatermark {
		return fmt.Errorf("the log ends before offset %d: check the offsets and the cluster, or whether the log was truncated", log.HighWatermark)
	}
	if !bounded {
		if last, err = retainedStart(ctx, log, r.First); err != nil {
			return err
		}
	}
	w, err := evidence.WindowOver(ctx, log, r.First, last)
	if err != nil {
		return err
	}
	w.Hung = !bounded
	found, err := w.Scan(ctx, log)
	if err == nil {
		_, err = found.RecoverStarts(ctx, log)
	}
	selected := func(x *evidence.Stretch) bool { return bounded || x.Key().StartOffset == r.First }
	// The log start offset can lie within a batch. Copies deliver all its records, but a COMMIT marker may not have.
	aborted := func(x *evidence.Stretch) bool { return selected(x) && x.Marker.Type == logread.Abort }
	switch {
	case err != nil:
		return err
	case found.Gap, !bounded && r.First < log.LogStart && !slices.ContainsFunc(found.Suspects, aborted):
		s.deleted = append(s.deleted, r)
	case !bounded && !slices.ContainsFunc(slices.Concat(found.Suspects, found.Open), selected):
		return errors.New("no transaction starts there: check the offset and the cluster")
	}
	if slices.ContainsFunc(found.Suspects, selected) || (!bounded && slices.ContainsFunc(found.Open, selected)) {
		s.occupied = append(s.occupied, r)
	}
	s.named = append(s.named, s.collect(found, w, selected)...)
	return nil
}

// retainedStart returns the offset at which a scan finds the transaction with a start offset. The two
// differ if retention has deleted the first records of an aborted transaction.
func retainedStart(ctx context.Context, log *logread.Partition, start int64) (int64, error) {
	if start >= log.LogStart {
		return start, nil
	}
	starts, err := log.AbortedStarts(ctx, log.LogStart)
	for producer, offset := range starts {
		if offset != start {
			continue
		}
		for b, err := range log.BatchesOf(ctx, producer, log.LogStart, logread.Unlimited()) {
			if err != nil {
				return start, err
			}
			return b.FirstOffset, nil
		}
	}
	return start, err
}

// refuseEmptySelection fails a plan that is empty only because the other flags exclude the named records.
func (p *Plan) refuseEmptySelection() {
	if len(p.Transactions)+len(p.Unresolved)+len(p.Unchecked) > 0 || p.request.selectors() == 0 {
		return
	}
	for _, r := range p.unselected {
		p.unchecked(r, errors.New("the other flags exclude its transaction: correct or remove --topic, --partition, --producer-id and --transactional-id"))
	}
}

// An origin is a partition from which a transaction is followed to its others.
type origin struct {
	partition logread.TopicPartition
	trace     evidence.Trace
}

// scanRelated follows the named transactions that have lost a marker to their other partitions, which
// another shard may watch. The coordinator's log names them, and the leaders do once it is compacted.
func (s *search) scanRelated(ctx context.Context, origins []origin) {
	if len(origins) == 0 {
		return
	}
	all := evidence.AllPartitions(s.cluster)
	producers := s.cluster.Producers(ctx, all...)
	followed := make(map[logread.TopicPartition][]evidence.Trace)
	for _, o := range origins {
		trace := o.trace
		partitions := slices.Clone(trace.Partitions)
		for _, tp := range all {
			if _, wrote := producers[tp].ByID[trace.ProducerID]; wrote && !slices.Contains(trace.Partitions, tp) {
				partitions = append(partitions, tp)
			}
		}
		for _, tp := range partitions {
			known := tp == o.partition || slices.ContainsFunc(followed[tp], func(t evidence.Trace) bool { return t.Covers(trace) })
			repaired := slices.ContainsFunc(s.repaired, func(i *Item) bool { return i.open.Partition == tp && i.ProducerID == trace.ProducerID })
			if !known && !repaired && tp.Topic != offsetsTopic { // no repair can deliver offset commits
				followed[tp] = append(followed[tp], trace)
				s.follow(ctx, trace, tp)
			}
		}
	}
	evidence.Decide(ctx, s.cluster, s.related)
}

// origins returns the named transactions that hang or have hung, or whose marker is or may be wrong.
func (s *search) origins() (list []origin) {
	for _, r := range s.deleted {
		if last, settled := s.settledAt(r); settled {
			list = append(list, origin{r.TopicPartition, evidence.TraceFrom(last)})
		}
	}
	for _, x := range s.named {
		byStart := s.plan.request.namesStart(x.Partition, x.Key().StartOffset)
		if byStart || x.Contradicted() || x.Incomplete {
			list = append(list, origin{x.Partition, x.Trace()})
		}
	}
	for _, i := range s.plan.Transactions {
		switch {
		case !s.plan.request.namesStart(i.open.Partition, i.StartOffset):
		case i.trace.Known():
			list = append(list, origin{i.open.Partition, i.trace})
		case i.open.Deleted:
			list = append(list, origin{i.open.Partition, evidence.TraceFrom(i.lastWrite())})
		}
	}
	return list
}

func (s *search) follow(ctx context.Context, trace evidence.Trace, tp logread.TopicPartition) {
	if !s.plan.request.wantsPartition(tp) {
		s.plan.warn("The transaction's partitions outside the selection were not checked for undelivered records.")
		return
	}
	found, err := s.scan(ctx, tp, trace.Window, trace.Leads)
	s.related = append(s.related, found.suspects...)
	switch {
	case err != nil && !s.cluster.Absent(ctx, tp.Topic):
		s.plan.unchecked(tp, err)
	case found.gap != noGap: // Kafka Streams deletes its repartition records all the time
		s.plan.partlyChecked(tp, fmt.Sprintf("Producer %d also wrote there.", trace.ProducerID))
	}
}

// gap is what the deleted records of a window can hide.
type gap int

const (
	noGap gap = iota
	// gapWithinEpoch: the leader did not change among the deleted records, or directly after them.
	gapWithinEpoch
	// gapAtElection: the deleted records can have been open when the leader changed.
	gapAtElection
)

// findings are the result of scanning one partition.
type findings struct {
	suspects      []*evidence.Stretch
	gap           gap
	transactional bool
}

// scan returns the selected suspects in a partition's window. They stay valid after an error.
func (s *search) scan(ctx context.Context, tp logread.TopicPartition, locate func(context.Context, *logread.Partition) (evidence.Window, error), selected func(*evidence.Stretch) bool) (findings, error) {
	log, err := s.cluster.Partition(ctx, tp)
	if err != nil {
		return findings{}, err
	}
	w, err := locate(ctx, log)
	if err != nil || w.Empty() {
		return findings{}, err
	}
	found, scanErr := w.Scan(ctx, log)
	startDeleted, startErr := found.RecoverStarts(ctx, log)
	elected, electionErr := found.ElectedInGap(ctx, log)
	result := findings{suspects: s.collect(found, w, selected), transactional: found.Transactional}
	switch {
	case elected, startDeleted:
		result.gap = gapAtElection
	case found.Gap:
		result.gap = gapWithinEpoch
	}
	return result, cmp.Or(scanErr, startErr, electionErr)
}

// collect returns the new, selected suspects of a scan. An open transaction that can have lost a marker
// leaves the check unfinished, unless the plan has it.
func (s *search) collect(found evidence.Scan, w evidence.Window, selected func(*evidence.Stretch) bool) (suspects []*evidence.Stretch) {
	req := s.plan.request
	for _, x := range slices.Concat(found.Suspects, found.Open) {
		producer := x.Producer.ProducerID
		planned := func(i *Item) bool { return i.open.Partition == x.Partition && i.ProducerID == producer }
		switch {
		case !selected(x), !req.wantsProducer(producer):
		case x.Marker != nil && !s.has(x):
			x.Kept = s.kept
			suspects = append(suspects, x)
		case x.Marker != nil, slices.ContainsFunc(s.plan.Transactions, planned), !req.wantsPartition(x.Partition):
		case w.Hung, x.LeaderChanged():
			s.plan.unchecked(Range{TopicPartition: x.Partition, First: x.Key().StartOffset},
				fmt.Errorf("the transaction of producer %d is still open: run diagnose for advice, and this command again once it has ended", producer))
		}
	}
	return suspects
}

// has reports whether an earlier scan has found a suspect.
func (s *search) has(x *evidence.Stretch) bool {
	same := func(y *evidence.Stretch) bool { return y.Key() == x.Key() }
	return slices.ContainsFunc(s.named, same) || slices.ContainsFunc(s.related, same)
}

// evidenceOn returns the evidence on a suspect. It is empty if no scan has found it.
func (s *search) evidenceOn(key proof.Key) *evidence.Subject {
	for _, x := range slices.Concat(s.named, s.related) {
		if x.Key() == key {
			return &x.Subject
		}
	}
	return &evidence.Subject{}
}
