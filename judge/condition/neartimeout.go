package condition

import (
	"github.com/lso-exporter/lso-exporter/judge/advice"
	"github.com/lso-exporter/lso-exporter/judge/handover"
	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/lag/cadence"
)

// NearTimeout holds while an open transaction is at risk of timing out, provided that an
// operator can still act. Its duration is the transaction's age.
var NearTimeout = &Kind{
	Name: "near_timeout", Alert: "KafkaTransactionNearTimeout", Level: Partition, Critical: true, OfTransaction: true, Relaxed: true, Timing: ByDeadline,
	Summary:  "is held by a transaction that is close to its timeout",
	Impact:   "The coordinator aborts the transaction at its deadline. If that has passed, check for missing records.",
	NextStep: advice.RestoreFirst,
	Meaning:  "A transaction has used 60% of its timeout and is open 90s longer than usual, or has 3m left. Timeouts under 6m leave no time to act and do not count.",
	Runbook:  "transaction-near-timeout",
	finder: stateless(func(s *evaluation) {
		for subject, p := range s.partitionsBelowHWM() {
			if !deadlineIsNear(p) {
				continue
			}
			if stall := s.set.Find(Stalled, subject); stall != nil {
				c := *stall
				c.Delays = nil
				c.Handover.Unlearned = handover.Deadline.OfStall(stall.Handover.Unlearned)
				s.add(c)
			}
		}
	}),
}

// deadlineIsNear reports whether a partition's transaction is at risk while there is time to act.
func deadlineIsNear(p *lag.PartitionView) bool {
	if !p.NearTimeout() {
		return false
	}
	_, inTime := cadence.AtRisk(p.Blocker.Timeout.OrZero(), p.UsualTransaction.OrZero())
	return inTime
}
