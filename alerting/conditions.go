package alerting

import (
	"time"

	"github.com/lso-exporter/lso-exporter/internal/judge/condition"
)

// earlier is by how many tenths of alerts.keep_firing an alert resolves early. It then ends no
// later than the alerts that inhibit it (docs/alertmanager.yml).
var earlier = map[*condition.Kind]int{
	condition.Stalled: 1, condition.Blocked: 2, condition.LagSeconds: 2, condition.LagOffsets: 4,
	condition.RetentionImminent: 1, condition.RetentionNear: 2, condition.FallingBehind: 5,
}

// transactionAlerts returns the alerts on transactions whose kinds pass a test.
func (s scope) transactionAlerts(test func(*condition.Kind) bool) (alerts []Alert) {
	for _, k := range condition.Kinds() {
		if aboutTransactions(k) && test(k) {
			a := s.alertOf(k)
			s.setTransactionExpr(&a, k)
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
