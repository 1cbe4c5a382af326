package alerting

import (
	"fmt"
	"slices"
	"time"

	"github.com/lso-exporter/lso-exporter/internal/judge/condition"
)

// late is a recorded series that only KafkaGroupStopped needs.
const late = "lso_exporter:late"

// earlier is by how many tenths of alerts.keep_firing an alert resolves early. Each ends one
// evaluation before the alerts that inhibit it (docs/alertmanager.yml).
var earlier = map[*condition.Kind]int{
	condition.Stalled: 1, condition.Blocked: 2, condition.LagSeconds: 2, condition.LagOffsets: 4,
	condition.RetentionImminent: 1, condition.RetentionNear: 2, condition.FallingBehind: 5,
}

// alertsOf returns the alerts of the kinds that pass a test.
func (s scope) alertsOf(test func(*condition.Kind) bool) (alerts []Alert) {
	for _, k := range condition.Kinds() {
		if test(k) && !slices.Contains([]*condition.Kind{condition.NotRecovered, condition.LagOffsets, condition.LagSeconds}, k) {
			a := s.alertOf(k)
			s.setExpr(&a, k)
			alerts = append(alerts, a)
		}
	}
	return alerts
}

// alertOf returns a kind's alert without its expression.
func (s scope) alertOf(k *condition.Kind) Alert {
	a := Alert{
		Name: k.Alert, Severity: Warning, Subject: s.subject(subjects[k.Level]), Runbook: k.Runbook, Meaning: k.Meaning,
		// Related conditions do not end at the same instant, and an alert that outlasted its
		// cause would notify on its own.
		KeepFiring: s.KeepFiring * time.Duration(10-earlier[k]) / 10,
	}
	if k.Critical {
		a.Severity = Critical
	}
	if k.Setting != "" {
		a.Thresholds = []Threshold{{k.Setting, duration(s.Thresholds()[k.Setting])}}
	}
	s.annotate(&a, k)
	return a
}

// exceeds compares with a kind's threshold, if it has one.
func (s scope) exceeds(k *condition.Kind) string {
	if k.Setting == "" {
		return ""
	}
	return " > " + seconds(s.Thresholds()[k.Setting])
}

// due selects the conditions of a kind that have held for long enough.
func (s scope) due(k *condition.Kind) string { return s.series(unusual, named(k)) + s.exceeds(k) }

func (s scope) setExpr(a *Alert, k *condition.Kind) {
	labels := subjects[k.Level]
	switch {
	case aboutTransactions(k):
		s.setTransactionExpr(a, k)
	case k.Event:
		a.Expr = fmt.Sprintf("time() - %s < %s", s.most(labels, s.over("max_over_time", start, condition.EventLasts, named(k))), seconds(condition.EventLasts))
	case k == condition.Stopped:
		both := s.series(unusual, `condition=~"`+k.Name+"|"+condition.NotRecovered.Name+`"`)
		a.Records = []Record{{Name: late, Expr: both + " - " + s.series(allowed) + "\nor " + both}}
		a.Expr = s.most(labels, s.series(late)+s.exceeds(k)+"\n"+comment("A new exporter continues a crash loop, unless one has seen it end.", "or "+s.series(late))+
			s.on("  and", labels, s.over("max_over_time", late, 10*time.Minute, named(condition.NotRecovered))+s.exceeds(k))+
			s.on("  unless", labels, s.last(conditions, 10*time.Minute, named(condition.NotRecovered))+" == 0"))
		a.Thresholds = append(a.Thresholds, Threshold{"alerts.group_seen", duration(s.GroupSeen)})
	default:
		a.Expr = s.most(labels, s.due(k))
	}
}
