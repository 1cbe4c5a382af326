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
//go:embed records/*.promql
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
	reported := s.record("reported")
	reported.Expr += s.overrides()
	return []Record{
		// What a new exporter takes over from its predecessors.
		s.record("began"), s.record("remembered_due_after"), s.record("overdue"), s.record("due_by_memory"),
		s.record("firing"), s.record("continued"),
		// Which alerts fire.
		reported, s.record("job_current"), s.record("held"),
		// Their labels and texts.
		s.record("stopping"), s.record("mass_stop_member"), s.record("first_labels"), s.record("report_with_groups"),
		s.record("alert"),
	}
}

// record returns the rule in records/NAME.promql.
func (s scope) record(name string) Record {
	expr, err := recordFiles.ReadFile("records/" + name + ".promql")
	if err != nil {
		panic("alerting: " + err.Error()) // only for a misspelled name
	}
	return Record{Name: recordPrefix + name, Expr: s.expand(string(expr))}
}

// selector matches the start of the matchers of a series that has the cluster's label.
var selector = regexp.MustCompile(`\b(kafka_\w+|lso_exporter[_:]\w+|ALERTS)\{(\}?)`)

// expand completes a query. $cluster and $namespace stand for the names of these labels, $sidecar for
// sidecarJob, $job_namespace for namespaceOfJob and $keep_firing for the seconds of that setting.
// A selector with braces gets the cluster's matcher.
func (s scope) expand(query string) string {
	names := strings.NewReplacer("$cluster", s.ClusterLabel, "$namespace", s.namespace(), "$sidecar", sidecarJob, "$job_namespace", namespaceOfJob,
		"$keep_firing", seconds(s.KeepFiring))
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
