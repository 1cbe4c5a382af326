package alerting

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	dto "github.com/prometheus/client_model/go"

	"github.com/lso-exporter/lso-exporter/judge"
	"github.com/lso-exporter/lso-exporter/judge/alert"
	"github.com/lso-exporter/lso-exporter/judge/condition"
	"github.com/lso-exporter/lso-exporter/judge/forecast"
	"github.com/lso-exporter/lso-exporter/judge/handover"
	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/metrics"
)

// usualScrape is the interval of sweeps and scrapes in a scenario.
const usualScrape = 15 * time.Second

// present reports whether something exists at a minute.
type present func(minute float64) bool

func always(float64) bool { return true }
func never(float64) bool  { return false }

// between is present from the first minute up to, but excluding, the second.
func between(from, to float64) present { return func(m float64) bool { return m >= from && m < to } }

func from(minute float64) present { return func(m float64) bool { return m >= minute } }

func (p present) not() present { return func(m float64) bool { return !p(m) } }

// A cluster is what exporters report. The rules decide nothing about Kafka, so its alerts are given.
// Package alertoracle tests the exporter and the rules together.
type cluster struct {
	name string
	// partitions is how many an exporter reads.
	partitions int
	reports    []report
	limits     []knownLimit
	ended      []endedHang
	extra      []extra
}

// A report is an alert that an exporter has.
type report struct {
	kind *condition.Kind
	condition.Subject
	// from and to are the minutes in which the problem lasts.
	from, to float64
	// dueAfter is in minutes, or undecided.
	dueAfter  float64
	episode   string
	unlearned handover.Key
	// pause is the key of the limit on its group's pause.
	pause handover.Key
	// dated means that Kafka gives the problem's age. Otherwise each exporter counts from its start.
	dated bool
	// cause is the transaction behind it. Its title changes in each minute if it is ticking.
	cause           condition.Cause
	writes, ticking bool
	blocked         []string
	// team and application are those of a declaration. application applies to a report without a transaction.
	team, application string
	// command replaces the usual one.
	command string
}

// undecided is the dueAfter of an alert that an exporter cannot make due.
const undecided = -1

// knownLimit is a limit that an exporter has learned, or was given.
type knownLimit struct {
	key handover.Key
	handover.Limit
}

// endedHang is a result that an exporter has for ten minutes.
type endedHang struct {
	lag.EndedHang
	from float64
}

// extra is any further series of a cluster.
type extra struct {
	metric string
	labels []string
	value  float64
	when   present // nil for always
}

// An exporter is one process that watches a cluster. The series of its alerts are the real ones.
type exporter struct {
	of       *cluster
	instance string
	// workload is the NAMESPACE/NAME of a sidecar, whose instance is also its pod's name.
	workload string
	// targetLabels are further labels of its target. A series' own label wins, as with honor_labels.
	targetLabels map[string]string
	// up is when the exporter can be scraped (nil: always). frozen is when it
	// repeats its last values (nil: never).
	up, frozen present
	// removed means that Prometheus has no such target while it is not up.
	removed bool
	// listed, unless nil, is when Prometheus has the target.
	listed present
	// starts are the minutes at which it restarts and loses its state.
	starts []float64
	// sweeps and startTime mean that it exports the counter of its sweeps, and the start time of its process.
	sweeps, startTime bool
	// without lists the prefixes of metrics that it does not export.
	without []string
	// labelLimit means that its scrape job drops the series that have an alert's text.
	labelLimit bool
	// incomplete is when its sweeps have collection errors of the given kind.
	incomplete present
	kind       string
	// sweepless means that the first sweep never completes.
	sweepless bool
	// misread is when the last configuration it loaded is invalid (nil: never).
	misread present
	// selectsNo is the section of its configuration that selects nothing.
	selectsNo string
	// shard holds the labels of its shard, which it reports while sharded.
	shard   []string
	sharded present

	started float64
	errors  float64
}

// A world holds the series that Prometheus scrapes in a scenario.
type world struct {
	ticks  int
	series map[string][]float64 // NaN where there is no sample
}

// watch scrapes exporters at an interval, for the given number of minutes.
func watch(exporters []*exporter, minutes int, interval time.Duration) *world {
	w := &world{ticks: int(time.Duration(minutes)*time.Minute/interval) + 1, series: make(map[string][]float64)}
	for _, e := range exporters {
		e.started, e.errors = math.NaN(), 0
		var scrape map[string]float64
		for tick := range w.ticks {
			m := float64(tick) * interval.Minutes()
			up := e.up == nil || e.up(m)
			if slices.Contains(e.starts, m) || (up && math.IsNaN(e.started)) {
				e.started, e.errors = m, 0
			}
			if scrape == nil || e.frozen == nil || !e.frozen(m) {
				scrape = e.scrape(m)
			}
			if up || (!e.removed && (e.listed == nil || e.listed(m))) {
				w.set(tick, "up{"+labels(e.target())+"}", boolean(up))
			}
			if !up {
				continue
			}
			for series, value := range scrape {
				w.set(tick, series, value)
			}
		}
	}
	return w
}

func boolean(b bool) float64 {
	if b {
		return 1
	}
	return 0
}

func (w *world) set(tick int, series string, value float64) {
	values := w.series[series]
	if values == nil {
		values = make([]float64, w.ticks)
		for i := range values {
			values[i] = math.NaN()
		}
		w.series[series] = values
	}
	values[tick] = value
}

func labels(l map[string]string) string {
	var pairs []string
	for _, name := range slices.Sorted(maps.Keys(l)) {
		pairs = append(pairs, name+"="+strconv.Quote(l[name]))
	}
	return strings.Join(pairs, ",")
}

// target returns the target labels that Prometheus adds.
func (e *exporter) target() map[string]string {
	if namespace, _, sidecar := strings.Cut(e.workload, "/"); sidecar {
		return map[string]string{"job": e.workload + "-lso-exporter", "instance": e.instance, "namespace": namespace, "pod": e.instance}
	}
	return map[string]string{"job": "lso-exporter", "instance": e.instance}
}

// scrape returns the scrape response after a sweep.
func (e *exporter) scrape(m float64) map[string]float64 {
	scrape := make(map[string]float64)
	add := func(value float64, name string, pairs ...string) {
		for _, prefix := range e.without {
			if strings.HasPrefix(name, prefix) {
				return
			}
		}
		l := e.target()
		maps.Copy(l, e.targetLabels)
		if e.of.name != "" && name != reloadSuccessful && name != processStart { // those are of the process
			l["cluster"] = e.of.name
		}
		for i := 0; i < len(pairs); i += 2 {
			l[pairs[i]] = pairs[i+1]
		}
		scrape[name+"{"+labels(l)+"}"] = value
	}
	complete := (e.incomplete == nil || !e.incomplete(m)) && !e.sweepless
	if !complete {
		e.errors++
	}
	add(boolean(complete), "lso_exporter_last_sweep_success")
	if e.sweeps {
		add(1+(m-e.started)/usualScrape.Minutes(), sweepsTotal, "result", "complete")
	}
	if e.startTime {
		add(e.started*60, processStart)
	}
	if e.sharded != nil && e.sharded(m) {
		add(1, shardInfo, e.shard...)
	}
	if e.selectsNo != "" {
		add(1, selectionEmpty, "selection", e.selectsNo)
	}
	if !e.sweepless {
		add(10, "lso_exporter_sweep_interval_seconds") // an extra replaces it
	}
	for _, x := range e.of.extra {
		if x.when == nil || x.when(m) {
			add(x.value, x.metric, x.labels...)
		}
	}
	if !e.sweepless {
		add(float64(e.of.partitions), partitionsRead)
		add(m*60, "lso_exporter_last_sweep_timestamp_seconds")
	}
	kind := e.kind
	if kind == "" {
		kind = "unreachable"
	}
	add(e.errors, "lso_exporter_errors_total", "kind", kind)
	add(boolean(e.misread == nil || !e.misread(m)), reloadSuccessful)
	add(boolean(!e.sweepless && (complete || e.of.partitions > 0)), alertsCurrent, "shard", e.shardIndex(), "lso_canary", "true")
	for _, family := range e.gather(m) {
		for _, sample := range family.Metric {
			var pairs []string
			for _, l := range sample.Label {
				pairs = append(pairs, l.GetName(), l.GetValue())
			}
			if e.labelLimit && family.GetName() == "kafka_alert_seconds" && !slices.Contains(pairs, alert.CanaryID) {
				continue
			}
			if family.GetName() == "kafka_alert_seconds" {
				pairs = append(pairs, "shard", e.shardIndex())
			}
			add(sample.Gauge.GetValue(), family.GetName(), pairs...)
		}
	}
	return scrape
}

func (e *exporter) shardIndex() string {
	if e.shard == nil {
		return ""
	}
	return e.shard[1]
}

// gather returns the metrics of the exporter's alerts and limits.
func (e *exporter) gather(m float64) []*dto.MetricFamily {
	conditions, alerts := &condition.Set{Handover: handover.Memory{Limits: make(map[handover.Key]handover.Limit)}, Forecasts: &forecast.Set{}}, &alert.Set{Current: true}
	for _, l := range e.of.limits {
		conditions.Handover.Limits[l.key] = l.Limit
	}
	for _, r := range e.of.reports {
		if m >= r.from && m < r.to {
			alerts.All = append(alerts.All, r.alert(m, e.started))
		}
	}
	view := &lag.View{}
	for _, h := range e.of.ended {
		if between(h.from, h.from+10)(m) {
			view.EndedHangs = append(view.EndedHangs, h.EndedHang)
		}
	}
	if len(alerts.All)+len(conditions.Handover.Limits)+len(view.EndedHangs) == 0 {
		return withoutAlerts()
	}
	return alertFamilies(view, conditions, alerts)
}

// withoutAlerts is the result of gather for most scrapes.
var withoutAlerts = sync.OnceValue(func() []*dto.MetricFamily {
	return alertFamilies(&lag.View{}, &condition.Set{Forecasts: &forecast.Set{}}, &alert.Set{Current: true})
})

func alertFamilies(view *lag.View, conditions *condition.Set, alerts *alert.Set) []*dto.MetricFamily {
	exposition := metrics.NewExposition(metrics.Options{Now: func() time.Time { return time.Time{} }})
	exposition.Publish(judge.Result{View: view, Conditions: conditions, Alerts: alerts})
	families, _, _ := exposition.Gather()
	return slices.DeleteFunc(families, func(f *dto.MetricFamily) bool { return !strings.HasPrefix(f.GetName(), "kafka_alert_") })
}

// alert returns a report in a minute, from an exporter that started at another.
func (r report) alert(m, started float64) alert.Alert {
	a := alert.Alert{
		Key: alert.Key{Name: r.kind.Alert, Subject: r.Subject}, Kind: r.kind, State: alert.Pending,
		For: minutes(m - r.from), DueAfter: minutes(r.dueAfter), Episode: r.episode, Team: r.team,
		Text: alert.Text{Title: "The title", Step: "The step.", Command: cmp.Or(r.command, "the command"), Detail: "The detail."},
	}
	if r.application != "" {
		a.Subject.Application = r.application
	}
	if !r.dated && started > r.from {
		a.For = minutes(m - started)
	}
	a.Handover = handover.Request{Unlearned: r.unlearned, Pause: handover.Pause{Key: r.pause, For: a.For}}
	switch {
	case r.dueAfter == undecided:
		a.State, a.DueAfter = alert.Undecided, condition.Never
	case a.For >= a.DueAfter:
		a.State = alert.Due
	}
	if r.ticking {
		a.Title += fmt.Sprint(" of minute ", int(m))
	}
	if isLag(r.kind) {
		a.Objective = ".* 100000 10m"
	}
	if r.kind.OfTransaction {
		a.Transaction = &alert.Transaction{Cause: r.cause, Partial: r.cause.Verdict == lag.Unknown, Writes: r.writes, Blocked: r.blocked}
		if r.Group == "" {
			a.Transaction.LastStable = r.episode
		}
	}
	return a
}

func minutes(n float64) time.Duration { return time.Duration(n * float64(time.Minute)) }

// check validates the series against the catalogue. Series that no exporter
// emits prove nothing about the rules.
func (w *world) check(t *testing.T) {
	t.Helper()
	declared := make(map[string][]string)
	for _, m := range metrics.Catalogue() {
		declared[m.Name] = m.Labels
	}
	strangers := make(map[string]bool)
	for series := range w.series {
		name, rest, _ := strings.Cut(series, "{")
		if name == "up" || name == processStart {
			continue
		}
		want, ok := declared[name]
		if !ok {
			strangers[name] = true
			continue
		}
		var got []string
		for _, m := range labelName.FindAllStringSubmatch(quoted.ReplaceAllString("{"+rest, ""), -1) {
			if !slices.Contains([]string{"cluster", "job", "instance", "namespace", "pod", "team"}, m[1]) {
				got = append(got, m[1])
			}
		}
		slices.Sort(got)
		if sorted := slices.Sorted(slices.Values(want)); !slices.Equal(got, sorted) {
			t.Errorf("%s has the labels %v in a story, want %v", name, got, sorted)
		}
	}
	if len(strangers) > 0 {
		t.Errorf("not in the catalogue: %v", slices.Sorted(maps.Keys(strangers)))
	}
}

// labelName matches the labels of a series, and quoted their values.
var (
	labelName = regexp.MustCompile(`[{,]([a-z_]+)=`)
	quoted    = regexp.MustCompile(`"(?:[^"\\]|\\.)*"`)
)
