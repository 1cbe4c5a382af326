package recovery_test

import (
	"os"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/simbroker"
	"github.com/lso-exporter/lso-exporter/simbroker/kafka"
	"github.com/lso-exporter/lso-exporter/test/harness"
)

// These tests cover the reads by which repair confirms a hang, from its plan until after its marker.
// Each changes the cluster between two of those reads, or lets one fail or return stale state.

const notConfirmed = "only a confirmed hanging or ownerless transaction can be repaired"

// A plan reads a partition's producers three times.
const (
	afterCoordinators = 2
	afterEvidence     = 3
)

// atProducerRead selects a command's nth DescribeProducers request, unless it has sent a marker.
func atProducerRead(n int) func(kmsg.Key) bool {
	sent := make(map[kmsg.Key]int)
	return func(key kmsg.Key) bool {
		sent[key]++
		return sent[kmsg.DescribeProducers] == n && sent[kmsg.WriteTxnMarkers] == 0
	}
}

// afterBackup selects the first request once saved.jsonl is complete.
func afterBackup(kmsg.Key) bool {
	_, err := os.Stat("saved.jsonl")
	return err == nil
}

// failProducerRead fails the next DescribeProducers request and its retry.
func failProducerRead(s *harness.Site) {
	s.Cluster.Install(simbroker.FailRequests{APIs: []kmsg.Key{kmsg.DescribeProducers}, Err: kafka.ErrUnknownServerError, Times: 2})
}

// commandWith is like command, with an event before the first request that before selects.
func commandWith(s *harness.Site, status int, line string, before func(kmsg.Key) bool, event func(), text string) {
	s.T.Helper()
	got, output, reached := interrupt(s, line, before, func(func()) { event() })
	if !reached || got != status || !strings.Contains(strings.Join(strings.Fields(output), " "), text) {
		s.T.Fatalf("%s: interrupted %t, status %d, want %d and %q in\n%s", line, reached, got, status, text, output)
	}
}

func TestAProducerThatWritesDuringThePlanDoesNotHang(t *testing.T) {
	for _, read := range []int{afterCoordinators, afterEvidence} {
		onOrders(t, func(s *harness.Site) {
			writer := writerOf(s, "app", 1)
			s.LeaveOpen(writer, kgo.TryCommit, harness.Keyed("a", "1"))
			commandWith(s, 0, "repair --all", atProducerRead(read), func() { s.Begin(writer, "orders", 0, 1) }, notConfirmed)
		})
	}
}

func TestAHangThatEndsDuringThePlanNeedsNoRepair(t *testing.T) {
	for _, read := range []int{afterCoordinators, afterEvidence} {
		onOrders(t, func(s *harness.Site) {
			writer := s.Writer("app")
			s.LeaveOpen(writer, kgo.TryCommit, harness.Keyed("a", "1"))
			commandWith(s, 0, repairAll, atProducerRead(read), func() {
				transact(s, writer, kgo.TryCommit)
				time.Sleep(time.Second)
			}, "Nothing to repair")
			mustShow(s, "orders", 0, "1", "next")
		})
	}
}

// Without a coordinator, only the log shows that the transaction has ended. Its marker may since have arrived.
func TestTheLogProvesNoHangUnlessThePartitionIsReadAfterIt(t *testing.T) {
	harness.InDirectory(t, func(t *testing.T) {
		s := harness.NewFragileWith(t, "", map[string]string{"transactional.id.expiration.ms": "60000", "transaction.remove.expired.transaction.cleanup.interval.ms": "10000"})
		s.Create("orders", harness.Fragile)
		s.LeaveOpen(s.Writer("app"), kgo.TryCommit, harness.Keyed("a", "1"))
		time.Sleep(2 * time.Minute)
		s.MustLack(s.Command(0, "repair --all"), "--producer-stopped")
		commandWith(s, 0, "repair --all", atProducerRead(afterEvidence), func() { failProducerRead(s) }, "--producer-stopped")
	})
}

// Broker 2 still acts as the leader, and the marker has reached only its successor.
func TestAFormerLeaderShowsNoHang(t *testing.T) {
	harness.InDirectory(t, func(t *testing.T) {
		n := newNumbered(t, 2, []int32{2, 3}, "orders")
		n.write(1)
		n.Cluster.Install(simbroker.CutOff{Broker: 2})
		time.Sleep(30 * time.Second)
		n.finish(kgo.TryCommit)
		time.Sleep(time.Second)
		mustRefuse(n.Site, repairAll+" --kafka.brokers="+n.Cluster.Bootstrap()[1], "", notConfirmed)
	})
}

// Broker 3 still acts as the coordinator, and only its successor knows the live transaction.
func TestAFormerCoordinatorShowsNoHang(t *testing.T) {
	onOrders(t, func(s *harness.Site) {
		var replicas kadm.AlterPartitionAssignmentsReq
		replicas.Assign("__transaction_state", 0, []int32{3, 1})
		_, err := s.Admin.AlterPartitionAssignments(s.T.Context(), replicas)
		s.Must(err)
		s.Configure("__transaction_state", "min.insync.replicas", "1")
		time.Sleep(10 * time.Second)
		_, err = s.Admin.ElectLeaders(s.T.Context(), kadm.ElectPreferredReplica, kadm.TopicsSet{"__transaction_state": {0: {}}})
		s.Must(err)
		s.CommitAs("live", harness.Keyed("a", "1"))
		s.Cluster.Install(simbroker.CutOff{Broker: 3})
		time.Sleep(30 * time.Second)
		writer := harness.Connect(s.T, s.Cluster, kgo.SeedBrokers(s.Cluster.Bootstrap()[0]), kgo.TransactionalID("live"), kgo.RecordPartitioner(kgo.ManualPartitioner()))
		s.Begin(writer, "orders", 0, 1)
		s.Command(1, repairAll+" --abort --producer-stopped --kafka.brokers="+s.Cluster.Bootstrap()[2], notConfirmed)
	})
}

// Without the metadata of __transaction_state, any broker can be the coordinator.
func TestABrokerThatListsNothingMayBeTheCoordinator(t *testing.T) {
	harness.InDirectory(t, func(t *testing.T) {
		n := newNumbered(t, 2, harness.Fragile, "orders")
		n.LeaveOpen(n.producer, kgo.TryCommit, harness.Keyed("a", "1"))
		_, err := n.Admin.CreateACLs(t.Context(), kadm.NewACLs().Topics("__transaction_state").Operations(kadm.OpRead).Allow("User:other").ResourcePatternType(kadm.ACLPatternLiteral))
		n.Must(err)
		time.Sleep(time.Second)
		n.MustLack(n.Command(0, "repair --all --commit"), notConfirmed)
		n.Cluster.Install(simbroker.FailRequests{Broker: 3, APIs: []kmsg.Key{kmsg.ListTransactions}, Err: kafka.ErrCoordinatorLoadInProgress})
		mustRefuse(n.Site, repairAll+" --commit", "", notConfirmed)
	})
}

func TestNoMarkerIsWrittenWithoutASecondPlan(t *testing.T) {
	onOrders(t, func(s *harness.Site) {
		s.LeaveOpen(s.Writer("app"), kgo.TryCommit, harness.Keyed("a", "1"))
		commandWith(s, 1, repairHang+" --topic=orders", afterBackup, func() { failProducerRead(s) }, "no marker was written")
		mustShow(s, "orders", 0)
	})
}

// The open records do not change, but a COMMIT marker would now deliver them a second time.
func TestARefusalOfTheSecondPlanStopsTheMarker(t *testing.T) {
	onOrders(t, func(s *harness.Site) {
		s.LeaveOpen(writerOf(s, "app", 1), kgo.TryCommit, harness.Keyed("a", "1"))
		compactStateLog(s)
		commandWith(s, 1, repairAll+" --commit --producer-stopped", afterBackup, func() {
			s.Command(0, restoreAll+" --include=open --include=unknown", "Records restored: 1")
		}, "no marker was written")
		mustShow(s, "orders", 0)
	})
}

// The operator has passed --producer-stopped for a version 1 producer that still runs.
func TestAWriteBeforeAnyCheckStopsTheMarker(t *testing.T) {
	for name, alsoDo := range map[string]func(*harness.Site){"the check succeeds": func(*harness.Site) {}, "the check fails": failProducerRead} {
		t.Run(name, func(t *testing.T) {
			for check, reached := 1, true; reached && !t.Failed(); check++ {
				onOrders(t, func(s *harness.Site) {
					writer := writerOf(s, "app", 1)
					s.LeaveOpen(writer, kgo.TryCommit, harness.Keyed("a", "1"))
					_, _, reached = interrupt(s, repairAll+" --producer-stopped", atProducerRead(check), func(func()) {
						s.Begin(writer, "orders", 0, 1)
						alsoDo(s)
					})
					if reached {
						mustShow(s, "orders", 0)
					}
				})
			}
		})
	}
}

// The leader acknowledges the marker, and an unclean election then loses it.
func TestAMarkerThatIsLostAtOnceIsNoSuccess(t *testing.T) {
	harness.InDirectory(t, func(t *testing.T) {
		n := newNumbered(t, 2, []int32{2, 3}, "orders")
		n.LeaveOpen(n.producer, kgo.TryCommit, harness.Keyed("a", "1"))
		n.Must(n.Cluster.Stop(3))
		marked := false
		afterMarker := func(key kmsg.Key) bool {
			defer func() { marked = marked || key == kmsg.WriteTxnMarkers }()
			return marked
		}
		commandWith(n.Site, 1, repairAll, afterMarker, func() {
			n.Must(n.Cluster.Stop(2))
			n.electUncleanly()
		}, "the marker was written, but verification failed: the transaction is still open")
		mustShow(n.Site, "orders", 0)
	})
}
