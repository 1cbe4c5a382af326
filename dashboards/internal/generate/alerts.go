package generate

import (
	"fmt"
	"strings"

	"github.com/grafana/grafana-foundation-sdk/go/cog"
	"github.com/grafana/grafana-foundation-sdk/go/common"
	"github.com/grafana/grafana-foundation-sdk/go/dashboard"
	"github.com/grafana/grafana-foundation-sdk/go/table"
)

const (
	alertSeconds     = "kafka_alert_seconds"
	conditionSeconds = "kafka_condition_seconds"
	byAlert          = "cluster, id"
	byApplication    = "cluster, application"
)

// wrapped shows a long text in full. Grafana 12.2 renamed the option.
var wrapped = []dashboard.DynamicConfigValue{
	{Id: "custom.cellOptions", Value: map[string]any{"type": "auto", "wrapText": true}},
	{Id: "custom.wrapText", Value: true},
	{Id: "custom.inspect", Value: true},
}

// alertsOf selects the exporters' alerts. That includes the canary, which is never due and never fires.
func alertsOf(matchers ...string) string { return ofCluster(alertSeconds, matchers...) }

// dueAlerts shows each alert with the text of its notification, and each page that no exporter reports.
func dueAlerts() *table.PanelBuilder {
	// A new exporter needs time to find an alert due, while the rules keep it firing.
	due := fmt.Sprintf("(%s or %s)", alertsOf(`due="true"`), among(byAlert, alertsOf(), firingByID()))
	// Like the rules, it prefers the report of an exporter that knows the whole text.
	reports := fmt.Sprintf("(%s or %s) and on (%s) %s", alertsOf(`partial=""`),
		alertsOf()+" unless on ("+byAlert+") "+alertsOf(`partial=""`), byAlert, due)
	rows := maxBy(byAlert+", severity, summary, next_step", onePer(byAlert, firstOf(byAlert, reports, pageRows())))
	criticalFirst := common.NewTableSortByFieldStateBuilder().DisplayName("severity").Desc(false)
	return columns("Due alerts", "guides/handling-a-page.md",
		"The alerts on Kafka that are due, with the text of their notifications, and every page on Kafka that fires. Only the cluster selects them. An empty table means healthy only while all tiles are green.",
		fullWidth, 11, "severity", []column{
			{label: "cluster", title: "cluster", width: 80},
			{label: "id"},
			{value: rows},
			{label: "severity", title: "severity", width: 90, properties: inColours(map[string]string{"critical": bad, "warning": worrying})},
			{value: maxBy(byAlert, due), title: "for", unit: unitSeconds, width: 90},
			{label: "summary", title: "alert", width: 480, properties: wrapped},
			{label: "next_step", title: "next step", properties: wrapped},
		}).SortBy([]cog.Builder[common.TableSortByFieldState]{criticalFirst})
}

// kafkaFault shows what Kafka does not serve, and who waits for that.
func kafkaFault(width uint32) *table.PanelBuilder {
	// rows gives each series a finding, which can refer to the series' reason as $1, and a name from a label.
	rows := func(metric, finding, label string) string {
		series := ofCluster(metric, label+`!=""`)
		return fmt.Sprintf(`label_replace(label_replace(%s, "finding", %q, "reason", "(.*)"), "name", "$1", %q, "(.*)")`, series, finding, label)
	}
	const waiting = "kafka_fault_waiting_info"
	all := strings.Join([]string{
		rows("kafka_fault_missing_broker_info", "broker is down", "broker"), rows("kafka_fault_partitions", "topic: $1", "topic"),
		rows(waiting, "waiting group", "group"), rows(waiting, "waiting producer", "application"),
	}, "\nor ")
	// Only an exporter that reads partitions can say that there is no fault.
	none := labelled(labelled(ofCluster(partitionsRead)+" > 0", "finding", "no fault seen"), "name", "nobody waits for Kafka")
	causesFirst := common.NewTableSortByFieldStateBuilder().DisplayName("finding").Desc(false)
	return columns("Kafka fault", "runbooks/kafka-unavailable.md",
		"Missing brokers, topics with unavailable partitions, and the applications that wait for them. It is empty only if no exporter reads the cluster.",
		width, tableHeight, "finding", []column{
			{label: "cluster", title: "cluster", width: 65},
			{value: maxBy("cluster, finding, name", all+"\nor on (cluster) "+none)},
			{label: "finding", title: "finding", width: 180},
			{label: "name", title: "name"},
		}).SortBy([]cog.Builder[common.TableSortByFieldState]{causesFirst})
}

// timeouts shows the applications whose transactions time out.
func timeouts(width uint32) *table.PanelBuilder {
	counted := "round(" + maxBy(byApplication, "increase("+of("kafka_transactions_completed_total", `result="timed_out"`)+"[$__range])") + ") > 0"
	sinceLast := "min by (" + byApplication + ") (" + ofProducers(conditionSeconds, `condition="timed_out"`) + ")"
	failingFor := maxBy(byApplication, ofProducers(alertSeconds, `alertname="KafkaProducersNotCommitting"`))
	return columns("Transaction timeouts", "runbooks/transaction-timed-out.md",
		"Applications whose transactions the coordinator has aborted by timeout. Any exporter finds repeated timeouts. The count covers the time range."+needsLog,
		width, tableHeight, "timeouts", []column{
			{label: "cluster", title: "cluster", width: 65},
			{label: "application", title: "application"},
			{value: counted, title: "timeouts", unit: unitExact, width: 80},
			{value: sinceLast, title: "since the last", unit: unitSeconds, width: 110},
			{value: failingFor, title: "no commit for", unit: unitSeconds, width: 115},
		})
}
