package diagnose

import (
	"fmt"
	"strings"

	"github.com/lso-exporter/lso-exporter/internal/quote"
	"github.com/lso-exporter/lso-exporter/internal/text"
	"github.com/lso-exporter/lso-exporter/lag"
)

// This file describes a stalled partition in one sentence.

// headline summarizes a stalled partition: the blocked groups, the transaction, its age
// and its deadline.
func (r *reporter) headline(t *Transaction, p *HeldPartition, b *lag.Blocker) string {
	var s strings.Builder
	switch {
	case b.Verdict == lag.Unknown && !r.stallConfirmed(p.Topic, p.Partition):
		fmt.Fprintf(&s, "%s may be blocked: ", p.name())
	case len(p.Groups) == 0:
		fmt.Fprintf(&s, "%s is blocked: ", p.name())
	case len(p.Groups) == 1:
		fmt.Fprintf(&s, "group %s on %s is blocked: ", quote.Name(p.Groups[0]), p.name())
	default:
		names := make([]string, len(p.Groups))
		for i, g := range p.Groups {
			names[i] = quote.Name(g)
		}
		fmt.Fprintf(&s, "groups %s on %s are blocked: ", enumerate(names), p.name())
	}
	s.WriteString(t.subject(p))
	s.WriteString(ageClause(b))
	if p.StartOffset != nil {
		fmt.Fprintf(&s, " at offset %d", *p.StartOffset)
	} else {
		fmt.Fprintf(&s, ", with the last stable offset at %d", p.LastStableOffset)
	}
	if p.Leader != lag.NoBroker {
		fmt.Fprintf(&s, " on broker %d", p.Leader)
	}
	s.WriteString(r.verdictClause(t, p, b))
	return s.String()
}

// subject names the transaction in a sentence.
func (t *Transaction) subject(p *HeldPartition) string {
	producer := ""
	if t.ProducerID != nil {
		producer = fmt.Sprintf("producer %d", *t.ProducerID)
		if p != nil && p.ProducerEpoch != nil {
			producer += fmt.Sprintf(" epoch %d", *p.ProducerEpoch)
		}
	}
	switch {
	case t.TransactionalID != "" && producer != "":
		return fmt.Sprintf("transaction %s (%s)", quote.Name(t.TransactionalID), producer)
	case t.TransactionalID != "":
		return "transaction " + quote.Name(t.TransactionalID)
	case producer != "":
		return "a transaction of " + producer
	}
	return "an unknown transaction"
}

// ageClause gives a transaction's age and its source.
func ageClause(b *lag.Blocker) string {
	switch b.AgeSource {
	case lag.AgeByProducer:
		return fmt.Sprintf(", whose last record is %s old by its producer's clock,", text.Span(b.Age))
	case lag.AgeByObservation:
		return " seen for " + text.Span(b.Age)
	}
	return " open for " + text.Span(b.Age)
}

// verdictClause ends a headline.
func (r *reporter) verdictClause(t *Transaction, p *HeldPartition, b *lag.Blocker) string {
	state := ""
	switch {
	case t.Coordinator != nil && t.State != "":
		state = fmt.Sprintf(", coordinator %d reports %s", *t.Coordinator, quote.Printable(string(t.State)))
	case t.State != "":
		state = fmt.Sprintf(", its coordinator reports %s", quote.Printable(string(t.State)))
	}
	deadline, dated := b.Deadline.Get()
	switch t.Verdict {
	case lag.OngoingTransaction:
		switch left := deadline.Sub(r.view.Ended); {
		case !dated:
			return state
		case left > 0:
			return fmt.Sprintf("%s, will be aborted in %s", state, text.Span(left))
		}
		return state + ", will be aborted at any moment"
	case lag.Overdue:
		if !dated {
			return state + ", should have been aborted already"
		}
		return fmt.Sprintf("%s, should have been aborted %s ago", state, text.Span(r.view.Ended.Sub(deadline)))
	case lag.Completing:
		if p.StartOffset != nil {
			return state + ", and its marker is not written here"
		}
		return state + ", and its marker is not replicated here"
	case lag.Hanging:
		if state == "" {
			return ", and its coordinator does not track it here: it is hanging and will never time out"
		}
		if b.Continued {
			state += " in a later epoch"
		}
		return state + ": it is hanging here and will never time out"
	case lag.Ownerless:
		return ", and no coordinator knows it: it will never time out"
	}
	return state + ": its verdict is unknown"
}
