package restore

import (
	"context"
	"crypto/sha256"
	"fmt"
	"slices"
	"time"

	"github.com/lso-exporter/lso-exporter/recovery/ledger"
	"github.com/lso-exporter/lso-exporter/recovery/logread"
	"github.com/lso-exporter/lso-exporter/recovery/produce"
)

// run is the state of one dry run or restore.
type run struct {
	Request
	cluster *logread.Cluster
	ledger  *ledger.Ledger
	writer  *produce.Writer
	plan    *Plan
	memory  *memoryBudget
	saved   []*saved
	// destinations lacks internal topics.
	destinations []*destination
	byPartition  map[logread.TopicPartition]*destination
	// abortDue reports that Request.Abort has yet to be called.
	abortDue bool
	// own is the producer ID of the run's open transaction, or noProducer.
	own int64
}

// prepare reads the backup and the destinations.
func (r *run) prepare(ctx context.Context) (err error) {
	r.saved, err = r.selection(r.cluster.ID)
	if err != nil {
		return err
	}
	for _, s := range r.saved {
		if err := r.add(ctx, s); err != nil {
			return err
		}
	}
	r.ledger, err = ledger.Read(ctx, r.cluster)
	if err != nil {
		return err
	}
	for _, d := range r.destinations {
		d.start()
		if err := d.catchUp(ctx, r.ledger); err != nil {
			return err
		}
		for _, s := range d.saved {
			if s.local && s.fate == stillOpen && !d.keepsMarkerOf(s) {
				s.fate = markerLost
			}
			r.applyReceipts(d, s)
			if s.fate == markerLost && s.has(undecided) {
				s.note("Records that are both deleted and of unknown outcome need both --include deleted and --include unknown.")
			}
		}
		r.recall(d)
	}
	return nil
}

func (r *run) add(ctx context.Context, s *saved) (err error) {
	tp := s.destination()
	d := r.byPartition[tp]
	if d == nil {
		d, err = newDestination(ctx, r.cluster, tp)
		if err != nil {
			return err
		}
		d.memory = r.memory
		r.byPartition[tp] = d
		if !internal(tp.Topic) {
			r.destinations = append(r.destinations, d)
		}
	}
	r.plan.Transactions = append(r.plan.Transactions, s.Item)
	if err := d.load(ctx, r.cluster.Source, r.writer, s, r.Request); err != nil {
		return err
	}
	if s.Topic == offsetsTopic {
		return s.explainOffsets()
	}
	if err := s.checkOrigin(ctx, r.cluster, r.plan, d.config, r.Kept); err != nil {
		return err
	}
	s.notReprocessed = r.NotReprocessed[s.backup]
	offsets, err := s.completeOffsets(ctx, r.cluster, r.offsetsOf(s.backup), r.Kept)
	if err != nil {
		return err
	}
	return s.checkOffsets(ctx, r.cluster, offsets, r.Request)
}

// recall applies the restores that the coordinators remember as committed, because their
// copies may be deleted by now. The log takes precedence: a commit can lose its marker, and
// somebody can then abort the copies.
func (r *run) recall(d *destination) {
	earlierID := r.earlierID()
	for producer, entry := range r.ledger.Producers {
		if !entry.Committed() || d.open[producer] != nil || d.producers.of(producer).abortedRestore {
			continue
		}
		if copies := entry.Manifest.In(d.digest); copies != nil && copies.Source == d.source {
			for rec := range d.within(copies.Originals) {
				d.deliver(rec)
			}
		}
		if entry.ID == earlierID && d.LogStart > 0 && !d.producers.of(producer).hasBatch {
			for _, rec := range d.records {
				if rec.selected {
					d.deliver(rec)
				}
			}
		}
	}
}

// earlierID returns the transactional ID that releases without manifests derived from this
// request, or "" if they cannot have run it.
func (r *run) earlierID() string {
	if len(r.saved) != len(r.Transactions) || r.Transactions[0].Version != 2 {
		return ""
	}
	h := sha256.New()
	fmt.Fprintln(h, r.Topic, r.SourceTopic, r.SourcePartition, r.From, r.To, slices.Compact(slices.Sorted(slices.Values(r.Include))))
	for _, s := range r.saved {
		fmt.Fprintln(h, s.backup.ClusterID, s.SourceTopic, s.Partition, s.ProducerID, s.StartOffset)
		for _, rec := range s.records {
			fmt.Fprintln(h, rec.offset, outcomes[rec.outcome])
		}
	}
	return fmt.Sprintf("%s%x", ledger.Prefix, h.Sum(nil)[:8])
}

// An objection is a reason against a copy, and whether it applies to a record.
type objection struct {
	applies bool
	reason  Reason
}

// objections are in the order of their importance. They are an array, because a run checks millions of records.
func (r *run) objections(d *destination, rec *record) [14]objection {
	s := rec.of
	open := s.fate == stillOpen && !r.abortDue
	return [...]objection{
		{s.Topic == offsetsTopic, Offsets},
		{internal(s.Topic), Internal},
		{rec.visible(), Visible},
		{rec.outcome == withdrawn, Aborted},
		{open && rec.outcome == committed && s.local, Unrepaired},
		{open, Open},
		{rec.outcome == undecided, Unknown},
		{s.recreated, Recreated},
		{d.superseded(rec), Superseded},
		{d.equal.unverified(rec), Unverified},
		{s.fate == markerLost || s.fate == markedCommit, Deleted},
		{s.repartitioned, Repartitioned},
		{rec.mayBeReprocessed(), Reprocessed},
		{rec.awaitsOffsets(), OffsetsOpen},
	}
}

// reason returns the most important reason against copying a record now, or "". Planning
// and verification both use it.
func (r *run) reason(d *destination, rec *record) Reason {
	for _, o := range r.objections(d, rec) {
		if o.applies && !slices.Contains(r.Include, o.reason.includedAs()) {
			return o.reason
		}
	}
	reason, _ := r.blocker(d, rec)
	return reason
}

// blocker returns the oldest open transaction whose outcome decides on a record.
func (r *run) blocker(d *destination, rec *record) (reason Reason, oldest *openTransaction) {
	for producer, t := range d.open {
		endedByThisRun := producer == r.own || r.aborts(d, producer)
		younger := oldest != nil && oldest.firstOffset < t.firstOffset
		if endedByThisRun || younger {
			continue
		}
		switch {
		case t.mayCopy(rec):
			reason, oldest = Pending, t
		case t.contests(rec) && !slices.Contains(r.Include, Superseded):
			reason, oldest = Contested, t
		}
	}
	return reason, oldest
}

// aborts reports whether the run is going to abort a producer's open transaction.
func (r *run) aborts(d *destination, producer int64) bool {
	return r.abortDue && slices.ContainsFunc(d.saved, func(s *saved) bool { return s.ProducerID == producer && s.fate == stillOpen })
}

// waits reports whether a reason ends with another transaction.
func waits(reason Reason) bool { return reason == Pending || reason == Contested }

// mayGetCopy reports whether the run copies a record now, or can once another transaction has ended.
func (r *record) mayGetCopy(reason Reason) bool {
	return r.selected && (reason == "" || waits(reason))
}

// Waiting for other transactions.
const (
	// planPatience covers the transactions of a running application such as Kafka Streams.
	planPatience = 10 * time.Second
	// A poll starts short, because markers usually arrive within milliseconds.
	firstPoll, longestPoll = 10 * time.Millisecond, 500 * time.Millisecond
)

// pause waits before the next poll, given the time already waited, and returns the new total.
func (r *run) pause(ctx context.Context, waited time.Duration) (time.Duration, error) {
	d := min(max(waited, firstPoll), longestPoll)
	return waited + d, r.cluster.Wait(ctx, d)
}

// settle waits for the application transactions that are open now and decide on a record.
// One that outlasts the wait is an obstacle. Later ones are not, or a busy topic would
// always have one.
func (r *run) settle(ctx context.Context) error {
	waited := time.Duration(0)
	for _, d := range r.destinations {
		for horizon := d.next; ; {
			reason := r.blockedBefore(d, horizon)
			if reason == "" {
				break
			}
			if waited >= planPatience {
				r.plan.refuse(errorOf(reason))
				return nil
			}
			r.cluster.Report("waiting for an open transaction in %s", d)
			var err error
			waited, err = r.pause(ctx, waited)
			if err == nil {
				err = d.catchUp(ctx, r.ledger)
			}
			if err != nil {
				return err
			}
		}
	}
	return nil
}

func (r *run) blockedBefore(d *destination, horizon int64) Reason {
	for _, rec := range d.records {
		reason, t := r.blocker(d, rec)
		if t == nil || !rec.selected {
			continue
		}
		earlierApplication := t.firstOffset < horizon && !t.isRestore()
		if earlierApplication && waits(r.reason(d, rec)) {
			return reason
		}
	}
	return ""
}

func errorOf(reason Reason) error {
	if reason == Contested {
		return ErrContested
	}
	return ErrPending
}

// count fills in the plan's numbers. Before execution, it counts the records that qualify.
// Afterwards, it counts those that were restored.
func (r *run) count() {
	r.plan.Records = 0
	for _, s := range r.saved {
		s.Records, s.Committed, s.Skipped = 0, 0, make(map[Reason]int)
		d := r.byPartition[s.destination()]
		for _, rec := range s.records {
			if rec.outcome == committed {
				s.Committed++
			}
			switch reason := r.reason(d, rec); {
			case !rec.selected:
			case rec.delivery == byThisRun, reason == "" && !r.plan.Executed:
				s.Records++
			case reason != "":
				s.Skipped[reason]++
			}
		}
		if s.Skipped[Reprocessed] > 0 {
			s.MayBeReprocessed, _ = spansOf(s.records, func(rec *record) bool {
				return rec.outcome == committed && rec.mayBeReprocessed() && rec.delivery == undelivered
			})
		}
		r.plan.Records += s.Records
	}
	r.plan.Partitions = r.entries()
}
