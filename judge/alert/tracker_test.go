package alert

import (
	"maps"
	"strings"
	"testing"
	"time"

	"github.com/lso-exporter/lso-exporter/judge/condition"
	"github.com/lso-exporter/lso-exporter/judge/delay"
	"github.com/lso-exporter/lso-exporter/judge/handover"
	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/lag/outage"
)

func (s *scene) expect(t *testing.T, want string) {
	t.Helper()
	if got := s.states(); got != want {
		t.Errorf("after %v: got %q, want %q", s.now, got, want)
	}
}

// paged returns a scene whose group has frozen, and has paged.
func paged() *scene {
	s := working()
	s.run(7 * time.Minute)
	return s
}

func TestAnAlertIsPendingThenDueThenEnded(t *testing.T) {
	s := working()
	s.expect(t, "")
	s.run(4 * time.Minute)
	s.expect(t, "GroupStopped pending")
	pending := s.find(condition.Stopped)
	s.run(pending.DueIn() - sweepInterval)
	s.expect(t, "GroupStopped pending")
	s.run(sweepInterval)
	s.expect(t, "GroupStopped due")
	if due := s.find(condition.Stopped); due.For != 5*time.Minute || due.Severity() != "critical" || due.Since != pending.Since {
		t.Errorf("it is due as %+v", due)
	}
	s.run(7*time.Minute, s.catchUp)
	s.expect(t, "GroupStopped ended")
	s.run(2*sweepInterval, s.catchUp)
	s.expect(t, "")
}

func TestAProblemThatEndsInTimeLeavesNothing(t *testing.T) {
	s := working()
	s.run(5 * time.Minute)
	s.run(sweepInterval, s.catchUp)
	s.expect(t, "")
}

func TestAnOrdinaryTransactionHasNoAlert(t *testing.T) {
	s := working()
	s.open("sink", lag.OngoingTransaction, time.Hour)
	s.run(80*time.Second, s.catchUp)
	s.expect(t, "")
}

func TestAnAlertLastsUntilItsOwnSubjectIsSeen(t *testing.T) {
	for name, fault := range map[string]func(*scene, bool){
		"no broker responds":           func(s *scene, on bool) { s.failed = on },
		"its partitions are offline":   func(s *scene, on bool) { s.ordersOffline = on },
		"its coordinator is not there": func(s *scene, on bool) { s.groupMissing, s.incomplete = on, on },
	} {
		t.Run(name, func(t *testing.T) {
			s := paged()
			before := s.find(condition.Stopped)
			fault(s, true)
			s.run(20 * time.Minute)
			held := s.find(condition.Stopped)
			if held.State != Due || held.For != before.For+20*time.Minute || held.Detail != unreadable+" "+before.Detail {
				t.Errorf("during the fault: %+v", held)
			}
			fault(s, false)
			s.run(10*time.Minute, func() {
				if a := s.find(condition.Stopped); a.State != Due || a.Since != before.Since {
					t.Errorf("after the fault, at %v: %s since %v", s.now, a.State, a.Since)
				}
			})
			s.run(sweepInterval, s.catchUp)
			if a := s.find(condition.Stopped); a.State != Ended {
				t.Errorf("after the recovery: %s", a.State)
			}
		})
	}
}

func TestAFaultElsewhereProlongsNoAlert(t *testing.T) {
	s := paged()
	s.sessionsOffline = true
	s.run(sweepInterval, s.catchUp)
	s.expect(t, "GroupStopped ended")
}

func TestTheAlertOfADeletedGroupEnds(t *testing.T) {
	s := paged()
	s.groupMissing = true
	s.run(sweepInterval)
	if a := s.find(condition.Stopped); a.State != Ended {
		t.Errorf("in a complete sweep: %s", a.State)
	}

	s = paged()
	s.groupMissing, s.incomplete = true, true
	s.run(missingFor)
	s.expect(t, "GroupStopped due")
	s.run(sweepInterval)
	s.expect(t, "GroupStopped ended")
}

// hanging returns a scene in which a committed transaction hangs, and has paged.
func hanging() *scene {
	s := working()
	s.open("import", lag.Hanging, 0)
	s.blocker.Evidence = &lag.Evidence{Committed: true}
	s.run(time.Minute, s.catchUp)
	return s
}

func TestAHangLastsWhileItHoldsThePartition(t *testing.T) {
	for name, c := range map[string]struct {
		change func(*scene)
		want   State
	}{
		"its partition is offline":          {func(s *scene) { s.sessionsOffline = true }, Due},
		"its lookup fails":                  {func(s *scene) { s.blocker.Verdict = lag.Unknown }, Due},
		"its producer begins a transaction": {func(s *scene) { s.blocker.Verdict = lag.OngoingTransaction }, Due},
		"it turns out to be ownerless":      {func(s *scene) { s.blocker.Verdict = lag.Ownerless }, Ended},
		"it is repaired":                    {func(s *scene) { s.blocker = nil }, Ended},
	} {
		s := hanging()
		c.change(s)
		s.run(time.Minute, s.catchUp)
		if got := s.find(condition.Hanging).State; got != c.want {
			t.Errorf("%s: the alert is %s, want %s", name, got, c.want)
		}
	}
}

func TestAHangWaitsForItsOutcome(t *testing.T) {
	s := working()
	s.open("import", lag.Hanging, 0)
	s.began -= time.Hour // the stall must not page in its place
	s.run(outcomeWait, s.catchUp)
	s.expect(t, "LSOStalled superseded")
	s.run(sweepInterval, s.catchUp)
	s.expect(t, "TransactionHanging due, LSOStalled superseded")
	if a := s.find(condition.Hanging); !a.Transaction.Partial || !strings.HasPrefix(a.Detail, "Outcome: unknown (not_read).") {
		t.Errorf("without an outcome: %+v", a)
	}

	s = working()
	s.open("import", lag.Hanging, 0)
	s.run(sweepInterval, s.catchUp)
	s.blocker.Evidence = &lag.Evidence{Committed: true}
	s.run(sweepInterval, s.catchUp)
	if a := s.find(condition.Hanging); a.State != Due || a.Transaction.Partial || !strings.HasPrefix(a.Detail, "Outcome: committed.") {
		t.Errorf("with an outcome: %+v", a)
	}
}

func TestAStallPagesOnlyIfNothingMoreSpecificHas(t *testing.T) {
	s := working()
	s.open("sink", lag.OngoingTransaction, 15*time.Minute)
	s.run(14*time.Minute, s.catchUp)
	s.expect(t, "TransactionNearTimeout due, LSOStalled superseded")
	if a := s.find(condition.Stalled); a.DueAfter != condition.Never || a.Handover.Unlearned != "" {
		t.Errorf("the rules can make the stall due: %+v", a)
	}

	s = working()
	s.open("sink", lag.OngoingTransaction, time.Hour)
	s.run(40*time.Minute, s.catchUp)
	s.expect(t, "LSOStalled due, TransactionNearTimeout due")
}

func TestASupersededStallIsForwardedOnlyIfItMayBeFiring(t *testing.T) {
	for ageAtStart, want := range map[time.Duration]bool{0: false, 9 * time.Minute: false, 10 * time.Minute: true} {
		s := newScene()
		s.open("sink", lag.OngoingTransaction, 15*time.Minute)
		s.now += ageAtStart
		s.run(14*time.Minute-ageAtStart, s.catchUp)
		stall, deadline := s.find(condition.Stalled), s.find(condition.NearTimeout)
		if stall.State != Superseded || stall.Forwarded() != want || !deadline.Forwarded() {
			t.Errorf("%v old at the start: the stall is %s, forwarded %t; the deadline forwarded %t", ageAtStart, stall.State, stall.Forwarded(), deadline.Forwarded())
		}
	}
}

func TestAStallThatTurnsOutToHangTakesItsAdvice(t *testing.T) {
	s := working()
	s.open("import", lag.OngoingTransaction, time.Hour)
	s.run(12*time.Minute, s.catchUp)
	s.blocker.Verdict, s.blocker.Evidence = lag.Hanging, &lag.Evidence{Committed: true}
	s.run(sweepInterval, s.catchUp)
	stall, hang := s.find(condition.Stalled), s.find(condition.Hanging)
	if stall.State != Due || stall.NextStep() != hang.NextStep() || !strings.HasPrefix(stall.Step, "Do not abort") {
		t.Errorf("the stall is %s, and advises: %s", stall.State, stall.NextStep())
	}
}

func TestARecoveredGroupGetsTimeToCatchUp(t *testing.T) {
	s := paged()
	s.run(30 * time.Minute)
	s.expect(t, "GroupStopped due, GroupLSOLagSeconds superseded")
	slowly := func() { s.committed[0], s.committed[1] = s.committed[0]+20, s.committed[1]+20 }
	s.run(delay.Settle-sweepInterval, slowly)
	s.expect(t, "GroupLSOLagSeconds pending, GroupStopped ended")
	s.run(3*sweepInterval, slowly)
	s.expect(t, "GroupLSOLagSeconds due, GroupStopped ended")
}

func TestALagTicketWaitsForAnImminentPage(t *testing.T) {
	stopped := func() *scene {
		s := working()
		s.policy.Objective = func(string) condition.Objective { return condition.Objective{Name: "tight", Offsets: 30} }
		s.conditions.Reconfigure(s.policy)
		s.run(5*time.Minute + 40*time.Second)
		s.expect(t, "GroupStopped pending, GroupLSOLagOffsets pending")
		return s
	}
	s := stopped()
	s.run(time.Minute)
	s.expect(t, "GroupStopped due, GroupLSOLagOffsets superseded")

	s = stopped()
	s.run(sweepInterval, func() { s.committed[0], s.committed[1] = s.committed[0]+100, s.committed[1]+100 })
	s.expect(t, "GroupLSOLagOffsets due")
}

func TestARaisedThresholdEndsAnAlert(t *testing.T) {
	s := working()
	s.open("sink", lag.OngoingTransaction, 2*time.Hour)
	s.run(11*time.Minute, s.catchUp)
	s.expect(t, "LSOStalled due")
	s.policy.Thresholds = maps.Clone(condition.DefaultThresholds)
	s.policy.Thresholds["alerts.stalled"] = time.Hour
	s.conditions.Reconfigure(s.policy)
	s.alerts.Reconfigure(options)
	s.run(time.Minute, s.catchUp)
	s.expect(t, "LSOStalled pending")
	if !s.find(condition.Stalled).Configured {
		t.Error("the rules would take its threshold for the default")
	}
}

func TestOnlyTransactionsEndsAndWithholdsAConsumersPage(t *testing.T) {
	s := working()
	s.open("sink", lag.OngoingTransaction, 2*time.Hour)
	s.run(11 * time.Minute)
	s.expect(t, "LSOStalled due, GroupStopped due, GroupLSOLagSeconds superseded")

	onlyTransactions := options
	onlyTransactions.OnlyTransactions = true
	s.alerts.Reconfigure(onlyTransactions)
	s.run(time.Minute)
	s.expect(t, "LSOStalled due, GroupStopped undecided, GroupLSOLagSeconds undecided")
	if stop := s.find(condition.Stopped); stop.Forwarded() || stop.Delay != delay.OnlyTransactions {
		t.Errorf("forwarded: %t, delay: %v", stop.Forwarded(), stop.Delay)
	}

	s.alerts.Reconfigure(options)
	s.run(sweepInterval)
	s.expect(t, "LSOStalled due, GroupStopped due, GroupLSOLagSeconds superseded")
}

// A transaction is the cause, although the alert names a group.
func TestOnlyTransactionsKeepsAPendingOffsetCommit(t *testing.T) {
	s := working()
	onlyTransactions := options
	onlyTransactions.OnlyTransactions = true
	s.alerts.Reconfigure(onlyTransactions)
	sent := s.now
	s.amend = func(v *lag.View) { v.Groups[0].Pending = []lag.PendingCommit{{Topic: "orders", For: s.now - sent}} }
	s.run(20*time.Minute, s.catchUp)
	s.expect(t, "GroupOffsetCommitPending due")
}

func TestTheNearestDeadlineComesFirst(t *testing.T) {
	s := working()
	s.open("sink", lag.OngoingTransaction, 15*time.Minute)
	s.run(3 * time.Minute)
	s.expect(t, "GroupStopped pending, LSOStalled pending")
	s.run(7 * time.Minute)
	s.expect(t, "TransactionNearTimeout due, GroupStopped due, LSOStalled superseded")
}

func TestANewExporterIsCurrentOnceItHasReadEverything(t *testing.T) {
	s := newScene()
	for _, step := range []struct {
		failed, incomplete bool
		length             time.Duration
		current            bool
	}{
		{incomplete: true, length: warmUp},
		{incomplete: true, length: sweepInterval, current: true},
		{failed: true, length: sweepInterval},
	} {
		s.failed, s.incomplete = step.failed, step.incomplete
		s.run(step.length, s.catchUp)
		if s.set.Current != step.current {
			t.Errorf("after %+v: %t", step, s.set.Current)
		}
	}

	s = newScene()
	s.run(sweepInterval, s.catchUp)
	s.incomplete = true
	s.run(sweepInterval, s.catchUp)
	if !s.set.Current {
		t.Error("an error after a complete sweep holds the alerts of other exporters")
	}
}

func TestAnOfflinePartitionProlongsOnlyItsOwnStop(t *testing.T) {
	for offline, want := range []State{Ended, Due} {
		s := working()
		s.run(7*time.Minute, func() { s.committed[0] = s.end[0] })
		s.amend = func(v *lag.View) { v.Groups[0].Topics[0].Partitions[offline].State = lag.StateUnknown }
		s.run(sweepInterval, s.catchUp)
		if got := s.find(condition.Stopped).State; got != want {
			t.Errorf("with partition %d offline, the stop on partition 1 is %s", offline, got)
		}
	}
}

func TestAnEventEndsOnTimeWithoutABroker(t *testing.T) {
	s := working()
	s.amend = func(v *lag.View) {
		v.TransactionLog = &lag.TransactionLog{Ended: []lag.EndedTransaction{{Application: "sink", Result: lag.TimedOut}}}
	}
	s.run(sweepInterval, s.catchUp)
	s.amend, s.failed = nil, true
	s.run(condition.EventLasts)
	s.expect(t, "TransactionTimedOut due")
	s.run(sweepInterval)
	s.expect(t, "TransactionTimedOut ended")
}

// The rules replace the wait of such a group with what an earlier exporter has learned.
func TestAStopAtTheStartNamesItsUnlearnedLimit(t *testing.T) {
	for members, want := range []handover.Key{"group/billing", "members/billing"} {
		s := newScene()
		s.members = members
		s.run(7 * time.Minute)
		if a := s.find(condition.Stopped); a.Handover.Unlearned != want || a.State == Due {
			t.Errorf("with %d members, the stop is %q with the limit %q", members, a.State, a.Handover.Unlearned)
		}
	}
}

func TestAFailedSweepEndsNoAlertOnAnApplication(t *testing.T) {
	tracker, subject := NewTracker(options), condition.Subject{Application: "sink"}
	tracker.Decide(&lag.View{Ended: origin}, &condition.Set{All: []condition.Condition{{Kind: condition.Fencing, Subject: subject}}})
	for _, sweep := range []struct {
		failure string
		want    State
	}{{"no broker reachable", Due}, {"", Ended}} {
		set := tracker.Decide(&lag.View{Ended: origin, Failure: sweep.failure}, &condition.Set{})
		if got := set.All[0].State; got != sweep.want {
			t.Errorf("after a sweep with the failure %q, the alert is %s", sweep.failure, got)
		}
	}
}

func TestOnlyTheSweepAfterAReloadPostponesADueAlert(t *testing.T) {
	s := working()
	s.alerts.Reconfigure(options)
	s.open("sink", lag.OngoingTransaction, 2*time.Hour)
	s.run(11*time.Minute, s.catchUp)
	s.policy.Thresholds = maps.Clone(condition.DefaultThresholds)
	s.policy.Thresholds["alerts.stalled"] = time.Hour
	s.conditions.Reconfigure(s.policy) // to the tracker of alerts, this looks like learning
	s.run(time.Minute, s.catchUp)
	s.expect(t, "LSOStalled due")
}

// A renewed certificate reloads the configuration too, so a reload as such must end nothing.
func TestAReloadEndsNoAlertWhoseDelayHadGrownBefore(t *testing.T) {
	for _, grown := range []delay.Delay{{Reason: delay.MoreSpecific, Until: delay.Open}, {Reason: delay.UsualWait, Until: time.Hour}} {
		tracker := NewTracker(options)
		c := condition.Condition{Kind: condition.Unavailable, Concern: condition.Trouble, For: 6 * time.Minute}
		c.Delays = c.Delays.With(delay.Threshold, 5*time.Minute)
		expectDue := func(when string) {
			t.Helper()
			c.For += sweepInterval
			view := &lag.View{Ended: origin.Add(c.For)}
			view.Outages.Fault = new(outage.Fault)
			if got := tracker.Decide(view, &condition.Set{All: []condition.Condition{c}}).All[0].State; got != Due {
				t.Errorf("%s: %s, the alert is %s", grown.Name, when, got)
			}
		}
		expectDue("at first")
		c.Delays = append(c.Delays, grown)
		expectDue("with the longer delay")
		tracker.Reconfigure(options)
		expectDue("after a reload")
		expectDue("one sweep later")
	}
}

func TestAnExporterThatReadsNoPartitionIsNotCurrent(t *testing.T) {
	s := working()
	s.ordersOffline, s.sessionsOffline = true, true
	s.run(sweepInterval)
	if s.set.Current {
		t.Error("the rules would end the alerts of its predecessor")
	}
}
