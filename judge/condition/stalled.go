package condition

import (
	"fmt"
	"maps"
	"time"

	"github.com/lso-exporter/lso-exporter/judge/advice"
	"github.com/lso-exporter/lso-exporter/judge/delay"
	"github.com/lso-exporter/lso-exporter/judge/handover"
	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/lag/cadence"
)

// Stalled holds while a transaction keeps the LSO from moving. Its duration is the
// transaction's age, and its episode the LSO.
var Stalled = &Kind{
	Name: "stalled", Alert: "KafkaLSOStalled", Level: Partition, Critical: true, OfTransaction: true,
	Setting: "alerts.stalled", Relaxed: true,
	Summary:  "is stalled by an open transaction",
	Impact:   "read_committed consumers and log compaction cannot get past the last stable offset.",
	NextStep: advice.RestoreFirst,
	Meaning:  "The last stable offset stays below the high watermark and does not move. The transaction need not be known.",
	Runbook:  "lso-stalled",
	finder: func() func(*evaluation) {
		return (&stallTracker{partitions: make(map[Subject]*stall)}).find
	},
}

// stallTracker remembers what lookups found, because the next lookup may fail.
type stallTracker struct {
	partitions map[Subject]*stall
}

// stall is the current or last stall of a partition.
type stall struct {
	topic       lag.TopicID
	lso         lag.Offset
	since, seen time.Time
	blocker     *lag.Blocker // of the last conclusive lookup, or else the last lookup; may be nil
	application string       // of blocker
	earlier     precedents
}

func (m *stallTracker) find(s *evaluation) {
	maps.DeleteFunc(m.partitions, func(at Subject, st *stall) bool {
		idle := s.Ended.Sub(st.seen)
		topicGone := idle > memory && s.Topic(at.Topic) == nil
		return idle > cadence.Remembered || topicGone
	})
	for t, p := range s.AllPartitions {
		if p.Below && !t.Leftover {
			m.judge(s, t, p)
		}
	}
}

// judge adds the condition of a partition whose LSO is below its HWM, if the partition is stalled.
func (m *stallTracker) judge(s *evaluation, t *lag.TopicView, p *lag.PartitionView) {
	if p.StalledFor == 0 && p.Blocker == nil {
		return // the LSO has just moved
	}
	subject := OfPartition(t.Name, p.Number)
	st := m.partitions[subject]
	if !st.continues(s, t, p) {
		if p.OpenFor() < s.policy.HeldAfter && !p.Held(s.policy.HeldAfter) {
			return
		}
		st = st.next(s, t, p)
		m.partitions[subject] = st
	}
	st.update(s, p)

	age, configured := st.age(), p.DurationDeclared
	held := p.HeldAt(age, s.policy.HeldAfter)
	concern := st.concern(s, p, held)
	briefAndOrdinary := concern == Ordinary && age < Brief
	if harmless := configured || briefAndOrdinary; harmless && !held {
		return
	}
	c := Condition{
		Subject: subject, For: age, Episode: offset(st.lso), TopicID: t.ID, Cause: causeOf(st.blocker, st.application),
		Excused: !held, Concern: concern,
	}
	if st.blocker != nil {
		c.Detail = describe(st.blocker)
	}
	learnsDuration := p.Application != "" && !configured
	if !outlivesTimeout(c.Cause.Verdict) {
		c.delay(delay.UsualTransaction, cadence.Allowance(p.UsualTransaction.OrZero(), st.timeout()))
		if began := s.set.Observed - age; learnsDuration && !p.ApplicationLearned && began < applicationBridge {
			c.Handover.Unlearned = handover.Stalled.Of(p.HolderName())
		}
	}
	s.add(c)
}

// continues reports whether a partition still has this stall, which may be nil.
func (st *stall) continues(s *evaluation, t *lag.TopicView, p *lag.PartitionView) bool {
	if st == nil {
		return false
	}
	sameLSO := st.topic == t.ID && st.lso == p.LastStable.OrZero()
	return sameLSO && s.Ended.Sub(st.seen) <= memory
}

// next returns the stall that follows st, which may be nil.
func (st *stall) next(s *evaluation, t *lag.TopicView, p *lag.PartitionView) *stall {
	next := &stall{topic: t.ID, lso: p.LastStable.OrZero(), since: s.Ended}
	if st == nil || st.topic != t.ID {
		return next
	}
	next.earlier = st.earlier
	lasted := st.age() + s.Period // the stall ended at some time before the next sweep
	if st.age() < earliestAlert && !st.mayHaveTimedOut(lasted) {
		next.earlier.add(lasted)
	}
	return next
}

// mayHaveTimedOut reports whether an age reaches the timeout, or the verdict says that none applies.
func (st *stall) mayHaveTimedOut(age time.Duration) bool {
	if st.blocker == nil {
		return false
	}
	timeout, known := st.blocker.Timeout.Get()
	reachedTimeout := known && age >= timeout
	return reachedTimeout || outlivesTimeout(st.blocker.Verdict)
}

// update applies a sweep to the stall.
func (st *stall) update(s *evaluation, p *lag.PartitionView) {
	age, b := p.OpenFor(), p.Blocker
	if b != nil && b.AgeSource == lag.AgeByCoordinator && p.Held(s.policy.HeldAfter) {
		age = max(age, b.Age) // a marker that is late adds to the transaction's time
	}
	st.seen = s.Ended
	if age > st.age() {
		st.since = s.Ended.Add(-age)
	}
	if b == nil {
		return
	}
	losesVerdict := b.Verdict == lag.Unknown && st.verdict() != lag.Unknown
	if !losesVerdict {
		st.blocker, st.application = b, p.Application
	}
}

// age returns the transaction's age when it was last seen.
func (st *stall) age() time.Duration { return st.seen.Sub(st.since) }

// timeout returns the transaction's timeout, or 0 if it is unknown.
func (st *stall) timeout() time.Duration {
	if st.blocker == nil {
		return 0
	}
	return st.blocker.Timeout.OrZero()
}

func (st *stall) verdict() lag.Verdict { return causeOf(st.blocker, "").Verdict }

// concern rates the stall. held is the decision of package lag.
func (st *stall) concern(s *evaluation, p *lag.PartitionView, held bool) Concern {
	age, verdict := st.age(), st.verdict()
	// No earlier transaction can have been seen if this transaction is older than the process.
	first := age >= s.set.Observed
	own := s.pageAfterOfStall(causeOf(st.blocker, st.application))
	switch {
	case outlivesTimeout(verdict), s.policy.exceedsOwn(age, "alerts.stalled", "alerts.group_blocked"):
		return Trouble
	case !held:
		return Ordinary
	case age >= earliestAlert, own > 0 && age >= own, deadlineIsNear(p):
		return Trouble
	case st.earlier.cover(age):
		return Ordinary
	case age < Brief:
		// That needs no verdict, because a transaction that ends during its lookup has no verdict.
		return Unfamiliar
	case verdict == lag.Unknown:
		// The stall's age may be far more than this process has seen. The rules know, by the episode.
		return Trouble
	case first, p.Tentative:
		return Unfamiliar
	}
	return Trouble
}

// outlivesTimeout reports whether a verdict means that no timeout has ended or will end a
// transaction. No cadence explains that.
func outlivesTimeout(v lag.Verdict) bool { return v.NeedsRepair() || v == lag.Overdue }

// causeOf returns the cause for a blocker, which may be nil.
func causeOf(b *lag.Blocker, application string) Cause {
	if b == nil {
		return Cause{Verdict: lag.Unknown}
	}
	cause := Cause{TransactionalID: b.TransactionalID, Verdict: b.Verdict, Deadline: b.Deadline.OrZero()}
	if b.TransactionalID != "" {
		cause.Application = application
	}
	return cause
}

// describe returns a sentence about a blocking transaction.
func describe(b *lag.Blocker) string {
	sentence := fmt.Sprintf("Transactional ID: %s, verdict %s", labelText(b.TransactionalID), b.Verdict)
	if b.Reason != lag.ReasonNone {
		sentence += ", reason " + string(b.Reason)
	}
	if p, known := b.Producer.Get(); known {
		sentence += fmt.Sprintf(", producer ID %d, producer epoch %d", p.ID, p.Epoch)
	}
	if b.Coordinator != lag.NoBroker {
		sentence += fmt.Sprintf(", coordinator broker %d", b.Coordinator)
	}
	return describeOutcome(b) + sentence + "." // first, because a long ID is cut off
}

// ofVerdict returns a finder for the stalls whose transaction has a verdict. Their
// duration is the time with that verdict.
func ofVerdict(verdict lag.Verdict) func() func(*evaluation) {
	return stateless(func(s *evaluation) {
		for subject, p := range s.partitionsBelowHWM() {
			if p.Blocker == nil || p.Blocker.Verdict != verdict {
				continue
			}
			stall := s.set.Find(Stalled, subject)
			if stall == nil && p.StalledFor == 0 {
				continue
			}
			c := s.add(Condition{
				Subject: subject, Episode: offset(p.LastStable.OrZero()), TopicID: s.Topic(subject.Topic).ID,
				Cause: causeOf(p.Blocker, p.Application), Detail: describe(p.Blocker),
			})
			// A checkpoint's marker takes a moment, but not longer. Until then the stall decides.
			switch {
			case c.For >= s.policy.HeldAfter:
			case stall == nil:
				c.Excused, c.Concern = true, Ordinary
			default:
				c.Excused, c.Concern = stall.Excused, stall.Concern
			}
		}
	})
}
