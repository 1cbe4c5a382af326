package evidence

import (
	"slices"

	"github.com/lso-exporter/lso-exporter/internal/slicesx"
	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/recovery/logread"
	"github.com/lso-exporter/lso-exporter/recovery/proof"
)

// Reach is the topics that the transactions of some records have added, according to the coordinator's
// log. Kept proof has no partitions, and an operator states only an outcome, so neither counts.
// The zero value is unknown.
type Reach struct {
	// known means that the log has every transaction that can have written the records, up to its end.
	known  bool
	topics []string
	// addedByClient means that one of them can have used transaction version 1. Its client adds the
	// partitions, and a write without that step leaves no trace at the coordinator.
	addedByClient bool
}

// Reach is valid once the subject has been decided.
func (s *Subject) Reach() Reach { return s.reach }

// readReach needs all the records. Deleted or unread ones can be from an epoch with other topics.
func (q *inquiry) readReach() Reach {
	startDeleted := q.records[0].First == nil
	if startDeleted || q.gap || q.failure != nil || q.Reason == lag.OutcomeContradictory {
		return Reach{}
	}
	reach := Union(q.reaches)
	// A marker that an operator wrote can pass for that of an earlier transaction of the epoch. The
	// transactions that seem to follow the marker can then have written some of the records.
	for _, t := range q.later {
		sameEpoch := slices.ContainsFunc(q.records, func(r proof.Records) bool { return r.ProducerEpoch == t.dataEpoch })
		if t.Added && sameEpoch {
			reach.addPartitionsOf(t)
		}
	}
	return reach
}

// reachOf returns the reach of one epoch's records.
func reachOf(f finding) Reach {
	r := Reach{known: f.allOwners && f.reason != lag.OutcomeContradictory}
	for _, t := range f.owners {
		r.known = r.known && t.complete() // until then, it can add more partitions
		r.addedByClient = r.addedByClient || t.addition == nil || !t.addition.Version2
		r.addPartitionsOf(t)
	}
	return r
}

func (r *Reach) addPartitionsOf(t transaction) {
	for _, tp := range t.Partitions { // its last record before the end lists all of them
		r.topics = slicesx.AppendNew(r.topics, tp.Topic)
	}
}

// Union returns the reach of several transactions. It is unknown if there are none.
func Union(all []Reach) Reach {
	union := Reach{known: len(all) > 0}
	for _, r := range all {
		union.known = union.known && r.known
		union.addedByClient = union.addedByClient || r.addedByClient
		union.topics = slicesx.AppendNew(union.topics, r.topics...)
	}
	return union
}

// Excludes reports proof that the transactions have not written to a topic. A late write is no
// exception, because it goes to a partition that its transaction has added.
//
// The log must still have every transaction that can have written the records, and the partition their
// first record. Under version 1, every broker must also verify partitions, which needs Kafka 3.6, or
// 3.8 for __consumer_offsets. This assumes that verification was on at the time of the writes if it is
// on now.
func (r Reach) Excludes(topic string, brokers logread.Verification) bool {
	switch {
	case !r.known, slices.Contains(r.topics, topic):
		return false
	case !r.addedByClient:
		return true
	case topic == offsetsTopic:
		return brokers.OffsetCommits
	}
	return brokers.Records
}
