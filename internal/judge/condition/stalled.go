package condition

import (
	"fmt"
	"maps"
	"time"

	"github.com/lso-exporter/lso-exporter/internal/judge/cadence"
	"github.com/lso-exporter/lso-exporter/lag"
)

// restoreFirst precedes any advice that could end an open transaction.
const restoreFirst = "If the producer is a two-phase sink such as Flink, restore it from its checkpoint before the deadline. An abort or a timeout loses its records."

// Stalled holds while a transaction keeps the LSO from moving. Its duration is the
// transaction's age, and its episode the LSO.
var Stalled = &Kind{
	Name: "stalled", Alert: "KafkaLSOStalled", Level: Partition, Critical: true, OfTransaction: true,
	Setting: "alerts.stalled", Relaxed: true,
	Summary:  "is stalled by an open transaction",
	Impact:   "read_committed consumers and log compaction cannot get past the last stable offset.",
	NextStep: restoreFirst,
	Meaning:  "The last stable offset stays below the high watermark and does not move. The transaction need not be known.",
	Runbook:  "lso-stalled",
	finder: func() func(*sweep) {
		return (&stalls{partitions: make(map[Subject]*stall), timeouts: make(map[string]time.Duration)}).find
	},
}

// stalls remembers what lookups found, because the next one may fail.
type stalls struct {
	partitions map[Subject]*stall
	timeouts   map[string]time.Duration // of the applications with a usual duration
}

type stall struct {
	lso         lag.Offset
	since, seen time.Time
	dated       bool // the coordinator has returned its start time
	cause       Cause
	detail      string
}

func (m *stalls) find(s *sweep) {
	maps.DeleteFunc(m.partitions, func(_ Subject, st *stall) bool { return s.Ended.Sub(st.seen) > memory })
	m.allow(s)
	for subject, p := range s.partitions() {
		held := p.Held(s.policy.HeldAfter)
		if !held && p.StalledFor == 0 && p.Blocker == nil {
			continue // an ordinary short transaction
		}
		st := m.partitions[subject]
		if lso := value(p.LastStable); st == nil || st.lso != lso {
			st = &stall{lso: lso, since: s.Ended, cause: Cause{Verdict: lag.Unknown}}
			m.partitions[subject] = st
		}
		st.update(s, p, held)
		age := s.Ended.Sub(st.since)
		held = held || age >= cadence.LateAfter(s.policy.HeldAfter, value(p.UsualTransaction))
		configured := s.policy.TransactionDuration(p.Application) > 0
		if !held && (age < s.policy.HeldAfter || configured) {
			continue
		}
		c := Condition{Subject: subject, For: age, Episode: offset(st.lso), Cause: st.cause, Detail: st.detail}
		if verdict := st.cause.Verdict; p.Application != "" && !configured && !verdict.NeedsRepair() && verdict != lag.Overdue {
			c.Allowance = applicationKey(p.Application)
		}
		if limit, set := s.policy.Absolute[s.kind.Setting]; !held && (!set || age <= limit) {
			// Every checkpoint gets here. Without the values that change, it needs no new series.
			c.Excused, c.Episode, c.Detail = true, "", ""
			c.Cause = Cause{Application: st.cause.Application, Verdict: lag.OngoingTransaction}
		}
		s.add(c)
	}
}

// update applies a sweep to the stall.
func (st *stall) update(s *sweep, p *lag.PartitionView, held bool) {
	age, b := p.StalledFor, p.Blocker
	switch {
	case b == nil:
	case b.AgeSource == lag.AgeByCoordinator:
		// A marker takes a moment. That is no reason to report a transaction that was normal.
		if st.dated = true; b.Verdict != lag.Completing || held {
			age = max(age, b.Age)
		}
	case held && !st.dated && p.StalledFor >= s.policy.StillAfter:
		// A producer's timestamps may be those of a backfill. They count only once the stall
		// is abnormal by observation too.
		age = max(age, b.Age)
	}
	if st.seen = s.Ended; s.Ended.Add(-age).Before(st.since) {
		st.since = s.Ended.Add(-age)
	}
	if b == nil || b.Verdict == lag.Unknown && st.cause.Verdict != lag.Unknown {
		return
	}
	st.cause = Cause{TransactionalID: b.TransactionalID, Verdict: b.Verdict, Deadline: value(b.Deadline)}
	if b.TransactionalID != "" {
		st.cause.Application = p.Application
	}
	st.detail = describe(b)
}

// describe returns a sentence about a blocking transaction.
func describe(b *lag.Blocker) string {
	sentence := fmt.Sprintf("Transactional ID: %s, verdict %s", text(b.TransactionalID), b.Verdict)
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

func applicationKey(name string) string { return "application/" + name }

// allow sets the allowance of each application with a learned duration: the age up to which
// its transactions are neither late nor at risk of timing out.
func (m *stalls) allow(s *sweep) {
	usual := make(map[string]time.Duration)
	for i := range s.Topics {
		for j := range s.Topics[i].Partitions {
			if p := &s.Topics[i].Partitions[j]; p.UsualTransaction.IsKnown() && s.policy.TransactionDuration(p.Application) == 0 {
				usual[p.Application] = value(p.UsualTransaction)
				if b := p.Blocker; b != nil && b.Timeout.IsKnown() {
					m.timeouts[p.Application] = value(b.Timeout)
				}
			}
		}
	}
	if s.Complete() {
		maps.DeleteFunc(m.timeouts, func(name string, _ time.Duration) bool { return usual[name] == 0 })
	}
	for name, duration := range usual {
		allowed := cadence.LateAfter(0, duration)
		if timeout := m.timeouts[name]; timeout > 0 {
			risk, _ := cadence.AtRisk(timeout, duration)
			allowed = min(allowed, risk)
		}
		s.set.Allowances[applicationKey(name)] = allowed
	}
}

// ofVerdict returns a finder for the stalls whose transaction has a verdict. Their
// duration is the time with that verdict.
func ofVerdict(verdict lag.Verdict) func() func(*sweep) {
	return stateless(func(s *sweep) {
		for subject, p := range s.partitions() {
			if stall := s.set.Find(Stalled, subject); p.Blocker != nil && p.Blocker.Verdict == verdict && (stall != nil || p.StalledFor > 0) {
				c := Condition{Subject: subject, Episode: offset(value(p.LastStable)), Detail: describe(p.Blocker), Excused: stall == nil || stall.Excused}
				c.Cause = Cause{TransactionalID: p.Blocker.TransactionalID, Verdict: verdict, Deadline: value(p.Blocker.Deadline)}
				if c.Cause.TransactionalID != "" {
					c.Cause.Application = p.Application
				}
				// A checkpoint's marker takes a moment, but not longer.
				added := s.add(c)
				added.Excused = added.Excused && added.For < s.policy.HeldAfter
			}
		}
	})
}
