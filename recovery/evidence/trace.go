package evidence

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/internal/slicesx"
	"github.com/lso-exporter/lso-exporter/recovery/logread"
	"github.com/lso-exporter/lso-exporter/recovery/proof"
)

// A Trace leads from the records in one partition to the other partitions of their transactions.
type Trace struct {
	ProducerID int64
	// Partitions are those that the coordinator's log still names.
	Partitions []logread.TopicPartition

	epochs []int16
	// fromLastWrite means that only the last epoch is known, so earlier ones count too.
	fromLastWrite bool
	// beganMs and endedMs enclose the transactions. endedMs is 0 while the records are open.
	beganMs, endedMs int64
}

// Trace is valid once the subject has been decided.
func (s *Subject) Trace() Trace { return s.trace }

// TraceFrom returns the trace of records that Kafka has deleted.
func TraceFrom(w proof.LastWrite) Trace {
	return Trace{ProducerID: w.ProducerID, epochs: []int16{w.ProducerEpoch}, fromLastWrite: true, beganMs: w.TimestampMs - longestTransaction.Milliseconds()}
}

// Covers reports whether a trace finds everything in a partition that another one does.
func (t Trace) Covers(other Trace) bool {
	sameRecords := t.ProducerID == other.ProducerID && t.fromLastWrite == other.fromLastWrite && slices.Equal(t.epochs, other.epochs)
	wholePeriod := t.beganMs <= other.beganMs && t.endedMs == other.endedMs
	return sameRecords && wholePeriod
}

// traceIn uses a client's timestamp only if the coordinator's log has no transaction of the records.
// That timestamp selects what is read, and decides no outcome.
func (q *inquiry) traceIn(h history) Trace {
	t := Trace{ProducerID: q.Producer.ProducerID}
	for _, r := range q.records {
		t.epochs = append(t.epochs, r.ProducerEpoch)
	}
	seen := make(map[logread.TopicPartition]bool)
	for _, r := range h {
		for _, tp := range r.Partitions {
			if t.includes(r) && !seen[tp] {
				seen[tp] = true
				t.Partitions = append(t.Partitions, tp)
			}
		}
	}
	t.beganMs = q.records[0].Last.TimestampMs - longestTransaction.Milliseconds()
	if q.Proof != nil {
		decisive := q.Proof.Epochs[0].History
		if at := slices.IndexFunc(decisive, func(r proof.State) bool {
			return r.State == kmsg.TransactionStateOngoing && r.ProducerEpoch >= t.epochs[0]
		}); at >= 0 {
			t.beganMs = decisive[at].UpdatedMs
		}
	}
	if q.ending != nil {
		t.endedMs = q.ending.WrittenMs
		t.beganMs = min(t.beganMs, t.endedMs)
	}
	return t
}

// includes reports whether a state record is from a transaction that can have written the records.
func (t Trace) includes(r proof.State) bool {
	return r.State == kmsg.TransactionStateOngoing && r.Added && slices.Contains(t.epochs, r.ProducerEpoch)
}

// Leads reports whether a stretch can have records of the same transactions.
func (t Trace) Leads(s *Stretch) bool {
	sameEpoch := func(r proof.Records) bool {
		return slices.Contains(t.epochs, r.ProducerEpoch) || (t.fromLastWrite && r.ProducerEpoch < t.epochs[0])
	}
	return s.Producer.ProducerID == t.ProducerID && slices.ContainsFunc(s.batches.epochs, sameEpoch)
}

// Known reports whether the records were read, without which a trace leads nowhere.
func (t Trace) Known() bool { return len(t.epochs) > 0 }

// HasEpochsOf reports whether a trace has records of every epoch of another one.
func (t Trace) HasEpochsOf(other Trace) bool { return slicesx.ContainsAll(t.epochs, other.epochs) }

// EndsWith reports whether a write in another partition has the last epoch and the period of the trace.
func (t Trace) EndsWith(w proof.LastWrite) bool {
	sameEpoch := w.ProducerID == t.ProducerID && w.ProducerEpoch == slices.Max(t.epochs)
	tooLate := t.endedMs != 0 && w.TimestampMs > t.untilMs()
	return sameEpoch && w.TimestampMs >= t.beganMs-maxSkewMs && !tooLate
}

// BeginsWith reports whether a decided suspect has the trace's first transaction, and not only a later
// one of the same epoch.
func (t Trace) BeginsWith(s *Stretch) bool {
	onlyOfItsEpoch := s.authorsIn(t.epochs[0]).alone
	return t.Leads(s) && (onlyOfItsEpoch || s.trace.beganMs <= t.beganMs+maxSkewMs)
}
