package alerts

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/common/model"

	"github.com/lso-exporter/lso-exporter/test/internal/promserver"
	"github.com/lso-exporter/lso-exporter/test/program"
	"github.com/lso-exporter/lso-exporter/test/promtool"
)

// recipe returns the YAML block of the guides to tuning and routing that has a file's name as its first line.
func recipe(t *testing.T, file string) string {
	t.Helper()
	_, rest, found := strings.Cut(read(t, "docs/guides/tuning.md")+read(t, "docs/guides/routing.md"), "```yaml\n# "+file+"\n")
	if !found {
		t.Fatalf("no recipe for %s", file)
	}
	block, _, _ := strings.Cut(rest, "```")
	return block
}

// One dead letter arrives in minute 41, and the last order in minute 40. The exporter is replaced
// in between.
func TestRecipesForTopics(t *testing.T) {
	promtool.Require(t)
	at := func(minute int, name string, topics ...string) promtool.Firing {
		firing := promtool.Firing{At: model.Duration(time.Duration(minute) * time.Minute), Name: name}
		for _, topic := range topics {
			firing.Alerts = append(firing.Alerts, promtool.Alert{Labels: map[string]string{"topic": topic}})
		}
		return firing
	}
	const metric = "kafka_topic_high_watermark_offsets"
	series := map[string]string{
		metric + `{instance="old", topic="orders"}`: "0+5x40 stale",
		metric + `{instance="new", topic="orders"}`: "_x41 200x40",
	}
	for _, topic := range []string{"orders-dlt", "dlq.orders", "dlqueue"} {
		series[metric+`{instance="old", topic="`+topic+`"}`] = "7x40 stale"
		series[metric+`{instance="new", topic="`+topic+`"}`] = "_x41 8x40"
	}
	input := promtool.Input{Rules: [][]byte{[]byte(recipe(t, "topics.rules.yml"))}, Scrape: time.Minute, Evaluation: time.Minute, Series: series}
	if differences := input.Compare(t, []promtool.Firing{
		at(1, "DeadLetters"), at(40, "DeadLetters"), at(41, "DeadLetters", "orders-dlt", "dlq.orders"), at(52, "DeadLetters"),
		at(1, "TopicNotWritten"), at(69, "TopicNotWritten"), at(70, "TopicNotWritten", "orders"),
	}); differences != "" {
		t.Error(differences)
	}
}

// The test alerts take the shipped routes. The alert that the guide mutes for users of the chart does not arrive.
func TestTestAlertsAndAMutedAlert(t *testing.T) {
	tools(t)
	folder, webhook := t.TempDir(), newWebhook(t)
	exporter := start(t, program.Path(t), "demo", "--web.listen-address=127.0.0.1:0").Await(`metrics  http://(\S+)/metrics\n`)[1]
	routing := replaced(t, read(t, "docs/alertmanager.yml"), "group_wait: 30s", "group_wait: 1s", "http://127.0.0.1:9095", webhook.url)
	write(t, filepath.Join(folder, "rules.yml"), replaced(t, read(t, "deploy/prometheus/test.rules.yml"), "for: 30s", "for: 1s")+`
      - {alert: KafkaGroupFallingBehind, expr: vector(1), labels: {topic: a, group: billing-eu}}
      - {alert: KafkaGroupStopped, expr: vector(1), labels: {topic: a, group: billing-eu}}
`)
	_, mute, _ := strings.Cut(recipe(t, "kube-prometheus-stack.yaml"), "additionalAlertRelabelConfigs:")
	configuration := "alerting:\n  alert_relabel_configs:" + strings.ReplaceAll(mute, "\n  ", "\n") + fmt.Sprintf(`
  alertmanagers: [{static_configs: [{targets: [%q]}]}]
global: {scrape_interval: 1s, evaluation_interval: 1s}
rule_files: [rules.yml]
scrape_configs: [{job_name: lso-exporter, honor_labels: true, static_configs: [{targets: [%q]}]}]
`, startAlertmanager(t, folder, routing), exporter)
	promserver.Server{Dir: folder, Config: configuration}.Start(t)

	for _, want := range []struct{ name, topic, receiver string }{
		{"LSOExporterTestPage", "", "/pager"},
		{"LSOExporterTestTicket", "", "/tickets"},
		{"KafkaGroupStopped", "a", "/tickets"},
	} {
		if got := webhook.await(t, want.name, "firing", want.topic); got.receiver != want.receiver {
			t.Errorf("got %+v, want %+v", got, want)
		}
	}
	for _, got := range webhook.received() {
		if got.Labels["alertname"] == "KafkaGroupFallingBehind" {
			t.Errorf("the muted alert has arrived: %+v", got)
		}
	}
}
