package harness

import (
	"fmt"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"time"

	dto "github.com/prometheus/client_model/go"
	"github.com/prometheus/common/expfmt"
	"github.com/prometheus/common/model"

	"github.com/lso-exporter/lso-exporter/test/kit"
)

// Samples are the values of a scrape by series, in PromQL notation with sorted labels.
type Samples map[string]float64

// Series on the exporter itself, as keys of Samples.
const (
	SweepSuccess  = "lso_exporter_last_sweep_success{}"
	TxnLogSuccess = `lso_exporter_collector_success{collector="txnlog"}`
	DeniedErrors  = `lso_exporter_errors_total{kind="unauthorized"}`
)

// Scrape returns the exporter's gauges and counters.
func (s *Site) Scrape() Samples {
	s.T.Helper()
	status, body := Get(s.T, s.URL+"/metrics")
	if status != http.StatusOK {
		s.T.Fatalf("a scrape returned status %d", status)
	}
	parser := expfmt.NewTextParser(model.UTF8Validation)
	families, err := parser.TextToMetricFamilies(strings.NewReader(body))
	if err != nil {
		s.T.Fatalf("a page that cannot be parsed: %v", err)
	}
	values := make(Samples)
	for name, family := range families {
		for _, m := range family.GetMetric() {
			values[series(name, m)] = m.GetGauge().GetValue() + m.GetCounter().GetValue()
		}
	}
	return values
}

func series(name string, m *dto.Metric) string {
	labels := make([]string, len(m.GetLabel()))
	for i, pair := range m.GetLabel() {
		labels[i] = fmt.Sprintf("%s=%q", pair.GetName(), pair.GetValue())
	}
	slices.Sort(labels)
	return name + "{" + strings.Join(labels, ",") + "}"
}

// Await scrapes until want accepts the response, and returns it. want returns a
// description of the mismatch, or "".
func (s *Site) Await(want func(Samples) string) Samples {
	s.T.Helper()
	var p Samples
	kit.Await(s.T, Patience, 2*time.Second, func() string {
		p = s.Scrape()
		return want(p)
	})
	return p
}

// Has returns the condition for Await that a scrape has the given values.
func Has(want Samples) func(Samples) string {
	return func(p Samples) string {
		for name, value := range want {
			if got, ok := p[name]; !ok || got != value {
				return fmt.Sprintf("%s %v (last: %v, there: %v)", name, value, got, ok)
			}
		}
		return ""
	}
}

// DueAlert waits until an alert is due, and returns its next step.
func (s *Site) DueAlert(name, severity string) (step string) {
	s.T.Helper()
	s.Await(func(p Samples) string {
		for series := range p {
			if strings.HasPrefix(series, "kafka_alert_seconds{") && strings.Contains(series, `alertname="`+name+`"`) && strings.Contains(series, `due="true"`) && strings.Contains(series, `severity="`+severity) {
				step = regexp.MustCompile(`next_step="([^"]*)"`).FindStringSubmatch(series)[1]
				return ""
			}
		}
		return name
	})
	return step
}
