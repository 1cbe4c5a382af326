package harness

import (
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/lso-exporter/lso-exporter/test/kit"
)

// Create creates a topic of which partition i is on the brokers replicas[i].
func (s *Site) Create(topic string, replicas ...[]int32) {
	s.T.Helper()
	kit.Create(s.T, s.Client, kit.Placed(topic, replicas...))
}

// Everywhere is an assignment of one partition to all brokers, led by the first.
func Everywhere(first int32) []int32 {
	return []int32{first, first%3 + 1, (first+1)%3 + 1}
}

// Configure changes a setting of a topic, and waits until the brokers have it.
func (s *Site) Configure(topic, name, value string) {
	_, err := s.Admin.AlterTopicConfigs(s.T.Context(), []kadm.AlterConfig{{Name: name, Value: &value}}, topic)
	s.Must(err)
	time.Sleep(time.Second)
}

// Record returns a record without a key.
func Record(topic string, partition int32, value string) *kgo.Record {
	return &kgo.Record{Topic: topic, Partition: partition, Value: []byte(value)}
}

// Keyed returns a record for partition 0 of "orders".
func Keyed(key, value string) *kgo.Record {
	return &kgo.Record{Topic: "orders", Key: []byte(key), Value: []byte(value)}
}

// Produce writes n records to a partition.
func (s *Site) Produce(topic string, partition int32, n int) {
	s.T.Helper()
	records := make([]*kgo.Record, n)
	for i := range records {
		records[i] = &kgo.Record{Topic: topic, Partition: partition, Value: []byte("v")}
	}
	if err := s.Client.ProduceSync(s.T.Context(), records...).FirstErr(); err != nil {
		s.T.Fatal(err)
	}
}

// Writer returns a transactional client with a timeout of 15 minutes.
func (s *Site) Writer(id string) *kgo.Client {
	s.T.Helper()
	cl := Connect(s.T, s.Cluster, kgo.TransactionalID(id),
		kgo.TransactionTimeout(15*time.Minute), kgo.RecordPartitioner(kgo.ManualPartitioner()))
	return cl
}

// Begin begins a transaction and writes n records of it to a partition.
func (s *Site) Begin(cl *kgo.Client, topic string, partition int32, n int) {
	s.T.Helper()
	if err := cl.BeginTransaction(); err != nil {
		s.T.Fatal(err)
	}
	for range n {
		if err := cl.ProduceSync(s.T.Context(), &kgo.Record{Topic: topic, Partition: partition, Value: []byte("v")}).FirstErr(); err != nil {
			s.T.Fatal(err)
		}
	}
}

// End ends a transaction.
func (s *Site) End(cl *kgo.Client, how kgo.TransactionEndTry) {
	s.T.Helper()
	if err := cl.EndTransaction(s.T.Context(), how); err != nil {
		s.T.Fatal(err)
	}
}

// CommitAs writes records in a transaction of a new producer, and waits for its markers.
func (s *Site) CommitAs(id string, records ...*kgo.Record) {
	s.T.Helper()
	cl := s.Writer(id)
	s.Must(cl.BeginTransaction())
	s.Must(cl.ProduceSync(s.T.Context(), records...).FirstErr())
	s.End(cl, kgo.TryCommit)
	time.Sleep(time.Second)
}

// HoldOpen writes to a partition in a transaction that stays open.
func (s *Site) HoldOpen(id, topic string, partition int32) {
	s.Begin(s.Writer(id), topic, partition, 1)
}

// ReadCommitted counts the records of a topic's partition 0 below its last
// stable offset.
func (s *Site) ReadCommitted(topic string) int {
	s.T.Helper()
	ends, err := s.Admin.ListCommittedOffsets(s.T.Context(), topic)
	if err != nil {
		s.T.Fatal(err)
	}
	end, _ := ends.Lookup(topic, 0)
	cl := Connect(s.T, s.Cluster, kgo.FetchIsolationLevel(kgo.ReadCommitted()), kgo.KeepControlRecords(),
		kgo.ConsumePartitions(map[string]map[int32]kgo.Offset{topic: {0: kgo.NewOffset().AtStart()}}))
	n := 0
	for at := int64(0); at < end.Offset; {
		fetched := cl.PollFetches(s.T.Context())
		if err := fetched.Err(); err != nil {
			s.T.Fatal(err)
		}
		fetched.EachRecord(func(r *kgo.Record) {
			at = r.Offset + 1
			if !r.Attrs.IsControl() {
				n++
			}
		})
	}
	return n
}
