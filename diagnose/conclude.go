package diagnose

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/lso-exporter/lso-exporter/internal/quote"
	"github.com/lso-exporter/lso-exporter/internal/text"
	"github.com/lso-exporter/lso-exporter/judge/alert"
	"github.com/lso-exporter/lso-exporter/lag"
)

// conclude sets the status. HeldBack takes precedence over Unknown.
func (r *reporter) conclude() {
	out, doubt := r.report, cmp.Or(r.uncertainty(), r.unconfirmedAlerts(), r.unseenGroups(), r.unfinishedCheck())
	switch {
	// A lookup of outcomes can also find a hanging transaction behind the blocking transaction.
	case len(out.Conditions) > 0, slices.ContainsFunc(out.Transactions, func(t Transaction) bool { return t.HeldBack }):
		out.Status = HeldBack
		out.Summary = r.heldSummary()
	case r.firstDue() != nil && r.view.Failure == "":
		out.Status = HeldBack
		out.Summary = quote.Printable(r.firstDue().Title)
	case doubt != "":
		out.Status = Unknown
		out.Summary = unknownPrefix + doubt
	default:
		out.Status = Healthy
		out.Summary = "nothing is blocked"
		if r.Narrowed() {
			out.Summary += " in the selection"
		}
		if n := r.countGroups(func(g *Group) bool { return g.Kind == KindInactive && g.hasReadable() }); n > 0 {
			out.Summary += "; " + text.Count(n, "group") + be(n) + "inactive with unread offsets"
		}
	}
	out.Headline = strings.TrimPrefix(out.Summary, unknownPrefix)
	if out.Status == HeldBack {
		r.nameMostUrgent()
	}
	r.describeOutage()
	mayOverstate := out.Status == Healthy || r.view.Coverage.Shard != ""
	if limits := r.limits(); len(limits) > 0 && mayOverstate {
		only := " (only " + strings.Join(limits, " and ") + " was examined)"
		out.Summary += only
		out.Headline += only
	}
	r.describePast()
}

// unknownPrefix begins the summary of a report whose status is Unknown.
const unknownPrefix = "status unknown: "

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

// nameMostUrgent shortens the headline to the most urgent problem, and moves the counts to a note. The
// counts stay if they describe a single problem.
func (r *reporter) nameMostUrgent() {
	out, problems := r.report, r.report.problems()
	switch fault := out.fault(); {
	case fault != nil:
		out.Headline = fault.Headline
	case len(problems) > 1:
		out.Headline = fmt.Sprintf("%s (most urgent of %s)", problems[0][0].headline, text.Count(len(problems), "finding"))
	case len(out.unexplained()) > 0:
		out.Headline = problems[0][0].headline
	default:
		return
	}
	if counts := r.heldCounts(); len(counts) > 0 {
		out.Notes = append(out.Notes, strings.Join(counts, "; ")+".")
	}
}

// addNote adds a clause to the summary, and the same as a sentence to the notes.
func (r *Report) addNote(clause string) {
	r.Summary += "; " + clause
	r.Notes = append(r.Notes, Title(clause)+".")
}

// AddDownstream adds the result of following pipelines to a finished report.
func (r *Report) AddDownstream(groups []Downstream, untraced []Untraced) {
	r.Downstream, r.Untraced = groups, untraced
	names := make(map[string]bool)
	for _, g := range groups {
		names[g.Group] = true
	}
	switch summary := text.Count(len(names), "group") + be(len(names)) + "downstream of a blocked application"; {
	case len(names) == 0:
	case r.Status == HeldBack:
		r.addNote(summary)
	default:
		r.Status = HeldBack
		r.Summary, r.Headline = summary, summary
	}
}

// unseenGroups returns why inactive groups keep a report from being healthy, or "". A service or a
// listener that died just before this process started looks like abandoned offsets, but another exporter
// alerts for it. Once the process has watched for long enough, its own alerts say the same.
func (r *reporter) unseenGroups() string {
	if r.judged.Observed > 2*r.StillAfter {
		return ""
	}
	n := r.countGroups(func(g *Group) bool {
		recent := g.LagSeconds == nil || *g.LagSeconds <= r.AbandonedAfter.Seconds()
		unseenGroup := g.Kind == KindInactive && g.view.Duty == lag.DutyUnknown
		unseenListener := g.Kind == KindUnassigned && g.topic.Readership != lag.ReadershipAbandoned
		unseen := unseenGroup || unseenListener
		return unseen && recent && g.hasReadable()
	})
	if n == 0 {
		return ""
	}
	return text.Count(n, "group") + " with recent unread records and no member to read them, which may be stopped"
}

// uncertainty returns the reason why the status cannot be Healthy, or "".
func (r *reporter) uncertainty() string {
	var parts []string
	add := func(n int, noun, what string) {
		if n > 0 {
			parts = append(parts, text.Count(n, noun)+" "+what)
		}
	}
	var unread []string
	for _, u := range r.report.NotRead {
		if u.Kind == "failure" {
			return u.Sentence
		}
		if !u.Harmless {
			unread = append(unread, u.Sentence)
		}
	}
	partitions := 0
	for _, t := range r.report.Transactions {
		partitions += len(t.Partitions)
	}
	add(partitions, "partition", "with a last stable offset that may be stalled")
	add(r.countGroups(func(g *Group) bool { return g.doubtful && !g.mayBeOutOfRange() }), "group", "that may be stopped")
	add(r.countGroups(func(g *Group) bool { return g.doubtful && g.mayBeOutOfRange() }), "group", "with a committed offset outside the log")
	missing := 0
	for _, m := range r.report.Missing {
		if !m.Harmless {
			missing++
		}
	}
	add(missing, "ACL", "missing")
	if len(unread) == 1 {
		parts = append(parts, unread[0])
	} else {
		add(len(unread), "check", "not completed")
	}
	if len(parts) == 0 && !r.view.Cluster.IsKnown() {
		parts = append(parts, "the cluster returned no metadata")
	}
	return strings.Join(parts, ", ")
}

// firstDue returns the most urgent alert of the selection, if that is due.
func (r *reporter) firstDue() *alert.Alert {
	if len(r.alerting) > 0 && r.alerting[0].State == alert.Due {
		return r.alerting[0]
	}
	return nil
}

// unconfirmedAlerts returns why a report without a finding is not healthy, or "". The rules continue a
// firing alert while an exporter has it in any state.
func (r *reporter) unconfirmedAlerts() string {
	if len(r.alerting) == 0 {
		return ""
	}
	unconfirmed := slices.DeleteFunc(slices.Clone(r.alerting), func(a *alert.Alert) bool { return !a.Forwarded() })
	switch len(unconfirmed) {
	case 0:
		return nameWithSubject(r.alerting[0]) + " may apply, but alerts.only_transactions turns it off"
	case 1:
		return nameWithSubject(unconfirmed[0]) + " is not confirmed, and may be firing"
	}
	return fmt.Sprintf("%s and %s more are not confirmed, and may be firing", unconfirmed[0].Name, text.Number(len(unconfirmed)-1))
}

func nameWithSubject(a *alert.Alert) string {
	return a.Name + " for " + quote.Name(cmp.Or(a.Group, a.Topic, a.Application(), a.Broker))
}

// unexplained returns the conditions that no entry describes, apart from the Kafka fault.
func (r *Report) unexplained() []Condition {
	var others []Condition
	for _, c := range r.Conditions {
		if !c.Explained && !c.OfKafka() {
			others = append(others, c)
		}
	}
	return others
}

// fault returns the condition of the Kafka fault, or nil.
func (r *Report) fault() *Condition {
	if i := slices.IndexFunc(r.Conditions, Condition.OfKafka); i >= 0 {
		return &r.Conditions[i]
	}
	return nil
}
