package alert

import (
	"testing"
	"time"

	"github.com/lso-exporter/lso-exporter/judge/condition"
	"github.com/lso-exporter/lso-exporter/lag"
)

// stalledBy returns a scene in which a transaction has been open for long enough to page.
func stalledBy(verdict lag.Verdict, amend func(*lag.View)) *scene {
	s := working()
	s.amend = amend
	s.open("sink", verdict, 4*time.Hour)
	s.run(11*time.Minute, s.catchUp)
	return s
}

// The rules prefer the report of a producer's sidecar, and then one that knows the transaction.
func TestWhatASidecarKnowsOfATransaction(t *testing.T) {
	for _, c := range []struct {
		reason          lag.WatchReason
		verdict         lag.Verdict
		writes, partial bool
	}{
		{reason: lag.WatchTopic, verdict: lag.OngoingTransaction, writes: true},
		{reason: lag.WatchTransactionalID, verdict: lag.OngoingTransaction, writes: true},
		{reason: lag.WatchMember, verdict: lag.OngoingTransaction},
		{reason: lag.WatchTopic, verdict: lag.Unknown, partial: true},
	} {
		s := stalledBy(c.verdict, func(v *lag.View) { v.Scope = lag.Known([]lag.Watch{{Reason: c.reason, Topic: "sessions"}}) })
		if a := s.find(condition.Stalled); a.Transaction.Writes != c.writes || a.Transaction.Partial != c.partial || a.Application() != "sink" {
			t.Errorf("%+v: %+v of %q", c, a.Transaction, a.Application())
		}
	}
}

func TestTheNextTransactionWaitsAgain(t *testing.T) {
	for name, change := range map[string]func(*lag.View){
		"at another offset":     func(v *lag.View) { sessions(v).Partitions[0].LastStable = lag.KnownInt[lag.Offset](8) },
		"in a re-created topic": func(v *lag.View) { sessions(v).ID = lag.TopicID{3} },
	} {
		t.Run(name, func(t *testing.T) {
			s := stalledBy(lag.OngoingTransaction, nil)
			s.expect(t, "LSOStalled due")
			s.amend, s.began = change, s.now-3*time.Minute
			s.run(sweepInterval, s.catchUp)
			s.expect(t, "LSOStalled pending")
		})
	}
}

func TestAnOwnerlessTransactionWaitsForItsOutcomeAndLasts(t *testing.T) {
	s := working()
	s.open("import", lag.Ownerless, 0)
	s.run(outcomeWait, s.catchUp)
	s.expect(t, "LSOStalled superseded")
	s.run(sweepInterval, s.catchUp)
	s.expect(t, "TransactionOwnerless due, LSOStalled superseded")

	s.blocker.Verdict = lag.OngoingTransaction
	s.run(time.Minute, s.catchUp)
	s.amend = func(v *lag.View) { sessions(v).Partitions[0].Blocker = nil }
	s.run(time.Minute, s.catchUp)
	s.expect(t, "TransactionOwnerless due, LSOStalled superseded")
}

func TestAHangEndsWithItsOffsetOrTopic(t *testing.T) {
	for name, change := range map[string]func(*lag.View){
		"another transaction holds the partition": func(v *lag.View) {
			p := &sessions(v).Partitions[0]
			p.LastStable, p.Blocker = lag.KnownInt[lag.Offset](8), nil
		},
		"its topic is deleted": func(v *lag.View) { v.Topics = v.Topics[:1] },
	} {
		s := hanging()
		s.amend = change
		s.run(sweepInterval, s.catchUp)
		if got := s.find(condition.Hanging).State; got != Ended {
			t.Errorf("%s: the alert is %s", name, got)
		}
	}
}
