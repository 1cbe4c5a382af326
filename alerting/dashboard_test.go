package alerting

import (
	"os"
	"strings"
	"testing"
	"time"

	"github.com/lso-exporter/lso-exporter/test/promtool"
)

func TestEveryAlertHasADashboard(t *testing.T) {
	for _, a := range allAlerts(t) {
		if _, err := os.Stat("../dashboards/" + dashboardOf(&a) + ".json"); err != nil {
			t.Errorf("%s: %v", a.Name, err)
		}
		if link, has := a.Annotations()["dashboard_url"]; has {
			t.Errorf("%s links to %s without alerts.grafana_url", a.Name, link)
		}
	}
}

func TestLinksFromADashboardsAddress(t *testing.T) {
	settings := defaults(t)
	for _, base := range []string{"https://example.com", "http://example.com:3000/grafana", "https://d/grafana", "https://example.com/prod/grafana"} {
		for _, path := range []string{"", "/", "/d/lso-exporter", "/d/lso-exporter/", "/d/a1B2/overview", "/d/a1B2/overview/"} {
			settings.GrafanaURL = base + path
			if want := base + "/d/lso-exporter-groups?"; !strings.Contains(string(PrometheusRules(All("", settings))), want) {
				t.Errorf("%s: no link to %s", settings.GrafanaURL, want)
			}
		}
	}
}

// Prometheus expands each link for a series with the given labels.
func TestDashboardLinks(t *testing.T) {
	type labels = map[string]string
	cases := map[string]struct {
		labels         labels
		uid, variables string
	}{
		"KafkaGroupStopped": {
			labels{"kafka": "eu/1", "cluster": "other", "group": "a&b c+ü#", "topic": "orders"},
			"lso-exporter-groups", "&var-kafka=eu%2F1&var-group=a%26b+c%2B%C3%BC%23&var-topic=orders",
		},
		"KafkaLSOStalled":           {labels{"topic": "orders", "partition": "0"}, "lso-exporter", "&var-topic=orders&var-partition=0"},
		"KafkaTransactionsAborting": {labels{"kafka": "eu", "application": "billing"}, "lso-exporter-transactions", "&var-kafka=eu"},
		"LSOExporterDown":           {labels{}, "lso-exporter-health", ""},
	}
	for _, base := range []string{"https://example.com/grafana", "https://example.com/grafana/"} {
		settings := defaults(t)
		settings.ClusterLabel, settings.GrafanaURL = "kafka", base
		links := make(map[string]string)
		for _, g := range All("", settings) {
			for _, a := range g.Alerts {
				links[a.Name] = a.DashboardURL
			}
		}
		group, series := Group{Name: "links"}, make(map[string]string)
		var expected []promtool.Firing
		for name, c := range cases {
			c.labels["severity"] = string(Warning)
			var pairs []string
			for label, value := range c.labels {
				pairs = append(pairs, label+"="+quote(value))
			}
			series[name+"{"+strings.Join(pairs, ",")+"}"] = "1"
			group.Alerts = append(group.Alerts, Alert{Name: name, Severity: Warning, Expr: name, DashboardURL: links[name]})
			want := "https://example.com/grafana/d/" + c.uid + "?from=now-3h&to=now" + c.variables
			expected = append(expected, promtool.Firing{Name: name, Alerts: []promtool.Alert{{Labels: c.labels, Annotations: labels{"dashboard_url": want}}}})
		}
		input := promtool.Input{Rules: [][]byte{PrometheusRules([]Group{group})}, Scrape: time.Minute, Evaluation: time.Minute, Series: series}
		if differences := input.Compare(t, expected); differences != "" {
			t.Errorf("%s: %s", base, differences)
		}
	}
}
