package evidence

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/lso-exporter/lso-exporter/recovery/logread"
	"github.com/lso-exporter/lso-exporter/recovery/proof"
)

// A Window selects the transactions of a partition that can have been open during an outage.
type Window struct {
	// From and Until enclose their start offsets. Until is exclusive.
	From, Until int64
	// MarkedFrom is the high watermark before the outage. An earlier marker was not affected.
	MarkedFrom int64
	// LeaderEpoch began after the outage, so its first batch ends the window. 0 means unknown.
	LeaderEpoch int32
	// Starts restricts the window to the transactions with these start offsets, unless it is empty.
	Starts []int64
	// Hung means that the transactions are known to have hung, so each needs a decision.
	Hung bool
	// UntilMs ends the window at the first marker that was written later, unless it is 0.
	UntilMs int64
	// Limits bound the scan and the decisions on its suspects.
	Limits Limits

	// gapsFrom is the offset from which deleted records count as a gap.
	gapsFrom int64
	// begun has the stretches that were open when an earlier scan stopped at From.
	begun []*Stretch
}

// A Stretch is a producer's records between two of its markers. Consumers treat a stretch as one
// transaction. After a lost marker, it holds several.
type Stretch struct {
	Subject
	// Marker ends the stretch. It is nil while the stretch is open.
	Marker *proof.Marker

	log     *logread.Partition
	batches openRecords
	// earlier is the records before the last change of the leader epoch or the producer epoch.
	earlier []proof.Records
	// doubtful is the records that can belong to an earlier transaction than the marker.
	doubtful []proof.Records
}

// Scan is the stretches of a window that need a decision.
type Scan struct {
	// Suspects have a marker that can be a later transaction's. Open have no marker yet.
	Suspects, Open []*Stretch
	// Gap reports that Kafka has deleted records of the window.
	Gap bool
	// Rest is the part of the window that the read limit left unread, or nil.
	Rest *Window
	// Transactional reports that the scan has seen a transactional batch or a marker.
	Transactional bool

	// firstGaps has the first deleted offset before a batch of each leader epoch.
	firstGaps map[int32]int64
}

// Scan reads the window, and continues to the markers of its transactions. What it has found stays
// valid after an error. Its memory does not depend on the size of the records.
func (w Window) Scan(ctx context.Context, log *logread.Partition) (found Scan, err error) {
	open := make(map[int64]*Stretch)
	for _, s := range w.begun {
		open[s.Producer.ProducerID] = s.continuedIn(log)
	}
	for b, err := range log.Batches(ctx, w.From, log.HighWatermark, w.Limits.Budget()) {
		if errors.Is(err, logread.ErrBudget) {
			w.begun = oldestFirst(open)
			found.Rest = &w
		}
		if err != nil {
			return found, err
		}
		found.noteGap(w, b.FirstOffset, b.PartitionLeaderEpoch)
		found.Transactional = found.Transactional || b.Transactional()
		w.From = b.LastOffset() + 1
		if w.endsAt(b) {
			w.Until = min(w.Until, b.FirstOffset)
		}
		switch s := open[b.ProducerID]; {
		case s == nil && w.starts(b):
			open[b.ProducerID] = newStretch(log, b, w.Limits)
		case s == nil:
		case !b.Control():
			s.add(b)
		case b.Marker != "":
			delete(open, b.ProducerID)
			s.end(markerOf(b), w.Hung)
			if b.FirstOffset >= w.MarkedFrom && len(s.doubtful) > 0 {
				found.Suspects = append(found.Suspects, s)
			}
		}
		if w.From >= w.Until && len(open) == 0 {
			break
		}
	}
	found.noteGap(w, w.Until, log.LeaderEpoch())
	found.Open = oldestFirst(open)
	return found, nil
}

func oldestFirst(open map[int64]*Stretch) []*Stretch {
	return slices.SortedFunc(maps.Values(open), func(a, b *Stretch) int { return cmp.Compare(a.Key().StartOffset, b.Key().StartOffset) })
}

// endsAt reports whether a batch was written after every transaction of the window had begun.
func (w Window) endsAt(b *logread.Batch) bool {
	afterOutage := w.LeaderEpoch > 0 && b.PartitionLeaderEpoch >= w.LeaderEpoch
	laterMarker := w.UntilMs > 0 && b.Marker != "" && b.MaxTimestamp > w.UntilMs
	return afterOutage || laterMarker
}

// starts reports whether a batch can begin a transaction of the window.
func (w Window) starts(b *logread.Batch) bool {
	selected := len(w.Starts) == 0 || slices.Contains(w.Starts, b.FirstOffset)
	transactionalData := b.Transactional() && !b.Control()
	return selected && transactionalData && b.FirstOffset < w.Until
}

// longestTransaction is Kafka's default for transaction.max.timeout.ms.
const longestTransaction = 15 * time.Minute

// StartBefore returns the start of a window for an outage whose previous LSO is unknown. The outage
// ended with a leader epoch. Only markers date the log, because their timestamps are a broker's.
// After an error, the result is as far as the search got.
func StartBefore(ctx context.Context, log *logread.Partition, leaderEpoch int32) (int64, error) {
	return startBefore(ctx, log, log.HighWatermark, leaderEpoch, longestTransaction)
}

// startBefore is StartBefore for transactions up to some duration. It searches backward from an offset.
func startBefore(ctx context.Context, log *logread.Partition, from int64, leaderEpoch int32, longest time.Duration) (int64, error) {
	var lastMarkerMs int64
	for b, err := range log.HeadersBefore(ctx, from, Bounded.Budget()) {
		if err != nil {
			return from, err
		}
		from = b.FirstOffset
		if b.Marker == "" || b.PartitionLeaderEpoch >= leaderEpoch {
			continue
		}
		lastMarkerMs = cmp.Or(lastMarkerMs, b.MaxTimestamp)
		if lastMarkerMs-b.MaxTimestamp > longest.Milliseconds() {
			break
		}
	}
	return from, nil
}

func newStretch(log *logread.Partition, first *logread.Batch, limits Limits) *Stretch {
	producer := logread.Producer{ProducerID: first.ProducerID, CurrentTxnStartOffset: first.FirstOffset}
	s := &Stretch{
		Subject: Subject{Partition: log.TopicPartition, Producer: producer, Limits: limits},
		log:     log,
		batches: openRecords{producer: producer, offsets: log.Topic == offsetsTopic},
	}
	s.batches.add(first)
	return s
}

// continuedIn returns a copy for the next scan, which can fail and be repeated.
func (s *Stretch) continuedIn(log *logread.Partition) *Stretch {
	next := *s
	next.log = log
	next.batches.epochs = cloneRecords(s.batches.epochs)
	return &next
}

func (s *Stretch) add(b *logread.Batch) {
	if epoch, run := lastRun(s.batches.epochs); b.ProducerEpoch != epoch || b.PartitionLeaderEpoch != run.LeaderEpoch {
		s.earlier = cloneRecords(s.batches.epochs)
	}
	s.batches.add(b)
}

// end applies the marker. If the stretch hung without a leader change, nothing shows where the
// marker's own transaction begins.
func (s *Stretch) end(m *proof.Marker, hung bool) {
	s.Marker = m
	s.doubtful = s.beforeChange()
	if hung && len(s.doubtful) == 0 {
		s.doubtful = s.batches.epochs
	}
}

// LeaderChanged reports whether the leader epoch has risen since the first record.
func (s *Stretch) LeaderChanged() bool {
	return s.batches.epochs[0].Runs[0].LeaderEpoch < s.log.LeaderEpoch()
}

// beforeChange returns the records of an ended stretch that can belong to an earlier transaction than
// its marker. Losing a marker takes a leader change, so the last records belong to the marker if
// they share its leader epoch. So do those whose epoch a COMMIT marker ends, which only transaction
// version 2 does.
func (s *Stretch) beforeChange() []proof.Records {
	all := s.batches.epochs
	switch epoch, run := lastRun(all); {
	case s.Marker.Type == logread.Commit && s.Marker.ProducerEpoch == epoch+1 && all[0].First.FirstSequence <= 0:
		return all[:len(all)-1]
	case run.LeaderEpoch == s.Marker.LeaderEpoch:
		return s.earlier
	}
	return all
}

// LastOffset returns the offset of a suspect's last doubtful record.
func (s *Stretch) LastOffset() int64 {
	_, run := lastRun(s.doubtful)
	return run.LastOffset
}

// MayHaveOnlyLaterRecords reports that Kafka has deleted a suspect's first records, and that the
// remaining ones can all belong to the marker's own transaction.
func (s *Stretch) MayHaveOnlyLaterRecords() bool {
	return len(s.doubtful) > 0 && s.doubtful[0].First == nil && len(s.beforeChange()) == 0
}

// MarkedWithoutRecords reports that no record of a suspect is known to be from its marker's own
// transaction, as when a tool has written the marker.
func (s *Stretch) MarkedWithoutRecords() bool {
	_, last := lastRun(s.batches.epochs)
	return last.LastOffset == s.LastOffset()
}

// Contradicted reports proof that a suspect's marker is wrong for some of its records.
func (s *Stretch) Contradicted() bool {
	if s.Marker.Type == logread.Commit {
		return s.Aborted
	}
	return s.Committed
}

func lastRun(records []proof.Records) (producerEpoch int16, run proof.Run) {
	last := records[len(records)-1]
	return last.ProducerEpoch, last.Runs[len(last.Runs)-1]
}

func cloneRecords(records []proof.Records) []proof.Records {
	records = slices.Clone(records)
	for i, r := range records {
		records[i].Runs = slices.Clone(r.Runs)
		if r.First != nil {
			records[i].First = new(*r.First)
		}
	}
	return records
}
