package assignment

// State is a member's reconciliation state. The values are those stored in
// records.
type State int8

// Reconciliation states.
const (
	Stable     State = 0   // at its target, or not waiting for anything
	Unrevoked  State = 1   // the member must revoke partitions
	Unreleased State = 2   // other members must revoke partitions
	Unknown    State = 127 // a state from a later version
)

// Holding is a member's current assignment: partitions in a consumer group (P
// is Partition) or tasks in a streams group. Each maps to the member epoch at
// which it was assigned (KIP-1251).
type Holding[P comparable] struct {
	Epoch    int32
	Previous int32 // previous epoch; accepted from a member that missed the response
	State    State
	Assigned map[P]int32 // available to the member
	Revoking map[P]int32 // still owned, pending revocation
}

// ReconciledTo reports whether the member has reached a target assignment.
func (h Holding[P]) ReconciledTo(targetEpoch int32) bool {
	return h.State == Stable && h.Epoch == targetEpoch
}

// Owns reports whether the member owns p, even if it is pending revocation.
func (h Holding[P]) Owns(p P) bool {
	_, assigned := h.Assigned[p]
	_, revoking := h.Revoking[p]
	return assigned || revoking
}

// at returns the holding at another epoch.
func (h Holding[P]) at(epoch int32) Holding[P] {
	h.Epoch, h.Previous = epoch, h.Epoch
	return h
}
