package repair

import (
	"errors"
	"fmt"
	"strings"

	"github.com/lso-exporter/lso-exporter/internal/recovery/evidence"
	"github.com/lso-exporter/lso-exporter/internal/recovery/ledger"
	"github.com/lso-exporter/lso-exporter/internal/recovery/logread"
	"github.com/lso-exporter/lso-exporter/internal/recovery/restore"
	"github.com/lso-exporter/lso-exporter/lag"
)

// Unresolved is a producer's records whose marker is or may be wrong, and which the plan does not put right.
type Unresolved struct {
	Topic       string            `json:"topic"`
	Partition   int32             `json:"partition"`
	ProducerID  int64             `json:"producer_id"`
	StartOffset int64             `json:"start_offset"`
	FirstOffset int64             `json:"first_offset"`
	LastOffset  int64             `json:"last_offset"`
	Marker      logread.Marker    `json:"marker"`
	Outcome     lag.Outcome       `json:"transaction_outcome"`
	Reason      lag.OutcomeReason `json:"outcome_reason,omitempty"`
	// Outside means that the request does not select the records, so they do not fail the command.
	Outside bool `json:"outside_selection,omitempty"`
	// NeedsStart means that only a range with the start offset finds the records.
	NeedsStart bool `json:"-"`
}

// Deliverable reports whether the operator's statement can still deliver the records.
func (u Unresolved) Deliverable() bool {
	return u.Outcome == lag.OutcomeUnknown && u.Marker == logread.Abort && u.Topic != offsetsTopic
}

// String says what has happened to the records.
func (u Unresolved) String() string {
	records := fmt.Sprintf("the records of producer %d in %s-%d at offsets %d to %d", u.ProducerID, u.Topic, u.Partition, u.FirstOffset, u.LastOffset)
	switch {
	case u.Outcome == lag.OutcomeUnknown:
		return fmt.Sprintf("%s got the marker %s, and their outcome is unknown (%s)", records, u.Marker, u.Reason)
	case u.Marker == logread.Commit:
		return records + " are aborted, but got a COMMIT marker"
	case u.Topic == offsetsTopic:
		return records + " are committed offsets, but got an ABORT marker"
	}
	return records + " are committed, but Kafka deleted them before they were delivered"
}

// advice says what the operator can do.
func (u Unresolved) advice() string {
	var first string
	switch u.Reason {
	case lag.OutcomeNotAuthorized:
		first = "First " + otherPrincipal + ". "
	case lag.OutcomeCompacted:
		first = "If an exporter or a backup has kept the proof, first pass it to --proof. "
	case lag.OutcomeReadFailed, lag.OutcomeUnfinished, lag.OutcomeStoppedEarly:
		first = "First run the command again. "
	}
	switch {
	case u.Deliverable():
		return first + "read_committed consumers have skipped them. They can belong to several transactions, so compare each with the application's log."
	case u.Topic == offsetsTopic:
		return first + "Check whether their group has skipped or repeated input."
	case u.Marker == logread.Commit:
		return first + "read_committed consumers receive them, and nothing can hide them again. Correct the effects of those that the application has aborted."
	}
	return "Restore a backup that has them, or have the application produce them again."
}

// addUndeliverable lists the records of a suspect that no copy can put right.
func (p *Plan) addUndeliverable(j *evidence.Judgement, statement restore.Statement, outside bool) {
	for _, r := range j.Ranges {
		u := Unresolved{Topic: j.Topic, Partition: j.Partition, ProducerID: j.ProducerID, StartOffset: j.StartOffset, Marker: j.Marker, Outcome: r.Outcome, Outside: outside}
		records := ledger.Spans{{First: r.First, Last: r.Last}}
		if r.Outcome == lag.OutcomeUnknown {
			stated := u
			stated.Outcome = statement.Outcome
			p.addUnresolved(stated, records.Within(statement.Records[j.Key]))
			records = records.Without(statement.Records[j.Key])
			u.Reason, u.Outside = j.Reason, outside || p.request.statesRange()
		}
		p.addUnresolved(u, records)
	}
}

// addRemainder lists the records of an aborted transaction that its delivery leaves out.
func (p *Plan) addRemainder(a *restore.AbortedTransaction) {
	req := p.request
	if req.AcceptLoss || req.Save {
		return
	}
	u := Unresolved{
		Topic: a.Topic, Partition: a.Partition, ProducerID: a.ProducerID, StartOffset: a.StartOffset,
		Marker: logread.Abort, Outcome: lag.OutcomeCommitted, Outside: req.statesRange(), NeedsStart: a.Unbroken,
	}
	p.addUnresolved(u, a.Lost)
	u.Outcome, u.Reason = lag.OutcomeUnknown, a.Reason
	u.Outside = u.Outside || req.Rewrite // the operator has consented
	p.addUnresolved(u, a.Doubtful)
}

func (p *Plan) addUnresolved(u Unresolved, records ledger.Spans) {
	if u.Outcome == outcomeOf(u.Marker) {
		return
	}
	for _, span := range records {
		u.FirstOffset, u.LastOffset = span.First, span.Last
		p.Unresolved = append(p.Unresolved, u)
	}
}

// unfinished returns what keeps the ended transactions of the selection from being right.
func (p *Plan) unfinished() (left []error) {
	for _, u := range p.Unresolved {
		if !u.Outside {
			left = append(left, errors.New(u.String()))
		}
	}
	for _, text := range p.Unchecked {
		left = append(left, errors.New(text))
	}
	return left
}

// CheckErr is the error of a dry run that was asked to check ended transactions, and cannot vouch for them.
func (p *Plan) CheckErr() error {
	if !p.request.checksEnded() {
		return nil
	}
	return summarize(p.unfinished())
}

// UnresolvedText lists the unresolved records. commands returns the lines that act on some of them.
func (p *Plan) UnresolvedText(commands func(Unresolved) string) string {
	var out strings.Builder
	for _, u := range p.Unresolved[:min(len(p.Unresolved), maxLines)] {
		fmt.Fprintf(&out, "\nUnresolved: %s.\n%s\n%s", u, u.advice(), commands(u))
	}
	if len(p.Unresolved) > maxLines {
		fmt.Fprintf(&out, "%d more are in --output json.\n", len(p.Unresolved)-maxLines)
	}
	return out.String()
}
