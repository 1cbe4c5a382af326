package kubernetes

import (
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/common/expfmt"
	"github.com/prometheus/common/model"

	"github.com/lso-exporter/lso-exporter/test/internal/daemon"
	"github.com/lso-exporter/lso-exporter/test/internal/promapi"
	"github.com/lso-exporter/lso-exporter/test/internal/promserver"
)

const rulesAddress = "127.0.0.1:9090"

// startServer runs a program with a configuration file until the test ends.
func startServer(t *testing.T, dir, binary string, arguments ...string) {
	command := exec.CommandContext(t.Context(), binary, append(arguments, "--log.level=error")...)
	command.Dir = dir
	daemon.Start(t, command)
}

// startPrometheus starts two servers, because neither packaged one does both jobs.
// conda-forge's has kubernetes_sd, and forwards its samples to Debian's, which has
// keep_firing_for and evaluates rules.yml. jobs and alerting continue their configurations.
func startPrometheus(t *testing.T, dir, jobs, alerting string) {
	const global = "global: {scrape_interval: 5s, evaluation_interval: 5s}\n"
	scraping := strings.NewReplacer("rule_files:", "# rule_files:", "- role: pod", "- {role: pod, kubeconfig_file: "+os.Getenv("KUBECONFIG")+"}").
		Replace(readFile(t, repository+"/deploy/prometheus/kubernetes.yml") + jobs)
	forwarding := "remote_write: [{url: 'http://" + rulesAddress + "/api/v1/write', queue_config: {batch_send_deadline: 500ms, max_shards: 1}}]\n"
	promserver.Server{
		Dir: dir, Config: global + "rule_files: [rules.yml]\n" + alerting, Address: rulesAddress,
		Flags: []string{"--web.enable-remote-write-receiver", "--web.enable-lifecycle"},
	}.Start(t)
	promserver.Server{
		Dir: t.TempDir(), Config: global + scraping + forwarding, Address: "127.0.0.1:9091",
		Binary: filepath.Join(os.Getenv(toolsVariable), "prometheus"),
	}.Start(t)
}

func succeeds(response *http.Response, err error) bool {
	return err == nil && response.Body.Close() == nil && response.StatusCode == http.StatusOK
}

// query returns the values of an instant query, by their labels.
func query(t *testing.T, format string, arguments ...any) map[string]float64 {
	t.Helper()
	values := make(map[string]float64)
	for _, sample := range promapi.Query[model.Vector](t, rulesAddress, fmt.Sprintf(format, arguments...), time.Now()) {
		values[sample.Metric.String()] = float64(sample.Value)
	}
	return values
}

type alert struct {
	Labels, Annotations map[string]string
	State               string
	ActiveAt            time.Time
}

// firing returns the alert of a name and topic, or the zero alert if it does not fire.
func firing(t *testing.T, name, topic string) alert {
	t.Helper()
	return firingWith(t, name, "topic", topic)
}

// firingWith is firing for any label. It returns the oldest of several alerts, because a pod that
// ends in a transaction stalls a further partition.
func firingWith(t *testing.T, name, label, value string) (oldest alert) {
	t.Helper()
	for _, a := range promapi.Get[struct{ Alerts []alert }](t, rulesAddress, "alerts", nil).Alerts {
		matches := a.State == "firing" && a.Labels["alertname"] == name && a.Labels[label] == value
		if matches && (oldest.State == "" || a.ActiveAt.Before(oldest.ActiveAt)) {
			oldest = a
		}
	}
	return oldest
}

// scrapeTotals returns one metric of an exporter, by group and topic.
func scrapeTotals(t *testing.T, address, metric string) map[string]float64 {
	t.Helper()
	response, err := http.Get("http://" + address + "/metrics")
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	parser := expfmt.NewTextParser(model.UTF8Validation)
	families, err := parser.TextToMetricFamilies(response.Body)
	if err != nil {
		t.Fatal(err)
	}
	values := make(map[string]float64)
	for _, m := range families[metric].GetMetric() {
		labels := make(model.Metric)
		for _, l := range m.GetLabel() {
			if l.GetName() == "group" || l.GetName() == "topic" {
				labels[model.LabelName(l.GetName())] = model.LabelValue(l.GetValue())
			}
		}
		values[labels.String()] = m.GetGauge().GetValue()
	}
	return values
}
