package lag

import "slices"

// LogCoverage says whose transactions a sweep has read from the transaction log. The zero value lacks nothing.
type LogCoverage struct {
	// Unread has an element for each partition of __transaction_state, which is true if the sweep has not
	// reached the end of that partition. If the partitions are unknown, one element stands for all.
	Unread []bool
	// Applications is known if a filter on topics limits the log to those that write to the selected topics.
	// It is sorted.
	Applications Optional[[]string]
}

// Lacks reports whether a transactional ID may have records that no sweep has read yet.
func (c LogCoverage) Lacks(transactionalID string) bool {
	return len(c.Unread) > 0 && c.Unread[CoordinatorPartition(transactionalID, len(c.Unread))]
}

// Omits reports whether a filter on topics leaves out an application.
func (c LogCoverage) Omits(application string) bool {
	applications, limited := c.Applications.Get()
	_, writes := slices.BinarySearch(applications, application)
	return limited && !writes
}
