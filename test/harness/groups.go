package harness

import (
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
)

// Commit commits an offset of a group without members.
func (s *Site) Commit(group, topic string, partition int32, offset int64) {
	s.T.Helper()
	var o kadm.Offsets
	o.Add(kadm.Offset{Topic: topic, Partition: partition, At: offset, LeaderEpoch: -1})
	committed, err := s.Admin.CommitOffsets(s.T.Context(), group, o)
	if err == nil {
		err = committed.Error()
	}
	if err != nil {
		s.T.Fatalf("commit for %q: %v", group, err)
	}
}

// JoinBilling returns a member of the group "billing" on "orders". It commits nothing by itself.
func (s *Site) JoinBilling(options ...kgo.Opt) *kgo.Client {
	return Connect(s.T, s.Cluster, append(options, kgo.ConsumerGroup("billing"), kgo.ConsumeTopics("orders"), kgo.DisableAutoCommit(), kgo.Balancers(kgo.RangeBalancer()))...)
}

// JoinWarehouse adds a read_committed member to the group warehouse.
func (s *Site) JoinWarehouse(options ...kgo.Opt) {
	s.KeepReading(append(options, kgo.ConsumerGroup("warehouse"), kgo.FetchIsolationLevel(kgo.ReadCommitted()), kgo.Balancers(kgo.RangeBalancer()))...)
}

// KeepReading polls until the test ends. The client commits or acknowledges what it gets.
func (s *Site) KeepReading(options ...kgo.Opt) {
	cl := Connect(s.T, s.Cluster, options...)
	go func() {
		for s.T.Context().Err() == nil {
			if cl.PollFetches(s.T.Context()).Err() != nil {
				return
			}
		}
	}()
	time.Sleep(20 * time.Second)
}
