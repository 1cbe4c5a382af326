package oracle

import (
	"fmt"
	"slices"
	"time"
)

// Values of the label "verdict".
const (
	ongoing    = "ongoing"
	overdue    = "overdue"
	completing = "completing"
	hanging    = "hanging"
)

// overdueGrace is the least time past its deadline after which a transaction may
// be called overdue.
const overdueGrace = moment(5 * time.Second)

// checkVerdict checks the verdict on a blocker whose producer is known. The verdict unknown
// is always allowed. So is ownerless, because the model cannot see when a coordinator
// forgets an ID.
func (v *verifier) checkVerdict(s sample) {
	producer, said := "producer "+s.labels["producer_id"], s.labels["verdict"]
	list := v.losslessPartitions(s)
	if s.labels["producer_id"] == "" || len(list) != 1 || len(list[0].unlocated) > 0 {
		return
	}
	p := list[0]
	candidates := p.openRegistrations(producer, v.s, v.e)
	switch said {
	case ongoing, overdue:
		if len(candidates) == 0 {
			v.wrong(s, "another verdict: the producer has no open transaction with this partition", "ended transaction is reported as open")
		}
	case completing, hanging:
		for _, t := range candidates {
			// An earlier transaction that lost its marker hangs even while a later transaction is
			// open.
			if said == hanging && p.openBefore(producer, t.first, v.s, v.e) {
				continue
			}
			if t.since <= v.s && t.end.early > v.e && p.open(producer, v.s, v.e) {
				v.wrong(s, "ongoing: an open transaction includes the partition", "an open transaction is called "+said)
			}
		}
	}
	if said == overdue && len(candidates) > 0 && !slices.ContainsFunc(candidates, func(t registration) bool {
		return t.timeout == never || t.begun+t.timeout+overdueGrace <= v.e
	}) {
		v.wrong(s, "ongoing until 5 s after the deadline", "a transaction is called overdue too early")
	}
}

// registration is a transaction that added a partition at its coordinator.
type registration struct {
	*transaction
	since moment // when the partition had certainly been added
	first int64  // the offset of its first known batch
}

// register derives the transactions' registrations from a partition's batches.
func register(txns []*transaction, batches []written) []registration {
	since, first := map[*transaction]moment{}, map[*transaction]int64{}
	for _, w := range batches {
		if at, known := since[w.txn]; !known || momentOf(w.act.Answered) < at {
			since[w.txn] = momentOf(w.act.Answered)
		}
		if base, known := first[w.txn]; w.base >= 0 && (!known || w.base < base) {
			first[w.txn] = w.base
		}
	}
	out := make([]registration, len(txns))
	for i, t := range txns {
		at, known := since[t]
		if !known {
			at = never
		}
		out[i] = registration{t, at, first[t]}
	}
	return out
}

// openRegistrations returns the producer's registered transactions that may be open within
// [s, e].
func (p *partition) openRegistrations(producer string, s, e moment) []registration {
	var out []registration
	for _, t := range p.registered {
		if t.id == producer && !t.markerOnly && t.begun <= e && s <= t.end.late {
			out = append(out, t)
		}
	}
	return out
}

// open reports whether the producer certainly had an open transaction in the partition
// throughout [s, e].
func (p *partition) open(producer string, s, e moment) bool {
	return p.openBefore(producer, noOffsetLimit, s, e)
}

// openBefore is like open, but considers only transactions that begin below offset.
func (p *partition) openBefore(producer string, offset int64, s, e moment) bool {
	for _, sp := range p.spans {
		if from, to := sp.surely(); sp.id == producer && sp.first < offset && from <= s && e < to {
			return true
		}
	}
	return false
}

// deadline checks that a blocker's deadline is its start plus its timeout. The tolerance
// covers the coordinator's rounding to milliseconds.
func (v *verifier) deadline(s sample) {
	v.below(s)
	info, ok := v.parsed.byName[blocker][refOf(s)]
	if !ok {
		return // the series limit dropped the blocker's info metric
	}
	withoutProducers := info.labels["reason"] == "no_read_on_topic" || info.labels["reason"] == "api_missing"
	if said := info.labels["verdict"]; said != ongoing && said != overdue && !withoutProducers {
		v.wrong(s, "nothing: there is a deadline only for ongoing and overdue, or without DescribeProducers", "a deadline of a transaction that is "+said)
		return
	}
	list := v.losslessPartitions(s)
	if len(list) != 1 {
		return
	}
	at, slack := moment(s.value*1e9), moment(tolerance)
	allowed := ""
	for _, t := range list[0].openRegistrations("producer "+info.labels["producer_id"], v.s, v.e) {
		least, most := t.begun+t.timeout-slack, v.e+t.timeout+slack
		if t.timeout == never || (at >= least && at <= most) {
			return
		}
		allowed += fmt.Sprintf("between %.3f and %.3f; ", float64(least)/1e9, float64(most)/1e9)
	}
	if allowed != "" {
		v.wrong(s, allowed, "deadline is not the start plus the timeout")
	}
}
