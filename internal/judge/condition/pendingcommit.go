package condition

import (
	"strconv"

	"github.com/lso-exporter/lso-exporter/internal/judge/cadence"
	"github.com/lso-exporter/lso-exporter/lag"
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

func findPendingCommits(s *sweep) {
	for i := range s.Groups {
		g := &s.Groups[i]
		if len(g.Pending) == 0 {
			continue
		}
		usual, logStalled := value(g.CommitInterval), false
		if t := s.topic("__consumer_offsets"); t != nil && len(t.Partitions) > 0 {
			log := &t.Partitions[lag.Keeper(g.Name, len(t.Partitions))]
			usual, logStalled = max(usual, value(log.UsualTransaction)), s.set.Holds(Stalled, OfPartition(t.Name, log.Number))
		}
		for _, commit := range g.Pending {
			if commit.For >= s.policy.HeldAfter || logStalled {
				s.add(Condition{
					Subject: Subject{Group: g.Name, Topic: commit.Topic, Partition: strconv.Itoa(int(commit.Partition))},
					For:     commit.For, Allowance: s.allowanceOf(g, ofCommits), Detail: owners(g, nil),
					Excused: !logStalled && commit.For < cadence.LateAfter(s.policy.HeldAfter, usual),
				})
			}
		}
	}
}
