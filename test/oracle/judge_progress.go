package oracle

import (
	"fmt"
	"slices"
	"sort"
	"strconv"
	"strings"
	"time"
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

// watched records when an exporter observed a partition's LEO, which starts once a group
// has a committed offset there. The exporter derives the ages of new records from these
// observations. Older records have producer timestamps, which the oracle cannot verify.
type watched struct {
	since moment
	reads [2]endRead // the last two reads, newest first
	// gaps are intervals of more than two periods without a read. A record from a gap may be
	// dated by its timestamp, but not before the gap's start.
	gaps []window
}

// endRead is a read of the LEO, by the sweep that began at s.
type endRead struct {
	s            moment
	unreplicated bool // the LEO was above the HWM
}

// watch records the sweep's reads of LEOs. Records above the HWM may be truncated by a
// leader change, so such a read does not always end a gap.
func (v *verifier) watch() {
	commits := map[ref]bool{}
	for r := range v.parsed.byName[committed] {
		commits[ref{topic: r.topic, partition: r.partition}] = true
	}
	for r := range v.parsed.byName[highWater] {
		high, _ := v.parsed.get(highWater, r)
		end, _ := v.parsed.get(logEnd, r)
		now := endRead{v.s, end > high}
		w := v.history.watched[r]
		switch {
		case w != nil && w.reads[0].s == v.s:
			continue // scraped twice
		case w == nil || v.truth().recreated(r.topic, w.reads[0].s, v.e):
			delete(v.history.watched, r)
			if commits[r] {
				v.history.watched[r] = &watched{since: v.s, reads: [2]endRead{now, now}}
			}
			continue
		}
		from := w.reads[0].s
		if w.reads[0].unreplicated && v.leaderMayHaveChanged(r, from) {
			from = w.reads[1].s
		}
		if v.e-from > moment(2*v.scrape.Period) {
			w.gaps = append(w.gaps, window{from, v.e})
		}
		w.reads = [2]endRead{now, w.reads[0]}
	}
}

// leaderMayHaveChanged reports whether the partition may have had several leaders since the
// given time.
func (v *verifier) leaderMayHaveChanged(r ref, since moment) bool {
	index, err := strconv.ParseInt(r.partition, 10, 32)
	if err != nil {
		return true
	}
	for _, p := range v.truth().partitions(r.topic, int32(index), since, v.e) {
		if len(leadersWithin(p.leaders, since, v.e)) == 1 {
			return false
		}
	}
	return true
}

// hwmAge checks the age of the next unread record against its append time. A record that
// precedes the exporter's first read must be at least as old as that read.
func (v *verifier) hwmAge(s sample) {
	r := refOf(s)
	lag, ok := v.parsed.get(hwmLag, r)
	if !ok || (lag == 0) != v.readAll(r) {
		v.wrong(s, "nothing: nothing is readable, or not known", "age is exported without unread records")
		return
	}
	if lag == 0 {
		if s.value != 0 {
			v.wrong(s, "0", "age is not 0, but the group has no lag")
		}
		return
	}
	position := v.position(r)
	watched := v.history.watched[ref{topic: r.topic, partition: r.partition}]
	if watched == nil {
		return
	}
	for _, p := range v.partitions(s) {
		w, ok := p.end.passed(position)
		if p.lossyFrom <= v.e || !ok {
			return
		}
		least := v.s - max(w.late, watched.since)
		most := never
		if w.early > watched.since {
			most = v.e - w.early
			for _, gap := range watched.gaps {
				if gap.early <= w.late && w.early <= gap.late {
					most = max(most, v.e-gap.early)
				}
			}
		}
		slack := v.ageSlack(s)
		age := moment(s.value * float64(time.Second))
		if age >= least-slack && (most == never || age <= most+slack) {
			return
		}
		v.wrong(s, fmt.Sprintf("%v to %v", time.Duration(least), time.Duration(most)), "wrong age of the next unread record")
	}
}

// readAll reports whether the committed offset has reached the HWM, or the scrape has no
// HWM.
func (v *verifier) readAll(r ref) bool {
	commit, _ := v.parsed.get(committed, r)
	high, ok := v.parsed.get(highWater, ref{topic: r.topic, partition: r.partition})
	return !ok || commit >= high
}

// position returns the next offset that the group can read, according to the scrape.
func (v *verifier) position(r ref) int64 {
	commit, _ := v.parsed.get(committed, r)
	start, _ := v.parsed.get(logStart, ref{topic: r.topic, partition: r.partition})
	return int64(max(commit, start))
}

// passed returns when the offset first exceeded value. ok is false if that never happened.
func (q *steps) passed(value int64) (w window, ok bool) {
	i := sort.Search(len(q.values), func(i int) bool { return q.values[i] > value })
	if i == len(q.values) {
		return window{}, false
	}
	return q.windows[i], true
}

// lsoAge checks the LSO lag in seconds. With readable records, that lag equals the HWM lag
// in seconds, unless unreadable offsets come first. Without readable records, the lag is 0,
// or absent for a blocked group.
func (v *verifier) lsoAge(s sample) {
	r := refOf(s)
	lag, ok := v.parsed.get(lsoLag, r)
	n, counted := v.parsed.get(readable, r)
	nothing := (lag == 0 && !v.readAll(r)) || (counted && n == 0)
	if ok && nothing && s.value == 0 && !v.has(blockedFor, r) {
		return
	}
	if !ok || nothing {
		v.wrong(s, "nothing: nothing is readable, or not known", "age is exported without readable records")
		return
	}
	// Offsets without a readable record count only toward the HWM lag in seconds.
	commit, _ := v.parsed.get(committed, r)
	at, shown := v.history.unreadable[r]
	unreadable := (shown && at == commit) || (counted && n < lag)
	if age, ok := v.parsed.get(hwmAge, r); v.exports(hwmAge) && (!ok || s.value > age || (s.value < age && !unreadable && !v.ofLaterRecord(s))) {
		v.wrong(s, fmt.Sprint(age), "LSO and HWM lag give different ages for the same record")
	}
}

// ofLaterRecord reports whether an age can be that of a record after markers and aborted
// records. The exporter finds such a record before it has counted the whole readable lag.
// The age is then at least that of the first record that is certainly delivered.
func (v *verifier) ofLaterRecord(s sample) bool {
	r := refOf(s)
	position, watched := v.position(r), v.history.watched[ref{topic: r.topic, partition: r.partition}]
	return slices.ContainsFunc(v.partitions(s), func(p *partition) bool {
		i := slices.IndexFunc(p.delivered, func(w written) bool { return w.next > position })
		switch {
		case p.lossyFrom <= v.e || i < 0:
			return true
		case p.delivered[i].base <= position:
			return false
		}
		return watched == nil || moment(s.value*float64(time.Second))+v.ageSlack(s) >= v.s-max(momentOf(p.delivered[i].act.Answered), watched.since)
	})
}

// ageSlack returns the error allowed in an age.
func (v *verifier) ageSlack(s sample) moment {
	return moment(max(2*v.scrape.Period, time.Duration(s.value/7*float64(time.Second))) + time.Second)
}

func (v *verifier) topicHWMAge(s sample) { v.greatest(s, hwmAge) }
func (v *verifier) topicLSOAge(s sample) { v.greatest(s, lsoAge) }
func (v *verifier) groupHWMAge(s sample) { v.greatest(s, hwmAge) }
func (v *verifier) groupLSOAge(s sample) { v.greatest(s, lsoAge) }

// greatest checks a maximum over the partitions of a topic, or of a group.
func (v *verifier) greatest(s sample, part string) {
	if !v.exports(part) {
		return
	}
	most, any := 0.0, false
	for r, p := range v.parsed.byName[part] {
		if topic, one := s.labels["topic"]; r.group == s.labels["group"] && (!one || r.topic == topic) {
			most, any = max(most, p.value), true
		}
	}
	if !any || s.value != most {
		v.wrong(s, fmt.Sprint(most), "maximum does not match the partitions' values")
	}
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

// requireState requires a group's state on a topic. The caller has checked that the state's
// inputs are known.
func (v *verifier) requireState(group, topic, rule string) {
	for _, s := range v.parsed.samples {
		if s.name == topicState && s.labels["group"] == group && s.labels["topic"] == topic {
			return
		}
	}
	if v.exports(topicState) && !strings.HasPrefix(topic, "__") {
		v.absent(topicState, ref{group: group, topic: topic}, rule)
	}
}
