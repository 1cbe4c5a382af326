package repair

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/lso-exporter/lso-exporter/recovery/evidence"
	"github.com/lso-exporter/lso-exporter/recovery/ledger"
	"github.com/lso-exporter/lso-exporter/recovery/logread"
	"github.com/lso-exporter/lso-exporter/recovery/proof"
	"github.com/lso-exporter/lso-exporter/recovery/restore"
	"github.com/lso-exporter/lso-exporter/recovery/result"
)

// A search finds lost markers among transactions that have ended. It uses the scan and the decision of
// the exporter's check after an outage, without their limits.
//
// Deleted records in the other partitions of a named transaction give only a warning, and so do
// exposed ones in a dry run.
type search struct {
	cluster  *logread.Cluster
	restorer *restore.Restorer
	plan     *Plan
	kept     *proof.Set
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
	// purged are the related partitions in which Kafka has deleted records.
	purged []lead
	// planned are the items of the plan whose rest this search checks.
	planned []*Item
}

func (r *Repairer) newSearch(ctx context.Context, cluster *logread.Cluster, p *Plan, kept *proof.Set) *search {
	s := &search{cluster: cluster, restorer: &r.Restorer, plan: p, kept: kept}
	s.readLedger(ctx)
	return s
}

func (s *search) readLedger(ctx context.Context) { s.ledger, s.unlisted = ledger.Read(ctx, s.cluster) }

// scanSelection runs after the open transactions are in the plan.
func (s *search) scanSelection(ctx context.Context, partitions []logread.TopicPartition) {
	p := s.plan
	for _, r := range p.request.ranges() {
		if err := s.scanRange(ctx, r); err != nil && p.request.wantsPartition(r.TopicPartition) {
			p.unjudged(r.place(), result.Unchecked, r, err)
		}
	}
	if !p.request.Since.IsZero() {
		s.scanSince(ctx, partitions)
	}
	evidence.Decide(ctx, s.cluster, s.named)
	s.named = slices.DeleteFunc(s.named, func(x *evidence.Stretch) bool {
		return x.TransactionalID != "" && !p.request.wantsID(x.TransactionalID)
	})
	if len(p.request.Ranges) > 0 && !p.request.decidesOnRange() {
		s.scanRelated(ctx, s.origins())
	}
	s.named = slices.DeleteFunc(s.named, func(x *evidence.Stretch) bool { return !p.request.wantsPartition(x.Partition) })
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
func (s *search) refuseEmptySelection() {
	if len(s.named)+len(s.related) > 0 || s.plan.request.selectors() == 0 {
		return
	}
	for _, r := range s.occupied {
		s.plan.unjudged(r.place(), result.Unchecked, r, errors.New("the other flags exclude its transaction: correct or remove --topic, --partition, --producer-id and --transactional-id"))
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

// scanResult is the result of scanning one partition.
type scanResult struct {
	suspects      []*evidence.Stretch
	gap           gap
	transactional bool
}

// scan returns the selected suspects in a partition's window. They stay valid after an error.
func (s *search) scan(ctx context.Context, tp logread.TopicPartition, locate func(context.Context, *logread.Partition) (evidence.Window, error), selected func(*evidence.Stretch) bool) (scanResult, error) {
	log, err := s.cluster.Partition(ctx, tp)
	if err != nil {
		return scanResult{}, err
	}
	w, err := locate(ctx, log)
	if err != nil {
		return scanResult{}, err
	}
	return s.scanWindow(ctx, log, w, selected)
}

func (s *search) scanWindow(ctx context.Context, log *logread.Partition, w evidence.Window, selected func(*evidence.Stretch) bool) (scanResult, error) {
	if w.Empty() {
		return scanResult{}, nil
	}
	found, scanErr := w.Scan(ctx, log)
	startDeleted, startErr := found.RecoverStarts(ctx, log)
	elected, electionErr := found.ElectedInGap(ctx, log)
	summary := scanResult{suspects: s.collect(found, w, selected), transactional: found.Transactional}
	switch {
	case elected, startDeleted:
		summary.gap = gapAtElection
	case found.Gap:
		summary.gap = gapWithinEpoch
	}
	return summary, cmp.Or(scanErr, startErr, electionErr)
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
			place := placeOf(x.Key())
			s.plan.unjudged(place, result.Open, place,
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
