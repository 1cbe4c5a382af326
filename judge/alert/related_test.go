package alert

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/lso-exporter/lso-exporter/judge/condition"
	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/lag/outage"
)

// checkStop checks the title and the step of a scene's due stop.
func checkStop(t *testing.T, s *scene, says, avoids string) {
	t.Helper()
	a := s.find(condition.Stopped)
	if text := a.Title + " " + a.Step; a.State != Due || !strings.Contains(text, says) || strings.Contains(text, avoids) {
		t.Errorf("want a page with %q and without %q, got %s: %s", says, avoids, a.State, text)
	}
}

func TestOnlyOffsetsThatWerePendingThroughoutExplainAStop(t *testing.T) {
	for name, c := range map[string]struct {
		topic        string
		partitions   int32
		after        time.Duration
		says, avoids string
	}{
		"all":                 {"orders", 2, 0, "holds its offsets (topic orders)", "restart"},
		"some":                {"orders", 1, 0, "holds its offsets on some partitions", "restart"},
		"of another topic":    {"refunds", 1, 0, "does not commit (topic orders) " + heldElsewhere, "restart"},
		"later than the stop": {"orders", 2, 4 * time.Minute, "restart it", "transaction"},
	} {
		t.Run(name, func(t *testing.T) {
			s := working()
			s.run(c.after)
			sent := s.now
			s.amend = func(v *lag.View) {
				for n := range c.partitions {
					v.Groups[0].Pending = append(v.Groups[0].Pending, lag.PendingCommit{Topic: c.topic, Partition: n, For: s.now - sent})
				}
			}
			s.run(7*time.Minute - c.after)
			checkStop(t, s, c.says, c.avoids)
		})
	}
}

func TestARestartWaitsForARelatedTransaction(t *testing.T) {
	const warning = "a restart can lose committed records"
	committed := &lag.Evidence{Committed: true}
	for name, c := range map[string]struct {
		application  string
		verdict      lag.Verdict
		evidence     *lag.Evidence
		members      int
		says, avoids string
	}{
		"a hang":                            {"billing", lag.Hanging, committed, 1, warning, "restart it"},
		"a hang with a similar name":        {"billing-sink", lag.Hanging, nil, 1, warning, "restart it"},
		"a hang of a group without members": {"billing", lag.Hanging, committed, 0, warning, "start it"},
		"a hang below a live transaction":   {"billing", lag.OngoingTransaction, committed, 1, warning, "restart it"},
		"a transaction after the stop":      {"billing", lag.OngoingTransaction, nil, 1, "loses its records", warning},
		"another application's hang":        {"shop", lag.Hanging, committed, 1, "restart it", "transaction"},
	} {
		t.Run(name, func(t *testing.T) {
			s := working()
			s.members = c.members
			s.run(4 * time.Minute)
			var timeout time.Duration
			if c.verdict == lag.OngoingTransaction {
				timeout = time.Hour
			}
			s.open(c.application, c.verdict, timeout)
			s.blocker.Evidence = c.evidence
			s.run(3 * time.Minute)
			checkStop(t, s, c.says, c.avoids)
		})
	}
}

func TestAWideTransactionIsRelatedOnce(t *testing.T) {
	var set condition.Set
	for _, application := range []string{"billing", "shop"} {
		cause := condition.Cause{Application: application, TransactionalID: application + "-0", Deadline: origin}
		for n := range int32(100) {
			set.All = append(set.All, condition.Condition{Kind: condition.Stalled, Subject: condition.OfPartition(application, n), Cause: cause})
		}
	}
	related := newWriter(&lag.View{}, &set, &options).relatedTo(&lag.GroupView{Name: "billing"})
	if len(related) != 1 || related[0].Condition != &set.All[0] {
		t.Errorf("got %d stalls, want the first only", len(related))
	}
}

func TestAStopNamesTheFirstDeadlineOfItsTransactions(t *testing.T) {
	s := working()
	s.open("billing", lag.OngoingTransaction, time.Hour)
	early := origin.Add(s.now + 20*time.Minute)
	s.amend = func(v *lag.View) {
		held := sessions(v).Partitions[0]
		held.Blocker = new(*held.Blocker)
		held.Blocker.TransactionalID = "billing-1-27"
		held.Blocker.Timeout, held.Blocker.Deadline = lag.KnownInt(20*time.Minute), lag.Known(early)
		v.Topics = slices.Insert(v.Topics, 0, lag.TopicView{Name: outage.OffsetsTopic, Partitions: []lag.PartitionView{held}})
	}
	s.run(7 * time.Minute)
	checkStop(t, s, "times out at 10:", "hour")
}
