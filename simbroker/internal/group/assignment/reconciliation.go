package assignment

import (
	"maps"

	"github.com/lso-exporter/lso-exporter/simbroker/internal/group"
	"github.com/lso-exporter/lso-exporter/simbroker/kafka"
)

// Reconciliation holds the inputs for moving a member toward its target, like
// Kafka's CurrentAssignmentBuilder. It has no side effects.
type Reconciliation[P comparable] struct {
	Has         Holding[P]
	Target      map[P]bool
	TargetEpoch int32
	// Subscribed reports whether the member's subscription covers an item. The
	// target may not reflect the subscription yet.
	Subscribed func(P) bool
	// SubscriptionChanged is set if the current heartbeat changed the
	// subscription.
	SubscriptionChanged bool
	// Taken reports whether another member still owns an item.
	Taken func(P) bool
	// Owned holds the items that the member reports as owned, or nil if it
	// reports nothing.
	Owned map[P]bool
}

// Next returns the member's next assignment, or the current one if it cannot
// progress. A member receives an item only after the previous owner has
// confirmed its revocation. A member stays at its epoch until it has revoked
// its own items.
func (r Reconciliation[P]) Next() (Holding[P], error) {
	switch r.Has.State {
	case Stable:
		switch {
		case r.Has.Epoch != r.TargetEpoch:
			return r.advance(r.Has.Epoch), nil
		case r.SubscriptionChanged:
			return r.unsubscribe(), nil
		}
		return r.Has, nil
	case Unrevoked:
		switch {
		case !r.holds(r.Has.Revoking):
			return r.advance(r.Has.Epoch), nil
		case r.SubscriptionChanged:
			return r.unsubscribe(), nil
		}
		return r.Has, nil
	case Unreleased:
		return r.advance(r.Has.Epoch), nil
	}
	if len(r.Owned) > 0 || r.Owned == nil {
		return r.Has, group.Refuse(kafka.ErrFencedMemberEpoch, "The consumer group member is in a unknown state. "+
			"The member must abandon all its partitions and rejoin.")
	}
	return r.advance(r.TargetEpoch), nil
}

// holds reports whether the member owns any of the items. If it reports no
// ownership, it is assumed to.
func (r Reconciliation[P]) holds(things map[P]int32) bool {
	if r.Owned == nil {
		return true
	}
	for p := range things {
		if r.Owned[p] {
			return true
		}
	}
	return false
}

// unsubscribe revokes the items that the member no longer subscribes to,
// without waiting for a new target.
func (r Reconciliation[P]) unsubscribe() Holding[P] {
	keeps, revoking := make(map[P]int32), make(map[P]int32)
	maps.Copy(revoking, r.Has.Revoking)
	for p, since := range r.Has.Assigned {
		if r.Subscribed(p) {
			keeps[p] = since
		} else {
			revoking[p] = since
		}
	}
	if len(keeps) == len(r.Has.Assigned) {
		return r.Has
	}
	n := r.Has.at(r.Has.Epoch)
	n.Assigned = keeps
	if r.holds(revoking) {
		n.State, n.Revoking = Unrevoked, revoking
	}
	return n
}

// advance moves the member as far toward its target as currently possible.
func (r Reconciliation[P]) advance(epoch int32) Holding[P] {
	keeps, revoking := make(map[P]int32), make(map[P]int32)
	for p, since := range r.Has.Assigned {
		if r.Target[p] && r.Subscribed(p) {
			keeps[p] = since
		} else {
			revoking[p] = since
		}
	}
	if len(revoking) > 0 && r.holds(revoking) {
		n := r.Has.at(epoch)
		n.State, n.Assigned, n.Revoking = Unrevoked, keeps, revoking
		return n
	}
	n := r.Has.at(r.TargetEpoch)
	n.State, n.Assigned, n.Revoking = Stable, keeps, nil
	for p := range r.Target {
		_, has := r.Has.Assigned[p]
		switch {
		case has || !r.Subscribed(p):
		case r.Taken(p):
			n.State = Unreleased
		default:
			n.Assigned[p] = r.TargetEpoch
		}
	}
	return n
}
