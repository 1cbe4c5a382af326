package oracle

import "fmt"

// The kafka_exporter metrics are compared with the native metrics of the same scrape. The
// native metrics are checked against the model.

// aliasOf returns a check that a sample equals the corresponding sample of the named
// metric.
func aliasOf(name string) func(*verifier, sample) {
	return func(v *verifier, s sample) {
		r := refOf(s)
		r.group = s.labels["consumergroup"]
		want, ok := v.parsed.get(name, r)
		switch {
		case !ok && v.exports(name):
			v.wrong(s, "nothing without "+name, "alias is exported without its native metric")
		case ok && s.value != want:
			v.wrong(s, fmt.Sprintf("%v, as %s says", want, name), "alias differs from its native metric")
		}
	}
}

// underReplicated checks that the sample is 1 if a replica is out of sync, and otherwise 0.
func (v *verifier) underReplicated(s sample) {
	all, ok := v.parsed.get(replicas, refOf(s))
	some, also := v.parsed.get(inSync, refOf(s))
	want := 0.0
	if some < all {
		want = 1
	}
	if ok && also && s.value != want {
		v.wrong(s, fmt.Sprintf("%v: %v of %v replicas are in sync", want, some, all), "under-replication does not match the ISR")
	}
}

// preferred checks only for 0 or 1, because the model does not know the preferred leader.
func (v *verifier) preferred(s sample) {
	if s.value != 0 && s.value != 1 {
		v.wrong(s, "0 or 1", "boolean is neither 0 nor 1")
	}
}

// lagWithLost checks that the sample is the HWM lag plus the lost offsets.
func (v *verifier) lagWithLost(s sample) {
	r := ref{s.labels["consumergroup"], s.labels["topic"], s.labels["partition"]}
	behind, ok := v.parsed.get(hwmLag, r)
	gone, _ := v.parsed.get(lost, r)
	switch {
	case !ok && v.exports(hwmLag):
		v.wrong(s, "nothing without "+hwmLag, "alias is exported without its native metric")
	case ok && s.value != behind+gone:
		v.wrong(s, fmt.Sprintf("%v + %v", behind, gone), "lag does not match the exported offsets")
	}
}

// sumOf returns a check that a sample is the sum over the partitions of its group and
// topic.
func sumOf(part string) func(*verifier, sample) {
	return func(v *verifier, s sample) {
		want := 0.0
		for _, p := range v.parsed.samples {
			if p.name == part && p.labels["consumergroup"] == s.labels["consumergroup"] && p.labels["topic"] == s.labels["topic"] {
				want += p.value
			}
		}
		if v.exports(part) && s.value != want {
			v.wrong(s, fmt.Sprint(want), "sum does not match its terms")
		}
	}
}

// countOf returns a check that a sample counts the named metric's series, in its topic or
// in the cluster.
func countOf(name string) func(*verifier, sample) {
	return func(v *verifier, s sample) {
		want := 0.0
		for _, p := range v.parsed.samples {
			if p.name == name && (s.labels["topic"] == "" || p.labels["topic"] == s.labels["topic"]) {
				want++
			}
		}
		if v.exports(name) && s.value != want {
			v.wrong(s, fmt.Sprint(want), "count does not match the exported series")
		}
	}
}
