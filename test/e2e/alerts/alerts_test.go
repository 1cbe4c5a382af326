package alerts

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/test/internal/promserver"
	"github.com/lso-exporter/lso-exporter/test/kit"
	"github.com/lso-exporter/lso-exporter/test/program"
)

// A site runs the demo, Prometheus and Alertmanager.
type site struct {
	exporter, prometheus string // addresses
	crowd                string // the address of a Prometheus with several exporters
	native               string // the address of a Prometheus with native histograms
	brokers              []string
	webhook              *webhook
}

// tools skips the test if it is not enabled or a tool is missing.
func tools(t *testing.T) {
	t.Helper()
	if os.Getenv("LSO_PROMETHEUS") == "" {
		t.Skip("LSO_PROMETHEUS is not set")
	}
	for _, tool := range []string{"prometheus", "prometheus-alertmanager", "promtool"} {
		if _, err := exec.LookPath(tool); err != nil {
			t.Skipf("%s is not here; Debian's packages are prometheus and prometheus-alertmanager", tool)
		}
	}
}

// run runs a program to completion and returns its output.
func run(t *testing.T, stdin io.Reader, name string, arguments ...string) string {
	t.Helper()
	command := exec.Command(name, arguments...)
	command.Stdin = stdin
	output, err := command.CombinedOutput()
	if err != nil {
		t.Fatalf("%s: %v\n%s", filepath.Base(name), err, output)
	}
	return string(output)
}

// read returns a file of the repository.
func read(t *testing.T, file string) string {
	t.Helper()
	content, err := os.ReadFile(filepath.Join("../../..", file))
	if err != nil {
		t.Fatal(err)
	}
	return string(content)
}

func write(t *testing.T, file, content string) {
	t.Helper()
	if err := os.WriteFile(file, []byte(content), 0o600); err != nil {
		t.Fatal(err)
	}
}

// quick are the settings of an exporter whose thresholds are short enough for the demo workload. A hanging
// transaction is confirmed before it counts as a stall, so its own alert fires first.
var quick = []string{
	"--cluster=demo", "--sweep.interval=1s", "--groups.still-after=15s", "--transactions.look-up-after=5s",
	"--alerts.stalled=12s", "--alerts.group-blocked=14s",
}

// serve starts an exporter, and returns its address.
func serve(t *testing.T, brokers []string, flags ...string) string {
	t.Helper()
	return start(t, program.Path(t), append([]string{"serve", "--kafka.brokers=" + strings.Join(brokers, ","), "--web.listen-address=127.0.0.1:0"}, flags...)...).Address()
}

// begin starts the demo's workload, an exporter, Prometheus and Alertmanager.
func begin(t *testing.T) *site {
	t.Helper()
	s := &site{webhook: newWebhook(t)}
	demo := start(t, program.Path(t), "demo", "--web.listen-address=127.0.0.1:0")
	s.brokers = strings.Split(demo.Await(`brokers  (\S+)\n`)[1], ",")
	s.exporter = serve(t, s.brokers, quick...)
	s.monitor(t, "group_wait: 30s", "group_wait: 1s", "group_interval: 5m", "group_interval: 1s", "group_interval: 1m", "group_interval: 1s")
	s.crowd = s.startCrowd(t, t.TempDir(), program.Path(t))
	s.native = s.startNative(t)
	return s
}

// monitor starts Prometheus, which evaluates the rules every second, and Alertmanager with the example
// configuration after some replacements.
func (s *site) monitor(t *testing.T, replacements ...string) {
	t.Helper()
	folder := t.TempDir()
	rules := filepath.Join(folder, "rules.yml")
	// A tenth of the keep-firing time is longer than the evaluation interval.
	generated := run(t, nil, program.Path(t), "rules", "--alerts.keep-firing=20s", "--alerts.exporter-stale=30s")
	write(t, rules, replaced(t, generated, "    interval: 1m\n", "", "    interval: 2m\n", ""))
	routing := replaced(t, read(t, "docs/alertmanager.yml"), append(replacements, "http://127.0.0.1:9095", s.webhook.url)...)
	alertmanager := startAlertmanager(t, folder, routing)

	configuration := fmt.Sprintf(`
global: {scrape_interval: 1s, evaluation_interval: 1s}
rule_files: [%q]
alerting: {alertmanagers: [{static_configs: [{targets: [%q]}]}]}
scrape_configs: [{job_name: lso-exporter, honor_labels: true, static_configs: [{targets: [%q]}]}]
`, rules, alertmanager, s.exporter)
	s.prometheus = promserver.Server{Dir: folder, Config: configuration}.Start(t)
}

// startAlertmanager writes a configuration into a folder, and returns Alertmanager's address.
func startAlertmanager(t *testing.T, folder, configuration string) string {
	t.Helper()
	file := filepath.Join(folder, "alertmanager.yml")
	write(t, file, configuration)
	alertmanager := start(t, "prometheus-alertmanager", "--config.file="+file, "--storage.path="+filepath.Join(folder, "alertmanager"),
		"--web.listen-address=127.0.0.1:0", "--cluster.listen-address=")
	return alertmanager.Address()
}

// replaced replaces substrings, which must exist.
func replaced(t *testing.T, text string, pairs ...string) string {
	t.Helper()
	for i := 0; i < len(pairs); i += 2 {
		if !strings.Contains(text, pairs[i]) {
			t.Fatalf("no %q in\n%s", pairs[i], text)
		}
		text = strings.ReplaceAll(text, pairs[i], pairs[i+1])
	}
	return text
}

// get fetches a URL.
func get(t *testing.T, url string) []byte {
	t.Helper()
	response, err := http.Get(url)
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	if err != nil || response.StatusCode != http.StatusOK {
		t.Fatalf("%s: %s, %v\n%s", url, response.Status, err, body)
	}
	return body
}

// rulesAreHealthy checks that Prometheus evaluated every rule. It returns the
// names of the firing alerts, with their topics.
func (s *site) rulesAreHealthy(t *testing.T) (firing []string) {
	t.Helper()
	var reply struct {
		Data struct {
			Groups []struct {
				Rules []struct {
					Name, Health, LastError string
					Alerts                  []struct {
						State  string
						Labels map[string]string
					}
				}
			}
		}
	}
	if err := json.Unmarshal(get(t, "http://"+s.prometheus+"/api/v1/rules"), &reply); err != nil {
		t.Fatal(err)
	}
	rules := 0
	for _, g := range reply.Data.Groups {
		for _, r := range g.Rules {
			rules++
			if r.Health == "err" {
				t.Errorf("rule %s is %s: %s", r.Name, r.Health, r.LastError)
			}
			for _, a := range r.Alerts {
				if a.State == "firing" {
					firing = append(firing, r.Name+" "+a.Labels["topic"])
				}
			}
		}
	}
	if rules < 15 {
		t.Errorf("Prometheus has %d rules", rules)
	}
	return firing
}

// abort ends a partition's open transaction like kafka-transactions.sh abort:
// it writes a transaction marker for the producer.
func (s *site) abort(t *testing.T, topic string, partition int32) {
	t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	defer cancel()
	client, err := kgo.NewClient(kgo.SeedBrokers(s.brokers...))
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	describe := kmsg.NewPtrDescribeProducersRequest()
	describe.Topics = []kmsg.DescribeProducersRequestTopic{{Topic: topic, Partitions: []int32{partition}}}
	described, err := describe.RequestWith(ctx, client)
	if err != nil {
		t.Fatal(err)
	}
	for _, producer := range described.Topics[0].Partitions[0].ActiveProducers {
		if producer.CurrentTxnStartOffset < 0 {
			continue
		}
		marker := kmsg.NewWriteTxnMarkersRequestMarker()
		marker.ProducerID, marker.ProducerEpoch = producer.ProducerID, int16(producer.ProducerEpoch)
		marker.CoordinatorEpoch = max(producer.CoordinatorEpoch, 0)
		marker.Topics = []kmsg.WriteTxnMarkersRequestMarkerTopic{{Topic: topic, Partitions: []int32{partition}}}
		request := kmsg.NewPtrWriteTxnMarkersRequest()
		request.Markers = append(request.Markers, marker)
		if _, err := request.RequestWith(ctx, client); err != nil {
			t.Fatal(err)
		}
		return
	}
	t.Fatalf("no transaction is open in %s-%d", topic, partition)
}

// Each demo incident reaches its receiver once, names the cluster and the
// transaction, and resolves. The dashboard shows it too.
func TestAlertsArrive(t *testing.T) {
	tools(t)
	begun := time.Now()
	s := begin(t)

	hanging := s.webhook.await(t, "KafkaTransactionHanging", "firing", "ledger")
	stalled := s.webhook.await(t, "KafkaLSOStalled", "firing", "shipments")
	held := time.Now()
	for _, c := range []struct {
		alert                        alert
		topic, id, verdict, receiver string
	}{
		{hanging, "ledger", "ledger-import", "hanging", "/pager"},
		{stalled, "shipments", "carrier-sync", "ongoing", "/pager"},
	} {
		got := fmt.Sprintln(c.alert.Labels["cluster"], c.alert.Labels["topic"], c.alert.Labels["partition"],
			c.alert.Annotations["transactional_id"], c.alert.Annotations["verdict"], c.alert.receiver)
		if want := fmt.Sprintln("demo", c.topic, "0", c.id, c.verdict, c.receiver); got != want {
			t.Errorf("got %swant %s", got, want)
		}
		if _, err := os.Stat("../../../docs/runbooks/" + filepath.Base(c.alert.Annotations["runbook_url"])); err != nil {
			t.Errorf("the link to the runbook leads nowhere: %v", err)
		}
	}
	// The first notification of a hang has its outcome, and the command that repairs it.
	if text := hanging.Annotations; !strings.Contains(text["description"], "Outcome: committed") || !strings.Contains(text["next_step"], "lso-exporter repair") {
		t.Errorf("the page on the hang says %v", text)
	}

	if lint := run(t, bytes.NewReader(get(t, "http://"+s.exporter+"/metrics")), "promtool", "check", "metrics"); lint != "" {
		t.Errorf("promtool check metrics says\n%s", lint)
	}

	// Alerts for consequences fire, but their route holds them back.
	heldBack := []string{"KafkaGroupBlockedByTransaction shipments", "KafkaGroupBlockedByTransaction ledger"}
	kit.Await(t, patience, 200*time.Millisecond, func() string {
		firing := strings.Join(s.rulesAreHealthy(t), "\n")
		for _, name := range heldBack {
			if !strings.Contains(firing, name) {
				return fmt.Sprintf("%s does not fire; these do:\n%s", name, firing)
			}
		}
		return ""
	})

	t.Run("autoscalers", func(t *testing.T) { s.autoscalersSeeTheBacklog(t, held) })

	s.abort(t, "ledger", 0)
	s.webhook.await(t, "KafkaTransactionHanging", "resolved", "ledger")
	s.webhook.await(t, "KafkaLSOStalled", "resolved", "shipments") // its timeout is over
	alerts := s.webhook.received()
	for _, a := range alerts {
		for _, name := range heldBack {
			if name == a.Labels["alertname"]+" "+a.Labels["topic"] && a.Status == "firing" {
				t.Errorf("%s arrived, although what causes it did", name)
			}
		}
		if strings.HasPrefix(a.Labels["alertname"], "LSOExporter") || a.is("KafkaLSOStalled", "firing", "ledger") {
			t.Errorf("%s arrived: %v", a.Labels["alertname"], a.Annotations)
		}
	}
	t.Logf("from start to resolution in %v", time.Since(begun).Round(time.Second))
	t.Run("dashboard", func(t *testing.T) { s.dashboardHasData(t, begun, held) })
}
