package setup

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/lso-exporter/lso-exporter/diagnose"
	"github.com/lso-exporter/lso-exporter/internal/quote"
)

// Report says which incidents page. docs/reference/formats.md documents its JSON form.
type Report struct {
	Format    int       `json:"format"`
	Summary   string    `json:"summary"`
	At        time.Time `json:"at"`
	ClusterID string    `json:"cluster_id,omitempty"`
	// Failure is why Kafka could not be read, if so.
	Failure   string `json:"failure,omitempty"`
	Incidents []Row  `json:"incidents"`
	// DefaultAccess is the step that comes before the manual's fixed ACL commands.
	DefaultAccess DefaultAccess `json:"default_access,omitempty"`
	// Steps and then Commands restore the pages of all rows.
	Steps    []string `json:"steps,omitempty"`
	Commands []string `json:"commands,omitempty"`
}

// A Row is the result for one kind of incident.
type Row struct {
	ID     string `json:"id"`
	Title  string `json:"title"`
	Result Result `json:"result"`
	// Reason is the threshold or main limit of a page, and otherwise what is missing.
	Reason string `json:"reason"`
	// Fix has one step or command per line. It is empty for a page.
	Fix string `json:"fix"`
}

// Report judges every kind of incident.
func (f *Facts) Report() *Report {
	f.evidence = f.gatherEvidence()
	cluster, _ := f.View.Cluster.Get()
	r := &Report{Format: diagnose.Format, At: f.View.Ended, ClusterID: cluster.ID, Failure: f.View.FailureLine(), DefaultAccess: f.defaultAccess()}
	var all fix
	results := make(map[Result]int)
	for i := range incidents {
		kind := &incidents[i]
		g := f.judge(kind)
		results[g.result]++
		if g.result == Page {
			g.reason = kind.limit(f)
		}
		if kind.remark != nil && (g.result == Page || g.result == Partly) {
			g.reason += " (" + kind.remark(f) + ")"
		}
		steps, commands := f.spell(g.fix)
		r.Incidents = append(r.Incidents, Row{kind.id, kind.title, g.result, g.reason, strings.Join(append(steps, commands...), "\n")})
		all.add(g.fix)
	}
	r.Summary = f.summary(results[Page], results[Unknown])
	r.Steps, r.Commands = f.spell(all)
	return r
}

// summary counts the incidents that page. Those whose result is unknown must not read as lost pages.
func (f *Facts) summary(paging, unknown int) string {
	if unknown == len(incidents) {
		return "It is unknown which incidents page here."
	}
	text := fmt.Sprintf("%d of %d incidents page here%s.", paging, len(incidents), f.part())
	if unknown > 0 {
		text += fmt.Sprintf(" The result is unknown for %d.", unknown)
	}
	return text
}

// part continues the summary if the exporter watches only a part of the cluster.
func (f *Facts) part() string {
	switch c := f.View.Coverage; {
	case c.Scoped:
		return ", within this exporter's scope"
	case c.Shard != "":
		return ", within " + c.Shard
	case c.TopicsFiltered || c.GroupsFiltered:
		return ", for the topics and groups that the filters select"
	}
	return ""
}

// ExitCode is 1 if a page is lost, at least in part, and otherwise 2 if that is unknown for one.
func (r *Report) ExitCode() int {
	switch {
	case slices.ContainsFunc(r.Incidents, func(row Row) bool { return row.Result == Partly || row.Result == None }):
		return 1
	case slices.ContainsFunc(r.Incidents, func(row Row) bool { return row.Result != Page && row.Result != Off }):
		return 2
	}
	return 0
}

// Text returns the row's result with its reason.
func (r Row) Text() string {
	switch r.Result {
	case Page:
		return "pages " + r.Reason
	case None:
		return "no page: " + r.Reason
	}
	return string(r.Result) + ": " + r.Reason
}

// Limit says what a report does not show.
func (*Report) Limit() string {
	return "This checks the exporter only. The test notification checks Prometheus and Alertmanager."
}

// Text returns the report for a terminal. It may have come from another process, so all of it is escaped.
func (r *Report) Text() string {
	var b strings.Builder
	line := func(format string, a ...any) { b.WriteString(quote.Printable(fmt.Sprintf(format, a...)) + "\n") }
	line("%s", r.Summary)
	if r.Failure != "" {
		line("Kafka could not be read: %s", r.Failure)
	}
	line("")
	for _, row := range r.Incidents {
		line("%-34s%s", row.Title, row.Text())
	}
	line("")
	line("%s", r.Limit())
	if sentence := r.DefaultAccess.Sentence(); sentence != "" {
		line("%s", sentence)
	}
	if len(r.Steps) > 0 {
		line("")
		line("To get the other pages:")
	}
	for _, step := range r.Steps {
		line("- %s", step)
	}
	for _, command := range r.Commands {
		line("    %s", command)
	}
	return b.String()
}
