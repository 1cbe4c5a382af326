package coordinator

import (
	"maps"
	"regexp"
	"slices"
	"sort"
	"time"

	"github.com/lso-exporter/lso-exporter/lag"
)

const (
	// takeoverWithin is how soon after a transaction the initialization of its ID
	// counts as a takeover.
	takeoverWithin = time.Minute

	// initializationRetention is how long the initialization of an ID is remembered. It must outlast the
	// transaction that follows.
	initializationRetention = 24 * time.Hour

	// coordinatorSkew is the tolerated clock difference between coordinators.
	coordinatorSkew = 100 * time.Millisecond
)

// pooledID matches Flink's IDs. An idle pooling sink initializes the same ID at every
// checkpoint, and only the name distinguishes it from two producers that never get to write.
var pooledID = regexp.MustCompile(`-\d+-\d+$`)

// takeoverTracker finds initializations of transactional IDs that another producer
// was using.
//
// The transaction log has no record of a fenced producer, only of the InitProducerId request that
// fenced the producer. A pooling sink such as Flink's also initializes IDs that it has just used. But
// such a sink initializes its next ID while the transaction is still open, and then commits.
type takeoverTracker struct {
	inUse       map[string]time.Time // by ID: when the ID was last seen in use
	initialized map[string]time.Time // by application: the last initialization
}

// observe returns the record of each takeover among the records of a sweep.
func (m *takeoverTracker) observe(records []lag.TransactionRecord, now time.Time) []*lag.TransactionRecord {
	maps.DeleteFunc(m.inUse, func(_ string, at time.Time) bool { return now.Sub(at) > takeoverWithin })
	maps.DeleteFunc(m.initialized, func(_ string, at time.Time) bool { return now.Sub(at) > initializationRetention })
	// The records of different IDs come from different partitions, in no order.
	initializations := make(map[string][]*lag.TransactionRecord)
	for i := range records {
		if r := &records[i]; r.State == lag.Empty {
			initializations[r.Application] = append(initializations[r.Application], r)
		}
	}
	for _, list := range initializations {
		slices.SortFunc(list, func(a, b *lag.TransactionRecord) int { return a.Appended.Compare(b.Appended) })
	}
	var takeovers []*lag.TransactionRecord
	for i := range records {
		switch r := &records[i]; {
		case r.State == lag.Empty:
			if _, used := m.inUse[r.ID]; used {
				takeovers = append(takeovers, r)
			}
			m.inUse[r.ID] = now
			if pooledID.MatchString(r.ID) {
				delete(m.inUse, r.ID)
			}
		case r.State == lag.CompleteCommit && m.handedOver(r, initializations[r.Application]):
			delete(m.inUse, r.ID)
		case r.State == lag.CompleteAbort && r.Result() == lag.TimedOut:
			delete(m.inUse, r.ID) // the coordinator has fenced its producer, which must initialize the ID again
		case r.State == lag.CompleteCommit, r.State == lag.CompleteAbort:
			m.inUse[r.ID] = now
		}
	}
	for application, list := range initializations {
		m.initialized[application] = list[len(list)-1].Appended
	}
	return takeovers
}

// handedOver reports whether the application initialized another ID while the
// completed transaction was open. initializations are sorted by time.
func (m *takeoverTracker) handedOver(completed *lag.TransactionRecord, initializations []*lag.TransactionRecord) bool {
	if m.initialized[completed.Application].After(completed.Start) {
		return true // in an earlier sweep
	}
	first := sort.Search(len(initializations), func(i int) bool { return initializations[i].Appended.After(completed.Start) })
	for _, r := range initializations[first:] {
		if r.Appended.Sub(completed.Appended) >= coordinatorSkew {
			break
		}
		if r.ID != completed.ID {
			return true
		}
	}
	return false
}
