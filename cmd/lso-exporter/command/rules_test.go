package command_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/lso-exporter/lso-exporter/cmd/lso-exporter/cli"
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

// Thresholds and the cluster come from the configuration, like everywhere.
func TestRulesOfAConfiguration(t *testing.T) {
	status, stdout, stderr := harness.Execute(t, "rules", "--format=prometheusrule", "--name=alerts", "--namespace=monitoring", "--label=release=kps",
		"--cluster=payments", "--alerts.stalled=42s", "--alerts.runbooks=https://wiki.example/")
	if status != cli.ExitOK {
		t.Fatalf("status %d: %s", status, stderr)
	}
	for _, want := range []string{
		"\napiVersion: monitoring.coreos.com/v1\nkind: PrometheusRule\nmetadata:\n  name: alerts\n  namespace: monitoring\n  labels:\n    release: kps\nspec:\n  groups:\n",
		`cluster="payments"`, ") > 42 # alerts.stalled\n", "runbook_url: https://wiki.example/lso-stalled.md\n",
	} {
		if !strings.Contains(stdout, want) {
			t.Errorf("no %q in\n%s", want, stdout)
		}
	}
}

func TestRulesDoNotIgnoreThresholdsOfACluster(t *testing.T) {
	file := filepath.Join(t.TempDir(), "clusters.yml")
	if err := os.WriteFile(file, []byte("clusters: [{cluster: test}, {cluster: prod, alerts: {stalled: 42s}}]\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	if status, _, stderr := harness.Execute(t, "rules", "--config.file", file); status != cli.ExitUsage || !strings.Contains(stderr, `cluster "prod" has its own alert thresholds`) {
		t.Errorf("all clusters: status %d, %q", status, stderr)
	}
	if status, stdout, stderr := harness.Execute(t, "rules", "--config.file", file, "--cluster=prod"); status != cli.ExitOK || !strings.Contains(stdout, ") > 42 # alerts.stalled\n") {
		t.Errorf("one cluster: status %d, %q", status, stderr)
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
		"rules --alerts.stalled=0s":                         "command line: invalid --alerts.stalled \"0s\": must be at least 1s\n",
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
			status, _, stderr := harness.Execute(t, append(strings.Fields(command), "--alerts.group-lag="+list)...)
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
