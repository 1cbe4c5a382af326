package alerting

import (
	"cmp"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"gopkg.in/yaml.v3"

	"github.com/lso-exporter/lso-exporter/internal/testutil/golden"
)

// A route is a node of Alertmanager's routing tree.
type route struct {
	Matchers []string
	GroupBy  []string      `yaml:"group_by"`
	Interval time.Duration `yaml:"group_interval"`
	Routes   []route
}

var routeMatcher = regexp.MustCompile(`^(\w+) (=~?|!=) "(.*)"$`)

func (r route) matches(t *testing.T, labels map[string]string) bool {
	return !slices.ContainsFunc(r.Matchers, func(matcher string) bool {
		m := routeMatcher.FindStringSubmatch(matcher)
		if m == nil {
			t.Fatalf("unsupported matcher %s", matcher)
		}
		switch m[2] {
		case "!=":
			return labels[m[1]] == m[3]
		case "=":
			return labels[m[1]] != m[3]
		}
		return !regexp.MustCompile("^(?:" + m[3] + ")$").MatchString(labels[m[1]])
	})
}

// of returns the route that takes an alert, with the settings that it inherits.
func (r route) of(t *testing.T, labels map[string]string) route {
	for _, child := range r.Routes {
		if child.matches(t, labels) {
			if child.GroupBy == nil {
				child.GroupBy = r.GroupBy
			}
			child.Interval = cmp.Or(child.Interval, r.Interval)
			return child.of(t, labels)
		}
	}
	return r
}

// configuration is the part of Alertmanager's file that names alerts.
type configuration struct {
	Route       route
	Inhibitions []struct {
		Sources []string `yaml:"source_matchers"`
		Targets []string `yaml:"target_matchers"`
	} `yaml:"inhibit_rules"`
}

func exampleRoute(t *testing.T) route { return exampleConfiguration(t).Route }

func exampleConfiguration(t *testing.T) (example configuration) {
	content, err := os.ReadFile("../docs/alertmanager.yml")
	if err != nil {
		t.Fatal(err)
	}
	if err := yaml.Unmarshal(content, &example); err != nil {
		t.Fatal(err)
	}
	return example
}

// ofRecipes are patterns for the alerts that users copy from the manual, and that our routes take. The
// last one is from the manual of 0.13.0.
var ofRecipes = []string{"KafkaLSOStalledOn.+", "KafkaGroupLSOLagOfSidecars", "KafkaGroupBothColoursStopped"}

// alertsIn returns the names of the alerts that some files define.
func alertsIn(t *testing.T, pattern string) (names []string) {
	files, err := filepath.Glob(pattern)
	if err != nil || len(files) == 0 {
		t.Fatalf("no %s: %v", pattern, err)
	}
	for _, file := range files {
		content, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		for _, m := range regexp.MustCompile(`(?m)^[ -]+alert: (\w+)$`).FindAllSubmatch(content, -1) {
			names = append(names, string(m[1]))
		}
	}
	return names
}

// The route lists its alerts, because other teams have alerts with the same prefixes.
func TestTheRouteListsOurAlerts(t *testing.T) {
	const indent, width = "          ", 110
	names := slices.Concat(ofRecipes, alertsIn(t, "../deploy/prometheus/test.rules.yml"))
	for _, a := range allAlerts(t) {
		names = append(names, a.Name)
	}
	slices.Sort(names)
	lines := []string{indent + names[0]}
	for _, name := range slices.Compact(names)[1:] {
		if len(lines[len(lines)-1])+len(name) > width {
			lines = append(lines, indent)
		}
		lines[len(lines)-1] += "|" + name
	}
	matcher := `        - "alertname =~ \"\` + "\n" + strings.Join(lines, "\\\n") + `\""` + "\n"
	golden.CheckSection(t, "../docs/alertmanager.yml", "# names: made by go test ./alerting -update\n", "        # end of names\n", matcher)
}

// The routes also serve the plain rules, the recipes and, during an upgrade, the last release's rules.
func TestTheRouteTakesAllShippedAlerts(t *testing.T) {
	unrouted := []string{"DeadLetters", "TopicNotWritten"} // their recipe says so
	ours := exampleRoute(t).Routes[0]
	for _, files := range []string{"../deploy/prometheus/*.rules.yml", "../test/e2e/alertoracle/testdata/released.rules.yml", "../docs/*/*.md"} {
		for _, name := range alertsIn(t, files) {
			if got := ours.matches(t, map[string]string{"alertname": name}); got == slices.Contains(unrouted, name) {
				t.Errorf("the route takes %s of %s: %t; see ofRecipes", name, files, got)
			}
		}
	}
}

// Our route comes first in a shared Alertmanager, and our inhibitions apply to all its alerts.
func TestOtherTeamsKeepTheirAlerts(t *testing.T) {
	example := exampleConfiguration(t)
	for _, name := range []string{
		"KafkaGroupLagHigh", "KafkaGroupLSOLagHigh", "KafkaGroupStoppedConsuming", "KafkaTransactionErrors", "KafkaProducersSlow",
		"KafkaCoordinatorLoading", "KafkaLSOStuck", "LSOExporterMemoryHigh",
	} {
		labels := map[string]string{"alertname": name, "severity": "critical", "team": "search"}
		if example.Route.Routes[0].matches(t, labels) {
			t.Errorf("the route takes %s", name)
		}
		for _, i := range example.Inhibitions {
			if (route{Matchers: i.Sources}).matches(t, labels) || (route{Matchers: i.Targets}).matches(t, labels) {
				t.Errorf("%s is part of the inhibition %v", name, i)
			}
		}
	}
}

// The page on a stall can come first. The deadline page then waits for its group_interval.
func TestTheDeadlinePageIsSentInTime(t *testing.T) {
	if r := exampleRoute(t).of(t, map[string]string{"alertname": "KafkaTransactionNearTimeout", "severity": "critical"}); r.Interval != time.Minute {
		t.Errorf("it can wait for %v of its last three minutes", r.Interval)
	}
}

// An alert that joins another's notification waits for its group_interval. So each group and
// each application has its own, and only one for all its topics.
func TestNotificationsAreSeparatePerGroupAndApplication(t *testing.T) {
	checked := make(map[string]bool)
	for _, a := range allAlerts(t) {
		labels := slices.Concat(a.Subject, a.Routing)
		owner := "application" // a blocked group belongs to the incident of its blocker
		if !slices.Contains(labels, owner) || (slices.Contains(a.Subject, "group") && a.Name != "KafkaGroupBlockedByTransaction") {
			owner = "group"
		}
		if !slices.Contains(labels, owner) {
			continue
		}
		checked[owner] = true
		got := exampleRoute(t).of(t, map[string]string{"alertname": a.Name, "severity": string(a.Severity)}).GroupBy
		want := []string{"cluster", owner}
		switch a.Name {
		case "KafkaTransactionNearTimeout", "KafkaTransactionUndelivered", "KafkaGroupRetentionImminent", "KafkaGroupCommitsLost", "KafkaGroupSkippedRecords":
			want = []string{"cluster", "alertname", "application", "group"} // it pages again after an acknowledged page
		case "KafkaTransactionTimedOut", "KafkaTransactionsAborting", "KafkaGroupOffsetCommitPending":
			want = []string{"cluster", "application", "group"}
		case "KafkaGroupMayBeStopped":
			want = []string{"cluster", "topic"}
		}
		if !slices.Equal(got, want) {
			t.Errorf("%s is grouped by %s, want %s", a.Name, strings.Join(got, ", "), strings.Join(want, ", "))
		}
	}
	if len(checked) != 2 {
		t.Errorf("only the alerts with these labels were checked: %v", checked)
	}
}

func TestGeneratedGroupsShareATicketOnRetention(t *testing.T) {
	shared, own := []string{"cluster", "alertname"}, []string{"cluster", "group"}
	for group, want := range map[string][]string{
		"cache-7d9f8-x2k4p": shared, "cache-5d9f7c-xzxbz": shared, "cache-5d9f7c-xzxbz.prices": shared, "cache-7f3a": shared, "billing-v1": shared,
		"billing": own, "connect-s3-sink": own, "k8s-search": own,
	} {
		labels := map[string]string{"alertname": "KafkaGroupRetentionNear", "severity": "warning", "group": group}
		if got := exampleRoute(t).of(t, labels).GroupBy; !slices.Equal(got, want) {
			t.Errorf("%s is grouped by %q, want %q", group, got, want)
		}
	}
}

func TestGroupsThatStoppedBeforeTheInstallationShareATicket(t *testing.T) {
	labels := map[string]string{"alertname": "KafkaGroupMayBeStopped", "severity": "warning", "never_seen": "true"}
	if got, want := exampleRoute(t).of(t, labels).GroupBy, []string{"cluster", "alertname"}; !slices.Equal(got, want) {
		t.Errorf("they are grouped by %q, want %q", got, want)
	}
}
