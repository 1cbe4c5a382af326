//go:build linux

package frameworks

import (
	"cmp"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"slices"
	"strings"
	"sync"
	"time"
)

// notice is a change of an alert that a receiver learned of.
type notice struct {
	at                               time.Duration
	receiver, subject, alert, status string
}

// pager receives Alertmanager's webhooks.
type pager struct {
	*live
	mutex   sync.Mutex
	notices []notice
	status  map[string]string // by fingerprint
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
		n := notice{time.Since(p.began).Round(time.Second), body.Receiver, subject, a.Labels["alertname"], a.Status}
		p.notices = append(p.notices, n)
		p.t.Logf("%v %s %s %s %s | %s", n.at, n.receiver, n.subject, n.alert, n.status, a.Annotations)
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
scrape_configs: [{job_name: lso-exporter, static_configs: [{targets: [%q, %q]}]}]
`

// monitor runs two exporters, Prometheus and Alertmanager as they are shipped. It replaces the
// exporters one at a time and together, and restarts Prometheus.
func (l *live) monitor() *pager {
	p := &pager{live: l, status: make(map[string]string)}
	receiver := httptest.NewServer(p)
	l.t.Cleanup(receiver.Close)
	routes, err := os.ReadFile("../../../docs/alertmanager.yml")
	l.must(err)
	l.write("alertmanager.yml", strings.ReplaceAll(string(routes), "http://127.0.0.1:9095", receiver.URL))
	alertmanager, exporters := l.freeAddress(), []string{l.freeAddress(), l.freeAddress()}
	l.write("rules.yml", l.run(l.path("lso-exporter"), "rules"))
	l.write("prometheus.yml", fmt.Sprintf(liveConfig, alertmanager, exporters[0], exporters[1]))
	l.process("alertmanager", "prometheus-alertmanager", "--config.file=alertmanager.yml", "--storage.path=notifications",
		"--cluster.listen-address=", "--web.listen-address="+alertmanager).from(0)
	l.process("prometheus", "prometheus", "--config.file=prometheus.yml", "--storage.tsdb.path=tsdb",
		"--web.listen-address="+l.freeAddress()).from(0).away(prometheusDown, prometheusDown+0.5)
	for i, address := range exporters {
		alone := 19 + minutes(i)
		l.process(fmt.Sprint("exporter-", i), l.path("lso-exporter"), "--kafka.brokers="+l.bootstrap,
			"--web.listen-address="+address).from(0).away(alone, alone+0.25).away(25, 25.25)
	}
	return p
}
