package deploy

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// snippet returns the lines after the first of a code block in a numbered list, with an indentation.
func snippet(t *testing.T, page, start, indent string) string {
	t.Helper()
	_, block, found := strings.Cut(string(read(t, "../../docs/guides/"+page)), "```"+strings.ReplaceAll(start, "\n", "\n   "))
	if !found {
		t.Fatalf("%s has no block that begins with %q", page, start)
	}
	block, _, _ = strings.Cut(block, "\n   ```")
	return strings.ReplaceAll(block, "\n   ", "\n"+indent) + "\n"
}

// withRoutes returns a folder with the configuration that the alerting guide leads to. It has further
// routes as the first children of ours, and a text after its receivers.
func withRoutes(t *testing.T, routes, rest string) string {
	t.Helper()
	if _, err := exec.LookPath("amtool"); err != nil {
		t.Skip("not run: amtool is missing; on Debian it is in the package prometheus-alertmanager")
	}
	const children = "\n      routes:"
	shipped, _, _ := strings.Cut(string(read(t, "../../docs/alertmanager.yml")), "\nreceivers:")
	folder := t.TempDir()
	for name, content := range map[string]string{
		"alertmanager.yml":  strings.Replace(shipped, children, children+routes, 1) + string(read(t, "../../deploy/alertmanager/receivers.yml")) + rest,
		"lso-exporter.tmpl": string(read(t, "../../deploy/alertmanager/lso-exporter.tmpl")),
	} {
		if err := os.WriteFile(filepath.Join(folder, name), []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	amtool(t, folder, "check-config alertmanager.yml")
	return folder
}

func amtool(t *testing.T, folder, arguments string) string {
	t.Helper()
	command := exec.Command("amtool", strings.Fields(arguments)...)
	command.Dir = folder
	var complaints strings.Builder
	command.Stderr = &complaints
	output, err := command.Output()
	if err != nil {
		t.Fatalf("amtool %s: %v\n%s%s", arguments, err, output, &complaints)
	}
	return strings.TrimSpace(string(output))
}

const (
	childIndent = "        "
	routesTest  = "config routes test --config.file=alertmanager.yml "
)

// The guide's exceptions route as its commands say, and leave other alerts alone.
func TestExceptionsToTheRoutes(t *testing.T) {
	folder := withRoutes(t,
		snippet(t, "routing.md", "yaml\n# alertmanager.yml: the first child routes of our route", childIndent),
		snippet(t, "routing.md", "yaml\n# alertmanager.yml: a further receiver", "  "))
	receivers := map[string]string{
		routesTest + "alertname=KafkaGroupStopped severity=critical cluster=staging group=billing":       "kafka-tickets",
		routesTest + "alertname=LSOExporterDown severity=critical cluster=staging":                       "kafka-tickets",
		routesTest + "alertname=KafkaTransactionNearTimeout severity=critical cluster=production":        "kafka-pager",
		routesTest + "alertname=KafkaGroupSkippedRecords severity=critical group=billing-eu":             "team-payments,kafka-pager",
		routesTest + "alertname=KafkaGroupLSOLagSeconds severity=warning group=billing":                  "kafka-tickets",
		routesTest + "alertname=SomebodyElsesAlert severity=critical cluster=staging group=billing-pods": "nobody",
	}
	documented := regexp.MustCompile(`\$ amtool (.+)\n(.+)`).FindAllStringSubmatch(snippet(t, "routing.md", "console", ""), -1)
	if len(documented) < 4 {
		t.Fatalf("the guide has only %d commands", len(documented))
	}
	for _, command := range documented {
		receivers[command[1]] = command[2]
	}
	for arguments, want := range receivers {
		if got := amtool(t, folder, arguments); got != want {
			t.Errorf("amtool %s prints %s, want %s", arguments, got, want)
		}
	}
}

func TestRouteByTeam(t *testing.T) {
	_, route, _ := strings.Cut(string(read(t, "../../docs/guides/routing.md")), "# alertmanager.yml: the route of a team")
	route, _, _ = strings.Cut(route, "\n```")
	folder := withRoutes(t, strings.ReplaceAll(route, "\n", "\n"+childIndent), snippet(t, "routing.md", "yaml\n# alertmanager.yml: a further receiver", "  "))
	for labels, want := range map[string]string{
		"alertname=KafkaGroupStopped severity=critical team=payments":      "team-payments,kafka-pager",
		"alertname=KafkaLSOStalled severity=critical team=payments":        "team-payments,kafka-pager",
		"alertname=KafkaGroupLSOLagSeconds severity=warning team=payments": "team-payments,kafka-tickets",
		"alertname=KafkaGroupStopped severity=critical team=search":        "kafka-pager",
		"alertname=KafkaGroupLagHigh severity=critical team=payments":      "nobody", // it is not ours
	} {
		if got := amtool(t, folder, routesTest+labels); got != want {
			t.Errorf("%s goes to %s, want %s", labels, got, want)
		}
	}
}

// amtool ignores mute intervals when it routes, so this shows only that the recipe loads and still pages.
func TestRouteForTheWeekend(t *testing.T) {
	folder := withRoutes(t,
		snippet(t, "planned-work.md", "yaml\n# alertmanager.yml: the route for the weekend", childIndent),
		snippet(t, "planned-work.md", "yaml\n# alertmanager.yml: the weekend", ""))
	if got := amtool(t, folder, routesTest+"alertname=KafkaGroupStopped severity=critical group=billing"); got != "kafka-pager" {
		t.Errorf("the page goes to %s", got)
	}
}
