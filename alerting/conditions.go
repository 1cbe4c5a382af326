package alerting

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/lso-exporter/lso-exporter/internal/judge/condition"
)

// Recorded series that single alerts need.
const (
	dueSince      = "lso_exporter:due_since"
	applicationOf = "lso_exporter:application"
	late          = "lso_exporter:late"
)

// subjects are the labels of each level, without the cluster's.
var subjects = map[condition.Level]string{
	condition.Partition: "topic, partition", condition.GroupTopic: ofGroupTopic, condition.GroupPartition: ofSubject,
	condition.Application: "application", condition.Broker: "broker",
}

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

// ageOf returns the recorded series of a kind's age. It omits what cadence excuses, unless
// the operator chose the threshold.
func (s scope) ageOf(k *condition.Kind) string {
	if _, chosen := s.Absolute()[k.Setting]; k.Relaxed && chosen {
		return age
	}
	return unusual
}

// exceeds compares with a kind's threshold, if it has one.
func (s scope) exceeds(k *condition.Kind) string {
	if k.Setting == "" {
		return ""
	}
	return " > " + seconds(s.Thresholds()[k.Setting])
}

// due selects the conditions of a kind that have held for long enough.
func (s scope) due(k *condition.Kind) string { return s.series(s.ageOf(k), named(k)) + s.exceeds(k) }

func (s scope) setExpr(a *Alert, k *condition.Kind) {
	labels, threshold := subjects[k.Level], s.Thresholds()[k.Setting]
	switch {
	case k.OfTransaction:
		a.Expr = s.most(labels, s.due(k)) + s.on("*", ofSubject, "group_left(application) "+s.series(applicationOf))
		a.Routing = []string{"application"}
	case k.Event:
		a.Expr = fmt.Sprintf("time() - %s < %s", s.most(labels, s.over("max_over_time", start, condition.EventLasts, named(k))), seconds(condition.EventLasts))
	case k.Level == condition.Application:
		// Nothing in Kafka identifies these episodes, so Prometheus counts the time.
		a.Expr, a.For = s.most(labels, s.fresh(s.last(conditions, longestGap(threshold), named(k))))+" > 0", threshold
	case k == condition.Stopped:
		both := s.series(unusual, `condition=~"`+k.Name+"|"+condition.NotRecovered.Name+`"`)
		a.Records = []Record{{Name: late, Expr: both + " - " + s.series(allowed) + "\nor " + both}}
		a.Expr = s.most(labels, s.series(late)+s.exceeds(k)+"\n"+comment("A new exporter continues a crash loop, unless one has seen it end.", "or "+s.series(late))+
			s.on("  and", labels, s.over("max_over_time", late, 10*time.Minute, named(condition.NotRecovered))+s.exceeds(k))+
			s.on("  unless", labels, s.last(conditions, 10*time.Minute, named(condition.NotRecovered))+" == 0"))
		a.Thresholds = append(a.Thresholds, Threshold{"alerts.group_seen", duration(s.GroupSeen)})
	case k.Level == condition.GroupTopic:
		a.Expr = s.most(labels, s.due(k))
	default:
		// These have no episode either. A new exporter starts at 0 and continues the alert.
		a.Expr = s.most(labels, s.over("max_over_time", s.ageOf(k), max(2*threshold, 3*time.Minute), named(k))) + s.exceeds(k) +
			s.on("and", labels, s.series(s.ageOf(k), named(k)))
	}
}

// applicationRecords choose the label "application" of a transaction's alerts. A changed
// label would be a new alert and a second page, so the first choice lasts for the episode.
func (s scope) applicationRecords() []Record {
	var due, immediate []string
	for _, k := range condition.Kinds() {
		switch {
		case k.OfTransaction && k.Setting == "":
			immediate = append(immediate, k.Name)
		case k.OfTransaction:
			due = append(due, s.due(k))
		}
	}
	due = append(due, s.series(unusual, "condition=~"+quote(strings.Join(immediate, "|"))))
	return []Record{{
		Name: dueSince,
		Expr: fmt.Sprintf("time() + 0 * (%s or on(%s) %s)", s.last(start, 5*time.Minute, `application!=""`), s.by(ofCondition), s.series(start)) +
			s.on("and", ofCondition, block(strings.Join(due, "\nor "))),
	}, {
		// The last line serves an alert whose threshold was edited in the file. The other
		// conditions of a partition come with one of those that it names.
		Name: applicationOf,
		Expr: comment("The application at the first alert.", fmt.Sprintf("group by(%s) (bottomk by(%s) %s)",
			s.by(ofSubject+", application"), s.by(ofSubject), block("1, "+s.over("min_over_time", dueSince, episodeMemory)+
				s.on("and", ofSubject+", episode", s.series(start))+
				s.on("or", ofSubject, s.series(start, `condition=~"stalled|completing|blocked"`))))),
	}}
}
