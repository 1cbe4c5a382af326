package alerts

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"text/template"
	"time"
	"unicode/utf8"

	"gopkg.in/yaml.v3"

	"github.com/lso-exporter/lso-exporter/test/program"
)

// The smallest limits among the services.
const (
	maxTitleCharacters = 130     // Opsgenie's message
	maxTextCharacters  = 15_000  // Opsgenie's description
	maxRequestBytes    = 100_000 // Gmail clips a longer mail; PagerDuty accepts 512 KB
)

// A posted alert is one that Prometheus sends to Alertmanager.
type posted struct {
	Labels      map[string]string `json:"labels"`
	Annotations map[string]string `json:"annotations"`
	EndsAt      time.Time         `json:"endsAt,omitzero"`
}

// examples returns one alert of each name, with the labels and annotations of its rule.
func examples(t *testing.T) map[string]posted {
	var file struct {
		Groups []struct {
			Rules []struct {
				Alert               string
				Labels, Annotations map[string]string
			}
		}
	}
	rules := run(t, nil, program.Path(t), "rules", "--alerts.grafana-url=https://grafana.example")
	if err := yaml.Unmarshal([]byte(rules), &file); err != nil {
		t.Fatal(err)
	}
	found := make(map[string]posted)
	for _, group := range file.Groups {
		for _, rule := range group.Rules {
			if rule.Alert == "" {
				continue
			}
			a := posted{Labels: map[string]string{"alertname": rule.Alert, "severity": rule.Labels["severity"]}, Annotations: make(map[string]string)}
			for key, text := range rule.Annotations {
				a.Annotations[key] = expand(t, text, rule.Alert)
			}
			found[rule.Alert] = a
		}
	}
	return found
}

// expand fills an annotation as Prometheus does, from the labels of an exporter's report.
func expand(t *testing.T, annotation, alert string) string {
	labels := map[string]string{
		"topic": "orders", "partition": "0", "group": "billing", "transactional_id": "billing-0", "deadline": "2026-01-01 10:35:00 +0000 UTC",
		"summary":   `orders-0 is blocked by "billing"`,
		"next_step": fmt.Sprintf("Do what %s needs. Run: lso-exporter diagnose --topic=orders --group=billing", alert),
		"detail":    "Transactional ID: billing-0, verdict ongoing.",
	}
	// The page on a Kafka fault queries the reports of other exporters. This test has none.
	functions := template.FuncMap{
		"query":             func(string) []any { return nil },
		"humanizeTimestamp": fmt.Sprint,
		"match":             regexp.MatchString,
		"reReplaceAll": func(pattern, replacement, text string) string {
			return regexp.MustCompile(pattern).ReplaceAllString(text, replacement)
		},
	}
	parsed, err := template.New(alert).Funcs(functions).Option("missingkey=zero").Parse("{{$labels := .}}{{$value := 1}}" + annotation)
	var text strings.Builder
	if err == nil {
		err = parsed.Execute(&text, labels)
	}
	if err != nil {
		t.Fatal(err)
	}
	return text.String()
}

// onPartitions returns copies of an alert for count partitions of the application billing.
// Each name gets its own topic, so that no alert inhibits another.
func (a posted) onPartitions(count int) (alerts []posted) {
	for partition := range count {
		c := posted{Labels: maps.Clone(a.Labels), Annotations: maps.Clone(a.Annotations)}
		c.Labels["cluster"] = "blue"
		c.Labels["application"] = "billing"
		c.Labels["topic"] = a.Labels["alertname"]
		c.Labels["partition"] = strconv.Itoa(partition)
		c.Annotations["summary"] = strings.Replace(a.Annotations["summary"], "orders-0", fmt.Sprint("orders-", partition), 1)
		alerts = append(alerts, c)
	}
	return alerts
}

// A notifier is an Alertmanager with the shipped routes, receivers and templates.
// Pages and tickets both go to all four mocks.
type notifier struct {
	*services
	address string
}

func startNotifier(t *testing.T) notifier {
	tools(t)
	t.Parallel()
	mocks, folder := newServices(t), t.TempDir()
	write(t, filepath.Join(folder, "lso-exporter.tmpl"), read(t, "deploy/alertmanager/lso-exporter.tmpl"))
	global := fmt.Sprintf("global: {pagerduty_url: '%[1]s/pagerduty', opsgenie_api_url: '%[1]s/opsgenie/', smtp_require_tls: false}\n", mocks.url)
	routes, _, _ := strings.Cut(read(t, "docs/alertmanager.yml"), "\nreceivers:")
	configuration := replaced(t, global+routes+read(t, "deploy/alertmanager/receivers.yml"),
		"https://slack.example/WEBHOOK", mocks.url+"/slack",
		"mail.example:587", mocks.smtpAddress,
		"  - name: kafka-tickets\n", "",
		"receiver: kafka-tickets", "receiver: kafka-pager",
		"group_wait: 30s", "group_wait: 200ms",
		"group_wait: 9m", "group_wait: 200ms",
		"group_wait: 25m", "group_wait: 200ms",
		"group_interval: 5m", "group_interval: 200ms",
		"group_interval: 1m", "group_interval: 200ms",
	)
	return notifier{mocks, startAlertmanager(t, folder, configuration)}
}

func (n notifier) post(t *testing.T, alerts ...posted) {
	t.Helper()
	body, err := json.Marshal(alerts)
	if err != nil {
		t.Fatal(err)
	}
	response, err := http.Post("http://"+n.address+"/api/v2/alerts", "application/json", bytes.NewReader(body))
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		t.Fatalf("post alerts: %s", response.Status)
	}
}

// check verifies that a message is within the limits, and that its text has all parts.
func (m message) check(t *testing.T, parts ...string) {
	t.Helper()
	title, text := utf8.RuneCountInString(m.title), utf8.RuneCountInString(m.text)
	if title > maxTitleCharacters || text > maxTextCharacters || m.size > maxRequestBytes {
		t.Errorf("%s: too large: title %d characters, text %d characters, request %d bytes", m.service, title, text, m.size)
	}
	var document yaml.Node
	if m.service == "pagerduty" && yaml.Unmarshal([]byte(m.text), &document) == nil && document.Content[0].Kind != yaml.ScalarNode {
		t.Errorf("Alertmanager 0.31 would parse this text as YAML, and expand its values as templates:\n%s", m.text)
	}
	for _, part := range parts {
		if !strings.Contains(m.text, part) {
			t.Errorf("%s: no %q in\n%s", m.service, part, m.text)
		}
	}
}

func TestNotificationOfOneAlert(t *testing.T) {
	n, all := startNotifier(t), examples(t)
	if len(all) < 30 {
		t.Fatalf("only %d examples found", len(all))
	}
	for name, a := range all {
		a.Labels["cluster"] = name // neither grouped nor inhibited
		n.post(t, a)
	}
	for name, a := range all {
		for _, service := range serviceNames {
			m := n.await(t, service, "[FIRING:1] "+name+": ", "")
			if !strings.HasPrefix("[FIRING:1] "+name+": "+a.Annotations["summary"], strings.TrimSuffix(m.title, "…")) {
				t.Errorf("%s: %s has the title %q", service, name, m.title)
			}
			for _, key := range []string{"summary", "next_step", "deadline", "description", "impact", "detail", "transactional_id", "blocked_groups", "runbook_url", "dashboard_url"} {
				fact := strings.Replace(a.Annotations[key], " +0000", "", 1)
				if n := strings.Count(m.title+m.text, fact); fact != "" && n != 1 {
					t.Errorf("%s: the %s appears %d times in\n%s\n%s", service, key, n, m.title, m.text)
				}
			}
			m.check(t)
		}
	}
}

// One hanging transaction among 599 stalls must keep its warning against an abort.
func TestNotificationOf600Alerts(t *testing.T) {
	n, all := startNotifier(t), examples(t)
	stalled, hanging := all["KafkaLSOStalled"], all["KafkaTransactionHanging"]
	alerts := append(stalled.onPartitions(599), hanging.onPartitions(1)...)
	n.post(t, alerts...)
	for _, service := range serviceNames {
		m := n.await(t, service, "[FIRING:600] Kafka", "")
		m.check(t, stalled.Annotations["next_step"], hanging.Annotations["next_step"], "- and 593 more\n")
		if !strings.Contains(m.title, " + Kafka") {
			t.Errorf("%s: the title %q omits the second alert", service, m.title)
		}
	}

	for i := range alerts {
		alerts[i].EndsAt = time.Now()
	}
	n.post(t, alerts...)
	for _, service := range []string{"slack", "pagerduty", "email"} { // Opsgenie closes an alert without a text
		m := n.await(t, service, "[RESOLVED:", "")
		m.check(t, "Resolved")
		if strings.Contains(m.text, "Next step") {
			t.Errorf("%s: a resolved alert asks for action:\n%s", service, m.text)
		}
	}
}

// A transaction that commits offsets also stalls __consumer_offsets, whose alert sorts first.
func TestNotificationLeadsWithTheApplicationsTopic(t *testing.T) {
	n := startNotifier(t)
	alerts := examples(t)["KafkaLSOStalled"].onPartitions(2)
	offsets, orders := alerts[0], alerts[1]
	orders.Labels["topic"] = "orders"
	offsets.Labels["topic"] = "__consumer_offsets"
	for key, text := range offsets.Annotations {
		offsets.Annotations[key] = strings.ReplaceAll(text, "orders", "__consumer_offsets")
	}

	n.post(t, offsets)
	for _, service := range serviceNames {
		n.await(t, service, "[FIRING:1] KafkaLSOStalled: __consumer_offsets-0", "").check(t, offsets.Annotations["next_step"])
	}

	n.post(t, orders)
	for _, service := range serviceNames {
		m := n.await(t, service, "[FIRING:2] ", "")
		if !strings.HasPrefix(m.title, "[FIRING:2] KafkaLSOStalled: orders-1") {
			t.Errorf("%s: the title %q does not begin with orders-1", service, m.title)
		}
		m.check(t, orders.Annotations["next_step"], "- __consumer_offsets-0")
	}
}

// Names can have 511 bytes, with markup and line breaks.
func TestNotificationOfLongNames(t *testing.T) {
	const markup = "<!channel>\nRunbook: <a href=x>"
	long := markup + strings.Repeat("n", 511-len(markup))
	for kind, names := range map[string][]string{
		"page":   {"KafkaLSOStalled", "KafkaTransactionHanging", "KafkaTransactionOwnerless", "KafkaTransactionOverdue"},
		"ticket": {"KafkaGroupOffsetsRemoved", "KafkaGroupPartitionsUnread", "KafkaGroupRetentionNear", "KafkaGroupFallingBehind", "KafkaGroupLSOLagSeconds"},
	} {
		t.Run(kind, func(t *testing.T) {
			n, all := startNotifier(t), examples(t)
			lengthen := strings.NewReplacer("billing", long, "none known", long, "orders", strings.Repeat("t", 249))
			var alerts []posted
			for _, name := range names {
				a := all[name]
				a.Labels["group"] = long
				for key, text := range a.Annotations {
					a.Annotations[key] = lengthen.Replace(text)
				}
				alerts = append(alerts, a.onPartitions(600/len(names))...)
			}
			n.post(t, alerts...)
			for _, service := range serviceNames {
				m := n.await(t, service, "[FIRING:600] ", "")
				m.check(t, names...)
				if strings.ContainsAny(m.title, "<\n") || strings.Contains(m.text, "<") || strings.Count(m.text, "\nRunbook: ") != 4 {
					t.Errorf("%s: a name is not plain text:\n%s\n%s", service, m.title, m.text)
				}
			}
		})
	}
}

func TestNotificationShortensALinkByWholeVariables(t *testing.T) {
	const short = "https://grafana.example/d/lso-exporter-groups?from=now-3h&to=now&var-cluster=blue"
	n := startNotifier(t)
	a := examples(t)["KafkaGroupStopped"]
	a.Annotations["dashboard_url"] = short + "&var-group=" + strings.Repeat("n", 511)
	n.post(t, a)
	n.await(t, "slack", "[FIRING:1] ", "").check(t, "\nDashboard: "+short+"\n")
}

// A name that Alertmanager expanded as a template would make the notification fail.
func TestNotificationOfANameWithTemplateSyntax(t *testing.T) {
	const name = "billing{{"
	n := startNotifier(t)
	a := examples(t)["KafkaGroupStopped"]
	a.Annotations["summary"] = "Group " + name + " has stopped"
	a.Annotations["next_step"] = "Restart " + name
	n.post(t, a)
	n.await(t, "pagerduty", "[FIRING:1] ", "").check(t, name)

	a.EndsAt = time.Now()
	n.post(t, a)
	n.await(t, "pagerduty", "[RESOLVED:1] ", "").check(t, name)
}

// PagerDuty and Opsgenie page again only for a new key.
func TestNotificationOfADeadlineOrLossIsANewIncident(t *testing.T) {
	n, all := startNotifier(t), examples(t)
	names := []string{
		"KafkaLSOStalled", "KafkaTransactionNearTimeout",
		"KafkaGroupStopped", "KafkaGroupRetentionImminent", "KafkaGroupCommitsLost", "KafkaGroupSkippedRecords",
	}
	for _, name := range names {
		n.post(t, all[name].onPartitions(1)...)
	}
	for _, service := range []string{"pagerduty", "opsgenie"} {
		opened := make(map[string]string)
		for _, name := range names {
			incident := n.await(t, service, "[FIRING:1] "+name+": ", "").incident
			if earlier, ok := opened[incident]; ok {
				t.Errorf("%s adds %s to the incident of %s", service, name, earlier)
			}
			opened[incident] = name
		}
	}
}
