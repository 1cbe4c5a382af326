package repair

import (
	"fmt"

	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/recovery/evidence"
	"github.com/lso-exporter/lso-exporter/recovery/ledger"
	"github.com/lso-exporter/lso-exporter/recovery/logread"
	"github.com/lso-exporter/lso-exporter/recovery/proof"
	"github.com/lso-exporter/lso-exporter/recovery/restore"
	"github.com/lso-exporter/lso-exporter/recovery/result"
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
	// MayBeReprocessed means that the transaction's offset commits are not proven committed, so the
	// application may have produced the records again.
	MayBeReprocessed bool `json:"may_be_reprocessed,omitempty"`
	// Outside means that the request does not select the records, so only known damage fails the command.
	Outside bool `json:"outside_selection,omitempty"`
	// NeedsStart means that only a range with the start offset finds the records.
	NeedsStart bool `json:"-"`

	authors evidence.Authors
	// dissent is set if the records are in doubt despite an earlier --abort.
	dissent dissent
}

// String says what has happened to the records.
func (u Unresolved) String() string {
	return fmt.Sprintf("the records of producer %d in %s %s", u.ProducerID, u.place(), u.fate())
}

func (u Unresolved) place() string {
	return fmt.Sprintf("%s-%d at offsets %d to %d", u.Topic, u.Partition, u.FirstOffset, u.LastOffset)
}

func (u Unresolved) fate() string {
	switch {
	case u.dissent != noDissent:
		return "were aborted by an earlier command, but other records that can be from their transaction were called committed"
	case u.Outcome == lag.OutcomeUnknown:
		return fmt.Sprintf("got the marker %s, and their outcome is unknown (%s)", u.Marker, u.Reason)
	case u.Marker == logread.Commit:
		return "are aborted, but got a COMMIT marker"
	case u.Topic == offsetsTopic:
		return "are committed offsets, but got an ABORT marker"
	case u.MayBeReprocessed:
		return "are committed and got an ABORT marker, but the application may have produced them again"
	}
	return "are committed, but Kafka deleted them before they were delivered"
}

// addUndeliverable lists the records of a suspect that no copy can put right.
func (p *Plan) addUndeliverable(j *evidence.Judgement, statement restore.Statement, receipts ledger.Receipts, outside bool) {
	for _, r := range j.Ranges {
		u := Unresolved{Topic: j.Topic, Partition: j.Partition, ProducerID: j.ProducerID, StartOffset: j.StartOffset, Marker: j.Marker, Outcome: r.Outcome, Outside: outside}
		records := ledger.Spans{{First: r.First, Last: r.Last}}
		if r.Outcome == lag.OutcomeUnknown {
			stated := u
			stated.Outcome = statement.Outcome
			p.addUnresolved(stated, records.Within(statement.Records[j.Key]), j.Parts)
			records = records.Without(statement.Records[j.Key]).Without(receipts.Of(j.ProducerID).With(j.Marker))
			u.Reason, u.Outside = j.Reason, outside || p.request.statesRange()
		}
		p.addUnresolved(u, records, j.Parts)
	}
}

// addRemainder lists the records of an aborted transaction that its delivery leaves out.
func (p *Plan) addRemainder(a *restore.AbortedTransaction, answered answers) {
	req := p.request
	if req.AcceptLoss || req.Save {
		return
	}
	lost := req.unresolvedIn(a)
	lost.Outcome, lost.Outside = lag.OutcomeCommitted, req.statesRange()
	p.addUnresolved(lost, a.Lost, nil)
	doubtful := req.unresolvedIn(a)
	doubtful.Outcome, doubtful.Reason, doubtful.MayBeReprocessed = lag.OutcomeUnknown, a.Reason, a.OffsetsInDoubt
	reopened, dissent := answered.reopened(a.Key())
	p.addUnresolved(doubtful, a.Doubtful.Without(reopened), a.Parts)
	doubtful.dissent = dissent
	if dissent == questioned || req.Marker == logread.Commit { // a --commit has stated all that it selects
		doubtful.Outside = true
	}
	p.addUnresolved(doubtful, a.Doubtful.Within(reopened), a.Parts)
}

// unresolvedIn returns what the unresolved records of an aborted transaction share. With --rewrite, the
// operator has consented to leaving them.
func (req Request) unresolvedIn(a *restore.AbortedTransaction) Unresolved {
	return Unresolved{
		Topic: a.Topic, Partition: a.Partition, ProducerID: a.ProducerID, StartOffset: a.StartOffset,
		Marker: logread.Abort, Outside: req.statesRange() || req.Rewrite, NeedsStart: a.Unbroken,
	}
}

func (p *Plan) addUnresolved(u Unresolved, records ledger.Spans, parts []evidence.Part) {
	if u.Outcome != u.Marker.Outcome() {
		p.list(u.at(records, parts))
	}
}

// list adds a finding for each of some records.
func (p *Plan) list(records []Unresolved) {
	for _, u := range records {
		p.add(finding{Entry: result.Entry{Place: u.entryPlace(), State: u.state(p.request), Detail: u.String(), Required: !u.Outside}, records: &u})
	}
}

func (u Unresolved) entryPlace() result.Place {
	return placeOf(proof.Key{Topic: u.Topic, Partition: u.Partition, ProducerID: u.ProducerID, StartOffset: u.StartOffset})
}

func (u Unresolved) state(req Request) result.State {
	switch {
	case u.dissent == contradicted:
		return result.Contradicted
	case u.Outcome == lag.OutcomeUnknown:
		return result.Undecided
	case u.Marker == logread.Commit:
		return result.Exposed
	case u.Topic == offsetsTopic:
		return result.OffsetsAborted
	case u.MayBeReprocessed && req.Rewrite: // the operator has consented to deciding afterwards
		return result.Undecided
	}
	return result.Undelivered
}

// at returns a copy of u for each span of some records. It divides a span that has several parts.
func (u Unresolved) at(records ledger.Spans, parts []evidence.Part) (list []Unresolved) {
	add := func(spans ledger.Spans, authors evidence.Authors) {
		for _, span := range spans {
			u.FirstOffset, u.LastOffset, u.authors = span.First, span.Last, authors
			list = append(list, u)
		}
	}
	for _, part := range parts {
		add(records.Within(ledger.Spans{{First: part.First, Last: part.Last}}), part.Authors)
	}
	if len(parts) > 0 { // the offsets between two parts are other producers'
		records = records.Without(ledger.Spans{{First: parts[0].First, Last: parts[len(parts)-1].Last}})
	}
	add(records, evidence.Authors{})
	return list
}
