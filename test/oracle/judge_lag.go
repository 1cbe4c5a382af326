package oracle

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// commitLogs returns the sample's possible partitions, and the group's commit log for each.
func (v *verifier) commitLogs(s sample) (parts []*partition, logs []*commitLog) {
	if internal(s.labels["topic"]) {
		return nil, nil
	}
	parts = v.partitions(s)
	for _, p := range parts {
		logs = append(logs, v.truth().commits[commitKey{s.labels["group"], p.partitionKey}])
	}
	return parts, logs
}

func (v *verifier) committed(s sample) {
	_, logs := v.commitLogs(s)
	var allowed []string
	for _, log := range logs {
		values, _ := log.values(v.commitsSince(s.labels["group"]), v.e)
		for _, c := range values {
			if float64(c) == s.value {
				return
			}
			allowed = append(allowed, strconv.FormatInt(c, 10))
		}
	}
	if len(allowed) == 0 && len(logs) > 0 {
		allowed = []string{"nothing: there was no commit"}
	}
	if len(logs) > 0 {
		v.wrong(s, strings.Join(allowed, ", "), "wrong committed offset")
	}
}

// commitsSince returns the earliest time whose committed offsets the sweep may have read.
// That is normally the sweep's start. After a failover, the new coordinator can return
// older offsets, because its HWM trails the old leader's.
func (v *verifier) commitsSince(group string) moment {
	g := v.truth().groups[group]
	if g == nil {
		return v.s
	}
	return v.truth().brokerSet.oldestVisibleState(leadersWithin(g.leaderHistory, always, v.e), v.s, v.e)
}

func (v *verifier) hwmLag(s sample) {
	v.lag(s, highWater, func(p *partition) *steps { return &p.high })
}

func (v *verifier) lsoLag(s sample) { v.lag(s, lastStable, nil) }

// lag checks a lag against the offsets in the same scrape. If steps is not nil, the lag
// must also be within the model's bounds.
func (v *verifier) lag(s sample, end string, steps func(*partition) *steps) {
	r := refOf(s)
	at := ref{topic: r.topic, partition: r.partition}
	commit, ok := v.parsed.get(committed, r)
	bound, also := v.parsed.get(end, at)
	start, too := v.parsed.get(logStart, at)
	if ok && also && too {
		if want := max(0, bound-max(commit, start)); s.value != want {
			v.wrong(s, fmt.Sprintf("max(0, %v − max(%v, %v))", bound, commit, start), "lag does not match the exported offsets")
		}
	} else if v.exports(committed) && v.exports(end) && v.exports(logStart) {
		v.wrong(s, "nothing without a commit, "+end+" and "+logStart, "lag is exported without its offsets")
	}
	if steps == nil {
		return
	}
	parts, logs := v.commitLogs(s)
	allowed, rule := "nothing: there was no commit", "a lag is shown without a commit"
	for i, p := range parts {
		if p.lossyFrom <= v.e {
			return
		}
		least, most, none := v.lagBounds(p, s.labels["group"], logs[i])
		if none {
			continue
		}
		if s.value >= float64(least) && s.value <= float64(most) {
			return
		}
		allowed, rule = fmt.Sprintf("%d to %d", least, most), "wrong lag"
	}
	if len(parts) > 0 {
		v.wrong(s, allowed, rule)
	}
}

// lagBounds bounds the lag against the high watermark.
func (v *verifier) lagBounds(p *partition, group string, log *commitLog) (least, most int64, none bool) {
	values, _ := log.values(v.commitsSince(group), v.e)
	if len(values) == 0 {
		return 0, 0, true
	}
	startLo, _ := p.start.bounds(v.s, v.e)
	startHi := p.start.most(v.s, v.e)
	highLo, highHi := p.high.bounds(v.s, v.e)
	least = max(0, highLo-max(slices.Max(values), startHi))
	most = max(0, highHi-max(slices.Min(values), startLo))
	return least, most, false
}

func (v *verifier) lost(s sample) {
	r := refOf(s)
	commit, ok := v.parsed.get(committed, r)
	start, also := v.parsed.get(logStart, ref{topic: r.topic, partition: r.partition})
	if !ok || !also || s.value != start-commit || s.value <= 0 {
		v.wrong(s, fmt.Sprintf("%v − %v where that is above 0", start, commit), "wrong number of lost offsets")
	}
}

func (v *verifier) ahead(s sample) {
	r := refOf(s)
	commit, ok := v.parsed.get(committed, r)
	high, also := v.parsed.get(highWater, ref{topic: r.topic, partition: r.partition})
	if !ok || !also || s.value != commit-high || s.value <= 0 {
		v.wrong(s, fmt.Sprintf("%v − %v where that is above 0", commit, high), "wrong number of offsets ahead")
		return
	}
	if last := v.before; last == nil || !last.isAhead(r) {
		v.wrong(s, "nothing: the offset was not ahead in the previous sweep", "committed offset is reported as ahead after only one sweep")
	}
}

// isAhead reports whether the scrape has a commit above the high watermark.
func (v *verifier) isAhead(r ref) bool {
	commit, ok := v.parsed.get(committed, r)
	high, also := v.parsed.get(highWater, ref{topic: r.topic, partition: r.partition})
	return ok && also && commit > high
}

func (v *verifier) topicHWMLag(s sample) { v.sum(s, hwmLag) }
func (v *verifier) topicLSOLag(s sample) { v.sum(s, lsoLag) }

// sum checks that a topic's lag is the sum over its partitions, and that no partition is
// missing.
func (v *verifier) sum(s sample, part string) {
	group, topic := s.labels["group"], s.labels["topic"]
	if internal(topic) {
		return
	}
	if incarnations := v.truth().incarnations(topic, v.s, v.e); len(incarnations) == 0 {
		v.wrong(s, "nothing: the topic did not exist", "nonexistent topic is exported")
		return
	}
	for _, r := range v.committedPartitions(group, topic) {
		if _, ok := v.parsed.get(part, r); !ok && v.exports(part) {
			v.wrong(s, "nothing: partition "+r.partition+" is missing", "sum is exported although a term is missing")
			return
		}
	}
	if !v.exports(part) {
		v.sumBounds(s, group, topic)
		return
	}
	want, any := 0.0, false
	for r, p := range v.parsed.byName[part] {
		if r.group == group && r.topic == topic {
			want, any = want+p.value, true
		}
	}
	if !any {
		v.wrong(s, "nothing: none of its parts is shown", "sum is exported without any term")
	} else if s.value != want {
		v.wrong(s, fmt.Sprint(want), "sum does not match its terms")
	}
}

func (v *verifier) groupHWMLag(s sample) { v.sumOfTopics(s, topicHWMLag) }
func (v *verifier) groupLSOLag(s sample) { v.sumOfTopics(s, topicLSOLag) }

// sumOfTopics checks a sum over all topics of a group.
func (v *verifier) sumOfTopics(s sample, part string) {
	if !v.exports(part) {
		return
	}
	group := s.labels["group"]
	want, topics := 0.0, map[string]bool{}
	for r, p := range v.parsed.byName[part] {
		if r.group == group {
			want += p.value
			topics[r.topic] = true
		}
	}
	for r := range v.parsed.byName[committed] {
		if r.group == group && !topics[r.topic] {
			v.wrong(s, "nothing: topic "+r.topic+" is missing", "sum is exported although a term is missing")
			return
		}
	}
	if len(topics) == 0 {
		v.wrong(s, "nothing: none of its parts is shown", "sum is exported without any term")
	} else if s.value != want {
		v.wrong(s, fmt.Sprint(want), "sum does not match its terms")
	}
}

// sumBounds checks a topic's HWM lag against the model, for scrapes without partition lags.
func (v *verifier) sumBounds(s sample, group, topic string) {
	if s.name != topicHWMLag {
		return
	}
	var least, most int64
	for _, incarnation := range v.truth().incarnations(topic, v.s, v.e) {
		for _, p := range incarnation.partitions {
			log := v.truth().commits[commitKey{group, p.partitionKey}]
			lo, hi, none := v.lagBounds(p, group, log)
			if none {
				continue
			}
			if _, maybe := log.values(v.commitsSince(group), v.e); !maybe {
				least += lo
			}
			most += hi
		}
	}
	if s.value < float64(least) || s.value > float64(most) {
		v.wrong(s, fmt.Sprintf("%d to %d", least, most), "wrong sum")
	}
}

// committedPartitions returns the topic's partitions on which the group certainly had a
// committed offset throughout the sweep.
func (v *verifier) committedPartitions(group, topic string) []ref {
	incarnation := v.truth().certainTopic(topic, v.s, v.e)
	if incarnation == nil {
		return nil
	}
	var out []ref
	for _, p := range incarnation.partitions {
		if _, none := v.truth().commits[commitKey{group, p.partitionKey}].values(v.commitsSince(group), v.e); !none {
			out = append(out, ref{group, topic, strconv.Itoa(int(p.index))})
		}
	}
	return out
}
