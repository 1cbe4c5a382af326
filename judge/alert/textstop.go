package alert

import (
	"fmt"
	"slices"
	"strings"

	"github.com/lso-exporter/lso-exporter/internal/quote"
	"github.com/lso-exporter/lso-exporter/internal/text"
	"github.com/lso-exporter/lso-exporter/judge/advice"
	"github.com/lso-exporter/lso-exporter/judge/condition"
	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/lag/identity"
)

// words are what a text says about the cause of a stop.
type words struct {
	// wrong follows the group's name in the title.
	wrong string
	// step is safe for every cause that looks the same. If there are several, it is the check that tells them apart.
	step string
	// evidence is what the title has no room for. It may be empty.
	evidence string
}

// ifRetired is no advice to delete the group, because nothing that the exporter sees shows that it is retired.
const ifRetired = "If it is retired, the runbook shows how to end this alert."

// checkRestore is the step for a member of Kafka Streams that commits nothing. With exactly-once processing, a
// process that is killed must restore its state from the start.
const checkRestore = `Look in its log for "Restoration in progress", and wait if that is there: a restart can begin the restore again.`

// writeStop writes the page on a stop.
func (w *writer) writeStop(t *Text, c *condition.Condition) {
	if g := w.view.Group(c.Group); g != nil && len(c.Rows) > 0 {
		w.writeCause(t, w.stopOf(g, c))
	}
}

// writeDoubt writes the ticket on a wait. A cause with evidence of its own gets the text of the page. The others
// only say that the group does not commit, which may be normal for it.
func (w *writer) writeDoubt(t *Text, c *condition.Condition) {
	g := w.view.Group(c.Group)
	if g == nil || len(c.Rows) == 0 {
		return
	}
	switch s := w.stopOf(g, c); {
	case s.cause == lockedOut:
		t.Detail = strings.TrimSpace(strings.TrimPrefix(t.Detail, c.Hint)) // the hint names less likely causes
		w.writeCause(t, s)
	case groupTopicOf(g, c.Topic).Left && s.cause != timingOut && s.cause != aborting:
		t.Title = title(c.Subject, "has unread records, and no member is assigned the topic")
		t.Step = "Check whether the application should still read this topic. If so, look in its log for a listener that has stopped. " +
			"If not, the runbook shows how to end this alert."
	case slices.Contains([]stopCause{replaced, timingOut, aborting}, s.cause):
		w.writeCause(t, s)
	default:
		t.Evidence = describeAborts(s)
	}
}

// writeCause writes the text of a stop's cause, and adds the warnings and deadlines that apply.
func (w *writer) writeCause(t *Text, s *stop) {
	said := w.wordsFor(s)
	t.Step, t.Evidence = said.step, sentences(describeAborts(s), said.evidence)
	if s.standIn != "" && s.cause != replaced {
		t.Evidence = sentences(t.Evidence, "The similar group "+quote.Name(s.standIn)+" reads the topic, and may have taken over.")
	}
	var pod []string
	switch s.cause {
	case behindTransaction:
		t.relate(s.obstacle)
	case offsetsHeld:
		said.wrong += w.addHolder(t, s)
	default:
		if s.hasUncommitted() && s.cause != lockedOut && s.cause != replaced {
			t.Step = sentences(t.Step, advice.KeepUncommitted)
		}
		said.wrong += w.addDeadline(t, s.group, s.Condition)
		pod = w.podAtFault(s.Rows)
		if s.held == othersHeld {
			t.Step, pod = sentences(heldElsewhere, t.Step), nil
		}
	}
	if s.cause != behindTransaction {
		w.warnOfRestart(t, s.group)
	}
	t.Title, t.Finding = title(s.Subject, said.wrong, pod...), "It "+said.wrong+"."
}

// wordsFor words the cause of a stop.
func (w *writer) wordsFor(s *stop) words {
	restart := func(advice string) string {
		if w.mayRestart(s) {
			return advice
		}
		return ""
	}
	at := s.position()
	examine := "Look in its log for an error " + at + ", and take a thread dump." + restart(" If that shows a hang, restart it.")
	if runsStreams(s.group) {
		examine = checkRestore + " Otherwise look there for an error " + at + ", and take a thread dump."
	}
	switch s.cause {
	case behindTransaction:
		return w.wordsForObstacle(s.obstacle)
	case offsetsHeld:
		return w.wordsForHeld(s)
	case lockedOut:
		return words{wrong: "has stopped committing: another program has joined the group", step: advice.EndLockout(s.LockedOutBy)}
	case undiscovered:
		return words{wrong: "has stopped: no member is assigned its partitions", step: advice.Undiscovered}
	case replaced:
		return words{wrong: fmt.Sprintf("has stopped, and group %q reads its topic", s.standIn), step: sentences(advice.IfReplaced(quote.Name(s.standIn)), "Otherwise find out why it has stopped.", ifRetired)}
	case timingOut:
		step := "A record " + at + " may take too long. Unless its process keeps exiting, increase transaction.timeout.ms, or process that record faster."
		if s.group.ProtocolType == "" && advice.MayBeTwoPhase(w.view, s.Aborts.TransactionalID) {
			step = "If it is a two-phase sink such as Flink, check why its checkpoints are slow or fail, and whether its output lacks records. " +
				"transaction.timeout.ms must exceed the time between two checkpoints."
		}
		return words{wrong: "has stopped: its transactions keep timing out", step: step}
	case aborting:
		return words{wrong: "has stopped: its transactions keep aborting", step: "Look in its log for an exception that repeats " + at + ", and fix its cause."}
	case behindChangelog:
		return words{
			wrong: "has stopped, and a transaction hangs on " + place(s.Changelog),
			step:  "Deal with that transaction first, as its own alert says. The application may be waiting for it, to restore that changelog, and a restart does not help.",
		}
	case failedOnce:
		if s.Aborts.Timeout > 0 {
			return words{wrong: "has stopped, and a transaction has timed out", step: examine}
		}
		return words{wrong: "has stopped, and a transaction was aborted", step: examine}
	case unassigned:
		return wordsForUnassigned(s, restart)
	case neverCommitted:
		return words{wrong: s.Kind.Summary, step: condition.NeverCommittedHint(s.group) + " Check the application's log."}
	case oneRecordBehind:
		return words{wrong: s.Kind.Summary, step: "It is exactly one record behind on every partition. If it commits the offset of its last record " +
			"instead of the next one, fix the client or add it to groups.commits_last_record. Otherwise look in its log for an error " + at + "."}
	case rebalancing:
		step := "Look in its log for an exception that makes members leave and join. Otherwise a busy member may be holding up the rebalance, until its max.poll.interval.ms ends."
		if runsStreams(s.group) { // it replaces a thread that fails before its transaction begins, and nothing is aborted
			step = examine
		}
		return words{wrong: "has stopped: it is rebalancing", step: step}
	case belowLogStart:
		lost := w.conditions.Find(condition.Lost, s.Subject)
		return words{wrong: "has stopped at an offset that Kafka has deleted", step: sentences(StepAfterLoss(s.group, lost), "Its log may show why it stopped.")}
	case crashLooping:
		return words{
			wrong:    "stops again and again, and may be in a crash loop",
			step:     "Look for an exception or a rebalance that repeats in the application's log.",
			evidence: "It has committed between its stops.",
		}
	case unexplained:
		return words{wrong: s.Kind.Summary, step: condition.CheckApplication}
	case silent:
		wrong := "has stopped committing"
		if isJob(s.group, groupTopicOf(s.group, s.Topic)) {
			wrong = "has missed a run or a checkpoint"
		}
		return words{wrong: wrong, step: "Check whether the job runs and completes its checkpoints. " + ifRetired}
	case missedRun:
		return words{
			wrong: "has missed a run: it has no members",
			step:  "Check whether its scheduler has started it, and how its last run ended" + restart(". Then run it again") + ". " + ifRetired,
		}
	case gone:
		return words{
			wrong:    "has stopped: it has no members",
			step:     "The application may have exited, or be hanging. Find out why" + restart(", and start it again") + ". " + ifRetired,
			evidence: describeEviction(s),
		}
	case mayBeRestoring:
		return words{wrong: "does not commit, and may be restoring its state", step: examine}
	case stuckOnRecord:
		return words{
			wrong: "has stopped on some partitions, and may be stuck on a record",
			step:  "Its consumer commits on other partitions. Look in its log for an error " + at + ", or for a paused partition.",
		}
	}
	return words{wrong: "has stopped: its consumer does not commit", step: examine}
}

func wordsForUnassigned(s *stop, restart func(string) string) words {
	said := words{
		wrong:    "has stopped: no member is assigned its partitions",
		step:     "A listener may hang or have died, or the subscription may have changed. Check the application's log, and take a thread dump.",
		evidence: describeEviction(s),
	}
	if !runsStreams(s.group) {
		said.step += restart(" If a listener hangs or has died, restart the application.")
	}
	if said.evidence == "" {
		said.evidence = "Its subscription may match nothing, or its metadata may be outdated."
	}
	return said
}

// describeEviction says so if a stop began while the topic still had its member.
func describeEviction(s *stop) string {
	if groupTopicOf(s.group, s.Topic).Readership != lag.ReadershipStuck {
		return ""
	}
	return "It had stopped before the topic lost its member. Kafka may have removed a listener that exceeded max.poll.interval.ms."
}

// describeAborts gives the aborts of the group's application, whichever cause leads. It counts none, because each
// text is a series.
func describeAborts(s *stop) string {
	own := s.Aborts
	if own.Application == "" {
		return ""
	}
	what := "has aborted a transaction since the stop began"
	switch {
	case s.Producer != "":
		what = "commits none of its transactions"
	case own.Pattern == condition.Routine && own.Timeout > 0:
		what = "has transactions time out, as it did before the stop"
	case own.Pattern == condition.Routine:
		what = "aborts transactions, as it did before the stop"
	case own.Pattern == condition.Repeating && own.Timeout > 0:
		what = "has had transactions time out again and again"
	case own.Pattern == condition.Repeating:
		what = "has aborted transactions again and again"
	case own.Timeout > 0:
		what = "has had a transaction time out since the stop began"
	}
	var more []string
	if own.TransactionalID != "" && !advice.IsStreamsID(own.TransactionalID) { // the ID of a thread is long, and its client ID says as much
		more = append(more, "transactional ID "+quote.Name(own.TransactionalID))
	}
	if own.Timeout > 0 {
		more = append(more, "timeout "+text.Duration(own.Timeout))
	}
	if len(more) > 0 {
		what += " (" + strings.Join(more, ", ") + ")"
	}
	if own.Likeness != identity.Equal {
		return "The application " + quote.Name(own.Application) + " " + what + ". By its name, the group may belong to it."
	}
	return "Its application " + quote.Name(own.Application) + " " + what + "."
}

func (s *stop) hasUncommitted() bool {
	return slices.ContainsFunc(s.Rows, func(row *lag.GroupPartitionView) bool { return !hasCommit(row) })
}

// mayRestart reports whether nothing is known that a restart could lose, or that it would only wait for.
func (w *writer) mayRestart(s *stop) bool {
	own := w.ownTransaction(s.group, s.Condition)
	mayLoseCheckpoint := own != nil && advice.MayBeTwoPhase(w.view, own.Cause.TransactionalID)
	return s.held == noneHeld && !mayLoseCheckpoint && w.endangeredByRestart(s.group) == nil && !s.hasUncommitted()
}

// position says where a record at fault can be. Good records can precede it in one batch or transaction. One
// thread can read several partitions, which then all stop, and the detail lists them.
func (s *stop) position() string {
	if len(s.Stuck) != 1 {
		return "at or after a stuck offset"
	}
	if committed, known := s.Stuck[0].Committed.Get(); known {
		return fmt.Sprintf("at or after offset %d of partition %d", committed, s.Stuck[0].Partition)
	}
	return fmt.Sprintf("at the start of partition %d", s.Stuck[0].Partition)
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
