package harness

import (
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/lso-exporter/lso-exporter/simbroker"
	"github.com/lso-exporter/lso-exporter/simbroker/kafka"
)

// Fragile are the replicas of a partition that LeaveOpen takes offline.
var Fragile = []int32{2}

// NewFragile starts a vendor's brokers, or Apache Kafka's for "". Broker 1 is the transaction coordinator,
// and __consumer_offsets is Fragile.
func NewFragile(t *testing.T, vendor string) *Site {
	return NewFragileWith(t, vendor, map[string]string{})
}

// NewFragileWith is NewFragile with further properties of the brokers.
func NewFragileWith(t *testing.T, vendor string, properties map[string]string) *Site {
	properties["transaction.state.log.num.partitions"], properties["offsets.topic.num.partitions"] = "1", "1"
	cluster := StartCluster(t, simbroker.Config{Vendor: vendor, Brokers: 3, Properties: properties})
	s := SiteOf(t, cluster)
	s.Create("__transaction_state", []int32{1})
	s.Create("__consumer_offsets", Fragile)
	return s
}

// NewOrders is NewFragile with the Fragile topic "orders".
func NewOrders(t *testing.T) *Site {
	s := NewFragile(t, "")
	s.Create("orders", Fragile)
	return s
}

// LeaveOpen runs a transaction whose markers are lost in the Fragile partitions.
func (s *Site) LeaveOpen(cl *kgo.Client, how kgo.TransactionEndTry, records ...*kgo.Record) {
	s.T.Helper()
	s.Must(cl.BeginTransaction())
	s.Must(cl.ProduceSync(s.T.Context(), records...).FirstErr())
	s.EndOffline(cl, how)
}

// EndOffline ends a transaction while brokers 2 and 3 are down.
func (s *Site) EndOffline(cl *kgo.Client, how kgo.TransactionEndTry) {
	s.T.Helper()
	s.Must(errors.Join(s.Cluster.Stop(2), s.Cluster.Stop(3)))
	s.End(cl, how)
	time.Sleep(2 * time.Second)
	s.Must(errors.Join(s.Cluster.Start(3), s.Cluster.Start(2)))
	time.Sleep(10 * time.Second)
}

// Hang leaves a committed transaction of 3 records open in partition 0 of a topic,
// whose only replica must be on broker 2. It returns the ID and its producer.
func (s *Site) Hang(topic string) (string, *kgo.Client) {
	id := s.idNotOn(2)
	cl := s.Writer(id)
	s.Begin(cl, topic, 0, 3)
	if err := s.Cluster.Kill(2); err != nil {
		s.T.Fatal(err)
	}
	s.awaitFenced(2)
	s.End(cl, kgo.TryCommit)
	s.AwaitState(id, "CompleteCommit")
	if err := s.Cluster.Start(2); err != nil {
		s.T.Fatal(err)
	}
	return id, cl
}

// idNotOn returns a transactional ID that a broker does not coordinate.
func (s *Site) idNotOn(broker int32) string {
	s.T.Helper()
	for i := range 100 {
		id := fmt.Sprintf("billing-%d", i)
		if s.coordinator(id) != broker {
			return id
		}
	}
	s.T.Fatal("one broker coordinates everything")
	panic("unreachable")
}

// coordinator finds a transactional ID's coordinator.
func (s *Site) coordinator(id string) (broker int32) {
	s.T.Helper()
	s.poll(id+" has a coordinator", func() bool {
		found := s.Admin.FindTxnCoordinators(s.T.Context(), id)
		broker = found[id].NodeID
		return found.Error() == nil
	})
	return broker
}

// awaitFenced waits until a broker that was killed is out of the cluster.
func (s *Site) awaitFenced(broker kafka.BrokerID) {
	s.T.Helper()
	s.poll(fmt.Sprintf("broker %d is fenced", broker), func() bool { return s.Cluster.Fenced(broker) })
}

// AwaitState waits until the coordinator reports the given state for a
// transactional ID.
func (s *Site) AwaitState(id, state string) {
	s.T.Helper()
	s.poll(id+" is "+state, func() bool {
		described, err := s.Admin.DescribeTransactions(s.T.Context(), id)
		return err == nil && described[id].State == state
	})
}
