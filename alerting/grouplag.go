package alerting

import (
	"fmt"
	"time"

	"github.com/lso-exporter/lso-exporter/config"
	"github.com/lso-exporter/lso-exporter/internal/judge/condition"
)

const explained = "lso_exporter:explained"

// backlog selects each exporter's value of a measure, or its last one within a gap. It reads the
// total only once, because that has a series for every group and topic.
//
// An earlier sample of unread cannot hide the total. During a gap the total may overstate the
// backlog, but a gap is too short for an alert to fire. For the same reason it bounds a sample of
// unread that lacks a staleness marker.
func (s scope) backlog(b backlog, gap time.Duration, matchers ...string) string {
	lastUnread := s.last(b.unread, gap, matchers...)
	return fmt.Sprintf("(%s and %s)\nor %s or %s", lastUnread, s.series(b.unread, matchers...), s.last(b.total, gap, matchers...), lastUnread)
}

// explainedRecord selects the lag that cadence explains. Only the default objective uses it.
func (s scope) explainedRecord() Record {
	return Record{Name: explained, Expr: s.series(pastUsualLag) + s.on(">=", ofGroupTopic, s.most(ofGroupTopic, s.backlog(backlogSeconds, 3*time.Minute)))}
}

// lagGroups returns one rule group for each objective, because rulers limit the size of a
// group.
func (s scope) lagGroups() (groups []Group) {
	var taken []string // matchers that exclude the groups of earlier objectives
	for i, o := range s.GroupLag {
		var matchers []string
		if o.Pattern() != ".*" {
			matchers = append(matchers, "group=~"+quote(o.Pattern()))
		}
		groups = append(groups, Group{
			Name: fmt.Sprint("lag-", i+1), Title: "Lag objectives", Interval: intervalFor(s.GroupLagFor, 5),
			Alerts: s.lagAlerts(o, append(matchers, taken...)),
		})
		taken = append(taken, "group!~"+quote(o.Pattern()))
	}
	return groups
}

// lagAlerts returns an objective's alerts. The label "objective" holds it as configured.
func (s scope) lagAlerts(o config.LagObjective, matchers []string) (alerts []Alert) {
	gap := longestGap(s.GroupLagFor)
	add := func(k *condition.Kind, exceeded, summary string) {
		a := s.alertOf(k)
		a.Expr = exceeded + s.unlessDormant(expected)
		if !o.Absolute() {
			a.Expr += s.on("unless", ofGroupTopic, s.series(explained))
		}
		a.For, a.Labels, a.Summary = s.GroupLagFor, map[string]string{"objective": o.String()}, s.subjectText(k)+summary
		a.Thresholds = append([]Threshold{{"alerts.group_lag", o.String()}}, a.Thresholds...)
		alerts = append(alerts, a)
	}
	if o.Offsets > 0 {
		// Sidecars report single partitions. Their sum is at least as large as each of them.
		partitions := s.most(ofSubject, s.last(backlogOffsets.unread, gap, append([]string{`partition!=""`}, matchers...)...))
		add(condition.LagOffsets, s.most(ofGroupTopic, s.fresh(fmt.Sprintf("(%s) > %d", s.backlog(backlogOffsets, gap, matchers...), o.Offsets))+
			fmt.Sprintf("\nor sum by(%s) (%s) > %d", s.by(ofGroupTopic), partitions, o.Offsets)),
			fmt.Sprintf(" is {{with $value}}{{.}}{{else}}too many{{end}} offsets behind the last stable offset; its objective is %d", o.Offsets))
	}
	if o.Age > 0 {
		add(condition.LagSeconds, s.most(ofGroupTopic, s.fresh(fmt.Sprintf("(%s) > %s", s.backlog(backlogSeconds, gap, matchers...), seconds(o.Age)))),
			" has a readable record that is {{with $value}}{{humanizeDuration .}}{{else}}too{{end}} old; its objective is "+duration(o.Age))
	}
	return alerts
}
