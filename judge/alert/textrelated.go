package alert

import (
	"fmt"
	"slices"

	"github.com/lso-exporter/lso-exporter/judge/advice"
	"github.com/lso-exporter/lso-exporter/judge/condition"
	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/lag/identity"
)

// This file writes what the alerts on a group say about the transactions of its own application.

// relate records that a text rests on the transaction of a stall, which may be nil.
func (t *Text) relate(stall *condition.Condition) {
	if stall != nil && stall.Cause.TransactionalID != "" {
		t.RelatedID = stall.Cause.TransactionalID
	}
}

func (w *writer) wordsForObstacle(stall *condition.Condition) words {
	wrong, step := "is "+string(stall.Cause.Verdict), "Follow the report's advice for that transaction."
	if stall.Cause.Verdict == lag.Completing {
		wrong, step = "lacks its marker", w.markerStep(stall)
	}
	return words{
		wrong:    "has stopped, and a transaction" + of(stall.Cause) + " " + wrong + " on " + place(stall.Subject),
		step:     sentences(step, "The group may be waiting for that transaction, which its producer cannot end."),
		evidence: stall.Detail,
	}
}

// heldOffsets says which offsets of a stopped group have been pending throughout its stop.
type heldOffsets int

const (
	noneHeld heldOffsets = iota
	// othersHeld: only those of other partitions. A consumer requests the offsets of all its new partitions
	// together, so it can wait all the same.
	othersHeld
	// someHeld and allHeld refer to the stopped partitions.
	someHeld
	allHeld
)

func (w *writer) heldOffsetsOf(g *lag.GroupView, stop *condition.Condition) heldOffsets {
	if len(g.Pending) == 0 {
		return noneHeld
	}
	// An application sends its offsets at the end of its usual wait, so that wait is no part of the stop.
	stoppedFor := stop.For - groupTopicOf(g, stop.Topic).Expectation.Usual
	// The age of its records can show that a stop is older than the exporter. Nothing shows that of a commit.
	stoppedFor = min(stoppedFor, w.conditions.Observed-sameStart)
	held, anyHeld := make(map[int32]bool), false
	for _, commit := range g.Pending {
		if commit.For == 0 || commit.For < stoppedFor {
			continue
		}
		anyHeld = true
		if commit.Topic == stop.Topic {
			held[commit.Partition] = true
		}
	}
	free := slices.DeleteFunc(slices.Clone(stop.Rows), func(row *lag.GroupPartitionView) bool { return held[row.Partition] })
	switch {
	case !anyHeld:
		return noneHeld
	case len(free) == len(stop.Rows):
		return othersHeld
	case len(free) > 0:
		return someHeld
	}
	return allHeld
}

// heldElsewhere precedes the step for a stop with othersHeld.
const heldElsewhere = "An open transaction holds its offsets on other partitions, which can keep a consumer from starting. Check that transaction's producer first."

// wordsForHeld words the stop of a group that waits for its own pending offsets. The assigned member may be a
// healthy one that has taken over, so the text blames neither it nor its pod.
func (w *writer) wordsForHeld(s *stop) words {
	said := words{wrong: "has stopped: an open transaction holds its offsets", step: advice.FindHolder + " The report shows how to get its transactional ID."}
	if holder := w.holderOfOffsets(s.group, s.Condition); holder != nil {
		said.step = fmt.Sprintf("Check the producer of that transaction, which is probably %s. It may be frozen or gone.", holder.Cause.Name())
	}
	if s.group.Members == lag.KnownInt(0) {
		said.step += " The group has no members either."
	} else {
		said.step += " A member that has taken over can only wait until the transaction ends."
	}
	if s.held == someHeld {
		said.wrong += " on some partitions"
		said.step += " Then check the consumers of the other partitions."
	}
	return said
}

// addHolder is addDeadline for such a stop.
func (w *writer) addHolder(t *Text, s *stop) string {
	holder := w.holderOfOffsets(s.group, s.Condition)
	if holder == nil {
		return w.addRetention(t, s.Condition)
	}
	if timeout := w.addTimeout(t, holder); timeout != "" {
		return ", and " + timeout
	}
	return ""
}

// addTimeout adds the deadline of a group's own transaction to a text. It returns the words for the title if
// that deadline is near.
func (w *writer) addTimeout(t *Text, own *condition.Condition) string {
	t.relate(own)
	t.Deadline = own.Cause.Deadline
	at := t.Deadline.UTC().Format(timeOfDay)
	t.Detail = sentences(t.Detail, fmt.Sprintf("The transaction %s is open on %s, and times out at %s. It may be this application's.",
		own.Cause.Name(), place(own.Subject), at), listNames("Waiting groups", w.blocked[own.Topic]))
	if !w.deadlineIsNear(own.Cause) {
		return ""
	}
	return w.timesOut(own.Cause)
}

// warnOfRestart puts a warning before the step if restarting a group's application can decide a related
// transaction wrongly. The group may be nil.
func (w *writer) warnOfRestart(t *Text, g *lag.GroupView) {
	if stall := w.endangeredByRestart(g); stall != nil {
		t.Step = sentences(advice.BeforeRestart("the transaction"+of(stall.Cause)+" on "+place(stall.Subject)), t.Step)
		t.relate(stall)
	}
}

// warnOfLaterTransaction does the same for a transaction that stalled after its group had stopped. It explains
// nothing, but a two-phase sink can still lose it. With a name that is only similar, it is probably a working
// application's.
func (w *writer) warnOfLaterTransaction(t *Text, g *lag.GroupView) {
	if w.endangeredByRestart(g) != nil {
		return // a step has room for one warning
	}
	for _, stall := range w.relatedTo(g) {
		if stall.likeness != identity.Equal || !stall.Holds() {
			continue
		}
		if stall.Cause.Verdict == lag.OngoingTransaction && advice.MayBeTwoPhase(w.view, stall.Cause.TransactionalID) {
			t.Step = sentences("It has an open transaction.", advice.RestoreFirst, t.Step)
			t.relate(stall.Condition)
			return
		}
	}
}
