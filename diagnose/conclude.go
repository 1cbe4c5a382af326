package diagnose

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/lso-exporter/lso-exporter/internal/judge/alert"
	"github.com/lso-exporter/lso-exporter/internal/judge/condition"
	"github.com/lso-exporter/lso-exporter/internal/lag/outage"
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
		out.Summary = printable(r.firstDue().Title)
	case doubt != "":
		out.Status = Unknown
		out.Summary = unknownPrefix + doubt
	default:
		out.Status = Healthy
		out.Summary = "nothing is blocked"
		if r.narrowed() {
			out.Summary += " in the selection"
		}
		if n := r.inactiveWithLag(); n > 0 {
			out.Summary += "; " + count(n, "group") + be(n) + "inactive with unread offsets"
		}
	}
	out.Headline = strings.TrimPrefix(out.Summary, unknownPrefix)
	if out.Status == HeldBack {
		r.nameMostUrgent()
	}
	r.describeOutage()
	if limits := r.limits(); len(limits) > 0 && (out.Status == Healthy || r.Shard != "") {
		only := " (only " + strings.Join(limits, " and ") + " was examined)"
		out.Summary += only
		out.Headline += only
	}
	if out.Status == Healthy && r.Unending && r.judged.Observed < condition.EventLasts {
		out.addNote("lost markers, skips, timeouts and removed offsets before the exporter's start are unknown")
	}
}

// unknownPrefix begins the summary of a report whose status is Unknown.
const unknownPrefix = "status unknown: "

// nameMostUrgent shortens the headline to the most urgent problem, and moves the counts to a note. The
// counts stay if they describe a single problem.
func (r *reporter) nameMostUrgent() {
	out, problems := r.report, r.report.problems()
	switch fault := out.fault(); {
	case fault != nil:
		out.Headline = fault.Headline
	case len(problems) > 1:
		out.Headline = fmt.Sprintf("%s (most urgent of %s)", problems[0][0].headline, count(len(problems), "finding"))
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
	switch summary := count(len(names), "group") + be(len(names)) + "downstream of a blocked application"; {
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
	groups := make(map[string]bool)
	for _, g := range r.report.Groups {
		behind := g.readable()
		recent := g.LagSeconds == nil || *g.LagSeconds <= r.AbandonedAfter.Seconds()
		unseenGroup := g.Kind == KindInactive && g.view.Duty == lag.DutyUnknown
		unseenListener := g.Kind == KindUnassigned && g.topic.Readership != lag.ReadershipAbandoned
		if (unseenGroup || unseenListener) && behind != nil && *behind > 0 && recent {
			groups[g.Group] = true
		}
	}
	if len(groups) == 0 {
		return ""
	}
	return count(len(groups), "group") + " with recent unread records and no member to read them, which may be stopped"
}

// inactiveWithLag counts the inactive groups that are behind.
func (r *reporter) inactiveWithLag() int {
	groups := make(map[string]bool)
	for _, g := range r.report.Groups {
		if behind := g.readable(); g.Kind == KindInactive && behind != nil && *behind > 0 {
			groups[g.Group] = true
		}
	}
	return len(groups)
}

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
		parts = append(parts, count(len(others), "more finding"))
	case len(others) > 1:
		parts = append(parts, others[0].Headline, count(len(others)-1, "more finding"))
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
		parts = append(parts, count(unknown, "partition")+be(unknown)+"stalled by an unknown transaction")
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
	for g := range byKind[KindBlocked] {
		blocked[g] = true
	}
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
	text := count(len(groups), "group") + be(len(groups)) + state
	if len(pairs) > len(groups) {
		text += " (" + count(len(pairs), "group-topic pair") + ")"
	}
	return text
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
			verdicts = append(verdicts, number(n)+" "+string(verdict))
		}
	}
	partitions := len(names)
	if len(held) == 1 {
		return fmt.Sprintf("%s transaction blocks %s", verdicts[0], count(partitions, "partition"))
	}
	return fmt.Sprintf("%s (%s) block %s", count(len(held), "transaction"), strings.Join(verdicts, ", "), count(partitions, "partition"))
}

// uncertainty returns the reason why the status cannot be Healthy, or "".
func (r *reporter) uncertainty() string {
	var parts []string
	add := func(n int, noun, what string) {
		if n > 0 {
			parts = append(parts, count(n, noun)+" "+what)
		}
	}
	for _, u := range r.report.Untold {
		if u.Kind == "failure" {
			return u.Sentence
		}
	}
	partitions := 0
	for _, t := range r.report.Transactions {
		partitions += len(t.Partitions)
	}
	add(partitions, "partition", "with a last stable offset that may be stalled")
	groups, outside := make(map[string]bool), make(map[string]bool)
	for _, g := range r.report.Groups {
		if g.doubtful && (g.beyond || g.overtaken) {
			outside[g.Group] = true
		} else if g.doubtful {
			groups[g.Group] = true
		}
	}
	add(len(groups), "group", "that may be stopped")
	add(len(outside), "group", "with a committed offset outside the log")
	missing := 0
	var unread []string
	for _, m := range r.report.Missing {
		if !m.Harmless {
			missing++
		}
	}
	for _, u := range r.report.Untold {
		if !u.Harmless {
			unread = append(unread, u.Sentence)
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

// held reports whether a partition has a condition.
func (r *reporter) held(topic string, partition int32) bool {
	subject := condition.OfPartition(topic, partition)
	return r.judged.Holds(condition.Stalled, subject) || r.judged.Holds(condition.Completing, subject)
}

// conditions lists the conditions of the selection. It runs after the entries are added.
func (r *reporter) conditions() {
	entries := make(map[condition.Subject]bool)
	for _, t := range r.report.Transactions {
		for _, p := range t.Partitions {
			entries[condition.OfPartition(p.Topic, p.Partition)] = true
			for _, group := range p.Groups {
				entries[condition.Subject{Group: group, Topic: p.Topic}] = true
			}
		}
	}
	described := make(map[*condition.Condition]bool)
	groups := make(map[condition.Subject]*Group) // the first entry of each
	for i := range r.report.Groups {
		if g := &r.report.Groups[i]; g.HeldBack {
			subject := g.subject()
			entries[subject], described[g.cause] = true, true
			groups[subject] = cmp.Or(groups[subject], g)
		}
	}
	if !r.narrowed() {
		r.report.Conditions = slices.Grow(r.report.Conditions, 2*len(entries)) // a stall often has a deadline too
	}
	for i := range r.judged.All {
		c := &r.judged.All[i]
		subject := c.Subject
		if c.Kind.Level == condition.GroupPartition {
			subject.Partition = ""
		}
		repeatsFault := c.Affects != outage.SomePartitions
		if !c.Holds() || repeatsFault || !r.concerns(c, entries[subject]) {
			continue
		}
		// An entry says more than the conditions of a transaction, and lag is a consequence of it.
		lagging := c.Kind == condition.LagOffsets || c.Kind == condition.LagSeconds
		covered := c.Kind.OfTransaction || c.Kind.Level == condition.GroupPartition || c.Kind == condition.Stopped || c.Kind == condition.MayBeStopped || lagging
		out := newCondition(c, described[c] || (entries[subject] && covered))
		r.advise(&out, c)
		if g := groups[subject]; g != nil && lagging {
			g.meaning("As a result, %s.", out.Headline)
		}
		r.report.Conditions = append(r.report.Conditions, out)
	}
}

// alerts lists the alerts of the selection.
func (r *reporter) alerts() {
	for i := range r.decided.All {
		a := &r.decided.All[i]
		cannotFire := a.State == alert.Superseded && !a.Forwarded()
		if cannotFire || !r.selects(a) {
			continue
		}
		if a.State != alert.Ended {
			r.alerting = append(r.alerting, a)
		}
		if r.Unending { // nothing fires for a single diagnosis
			r.report.Alerts = append(r.report.Alerts, newAlert(a))
		}
	}
}

// selects reports whether an alert belongs to the selection.
func (r *reporter) selects(a *alert.Alert) bool {
	switch {
	case !r.narrowed():
		return true
	case a.Kind == condition.Unavailable:
		return r.report.KafkaFault != nil
	case r.ofProducers():
		ofID := a.Transaction != nil && slices.Contains(r.TransactionalIDs, a.Transaction.TransactionalID)
		return (ofID || slices.Contains(r.Applications, a.Application())) && (a.Topic == "" || selected(r.Topics, a.Topic))
	case a.Kind.Level == condition.Application:
		return r.failsOnSelectedTopic(a.Kind, a.Application())
	case a.Kind.Level == condition.Partition && a.Transaction != nil && r.ofSelectedGroup(a.Transaction.TransactionalID):
		return true
	case a.Topic == "" || !selected(r.Topics, a.Topic):
		return false
	case a.Kind.Level != condition.Partition:
		return selected(r.Groups, a.Group)
	}
	partition, _ := strconv.ParseInt(a.Partition, 10, 32) // a condition wrote this number
	return len(r.Groups) == 0 || r.reads(a.Topic, int32(partition))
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
	first := r.alerting[0]
	if len(r.alerting) > 1 {
		return fmt.Sprintf("%s and %s more are not confirmed, and may be firing", first.Name, number(len(r.alerting)-1))
	}
	return fmt.Sprintf("%s for %s is not confirmed, and may be firing", first.Name, name(cmp.Or(first.Group, first.Topic, first.Application(), first.Broker)))
}

// forecasts lists the outlook of the selected groups.
func (r *reporter) forecasts() {
	listed := make(map[groupOn]bool)
	for _, c := range r.report.Conditions {
		listed[groupOn{c.Group, c.Topic}] = true
	}
	for _, f := range r.judged.Forecasts.All {
		if f.Behind && selected(r.Groups, f.Group) && selected(r.Topics, f.Topic) && (!r.ofProducers() || listed[groupOn{f.Group, f.Topic}]) {
			r.report.Forecasts = append(r.report.Forecasts, newForecast(f, r.view.Retention[f.Topic]))
		}
	}
	never := new(math.Inf(1))
	slices.SortStableFunc(r.report.Forecasts, func(a, b Forecast) int {
		return cmp.Compare(*cmp.Or(a.RetentionHeadroomSeconds, never), *cmp.Or(b.RetentionHeadroomSeconds, never))
	})
}

// concerns reports whether a condition belongs to the selection. listed means that its
// subject has an entry.
func (r *reporter) concerns(c *condition.Condition, listed bool) bool {
	switch {
	case c.Kind == condition.OutageUnchecked:
		return len(r.doubtsBehind(c)) > 0
	case c.Kind.OfEndedHangs():
		return len(r.endedBehind(c)) > 0
	case c.Kind == condition.Unavailable:
		return r.report.KafkaFault != nil
	case c.Kind.Level == condition.Partition:
		return listed
	case c.Kind.Level == condition.Broker:
		return !r.narrowed()
	case c.Kind.Level == condition.Application:
		return !r.narrowed() || slices.Contains(r.Applications, c.Application) || r.failsOnSelectedTopic(c.Kind, c.Application)
	case r.ofProducers():
		return listed && c.Kind.OfTransaction
	}
	return selected(r.Groups, c.Group) && selected(r.Topics, c.Topic)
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
