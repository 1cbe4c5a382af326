package diagnose

import (
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"github.com/lso-exporter/lso-exporter/internal/quote"
	"github.com/lso-exporter/lso-exporter/internal/text"
	"github.com/lso-exporter/lso-exporter/lag"
)

// Limits of the text form. The JSON form is complete.
const (
	fullEntries   = 5  // entries per section that are written in full
	briefEntries  = 50 // further entries that are written briefly
	maxPartitions = 10 // partitions per transaction
)

// maxIndented is the number of findings up to which a person may read the JSON. Indenting takes
// longer than the encoding itself.
const maxIndented = 500

// JSON writes the report as one JSON document, indented unless the report is very large. The error is
// w's.
func (r *Report) JSON(w io.Writer) error {
	encoder := json.NewEncoder(w)
	encoder.SetEscapeHTML(false)
	if len(r.Conditions)+len(r.Groups) <= maxIndented {
		encoder.SetIndent("", "  ")
	}
	return encoder.Encode(r)
}

// Text writes the report as text, optionally with terminal colours. The error is w's.
func (r *Report) Text(w io.Writer, colours bool) error {
	t := &printer{colours: colours}
	t.status(r)
	if fault := r.fault(); fault != nil {
		t.section(red, "KAFKA")
		t.problem(problem{fault.entry()}, r.At)
	}
	t.held(r)
	t.downstream(r)
	t.unconfirmed(r)
	t.missingACLs(r)
	t.remarks(r)
	t.alerts(r)
	t.forecasts(r)
	t.audit(r)
	_, err := io.WriteString(w, t.String())
	return err
}

func omitted(n int) string { return fmt.Sprintf("and %s more (--output=json has all)", text.Number(n)) }

// status writes the result and the size of the cluster.
func (t *printer) status(r *Report) {
	colour, word := green, "HEALTHY"
	switch r.Status {
	case HeldBack:
		colour, word = red, "HELD BACK"
	case Unknown:
		colour, word = yellow, "UNKNOWN"
	}
	fmt.Fprintf(t, "%s: %s\n", t.paint(colour, word), r.Headline)
	for _, note := range r.Notes {
		t.prose("", note)
	}
	c := r.Cluster
	if c.Brokers == 0 {
		return
	}
	watched := "1 sweep"
	if r.Sweeps > 1 {
		watched = fmt.Sprintf("%s in %s, the last", text.Count(r.Sweeps, "sweep"), spanOfSeconds(r.WatchedSeconds))
	}
	id := ""
	if c.ID != "" {
		id = " " + c.ID
	}
	t.WriteString(t.paint(faint, fmt.Sprintf("cluster%s: %s, %s, %s, %s; %s at %s", id, text.Count(c.Brokers, "broker"), text.Count(c.Topics, "topic"),
		text.Count(c.Partitions, "partition"), text.Count(c.Groups, "group"), watched, clock(r.At))) + "\n")
}

// alerts writes what on-call is told, or will be, with one item for each application or group.
func (t *printer) alerts(r *Report) {
	list := GroupAlerts(r.Alerts)
	if len(list) == 0 {
		return
	}
	t.section(bold, "ALERTS")
	t.WriteString("\n")
	for _, g := range list[:min(len(list), maxPartitions)] {
		t.prose("- ", g.line(": "+g.Summary))
		for _, n := range g.Related {
			summary := ""
			if g.AddsSubject(n) {
				summary = ": " + n.Summary
			}
			t.prose("  Also ", n.line(summary))
		}
	}
	if len(list) > maxPartitions {
		t.prose("- ", omitted(len(list)-maxPartitions))
	}
	if note := FiringNote(r.Alerts); note != "" {
		t.prose("", note)
	}
}

// line gives a notification's name and state, a summary that may be empty, and the reason for its delay.
func (n Notification) line(summary string) string {
	line := n.Name + ", " + n.When() + summary
	if n.More > 0 {
		line += fmt.Sprintf(" (and %s more)", text.Number(n.More))
	}
	if n.DelayReason != "" {
		line += ". " + n.DelayReason
	}
	return quote.Printable(line)
}

// entries writes a section's first entries in full and the rest briefly. It points out
// any commands that it omits.
func (t *printer) entries(n int, full, brief func(i int), hasCommands func(i int) bool) {
	hidden := 0
	for i := range n {
		switch {
		case i < fullEntries:
			full(i)
			continue
		case i < fullEntries+briefEntries:
			brief(i)
		case i == fullEntries+briefEntries:
			t.headline(omitted(n - i))
		}
		if hasCommands(i) {
			hidden++
		}
	}
	if hidden > 0 {
		t.WriteString("\n")
		t.prose("", fmt.Sprintf("For the commands of %s more of these, use --output=json, or narrow the report with --topic, --group or --transactional-id.", text.Number(hidden)))
	}
}

// held writes the confirmed findings.
func (t *printer) held(r *Report) {
	if list := r.problems(); len(list) > 0 {
		t.section(red, "FINDINGS")
		t.problems(list, r.At)
	}
}

// otherGroups returns the wanted entries on groups that FINDINGS does not have, each by itself.
func (r *Report) otherGroups(wanted func(*Group) bool) (list []problem) {
	inProblem := r.groupsInProblems()
	for i := range r.Groups {
		if g := &r.Groups[i]; !inProblem(g) && wanted(g) {
			list = append(list, problem{g.entry()})
		}
	}
	return list
}

// downstream writes the starved groups, and where a pipeline could not be followed.
func (t *printer) downstream(r *Report) {
	if len(r.Downstream)+len(r.Untraced) == 0 {
		return
	}
	t.section(bold, "DOWNSTREAM")
	t.entries(len(r.Downstream), func(i int) {
		d := &r.Downstream[i]
		t.headline(Title(d.headline()))
		t.fact("Cause", d.cause())
		t.fact("Path", d.path())
	}, func(i int) { t.headline(Title(r.Downstream[i].headline())) }, func(int) bool { return false })
	t.WriteString("\n")
	if len(r.Downstream) > 0 {
		t.prose("", "Their missing input has not been written yet, so restarting them does not help. Run diagnose with "+quote.Option("--topic", r.Downstream[0].Root.Topic)+" for advice on the transaction.")
	}
	byReason := make(map[string][]string)
	for _, u := range r.Untraced {
		byReason[u.Reason] = append(byReason[u.Reason], quote.Name(u.Group))
	}
	for _, reason := range slices.Sorted(maps.Keys(byReason)) {
		noun := text.Noun(len(byReason[reason]), "group")
		t.prose("- ", "The output of "+noun+" "+enumerate(byReason[reason])+" is not followed: "+quote.Printable(reason)+".")
	}
}

// forecasts writes the most urgent forecasts.
func (t *printer) forecasts(r *Report) {
	list := slices.DeleteFunc(slices.Clone(r.Forecasts), func(f Forecast) bool { return f.news() == "" })
	if len(list) == 0 {
		return
	}
	t.section(bold, "FORECASTS")
	t.WriteString("\n")
	for _, f := range list[:min(len(list), maxPartitions)] {
		t.prose("- ", fmt.Sprintf("Group %s on %s: %s", quote.Name(f.Group), quote.Name(f.Topic), f.news()))
	}
	if len(list) > maxPartitions {
		t.prose("- ", omitted(len(list)-maxPartitions))
	}
}

// unconfirmed writes pending verdicts and collection errors other than missing ACLs.
func (t *printer) unconfirmed(r *Report) {
	var transactions []problem
	for i := range r.Transactions {
		if x := &r.Transactions[i]; !x.HeldBack {
			transactions = append(transactions, problem{x.entry()})
		}
	}
	groups := r.otherGroups(func(g *Group) bool { return g.Kind == KindUndetermined && !g.unserved })
	misses := slices.DeleteFunc(slices.Clone(r.NotRead), func(u NotChecked) bool { return u.Kind == "failure" })
	if len(transactions)+len(groups)+len(misses) == 0 {
		return
	}
	t.section(yellow, "UNCONFIRMED OR NOT READ")
	t.problems(transactions, r.At)
	t.problems(groups, r.At)
	if len(misses) > 0 {
		t.WriteString("\n")
	}
	for _, u := range misses {
		sentence := u.Sentence
		if u.Count > 1 {
			sentence += fmt.Sprintf(", %s times", text.Number(u.Count))
		}
		if u.Harmless {
			sentence += "; this does not affect the result"
		}
		t.prose("- ", sentence)
	}
}

// missingACLs writes each missing ACL with the command that grants it.
func (t *printer) missingACLs(r *Report) {
	if len(r.Missing) == 0 {
		return
	}
	t.section(yellow, "MISSING ACLS")
	t.WriteString("\n")
	for _, m := range r.Missing {
		s := "hides " + m.Hides
		if m.Harmless {
			s += "; this report did not need it"
		}
		t.prose("", m.Right+" "+s)
		if m.Permission != "" {
			t.prose("  ", m.Permission)
		}
		if command := cmp.Or(m.Grant, m.Find); command != "" {
			t.command(command)
		}
	}
	if note := r.ACLNote(); note != "" {
		t.WriteString("\n")
		t.prose("", note)
	}
}

// remarks writes the entries on groups that do not affect the status.
func (t *printer) remarks(r *Report) {
	groups := r.otherGroups(func(g *Group) bool { return g.Kind != KindUndetermined })
	if len(groups) == 0 {
		return
	}
	t.section(bold, "GROUPS")
	t.problems(groups, r.At)
}

// audit writes the failed and skipped checks.
func (t *printer) audit(r *Report) {
	a := &r.Audit
	if a.Failure != "" {
		t.section(bold, "CLUSTER AUDIT")
		t.prose("", "The audit failed: "+quote.Printable(strings.ReplaceAll(a.Failure, "\n", "; ")))
		return
	}
	var weak, notChecked []Finding
	for _, f := range a.Checks {
		switch f.Result {
		case lag.Weak:
			weak = append(weak, f)
		case lag.NotChecked:
			notChecked = append(notChecked, f)
		}
	}
	if len(weak)+len(notChecked) == 0 {
		return
	}
	t.section(bold, fmt.Sprintf("CLUSTER AUDIT: risks to exactly-once (%s of %s passed)",
		text.Number(len(a.Checks)-len(weak)-len(notChecked)), text.Count(len(a.Checks), "check")))
	for _, f := range weak {
		t.headline(f.Headline)
		t.fact("Risk", f.Consequence)
		t.fact("Fix", f.Remedy)
	}
	for i, f := range notChecked {
		if i == 0 {
			t.WriteString("\n")
		}
		t.prose("- ", f.Headline)
	}
}
