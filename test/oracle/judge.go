package oracle

import (
	"fmt"
	"math"
	"strings"

	dto "github.com/prometheus/client_model/go"
)

// Judge verifies the scrapes of any number of exporters. Pass each exporter's scrapes in
// order, because counters and durations are compared with the previous scrape.
type Judge struct {
	truth *Truth
	// Without names the metrics that disabled collectors or a coarser granularity omit.
	Without map[string]bool
	// Hidden reports whether the exporters' filters omit a topic or group. An argument that
	// does not apply is empty. With nil, nothing is omitted.
	Hidden func(topic, group string) bool

	histories map[string]*exporterHistory
}

// exporterHistory holds values from the earlier scrapes of one exporter process.
type exporterHistory struct {
	last       *verifier
	counters   map[string]counterSample
	seen       map[ref]*observation
	blocked    map[ref]blockage
	unreadable map[ref]float64 // the committed offset at which readable lag was last 0
	watched    map[ref]*watched
	blocks     map[ref]block
}

// counterSample is a counter's latest value, from the sweep that began at s.
type counterSample struct {
	value float64
	s     moment
}

// observation is the last scrape of one partition.
type observation struct {
	s, e            moment
	sweeps          float64
	first           moment // the start of the first sweep that read the partition
	lso, high       float64
	below, observed float64
	stalled         float64
}

// blockage is a group's latest blocked time, from the sweep that began at s.
type blockage struct {
	s     moment
	value float64
}

// NewJudge returns a judge of scrapes of the cluster that truth describes.
func NewJudge(truth *Truth) *Judge {
	return &Judge{truth: truth, histories: map[string]*exporterHistory{}}
}

// Judge returns a violation for each impossible sample, and for each required sample that
// is missing.
func (j *Judge) Judge(sc Scrape) []Violation {
	l := j.histories[sc.Exporter]
	if l == nil {
		l = &exporterHistory{counters: map[string]counterSample{}, seen: map[ref]*observation{}, unreadable: map[ref]float64{}, blocked: map[ref]blockage{}, watched: map[ref]*watched{}, blocks: map[ref]block{}}
		j.histories[sc.Exporter] = l
	}
	v := &verifier{judge: j, history: l, scrape: sc, s: momentOf(sc.Start), e: momentOf(sc.End)}
	parsed, err := parse(sc.Text)
	if err != nil {
		v.add("", math.NaN(), "valid exposition format", err.Error())
		return v.found
	}
	v.parsed = parsed
	v.sweeps, _ = parsed.sum("lso_exporter_sweeps_total")
	v.linkPreviousSweep()
	v.checkTypes()
	if sc.Period > 0 && sc.At.Sub(sc.End) > 3*sc.Period+tolerance {
		v.expired()
		return v.found
	}
	v.watch()
	for _, s := range parsed.samples {
		v.checkSample(s)
	}
	v.missing()
	v.rememberBlocked()
	l.last = v
	return v.found
}

// linkPreviousSweep sets v.before. A sweep can be scraped repeatedly. The sweep counter is
// compared too, because two sweeps can begin at the same simulated time.
func (v *verifier) linkPreviousSweep() {
	switch last := v.history.last; {
	case last != nil && last.s == v.s && last.sweeps == v.sweeps:
		v.before = last.before
	case last != nil:
		v.before = last
		last.before = nil
	}
}

// checkTypes rejects duplicate series, NaN, negative values and decreasing counters.
func (v *verifier) checkTypes() {
	seen := map[string]bool{}
	for _, s := range v.parsed.samples {
		series := s.String()
		if seen[series] {
			v.wrong(s, "one value", "duplicate series")
		}
		seen[series] = true
		if math.IsNaN(s.value) {
			v.wrong(s, "a number", "value is NaN")
		}
		if s.value < 0 {
			v.wrong(s, "0 or more", "negative value")
		}
		if s.kind == dto.MetricType_COUNTER || s.kind == dto.MetricType_HISTOGRAM {
			before, ok := v.history.counters[series]
			if ok && s.value < before.value && !v.truth().recreated(s.labels["topic"], before.s, v.e) {
				v.wrong(s, fmt.Sprintf("%v or more", before.value), "counter decreased")
			}
			v.history.counters[series] = counterSample{s.value, v.s}
		}
	}
}

// expired checks that a scrape of an expired view has no Kafka metrics.
func (v *verifier) expired() {
	for _, s := range v.parsed.samples {
		if strings.HasPrefix(s.name, "kafka_") {
			v.wrong(s, "nothing: no sweep has ended for three periods", "expired view is exported")
		}
	}
}

// missing checks that all required samples are present.
func (v *verifier) missing() {
	v.missingPartitions()
	v.missingGroups()
}
