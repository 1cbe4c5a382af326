package diagnose

import (
	"fmt"
	"slices"
	"time"

	"github.com/lso-exporter/lso-exporter/internal/text"
	"github.com/lso-exporter/lso-exporter/judge/alert"
	"github.com/lso-exporter/lso-exporter/judge/condition"
	"github.com/lso-exporter/lso-exporter/judge/denial"
	"github.com/lso-exporter/lso-exporter/lag"
)

// IDNotFound records that a transactional ID of the report could not be described.
// The report is then not healthy.
func (w *Watch) IDNotFound(id string, cause error) {
	w.missingIDs = append(w.missingIDs, NotChecked{
		Kind: "not_listed", Subject: "transactional ID " + id, Count: 1, Detail: cause.Error(),
		Sentence: fmt.Sprintf("transactional ID %s not found: %s", name(id), printable(cause.Error())),
	})
}

// ReportOnSeen is ReportOn for a caller that knows which applications exist. The report is not healthy
// if the selection has an application that seen rejects.
func (w *Watch) ReportOnSeen(s Selection, seen func(application string) bool) *Report {
	own := *w
	own.missingIDs = slices.Clone(w.missingIDs)
	for _, application := range s.Applications {
		if !seen(application) {
			own.missingIDs = append(own.missingIDs, NotChecked{
				Kind: "not_listed", Subject: "application " + application, Count: 1,
				Sentence: fmt.Sprintf("the exporter has not seen the application %s; use the value of the application label, or --transactional-id for an ID", name(application)),
			})
		}
	}
	return own.ReportOn(s)
}

// NotFound returns a sentence on each selected name that Kafka or the exporter does not list.
func (r *Report) NotFound() (sentences []string) {
	for _, u := range r.NotRead {
		if u.Kind == "not_listed" {
			sentences = append(sentences, u.Sentence)
		}
	}
	return sentences
}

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

// unseenIDs lists the named transactional IDs for whose existence a running exporter has no evidence. A
// single diagnosis asks Kafka instead, and calls IDNotFound.
func (r *reporter) unseenIDs() {
	for _, id := range r.TransactionalIDs {
		if r.Unending && !r.idOutsideScope(id) && !r.seesID(id) {
			r.report.NotRead = append(r.report.NotRead, NotChecked{
				Kind: "not_listed", Subject: "transactional ID " + id, Count: 1,
				Sentence: fmt.Sprintf("the exporter has not seen the transactional ID %s; check its spelling, "+
					"or run the command without --exporter if the ID is new or this exporter cannot list it", name(id)),
			})
		}
	}
}

// seesID reports whether Kafka has listed a transactional ID, or a partition shows it. The listing can be as
// old as transactions.census_interval. Only shard 0 has one, and a sidecar only for the IDs of its scope.
func (r *reporter) seesID(id string) bool {
	shows := func(p lag.PartitionView) bool {
		return p.HolderID() == id || p.Blocker != nil && p.Blocker.TransactionalID == id
	}
	onPartition := func(t lag.TopicView) bool { return slices.ContainsFunc(t.Partitions, shows) }
	return r.view.ListedIDs.Has(id) || id != "" && slices.ContainsFunc(r.view.Topics, onPartition)
}

// withoutTransactionLog says what a report on producers or their topics cannot show while the txnlog
// collector is off, denied or without its topic, and until it has read the log for as long as an event lasts.
func (r *reporter) withoutTransactionLog() {
	if !r.showsProducers() && (r.Narrowed() || !r.view.HidesTransactionLog()) {
		return
	}
	note := NotChecked{Kind: string(lag.MissUnauthorized), Subject: "collector txnlog", Count: 1, Harmless: !r.needsTransactionLog()}
	gap := r.judged.LogGap
	switch readFor := r.view.Ended.Sub(gap.Ended); {
	case !r.view.Coverage.TransactionLog:
		note.Kind = "disabled"
		note.Sentence = onlyInLog + " are not read; they show only in a running standalone exporter with the txnlog collector (in shard 0, if it has shards)"
	case r.view.HidesTransactionLog(), r.view.LogAccess == lag.LogAbsent && r.needsTransactionLog():
		note.Kind = "no_transaction_log"
		note.Sentence = onlyInLog + " are not read; " + denial.NoLog
	case gap.State == condition.GapOpen:
		note.Sentence = onlyInLog + " are not read; " + denial.LogDenied
	case gap.State == condition.GapClosed && readFor < condition.EventLasts:
		note.Sentence = fmt.Sprintf("the txnlog collector has had its ACL for only %s, so earlier timeouts, aborts and fencing are unknown; try again in %s",
			text.Span(readFor), text.Span(condition.EventLasts-readFor))
	case slices.ContainsFunc(r.Applications, r.view.LogCoverage.Omits):
		note.Kind = "filtered"
		note.Sentence = onlyInLog + " are read only for the applications that this exporter has seen write to its topics; set collectors.txnlog to true to cover all"
	default:
		return
	}
	r.report.NotRead = append(r.report.NotRead, note)
}

// onlyInLog is what only the txnlog collector sees.
const onlyInLog = "single timeouts, quick aborts and fencing"

// showsProducers reports whether the selection names producers or their topics.
func (s Selection) showsProducers() bool { return s.ofProducers() || len(s.Topics) > 0 }

// needsTransactionLog reports whether the status depends on the txnlog collector. Only that of an
// application does, because its failures block nobody.
func (s Selection) needsTransactionLog() bool { return len(s.Applications) > 0 }

// blockedUpstream returns a blocked group whose output a selected group may lack, or "". A running
// exporter reads no records to find out.
func (r *reporter) blockedUpstream() string {
	idle := func(g lag.GroupView) bool {
		if !slices.Contains(r.Groups, g.Name) || g.QuietFor < r.StillAfter || hasUnread(&g) {
			return false
		}
		// The group's own alert already says why the group does not commit.
		return !slices.ContainsFunc(r.decided.All, func(a alert.Alert) bool { return a.Group == g.Name })
	}
	if !r.Unending || len(r.Groups) == 0 || !slices.ContainsFunc(r.view.Groups, idle) {
		return ""
	}
	for i := range r.decided.All {
		if a := &r.decided.All[i]; a.Kind == condition.Blocked && a.State != alert.Ended && !slices.Contains(r.Groups, a.Group) {
			return a.Group
		}
	}
	return ""
}

// hasUnread reports whether a group may have something to read on any partition.
func hasUnread(g *lag.GroupView) bool {
	for t := range g.AllTopics {
		for row := range t.AllPartitions {
			if row.HasUnread {
				return true
			}
		}
	}
	return false
}

// awaitsTransaction reports whether the scope has no partition until one of its
// transactional IDs opens a transaction.
func (r *reporter) awaitsTransaction() bool {
	watches, _ := r.view.Scope.Get()
	return r.report.Cluster.Partitions == 0 && slices.ContainsFunc(watches, func(w lag.Watch) bool { return w.Reason == lag.WatchTransactionalID })
}

// historyNeeded is how long an exporter must have run before it may call a selection
// healthy. The alerts continue what its predecessor saw.
func (r *reporter) historyNeeded() time.Duration {
	if len(r.Groups) > 0 || len(r.Applications) > 0 {
		return condition.EventLasts // a new exporter knows of no earlier skip, series of aborts or fencing
	}
	return r.StillAfter
}

// limits names the parts of the cluster that the report is limited to, other than by its
// selection.
func (r *reporter) limits() (parts []string) {
	if r.view.Coverage.Shard != "" {
		parts = append(parts, r.view.Coverage.Shard)
	}
	if r.view.Coverage.Scoped {
		return append(parts, "the exporter's scope")
	}
	if r.TopicsFiltered && len(r.selected.NeededTopics()) == 0 {
		parts = append(parts, "what the topic filter selects")
	}
	if r.GroupsFiltered && len(r.selected.NeededGroups()) == 0 {
		parts = append(parts, "what the group filter selects")
	}
	return parts
}

// withBlocker returns a partition for the list of transactions, or nil if nothing
// holds it. A stall without a lookup gets an unknown blocker.
func (r *reporter) withBlocker(topic string, p *lag.PartitionView) *lag.PartitionView {
	if !p.Below {
		return nil
	}
	if p.Blocker != nil {
		return p
	}
	commandWithoutLookups := !r.Unending && slices.Contains(r.view.Coverage.Disabled, "transactions")
	mayBeStalled := r.sweeps == 1 || p.StalledFor > 0 // one sweep cannot show that the LSO moves
	suspect := commandWithoutLookups && mayBeStalled
	if !suspect && !r.stallConfirmed(topic, p.Number) {
		return nil
	}
	stalled := *p
	stalled.Blocker = &lag.Blocker{
		Verdict: lag.Unknown, Reason: lag.ReasonNone, Coordinator: lag.NoBroker, Age: p.StalledFor, AgeSource: lag.AgeByObservation,
	}
	return &stalled
}
