package oracle

import (
	"math"
	"slices"
	"strconv"
	"strings"
	"time"
)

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
