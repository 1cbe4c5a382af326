package alerting

import (
	"maps"
	"slices"
	"strings"
	"time"
)

// blind is the recorded series of a cluster that has exporters, of which none reads any offsets.
const blind = "lso_exporter:blind"

// blindAfter keeps a single failed sweep from prolonging an alert. It is shorter than the least
// keep_firing_for by default, which covers the time until then.
const blindAfter = 90 * time.Second

func (s scope) blindRecord() Record {
	// A complete sweep of a cluster without topics reads no partition either.
	recently := func(metric string) string { return s.over("max_over_time", metric, blindAfter) + " > 0" }
	return Record{
		Name: blind,
		Expr: comment("Clusters whose exporters are all down, stale or without a broker.",
			s.most("", s.series(pastTarget)+" and on(job,instance) up")+s.on("unless", "", block(s.fresh(block(recently(partitionsRead)+"\nor "+recently(alive)))))),
	}
}

// firing selects the series of an alert that are firing.
func (s scope) firing(a *Alert) string {
	matchers := []string{"alertname=" + quote(a.Name), `alertstate="firing"`}
	for _, name := range slices.Sorted(maps.Keys(a.Labels)) {
		matchers = append(matchers, name+"="+quote(a.Labels[name]))
	}
	return s.series("ALERTS", matchers...)
}

// holdWhileBlind keeps an alert firing, with the value 0, while nothing can show that it has ended.
func (s scope) holdWhileBlind(a *Alert) {
	labels := strings.Join(slices.Concat(a.Subject[1:], a.Routing), ",")
	a.Expr += "\n" + comment("Nothing resolves while no exporter reads the cluster.",
		"or 0 * "+s.most(labels, s.firing(a))+" and on("+s.by("")+") "+s.series(blind))
}
