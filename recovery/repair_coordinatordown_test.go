package recovery_test

import (
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/lso-exporter/lso-exporter/test/harness"
)

const saveByID = "repair --transactional-id=app --save --backup=saved.jsonl"

// Only its coordinator can say that an open transaction has the selected ID. A save that exited with 0
// would be followed by an abort.
func TestASaveByIDFailsWhileItsCoordinatorIsDown(t *testing.T) {
	const coordinator = 1
	for name, hidden := range map[string][]string{"visible log": nil, "hidden log": {"__transaction_state"}} {
		t.Run(name, func(t *testing.T) {
			harness.InDirectory(t, func(t *testing.T) {
				n := onVendor(t, "", 2, "orders")
				n.writeTo("open", "orders")
				describeOnly(n.Site, hidden...)
				n.Must(n.Cluster.Stop(coordinator))
				time.Sleep(10 * time.Second)
				n.MustLack(n.Command(1, saveByID, `transactional ID "app" has no available coordinator`, "--topic"), "Nothing to save")
				n.Command(0, "repair --topic=orders --save --backup=saved.jsonl", "Records saved to saved.jsonl: 1")
			})
		})
	}
}

// The coordinator returns after the brokers have listed their IDs, and before the plan is finished.
func TestASaveByIDFailsIfItsCoordinatorReturnsMeanwhile(t *testing.T) {
	const log, coordinator, follower = "__transaction_state", 1, 3
	harness.InDirectory(t, func(t *testing.T) {
		n := onVendor(t, "", 2, "orders")
		n.writeTo("open", "orders")
		var replicas kadm.AlterPartitionAssignmentsReq
		replicas.Assign(log, 0, []int32{coordinator, follower})
		_, err := n.Admin.AlterPartitionAssignments(t.Context(), replicas)
		n.Must(err)
		time.Sleep(5 * time.Second)
		n.Configure(log, "min.insync.replicas", "1")
		n.Must(n.Cluster.Stop(follower))
		n.Must(n.Cluster.Stop(coordinator))
		n.Must(n.Cluster.Start(follower)) // it has left the ISR, so the partition stays without a leader
		time.Sleep(5 * time.Second)

		elect := func() {
			_, err := n.Admin.ElectLeaders(t.Context(), kadm.ElectLiveReplica, kadm.TopicsSet{log: {0: {}}})
			n.Must(err)
			time.Sleep(time.Second)
		}
		commandWith(n.Site, 1, saveByID, atProducerRead(afterCoordinators), elect, "run the command again")
		n.Command(0, saveByID, "Records saved to saved.jsonl: 1")
	})
}
