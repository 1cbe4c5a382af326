package evidence

import (
	"context"

	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/recovery/logread"
	"github.com/lso-exporter/lso-exporter/recovery/proof"
)

// A Judgement is the outcome of every record of a stretch that has ended.
type Judgement struct {
	proof.Key
	TransactionalID string
	Marker          logread.Marker
	// Ranges are in log order. Their outcome can be unknown, and Reason then says why.
	Ranges []Proven
	Reason lag.OutcomeReason
	// Unbroken means that no leader change or epoch bump suggests a lost marker.
	Unbroken bool
	// Parts divide the records that can have lost a marker by their transactions.
	Parts []Part
	proof.Offsets
}

// Judgement returns the result of Decide. The records after the doubtful ones belong to the marker's
// own transaction, so they have its outcome.
func (s *Stretch) Judgement() *Judgement {
	j := &Judgement{Key: s.Key(), TransactionalID: s.TransactionalID, Marker: s.Marker.Type, Ranges: s.rangesIn(s.doubtful), Reason: s.Reason, Offsets: s.Offsets}
	j.Parts = s.parts()
	j.Unbroken = len(s.beforeChange()) == 0
	for _, e := range s.batches.epochs {
		for _, run := range e.Runs {
			if run.FirstOffset > s.LastOffset() {
				j.Ranges = append(j.Ranges, Proven{s.Marker.Type.Outcome(), run.FirstOffset, run.LastOffset})
			}
		}
	}
	return j
}

// rangesIn divides some records by their outcome.
func (r *Result) rangesIn(records []proof.Records) (ranges []Proven) {
	for _, e := range records {
		first, last := e.Runs[0].FirstOffset, e.Runs[len(e.Runs)-1].LastOffset
		if c := r.claims[e.ProducerEpoch]; c.outcome != lag.OutcomeUnknown {
			through := min(c.through, last)
			ranges = append(ranges, Proven{c.outcome, first, through})
			first = through + 1
		}
		if first <= last {
			ranges = append(ranges, Proven{lag.OutcomeUnknown, first, last})
		}
	}
	return ranges
}

// Judge scans a window of one transaction, and decides on it. The result is nil if the log no longer
// has its start, or if nothing suggests a lost marker.
func Judge(ctx context.Context, cluster *logread.Cluster, log *logread.Partition, w Window, kept *proof.Set) (*Judgement, error) {
	scan, err := w.Scan(ctx, log)
	if err != nil || len(scan.Suspects) == 0 {
		return nil, err
	}
	s := scan.Suspects[0]
	s.Kept = kept
	Decide(ctx, cluster, scan.Suspects)
	return s.Judgement(), nil
}
