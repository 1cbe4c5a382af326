package alerting

import (
	"fmt"
	"slices"
	"strings"
)

// A target that was never scraped has nothing but its labels, so the rules rely on the names
// that every shipped scrape configuration gives its jobs.
const (
	// ownJobs matches the jobs whose targets are all exporters.
	ownJobs = `job=~".*lso-exporter"`
	// sidecarJob is NAMESPACE/WORKLOAD-lso-exporter.
	sidecarJob  = `"(.+)/.+-lso-exporter"`
	sidecarJobs = "job=~" + sidecarJob
)

const (
	namespaceLabel = "namespace"
	// namespaceOf is the recorded namespace of a sidecar that watches a subject.
	namespaceOf = "lso_exporter:namespace"
)

// withNamespace adds the namespace to the series of sidecars.
func withNamespace(query string) string {
	return "label_replace" + block(fmt.Sprintf(`%s, %q, "$1", "job", %s`, query, namespaceLabel, sidecarJob))
}

// oneNamespace keeps the series with the highest value for each subject. Several would be several
// alerts, and an error where a ruler overwrites the label.
func (s scope) oneNamespace(labels, query string) string {
	return fmt.Sprintf("topk by(%s) (1, %s)", s.by(labels), query)
}

func (s scope) namespaceRecord() Record {
	jobs := func(labels, query string) string {
		return fmt.Sprintf("group by(%s) (%s)", s.by(labels+", job"), query)
	}
	reported := s.series(conditions, sidecarJobs)
	writes := s.series("lso_exporter_scope_partitions", `reason=~"topic|transactional_id"`) + " > 0"
	watchers := "2 * " + jobs(ofSubject, reported+" and on(job) "+writes) +
		"\nor " + jobs(ofSubject, reported) +
		"\nor " + jobs(ofGroupTopic, s.series(backlogOffsets.unread, sidecarJobs))
	return Record{
		Name: namespaceOf,
		Expr: comment("The namespace of a sidecar that watches it. A producer's takes precedence.",
			s.oneNamespace(ofSubject, s.most(ofSubject+", "+namespaceLabel, withNamespace(watchers)))),
	}
}

// keepNamespace adds to an alert the namespace that it had when it began, because another one
// would be a new alert. known has the namespace of every series that the alert can have.
func (s scope) keepNamespace(a *Alert, labels, known string) {
	current := s.series("ALERTS", s.identify(a)...) + s.on("or", labels, known)
	a.Expr = block(a.Expr) + s.on("*", labels, "group_left("+namespaceLabel+") "+
		s.oneNamespace(labels, fmt.Sprintf("group by(%s) %s", s.by(labels+", "+namespaceLabel), block(current))))
}

// locateSubject gives an alert on Kafka the namespace and the pod of a sidecar that reports it.
func (s scope) locateSubject(a *Alert) {
	raisedBy := kindsOf(a)
	if len(raisedBy) == 0 || s.ClusterLabel == namespaceLabel {
		return
	}
	possible := block(a.Expr)
	if a.candidates != "" {
		possible = s.most(subjects[raisedBy[0].Level], a.candidates)
	}
	s.keepNamespace(a, ofSubject, s.series(namespaceOf)+s.on("or", ofSubject, possible))
	a.Routing = append(a.Routing, namespaceLabel)
	a.Summary += podOf(s.samples(conditions+"{%s,"+among(raisedBy...)+"}", subjects[raisedBy[0].Level]+", "+namespaceLabel))
}

// locateExporter gives an alert on a sidecar, or on a job of them, its namespace and pod.
func (s scope) locateExporter(a *Alert) {
	if !slices.Contains(a.Subject, "job") || s.ClusterLabel == namespaceLabel {
		return
	}
	if a.Severity == Critical { // it may have begun under earlier rules, without the label
		s.keepNamespace(a, strings.Join(a.Subject[1:], ","), withNamespace(a.Expr))
	} else {
		a.Expr = withNamespace(a.Expr)
	}
	a.Routing = append(a.Routing, namespaceLabel)
	if slices.Contains(a.Subject, "instance") {
		a.Summary += podOf("printf `up{job=%q,instance=%q}` $labels.job $labels.instance | query")
	}
}

// podOf prints the first pod among some samples. An alert without a namespace runs no query.
func podOf(samples string) string {
	return "{{if $labels." + namespaceLabel + "}}{{with " + samples + " | sortByLabel `pod`}}" +
		"{{with (first .).Labels}}{{if .pod}} (pod {{.namespace}}/{{.pod}}){{end}}{{end}}{{end}}{{end}}"
}
