package lag

import "time"

// OutageResult says whether transactions kept their outcomes through an outage.
type OutageResult string

// The results, worst first.
const (
	// OutageDamaged: some records got a marker that contradicts their transaction, or an election removed them.
	OutageDamaged OutageResult = "damaged"
	// OutageUnchecked: a marker may be lost, and the outcome could not be read.
	OutageUnchecked OutageResult = "unchecked"
	// OutageChecking: a partition has not returned or has not been read, or a transaction is still open.
	OutageChecking OutageResult = "checking"
	// OutageIntact: every transaction that was open during the outage has the right marker.
	OutageIntact OutageResult = "intact"
)

// OutageCheck compares the markers around one outage with the coordinators' decisions.
type OutageCheck struct {
	// ID is the same in every view that has this check.
	ID int
	// Began is the first sweep that missed a partition, and Returned the last in which one returned.
	Began, Returned time.Time
	// LastRead is the last sweep before any of the partitions was missed, or else the first sweep.
	LastRead time.Time
	// Partitions are the first that returned.
	Partitions []ReturnedPartition
	// Intact, Damaged, Unchecked and Pending count the partitions by result.
	Intact, Damaged, Unchecked, Pending int
	// Open counts the pending partitions that wait for the marker of an open transaction.
	Open int
	// PendingTopics are the topics of the pending partitions, sorted.
	PendingTopics []string
	// Unlisted means that Doubts does not locate all unchecked records.
	Unlisted bool
	// Doubts are the first ranges that could not be checked, after those that were removed.
	// DoubtedAt is when the last was found.
	Doubts    []Doubt
	DoubtedAt time.Time
}

// Result returns the worst result of any partition.
func (c OutageCheck) Result() OutageResult {
	switch {
	case c.Damaged > 0:
		return OutageDamaged
	case c.Unchecked > 0:
		return OutageUnchecked
	case c.Pending > 0, c.Intact == 0:
		return OutageChecking
	}
	return OutageIntact
}

// ReturnedPartition names a partition of an OutageCheck.
type ReturnedPartition struct {
	Topic     string
	Partition int32
}

// Doubt is a range of offsets whose records may have got another transaction's marker.
type Doubt struct {
	Topic     string        `json:"topic"`
	Partition int32         `json:"partition"`
	First     Offset        `json:"first_offset"`
	Last      Offset        `json:"last_offset"`
	Reason    OutcomeReason `json:"reason"`
	// Removed means proof that an unclean election has removed these offsets. Other records can have them now.
	Removed bool `json:"removed,omitempty"`
}
