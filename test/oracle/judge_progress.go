package oracle

import (
	"fmt"
	"slices"
)

// The names of the metrics on a group's progress.
const (
	topicState    = "kafka_group_topic_state"
	hwmAge        = "kafka_group_partition_hwm_lag_seconds"
	lsoAge        = "kafka_group_partition_lso_lag_seconds"
	topicHWMAge   = "kafka_group_topic_max_hwm_lag_seconds"
	topicLSOAge   = "kafka_group_topic_max_lso_lag_seconds"
	groupHWMAge   = "kafka_group_max_hwm_lag_seconds"
	groupLSOAge   = "kafka_group_max_lso_lag_seconds"
	readable      = "kafka_group_partition_readable_lag"
	blockedFor    = "kafka_group_partition_blocked_seconds"
	unassigned    = "kafka_group_partition_unassigned"
	pendingCommit = "kafka_group_partition_pending_offset_commit_seconds"
	evidence      = "kafka_group_read_uncommitted_evidence"
	shareStart    = "kafka_share_group_partition_start_offset"
	shareLag      = "kafka_share_group_partition_lag"
)

// states maps a group's state on a topic to the condition that the scrape's other samples
// must meet.
var states = map[string]struct {
	rule string
	// some means that one partition must meet the condition. Otherwise all partitions must.
	some  bool
	holds func(v *verifier, r ref) bool
}{
	"ahead": {"state is ahead, but no partition is ahead", true, func(v *verifier, r ref) bool { return v.has(ahead, r) }},
	"lost":  {"state is lost, but no offsets are lost", true, func(v *verifier, r ref) bool { return v.has(lost, r) }},
	"inactive": {"state is inactive, but the group has members", false, func(v *verifier, r ref) bool {
		n, ok := v.parsed.get(members, ref{group: r.group})
		left := v.has(unassigned, r) || !v.exports(unassigned) || !v.assignmentKnown(r.group)
		return !ok || n == 0 || left
	}},
	"blocked":      {"state is blocked, but no partition is blocked", true, func(v *verifier, r ref) bool { return v.has(blockedFor, r) || !v.exports(blockedFor) }},
	"stopped":      {"state is stopped, but the group has no lag", true, (*verifier).unreadHWM},
	"undetermined": {"state is undetermined, but the group has no lag", true, (*verifier).unreadHWM},
	"consuming":    {"state is consuming, but the group has no lag", true, (*verifier).unreadHWM},
	"caught_up": {"state is caught_up, but records are readable", false, func(v *verifier, r ref) bool {
		lag, ok := v.parsed.get(lsoLag, r)
		n, counted := v.parsed.get(readable, r)
		return !ok || lag == 0 || (counted && n == 0)
	}},
}

func (v *verifier) has(name string, r ref) bool {
	_, ok := v.parsed.get(name, r)
	return ok
}

// unreadHWM reports whether a partition has HWM lag, or that metric is disabled.
func (v *verifier) unreadHWM(r ref) bool {
	lag, ok := v.parsed.get(hwmLag, r)
	return (ok && lag > 0) || !v.exports(hwmLag)
}

func (v *verifier) topicState(s sample) {
	v.requireValueOne(s)
	if v.group(s) == nil {
		return
	}
	for _, o := range v.parsed.samples {
		if o.name == topicState && o.labels["group"] == s.labels["group"] && o.labels["topic"] == s.labels["topic"] && o.labels["state"] != s.labels["state"] {
			v.wrong(s, "one state", "a group has more than one state on a topic")
		}
	}
	state, known := states[s.labels["state"]]
	if !known {
		v.wrong(s, "a documented state", "unknown group state")
		return
	}
	if !v.exports(committed) {
		return
	}
	if v.parsed.byName[groupInfo][ref{group: s.labels["group"]}].labels["type"] == "share" {
		v.shareState(s)
		return
	}
	n, counted := v.parsed.get(members, ref{group: s.labels["group"]})
	awaited := s.labels["state"] == "undetermined" || (s.labels["state"] == "stopped" && (!counted || n > 0))
	if awaited && v.uncommittedRecords(s.labels["group"], s.labels["topic"]) {
		return
	}
	holds, any := 0, 0
	for r := range v.parsed.byName[committed] {
		if r.group == s.labels["group"] && r.topic == s.labels["topic"] {
			any++
			if state.holds(v, r) {
				holds++
			}
		}
	}
	if (state.some && holds == 0) || (!state.some && holds < any) {
		v.wrong(s, "another state", state.rule)
	}
}

// shareState checks that a share group whose coordinator reports no lag has nothing to read.
func (v *verifier) shareState(s sample) {
	for r := range v.parsed.byName[shareStart] {
		lag, known := v.parsed.get(shareLag, r)
		if r.group == s.labels["group"] && r.topic == s.labels["topic"] && (!known || lag > 0) {
			return
		}
	}
	if v.exports(shareStart) && s.labels["state"] != "caught_up" && s.labels["state"] != "inactive" {
		v.wrong(s, "caught_up or inactive", "state implies lag, but the share group has no lag")
	}
}

// uncommittedRecords reports whether a group lacks a committed offset on a partition of the
// topic that is not empty.
func (v *verifier) uncommittedRecords(group, topic string) bool {
	for r, end := range v.parsed.byName[lastStable] {
		start, _ := v.parsed.get(logStart, r)
		if r.topic == topic && end.value > start && !v.has(committed, ref{group: group, topic: topic, partition: r.partition}) {
			return true
		}
	}
	return false
}

func (v *verifier) readable(s sample) {
	if s.value == 0 {
		v.history.unreadable[refOf(s)], _ = v.parsed.get(committed, refOf(s))
	}
	if lag, ok := v.parsed.get(lsoLag, refOf(s)); !ok || s.value > lag {
		v.wrong(s, fmt.Sprintf("at most %v", lag), "more records are readable than offsets")
	}
}

// blockedFor checks a group's blocked time. The partition must be stalled, the group must
// have no readable records, and the time must agree with the previous sweep.
func (v *verifier) blockedFor(s sample) {
	r := refOf(s)
	at := ref{topic: r.topic, partition: r.partition}
	if still, ok := v.parsed.get(stalled, at); v.exports(stalled) && (!ok || (still <= 0 && !v.has("kafka_partition_blocking_transaction_age_seconds", at))) {
		v.wrong(s, "nothing: the LSO is not stalled", "group is blocked, but the LSO is not stalled")
	}
	lag, _ := v.parsed.get(lsoLag, r)
	n, counted := v.parsed.get(readable, r)
	if lag > 0 && (!counted || n > 0) {
		v.wrong(s, "nothing: there is something to read", "group is blocked, but records are readable")
	}
	still, ok := v.parsed.get(stalled, at)
	if ok && s.value > still+tolerance.Seconds() {
		v.wrong(s, fmt.Sprintf("at most %v, as %s says", still, stalled), "blocked time exceeds the stall")
	}
	if v.before == nil {
		return
	}
	before, was := v.history.blocked[r]
	if !was {
		before.s = v.before.s
	}
	if s.value < before.value && ok && still > maxSeconds(before.s, v.e)+before.value {
		v.wrong(s, fmt.Sprintf("%v or more", before.value), "blocked time decreased")
	}
	if most := before.value + maxSeconds(before.s, v.e); s.value > most {
		v.wrong(s, fmt.Sprintf("at most %v", most), "blocked time rose by more than the elapsed time")
	}
}

// rememberBlocked saves the blocked times for the next scrape. A group stays blocked while
// its committed offset or the LSO is unknown.
func (v *verifier) rememberBlocked() {
	for r := range v.history.blocked {
		at := ref{topic: r.topic, partition: r.partition}
		if v.has(committed, r) && v.has(lastStable, at) {
			delete(v.history.blocked, r)
		}
	}
	for r, s := range v.parsed.byName[blockedFor] {
		v.history.blocked[r] = blockage{v.s, s.value}
	}
}

func (v *verifier) unassigned(s sample) {
	v.requireValueOne(s)
	if g := v.group(s); g != nil {
		if _, most := g.count(v.s, v.e); most == 0 {
			v.wrong(s, "nothing: the group has no members", "unassigned partition is reported for an empty group")
		}
	}
}

// pending checks that a possibly open transaction has committed an offset for the
// partition.
func (v *verifier) pending(s sample) {
	if v.group(s) == nil {
		return
	}
	parts, logs := v.commitLogs(s)
	for i := range parts {
		if logs[i] != nil && slices.ContainsFunc(logs[i].events, func(e commitEvent) bool {
			return e.txn != nil && e.written.early <= v.e && e.txn.end.late >= v.s
		}) {
			return
		}
	}
	if len(parts) > 0 {
		v.wrong(s, "nothing: no transaction has a commit there", "pending commit is reported without an open transaction")
	}
}

func (v *verifier) evidence(s sample) {
	v.requireValueOne(s)
	v.group(s)
}

// share checks only that the partition exists, because the broker computes a share group's
// values.
func (v *verifier) share(s sample) { v.partitions(s) }
