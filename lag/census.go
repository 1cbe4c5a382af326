package lag

import (
	"hash/crc64"
	"iter"
	"slices"
	"time"
)

// Census is a listing of all transactional IDs at all coordinators. It is taken much
// less often than sweeps run.
type Census struct {
	Taken time.Time

	// IDs counts the transactional IDs, sorted by state and application. It is known only
	// if every partition of __transaction_state was listed in full and no ACL hides an
	// ID.
	IDs Optional[[]IDCount]

	// Deciding are the transactions with unwritten markers, at the coordinators that
	// responded.
	Deciding []DecidingTransaction
}

// IDCount is the number of an application's transactional IDs in one state.
type IDCount struct {
	State       TransactionState
	Application string
	Count       Count
}

// DecidingTransaction is a transaction in PrepareCommit or PrepareAbort. Its start time
// distinguishes it from the next transaction with the same ID.
type DecidingTransaction struct {
	ID          string
	Start       time.Time // by the coordinator's clock
	Coordinator BrokerID
}

// Completion is the longest time that one of a coordinator's transactions has been seen
// in PrepareCommit or PrepareAbort.
type Completion struct {
	Broker  BrokerID
	Longest time.Duration
}

// IDSet is an immutable set of transactional IDs. It keeps only their checksums, because a cluster can
// have hundreds of thousands of long IDs. The zero value is empty.
type IDSet struct{ sorted []uint64 }

var checksums = crc64.MakeTable(crc64.ECMA)

func checksum(id string) uint64 { return crc64.Checksum([]byte(id), checksums) }

// NewIDSet returns the set of some IDs.
func NewIDSet(ids iter.Seq[string]) (s IDSet) {
	for id := range ids {
		s.sorted = append(s.sorted, checksum(id))
	}
	slices.Sort(s.sorted)
	return s
}

// Has reports whether the set has an ID.
func (s IDSet) Has(id string) bool {
	_, found := slices.BinarySearch(s.sorted, checksum(id))
	return found
}
