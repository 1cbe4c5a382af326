package metadata

const (
	// CheapListing is the number of foreign groups or topics up to which every sweep
	// lists them.
	CheapListing = 50
	// maxDiscoveryGap limits the sweeps between two listings.
	maxDiscoveryGap = 150
)

// Discovery schedules the listings of a reader that needs few of many groups or topics.
// Between listings the reader requests its own by name, at a cost that does not depend
// on the size of the cluster. The zero value lists in every sweep.
type Discovery struct {
	gap, next int
	finished  bool
}

// Due reports whether a round must list.
func (d *Discovery) Due(round int) bool { return !d.finished && round >= d.next }

// Postpone doubles the gap after a listing that changed nothing.
func (d *Discovery) Postpone(round int) {
	d.gap = min(max(2*d.gap, 2), maxDiscoveryGap)
	d.next = round + d.gap
}

// Finish ends the listings, because there is nothing left to discover.
func (d *Discovery) Finish() { d.finished = true }
