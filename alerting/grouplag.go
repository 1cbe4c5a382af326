package alerting

import (
	"fmt"
	"time"

	"github.com/lso-exporter/lso-exporter/config"
	"github.com/lso-exporter/lso-exporter/internal/judge/condition"
)

const explained = "lso_exporter:explained"

// backlog selects each exporter's value of a measure, or its last one within a gap, if that passes
// a filter. The total has a series for every group and topic, so it is read once and filtered early.
//
// An earlier sample of unread cannot hide the total. During a gap the total may overstate the
// backlog, but a gap is too short for an alert to fire. For the same reason it bounds a sample of
// unread that lacks a staleness marker.
func (s scope) backlog(b backlog, filter string, gap time.Duration, matchers ...string) string {
	lastUnread, lastTotal := s.last(b.unread, gap, matchers...), s.last(b.total, gap, matchers...)
	present := fmt.Sprintf("(%s and %s)", lastUnread, s.series(b.unread, matchers...))
	return block(fmt.Sprintf("%s\nor (%s or %s)%s", present, lastTotal, lastUnread, filter)) + filter
}

// explainedRecord selects the lag that cadence explains. Only the default objective uses it.
func (s scope) explainedRecord() Record {
	const gap = 3 * time.Minute // the most that longestGap returns
	usual, b := s.series(pastUsualLag), backlogSeconds
	age := s.series(b.unread) + "\nor " + s.last(b.total, gap) + s.on("  and", ofGroupTopic, usual) + "\nor " + s.last(b.unread, gap)
	return Record{Name: explained, Expr: usual + s.on(">=", ofGroupTopic, s.most(ofGroupTopic, age))}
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
			Name: fmt.Sprint("lag-", i+1), Title: "Lag objectives", Interval: intervalFor(s.GroupLagFor),
			Alerts: s.lagAlerts(o, append(matchers, taken...)),
		})
		taken = append(taken, "group!~"+quote(o.Pattern()))
	}
	return groups
}

// lagAlerts returns an objective's alerts. The label "objective" holds it as configured.
func (s scope) lagAlerts(o config.LagObjective, matchers []string) (alerts []Alert) {
	gap := longestGap(s.GroupLagFor)
	// above compares with the limit. sums continues the query with further values that exceed it.
	add := func(k *condition.Kind, b backlog, above, sums, summary string) {
		a := s.alertOf(k)
		a.Labels = map[string]string{"objective": o.String()}
		// The alert needs these series twice, and finding them reads every group and topic.
		a.Records = []Record{{Name: b.excess, Labels: a.Labels, Expr: s.most(ofGroupTopic, s.fresh(s.backlog(b, above, gap, matchers...))+sums)}}
		a.candidates = s.series(b.excess, matchers...)
		a.Expr = s.most(ofGroupTopic, a.candidates) + s.unlessDormant(expected)
		if !o.Absolute() {
			a.Expr += s.on("unless", ofGroupTopic, s.series(explained))
		}
		a.For, a.Summary = s.GroupLagFor, s.subjectText(k)+summary
		a.Thresholds = append([]Threshold{{"alerts.group_lag", o.String()}}, a.Thresholds...)
		alerts = append(alerts, a)
	}
	if o.Offsets > 0 {
		// Sidecars report single partitions. Their sum is at least as large as each of them.
		partitions := s.most(ofSubject, s.last(backlogOffsets.unread, gap, append([]string{`partition!=""`}, matchers...)...))
		add(condition.LagOffsets, backlogOffsets, fmt.Sprint(" > ", o.Offsets),
			fmt.Sprintf("\nor sum by(%s) (%s) > %d", s.by(ofGroupTopic), partitions, o.Offsets),
			fmt.Sprintf(" is {{with $value}}{{.}}{{else}}too many{{end}} offsets behind the last stable offset; its objective is %d", o.Offsets))
	}
	if o.Age > 0 {
		add(condition.LagSeconds, backlogSeconds, " > "+seconds(o.Age), "",
			" has a readable record that is {{with $value}}{{humanizeDuration .}}{{else}}too{{end}} old; its objective is "+duration(o.Age))
	}
	return alerts
}
