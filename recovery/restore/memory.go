package restore

import (
	"errors"
	"fmt"

	"github.com/lso-exporter/lso-exporter/lag"
)

// The memory that a run needs, in bytes.
const (
	// recordBytes covers a record, and its entries in three lists.
	recordBytes = 48 + 3*8
	// keyBytes covers the entries of a compacted topic's key in two maps and one list.
	keyBytes = 100
	// baseBytes covers the Go runtime, the clients and the batches in transit.
	baseBytes = 16 << 20
)

// ErrMemory stops a run before it exceeds its container's memory limit. The kernel would
// also kill the exporter in that container, which can have the only proof.
var ErrMemory = errors.New("not enough memory to produce the records again")

// memoryBudget limits the records that a run indexes. A nil budget has no limit.
type memoryBudget struct{ limit, records, keys int64 }

func newMemoryBudget(memory lag.OptionalInt[int64]) *memoryBudget {
	limit, limited := memory.Get()
	if !limited {
		return nil
	}
	return &memoryBudget{limit: limit}
}

// addRecord accounts for a record and any new key. The first auditWindow records always fit,
// because the exporter itself holds that many without a check.
func (b *memoryBudget) addRecord(newKeys int) error {
	if b == nil {
		return nil
	}
	b.records++
	b.keys += int64(newKeys)
	if b.records <= auditWindow || baseBytes+b.records*recordBytes+b.keys*keyBytes <= b.limit {
		return nil
	}
	return fmt.Errorf("%w: the container's free %d MiB hold only %d of them; run the command in a pod with a higher memory limit, "+
		"or outside Kubernetes, and pass this exporter's address to --proof", ErrMemory, b.limit>>20, b.records-1)
}
