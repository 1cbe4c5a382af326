package alerting

import (
	"embed"
	"regexp"
	"strings"
)

// recordFiles holds one expression per recording rule, in the notation of scope.expand.
//
// The rules' cost is mostly that of reading series with a text. A rule that needs only an alert's id
// therefore reads kafka_alert_due_after_seconds, and the alternatives of an "or" select disjoint series.
//
//go:embed records/*.promql records/held/*.promql
var recordFiles embed.FS

const (
	recordPrefix = "lso_exporter:"
	// chosen is the recorded series that the alerting rules forward.
	chosen = recordPrefix + "alert"
)

// alertRecords returns the rules between the exporters' alerts and those of Prometheus, in the order
// of their evaluation. A ruler such as vmalert needs one evaluation per step, so an exporter's verdict
// passes only through "reported" and "alert".
func (s scope) alertRecords() []Record {
	return []Record{
		// What a new exporter takes over from its predecessors.
		s.record("began"), s.record("remembered_due_after"), s.record("overdue"), s.record("due_by_memory"),
		s.record("firing"), s.record("continued"),
		// Which alerts fire.
		s.record("reported"), s.record("job_current"), s.held(),
		// Their labels and texts.
		s.record("stopping"), s.record("mass_stop_member"), s.record("first_labels"), s.record("report_with_groups"),
		s.record("alert"),
	}
}

// record returns the rule in records/NAME.promql.
func (s scope) record(name string) Record {
	return Record{Name: recordPrefix + name, Expr: s.expression(name)}
}

// held returns the rule that keeps an alert firing although no exporter reports it. Each part is an
// independent reason for that. The parts share one rule, because Mimir accepts only 20 rules in a group.
func (s scope) held() Record {
	return Record{Name: recordPrefix + "held", Expr: anyOf(
		s.expression("held/no_current_exporter"),
		s.expression("held/hidden_by_fault"),
		s.expression("held/exporter_starting"),
	)}
}

// leadingComment matches the comment lines at the start of an expression.
var leadingComment = regexp.MustCompile(`^(#.*\n)*`)

// anyOf joins expressions with "or", which it puts below each one's comment. They need no parentheses,
// because "or" has the lowest precedence in PromQL.
func anyOf(first string, others ...string) string {
	parts := []string{first}
	for _, other := range others {
		parts = append(parts, leadingComment.ReplaceAllString(other, "${0}or "))
	}
	return strings.Join(parts, "\n")
}

// expression returns the expanded content of records/NAME.promql.
func (s scope) expression(name string) string {
	expr, err := recordFiles.ReadFile("records/" + name + ".promql")
	if err != nil {
		panic("alerting: " + err.Error()) // only for a misspelled name
	}
	return s.expand(string(expr))
}

// selector matches the start of the matchers of a series that has the cluster's label.
var selector = regexp.MustCompile(`\b(kafka_\w+|lso_exporter[_:]\w+|ALERTS)\{(\}?)`)

// fragments expands the expressions that several rules share. A rule that reads pauses or cleared offsets looks back
// as far as the rule "limit", because after an outage of Prometheus, the pages can be evaluated before that rule has
// renewed its series. Prometheus reads all selected series before it joins them, and these two kinds can be thousands.
var fragments = strings.NewReplacer(
	// The limits that an alert can ask for by its label subject.
	"$askable_limits", `lso_exporter:limit{subject!~"(pause|cleared)/.*"}`,
	// The longest limit that any exporter has had on each pause.
	"$longest_pause", `max by($cluster,pause) (last_over_time(lso_exporter:limit{pause!=""}[2h]) > 0)`,
)

// expand completes a query. Besides the fragments, $cluster and $namespace stand for the names of these labels,
// $sidecar for sidecarJob and $job_namespace for namespaceOfJob. $keep_firing is the seconds of that setting.
// A selector with braces gets the cluster's matcher.
func (s scope) expand(query string) string {
	names := strings.NewReplacer("$cluster", s.ClusterLabel, "$namespace", s.namespace(), "$sidecar", sidecarJob, "$job_namespace", namespaceOfJob,
		"$keep_firing", seconds(s.KeepFiring), "$producer_alerts", producerAlerts())
	query = fragments.Replace(query)
	query = names.Replace(strings.TrimSpace(query))
	return selector.ReplaceAllStringFunc(query, func(start string) string {
		metric, rest, _ := strings.Cut(start, "{")
		switch {
		case rest == "}":
			return s.series(metric)
		case s.cluster == "":
			return start
		}
		return strings.TrimSuffix(s.series(metric), "}") + ","
	})
}
