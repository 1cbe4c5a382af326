package evidence

import (
	"slices"

	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/recovery/proof"
)

// Authors says which transactions can have written the records of one producer epoch in a partition.
// It lets a plan treat one transaction's partitions together, and never decides an outcome. The zero
// value is unknown.
type Authors struct {
	producerID int64
	epoch      int16
	// alone means that the epoch had one transaction, as under transaction version 2.
	alone bool
	// candidates has the offset in the coordinator's log of each transaction that added the partition.
	candidates []int64
	// markedMs is when the records got a marker, or 0 while they are open.
	markedMs int64
}

// oneMarkerMs is the time in which a coordinator writes one transaction's marker to all partitions.
const oneMarkerMs = 1000

// Same reports evidence that two partitions' records are from the same transaction.
func (a Authors) Same(b Authors) bool {
	switch {
	case a.producerID != b.producerID, a.epoch != b.epoch:
		return false
	case a.alone && b.alone:
		return true
	case len(a.candidates) == 0, !slices.Equal(a.candidates, b.candidates):
		return false
	}
	// Two outages in a row can hit different candidates. Their hangs then end at different times.
	return len(a.candidates) == 1 || max(a.markedMs-b.markedMs, b.markedMs-a.markedMs) <= oneMarkerMs
}

// Apart reports evidence that two partitions' records are from different transactions.
func (a Authors) Apart(b Authors) bool {
	return a.producerID != b.producerID || a.epoch != b.epoch || a.Excludes(b)
}

// Excludes reports whether the coordinator's log has candidates for both, and none in common.
func (a Authors) Excludes(b Authors) bool {
	shared := slices.ContainsFunc(a.candidates, func(offset int64) bool { return slices.Contains(b.candidates, offset) })
	return len(a.candidates) > 0 && len(b.candidates) > 0 && !shared
}

// Alone reports whether all records of the epoch are from one transaction.
func (a Authors) Alone() bool { return a.alone }

// AuthorsOf returns what the last write shows of records that were not read.
func AuthorsOf(w proof.LastWrite) Authors {
	return Authors{producerID: w.ProducerID, epoch: w.ProducerEpoch}
}

func authorsOf(f finding) Authors {
	a := Authors{epoch: f.from.ProducerEpoch}
	for _, t := range f.owners {
		if t.Added {
			a.candidates = append(a.candidates, t.Offset)
		}
	}
	// Compaction keeps the last state record, which shows the version. An abort that only ends this
	// epoch does not count, because the coordinator also fences a version 1 client in that way.
	version2 := slices.ContainsFunc(f.from.History, func(r proof.State) bool {
		return r.Version2 && (outcomeOf(r.State) == lag.OutcomeCommitted || r.ProducerEpoch-1 > a.epoch)
	})
	a.alone = version2 && !f.shared && !continuesSequence(f.from.First)
	return a
}

// Authors returns those of a subject's records. They are unknown if the records have several epochs.
func (s *Subject) Authors() Authors {
	if len(s.RecordEpochs) != 1 {
		return Authors{}
	}
	return s.authorsIn(s.RecordEpochs[0])
}

func (s *Subject) authorsIn(epoch int16) Authors {
	a := s.authors[epoch]
	a.producerID, a.epoch = s.Producer.ProducerID, epoch
	return a
}

// A Part is the doubtful records of one producer epoch.
type Part struct {
	First, Last int64
	Authors
}

func (s *Stretch) parts() (parts []Part) {
	lastEpoch, last := lastRun(s.batches.epochs)
	for _, e := range s.doubtful {
		p := Part{e.Runs[0].FirstOffset, e.Runs[len(e.Runs)-1].LastOffset, s.authorsIn(e.ProducerEpoch)}
		p.markedMs = s.Marker.WrittenMs
		// The last candidate wrote the later records and the marker. It can differ between the partitions.
		hasLaterRecords := e.ProducerEpoch == lastEpoch && p.Last < last.LastOffset
		if n := len(p.candidates); n > 1 && hasLaterRecords {
			p.candidates = p.candidates[:n-1]
		}
		parts = append(parts, p)
	}
	return parts
}
