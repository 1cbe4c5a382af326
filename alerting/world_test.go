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
	"testing"
	"time"

	"github.com/lso-exporter/lso-exporter/internal/judge/condition"
	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/metrics"
)

// ticksPerMinute is the sweep and scrape rate in a scenario.
const ticksPerMinute = 4

// A course is a value as a function of minutes since the scenario started.
type course func(minute float64) float64

func steady(value float64) course { return func(float64) float64 { return value } }

// growing increases at a constant rate per minute.
func growing(first, perMinute float64) course {
	return func(m float64) float64 { return math.Floor(first + perMinute*m) }
}

// until switches from one course to another at the given minute.
func (c course) until(minute float64, then course) course {
	return func(m float64) float64 {
		if m < minute {
			return c(m)
		}
		return then(m)
	}
}

// present reports whether something exists at a minute.
type present func(minute float64) bool

func always(float64) bool { return true }
func never(float64) bool  { return false }

// between is present from the first minute up to, but excluding, the second.
func between(from, to float64) present { return func(m float64) bool { return m >= from && m < to } }

func from(minute float64) present { return func(m float64) bool { return m >= minute } }

func (p present) not() present { return func(m float64) bool { return !p(m) } }

// A blocker is the lookup result for the transaction that blocks a partition.
type blocker struct {
	id, verdict, reason, source string
	began                       float64 // minute
	timeout                     float64 // minutes; 0 for unknown
}

// A partition describes a partition's offsets over time.
type partition struct {
	topic    string
	number   int
	lso, hwm course
	// blocker is the lookup result, or nil if unknown.
	blocker func(minute float64) *blocker
	// usual is the learned transaction duration in minutes, or 0. application is the one
	// that it belongs to; default: that of the blocker.
	usual       course
	application string
}

// A row holds a group's values on a partition. Nil values are not exported.
type row struct {
	partition          int
	committed, lag     course
	readable, seconds  course
	unassigned, pended present
}

// A group holds a group's values on a topic.
type group struct {
	name, topic string
	members     course
	state       func(minute float64) string
	rows        []row
	interval    course  // the learned commit interval in minutes, or 0
	emptyLoss   present // it is known that the lost offsets held no record
}

func inState(state string) func(float64) string { return func(float64) string { return state } }

// A cluster is the state that exporters monitor.
type cluster struct {
	name       string
	partitions []partition
	groups     []group
	// completing is how many seconds the oldest completing transaction of
	// broker 2 has been observed. It is negative while there is none, and nil
	// if there never is one.
	completing course
	extra      []extra
	// amend changes the view of a minute. It may be nil.
	amend func(minute float64, view *lag.View)
	// log returns the transaction log between two minutes. It may be nil.
	log func(from, to float64) *lag.TransactionLog
}

// extra is any further series of a cluster.
type extra struct {
	metric string
	labels []string
	value  course
}

// An exporter is one process that watches a cluster. Its views are made up, and the real
// conditions and metrics follow from them.
type exporter struct {
	of       *cluster
	instance string
	// workload is the NAMESPACE/NAME of a sidecar, whose instance is also its pod's name.
	workload string
	// up is when the exporter can be scraped (nil: always). frozen is when it
	// repeats its last values (nil: never).
	up, frozen present
	// removed means that Prometheus has no such target while it is not up.
	removed bool
	// listed, unless nil, is when Prometheus has the target.
	listed present
	// starts are the minutes at which it restarts and loses its state.
	starts []float64
	// without lists the prefixes of metrics that it does not export.
	without []string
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
	// policy is its configuration of conditions.
	policy condition.Policy
	// declares means that the commit intervals are configured, not learned.
	declares bool

	held    map[string]memory  // by partition
	since   map[string]float64 // by what began
	errors  float64
	metrics *metrics.Exposition
}

// memory is an exporter's state for a partition's LSO.
type memory struct {
	lso   float64
	since float64 // NaN while it does not stand still
}

// A world holds the series that Prometheus scrapes in a scenario.
type world struct {
	ticks  int
	series map[string][]float64 // NaN where there is no sample
}

// watch scrapes exporters for the given number of minutes.
func watch(exporters []*exporter, minutes int) *world {
	w := &world{ticks: minutes*ticksPerMinute + 1, series: make(map[string][]float64)}
	for _, e := range exporters {
		e.forget()
		var page map[string]float64
		for tick := range w.ticks {
			m := float64(tick) / ticksPerMinute
			if slices.Contains(e.starts, m) {
				e.forget()
			}
			up := e.up == nil || e.up(m)
			if page == nil || e.frozen == nil || !e.frozen(m) {
				page = e.page(m)
			}
			if up || !e.removed && (e.listed == nil || e.listed(m)) {
				w.set(tick, "up{"+labels(e.target())+"}", boolean(up))
			}
			if !up {
				continue
			}
			for series, value := range page {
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

func (e *exporter) forget() {
	e.held, e.since, e.errors = make(map[string]memory), make(map[string]float64), 0
	e.metrics = metrics.NewExposition(metrics.Options{Now: func() time.Time { return time.Time{} }, Judge: condition.NewTracker(e.policy).Judge})
}

// target returns the target labels that Prometheus adds.
func (e *exporter) target() map[string]string {
	if namespace, _, sidecar := strings.Cut(e.workload, "/"); sidecar {
		return map[string]string{"job": e.workload + "-lso-exporter", "instance": e.instance, "namespace": namespace, "pod": e.instance}
	}
	return map[string]string{"job": "lso-exporter", "instance": e.instance}
}

// page returns the scrape response after a sweep.
func (e *exporter) page(m float64) map[string]float64 {
	page := make(map[string]float64)
	add := func(value float64, name string, pairs ...string) {
		for _, prefix := range e.without {
			if strings.HasPrefix(name, prefix) {
				return
			}
		}
		l := e.target()
		if e.of.name != "" && name != reloadSuccessful { // that is of the process
			l["cluster"] = e.of.name
		}
		for i := 0; i < len(pairs); i += 2 {
			l[pairs[i]] = pairs[i+1]
		}
		page[name+"{"+labels(l)+"}"] = value
	}
	complete := (e.incomplete == nil || !e.incomplete(m)) && !e.sweepless
	if !complete {
		e.errors++
	}
	add(boolean(complete), "lso_exporter_last_sweep_success")
	if e.sharded != nil && e.sharded(m) {
		add(1, shardInfo, e.shard...)
	}
	if e.selectsNo != "" {
		add(1, selectionEmpty, "selection", e.selectsNo)
	}
	for _, x := range e.of.extra {
		add(x.value(m), x.metric, x.labels...)
	}
	if !e.sweepless {
		add(float64(len(e.of.partitions)), partitionsRead)
		add(m*60, "lso_exporter_last_sweep_timestamp_seconds")
	}
	kind := e.kind
	if kind == "" {
		kind = "unreachable"
	}
	add(e.errors, "lso_exporter_errors_total", "kind", kind)
	add(e.errors, "lso_exporter_requests_total", "api", "ListOffsets", "broker", "2", "error", kind)
	add(boolean(e.misread == nil || !e.misread(m)), reloadSuccessful)
	add(1, "lso_exporter_conditions_info")
	e.metrics.Publish(e.view(m))
	families, _, _ := e.metrics.Gather()
	for _, family := range families {
		if name := family.GetName(); readByRules.MatchString(name) || readByAnnotations.MatchString(name) {
			for _, sample := range family.Metric {
				var pairs []string
				for _, l := range sample.Label {
					pairs = append(pairs, l.GetName(), l.GetValue())
				}
				add(sample.Gauge.GetValue(), name, pairs...)
			}
		}
	}
	return page
}

// readByRules matches the metrics of a view that the rules may read. Their number of series
// follows problems, groups or group topics.
var readByRules = regexp.MustCompile(`^kafka_(condition_.*|group_(running|dormant|cadence_known|provisional_allowance_seconds|topic_lso_lag|topic_max_lso_lag_seconds|(usual_)?unread_.*)|partition_blocking_transaction_info)$`)

// readByAnnotations matches the further metrics whose values annotations print.
var readByAnnotations = regexp.MustCompile(`^kafka_group_topic_(backlog|retention_headroom_seconds)$`)

func minutes(n float64) time.Duration { return time.Duration(n * float64(time.Minute)) }

func at(minute float64) time.Time { return time.Unix(0, 0).Add(minutes(minute)) }

// lasted returns for how long this process has seen something without a break.
func (e *exporter) lasted(m float64, holds bool, key ...any) time.Duration {
	name := fmt.Sprint(key...)
	if _, began := e.since[name]; !holds || !began {
		e.since[name] = m
	}
	lasted := minutes(m - e.since[name])
	if !holds {
		delete(e.since, name)
	}
	return lasted
}

// view returns the result of a sweep.
func (e *exporter) view(m float64) *lag.View {
	v := &lag.View{Ended: at(m), Period: time.Minute / ticksPerMinute}
	for _, p := range e.of.partitions {
		i := slices.IndexFunc(v.Topics, func(t lag.TopicView) bool { return t.Name == p.topic })
		if i < 0 {
			i, v.Topics = len(v.Topics), append(v.Topics, lag.TopicView{Name: p.topic})
		}
		v.Topics[i].Partitions = append(v.Topics[i].Partitions, e.partition(m, p))
	}
	slices.SortFunc(v.Topics, func(a, b lag.TopicView) int { return strings.Compare(a.Name, b.Name) })
	for _, g := range e.of.groups {
		v.Groups = append(v.Groups, e.group(m, g))
	}
	slices.SortFunc(v.Groups, func(a, b lag.GroupView) int { return strings.Compare(a.Name, b.Name) })
	if c := e.of.completing; c != nil && c(m) >= 0 {
		v.Completing = []lag.Completion{{Broker: 2, Longest: min(minutes(c(m)/60), e.lasted(m, true, "completing"))}}
	}
	if e.of.amend != nil {
		e.of.amend(m, v)
	}
	if e.of.log != nil {
		v.TransactionLog = e.of.log(m-1.0/ticksPerMinute, m)
	}
	return v
}

func (e *exporter) partition(m float64, p partition) lag.PartitionView {
	lso, hwm := p.lso(m), p.hwm(m)
	key := fmt.Sprint(p.topic, p.number)
	known, before := e.held[key]
	switch {
	case lso >= hwm:
		known = memory{lso, math.NaN()}
	case !before || lso != known.lso || math.IsNaN(known.since):
		known = memory{lso, m}
	}
	e.held[key] = known
	v := lag.PartitionView{Number: int32(p.number), LastStable: lag.Known(lag.Offset(lso)), HighWatermark: lag.Known(lag.Offset(hwm)), Below: lso < hwm}
	if v.Below {
		v.StalledFor = minutes(m - known.since)
	}
	if p.usual != nil && p.usual(m) > 0 {
		v.Application, v.UsualTransaction = cmp.Or(p.application, "billing"), lag.Known(minutes(p.usual(m)))
	}
	if p.blocker == nil || p.blocker(m) == nil {
		return v
	}
	b := p.blocker(m)
	v.Blocker = &lag.Blocker{
		Verdict: lag.Verdict(b.verdict), Reason: lag.Reason(cmp.Or(b.reason, "none")), TransactionalID: b.id, Coordinator: 2,
		Producer: lag.Known(lag.Producer{ID: 4012, Epoch: 3}),
		Age:      max(v.StalledFor, minutes(m-b.began)), AgeSource: lag.AgeSource(cmp.Or(b.source, "coordinator")),
	}
	if b.verdict == "unknown" {
		v.Blocker.Coordinator = lag.NoBroker
	}
	if b.timeout > 0 {
		v.Blocker.Timeout, v.Blocker.Deadline = lag.Known(minutes(b.timeout)), lag.Known(at(b.began+b.timeout))
	}
	if b.id != "" && v.Application != "billing" {
		v.Application, v.UsualTransaction = "billing", lag.Optional[time.Duration]{}
	}
	return v
}

func (e *exporter) group(m float64, g group) lag.GroupView {
	v := lag.GroupView{Name: g.name, Coordinator: lag.NoBroker}
	if g.members != nil {
		v.Members = lag.Known(int(g.members(m)))
	}
	if g.interval != nil && g.interval(m) > 0 {
		v.CommitInterval = lag.Known(minutes(g.interval(m)))
	}
	t := lag.GroupTopicView{Topic: g.topic, State: lag.GroupState(g.state(m))}
	if usual, known := v.CommitInterval.Get(); known {
		t.Expectation = lag.Expectation{Usual: usual, LateAfter: max(time.Minute, usual*3/2)}
		v.Rhythm = lag.Rhythm{Established: true, WithoutMembers: v.CommitInterval}
	}
	if e.declares {
		t.Expectation.Basis, v.Rhythm = lag.BasisConfigured, lag.Rhythm{Declared: true}
	}
	rows := g.rows
	if rows == nil {
		rows = []row{{committed: steady(10), lag: steady(5)}}
	}
	for _, r := range rows {
		p := lag.GroupPartitionView{
			Partition: int32(r.partition), State: t.State, Committed: sample[lag.Offset](r.committed, m, 1),
			LSOLag: sample[lag.Count](r.lag, m, 1), Readable: sample[lag.Count](r.readable, m, 1), LSOLagFor: sample[time.Duration](r.seconds, m, 1e9),
			Unassigned: r.unassigned != nil && r.unassigned(m), Waits: t.State == lag.StateBlocked, LostNoRecords: g.emptyLoss != nil && g.emptyLoss(m),
		}
		behind, _ := p.LSOLag.Get()
		readable, fetched := p.Readable.Get()
		p.HasUnread, p.RecordSeen = behind > 0 && (!fetched || readable > 0) && t.State != lag.StateCaughtUp, readable > 0
		if t.State == lag.StateLost || p.LostNoRecords {
			p.Lost = lag.Known[lag.Count](21)
		}
		late := t.State == lag.StateStopped || t.State == lag.StateInactive
		if t.State != "" {
			if waited := e.lasted(m, late, "late", g.name, r.partition); late {
				p.WaitingFor = time.Minute + waited + time.Second
			}
		}
		pending := r.pended != nil && r.pended(m)
		if lasted := e.lasted(m, pending, "pending", g.name, r.partition); pending {
			v.Pending = append(v.Pending, lag.PendingCommit{Topic: g.topic, Partition: p.Partition, For: lasted})
		}
		v.Running = v.Running || r.committed != nil && m > 0 && r.committed(m) != r.committed(m-1.0/ticksPerMinute)
		t.Partitions = append(t.Partitions, p)
	}
	v.Running = v.Running || g.members != nil && g.members(m) > 0
	ephemeral := strings.HasPrefix(g.name, "console-consumer-") || e.policy.ActiveFor == time.Nanosecond
	if v.Running {
		e.since["seen "+g.name] = m
	}
	if _, seen := e.since["seen "+g.name]; ephemeral && v.Members == lag.Known(0) {
		v.Duty = lag.DutyNone
	} else if seen {
		v.Duty = lag.DutyExpected
	}
	t.Left = !slices.ContainsFunc(t.Partitions, func(p lag.GroupPartitionView) bool { return !p.Unassigned })
	v.CommitsLastRecord = e.policy.CommitsLastRecord != nil && e.policy.CommitsLastRecord(g.name)
	v.Topics = []lag.GroupTopicView{withTotals(t)}
	return v
}

// withTotals adds the lags of a topic, which are known if those of its partitions are.
func withTotals(t lag.GroupTopicView) lag.GroupTopicView {
	var sum lag.Count
	var oldest time.Duration
	counted, dated := true, true
	for _, p := range t.Partitions {
		offsets, known := p.LSOLag.Get()
		age, aged := p.LSOLagFor.Get()
		sum, oldest, counted, dated = sum+offsets, max(oldest, age), counted && known, dated && aged
	}
	if counted && t.State != "" {
		t.LSOLag = lag.Known(sum)
	}
	if dated && t.State != "" {
		t.LSOLagFor = lag.Known(oldest)
	}
	return t
}

// sample returns the value of a course in some unit. It is unknown if there is no course.
func sample[T ~int64](c course, m, unit float64) lag.Optional[T] {
	if c == nil {
		return lag.Optional[T]{}
	}
	return lag.Known(T(c(m) * unit))
}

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
		if name == "up" {
			continue
		}
		want, ok := declared[name]
		if !ok {
			strangers[name] = true
			continue
		}
		var got []string
		for _, m := range labelName.FindAllStringSubmatch(quoted.ReplaceAllString("{"+rest, ""), -1) {
			if !slices.Contains([]string{"cluster", "job", "instance", "namespace", "pod"}, m[1]) {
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
