package groupstate

import (
	"time"

	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/lag/activity"
	"github.com/lso-exporter/lso-exporter/lag/cadence"
	"github.com/lso-exporter/lso-exporter/lag/guess"
)

// This file decides when a group's commit is late, and whether the group should run. The configuration
// comes first, and only what it leaves open goes to package guess.

// expect sets the group's rhythm, and its expectation on each topic.
func (c *classifier) expect(v *lag.GroupView) {
	settings := c.tracker.settings
	declared := settings.Policy.CommitInterval(v.Name)
	v.Declared = declared > 0 || v.Application != ""
	switch {
	case declared > 0:
		v.Familiarity, v.Rhythm.Declared, v.CommitInterval = lag.Declared, true, lag.KnownInt(declared)
		c.overall = lag.Expectation{Usual: declared, LateAfter: cadence.LateAfter(settings.StillAfter, declared), Basis: lag.BasisConfigured}
	case settings.Policy.FixedStillAfter(v.Name):
		v.Familiarity, v.CommitInterval = lag.Declared, c.guesser.CommitInterval()
		c.overall = lag.Expectation{LateAfter: settings.StillAfter, Basis: lag.BasisConfigured}
	default:
		c.overall, v.CommitInterval = c.guesser.Expect(), c.guesser.CommitInterval()
	}
	for i := range v.Topics {
		c.expectOn(&v.Topics[i], &c.tracked.commitsOn(v.Topics[i].Topic).guesses)
	}
}

func (c *classifier) expectOn(v *lag.GroupTopicView, learned *guess.Topic) {
	if c.result.Familiarity == lag.Declared {
		v.Expectation = c.overall
	} else {
		c.guesser.ExpectOn(v, learned)
	}
}

// duty returns the first duty that applies.
func (c *classifier) duty() lag.Duty {
	switch hasMembers := c.tracked.seen.HasMembers(); {
	case hasMembers && c.result.Ephemeral:
		return lag.DutyTrying
	case c.tracked.lifespan == ephemeral:
		return lag.DutyNone
	case !c.declared():
		return c.guesser.Duty(c.expectedFor)
	case hasMembers:
		return lag.DutyExpected
	}
	if duty, excused := c.guesser.Excuse(c.expectedFor); excused {
		return duty // but see applyDeclaration
	}
	return c.declaredDuty()
}

// stoppedAlertsAfter returns how long the group may be stopped before it pages.
func (c *classifier) stoppedAlertsAfter() time.Duration {
	return c.view.StoppedAlertsAfter(c.result, c.tracker.settings.Policy.GroupStopped.OrZero())
}

// declared reports whether the group is declared, and the operator has not also made it ephemeral.
func (c *classifier) declared() bool {
	return c.result.Declared && c.tracked.lifespan != ephemeral
}

// declaredDuty returns the duty of a declared group without members, however long it has been away.
func (c *classifier) declaredDuty() lag.Duty {
	if c.tracked.lifespan == perhapsEphemeral {
		return lag.DutyLikely
	}
	return lag.DutyExpected
}

// declaredJob reports whether the group runs rarely by configuration, and has not run yet. The age of
// its next record then counts as its wait at once, without the time that backdate needs.
func (c *classifier) declaredJob() bool {
	return c.declared() && c.result.Rhythm.Declared && c.tracked.seen.Active.IsZero() && c.overall.Usual > activity.RareJob
}

// applyDeclaration judges a row of a declared group. Until the tracker has seen the
// group run, the age of its next record shows when the group last ran.
func (c *classifier) applyDeclaration(row *lag.GroupPartitionView, s *stateInputs) {
	age, dated := row.LSOLagFor.Get()
	noCommitIsDue := c.result.Rhythm.Declared && dated && age < c.overall.LateAfter
	s.works = s.works || noCommitIsDue
	if seenRunning := !c.tracked.seen.Active.IsZero(); seenRunning || !c.declared() {
		return
	}
	if row.WaitingFor < c.tracker.settings.StillAfter {
		return // a running group may not have had the time to commit
	}
	if c.declaredJob() { // the job's period may be longer than this process has run
		row.WaitingFor = max(age, row.WaitingFor)
		s.waitedTooLong = row.WaitingFor >= c.overall.LateAfter
		s.idle = false
	}
	s.awaited = true
	c.result.Duty, c.result.Abandoned = c.declaredDuty(), false
}
