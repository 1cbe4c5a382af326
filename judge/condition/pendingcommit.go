package condition

import (
	"strconv"
	"time"

	"github.com/lso-exporter/lso-exporter/judge/delay"
	"github.com/lso-exporter/lso-exporter/judge/handover"
	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/lag/cadence"
	"github.com/lso-exporter/lso-exporter/lag/outage"
)

// PendingCommit holds while an offset commit waits for its transaction to end.
var PendingCommit = &Kind{
	Name: "pending_commit", Alert: "KafkaGroupOffsetCommitPending", Level: GroupPartition,
	Setting: "alerts.pending_commit", Relaxed: true,
	Summary:  "has a pending offset commit",
	Impact:   "The offset was committed in a transaction that is still open on __consumer_offsets. Consumers that require stable offsets cannot start on this partition.",
	NextStep: "Find that transaction.",
	Meaning:  "A transactional offset commit waits too long for its transaction to end.",
	Runbook:  "pending-offset-commits",
	finder:   stateless(findPendingCommits),
}

func findPendingCommits(s *evaluation) {
	for i := range s.Groups {
		if g := &s.Groups[i]; len(g.Pending) > 0 {
			addPendingCommits(s, g)
		}
	}
}

// pendingLimit is how long a group's offset commit is normally pending. The commit lasts as long as
// its transaction, which is the group's commit cycle, or the cycle of the application on the group's
// partition of __consumer_offsets. The rules remember only what was learned, so that a setting ends at
// once.
type pendingLimit struct{ declared, learned time.Duration }

// pendingLimitOf returns a group's limit, and the number of its partition of __consumer_offsets.
func (s *evaluation) pendingLimitOf(g *lag.GroupView) (limit pendingLimit, partition int32) {
	log := &lag.PartitionView{}
	if offsets := s.Topic(outage.OffsetsTopic); offsets != nil && len(offsets.Partitions) > 0 {
		log = &offsets.Partitions[lag.CoordinatorPartition(g.Name, len(offsets.Partitions))]
	}
	add := func(usual lag.OptionalInt[time.Duration], declared bool) {
		if allowed := cadence.LateAfter(0, usual.OrZero()); declared {
			limit.declared = max(limit.declared, allowed)
		} else {
			limit.learned = max(limit.learned, allowed)
		}
	}
	add(g.CommitInterval, g.Rhythm.Declared)
	add(log.UsualTransaction, log.DurationDeclared)
	return limit, log.Number
}

// addPendingCommits adds a group's conditions. If a stall holds on the group's partition of
// __consumer_offsets, the transaction is known to be abnormal.
func addPendingCommits(s *evaluation, g *lag.GroupView) {
	limit, partition := s.pendingLimitOf(g)
	stall := s.set.Find(Stalled, OfPartition(outage.OffsetsTopic, partition))
	abnormal := stall != nil && stall.Holds()
	for _, commit := range g.Pending {
		if g.RelievedOn(commit.Topic) {
			continue // the commit blocks only this group, and its transaction has its own alerts
		}
		c := Condition{Group: g.Name, Topic: commit.Topic, Partition: strconv.Itoa(int(commit.Partition)), For: commit.For}
		c.delay(delay.UsualTransaction, max(limit.declared, limit.learned))
		if limit == (pendingLimit{}) {
			c.Handover.Unlearned = handover.PendingCommit.Of(g.Name)
		}
		switch {
		case abnormal:
			c.Concern = stall.Concern
			c.Delays = stall.Delays.Only(delay.UsualTransaction)
			c.Handover.Unlearned = handover.Blocked.OfStall(stall.Handover.Unlearned)
		case commit.For < max(s.policy.HeldAfter, limit.declared):
			continue
		case commit.For < limit.learned:
			c.Excused, c.Concern = true, Ordinary
		case commit.For < earliestAlert:
			c.Concern = Unfamiliar
		}
		if s.policy.exceedsOwn(commit.For, s.kind.Setting) {
			c.Concern = Trouble
		}
		c.Detail = owners(g, nil)
		s.add(c)
	}
}
