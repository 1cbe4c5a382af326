package diagnose

import (
	"time"

	"github.com/lso-exporter/lso-exporter/judge/condition"
	"github.com/lso-exporter/lso-exporter/judge/history"
	"github.com/lso-exporter/lso-exporter/lag"
)

// Kind is the name of a group's state on a topic (docs/concepts/group-states.md), or a remark that
// refines the state.
type Kind string

// The kinds, worst first. The kinds before KindUndetermined make a report HeldBack, and
// KindUndetermined makes a report Unknown. KindUnassigned does either if its topic has a condition on a stop.
const (
	KindAhead        = Kind("ahead")
	KindLost         = Kind("lost")
	KindBlocked      = Kind("blocked")
	KindPending      = Kind("pending_offset_commit") // an offset commit is in an open transaction
	KindStopped      = Kind("stopped")
	KindUndetermined = Kind("undetermined")
	KindSlow         = Kind("slow")       // consuming, and far behind
	KindUnassigned   = Kind("unassigned") // no longer assigned to a member
	KindInactive     = Kind("inactive")
	KindEndMarkers   = Kind("end_markers") // caught up; the lag is only markers or aborted records
	KindConsuming    = Kind("consuming")
	KindCaughtUp     = Kind("caught_up")
	KindIdle         = Kind("idle")  // it is another group's turn
	KindShare        = Kind("share") // a share group, which has no committed offsets
)

// Kinds lists all kinds in their order.
func Kinds() []Kind {
	return []Kind{
		KindAhead, KindLost, KindBlocked, KindPending, KindStopped, KindUndetermined,
		KindSlow, KindUnassigned, KindInactive, KindEndMarkers, KindConsuming, KindCaughtUp, KindIdle, KindShare,
	}
}

// healthy reports whether a group keeps up or need not run, and so needs no remark.
func (k Kind) healthy() bool { return k == KindConsuming || k == KindCaughtUp || k == KindIdle }

// kindOf returns a row's state, or a remark that refines it; empty if unknown.
func (r *reporter) kindOf(g *lag.GroupView, t *lag.GroupTopicView, row *lag.GroupPartitionView, p *lag.PartitionView) Kind {
	if t.RelievedBy != "" {
		return KindIdle
	}
	if row.State == lag.StateUnknown || p == nil {
		return ""
	}
	behind, _ := row.LSOLag.Get()
	lagHasOtherCause := p.Below || g.CommitsLastRecord
	switch state := row.State; {
	case t.Left && row.HasUnread, t.Left && state == lag.StateInactive:
		return KindUnassigned
	case state == lag.StateAhead, state == lag.StateLost, state == lag.StateBlocked:
	case beyond(row, p), Kind(state.String()).healthy() && history.MayHaveLost(row):
		return KindUndetermined // the classifier has yet to confirm the state
	case state == lag.StateStopped && row.WaitingFor < r.StillAfter:
		// Only a tracker with a shorter StillAfter than the report's gets here.
		if r.Watch.pace(g.Name, t.Topic, row) > 0 {
			return KindConsuming
		}
		return KindUndetermined
	case state == lag.StateStopped && r.excusedUntil(g.Name, t.Topic) > 0:
		return KindUndetermined
	case state == lag.StateConsuming && r.isSlow(g, t, row, p):
		return KindSlow
	case state == lag.StateCaughtUp && row.OnlyAborted:
		return KindEndMarkers
	case state == lag.StateCaughtUp && behind > 0 && !lagHasOtherCause:
		return KindEndMarkers
	}
	return Kind(row.State.String())
}

// excusedUntil returns how long a group's records may wait on a topic because its usual wait was never measured, or 0.
func (r *reporter) excusedUntil(group, topic string) time.Duration {
	if stop := r.judged.Find(condition.Stopped, condition.Subject{Group: group, Topic: topic}); stop != nil {
		return stop.ExcusedUntil
	}
	return 0
}

// isSlow reports whether a group's next record is older than its usual delay explains.
func (r *reporter) isSlow(g *lag.GroupView, t *lag.GroupTopicView, row *lag.GroupPartitionView, p *lag.PartitionView) bool {
	return r.lagFor(g.Name, t, row).OrZero() >= r.StillAfter+usualDelay(g, p)
}

// usualDelay is how long a record normally waits for its producer's commit and then
// for the group's.
func usualDelay(g *lag.GroupView, p *lag.PartitionView) time.Duration {
	return g.CommitInterval.OrZero() + p.UsualTransaction.OrZero()
}

// beyond reports whether a committed offset is above the high watermark in this sweep.
func beyond(row *lag.GroupPartitionView, p *lag.PartitionView) bool {
	return lag.KnownBelow(p.HighWatermark, row.Committed)
}

// lagFor returns the time lag at the group's isolation level.
func (r *reporter) lagFor(group string, t *lag.GroupTopicView, row *lag.GroupPartitionView) lag.OptionalInt[time.Duration] {
	if r.readsUncommitted(group, t) {
		return row.HWMLagFor
	}
	return row.LSOLagFor
}
