package repair

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/lso-exporter/lso-exporter/internal/recovery/logread"
	"github.com/lso-exporter/lso-exporter/lag"
)

// A Decision is the records of one transaction that the plan leaves to the operator. Ranges are joined
// only on evidence, because one producer can have several such transactions with different outcomes.
//
// The evidence is the same epoch under version 2, or the same candidate transactions in the
// coordinator's log. Open and ended records never share a command, because the first need a marker and
// the others copies.
type Decision []Unresolved

// Open reports whether a range of a Decision is an open transaction, which has only a StartOffset.
func (u Unresolved) Open() bool { return u.Marker == "" }

// question is what the operator must find out about some records.
type question int

const (
	// whichMarker: the transaction is open, and its outcome is unknown.
	whichMarker question = iota
	// wasCommitted: the records got an ABORT marker, and their outcome is unknown.
	wasCommitted
	// wasWronglyAborted: another answer contradicts their --abort, so repeating that flag settles nothing.
	wasWronglyAborted
	// wasReprocessed: committed records got an ABORT marker, and their offset commits may have too.
	wasReprocessed
	// wasCommittedAndReprocessed: both are unknown.
	wasCommittedAndReprocessed
	// No command answers the remaining questions.
	whatTheGroupRead
	whatWasExposed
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

// includes reports whether a range has the decision's transaction and question. Of one transaction, Kafka
// can prove the first batch and leave the rest unknown. Whether it was reprocessed is still one decision.
func (d Decision) includes(u Unresolved) bool {
	afterOtherMarker := func(other Unresolved) bool {
		return other.Topic == u.Topic && other.Partition == u.Partition && other.StartOffset != u.StartOffset
	}
	sameQuestion := d[0].question() == u.question() || (d[0].MayBeReprocessed && u.MayBeReprocessed)
	return sameQuestion && d[0].authors.Same(u.authors) && !slices.ContainsFunc(d, afterOtherMarker)
}

func (d Decision) question() question {
	return slices.MaxFunc(d, func(a, b Unresolved) int { return cmp.Compare(a.question(), b.question()) }).question()
}

// partitions describes where the records are.
func (d Decision) partitions() string {
	var names []string
	for _, u := range d {
		names = appendNew(names, fmt.Sprintf("%s-%d", u.Topic, u.Partition))
	}
	if len(names) == 1 {
		return names[0]
	}
	return fmt.Sprintf("%d partitions", len(names))
}
