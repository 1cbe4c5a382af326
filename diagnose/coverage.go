package diagnose

import (
	"fmt"
	"time"

	"github.com/lso-exporter/lso-exporter/internal/text"
	"github.com/lso-exporter/lso-exporter/judge/condition"
	"github.com/lso-exporter/lso-exporter/lag"
)

// coverage lists what was not examined although no request failed.
func (r *reporter) coverage() {
	if r.view.Failure != "" {
		return
	}
	add := func(kind, subject, sentence string) {
		r.report.NotRead = append(r.report.NotRead, NotChecked{Kind: kind, Subject: subject, Count: 1, Sentence: sentence})
	}
	for _, u := range r.view.Unmatched {
		ofNamedTopics := u.Selection == lag.SelectTopics && len(r.Topics) > 0
		ofNamedGroups := u.Selection == lag.SelectGroups && len(r.Groups) > 0
		if ofNamedTopics || ofNamedGroups {
			continue // reported by name
		}
		sentence := u.String()
		if likely := r.LikelyFilters[u.Selection]; likely != "" {
			sentence += fmt.Sprintf("; did you mean --%s.include=%s?", u.Selection, shell(likely))
		}
		add("nothing_selected", string(u.Selection), sentence)
	}
	if r.awaitsTransaction() {
		add("nothing_selected", string(lag.SelectScope), "no partition was read, because the scope's transactional IDs have had no open transaction; "+
			"to find one that already hangs, name their topics with --topic, or in the topics.include of a sidecar")
	}
	r.outsideScope()
	for _, collector := range r.view.Coverage.Disabled {
		add("disabled", "collector "+collector, fmt.Sprintf("the %[1]s collector is disabled; enable it with --collector.%[1]s", collector))
	}
	if r.TopicsFiltered && len(r.TransactionalIDs) > 0 {
		add("filtered", "topics", "the topic filter can hide partitions that the transactional ID blocks; remove it, or ask only about its topics with --topic")
	}
	r.withoutTransactionLog()
	if observed := r.judged.Observed; r.Unending && r.Narrowed() && observed < r.historyNeeded() {
		add("starting", "exporter", fmt.Sprintf("the exporter has run for only %s, so an alert may be firing for an earlier event; try again in %s",
			text.Span(observed), text.Span(r.historyNeeded()-observed)))
	}
	if blocked := r.blockedUpstream(); blocked != "" {
		add("upstream", "pipeline", fmt.Sprintf("a selected group has nothing to read and no recent commit, and may be downstream of the blocked group %s; "+
			"run the command with --bootstrap-server instead of --exporter to follow the pipeline", name(blocked)))
	}
	r.unseenIDs()
	r.report.NotRead = append(r.report.NotRead, r.missingIDs...)
}

// historyNeeded is how long an exporter must have run before it may call a selection
// healthy. The alerts continue what its predecessor saw.
func (r *reporter) historyNeeded() time.Duration {
	if len(r.Groups) > 0 || len(r.Applications) > 0 {
		return condition.EventLasts // a new exporter knows of no earlier skip, series of aborts or fencing
	}
	return r.StillAfter
}
