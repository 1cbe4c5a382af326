package command_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/lso-exporter/lso-exporter/cmd/lso-exporter/cli"
	"github.com/lso-exporter/lso-exporter/config"
	"github.com/lso-exporter/lso-exporter/test/harness"
)

// The default rules match the checked-in files.
func TestRules(t *testing.T) {
	want, err := os.ReadFile("../../../deploy/prometheus/lso-exporter.rules.yml")
	if err != nil {
		t.Fatal(err)
	}
	for _, arguments := range []string{"rules", "rules --format=prometheus"} {
		if status, stdout, stderr := harness.Execute(t, strings.Fields(arguments)...); status != cli.ExitOK || stdout != string(want) || stderr != "" {
			t.Errorf("%s: status %d, %q, and %d bytes of rules, want %d", arguments, status, stderr, len(stdout), len(want))
		}
	}
}

// The settings and the cluster come from the configuration, like everywhere.
func TestRulesOfAConfiguration(t *testing.T) {
	status, stdout, stderr := harness.Execute(t, "rules", "--format=prometheusrule", "--name=alerts", "--namespace=monitoring", "--label=release=kps",
		"--cluster=payments", "--alerts.exporter-reload=42s", "--alerts.runbooks=https://wiki.example/")
	if status != cli.ExitOK {
		t.Fatalf("status %d: %s", status, stderr)
	}
	for _, want := range []string{
		"\napiVersion: monitoring.coreos.com/v1\nkind: PrometheusRule\nmetadata:\n  name: alerts\n  namespace: monitoring\n  labels:\n    release: kps\nspec:\n  groups:\n",
		`cluster="payments"`, " for: 42s\n", "runbook_url: https://wiki.example/lso-stalled.md\n",
	} {
		if !strings.Contains(stdout, want) {
			t.Errorf("no %q in\n%s", want, stdout)
		}
	}
}

func configFile(t *testing.T, content string) string {
	t.Helper()
	file := filepath.Join(t.TempDir(), "lso-exporter.yml")
	if err := os.WriteFile(file, []byte(content), 0o600); err != nil {
		t.Fatal(err)
	}
	return file
}

func TestRulesDoNotIgnoreSettingsOfACluster(t *testing.T) {
	file := configFile(t, "clusters: [{cluster: test}, {cluster: prod, alerts: {exporter_reload: 42s}}]")
	if status, _, stderr := harness.Execute(t, "rules", "--config.file", file); status != cli.ExitUsage || !strings.Contains(stderr, `cluster "prod" has its own settings for the rules`) {
		t.Errorf("all clusters: status %d, %q", status, stderr)
	}
	if status, stdout, stderr := harness.Execute(t, "rules", "--config.file", file, "--cluster=prod"); status != cli.ExitOK || !strings.Contains(stdout, " for: 42s\n") {
		t.Errorf("one cluster: status %d, %q", status, stderr)
	}
}

// otherValues returns values of a setting of config.ExporterOnly that differ from its default.
func otherValues(key string) []string {
	switch key {
	case "alerts.group_lag":
		return []string{"audit - 10s", ""}
	case "alerts.only_transactions":
		return []string{"true"}
	case "applications":
		return []string{"[{name: billing, team: payments, groups: billing, page_after: 2m, max_lag: 1m}]"}
	}
	return []string{"90s", "2h"}
}

// A rule file cannot be stale after a change of these settings, and nobody loses one unnoticed.
func TestOnlyExportersHaveThresholdsOnKafka(t *testing.T) {
	_, want, _ := harness.Execute(t, "rules")
	for _, key := range config.ExporterOnly() {
		for _, value := range otherValues(key) {
			written := "'" + value + "'"
			if key == "applications" {
				written = value
			}
			setting := key + ": " + written
			for _, content := range []string{setting, "clusters: [{cluster: a}, {cluster: b, " + setting + "}]"} {
				file := configFile(t, content)
				status, stdout, stderr := harness.Execute(t, "rules", "--config.file", file)
				if status != cli.ExitOK || stdout != want || strings.Count(stderr, file+":1: "+key+" is not in the rules; only exporters apply it") != 1 {
					t.Errorf("%s: status %d, %q, the default rules: %t", content, status, stderr, stdout == want)
				}
			}

			flag := "--" + strings.ReplaceAll(key, "_", "-")
			argument := flag + "=" + value
			if value == "true" {
				argument = flag
			}
			if status, stdout, stderr := harness.Execute(t, "rules", argument); status != cli.ExitUsage || stdout != "" || !strings.Contains(stderr, "move "+flag+" to every exporter") {
				t.Errorf("%s: status %d, %q", argument, status, stderr)
			}
		}
	}
	for _, content := range []string{"sweep: {interval: 2m}", "clusters: [{cluster: a}, {cluster: b, sweep: {interval: 3s}}]", "alerts: {stalled: 600s}"} {
		if status, stdout, stderr := harness.Execute(t, "rules", "--config.file", configFile(t, content)); status != cli.ExitOK || stdout != want || stderr != "" {
			t.Errorf("%s: status %d, %q, the default rules: %t", content, status, stderr, stdout == want)
		}
	}
}

func TestRulesSayThatTheyIgnoreAVariable(t *testing.T) {
	r := harness.Run(t.Context(), []string{"LSO_EXPORTER_ALERTS_STALLED=3m"}, "", "rules")
	if r.Status != cli.ExitOK || !strings.Contains(r.Stderr, "environment: LSO_EXPORTER_ALERTS_STALLED is not in the rules; only exporters apply it") {
		t.Errorf("status %d, %q", r.Status, r.Stderr)
	}
}

func TestRulesErrors(t *testing.T) {
	for arguments, want := range map[string]string{
		"rules --format=json":                               "command line: invalid --format \"json\": must be one of prometheus, prometheusrule\n",
		"rules --namespace=x":                               "command line: --name, --namespace and --label are for a resource; add --format=prometheusrule\n",
		"rules --label=a=b":                                 "command line: --name, --namespace and --label are for a resource; add --format=prometheusrule\n",
		"rules --format=prometheusrule --name=My_Rules":     "command line: invalid --name \"My_Rules\": must be a Kubernetes resource name: lowercase letters, digits, dots and dashes\n",
		"rules --format=prometheusrule --namespace=My.Home": "command line: invalid --namespace \"My.Home\": must be a Kubernetes namespace: lowercase letters, digits and dashes\n",
		"rules --format=prometheusrule --label=team":        "command line: invalid --label \"team\": must be NAME=VALUE\n",
		"rules --alerts.stalled=10m":                        "command line: the rules have no thresholds on Kafka, because exporters decide when those alerts are due; move --alerts.stalled to every exporter and sidecar\n",
	} {
		if status, stdout, stderr := harness.Execute(t, strings.Fields(arguments)...); status != cli.ExitUsage || stdout != "" || stderr != want {
			t.Errorf("%s: status %d, %q, %q; want %q", arguments, status, stdout, stderr, want)
		}
	}
}

func TestWarningAboutAnObjectiveThatNeverApplies(t *testing.T) {
	for list, dead := range map[string]bool{
		".* 100000 10m,pay 1 1m":         true,
		".* 100000 10m,.*-pay 1 1m":      true,
		".+ 100000 10m,.* 1 1m":          true,
		"pay.* 5 5m,payments-.* 1 1m":    true,
		"a 5 5m,b.* 5 5m,a|billing 1 1m": true,
		"pay 1 1m,.* 100000 10m":         false,
		"payments-.* 5 5m,pay.* 1 1m":    false,
		"pay.* 5 5m,pay-.*|ship-.* 1 1m": false,
		"a 5 5m,a|b 1 1m":                false,
	} {
		for _, command := range []string{"rules", "config check --kafka.brokers=kafka:9092"} {
			status, _, stderr := harness.Execute(t, append(strings.Fields(command), "--config.file", configFile(t, "alerts: {group_lag: '"+list+"'}"))...)
			if status != cli.ExitOK || strings.Contains(stderr, ` 1 1m" never applies`) != dead {
				t.Errorf("%s with %s: status %d, %q", command, list, status, stderr)
			}
		}
	}
}

func TestRulesForOneClusterSaySo(t *testing.T) {
	const limit = "cover only the cluster production. Other clusters raise no alert"
	for _, format := range []string{"prometheus", "prometheusrule"} {
		status, stdout, stderr := harness.Execute(t, "rules", "--cluster=production", "--format="+format)
		if status != cli.ExitOK || !strings.HasPrefix(stdout, "# These rules "+limit) || !strings.Contains(stderr, limit) {
			t.Errorf("%s: status %d, %q and %.200q", format, status, stderr, stdout)
		}
	}
}
