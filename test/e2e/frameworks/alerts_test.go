//go:build linux

package frameworks

import (
	"cmp"
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"time"

	"github.com/prometheus/common/model"
)

const evaluationInterval = 15 * time.Second

const prometheusConfig = `global: {scrape_interval: %s, evaluation_interval: %[1]s}
rule_files: [rules.yml]
scrape_configs: [{job_name: lso-exporter, static_configs: [{targets: [%q]}]}]
`

// startMonitoring starts the exporter and Prometheus, and returns Prometheus' address.
func (s *site) startMonitoring(flags ...string) string {
	exporter, prometheus := s.freeAddress(), s.freeAddress()
	s.write("rules.yml", s.run(s.path("lso-exporter"), append([]string{"rules"}, flags...)...))
	s.write("prometheus.yml", fmt.Sprintf(prometheusConfig, evaluationInterval, exporter))
	s.start("exporter", s.path("lso-exporter"), append(flags, "--kafka.brokers="+s.bootstrap, "--web.listen-address="+exporter)...)
	s.start("prometheus", "prometheus", "--config.file=prometheus.yml", "--storage.tsdb.path=tsdb", "--web.listen-address="+prometheus)
	s.t.Logf("exporter http://%s, Prometheus http://%s, Kafka %s", exporter, prometheus, s.bootstrap)
	return prometheus
}

// firing is an uninterrupted period in which an alert fired.
type firing struct {
	name     string
	subject  string // its group, application or topic
	from, to time.Time
}

// firings returns every period in the last hour, in order of their start.
func (s *site) firings(prometheus string) []firing {
	resp, err := http.Get("http://" + prometheus + "/api/v1/query?query=" + url.QueryEscape(`ALERTS{alertstate="firing"}[1h]`))
	s.must(err)
	defer resp.Body.Close()
	var body struct{ Data struct{ Result model.Matrix } }
	s.must(json.NewDecoder(resp.Body).Decode(&body))
	var all []firing
	for _, series := range body.Data.Result {
		m := series.Metric
		for i, sample := range series.Values {
			at := sample.Timestamp.Time()
			if i == 0 || at.Sub(all[len(all)-1].to) > evaluationInterval*3/2 {
				all = append(all, firing{name: string(m["alertname"]), subject: string(cmp.Or(m["group"], m["application"], m["topic"])), from: at})
			}
			all[len(all)-1].to = at
		}
	}
	slices.SortStableFunc(all, func(a, b firing) int { return a.from.Compare(b.from) })
	return all
}
