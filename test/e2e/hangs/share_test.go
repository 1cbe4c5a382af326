package hangs

import (
	"fmt"
	"slices"
	"testing"

	"github.com/lso-exporter/lso-exporter/lag"
)

// Why a hang is unknown, by the producer's own history. No evidence can decide the first three.
const (
	unknownMerge = "of the unknown, merged"
	afterAbort   = "of the unknown, a commit after an abort of its epoch"
	beforeAbort  = "of the unknown, a commit before an abort that added the partition"
	unexplained  = "of the unknown, any other"
)

// unknownShare counts the unmerged hangs of long-running producers under version 1.
type unknownShare struct{ hangs, undecidable, other int }

func (s unknownShare) check(t *testing.T) {
	const mostPercent = 10
	t.Logf("version 1, long-running, unmerged: %d of %d unknown, of which %d cannot be decided", s.undecidable+s.other, s.hangs, s.undecidable)
	if 100*s.other > mostPercent*s.hangs {
		t.Errorf("%d of %d hangs are unknown for another reason, want at most %d%%", s.other, s.hangs, mostPercent)
	}
}

func (i *incident) producer(id string) *producer {
	return i.producers[slices.IndexFunc(i.producers, func(p *producer) bool { return p.id == id })]
}

// count records a hang's outcome, or why it is unknown.
func (i *incident) count(id, result string) {
	p := i.producer(id)
	i.counts[fmt.Sprintf("%s, %s: %s", p.library, p.past, result)]++
	if p.past == young || p.library != "librdkafka" && !i.kafka3 {
		return
	}
	switch result {
	case string(lag.OutcomeCommitted), string(lag.OutcomeAborted):
		i.version1.hangs++
	case afterAbort, beforeAbort:
		i.version1.hangs++
		i.version1.undecidable++
	case unexplained:
		i.version1.hangs++
		i.version1.other++
	}
}

// countUnknown records why the outcome of an unmerged hang is unknown.
func (i *incident) countUnknown(id string, partition int32, firstValue string) {
	history := i.producer(id).history
	at := slices.IndexFunc(history, func(t *transaction) bool { return slices.Contains(t.values[partition], firstValue) })
	var previous lag.Outcome // in the partition and epoch
	for _, t := range history[:at] {
		if t.fenced {
			previous = ""
		} else if t.values[partition] != nil {
			previous = t.outcome
		}
	}
	abortsThere := func(t *transaction) bool { return t.values[partition] != nil && t.outcome == lag.OutcomeAborted }
	switch committed := history[at].outcome == lag.OutcomeCommitted; {
	case committed && previous == lag.OutcomeAborted:
		i.count(id, afterAbort)
	case committed && slices.ContainsFunc(history[at:], abortsThere):
		i.count(id, beforeAbort)
	default:
		i.count(id, unexplained)
		i.t.Logf("unknown: %s, which is %s after %q", firstValue, history[at].outcome, previous)
	}
}
