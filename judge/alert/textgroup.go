package alert

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/lso-exporter/lso-exporter/internal/quote"
	"github.com/lso-exporter/lso-exporter/judge/advice"
	"github.com/lso-exporter/lso-exporter/judge/condition"
	"github.com/lso-exporter/lso-exporter/judge/forecast"
	"github.com/lso-exporter/lso-exporter/lag"
)

// stopCause is what was seen of a stopped group. Its text gives that first, and then what it may mean.
type stopCause int

const (
	// unexplained: it is unknown whether the group has members.
	unexplained stopCause = iota
	// gone: the group's members have left.
	gone
	// silent: the group never had members, like Flink, and no longer commits.
	silent
	// unassigned: the group has members, but no member has the partitions.
	unassigned
	// undiscovered: the same, and the group has never committed there.
	undiscovered
	// lockedOut: the topic's consumer is no member, and the group's members keep it from committing.
	lockedOut
	// rebalancing: the group is between two assignments.
	rebalancing
	// hinted: the condition names a cause.
	hinted
	// frozen: the group's member commits nothing.
	frozen
	// belowLogStart: the group's member stays at an offset that Kafka has deleted.
	belowLogStart
	// stuckOnRecord: the group's member commits on other partitions.
	stuckOnRecord
	// crashLooping: the group commits between its stops.
	crashLooping
)

// causeOfStop explains a stop from the group's members and its commits elsewhere.
func (w *writer) causeOfStop(g *lag.GroupView, c *condition.Condition) stopCause {
	members, known := g.Members.Get()
	switch {
	case c.LockedOutBy != "" && lostAssignment(g, c):
		return lockedOut
	case members > 0 && lostAssignment(g, c) && !slices.ContainsFunc(c.Rows, hasCommit):
		return undiscovered
	case members > 0 && lostAssignment(g, c):
		return unassigned
	case c.Kind == condition.Stopped && c.Hint != "":
		return hinted
	case Rebalances(g):
		return rebalancing
	case members > 0 && slices.ContainsFunc(c.Rows, isLost):
		return belowLogStart
	case w.conditions.Find(condition.NotRecovered, c.Subject) != nil:
		return crashLooping
	case !known:
		return unexplained
	case members == 0 && g.ProtocolType == "":
		return silent
	case members == 0:
		return gone
	case worksElsewhere(g, c.Rows):
		return stuckOnRecord
	}
	return frozen
}

func hasCommit(row *lag.GroupPartitionView) bool { return row.Committed.IsKnown() }

func isLost(row *lag.GroupPartitionView) bool { return row.State == lag.StateLost }

// lostAssignment reports whether a group's assignment lacks all stopped partitions, or their topic.
func lostAssignment(g *lag.GroupView, stop *condition.Condition) bool {
	return condition.AllUnassigned(stop.Rows) || groupTopicOf(g, stop.Topic).Readership != lag.ReadershipAssigned
}

// Rebalances reports whether Kafka's state of a group is one between two assignments.
func Rebalances(g *lag.GroupView) bool {
	return slices.Contains([]string{"PreparingRebalance", "CompletingRebalance", "Assigning", "Reconciling"}, g.State)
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
			works := row.State == lag.StateConsuming || row.State == lag.StateCaughtUp
			sameMember := row.Owner != nil && row.Owner.ID == first.Owner.ID
			if works && sameMember {
				return true
			}
		}
	}
	return false
}

// retentionMatters is the time from which a stop names the retention. A later deadline would only
// suggest that there is no hurry.
const retentionMatters = 12 * time.Hour

// ifRetired is no advice to delete the group, because nothing that the exporter sees shows that it is retired.
const ifRetired = "If it is retired, the runbook shows how to end this alert."

func (w *writer) writeStop(t *Text, c *condition.Condition) {
	g := w.view.Group(c.Group)
	if g == nil || len(c.Rows) == 0 {
		return
	}
	if stall := w.obstacle(g, c); stall != nil {
		w.writeObstacle(t, c, stall)
		return
	}
	held := w.heldOffsetsOf(g, c)
	if held >= someHeld && c.Producer == "" { // a producer whose transactions keep failing explains more
		w.writeHeld(t, g, c, held)
		w.warnOfRestart(t, g)
		return
	}
	mayRestart := held == noneHeld && w.endangeredByRestart(g) == nil
	wrong := w.writeCause(t, g, c, mayRestart)
	wrong += w.addDeadline(t, g, c)
	t.Title = title(c.Subject, wrong, w.podAtFault(c.Rows)...)
	if held == othersHeld {
		t.Title = title(c.Subject, wrong)
		t.Step = sentences(heldElsewhere, t.Step)
	}
	w.warnOfRestart(t, g)
}

// writeCause writes the step for the cause of a stop, and returns the words for its title.
func (w *writer) writeCause(t *Text, g *lag.GroupView, c *condition.Condition, mayRestart bool) (wrong string) {
	uncommitted := slices.ContainsFunc(c.Rows, func(row *lag.GroupPartitionView) bool { return !hasCommit(row) })
	restart := func(words string) string {
		if mayRestart && !uncommitted {
			return words
		}
		return ""
	}
	switch at := position(c.Rows[0]); w.causeOfStop(g, c) {
	case unexplained:
		wrong, t.Step = c.Kind.Summary, condition.CheckApplication
	case hinted:
		wrong, t.Step = c.Kind.Summary, c.Hint+" Check the application's log."
		t.Detail = strings.TrimSpace(strings.TrimPrefix(t.Detail, c.Hint))
	case gone:
		wrong = "has stopped: it has no members"
		t.Step = "The application may have exited, or it may hang. Find out why" + restart(", and start it again") + ". " + ifRetired
	case silent:
		wrong = "has stopped committing"
		t.Step = "Check whether the job runs and completes its checkpoints. " + ifRetired
	case unassigned:
		wrong = "has stopped: no member is assigned its partitions"
		t.Step = "A listener may hang or have died, or the subscription may have changed. Check the application's log" + restart(", and take a thread dump before you restart it") + "."
	case undiscovered:
		wrong, t.Step = "has stopped: no member is assigned its partitions", advice.Undiscovered
	case lockedOut:
		return writeLockout(t, c)
	case rebalancing:
		wrong = "has stopped: it is rebalancing"
		t.Step = "A busy member may be holding up the rebalance until its max.poll.interval.ms ends. Look for a member that does not poll, or for members that keep joining."
	case frozen:
		wrong = "has stopped: its consumer does not commit"
		t.Step = "It may be frozen or keep failing. Look in the consumer's log for an error that repeats at " + at + "." + restart(" If there is none, take a thread dump and restart it.")
		if c.Aborts != "" {
			t.Step = "It seems to abort its transactions. Look in the consumer's log for an error that repeats at " + at + "."
		}
	case belowLogStart:
		wrong = "has stopped at an offset that Kafka has deleted"
		t.Step = sentences(StepAfterLoss(g, w.conditions.Find(condition.Lost, c.Subject)), "Its log may show why it stopped.")
	case stuckOnRecord:
		wrong = "has stopped on some partitions, and may be stuck on a record"
		t.Step = "Its consumer commits on other partitions. Look in its log for an error at " + at + ", or for a paused partition. Skipping the record loses it; the runbook shows how."
	case crashLooping:
		wrong = "stops again and again, and may be in a crash loop"
		t.Step = "Look for an exception or a rebalance that repeats in the application's log."
	}
	if uncommitted {
		t.Step = sentences(t.Step, advice.KeepUncommitted)
	}
	return wrong
}

// writeLockout is writeCause for lockedOut. It removes the hint, which names less likely causes.
func writeLockout(t *Text, c *condition.Condition) (wrong string) {
	t.Step = advice.EndLockout(c.LockedOutBy)
	t.Detail = strings.TrimSpace(strings.TrimPrefix(t.Detail, c.Hint))
	return "has stopped committing: another program has joined the group"
}

// writeLoss gives the page on a committed offset below the log start its steps.
func (w *writer) writeLoss(t *Text, c *condition.Condition) {
	g := w.view.Group(c.Group)
	t.Step = StepAfterLoss(g, c)
	w.warnOfRestart(t, g)
}

// StepAfterLoss returns the steps for a group below the log start, for its alert and its report. The group and
// the condition may be nil.
func StepAfterLoss(g *lag.GroupView, lost *condition.Condition) string {
	stopLoss := advice.ExtendRetention
	if lost != nil && lost.Deadline.Backdated > 0 {
		stopLoss = advice.FixTimestamps
	}
	hasMembers := g != nil && g.Members.OrZero() > 0
	return advice.AfterLoss(hasMembers, stopLoss)
}

// writeDoubt gives the ticket on a topic without a member its own title and step.
func (w *writer) writeDoubt(t *Text, c *condition.Condition) {
	if c.LockedOutBy != "" {
		t.Title = title(c.Subject, writeLockout(t, c))
		return
	}
	if topic := groupTopicOf(w.view.Group(c.Group), c.Topic); topic != nil && topic.Left {
		t.Title = title(c.Subject, "has unread records, and no member is assigned the topic")
		t.Step = "Check whether the application should still read this topic. If so, look in its log for a listener that has stopped. " +
			"If not, the runbook shows how to end this alert."
	}
}

// addDeadline adds the nearest deadline of a stopped group to a text, and returns its part of the title.
func (w *writer) addDeadline(t *Text, g *lag.GroupView, c *condition.Condition) string {
	own := w.ownTransaction(g, c)
	if own == nil {
		w.warnOfLaterTransaction(t, g)
		return w.addRetention(t, c)
	}
	t.Step = sentences(advice.IfTwoPhase(w.view, own.Cause.TransactionalID, advice.RestoreFirst), t.Step)
	if timeout := w.addTimeout(t, own); timeout != "" {
		return ", and an open transaction " + timeout
	}
	return ""
}

// addRetention is addDeadline for a group without a transaction.
func (w *writer) addRetention(t *Text, c *condition.Condition) string {
	f := w.conditions.Forecasts.Of(c.Group, c.Topic)
	if f == nil {
		return ""
	}
	left, known := f.Headroom.Get()
	if !known || left > retentionMatters {
		return ""
	}
	loss := w.addLoss(t, f.Nearest.Limit, left)
	t.Detail = sentences("It "+loss+".", t.Detail)
	if left <= near {
		return ", and " + loss
	}
	return ""
}

// podAtFault names this exporter's pod, if the member of every affected partition runs in it.
func (w *writer) podAtFault(affected []*lag.GroupPartitionView) []string {
	if w.Pod == "" || w.InPod == nil {
		return nil
	}
	if slices.ContainsFunc(affected, func(row *lag.GroupPartitionView) bool { return row.Owner == nil || !w.InPod(*row.Owner) }) {
		return nil
	}
	return []string{"pod " + quote.Name(w.Pod)}
}

// position names the record that a group reads next on a partition.
func position(row *lag.GroupPartitionView) string {
	if committed, known := row.Committed.Get(); known {
		return fmt.Sprintf("offset %d of partition %d", committed, row.Partition)
	}
	return fmt.Sprintf("the start of partition %d", row.Partition)
}

// addLoss sets the deadline of a text, and says what a limit can cost the group then. It gives a time,
// because a notification is read later than it is written.
func (w *writer) addLoss(t *Text, limit forecast.Limit, left time.Duration) string {
	t.Deadline = w.view.Ended.Add(left)
	what := "unread records"
	if limit == forecast.OffsetExpiry {
		what = "its committed offsets"
	}
	if left <= 0 {
		return "can lose " + what + " at any moment"
	}
	if !closeEnough(t.printedLoss.Sub(w.view.Ended), left) {
		t.printedLoss = t.Deadline.Truncate(time.Minute)
	}
	format := dateAndTime
	if left <= near {
		format = timeOfDay
	}
	return "can lose " + what + " from about " + t.printedLoss.UTC().Format(format)
}

// closeEnough reports whether a text may keep the time that it gives. A forecast moves with every commit,
// and each text is a series. A time that is too early does less harm than one that is too late.
func closeEnough(printed, left time.Duration) bool {
	const early, late = 2, 20 // a half and a twentieth of the time left
	return printed >= left-left/early && printed <= left+left/late
}

func (w *writer) writeRetention(t *Text, c *condition.Condition) {
	d := c.Deadline
	if d.Limit == "" {
		return
	}
	t.Title = title(c.Subject, w.addLoss(t, d.Limit, d.Left))
	t.Step = "Increase " + string(d.Limit) + " of the topic, then find out why the group is behind."
	if d.Limit == forecast.OffsetExpiry {
		t.Step = "Start a consumer of the group, or note its committed offsets, which the report lists."
		w.warnOfRestart(t, w.view.Group(c.Group))
	}
}
