package alerting

import (
	"fmt"
	"slices"
	"time"

	"github.com/lso-exporter/lso-exporter/internal/judge/condition"
)

// Metrics of the exporter about groups.
const (
	dormant     = "kafka_group_dormant"
	provisional = "kafka_group_provisional_allowance_seconds"
)

// Recorded series about groups.
const (
	hasRun       = "lso_exporter:group_has_run"
	expected     = "lso_exporter:group_expected"
	groupAllowed = "lso_exporter:group_allowance"
	groupStart   = "lso_exporter:group_start"
	groupAge     = "lso_exporter:group_age"
	groupLate    = "lso_exporter:group_late"
	stopOverdue  = "lso_exporter:group_stop_overdue"
)

const (
	// periodsRemembered times a day covers a weekly pattern, with a day to spare.
	periodsRemembered = 8
	// episodeGap is how long a wait may be missing and still continue. A new exporter reports it
	// again after groups.still_after.
	episodeGap = 10 * time.Minute

	// massStop is the number of groups from which a stop has one cause, such as a shared database.
	massStop = 10
	// massWindow is the time within which they must become due. Retired groups that add up over a
	// day are no mass stop.
	massWindow = 10 * time.Minute
	// massLead lets its alert fire before the first of those that it inhibits.
	massLead = 30 * time.Second
)

// ofStop are the conditions of KafkaGroupStopped. ofWait adds the others whose age must continue
// across a restart, or can be excused by what an earlier exporter knew.
var (
	ofStop = []*condition.Kind{condition.Stopped, condition.NotRecovered}
	ofWait = append([]*condition.Kind{condition.Lost, condition.Ahead}, ofStop...)
)

// among matches the series of some kinds' conditions.
func among(some ...*condition.Kind) string {
	return kinds("=~", func(k *condition.Kind) bool { return slices.Contains(some, k) })
}

// recalled selects the newest value of a record that itself looks back one period. Sampling it
// once per period costs far less than a range of eight.
func (s scope) recalled(record, labels string, period time.Duration, matchers ...string) string {
	query := s.series(record, matchers...)
	for n := time.Duration(1); n < periodsRemembered; n++ {
		query += s.on("or", labels, s.series(record, matchers...)+" offset "+duration(n*period))
	}
	return block(query)
}

// unlessDormant drops the groups that have no members, unless an exporter or a record vouches
// for them.
func (s scope) unlessDormant(record string) string {
	return s.on("unless", "group", fmt.Sprintf("(%s unless on(%s) %s)", s.series(dormant), s.by("group"), s.series(record)))
}

// groupRecords merge what all exporters, past and present, know about the waits of groups.
func (s scope) groupRecords() []Record {
	const ofKind, ofEpisode = "condition, " + ofGroupTopic, "condition, " + ofGroupTopic + ", episode"
	waits, episodes := s.series(conditions, among(ofWait...)), s.series(conditions, among(ofWait...), withEpisode)
	oldest := s.most("group", s.series(backlogSeconds.unread)+" or "+s.series(backlogSeconds.total)+" and on("+s.by("group")+") "+s.series(hasRun))
	stops := s.most(ofGroupTopic, s.series(groupLate, among(ofStop...)))
	unknown := s.most(ofGroupTopic, s.series(provisional)) + s.on("unless", "group", s.recalled(pastKnown, "group", remembered))
	return []Record{{
		Name: hasRun,
		Expr: comment("Groups without members that were seen running.",
			s.most("group", s.series(dormant))+s.on("and", "group", s.recalled(pastRunning, "group", s.GroupSeen))),
	}, {
		Name: expected,
		Expr: comment("Those of them that ran recently, or whose records have not waited for long.",
			s.most("group", s.series(hasRun))+s.on("and", "group", fmt.Sprintf("(%s or %s <= %s)", s.series(pastRunning), oldest, seconds(s.GroupSeen)))),
	}, {
		Name: groupAllowed,
		Expr: comment("The wait that cadence excuses, by this exporter or an earlier one.",
			s.most("allowance", s.series(allowances)+"\nor "+s.recalled(pastAllowed, "allowance", remembered, "allowance=~"+quote(condition.LearnedAllowances)))+
				s.on("and", "allowance", waits)),
	}, {
		Name: groupStart,
		Expr: comment("When a wait began. Its own last value carries that across exporter restarts.",
			fmt.Sprintf("min by(%s) %s", s.by(ofEpisode), block(s.fresh(fmt.Sprintf("timestamp(%[1]s) - %[1]s", episodes))+"\nor "+s.last(groupStart, episodeGap)))+
				s.on("and", ofEpisode, episodes)),
	}, {
		Name: groupAge,
		Expr: comment("How long it had lasted at its last sample, which may lack a staleness marker.",
			s.most(ofKind+", allowance", s.fresh(block(fmt.Sprintf("timestamp(%s) - on(%s) group_left() %s\nor %s", episodes, s.by(ofEpisode), s.most(ofEpisode, s.series(groupStart)), waits))))),
	}, {
		Name: groupLate,
		Expr: comment("The part of that age that cadence does not excuse.",
			s.most(ofKind, fmt.Sprintf("%[1]s - on(%s) group_left() %s\nor %[1]s", s.series(groupAge), s.by("allowance"), s.most("allowance", s.series(groupAllowed))))+" >= 0"),
	}, {
		Name: stopOverdue,
		Expr: comment("How long a stop has been due. A group that no exporter has seen working gets more time.",
			block(stops+" - "+block(unknown)+"\nor "+stops)+" - "+seconds(s.GroupStopped)+s.unlessDormant(expected)),
	}}
}

// groupAlerts returns the pages on groups and the alerts that read a recorded wait, and then the
// warnings on deadlines and trends. A page stays in the rule group of earlier releases, because a
// reload would otherwise lose its state.
func (s scope) groupAlerts() (waits, deadlines []Alert) {
	for _, k := range condition.Kinds() {
		if k.Level != condition.GroupTopic || k.OfTransaction || slices.Contains([]*condition.Kind{condition.NotRecovered, condition.LagOffsets, condition.LagSeconds}, k) {
			continue
		}
		a := s.alertOf(k)
		a.Expr = s.groupExpr(&a, k)
		if k.Critical || slices.Contains(ofWait, k) {
			waits = append(waits, a)
		} else {
			deadlines = append(deadlines, a)
		}
	}
	return append(waits, s.massStopAlert()), deadlines
}

// groupExpr returns the expression of a kind's alert. A firing alert continues while an exporter
// has the condition at all, because a new one needs time before it would raise it.
func (s scope) groupExpr(a *Alert, k *condition.Kind) string {
	present := s.most(ofGroupTopic, s.fresh(s.series(conditions, named(k))))
	switch k {
	case condition.Stopped:
		a.Thresholds = append(a.Thresholds, Threshold{"alerts.group_seen", duration(s.GroupSeen)})
		a.candidates = s.series(stopOverdue)
		continues := s.series(stopOverdue) + " and on(" + s.by(ofGroupTopic) + ") " + s.firing(a)
		return s.most(ofGroupTopic, s.series(groupAge, among(ofStop...))) + s.on("and", ofGroupTopic, block(s.series(stopOverdue)+" > 0\nor "+continues))
	case condition.Lost:
		late := s.most(ofGroupTopic, s.series(groupLate, named(k)))
		a.candidates = s.series(groupLate, named(k))
		return block(late+s.exceeds(k)+"\nor "+late+" and on("+s.by(ofGroupTopic)+") "+s.firing(a)) + s.unlessDormant(hasRun)
	case condition.Ahead:
		return s.most(ofGroupTopic, s.series(groupLate, named(k))) + s.exceeds(k)
	case condition.RetentionNear, condition.RetentionImminent:
		a.candidates = s.series(conditions, named(k))
		due := s.series(conditions, named(k), "allowance!="+quote(condition.TooEarly))
		return present + s.on("and", ofGroupTopic, "("+due+" or "+s.firing(a)+")") + s.unlessDormant(hasRun)
	}
	if k.Event { // a new exporter does not know it
		return present + "\nor " + s.most(ofGroupTopic, s.over("min_over_time", conditions, condition.EventLasts-shortestWindow, named(k))) + " < " + seconds(shortestWindow)
	}
	return present + s.exceeds(k)
}

func (s scope) massStopAlert() Alert {
	a := Alert{
		Name: "KafkaGroupMassStop", Severity: Critical, Subject: s.subject(""), Runbook: "groups-stopped",
		KeepFiring:  s.KeepFiring * 7 / 5, // outlasts the alerts that it inhibits
		Summary:     "{{with $value}}{{.}}{{else}}Many{{end}} groups" + s.ofCluster() + " have stopped together",
		Description: "They probably share a cause, such as a database, a deployment or a credential. Their own pages are inhibited.",
		NextStep:    "List them with the query ALERTS{alertname=\"KafkaGroupStopped\"}, and look for what they share.",
		Meaning:     fmt.Sprintf("At least %d groups have stopped within %s.", massStop, duration(massWindow)),
		Thresholds:  []Threshold{{condition.Stopped.Setting, duration(s.GroupStopped)}},
	}
	count := func(limits string) string {
		return fmt.Sprintf("count by(%s) (%s) >= %d", s.by(""), s.most("group", s.series(stopOverdue)+limits), massStop)
	}
	due := " > " + seconds(-massLead)
	a.Expr = count(due) + s.on("and", "", block(count(due+" < "+seconds(massWindow))+"\nor "+s.firing(&a)))
	return a
}
