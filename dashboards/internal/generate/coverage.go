package generate

import (
	"fmt"
	"strings"

	"github.com/grafana/grafana-foundation-sdk/go/stat"
	"github.com/grafana/grafana-foundation-sdk/go/table"
)

const (
	// sweepSuccess is a metric that every configured exporter has from its start.
	sweepSuccess  = "lso_exporter_last_sweep_success"
	reloadSuccess = "lso_exporter_config_last_reload_successful"

	// incompleteFor is how long an exporter may lack a complete sweep. It outlasts a start or a
	// leader election.
	incompleteFor = "2m"
)

// watching selects the running exporters that have lately completed a sweep. The counter has the
// sweeps between two scrapes.
func watching() string {
	const lately = "[" + incompleteFor + "]"
	completed := within("increase", lately)(of("lso_exporter_sweeps_total", `result="complete"`))
	return fmt.Sprintf("(%[1]s and ignoring (result) (%[1]s > 0 or max_over_time(%[1]s%[2]s) > 0 or %[3]s > 0))", of(sweepSuccess), lately, completed)
}

// exporterProblems returns a series for each reason to distrust the other panels. Only the rules
// can tell whether an exporter that has vanished is missed.
func exporterProblems() string {
	incomplete := fmt.Sprintf("%[1]s and %[1]s offset %[2]s unless %[3]s", of(sweepSuccess), incompleteFor, watching())
	// An exporter that was never configured or scraped has no cluster, so it may belong to any.
	unconfigured := of(reloadSuccess) + " == 0 unless on (job, instance) " + of(sweepSuccess, without("cluster"))
	const alerts = `ALERTS{alertname=~"LSOExporter.*", alertstate="firing", cluster=~"$cluster|"}`
	return maxBy("cluster, job, instance, problem", strings.Join([]string{
		labelled(incomplete, "problem", "no complete sweep for "+incompleteFor),
		labelled(unconfigured, "problem", "no valid configuration"),
		copyLabel(alerts, "alertname", "problem"),
	}, "\nor "))
}

// exportersWithProblems has one series per exporter or job. An alert on a whole cluster usually
// repeats their problems, so it counts only without them.
func exportersWithProblems() string {
	subjects := maxBy("cluster, job, instance", exporterProblems())
	return firstOf(byCluster, subjects+" unless on (job) vector(1)", subjects) // vector(1) matches the series without a job
}

// withPod adds each exporter's pod, which is no label of its alerts. A target that is down has only up.
func withPod(problems string) string {
	const byTarget = "job, instance"
	pods := onePer(byTarget, maxBy(byTarget+", pod", of(reloadSuccess)+` or up{job=~".*lso-exporter"}`))
	return firstOf(byTarget, fmt.Sprintf("%s * on (%s) group_left (pod) %s", problems, byTarget, each(pods)), problems)
}

func exporterProblemsTile(width uint32) *stat.PanelBuilder {
	return figure("Exporter problems", "runbooks/exporter-incomplete.md",
		"Running exporters without a complete sweep for "+incompleteFor+", and firing alerts on exporters. Each exporter counts once. Unless this is green, the other tiles can miss an incident. Exporter status lists the problems.",
		width, unitExact, steps(good, from(1, bad)), number(exportersWithProblems(), watching()))
}

func exporterProblemsTable(width uint32) *table.PanelBuilder {
	none := labelled(maxBy(byCluster, watching()), "problem", "none")
	omissions := labelled(maxBy("cluster, job, instance", omitting()), "problem", "detail omitted by a limit")
	return columns("Exporter status", "runbooks/README.md",
		"The problems of each exporter that the tile Exporter problems counts. An exporter that has vanished appears only through its alert, which needs the rules. An exporter that omits detail is listed but not counted: tables and partition graphs can be incomplete.",
		width, tableHeight, "exporter", []column{
			{label: "cluster", title: "cluster", width: 100},
			{value: firstOf("", withPod("("+exporterProblems()+"\nor "+omissions+")"), none)},
			{label: "problem", title: "problem"},
			{label: "job", title: "job"},
			{label: "pod", title: "pod"},
			{label: "instance", title: "exporter"},
		})
}
