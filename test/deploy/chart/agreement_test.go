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

func TestSettingsRenderAsTheExporterPrintsThem(t *testing.T) {
	for _, config := range []string{
		`{sweep: {interval: 30s}}`,
		`{cluster_label: kafka, alerts: {grafana_url: "https://example.com/grafana/"}}`,
		`{alerts: {grafana_url: "https://example.com/grafana/d/lso-exporter/overview/"}}`,
		`{alerts: {grafana_url: "https://d/grafana"}}`,
		`{alerts: {keep_firing: 0s, exporter_down: 0, exporter_stale: 45s, ephemeral_groups: ""}}`,
		`{alerts: {exporter_reload: 1d12h, exporter_incomplete: 1.5h, keep_firing: 7m, exporter_stale: 1w, runbooks: "https://wiki/?a&b=/"}}`,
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

// Nobody loses a threshold because it reaches neither the sidecars nor the rules.
func TestThresholdsNeedAnExporter(t *testing.T) {
	const withSidecars, confirmed = `{rules: {enabled: true}, monitor: {sidecars: true}}`, `sidecarsHaveThresholds: true`
	rulesOf := func(values ...string) any {
		return only(t, mustRender(t, standalone, "1.37.3", append([]string{minimal}, values...)...), "PrometheusRule").at("spec")
	}
	want := rulesOf(rulesOnly)
	for key, config := range map[string]string{
		"alerts.stalled":           `alerts: {stalled: 3m}`,
		"alerts.commits":           `alerts: {commits: "${COMMITS}"}`,
		"alerts.group_stopped":     `alerts: {group_stopped: 0}`,
		"applications":             `applications: [{name: billing, groups: billing}]`,
		"alerts.group_lag":         `alerts: {group_lag: []}`,
		"alerts.only_transactions": `alerts: {only_transactions: true}`,
	} {
		config = "config: {" + config + "}"
		for _, release := range []string{rulesOnly, withSidecars} {
			refused(t, key, standalone, []string{minimal, release, config}, []string{key + " would not apply to sidecars", "sidecarsHaveThresholds=true"})
		}
		if !reflect.DeepEqual(rulesOf(withSidecars, config, confirmed), want) {
			t.Errorf("%s changes the rules", key)
		}
	}
	for _, values := range []string{
		`config: {alerts: {stalled: 3m}}`,
		`instances: {a: {config: {alerts: {stalled: 3m}, sweep: {interval: 1m}}}}`,
		`{monitor: {sidecars: true}, config: {alerts: {stalled: 600s, group_lag: ".* 100000 10m", only_transactions: false}}}`,
	} {
		if !reflect.DeepEqual(rulesOf(`rules: {enabled: true}`, values), want) {
			t.Errorf("%s changes the rules", values)
		}
	}
	refused(t, "a setting of the rules in an instance", standalone, []string{minimal, withSidecars, `instances: {a: {config: {alerts: {exporter_down: 1m}}}}`},
		[]string{"instances.a.config.alerts.exporter_down: the rules apply to all instances"})
}

// everyField is an entry of applications. Helm can print its million as 1e+06.
const everyField = `{name: billing, team: payments, groups: "billing-(blue|green)", take_turns: true, transactional_ids: tx-bill-.*, ` +
	`commit_interval: 10s, transaction_duration: 5s, page_after: 2m, max_lag: 1m, max_lag_offsets: 1000000}`

// The exporters of both charts load an entry as it was written.
func TestApplicationsReachTheExporters(t *testing.T) {
	const config = `config: {applications: [` + everyField + `]}`
	loaded := func(config string) any {
		output, err := runExporter(t, "config print", config)
		if err != nil {
			t.Fatalf("%v\n%s", err, output)
		}
		return parseYAML(t, string(output)).at("applications", 0)
	}
	want := loaded(`{kafka: {brokers: "a:1"}, applications: [` + everyField + `]}`)
	for name, files := range map[string]map[string]string{
		"standalone": mustRender(t, standalone, "1.37.3", minimal, config),
		"shards":     mustRender(t, standalone, "1.37.3", minimal, config, `shards: 2`),
		"instance":   mustRender(t, standalone, "1.37.3", minimal, `instances: {a: {`+config+`}}`),
		"sidecar":    mustRender(t, application, "1.37.3", minimalSidecar, library+": {"+config+"}"),
	} {
		if got := loaded(only(t, files, "ConfigMap").text("data", "lso-exporter.yml")); want == nil || !reflect.DeepEqual(got, want) {
			t.Errorf("%s: got %v, want %v", name, got, want)
		}
	}
}

// A team in rules.alertLabels is for the alerts that have none.
func TestAnAlertKeepsItsTeam(t *testing.T) {
	rules := manifests(mustRender(t, standalone, "1.37.3", minimal, `rules: {enabled: true, alertLabels: {team: platform}}`))
	if strings.Contains(rules, "team: platform") || !strings.Contains(rules, "{{if $labels.team}}{{$labels.team}}{{else}}platform{{end}}") {
		t.Error("rules.alertLabels replaces the team of an application")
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
		broker + `}, applications: [` + everyField + `, {name: b, transactional_ids: [b, c], take_turns: false}]`: "",
		broker + `}, applications: [{groups: a}]`:                                                  "name",
		broker + `}, applications: [{name: other, groups: a}]`:                                     "name",
		broker + `}, applications: [{name: a, groups: a}, {name: a, groups: b}]`:                   "name",
		broker + `}, applications: [{name: a}]`:                                                    "matches nothing",
		broker + `}, applications: [{name: a, groups: "*"}]`:                                       "groups",
		broker + `}, applications: [{name: a, groups: a, team: ""}]`:                               "team",
		broker + `}, applications: [{name: a, transactional_ids: a, max_lag: 1m}]`:                 "only to groups",
		broker + `}, applications: [{name: a, groups: a, max_lag_offsets: 0}]`:                     "max_lag_offsets",
		broker + `}, applications: [{name: a, groups: a, page_after: 10s}]`:                        "page_after",
		broker + `}, applications: [{name: a, groups: a, page_after: 2m}], sweep: {interval: 1m}`:  "page_after",
		`clusters: [{cluster: a, ` + broker + `}, applications: [` + everyField + `]}]`:            "",
		`clusters: [{cluster: a, ` + broker + `}, applications: [{name: a, groups: a, taem: b}]}]`: "taem",
		broker + `}, sample_limit: 50k`:                                                            "sample_limit",
		broker + `}, sample_limit: -1`:                                                             "sample_limit",
		broker + `}, scope: {kind: auto}, granularity: compact, sample_limit: 1500000`:             "",
		broker + `}, scope: {pod: a}`:                                                              "scope.pod",
		broker + `}, scope: {kind: assigned}`:                                                      "scope.kind",
		broker + `}, web: {telemetry_path: m}`:                                                     "web.telemetry_path",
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
