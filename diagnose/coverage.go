package diagnose

import (
	"fmt"
	"slices"

	"github.com/lso-exporter/lso-exporter/lag"
)

// IDNotFound records that a transactional ID of the report could not be described.
// The report is then not healthy.
func (w *Watch) IDNotFound(id string, cause error) {
	w.missingIDs = append(w.missingIDs, Untold{
		Kind: "not_listed", Subject: "transactional ID " + id, Count: 1, Detail: cause.Error(),
		Sentence: fmt.Sprintf("transactional ID %s not found: %s", name(id), printable(cause.Error())),
	})
}

// coverage lists what was not examined although no request failed.
func (r *reporter) coverage() {
	if r.view.Failure != "" {
		return
	}
	add := func(kind, subject, sentence string) {
		r.report.Untold = append(r.report.Untold, Untold{Kind: kind, Subject: subject, Count: 1, Sentence: sentence})
	}
	for _, u := range r.view.Unmatched {
		if u.Selection == lag.SelectTopics && len(r.Topics) > 0 || u.Selection == lag.SelectGroups && len(r.Groups) > 0 {
			continue // reported by name
		}
		sentence := u.String()
		if likely := r.LikelyFilters[u.Selection]; likely != "" {
			sentence += fmt.Sprintf("; did you mean --%s.include=%s?", u.Selection, shell(likely))
		}
		add("nothing_selected", string(u.Selection), sentence)
	}
	for _, collector := range r.Disabled {
		add("disabled", "collector "+collector, fmt.Sprintf("the %[1]s collector is disabled; enable it with --collector.%[1]s", collector))
	}
	if r.TopicsFiltered && len(r.TransactionalIDs) > 0 && len(r.Topics) == 0 {
		add("filtered", "topics", "the topic filter can hide partitions that the transactional ID blocks; remove it, or name the topics with --topic")
	}
	r.report.Untold = append(r.report.Untold, r.missingIDs...)
}

// withBlocker returns a partition for the list of transactions, or nil if nothing
// holds it. A stall without a lookup gets an unknown blocker.
func (r *reporter) withBlocker(p *lag.PartitionView) *lag.PartitionView {
	if p.Blocker != nil {
		return p
	}
	suspect := !r.Unending && p.Below && slices.Contains(r.Disabled, "transactions") && (r.sweeps == 1 || p.StalledFor > 0)
	if !suspect && !p.Held(r.HeldAfter) {
		return nil
	}
	stalled := *p
	stalled.Blocker = &lag.Blocker{
		Verdict: lag.Unknown, Reason: lag.ReasonNone, Coordinator: lag.NoBroker, Age: p.StalledFor, AgeSource: lag.AgeByObservation,
	}
	return &stalled
}
