package alerting

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"
)

// Recorded series that keep alerts from resolving.
const (
	// blind is a cluster that has exporters, of which none reads any offsets.
	blind = "lso_exporter:blind"
	// sighted is an exporter whose last sweep read offsets.
	sighted = "lso_exporter:sighted"
	// witness is when an exporter last reported a condition. It outlasts the condition only while
	// no exporter can have seen it end.
	witness = "lso_exporter:witness"
	// unobserved is a condition whose last witness is blind.
	unobserved = "lso_exporter:unobserved"
)

// blindAfter keeps a single failed sweep from prolonging an alert. It is shorter than the least
// keep_firing_for by default, which covers the time until then.
const blindAfter = 90 * time.Second

// readWithin selects the exporters that have read offsets within a window. A complete sweep of a
// cluster without topics counts too.
func (s scope) readWithin(window time.Duration) string {
	return block(s.over("max_over_time", partitionsRead, window) + " > 0\nor " + s.over("max_over_time", alive, window) + " > 0")
}

func (s scope) blindRecords() []Record {
	const ofKind = "condition, " + ofSubject
	// A blind sidecar's successor has another address, so the whole job counts.
	blindTargets := func(others string) string {
		return block(fmt.Sprintf("(up{%s} or %s or up == 0 and on(job,instance) %s)\nunless on(job,instance) %s",
			ownJobs, s.series(alive), s.series(pastTarget), others))
	}
	// The record blind covers a cluster's only exporter.
	reported := s.fresh(s.ofConcern(kinds("=~", onTopic))) + s.on("and", "", fmt.Sprintf("count by(%s) (%s) > 1", s.by(""), s.series(pastTarget)))
	// The lookback bridges the time between a pod's end and its successor's first scrape.
	kept := block(fmt.Sprintf("%[1]s > time() - %s\nor %[1]s and on(job) %[3]s", s.series(witness), seconds(lookback), blindTargets(s.series(sighted)))) +
		s.on("unless", ofTarget, s.series(sighted))
	return []Record{{
		Name: blind,
		Expr: comment("Clusters whose exporters are all down, stale or without a broker.",
			s.most("", s.series(pastTarget)+" and on(job,instance) up")+s.on("unless", "", block(s.fresh(s.readWithin(blindAfter))))),
	}, {
		Name: sighted,
		Expr: s.fresh(s.most(ofTarget, s.series(partitionsRead)+" > 0 or "+s.series(alive)+" > 0")),
	}, {
		Name: witness,
		Expr: comment("The last report of a condition. Its own value continues while its exporter is blind and no other reports it.",
			s.most(ofKind+", "+ofTarget, fmt.Sprintf("time() * group by(%s) %s", s.by(ofKind+", "+ofTarget), block(reported))+s.on("or", ofKind, block(kept)))),
	}, {
		Name: unobserved,
		Expr: s.most(ofKind, fmt.Sprintf("%s < time() - %s\nand on(job) %s", s.series(witness), seconds(blindAfter), blindTargets(s.last(sighted, blindAfter)))),
	}}
}

// identify returns the matchers for the series of an alert in ALERTS.
func (s scope) identify(a *Alert, more ...string) []string {
	matchers := append([]string{"alertname=" + quote(a.Name)}, more...)
	for _, name := range slices.Sorted(maps.Keys(a.Labels)) {
		matchers = append(matchers, name+"="+quote(a.Labels[name]))
	}
	return matchers
}

// firing selects the series of an alert that are firing.
func (s scope) firing(a *Alert) string {
	return s.series("ALERTS", s.identify(a, `alertstate="firing"`)...)
}

// holdWhileBlind keeps an alert firing, with the value 0, while nothing can show that it has ended.
func (s scope) holdWhileBlind(a *Alert) {
	held := s.firing(a) + " and on(" + s.by("") + ") " + s.series(blind)
	if raisedBy := kindsOf(a); len(raisedBy) > 0 {
		held += "\nor " + s.firing(a) + " and on(" + s.by(ofSubject) + ") " + s.series(unobserved, among(raisedBy...))
	}
	labels := strings.Join(slices.Concat(a.Subject[1:], a.Routing), ",")
	a.Expr += "\n" + comment("Nothing resolves while its exporters are blind.", "or 0 * "+s.most(labels, held))
}
