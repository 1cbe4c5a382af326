package lag

import (
	"time"

	"github.com/lso-exporter/lso-exporter/lag/cadence"
	"github.com/lso-exporter/lso-exporter/lag/identity"
)

// This file decides whether an open transaction is older than is normal for its application.

// OpenFor returns how long the transaction that holds the partition is known to have been open.
func (p *PartitionView) OpenFor() time.Duration {
	switch b := p.Blocker; {
	case b == nil:
	case b.Verdict == Completing:
		// A marker takes a moment. That does not make a normal transaction long.
	case b.AgeSource == AgeByCoordinator, b.Timeout.IsKnown():
		return max(p.StalledFor, b.Age)
	case b.Verdict.NeedsRepair():
		// Only here do a producer's timestamps count. They may come from a backfill, and so they must never be
		// the reason why a transaction is reported.
		return max(p.StalledFor, b.Age)
	}
	return p.StalledFor
}

// Held reports whether a transaction holds the partition for longer than normal:
// for at least threshold, and beyond the usual duration for its application.
func (p *PartitionView) Held(threshold time.Duration) bool { return p.HeldAt(p.OpenFor(), threshold) }

// HeldAt is Held for a caller that knows the transaction's age from earlier views. Group
// states, conditions and metrics all follow this one decision.
func (p *PartitionView) HeldAt(age, threshold time.Duration) bool {
	if !p.Below {
		return false
	}
	var timeout time.Duration
	if b := p.Blocker; b != nil {
		if b.Verdict.NeedsRepair() || b.Verdict == Overdue {
			return true
		}
		timeout = b.Timeout.OrZero()
	}
	usual := p.UsualTransaction.OrZero()
	if p.Tentative {
		usual = max(usual, commonCheckpoint)
	}
	return age >= max(threshold, cadence.Allowance(usual, timeout))
}

// commonCheckpoint is the least duration assumed while the learned one is tentative. Flink takes
// its first checkpoint after a random part of the interval, and the second must not look late.
const commonCheckpoint = time.Minute

// NearTimeout reports whether the transaction that holds the partition is at risk
// of being aborted by its timeout.
func (p *PartitionView) NearTimeout() bool {
	b := p.Blocker
	if b == nil || !b.Timeout.IsKnown() {
		return false
	}
	from, _ := cadence.AtRisk(b.Timeout.OrZero(), p.UsualTransaction.OrZero())
	return b.Age > from
}

// HolderName returns Application, or the transactional ID if the application has no name.
func (p *PartitionView) HolderName() string { return identity.Of(p.Application, p.HolderID) }

// ReleasedFrom reports whether the transaction that held the LSO at an offset has ended. A move of the LSO
// alone does not show that, because retention can move it while the stall continues.
func (p *PartitionView) ReleasedFrom(lso Offset) bool {
	return p.LastStable.OrZero() != lso && p.StalledFor == 0
}
