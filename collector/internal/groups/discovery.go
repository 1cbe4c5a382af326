package groups

const (
	// cheapListing is the number of foreign groups up to which every sweep lists groups.
	cheapListing = 50
	// maxDiscoveryGap limits the sweeps between two listings.
	maxDiscoveryGap = 150
)

// discovery schedules ListGroups for a reader that needs few of many groups. Between
// listings the reader requests its groups by name, at a cost that does not depend on
// the size of the cluster. The zero value lists in every sweep.
type discovery struct{ gap, next int }

func (d *discovery) due(round int) bool { return round >= d.next }

// postpone doubles the gap after a listing that changed nothing.
func (d *discovery) postpone(round int) {
	d.gap = min(max(2*d.gap, 2), maxDiscoveryGap)
	d.next = round + d.gap
}
