package oracle

import (
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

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

// Learned replaces the model with a later model of the same run. The exporters' histories
// are kept.
func (j *Judge) Learned(truth *Truth) { j.truth = truth }

// Judge returns a violation for each impossible sample, and for each required sample that
// is missing.
func (j *Judge) Judge(sc Scrape) []Violation {
	l := j.histories[sc.Exporter]
	if l == nil {
		l = &exporterHistory{counters: map[string]counterSample{}, seen: map[ref]*observation{}, unreadable: map[ref]float64{}, blocked: map[ref]blockage{}, watched: map[ref]*watched{}}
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

// tolerance is the error allowed when durations are compared.
const tolerance = 5 * time.Millisecond

// verifier collects the violations of one scrape, whose sweep ran within [s, e].
type verifier struct {
	before  *verifier // verified the last scrape of the previous sweep; may be nil
	judge   *Judge
	history *exporterHistory
	scrape  Scrape
	parsed  *parsedScrape
	s, e    moment
	sweeps  float64
	found   []Violation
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

func (v *verifier) truth() *Truth { return v.judge.truth }

func (v *verifier) add(series string, value float64, allowed, rule string) {
	v.found = append(v.found, Violation{
		Series: series, Value: value, Allowed: allowed, From: v.scrape.Start, To: v.scrape.End, Rule: rule})
}

func (v *verifier) wrong(s sample, allowed, rule string) { v.add(s.String(), s.value, allowed, rule) }

func (v *verifier) absent(name string, r ref, rule string) {
	s := sample{name: name, labels: map[string]string{}}
	for k, val := range map[string]string{"group": r.group, "topic": r.topic, "partition": r.partition} {
		if val != "" {
			s.labels[k] = val
		}
	}
	v.add(s.String(), math.NaN(), "a value", rule)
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

// rules maps each Kafka metric to its check. A nil entry means that the metric is checked
// elsewhere. An unlisted metric is a violation, so that new metrics cannot be overlooked.
var rules = map[string]func(*verifier, sample){
	logStart:     (*verifier).logStart,
	lastStable:   (*verifier).lastStable,
	highWater:    (*verifier).highWatermark,
	logEnd:       (*verifier).logEnd,
	unstable:     (*verifier).unstable,
	unreplicated: (*verifier).unreplicated,
	belowTotal:   (*verifier).seconds,
	observed:     nil,
	stalled:      nil,
	regressions:  (*verifier).regressions,
	blocker:      (*verifier).blocker,
	blockerAge:   (*verifier).blockerAge,
	blockerEnd:   (*verifier).deadline,
	"kafka_partition_hanging_transaction_outcome": nil, // the model in package evidence judges outcomes
	openCount: (*verifier).openTransactions,
	leader:    (*verifier).leader,
	replicas:  (*verifier).replicas,
	inSync:    (*verifier).inSync,

	committed:   (*verifier).committed,
	hwmLag:      (*verifier).hwmLag,
	lsoLag:      (*verifier).lsoLag,
	lost:        (*verifier).lost,
	ahead:       (*verifier).ahead,
	topicHWMLag: (*verifier).topicHWMLag,
	topicLSOLag: (*verifier).topicLSOLag,
	groupHWMLag: (*verifier).groupHWMLag,
	groupLSOLag: (*verifier).groupLSOLag,

	groupInfo:   (*verifier).groupInfo,
	groupState:  (*verifier).groupState,
	members:     (*verifier).members,
	uncommitted: (*verifier).uncommitted,
	orphans:     (*verifier).orphans,

	topicState:    (*verifier).topicState,
	hwmAge:        (*verifier).hwmAge,
	lsoAge:        (*verifier).lsoAge,
	topicHWMAge:   (*verifier).topicHWMAge,
	topicLSOAge:   (*verifier).topicLSOAge,
	groupHWMAge:   (*verifier).groupHWMAge,
	groupLSOAge:   (*verifier).groupLSOAge,
	readable:      (*verifier).readable,
	blockedFor:    (*verifier).blockedFor,
	unassigned:    (*verifier).unassigned,
	pendingCommit: (*verifier).pending,
	evidence:      (*verifier).evidence,
	shareStart:    (*verifier).share,
	shareLag:      (*verifier).share,

	"kafka_broker_info":  (*verifier).brokerInfo,
	"kafka_cluster_info": (*verifier).requireValueOne,
	// The record omits the cluster's configuration, so scenarios assert the findings.
	"kafka_cluster_audit_info": (*verifier).requireValueOne,
	"kafka_topic_info":         (*verifier).topicInfo,
	// These summarize an earlier sweep, so scenarios assert the values.
	"kafka_transactional_ids":                   nil,
	"kafka_transactions_max_completing_seconds": nil,
	"kafka_group_partition_state":               (*verifier).requireValueOne,
	// Conclusions over many sweeps: scenarios assert the values, and test/e2e/alertoracle their effect.
	"kafka_fault_missing_broker_info":                      nil,
	"kafka_fault_partitions":                               nil,
	"kafka_fault_waiting_info":                             nil,
	"kafka_fault_deadline_timestamp_seconds":               nil,
	"kafka_alert_seconds":                                  nil,
	"kafka_alert_due_after_seconds":                        nil,
	"kafka_alert_limit_seconds":                            nil,
	"kafka_condition_seconds":                              nil,
	"kafka_condition_allowance_seconds":                    nil,
	"kafka_group_skipped_offsets_total":                    nil,
	"kafka_group_topic_backlog":                            nil,
	"kafka_group_topic_catch_up_seconds":                   nil,
	"kafka_group_topic_retention_headroom_seconds":         nil,
	"kafka_group_topic_size_headroom_estimate_seconds":     nil,
	"kafka_group_provisional_allowance_seconds":            nil,
	"kafka_group_cadence_known":                            (*verifier).groupInfo,
	"kafka_group_dormant":                                  nil,
	"kafka_group_running":                                  nil,
	"kafka_group_unread_offsets":                           nil,
	"kafka_group_unread_seconds":                           nil,
	"kafka_group_usual_unread_seconds":                     nil,
	"kafka_group_commit_interval_seconds":                  nil,
	"kafka_group_partition_commit_interval_seconds":        nil,
	"kafka_group_partition_lost_empty_offsets":             nil,
	"kafka_partition_usual_transaction_seconds":            nil,
	"kafka_partition_blocking_transaction_timeout_seconds": nil,
	"kafka_transactional_id_takeovers_total":               nil,
	// These come from the transaction log, so scenarios assert the values.
	"kafka_transactions_completed_total":           nil,
	"kafka_transactional_id_initializations_total": nil,
	"kafka_transaction_duration_seconds":           nil,
	"kafka_transaction_completion_seconds":         nil,
	"kafka_transaction_partitions":                 nil,

	"kafka_brokers":                                    countOf("kafka_broker_info"),
	"kafka_topic_partitions":                           countOf(replicas),
	"kafka_topic_partition_current_offset":             aliasOf(highWater),
	"kafka_topic_partition_oldest_offset":              aliasOf(logStart),
	"kafka_topic_partition_leader":                     aliasOf(leader),
	"kafka_topic_partition_leader_is_preferred":        (*verifier).preferred,
	"kafka_topic_partition_replicas":                   aliasOf(replicas),
	"kafka_topic_partition_in_sync_replica":            aliasOf(inSync),
	"kafka_topic_partition_under_replicated_partition": (*verifier).underReplicated,
	"kafka_consumergroup_current_offset":               aliasOf(committed),
	"kafka_consumergroup_current_offset_sum":           sumOf("kafka_consumergroup_current_offset"),
	"kafka_consumergroup_lag":                          (*verifier).lagWithLost,
	"kafka_consumergroup_lag_sum":                      sumOf("kafka_consumergroup_lag"),
	"kafka_consumergroup_members":                      aliasOf(members),
}

// The metrics by name.
const (
	logStart     = "kafka_partition_log_start_offset"
	lastStable   = "kafka_partition_last_stable_offset"
	highWater    = "kafka_partition_high_watermark"
	logEnd       = "kafka_partition_log_end_offset"
	unstable     = "kafka_partition_unstable_offsets"
	unreplicated = "kafka_partition_unreplicated_offsets"
	belowTotal   = "kafka_partition_lso_below_hwm_seconds_total"
	observed     = "kafka_partition_observed_seconds_total"
	stalled      = "kafka_partition_lso_stalled_seconds"
	regressions  = "kafka_partition_offset_regressions_total"
	blocker      = "kafka_partition_blocking_transaction_info"
	blockerAge   = "kafka_partition_blocking_transaction_age_seconds"
	blockerEnd   = "kafka_partition_blocking_transaction_deadline_timestamp_seconds"
	openCount    = "kafka_partition_open_transactions"
	leader       = "kafka_partition_leader"
	replicas     = "kafka_partition_replicas"
	inSync       = "kafka_partition_in_sync_replicas"

	committed   = "kafka_group_partition_committed_offset"
	hwmLag      = "kafka_group_partition_hwm_lag"
	lsoLag      = "kafka_group_partition_lso_lag"
	lost        = "kafka_group_partition_lost_offsets"
	ahead       = "kafka_group_partition_ahead_offsets"
	topicHWMLag = "kafka_group_topic_hwm_lag"
	topicLSOLag = "kafka_group_topic_lso_lag"
	groupHWMLag = "kafka_group_hwm_lag"
	groupLSOLag = "kafka_group_lso_lag"

	groupInfo   = "kafka_group_info"
	groupState  = "kafka_group_state"
	members     = "kafka_group_members"
	uncommitted = "kafka_group_uncommitted_partitions"
	orphans     = "kafka_group_orphan_commits"
)

// checkSample applies the rule of the sample's metric.
func (v *verifier) checkSample(s sample) {
	if !strings.HasPrefix(s.name, "kafka_") {
		return
	}
	rule, ok := rules[s.name]
	if !ok {
		v.wrong(s, "a metric that the oracle knows", "no rule of the oracle covers the metric")
		return
	}
	topic, group := s.labels["topic"], s.labels["group"]
	if v.judge.Without[s.name] || v.hidden(topic, group) {
		v.wrong(s, "nothing: the configuration omits the series", "filtered series is exported")
	}
	if rule != nil {
		rule(v, s)
	}
}

func (v *verifier) hidden(topic, group string) bool {
	return v.judge.Hidden != nil && v.judge.Hidden(topic, group)
}

func refOf(s sample) ref {
	return ref{s.labels["group"], s.labels["topic"], s.labels["partition"]}
}

// partitions returns the incarnations of the sample's partition that may have existed in
// the sweep, and adds a violation if there are none. Internal topics are not modeled, and
// return nil.
func (v *verifier) partitions(s sample) []*partition {
	name := s.labels["topic"]
	if internal(name) {
		return nil
	}
	index, err := strconv.ParseInt(s.labels["partition"], 10, 32)
	if err == nil {
		if list := v.truth().partitions(name, int32(index), v.s, v.e); len(list) > 0 {
			return list
		}
	}
	v.wrong(s, "nothing: the partition did not exist", "nonexistent partition is exported")
	return nil
}

// losslessPartitions is like partitions, but returns nil if records may have been lost.
func (v *verifier) losslessPartitions(s sample) []*partition {
	list := v.partitions(s)
	for _, p := range list {
		if p.lossyFrom <= v.e {
			return nil
		}
	}
	return list
}

// checkOffset checks that the sample is a possible value of the selected offset.
func (v *verifier) checkOffset(s sample, rule string, of func(*partition) *steps) {
	list := v.losslessPartitions(s)
	if len(list) == 0 {
		return
	}
	var allowed []string
	for _, p := range list {
		q := of(p)
		if q.holds(int64(s.value), v.s, v.e) && s.value == math.Trunc(s.value) {
			return
		}
		allowed = append(allowed, q.describe(v.s, v.e))
	}
	v.wrong(s, strings.Join(allowed, " or "), rule)
}

// describe lists the values of [s, e].
func (q *steps) describe(s, e moment) string {
	lo, hi := q.between(s, e)
	var out []string
	for i := lo; i <= hi; i++ {
		if len(out) == 8 {
			return strings.Join(out, ", ") + " … " + strconv.FormatInt(q.value(hi), 10)
		}
		out = append(out, strconv.FormatInt(q.value(i), 10))
	}
	return strings.Join(out, ", ")
}

// missing checks that all required samples are present.
func (v *verifier) missing() {
	v.missingPartitions()
	v.missingGroups()
}

// excused reports whether a reason for missing samples applies to this sweep or the
// previous sweep. The exporter can need one sweep to notice that a broker is back.
func (v *verifier) excused(by func(s, e moment) bool) bool {
	return by(v.s, v.e) || (v.before != nil && by(v.before.s, v.before.e))
}

// exports reports whether the exporter is configured to export a metric.
func (v *verifier) exports(name string) bool { return !v.judge.Without[name] }

func (v *verifier) require(name string, r ref, rule string) {
	if _, ok := v.parsed.get(name, r); !ok && v.exports(name) {
		v.absent(name, r, rule)
	}
}

func sortedKeys[V any](m map[string]V) []string {
	keys := make([]string, 0, len(m))
	for k := range m {
		keys = append(keys, k)
	}
	slices.Sort(keys)
	return keys
}
