package repair

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/lso-exporter/lso-exporter/internal/slicesx"
	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/recovery/logread"
)

// A Decision lists the ranges of one transaction's records on which the operator must decide. For example,
// a transaction of unknown outcome that hangs in three partitions is one Decision with three ranges.
//
// One producer can have several such transactions with different outcomes. So two ranges share a Decision
// only if evidence.Authors shows that one transaction wrote both. An open range and an ended one never
// do, because they need different commands: a marker for the open one, and copies for the ended one.
type Decision []Unresolved

// Open reports whether a range of a Decision is an open transaction, which has only a StartOffset.
func (u Unresolved) Open() bool { return u.Marker == "" }

// question is what the operator must find out about some records. If the ranges of a Decision have
// different questions, the plan asks the last of them in this order.
type question int

const (
	// whichMarker: the transaction is open, and its outcome is unknown.
	whichMarker question = iota
	// wasCommitted: the records got an ABORT marker, and their outcome is unknown.
	wasCommitted
	// wasWronglyAborted: the operator ended the records with --abort, but has called other records of
	// their transaction committed. Repeating --abort does not resolve that contradiction.
	wasWronglyAborted
	// wasReprocessed: committed records got an ABORT marker. If the transaction's offset commits got one
	// too, the application may have processed its input again.
	wasReprocessed
	// wasCommittedAndReprocessed: the records got an ABORT marker, their outcome is unknown, and the
	// application may have processed its input again.
	wasCommittedAndReprocessed

	// No command can repair the records of the remaining questions, so the plan only gives advice.

	// whatTheGroupRead: offset commits got a marker that may be wrong, so their group may have skipped or
	// repeated input.
	whatTheGroupRead
	// whatWasExposed: records that are or may be aborted got a COMMIT marker.
	whatWasExposed
	// whatWasDeleted: Kafka deleted committed records before they were delivered.
	whatWasDeleted
)

func (u Unresolved) question() question {
	switch unknown := u.Outcome == lag.OutcomeUnknown; {
	case u.Open():
		return whichMarker
	case u.Topic == offsetsTopic:
		return whatTheGroupRead
	case u.Marker == logread.Commit:
		return whatWasExposed
	case unknown && u.MayBeReprocessed:
		return wasCommittedAndReprocessed
	case u.dissent == contradicted:
		return wasWronglyAborted
	case unknown:
		return wasCommitted
	case u.MayBeReprocessed:
		return wasReprocessed
	}
	return whatWasDeleted
}

// decisions returns the open transactions of unknown outcome, followed by the unresolved records.
func (p *Plan) decisions() []Decision {
	var open []Unresolved
	for _, i := range p.Transactions {
		if i.Refusal == ErrUnknownOutcome || i.Refusal == ErrOutcomeACL {
			open = append(open, Unresolved{Topic: i.Topic, Partition: i.Partition, ProducerID: i.ProducerID, StartOffset: i.StartOffset, authors: i.open.Authors()})
		}
	}
	return decisionsOn(append(open, p.unresolved()...))
}

// decisionsOn groups ranges of records into decisions, and keeps their order.
func decisionsOn(records []Unresolved) (decisions []Decision) {
	for _, u := range records {
		if at := slices.IndexFunc(decisions, func(d Decision) bool { return d.includes(u) }); at >= 0 {
			decisions[at] = append(decisions[at], u)
		} else {
			decisions = append(decisions, Decision{u})
		}
	}
	return decisions
}

// includes reports whether a range belongs to the decision: it is from the same transaction, and raises
// the same question.
func (d Decision) includes(u Unresolved) bool {
	// Kafka can prove the outcome of a transaction's first batch, and leave that of the rest unknown. Their
	// questions then differ, but the application has processed its input again for both or for neither.
	bothMayBeReprocessed := d[0].MayBeReprocessed && u.MayBeReprocessed
	sameQuestion := d[0].question() == u.question() || bothMayBeReprocessed
	// A transaction has one start offset in a partition, so another start offset is another transaction.
	startsElsewhere := func(other Unresolved) bool {
		return other.Topic == u.Topic && other.Partition == u.Partition && other.StartOffset != u.StartOffset
	}
	sameTransaction := d[0].authors.Same(u.authors) && !slices.ContainsFunc(d, startsElsewhere)
	return sameQuestion && sameTransaction
}

func (d Decision) question() question {
	return slices.MaxFunc(d, func(a, b Unresolved) int { return cmp.Compare(a.question(), b.question()) }).question()
}

// partitions returns the name of the decision's only partition, or the number of its partitions.
func (d Decision) partitions() string {
	var names []string
	for _, u := range d {
		names = slicesx.AppendNew(names, fmt.Sprintf("%s-%d", u.Topic, u.Partition))
	}
	if len(names) == 1 {
		return names[0]
	}
	return fmt.Sprintf("%d partitions", len(names))
}
