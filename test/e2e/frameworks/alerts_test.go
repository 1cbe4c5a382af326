//go:build linux

package frameworks

import (
	"cmp"
	"fmt"
	"os"
	"slices"
	"time"

	"github.com/prometheus/common/model"
	"gopkg.in/yaml.v3"

	"github.com/lso-exporter/lso-exporter/test/internal/daemon"
	"github.com/lso-exporter/lso-exporter/test/internal/promapi"
	"github.com/lso-exporter/lso-exporter/test/internal/promserver"
)

const evaluationInterval = 15 * time.Second

const prometheusConfig = `global: {scrape_interval: %s, evaluation_interval: %[1]s}
rule_files: [rules.yml]
scrape_configs: [{job_name: lso-exporter, static_configs: [{targets: [%q]}]}]
`

// startMonitoring starts the exporter and Prometheus, and returns Prometheus' address.
func (s *site) startMonitoring(flags ...string) string {
	exporter, prometheus := daemon.FreeAddress(s.t), daemon.FreeAddress(s.t)
	s.write("rules.yml", s.run(s.path("lso-exporter"), "rules"))
	s.start("exporter", s.path("lso-exporter"), append(flags, "--kafka.brokers="+s.bootstrap, "--web.listen-address="+exporter)...)
	command := s.prometheusCommand(prometheus, fmt.Sprintf(prometheusConfig, evaluationInterval, exporter))
	s.start("prometheus", command[0], command[1:]...)
	s.t.Logf("exporter http://%s, Prometheus http://%s, Kafka %s", exporter, prometheus, s.bootstrap)
	return prometheus
}

// prometheusCommand configures a Prometheus in the site's folder, and returns its command.
func (s *site) prometheusCommand(address, config string) []string {
	server := promserver.Server{Dir: s.dir, Address: address, Config: config}
	s.must(server.WriteConfig())
	return server.Command()
}

// firing is an uninterrupted period in which an alert fired.
type firing struct {
	name     string
	subject  string // its group, application or topic
	from, to time.Time
	interval time.Duration // of its rule group
}

// intervals returns the evaluation interval of each alert.
func (s *site) intervals() map[string]time.Duration {
	content, err := os.ReadFile(s.path("rules.yml"))
	s.must(err)
	var file struct {
		Groups []struct {
			Interval time.Duration
			Rules    []struct{ Alert string }
		}
	}
	s.must(yaml.Unmarshal(content, &file))
	intervals := make(map[string]time.Duration)
	for _, g := range file.Groups {
		for _, rule := range g.Rules {
			intervals[rule.Alert] = cmp.Or(g.Interval, evaluationInterval)
		}
	}
	return intervals
}

// firings returns every period in the last hour, in order of their start.
func (s *site) firings(prometheus string) []firing {
	var all []firing
	intervals := s.intervals()
	for _, series := range promapi.Query[model.Matrix](s.t, prometheus, `ALERTS{alertstate="firing"}[1h]`, time.Now()) {
		m := series.Metric
		f := firing{name: string(m["alertname"]), subject: string(cmp.Or(m["group"], m["application"], m["topic"]))}
		f.interval = intervals[f.name]
		for i, sample := range series.Values {
			f.from = sample.Timestamp.Time()
			if i == 0 || f.from.Sub(all[len(all)-1].to) > f.interval*3/2 {
				all = append(all, f)
			}
			all[len(all)-1].to = f.from
		}
	}
	slices.SortStableFunc(all, func(a, b firing) int { return a.from.Compare(b.from) })
	return all
}
