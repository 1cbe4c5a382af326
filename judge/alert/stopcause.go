package alert

import (
	"slices"
	"strings"
	"time"

	"github.com/lso-exporter/lso-exporter/judge/condition"
	"github.com/lso-exporter/lso-exporter/lag"
)

// A stop is a group's wait for a commit, with its cause. findCause is the one place that decides the cause, and
// wordsFor the one that words it. Reports and the status page show the text of the stop's alert.
type stop struct {
	*condition.Condition
	group *lag.GroupView
	cause stopCause

	held     heldOffsets
	obstacle *condition.Condition // the stall, with behindTransaction
	standIn  string               // a similar group that reads the topic, if the group has no members
}

// stopCause is what was seen of a stopped group. Its text gives that first, and then what it may mean.
type stopCause int

// The causes, from the strongest evidence to the weakest.
const (
	// behindTransaction: a transaction that the application cannot end keeps it from running.
	behindTransaction stopCause = iota
	// offsetsHeld: an open transaction has had the group's offsets throughout the stop.
	offsetsHeld
	// lockedOut: the topic's consumer is no member, and the group's members keep it from committing.
	lockedOut
	// undiscovered: no member has the partitions, and the group has never committed there.
	undiscovered
	// timingOut and aborting: the transactions of its application keep failing. A rebalance is often their symptom.
	timingOut
	aborting
	// replaced: the group has no members, and a similar group of its declaration reads the topic.
	replaced
	// behindChangelog: a hang blocks a changelog that Kafka Streams may have to restore.
	behindChangelog
	// failedOnce: its application has had a timeout or an abort, as it also has when a process is killed.
	failedOnce
	// unassigned: the group has members, but no member has the partitions.
	unassigned
	// neverCommitted: the group has no committed offset at all.
	neverCommitted
	// oneRecordBehind: the client may commit the offset of its last record.
	oneRecordBehind
	// rebalancing: the group is between two assignments.
	rebalancing
	// belowLogStart: the group's member stays at an offset that Kafka has deleted.
	belowLogStart
	// crashLooping: the group commits between its stops.
	crashLooping
	// unexplained: it is unknown whether the group has members.
	unexplained
	// silent: the group never had members, like Flink, and no longer commits.
	silent
	// missedRun: the group has no members, and commits only every few minutes or less often, as a job does.
	missedRun
	// gone: the group's members have left.
	gone
	// mayBeRestoring: the member belongs to Kafka Streams, which commits nothing while it restores its state.
	mayBeRestoring
	// stuckOnRecord: the group's member commits on other partitions.
	stuckOnRecord
	// frozen: the group's member commits nothing.
	frozen
)

// stopOf explains the condition of a wait, which must have rows.
func (w *writer) stopOf(g *lag.GroupView, c *condition.Condition) *stop {
	s := &stop{Condition: c, group: g, held: w.heldOffsetsOf(g, c), obstacle: w.obstacle(g, c), standIn: w.standIn(g, c.Topic)}
	s.cause = w.findCause(s)
	return s
}

// findCause returns the first cause that applies.
func (w *writer) findCause(s *stop) stopCause {
	g, topic := s.group, groupTopicOf(s.group, s.Topic)
	members, known := g.Members.Get()
	lostAssignment := condition.AllUnassigned(s.Rows) || topic.Readership != lag.ReadershipAssigned
	commitsNothing := s.Producer != ""
	switch {
	case s.obstacle != nil:
		return behindTransaction
	case s.held >= someHeld && !commitsNothing:
		return offsetsHeld
	case s.LockedOutBy != "" && lostAssignment:
		return lockedOut
	case members > 0 && lostAssignment && !slices.ContainsFunc(s.Rows, hasCommit) && !commitsNothing:
		return undiscovered
	case s.Aborts.Pattern == condition.Repeating && s.Aborts.Timeout > 0:
		return timingOut
	case s.Aborts.Pattern == condition.Repeating:
		return aborting
	case s.standIn != "":
		return replaced
	case s.Changelog.Topic != "":
		return behindChangelog
	case members > 0 && s.Aborts.Pattern == condition.Isolated && !slices.ContainsFunc(s.Rows, isLost):
		return failedOnce
	case members > 0 && lostAssignment:
		return unassigned
	case condition.NeverCommitted(g):
		return neverCommitted
	case condition.OneRecordBehind(g, topic):
		return oneRecordBehind
	case rebalances(g):
		return rebalancing
	case members > 0 && slices.ContainsFunc(s.Rows, isLost):
		return belowLogStart
	case w.conditions.Find(condition.NotRecovered, s.Subject) != nil:
		return crashLooping
	case !known:
		return unexplained
	case members == 0 && g.ProtocolType == "":
		return silent
	case members == 0 && isJob(g, topic):
		return missedRun
	case members == 0:
		return gone
	case runsStreams(g):
		return mayBeRestoring
	case worksElsewhere(g, s.Rows):
		return stuckOnRecord
	}
	return frozen
}

func hasCommit(row *lag.GroupPartitionView) bool { return row.Committed.IsKnown() }

func isLost(row *lag.GroupPartitionView) bool { return row.State == lag.StateLost }

func works(row *lag.GroupPartitionView) bool {
	return row.State == lag.StateConsuming || row.State == lag.StateCaughtUp
}

// rebalances reports whether Kafka's state of a group is one between two assignments.
func rebalances(g *lag.GroupView) bool {
	return slices.Contains([]string{"PreparingRebalance", "CompletingRebalance", "Assigning", "Reconciling"}, g.State)
}

// jobPause is the usual wait above which a group without members is taken for a job. A scheduler's shortest
// period is a minute, and a service commits more often.
const jobPause = time.Minute

// isJob reports whether a group pauses between its runs, by its declaration or by its waits without members. A
// sink that commits as rarely has members throughout.
func isJob(g *lag.GroupView, t *lag.GroupTopicView) bool {
	e := t.Expectation
	return e.Usual > jobPause && (e.Basis == lag.BasisWithoutMembers || e.Basis == lag.BasisConfigured) && g.LastRun < e.Usual
}

// runsStreams reports whether a group's members belong to Kafka Streams. It adds the name of its thread to
// every client ID, also to one that is configured.
func runsStreams(g *lag.GroupView) bool {
	isThread := func(m lag.Member) bool { return strings.Contains(m.ClientID, "-StreamThread-") }
	return g.Type == lag.StreamsGroup || slices.ContainsFunc(g.MemberList, isThread)
}

// worksElsewhere reports whether the member of the first stopped partition has another partition that
// is consuming or caught up, while the group still commits. The member can be far behind there.
func worksElsewhere(g *lag.GroupView, stopped []*lag.GroupPartitionView) bool {
	first := stopped[0]
	if first.Owner == nil || g.QuietFor > first.WaitingFor/2 {
		return false
	}
	for i := range g.Topics {
		for row := range g.Topics[i].AllPartitions {
			if sameMember := row.Owner != nil && row.Owner.ID == first.Owner.ID; sameMember && works(row) {
				return true
			}
		}
	}
	return false
}
