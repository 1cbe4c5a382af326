package oracle

import (
	"bytes"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/prometheus/common/expfmt"
	"github.com/prometheus/common/model"

	dto "github.com/prometheus/client_model/go"
)

// Scrape is one scrape of one exporter.
type Scrape struct {
	// Exporter identifies an exporter process. Use a new name after a restart, which resets
	// the counters.
	Exporter string
	// Start and End enclose the sweep whose view was rendered. A wider interval is safe, but
	// finds fewer errors.
	Start, End time.Time
	// At is the time of the scrape, and Period is the sweep interval. A view must not be
	// exported more than three periods after its sweep ended.
	At     time.Time
	Period time.Duration
	// Text is the body, in the text exposition format.
	Text []byte
	// Lost says which responses of the sweep a test withheld.
	Lost Lost
	// Objective is the one by which the exporter has judged the sweep, if it measures any.
	Objective Objective
}

// Lost names the samples that a scrape may lack because responses were withheld. Samples
// that are present are still checked.
type Lost struct{ Offsets, Groups bool }

// sample is one value of one series.
type sample struct {
	name   string
	labels map[string]string
	value  float64
	kind   dto.MetricType
}

// String is the series as Prometheus writes it.
func (s sample) String() string {
	keys := make([]string, 0, len(s.labels))
	for k := range s.labels {
		keys = append(keys, k)
	}
	slices.Sort(keys)
	parts := make([]string, 0, len(keys))
	for _, k := range keys {
		parts = append(parts, k+"="+strconv.Quote(s.labels[k]))
	}
	return s.name + "{" + strings.Join(parts, ",") + "}"
}

// ref holds the labels that join samples of different metrics.
type ref struct {
	group, topic, partition string
}

// parsedScrape holds a scrape's samples, indexed by metric name and ref.
type parsedScrape struct {
	samples []sample
	byName  map[string]map[ref]sample
}

// get returns the value of the named metric for r.
func (p *parsedScrape) get(name string, r ref) (float64, bool) {
	s, ok := p.byName[name][r]
	return s.value, ok
}

// sum adds the samples of a metric up.
func (p *parsedScrape) sum(name string) (sum float64, found bool) {
	for _, s := range p.samples {
		if s.name == name {
			sum, found = sum+s.value, true
		}
	}
	return sum, found
}

func parse(text []byte) (*parsedScrape, error) {
	parser := expfmt.NewTextParser(model.UTF8Validation)
	families, err := parser.TextToMetricFamilies(bytes.NewReader(text))
	if err != nil {
		return nil, fmt.Errorf("parse the scrape: %w", err)
	}
	names := make([]string, 0, len(families))
	for name := range families {
		names = append(names, name)
	}
	slices.Sort(names)
	p := &parsedScrape{byName: map[string]map[ref]sample{}}
	for _, name := range names {
		p.byName[name] = map[ref]sample{}
		for _, m := range families[name].GetMetric() {
			s := sample{name: name, labels: map[string]string{}, kind: families[name].GetType(), value: valueOf(m)}
			for _, l := range m.GetLabel() {
				s.labels[l.GetName()] = l.GetValue()
			}
			p.samples = append(p.samples, s)
			p.byName[name][ref{s.labels["group"], s.labels["topic"], s.labels["partition"]}] = s
		}
	}
	return p, nil
}

// valueOf returns a metric's value, or the count of a histogram or summary.
func valueOf(m *dto.Metric) float64 {
	switch {
	case m.Gauge != nil:
		return m.Gauge.GetValue()
	case m.Counter != nil:
		return m.Counter.GetValue()
	case m.Untyped != nil:
		return m.Untyped.GetValue()
	case m.Histogram != nil:
		if math.IsNaN(m.Histogram.GetSampleSum()) {
			return math.NaN()
		}
		return float64(m.Histogram.GetSampleCount())
	case m.Summary != nil:
		return float64(m.Summary.GetSampleCount())
	}
	return math.NaN()
}

// Violation is an impossible or missing sample.
type Violation struct {
	// Series is the metric name with its labels.
	Series string
	// Value is the exported value, or NaN if the sample is missing.
	Value float64
	// Allowed describes the possible values.
	Allowed string
	// From and To enclose the sweep.
	From, To time.Time
	// Rule describes the failed check.
	Rule string
}

// String is the violation in one line.
func (v Violation) String() string {
	shown := strconv.FormatFloat(v.Value, 'f', -1, 64)
	if math.IsNaN(v.Value) {
		shown = "nothing"
	}
	return fmt.Sprintf("%s: %s is %s in [%s, %s], want %s", v.Rule, v.Series, shown,
		v.From.UTC().Format("15:04:05.000000"), v.To.UTC().Format("15:04:05.000000"), v.Allowed)
}
