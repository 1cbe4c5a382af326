package diagnose

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/lso-exporter/lso-exporter/internal/quote"
	"github.com/lso-exporter/lso-exporter/internal/text"
	"github.com/lso-exporter/lso-exporter/lag"
)

// transactionFacts writes what Kafka reports about a transaction.
func (t *printer) transactionFacts(x *Transaction, now time.Time) {
	t.fact("Partitions", x.partitionFacts()...)
	t.fact("Groups", x.groupsFact())
	if x.ProducerID != nil {
		t.fact("Producer ID", fmt.Sprint(*x.ProducerID))
	}
	t.fact("Coordinator", x.coordinatorFact())
	t.fact("Age", x.ageFact())
	t.fact("Deadline", x.deadlineFact(now))
	t.fact("Outcome", x.outcomeFact())
	t.fact("Evidence", x.Evidence[:min(len(x.Evidence), 2*maxPartitions)]...)
}

// title is the short headline: "hanging transaction billing-7 blocks orders-3".
func (t *Transaction) title() string {
	subject := string(t.Verdict) + " transaction"
	if t.TransactionalID != "" {
		if t.Verdict == lag.Unknown {
			subject = "transaction"
		}
		subject += " " + quote.Name(t.TransactionalID)
	}
	object := t.Partitions[0].name()
	if others := len(t.Partitions) - 1; others > 0 {
		object += " and " + text.Count(others, "other partition")
	}
	if !t.HeldBack {
		return subject + " may block " + object
	}
	return subject + " blocks " + object
}

func (t *Transaction) partitionFacts() []string {
	var facts []string
	for i, p := range t.Partitions {
		if i == maxPartitions {
			return append(facts, omitted(len(t.Partitions)-i))
		}
		fact := p.name()
		if p.Leader != lag.NoBroker {
			fact += fmt.Sprintf(" on broker %d", p.Leader)
		}
		fact += fmt.Sprintf(": LSO %d, HWM %d", p.LastStableOffset, p.HighWatermark)
		if p.StartOffset != nil && *p.StartOffset != p.LastStableOffset {
			fact += fmt.Sprintf(", open from offset %d", *p.StartOffset)
		}
		if p.ProducerEpoch != nil {
			fact += fmt.Sprintf(", producer epoch %d", *p.ProducerEpoch)
		}
		facts = append(facts, fact)
	}
	return facts
}

func (t *Transaction) outcomeFact() string {
	if t.Merged && t.holdsAborted {
		return "merged: some records are committed, others aborted"
	}
	return string(t.Outcome)
}

func (t *Transaction) groupsFact() string {
	groups := slices.Compact(t.groupNames(func(p HeldPartition) []string { return p.Groups }))
	if len(groups) == 0 {
		return ""
	}
	return enumerate(groups) + be(len(groups)) + "blocked"
}

func (t *Transaction) coordinatorFact() string {
	var parts []string
	if t.Coordinator != nil {
		parts = append(parts, fmt.Sprintf("broker %d", *t.Coordinator))
	}
	if t.State != "" {
		parts = append(parts, "latest state "+quote.Printable(string(t.State)))
	}
	return strings.Join(parts, ", ")
}

func (t *Transaction) ageFact() string {
	age := spanOfSeconds(t.AgeSeconds)
	switch t.AgeSource {
	case lag.AgeByProducer:
		age += " since its last record, by the producer's clock"
	case lag.AgeByObservation:
		age = "at least " + age
	}
	if t.UsualSeconds > 0 {
		age += " (usually " + spanOfSeconds(t.UsualSeconds) + ")"
	}
	return age
}

func (t *Transaction) deadlineFact(now time.Time) string {
	switch {
	case t.Deadline == nil:
		return ""
	case t.Deadline.After(now):
		return fmt.Sprintf("%s (in %s)", clock(*t.Deadline), text.Span(t.Deadline.Sub(now)))
	}
	return fmt.Sprintf("%s (%s ago)", clock(*t.Deadline), text.Span(now.Sub(*t.Deadline)))
}

func spanOfSeconds(s float64) string { return text.Span(time.Duration(s * float64(time.Second))) }
