package condition

import (
	"fmt"
	"strings"
	"time"

	"github.com/lso-exporter/lso-exporter/internal/text"
	"github.com/lso-exporter/lso-exporter/judge/delay"
	"github.com/lso-exporter/lso-exporter/judge/handover"
	"github.com/lso-exporter/lso-exporter/judge/history"
	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/lag/cadence"
)

// LagOffsets and LagSeconds hold while a group's backlog exceeds its objective.
var (
	LagOffsets = lagKind("lag_offsets", "KafkaGroupLSOLagOffsets", "is more offsets behind than its objective allows",
		"A group's LSO lag exceeds its objective.", Unread.tooMany)
	LagSeconds = lagKind("lag_seconds", "KafkaGroupLSOLagSeconds", "has an older unread record than its objective allows",
		"A group's oldest unread record is older than its objective.", Unread.tooOld)
)

// lagKind declares one limit of an objective.
func lagKind(name, alert, summary, meaning string, exceeds func(Unread, Objective) bool) *Kind {
	return &Kind{
		Name: name, Alert: alert, Level: GroupTopic, Setting: "alerts.group_lag_for",
		Summary:  summary,
		Impact:   "No transaction blocks these records. The group may be too slow, may be working off a backlog or may have stopped.",
		NextStep: "Compare the group's consume rate with the topic's produce rate.",
		Meaning:  meaning,
		Runbook:  "group-lag",
		finder: ofEachSubject(func(s *evaluation, h *history.Subject) {
			objective := s.objectiveOf(h.Group)
			findLagging(s, h, objective, exceeds)
			if rest := objective.Rest; rest.Name != "" { // only one of the two has this kind's limit
				findLagging(s, h, Objective{Offsets: rest.Offsets, Age: rest.Age, Name: rest.Name}, exceeds)
			}
		}),
	}
}

// farBehindShare is the part of the average backlog from which a partition is named. Naming the
// others would change the detail in every sweep.
const farBehindShare = 4

func findLagging(s *evaluation, h *history.Subject, objective Objective, exceeds func(Unread, Objective) bool) {
	t := h.TopicView
	// The totals are upper bounds, and spare most subjects a visit to their partitions.
	totalsKnown := t.LSOLag.IsKnown() && t.LSOLagFor.IsKnown()
	if totalsKnown && !exceeds(Unread{t.LSOLag, t.LSOLagFor}, objective) {
		return
	}
	backlog := UnreadOf(t, t.Partitions)
	withinUsualLag := backlog.Age.IsKnown() && backlog.Age.OrZero() <= usualLag(h)
	explained := withinUsualLag && !objective.Configured
	if !exceeds(backlog, objective) || explained {
		return
	}
	c := ofRows(h, rows(t, func(row *lag.GroupPartitionView) bool {
		return unread(row) && row.LSOLag.OrZero() >= backlog.Offsets.OrZero()/lag.Count(farBehindShare*len(t.Partitions))
	}))
	c.Objective, c.OwnObjective = objective.Name, objective.Configured
	if !objective.Configured {
		c.Handover.Pause = s.pauseBehind(&c)
	}
	c.delayWhile(Dormant(h.GroupView), delay.Dormant)
	g := h.GroupView
	mayBeJob := t.Expectation.Provisional && g.Empty()
	pauseMayExcuse := mayBeJob && !c.Dormant() && !objective.Configured
	if pauseMayExcuse || s.mayBeExpected(h) {
		c.Handover.Unlearned = s.unlearned(g, handover.WithoutMembers.Of(g.Name))
	}
	c.delayWhile(mayHaveEnded(h.GroupView) && !objective.Configured, delay.NeedNotRun)
	if f := s.set.Forecasts.Of(h.Group, h.Topic); f != nil && f.CatchUp.IsKnown() {
		c.Detail = "At this rate, it catches up within " + roughly(roundUp(f.CatchUp.OrZero())) + ". " + c.Detail
	}
	c.Detail = objective.sentence() + " " + c.Detail
	s.addTimed(c)
}

// sentence states the limits of an objective, which must have at least one limit.
func (o Objective) sentence() string {
	var limits []string
	if o.Offsets > 0 {
		limits = append(limits, quantity(o.Offsets, "offset"))
	}
	switch {
	case o.Age == 0:
	case o.Age%time.Hour == 0:
		limits = append(limits, quantity(int64(o.Age.Hours()), "hour"))
	case o.Age%time.Minute == 0:
		limits = append(limits, quantity(int64(o.Age.Minutes()), "minute"))
	default:
		limits = append(limits, quantity(o.Age.Seconds(), "second"))
	}
	return "Its objective is a lag of at most " + strings.Join(limits, " and ") + "."
}

func quantity[N int64 | float64](n N, unit string) string {
	return fmt.Sprint(n, " ", text.Noun(n, unit))
}

// roundUp returns the next of 15m, 30m, 1h, 2h and so on, because each detail is a series.
func roundUp(d time.Duration) time.Duration {
	bound := 15 * time.Minute
	for bound < d {
		bound *= 2
	}
	return bound
}

// objectiveOf returns a group's objective. Matching the name is slow, and a group's subjects are
// adjacent.
func (s *evaluation) objectiveOf(group string) Objective {
	if s.objective.group != group {
		s.objective.group, s.objective.Objective = group, s.policy.Objective(group)
	}
	return s.objective.Objective
}

// Unread is the lag that counts against an objective. It excludes leading markers and aborted
// records, records behind an open transaction, and topics that the group has left.
// Aborted records after an unread committed one still count, until the group has read up to them.
type Unread struct {
	Offsets lag.OptionalInt[lag.Count]
	// Age is the age of the oldest unread record.
	Age lag.OptionalInt[time.Duration]
}

// Exceeds reports whether a backlog is known to exceed either limit of an objective.
func (b Unread) Exceeds(o Objective) bool { return b.tooMany(o) || b.tooOld(o) }

func (b Unread) tooMany(o Objective) bool {
	return o.Offsets > 0 && int64(b.Offsets.OrZero()) > o.Offsets
}

func (b Unread) tooOld(o Objective) bool { return o.Age > 0 && b.Age.OrZero() > o.Age }

// UnreadOf returns a group's backlog on some partitions of a topic. If one of them is
// unknown, the others give a lower bound, so that one offline partition hides no alert. A
// lower bound of 0 says nothing and is unknown.
//
// A partition is also unknown until the end of its leading aborted records is found, so a very large aborted
// transaction delays the ticket on lag.
func UnreadOf(t *lag.GroupTopicView, partitions []lag.GroupPartitionView) Unread {
	return sumUnread(partitions, func(row *lag.GroupPartitionView) bool { return unread(row) && !t.Left })
}

// BacklogOf is UnreadOf, even if the group has left the topic.
func BacklogOf(partitions []lag.GroupPartitionView) Unread { return sumUnread(partitions, unread) }

func sumUnread(partitions []lag.GroupPartitionView, counts func(*lag.GroupPartitionView) bool) (b Unread) {
	var offsets lag.Count
	var age time.Duration
	counted, dated := true, true
	for i := range partitions {
		switch row := &partitions[i]; {
		case row.State == lag.StateUnknown, row.Checking:
			counted, dated = false, false
		case counts(row):
			offsets += row.LSOLag.OrZero()
			if row.Empty > 1 { // a single marker is not worth a series beside the lag
				offsets -= lag.Count(row.Empty)
			}
			age = max(age, row.LSOLagFor.OrZero())
			dated = dated && row.LSOLagFor.IsKnown()
		}
	}
	if counted || offsets > 0 {
		b.Offsets = lag.KnownInt(offsets)
	}
	if dated || age > 0 {
		b.Age = lag.KnownInt(age)
	}
	return b
}

// longCycle is the cycle up to which objectives apply unchanged.
const longCycle = time.Minute

// usualLag returns the time lag that cadence explains, or 0. A record first waits for its
// producer's commit and then for the group's. A learned wait does not count for members
// that have become slow: they are late, however regularly.
//
// If a group commits every 8 minutes and its producer every 4, records may be 1.5 × (8 + 4) = 18 minutes
// old.
func usualLag(h *history.Subject) time.Duration {
	var usual time.Duration
	e := h.TopicView.Expectation
	membersSlowed := e.Basis == lag.BasisWithMembers && h.TopicView.Slowed
	if e.Usual > longCycle && !membersSlowed {
		usual = e.Usual
	}
	if transaction := h.UsualTransaction; transaction > longCycle {
		usual += transaction
	}
	return cadence.LateAfter(0, usual)
}
