package generate

import (
	"fmt"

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

// dueAlerts shows each alert with the text of its notification.
func dueAlerts() *table.PanelBuilder {
	// A new exporter needs time to find an alert due, while the rules keep it firing.
	firing := of(alertSeconds) + ` and on (cluster, alertname, group, topic, partition, application) ALERTS{alertstate="firing"}`
	due := fmt.Sprintf("(%s or %s)", of(alertSeconds, `due="true"`), firing)
	// Like the rules, it prefers the report of an exporter that knows the whole text.
	reports := fmt.Sprintf("(%s or %s) and on (%s) %s", of(alertSeconds, `partial=""`),
		of(alertSeconds)+" unless on ("+byAlert+") "+of(alertSeconds, `partial=""`), byAlert, due)
	rows := maxBy(byAlert+", severity, summary, next_step", fmt.Sprintf("topk by (%s) (1, %s)", byAlert, reports))
	criticalFirst := common.NewTableSortByFieldStateBuilder().DisplayName("severity").Desc(false)
	return columns("Due alerts", "guides/handling-a-page.md",
		"The alerts on Kafka that are due, with the text of their notifications. An empty table means healthy only while Data age is green.",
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

// timeouts shows the applications whose transactions time out.
func timeouts(width uint32) *table.PanelBuilder {
	counted := "round(" + maxBy(byApplication, "increase("+of("kafka_transactions_completed_total", `result="timed_out"`)+"[$__range])") + ") > 0"
	sinceLast := "min by (" + byApplication + ") (" + of(conditionSeconds, `condition="timed_out"`) + ")"
	failingFor := maxBy(byApplication, of(alertSeconds, `alertname="KafkaProducersNotCommitting"`))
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
