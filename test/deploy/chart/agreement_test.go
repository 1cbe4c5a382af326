package chart

import (
	"fmt"
	"os/exec"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
)

func runExporter(t *testing.T, command, config string) ([]byte, error) {
	t.Helper()
	file := writeFile(t, filepath.Join(t.TempDir(), "lso-exporter.yml"), config)
	return exec.Command(exporterBinary(), append(strings.Fields(command), "--config.file", file)...).CombinedOutput()
}

const rulesOnly = `{exporter: {enabled: false}, rules: {enabled: true}}`

func TestThresholdsRenderAsTheExporterPrintsThem(t *testing.T) {
	for _, config := range []string{
		`{sweep: {interval: 30s}, alerts: {stalled: 5m}}`,
		`{cluster_label: kafka, alerts: {grafana_url: "https://example.com/grafana/"}}`,
		`{alerts: {grafana_url: "https://example.com/grafana/d/lso-exporter/overview/"}}`,
		`{alerts: {grafana_url: "https://d/grafana"}}`,
		`{alerts: {keep_firing: 0s, overdue: 0s, group_stopped: 0, exporter_down: 0s, group_lag_for: 1s, group_lag: [], ephemeral_groups: ""}}`,
		`{alerts: {group_seen: 3w, commits: 1d12h, stalled: 1.5h, group_blocked: 45s, keep_firing: 7m, exporter_stale: 1w, runbooks: "https://wiki/?a&b=/"}}`,
		`{alerts: {group_lag: ['app-\d{1,3} 100 90s', 'a"b - 60m', 'skip - -', '.* 5000000 -'], ephemeral_groups: ['tmp\..*', b]}}`,
		`{alerts: {group_lag: ['a$ 10 -', '.* 100000 10m'], group_lag_for: 2m, pending_commit: 1h, producers_failing: 1m}}`,
		`{alerts: {group_lag: 'app-\d{1,3} 100 5m, .* 1 1h30m'}}`,
		`{alerts: {group_lag: ['billing.* 10 1m', '.*-eu - 1h']}}`,
		`{alerts: {group_lag: ['billing 10 1m', '.* - -']}}`,
		`{alerts: {group_lag: ['.* 10 1m'], only_transactions: true}}`,
	} {
		want, err := runExporter(t, "rules", config)
		if err != nil {
			t.Fatalf("%v\n%s", err, want)
		}
		got := only(t, mustRender(t, standalone, "1.37.3", rulesOnly, "config: "+config), "PrometheusRule").at("spec", "groups")
		if !reflect.DeepEqual(got, parseYAML(t, string(want)).at("groups")) {
			t.Errorf("%s: the chart's rules differ from lso-exporter rules", config)
		}
	}
}

func TestHelmRefusesWhatTheExporterRefuses(t *testing.T) {
	const broker = `kafka: {brokers: "a:1"`
	for config, key := range map[string]string{ // an empty key for valid ones
		`clusters: [{cluster: a, ` + broker + `}}, {cluster: b, kafka: {bootstrap_server: "b:1"}}]`: "",
		`clusters: [{cluster: a, kafka: {brokers: a}}]`:                                             "kafka.brokers",
		`clusters: [{cluster: a, ` + broker + `, colour: red}}]`:                                    "colour",
		`clusters: [{` + broker + `}}]`:                                                             "name",
		broker + `}, clusters: [{cluster: a, ` + broker + `}}]`:                                     "entries",
		`kafka: {brokers: [kafka]}`:                                                                 "kafka.brokers",
		`kafka: {brokers: "a:1,b:70000"}`:                                                           "kafka.brokers",
		`kafka: {brokers: "a:1, A:1"}`:                                                              "kafka.brokers",
		`kafka: {brokers: ["SASL_SSL://a:1"]}`:                                                      "kafka.tls.enabled",
		`kafka: {brokers: "SASL_PLAINTEXT://a:1"}`:                                                  "kafka.sasl.mechanism",
		broker + `, tls: {server_name: a}}`:                                                         "kafka.tls.enabled",
		broker + `, tls: {enabled: true, cert_file: a}}`:                                            "kafka.tls.key_file",
		broker + `, sasl: {mechanism: plain, username: a}}`:                                         "kafka.sasl.password",
		broker + `, sasl: {username: a}}`:                                                           "kafka.sasl.username",
		broker + `, sasl: {mechanism: awsiam}}`:                                                     "kafka.sasl.aws.credentials",
		broker + `, request_timeout: 8s}`:                                                           "kafka.request_timeout",
		broker + `}, topics: {include: "*"}`:                                                        "topics.include",
		broker + `}, groups: {exclude: "(?!a)"}`:                                                    "groups.exclude",
		broker + `}, groups: {include: ""}`:                                                         "groups.include",
		broker + `}, sweep: {interval: 1ms}`:                                                        "sweep.interval",
		broker + `}, sweep: {timeout: 1m}`:                                                          "sweep.timeout",
		broker + `}, alerts: {group_lag: [a 1]}`:                                                    "alerts.group_lag",
		broker + `}, scope: {kind: auto}, granularity: topic`:                                       "granularity",
		broker + `}, alerts: {grafana_url: "https://g/?orgId=1"}`:                                   "alerts.grafana_url",
		broker + `}, sample_limit: 50k`:                                                             "sample_limit",
		broker + `}, sample_limit: -1`:                                                              "sample_limit",
		broker + `}, scope: {kind: auto}, granularity: compact, sample_limit: 1500000`:              "",
		broker + `}, scope: {pod: a}`:                                                               "scope.pod",
		broker + `}, scope: {kind: assigned}`:                                                       "scope.kind",
		broker + `}, web: {telemetry_path: m}`:                                                      "web.telemetry_path",
		`kafka: {bootstrap_servers: "SSL://a:1, [::1]:2", tls: {enabled: "Yes"}}, topics: {include: [a, b]}, log: {level: WARNING}, audit: {interval: 1d}`: "",
	} {
		config = "{" + config + "}"
		if output, err := runExporter(t, "config check", config); (err == nil) != (key == "") || !strings.Contains(string(output), key) {
			t.Errorf("%s: the exporter says %s", config, output)
		}
		_, err := render(t, application, "1.37.3", library+`: {config: {scope: {kind: all, host: ""}}}`, library+": {config: "+config+"}")
		if (err == nil) != (key == "") || !strings.Contains(fmt.Sprint(err), key) {
			t.Errorf("%s: Helm says %v", config, err)
		}
	}
}
