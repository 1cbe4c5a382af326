package generate

import (
	"github.com/grafana/grafana-foundation-sdk/go/cog"
	"github.com/grafana/grafana-foundation-sdk/go/dashboard"
)

// exporterRow shows the health of the exporters.
func exporterRow() row {
	sum := func(by, name string) string { return sumBy(by, rate(of(name))) }
	return row{title: "Exporters", panels: []cog.Builder[dashboard.Panel]{
		figure("Exporters", "runbooks/exporter-down.md",
			"Exporters that Prometheus scrapes.",
			3, unitExact, steps(bad, from(1, good)), "count("+of(sweepSuccess)+")"),
		figure("Incomplete", "runbooks/exporter-incomplete.md",
			"Exporters whose last sweep had collection errors.",
			3, unitExact, steps(good, from(1, worrying)),
			number(of(sweepSuccess)+" == 0", of(sweepSuccess))),
		figure("ACL errors", "runbooks/exporter-unauthorized.md",
			"Authorization errors in the last five minutes.",
			3, unitExact, steps(good, from(0.5, worrying)),
			"sum(increase("+of("lso_exporter_errors_total", `kind="unauthorized"`)+"[5m]))"),
		figure("Invalid configs", "runbooks/exporter-reload-failed.md",
			"Exporters that rejected their latest configuration.",
			3, unitExact, steps(good, from(1, worrying)),
			number(of(reloadSuccess)+" == 0", of(reloadSuccess))),
		figure("Clock skew", "reference/metrics.md",
			"Responses in the last hour with a record timestamp in the future. A producer's or broker's clock is ahead.",
			3, unitExact, steps(good, from(1, attention)), "sum(increase("+of("lso_exporter_clock_skew_total")+"[1h]))"),
		figure("Max partitions", "concepts/sweeps.md",
			"Partitions monitored by the largest exporter.",
			3, unitExact, steps(neutral), "max("+of("lso_exporter_partitions")+")"),
		figure("Max groups", "concepts/sweeps.md",
			"Groups monitored by the largest exporter.",
			3, unitExact, steps(neutral), "max("+of("lso_exporter_groups")+")"),
		figure("Series dropped", "guides/scaling.md",
			"Series that a limit omitted in the last hour, counted again in every sweep.",
			3, unitExact, steps(good, from(1, worrying)), "sum(increase("+of(seriesCut)+"[1h]))"),
		graph("Sweep duration", "concepts/sweeps.md",
			"Time to read the cluster once. Compare it with sweep.interval.",
			halfWidth, unitSeconds,
			overRates(quantile("0.5", byExporter, "lso_exporter_sweep_duration_seconds"), "p50 {{instance}} {{cluster}}"),
			overRates(quantile("0.99", byExporter, "lso_exporter_sweep_duration_seconds"), "p99 {{instance}} {{cluster}}")),
		coloured(graph("Sweeps by result", "runbooks/exporter-incomplete.md",
			"Sweeps per second. A partial sweep lacks some data, a failed one has none, and a skipped one overlapped its predecessor.",
			halfWidth, unitPerSec, overRates(sum("result", "lso_exporter_sweeps_total"), "{{result}}")),
			map[string]string{"/^complete$/": good, "/^partial$/": worrying, "/^failed$/": bad, "/^skipped$/": unknown}),
		graph("Requests to Kafka", "concepts/sweeps.md",
			"Requests per second, by API. Scrapes cause none.",
			halfWidth, unitPerSec, overRates(sum("api", "lso_exporter_requests_total"), "{{api}}")),
		graph("Request latency (p99)", "concepts/sweeps.md",
			"Broker response time, by API.",
			halfWidth, unitSeconds, overRates(quantile("0.99", "api", "lso_exporter_request_duration_seconds"), "{{api}}")),
		graph("Collection errors", "reference/metrics.md",
			"Errors per second, by kind. A failing broker counts once, not per partition.",
			halfWidth, unitPerSec, overRates(sum("kind", "lso_exporter_errors_total"), "{{kind}}")),
		graph("Gap between LSO and HWM reads", "concepts/sweeps.md",
			"The time with LSO below HWM is understated by about this gap divided by the transaction duration.",
			halfWidth, unitSeconds,
			overRates(quantile("0.5", byExporter, "lso_exporter_read_gap_seconds"), "p50 {{instance}} {{cluster}}"),
			overRates(quantile("0.99", byExporter, "lso_exporter_read_gap_seconds"), "p99 {{instance}} {{cluster}}")),
		columns("Collectors", "runbooks/exporter-incomplete.md",
			"Result and duration of each collector in the last sweep.",
			halfWidth, tableHeight, "duration", []column{
				{label: "cluster", title: "cluster", width: 100},
				{label: "instance", title: "exporter"},
				{label: "collector", title: "collector"},
				{value: maxBy(byExporter+", collector", of("lso_exporter_collector_success")), title: "complete", width: 130, properties: yesOrNo},
				{value: maxBy(byExporter+", collector", of("lso_exporter_collector_duration_seconds")), title: "duration", unit: unitSeconds, width: 100},
			}),
		columns("Cluster audit", "reference/audit.md",
			"Settings that weaken exactly-once guarantees. lso-exporter diagnose lists the topics and the fixes."+needsStandalone,
			halfWidth, tableHeight, "result", []column{
				{label: "cluster", title: "cluster", width: 100},
				{value: auditResults()},
				{label: "check", title: "check"},
				{label: "result", title: "result", width: 120, properties: inColours(map[string]string{"good": good, "weak": worrying, "not_checked": unknown})},
				{label: "value", title: "found", width: 120},
			}),
	}}
}

// auditResults returns one result per check. Replicas audit at different times, so they can disagree.
func auditResults() string {
	const audit, byCheck = "kafka_cluster_audit_info", "cluster, check"
	weakFirst := firstOf(byCheck, of(audit, `result="weak"`), of(audit, `result="good"`), of(audit))
	return onePer(byCheck, maxBy(byCheck+", result, value", weakFirst))
}

// yesOrNo shows 1 and 0 as words.
var yesOrNo = []dashboard.DynamicConfigValue{
	{Id: "mappings", Value: []dashboard.ValueMap{{Type: dashboard.MappingTypeValueToText, Options: map[string]dashboard.ValueMappingResult{
		"1": {Text: new("yes"), Color: new(good), Index: new(int32(0))},
		"0": {Text: new("no"), Color: new(bad), Index: new(int32(1))},
	}}}},
	{Id: "custom.cellOptions", Value: map[string]string{"type": "color-text"}},
}
