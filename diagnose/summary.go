package diagnose

import (
	"fmt"
	"maps"
	"strings"

	"github.com/lso-exporter/lso-exporter/internal/text"
	"github.com/lso-exporter/lso-exporter/lag"
)

// This file counts the findings for the summary of a report that is HeldBack.

// heldSummary lists everything that is wrong in one sentence.
func (r *reporter) heldSummary() string {
	var parts []string
	if fault := r.report.fault(); fault != nil {
		parts = append(parts, fault.Headline)
	}
	parts = append(parts, r.heldCounts()...)
	switch others := r.report.unexplained(); {
	case len(others) == 1:
		parts = append(parts, others[0].Headline)
	case len(others) > 1 && len(parts) > 0:
		parts = append(parts, text.Count(len(others), "more finding"))
	case len(others) > 1:
		parts = append(parts, others[0].Headline, text.Count(len(others)-1, "more finding"))
	}
	return strings.Join(parts, "; ")
}

// heldCounts counts the blocked partitions, and the groups in each bad state.
func (r *reporter) heldCounts() (parts []string) {
	var held []Transaction
	blocked := make(map[groupOn]bool)
	unknown := 0 // partitions
	for _, t := range r.report.Transactions {
		if !t.HeldBack {
			continue
		}
		if t.Verdict == lag.Unknown {
			unknown += len(t.Partitions)
		} else {
			held = append(held, t)
		}
		for _, p := range t.Partitions {
			for _, g := range p.Groups {
				blocked[groupOn{g, p.Topic}] = true
			}
		}
	}
	if len(held) > 0 {
		parts = append(parts, summaryOf(held))
	}
	if unknown > 0 {
		parts = append(parts, text.Count(unknown, "partition")+be(unknown)+"stalled by an unknown transaction")
	}
	byKind := make(map[Kind]map[groupOn]bool)
	for _, g := range r.report.Groups {
		if g.HeldBack {
			if byKind[g.Kind] == nil {
				byKind[g.Kind] = make(map[groupOn]bool)
			}
			byKind[g.Kind][groupOn{g.Group, g.Topic}] = true
		}
	}
	maps.Copy(blocked, byKind[KindBlocked])
	for _, each := range []struct {
		groups map[groupOn]bool
		what   string
	}{
		{blocked, "blocked"}, {byKind[KindPending], "waiting for a pending offset commit"}, {byKind[KindStopped], "stopped"},
		{byKind[KindLost], "below the log start offset"}, {byKind[KindAhead], "above the high watermark"},
		{byKind[KindUnassigned], "without a member on a topic"},
	} {
		if len(each.groups) > 0 {
			parts = append(parts, groupsAre(each.groups, each.what))
		}
	}
	return parts
}

// groupsAre counts the groups in a state. Findings and table rows are per group and topic, so it
// adds their number if that differs.
func groupsAre(pairs map[groupOn]bool, state string) string {
	groups := make(map[string]bool)
	for pair := range pairs {
		groups[pair.group] = true
	}
	phrase := text.Count(len(groups), "group") + be(len(groups)) + state
	if len(pairs) > len(groups) {
		phrase += " (" + text.Count(len(pairs), "group-topic pair") + ")"
	}
	return phrase
}

// be returns " is " or " are " for n things.
func be(n int) string {
	if n == 1 {
		return " is "
	}
	return " are "
}

// summaryOf counts transactions by verdict, and the partitions that they block.
func summaryOf(held []Transaction) string {
	names := make(map[string]bool) // several transactions can hang in one partition
	var verdicts []string
	for _, verdict := range []lag.Verdict{lag.Hanging, lag.Ownerless, lag.Overdue, lag.Completing, lag.OngoingTransaction} {
		n := 0
		for _, t := range held {
			if t.Verdict == verdict {
				n++
				for _, p := range t.Partitions {
					names[p.name()] = true
				}
			}
		}
		if n > 0 {
			verdicts = append(verdicts, text.Number(n)+" "+string(verdict))
		}
	}
	partitions := text.Count(len(names), "partition")
	if len(held) == 1 {
		return fmt.Sprintf("%s transaction blocks %s", verdicts[0], partitions)
	}
	return fmt.Sprintf("%s (%s) block %s", text.Count(len(held), "transaction"), strings.Join(verdicts, ", "), partitions)
}
