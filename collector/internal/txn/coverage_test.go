package txn

import (
	"testing"

	"github.com/lso-exporter/lso-exporter/collector/internal/topology"
	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/simbroker/kafka"
)

// Whatever the number of partitions of __transaction_state, there is an unused
// id for each.
func TestUnusedIDs(t *testing.T) {
	for _, n := range []int{1, 2, 3, 16, 31, 50, 62, 93, 94, 961, 1000} {
		for p, id := range unusedIDs("~unused", n) {
			if got := int(kafka.PartitionFor(id, int32(n))); got != p {
				t.Errorf("%q of %d partitions belongs to %d, want %d", id, n, got, p)
			}
		}
	}
}

// Broker 2 had no time to describe its probe, so no epoch was checked.
func TestASlowCoordinatorIsTheReasonUnlessAnotherHasFailed(t *testing.T) {
	for failure, want := range map[lag.Reason]lag.Reason{"": lag.ReasonBudget, lag.ReasonCoordinatorLoading: lag.ReasonCoordinatorLoading} {
		c := coverage{
			topo:        &topology.Topology{TransactionState: topology.Coordinators{{Leader: 1}, {Leader: 2}, {Leader: 3}}},
			partitions:  []partitionProof{{loaded: true}, {}, {loaded: failure == "", failure: failure}},
			silent:      map[int32]lag.Reason{2: lag.ReasonBudget},
			aclsUnknown: lag.ReasonNone,
		}
		result := lag.Transactions{Uncovered: lag.ReasonNone}
		if c.conclude(&result); result.Uncovered != want || result.Terms != nil {
			t.Errorf("the result is %+v, want %s", result, want)
		}
	}
}
