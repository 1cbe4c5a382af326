package command

import (
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
)

const saveByID = "repair --transactional-id=app --save --backup=saved.jsonl"

// Only its coordinator can say that an open transaction has the selected ID. A save that exited with 0
// would be followed by an abort.
func TestASaveByIDFailsWhileItsCoordinatorIsDown(t *testing.T) {
	const coordinator = 1
	for name, hidden := range map[string][]string{"visible log": nil, "hidden log": {"__transaction_state"}} {
		t.Run(name, func(t *testing.T) {
			inDirectory(t, func(t *testing.T) {
				n := onVendor(t, "", 2, "orders")
				n.writeTo("open", "orders")
				n.describeOnly(hidden...)
				n.must(n.cluster.Stop(coordinator))
				time.Sleep(10 * time.Second)
				n.mustLack(n.command(1, saveByID, `transactional ID "app" has no available coordinator`, "--topic"), "Nothing to save")
				n.command(0, "repair --topic=orders --save --backup=saved.jsonl", "Records saved to saved.jsonl: 1")
			})
		})
	}
}

// The coordinator returns after the brokers have listed their IDs, and before the plan is finished.
func TestASaveByIDFailsIfItsCoordinatorReturnsMeanwhile(t *testing.T) {
	const log, coordinator, follower = "__transaction_state", 1, 3
	inDirectory(t, func(t *testing.T) {
		n := onVendor(t, "", 2, "orders")
		n.writeTo("open", "orders")
		var replicas kadm.AlterPartitionAssignmentsReq
		replicas.Assign(log, 0, []int32{coordinator, follower})
		_, err := n.admin.AlterPartitionAssignments(t.Context(), replicas)
		n.must(err)
		time.Sleep(5 * time.Second)
		n.configure(log, "min.insync.replicas", "1")
		n.must(n.cluster.Stop(follower))
		n.must(n.cluster.Stop(coordinator))
		n.must(n.cluster.Start(follower)) // it has left the ISR, so the partition stays without a leader
		time.Sleep(5 * time.Second)

		elect := func() {
			_, err := n.admin.ElectLeaders(t.Context(), kadm.ElectLiveReplica, kadm.TopicsSet{log: {0: {}}})
			n.must(err)
			time.Sleep(time.Second)
		}
		n.commandWith(1, saveByID, atProducerRead(afterCoordinators), elect, "run the command again")
		n.command(0, saveByID, "Records saved to saved.jsonl: 1")
	})
}
