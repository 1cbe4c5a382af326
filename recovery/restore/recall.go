package restore

import (
	"crypto/sha256"
	"fmt"
	"slices"

	"github.com/lso-exporter/lso-exporter/recovery/ledger"
	"github.com/lso-exporter/lso-exporter/recovery/logread"
)

// recallMarker decides on a transaction whose marker may be deleted, and determines which originals
// consumers could read. A COMMIT marker in the log does not show that for deleted ones, because
// retention also deletes records while they hang. Only a receipt does.
func (r *run) recallMarker(d *destination, s *saved) {
	s.readableFrom = d.LogStart
	if s.lineage != sameLog {
		return
	}
	if s.fate == stillOpen && !d.keepsMarkerOf(s) {
		s.fate = markerLost
	}
	if receipt, found := r.ledger.Receipts[d.digest].Of(s.ProducerID).At(s.StartOffset); found && receipt.Marker == logread.Commit {
		s.readableFrom = receipt.Records.First
		if s.fate == markerLost {
			s.fate = markedCommit
		}
	}
	if s.fate == markerLost && s.has(undecided) {
		s.note("Records that are both deleted and of unknown outcome need both --include deleted and --include unknown.")
	}
}

// recallCopies applies the restores that the coordinators remember as committed, because their
// copies may be deleted by now. The log takes precedence: a commit can lose its marker, and
// somebody can then abort the copies.
func (r *run) recallCopies(d *destination) {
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
