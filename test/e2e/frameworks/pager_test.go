//go:build linux

package frameworks

import (
	"cmp"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/lso-exporter/lso-exporter/test/internal/daemon"
)

// notice is a change of an alert that a receiver learned of.
type notice struct {
	at                               time.Duration
	receiver, subject, alert, status string
	annotations                      map[string]string
}

// pager receives Alertmanager's webhooks.
type pager struct {
	*live
	exporters []string // their addresses
	mutex     sync.Mutex
	notices   []notice
	status    map[string]string // by fingerprint
}

func (p *pager) ServeHTTP(_ http.ResponseWriter, r *http.Request) {
	var body struct {
		Receiver string
		Alerts   []struct {
			Status, Fingerprint string
			Labels, Annotations map[string]string
		}
	}
	if err := json.NewDecoder(r.Body).Decode(&body); err != nil {
		p.t.Error(err)
	}
	p.mutex.Lock()
	defer p.mutex.Unlock()
	for _, a := range body.Alerts {
		if p.status[a.Fingerprint] == a.Status {
			continue
		}
		p.status[a.Fingerprint] = a.Status
		subject := cmp.Or(a.Labels["group"], a.Labels["application"], a.Labels["topic"], "cluster")
		n := notice{time.Since(p.began).Round(time.Second), body.Receiver, subject, a.Labels["alertname"], a.Status, a.Annotations}
		p.notices = append(p.notices, n)
		p.t.Logf("%v %s %s %s %s | %s", n.at, n.receiver, n.subject, n.alert, n.status, n.annotations)
	}
}

// received returns the notices so far.
func (p *pager) received() []notice {
	p.mutex.Lock()
	defer p.mutex.Unlock()
	return slices.Clone(p.notices)
}

const liveConfig = `global: {scrape_interval: 30s, evaluation_interval: 30s}
rule_files: [rules.yml]
alerting: {alertmanagers: [{static_configs: [{targets: [%q]}]}]}
scrape_configs: [{job_name: lso-exporter, static_configs: [{targets: [%s]}]}]
`

// monitor runs two exporters, Prometheus and Alertmanager. It replaces the exporters one at a time and
// together, and restarts Prometheus.
func (l *live) monitor() *pager {
	p, prometheus, exporters := l.monitorWith(2)
	prometheus.away(prometheusDown, prometheusDown+0.5)
	for i, exporter := range exporters {
		alone := 19 + minutes(i)
		exporter.away(alone, alone+0.25).away(25, 25.25)
	}
	return p
}

// monitorWith runs some exporters, Prometheus and Alertmanager as they are shipped.
func (l *live) monitorWith(replicas int, flags ...string) (p *pager, prometheus *process, exporters []*process) {
	p = &pager{live: l, status: make(map[string]string)}
	l.write("alertmanager.yml", l.routesTo(p))
	var targets []string
	for i := range replicas {
		address := daemon.FreeAddress(l.t)
		p.exporters = append(p.exporters, address)
		targets = append(targets, strconv.Quote(address))
		command := append([]string{l.path("lso-exporter"), "--kafka.brokers=" + l.bootstrap, "--web.listen-address=" + address}, flags...)
		exporters = append(exporters, l.process(fmt.Sprint("exporter-", i), command...).from(0))
	}
	alertmanager := daemon.FreeAddress(l.t)
	l.write("rules.yml", l.run(l.path("lso-exporter"), "rules"))
	l.process("alertmanager", "prometheus-alertmanager", "--config.file=alertmanager.yml", "--storage.path=notifications",
		"--cluster.listen-address=", "--web.listen-address="+alertmanager).from(0)
	config := fmt.Sprintf(liveConfig, alertmanager, strings.Join(targets, ", "))
	prometheus = l.process("prometheus", l.prometheusCommand(daemon.FreeAddress(l.t), config)...).from(0)
	return p, prometheus, exporters
}

// renderedForSlack makes a receiver also send its notifications as on-call reads them.
const renderedForSlack = `    slack_configs:
      - {api_url: %q, title: '{{ template "lso-exporter.title" . }}', text: '{{ template "lso-exporter.text" . }}'}
`

// routesTo returns the shipped routes with a pager as their webhook. The test's log gets each rendered text.
func (l *live) routesTo(p *pager) string {
	webhook := httptest.NewServer(p)
	l.t.Cleanup(webhook.Close)
	slack := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		var message struct {
			Attachments []struct{ Title, Text string }
		}
		if err := json.NewDecoder(r.Body).Decode(&message); err != nil {
			l.t.Error(err)
		}
		for _, a := range message.Attachments {
			l.t.Logf("%s\n%s", a.Title, a.Text)
		}
	}))
	l.t.Cleanup(slack.Close)
	routes, err := os.ReadFile("../../../docs/alertmanager.yml")
	l.must(err)
	templates, err := filepath.Abs("../../../deploy/alertmanager/lso-exporter.tmpl")
	l.must(err)
	const webhooks = "    webhook_configs:"
	replacer := strings.NewReplacer("http://127.0.0.1:9095", webhook.URL, webhooks, fmt.Sprintf(renderedForSlack, slack.URL)+webhooks)
	return replacer.Replace(string(routes)) + fmt.Sprintf("templates: [%q]\n", templates)
}
