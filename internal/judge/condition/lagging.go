package condition

import (
	"time"

	"github.com/lso-exporter/lso-exporter/internal/judge/cadence"
	"github.com/lso-exporter/lso-exporter/lag"
)

// LagOffsets and LagSeconds hold while a group's backlog exceeds its objective. An
// objective may be known only to the rules, so these compare the exported Backlog and
// Set.UsualLags. The conditions serve the reports and name the members.
var (
	LagOffsets = lagKind("lag_offsets", "KafkaGroupLSOLagOffsets", "is more offsets behind than its objective allows",
		"A group's LSO lag exceeds its objective.",
		func(b Backlog, o Objective) bool { return o.Offsets > 0 && int64(value(b.Offsets)) > o.Offsets })
	LagSeconds = lagKind("lag_seconds", "KafkaGroupLSOLagSeconds", "has an older unread record than its objective allows",
		"A group's oldest unread record is older than its objective.",
		func(b Backlog, o Objective) bool { return o.Age > 0 && value(b.Age) > o.Age })
)

// lagKind declares one limit of an objective.
func lagKind(name, alert, summary, meaning string, exceeds func(Backlog, Objective) bool) *Kind {
	return &Kind{
		Name: name, Alert: alert, Level: GroupTopic, Setting: "alerts.group_lag_for",
		Summary:  summary,
		Impact:   "No transaction blocks these records. The group is too slow or has stopped.",
		NextStep: "Compare the group's consume rate with the topic's produce rate.",
		Meaning:  meaning,
		Runbook:  "group-lag",
		finder:   func() func(*sweep) { return (&lagging{exceeds: exceeds}).find },
	}
}

type lagging struct {
	exceeds func(Backlog, Objective) bool
	since   map[Subject]time.Time
}

func (m *lagging) find(s *sweep) {
	since := make(map[Subject]time.Time)
	var group *lag.GroupView
	var objective Objective
	for g, t := range s.groupTopics() {
		if g != group {
			group, objective = g, s.policy.Objective(g.Name)
		}
		subject, backlog, usual := Subject{Group: g.Name, Topic: t.Topic}, BacklogOf(t, t.Partitions), usualLag(s, g, t.Topic)
		if usual > 0 {
			s.set.UsualLags[subject] = usual
		}
		explained := !objective.Absolute && backlog.Age.IsKnown() && value(backlog.Age) <= usual
		if !m.exceeds(backlog, objective) || explained {
			continue
		}
		if since[subject] = m.since[subject]; since[subject].IsZero() {
			since[subject] = s.Ended
		}
		// Naming only the partitions that are far behind keeps the detail the same between sweeps.
		behind := rows(t, func(row *lag.GroupPartitionView) bool {
			return unread(row) && value(row.LSOLag) >= value(backlog.Offsets)/lag.Count(4*len(t.Partitions))
		})
		s.add(Condition{Subject: subject, For: s.Ended.Sub(since[subject]), Detail: owners(g, behind), Dormant: Dormant(g)})
	}
	m.since = since
}

// Backlog is the lag that counts against an objective. It excludes transaction markers,
// records behind an open transaction, and topics that the group has left.
type Backlog struct {
	Offsets lag.Optional[lag.Count]
	// Age is that of the oldest unread record.
	Age lag.Optional[time.Duration]
}

// BacklogOf returns a group's backlog on some partitions of a topic. If one of them is
// unknown, the others give a lower bound, so that one offline partition hides no alert. A
// lower bound of 0 says nothing and is unknown.
func BacklogOf(t *lag.GroupTopicView, partitions []lag.GroupPartitionView) (b Backlog) {
	var offsets lag.Count
	var age time.Duration
	counted, dated := true, true
	exempt := left(t)
	for i := range partitions {
		switch row := &partitions[i]; {
		case row.State == "":
			counted, dated = false, false
		case unread(row) && !exempt:
			offsets, age = offsets+value(row.LSOLag), max(age, value(row.LSOLagFor))
			dated = dated && row.LSOLagFor.IsKnown()
		}
	}
	if counted || offsets > 0 {
		b.Offsets = lag.Known(offsets)
	}
	if dated || age > 0 {
		b.Age = lag.Known(age)
	}
	return b
}

// longCycle is the cycle up to which objectives apply unchanged.
const longCycle = time.Minute

// usualLag returns the time lag that cadence explains, or 0. A record first waits for its
// producer's commit and then for the group's.
func usualLag(s *sweep, g *lag.GroupView, topic string) time.Duration {
	var usual time.Duration
	for _, cycle := range []time.Duration{value(g.CommitInterval), usualTransaction(s, topic)} {
		if cycle > longCycle {
			usual += cycle
		}
	}
	return cadence.LateAfter(0, usual)
}

// usualTransaction returns the longest usual transaction duration on a topic, or 0.
func usualTransaction(s *sweep, topic string) (longest time.Duration) {
	if t := s.topic(topic); t != nil {
		for i := range t.Partitions {
			longest = max(longest, value(t.Partitions[i].UsualTransaction))
		}
	}
	return longest
}
