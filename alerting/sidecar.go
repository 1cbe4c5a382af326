package alerting

import (
	"fmt"
	"slices"
)

// A target that was never scraped has nothing but its labels, so the rules rely on the names
// that every shipped scrape configuration gives its jobs.
const (
	// ownJobs matches the jobs whose targets are all exporters.
	ownJobs = `job=~".*lso-exporter"`
	// sidecarJob is NAMESPACE/WORKLOAD-lso-exporter.
	sidecarJob  = `"(.+)/.+-lso-exporter"`
	sidecarJobs = "job=~" + sidecarJob
	// namespaceOfJob captures the namespace of a sidecar's job, and nothing of other jobs. The pattern
	// must match all jobs: VictoriaMetrics 1.79 otherwise fills the new label with another label's value.
	namespaceOfJob = `"(.+)/.+-lso-exporter|.*"`
)

const namespaceLabel = "namespace"

// namespace returns the label that records have for a sidecar's namespace. If cluster_label is
// "namespace", the records use a label that no alert has.
func (s scope) namespace() string {
	if s.ClusterLabel == namespaceLabel {
		return "sidecar_namespace"
	}
	return namespaceLabel
}

// locateExporter gives an alert on a sidecar, or on a job of them, its namespace. The summary of an
// alert on one exporter names its pod, which is no label: a new pod at the same address would be a
// new alert.
func (s scope) locateExporter(a *Alert) {
	if slices.Contains(a.Subject, "instance") {
		a.Expr = fmt.Sprintf("topk by(%s) %s", s.by(ofTarget), block("1,\n"+a.Expr))
		if a.Labels == nil {
			a.Labels = make(map[string]string)
		}
		a.Labels["pod"] = ""
		a.Summary += "{{with $labels.pod}} (pod {{with $labels.namespace}}{{.}}/{{end}}{{.}}){{end}}"
	}
	if slices.Contains(a.Subject, "job") && s.ClusterLabel != namespaceLabel {
		a.Expr = "label_replace" + block(fmt.Sprintf(`%s, %q, "$1", "job", %s`, a.Expr, namespaceLabel, namespaceOfJob))
		a.Routing = append(a.Routing, namespaceLabel)
	}
}
