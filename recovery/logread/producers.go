package logread

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// Producer is a producer's state at a partition's leader.
type Producer = kmsg.DescribeProducersResponseTopicPartitionActiveProducer

// Producers are the producers of one partition by ID, or the reason why they are unknown.
type Producers struct {
	ByID map[int64]Producer
	Err  error
}

// Open returns a producer if it has an open transaction.
func (p Producers) Open(id int64) (Producer, bool) {
	producer, found := p.ByID[id]
	return producer, found && producer.CurrentTxnStartOffset >= 0
}

// Transactional reports whether a producer has an open transaction or a marker in the partition.
func (p Producers) Transactional() bool {
	for _, producer := range p.ByID {
		if producer.CurrentTxnStartOffset >= 0 || producer.CoordinatorEpoch >= 0 {
			return true
		}
	}
	return false
}

// describeBatch limits the partitions of one DescribeProducers request, whose
// response lists every idempotent producer of the past day.
const describeBatch = 200

// Producers describes the producers of some partitions. It tries a second time for
// those whose leader has changed.
func (c *Cluster) Producers(ctx context.Context, partitions ...TopicPartition) map[TopicPartition]Producers {
	found := make(map[TopicPartition]Producers)
	c.describeProducers(ctx, partitions, found)
	again := slices.DeleteFunc(slices.Clone(partitions), func(tp TopicPartition) bool { return found[tp].Err == nil || !transient(found[tp].Err) })
	if len(again) > 0 && c.refresh(ctx) == nil {
		c.describeProducers(ctx, again, found)
	}
	return found
}

func (c *Cluster) describeProducers(ctx context.Context, partitions []TopicPartition, found map[TopicPartition]Producers) {
	byLeader := make(map[int32][]TopicPartition)
	for _, tp := range partitions {
		l, err := c.leadership(tp)
		found[tp] = Producers{Err: err}
		if err == nil {
			byLeader[l.leader] = append(byLeader[l.leader], tp)
		}
	}
	for _, leader := range slices.Sorted(maps.Keys(byLeader)) {
		var failure error // spares an unreachable leader further requests
		for batch := range slices.Chunk(byLeader[leader], describeBatch) {
			req := kmsg.NewPtrDescribeProducersRequest()
			for _, tp := range batch {
				if n := len(req.Topics); n == 0 || req.Topics[n-1].Topic != tp.Topic {
					req.Topics = append(req.Topics, kmsg.DescribeProducersRequestTopic{Topic: tp.Topic})
				}
				last := &req.Topics[len(req.Topics)-1]
				last.Partitions = append(last.Partitions, tp.Number)
			}
			var resp *kmsg.DescribeProducersResponse
			if failure == nil {
				resp, failure = Request[*kmsg.DescribeProducersResponse](ctx, c.Source, leader, req)
			}
			for _, tp := range batch {
				found[tp] = producersOf(tp, resp, failure)
			}
		}
	}
}

func producersOf(tp TopicPartition, resp *kmsg.DescribeProducersResponse, failure error) Producers {
	if failure != nil {
		return Producers{Err: readError(tp, failure)}
	}
	for _, t := range resp.Topics {
		for _, p := range t.Partitions {
			if t.Topic != tp.Topic || p.Partition != tp.Number {
				continue
			}
			found := Producers{ByID: make(map[int64]Producer), Err: readError(tp, kerr.ErrorForCode(p.ErrorCode))}
			for _, producer := range p.ActiveProducers {
				found.ByID[producer.ProducerID] = producer
			}
			return found
		}
	}
	return Producers{Err: readError(tp, errMalformed)}
}

// Producers describes the partition's producers.
func (p *Partition) Producers(ctx context.Context) Producers {
	return p.cluster.Producers(ctx, p.TopicPartition)[p.TopicPartition]
}

// Transaction is a transactional ID's state at a broker that lists it.
type Transaction struct {
	kmsg.DescribeTransactionsResponseTransactionState
	Coordinator int32
}

// Transactions returns the transactional IDs that have one of the producer IDs. The
// error names the brokers that failed; the result has the responses of the others.
func (c *Cluster) Transactions(ctx context.Context, producers []int64) ([]Transaction, error) {
	var found []Transaction
	var failures []error
	for _, broker := range c.brokers {
		described, err := c.transactionsAt(ctx, broker, producers)
		if err != nil {
			failures = append(failures, fmt.Errorf("read the transactions of broker %d: %w", broker, err))
		}
		found = append(found, described...)
	}
	return found, errors.Join(failures...)
}

func (c *Cluster) transactionsAt(ctx context.Context, broker int32, producers []int64) ([]Transaction, error) {
	list := kmsg.NewPtrListTransactionsRequest()
	list.ProducerIDFilters = producers
	listed, err := Request[*kmsg.ListTransactionsResponse](ctx, c.Source, broker, list)
	if err != nil {
		return nil, err
	}
	if listed.ErrorCode != 0 || len(listed.TransactionStates) == 0 {
		return nil, kerr.ErrorForCode(listed.ErrorCode)
	}
	var ids []string
	for _, t := range listed.TransactionStates {
		ids = append(ids, t.TransactionalID)
	}
	return c.describe(ctx, broker, ids)
}

func (c *Cluster) describe(ctx context.Context, broker int32, ids []string) (found []Transaction, err error) {
	resp, err := Request[*kmsg.DescribeTransactionsResponse](ctx, c.Source, broker, &kmsg.DescribeTransactionsRequest{TransactionalIDs: ids})
	if err != nil {
		return nil, err
	}
	for _, t := range resp.TransactionStates {
		if t.ErrorCode == 0 {
			found = append(found, Transaction{t, broker})
		} else {
			err = kerr.ErrorForCode(t.ErrorCode)
		}
	}
	return found, err
}

// Unknown reports whether the coordinator of a transactional ID responds that it has no such ID.
func (c *Cluster) Unknown(ctx context.Context, id string) bool {
	return slices.ContainsFunc(c.brokers, func(broker int32) bool {
		_, err := c.describe(ctx, broker, []string{id})
		return errors.Is(err, kerr.TransactionalIDNotFound)
	})
}

// ProducerOf asks the coordinator of a transactional ID for its producer ID. While the ID's partition of
// the transaction log has no leader, the error is kerr.CoordinatorNotAvailable.
func (c *Cluster) ProducerOf(ctx context.Context, id string) (int64, error) {
	failure := error(kerr.CoordinatorNotAvailable)
	for _, broker := range c.brokers {
		found, err := c.describe(ctx, broker, []string{id})
		switch {
		case len(found) > 0:
			return found[0].ProducerID, nil
		case err != nil && !errors.Is(err, kerr.NotCoordinator):
			failure = err
		}
	}
	return 0, failure
}

// Leads reports whether a broker leads a partition, according to the metadata.
func (c *Cluster) Leads(broker int32, tp TopicPartition) bool {
	l, err := c.leadership(tp)
	return err == nil && l.leader == broker
}

// VerifiesPartitions reports whether every broker rejects a transactional write to a partition
// that the transaction has not added. It is false if that cannot be determined.
func (c *Cluster) VerifiesPartitions(ctx context.Context) bool {
	for _, broker := range c.brokers {
		value, source := c.brokerSetting(ctx, broker, "transaction.partition.verification.enable")
		// A value that was set at run time may be the operator's response to this very hang.
		dynamic := source == kmsg.ConfigSourceDynamicBrokerConfig || source == kmsg.ConfigSourceDynamicDefaultBrokerConfig
		if dynamic || value != "true" {
			return false
		}
	}
	return len(c.brokers) > 0
}

// Verification says which transactional writes every broker is known to reject if their transaction has
// not added the partition.
type Verification struct{ Records, OffsetCommits bool }

// Verification asks every broker. Kafka 3.6.0 has the setting, but does not apply it to offset commits.
// Brokers do not report their release, so only an API version of Kafka 3.8 rules that one out.
func (c *Cluster) Verification(ctx context.Context) Verification {
	if !c.VerifiesPartitions(ctx) {
		return Verification{}
	}
	mayBeKafka36 := func(broker int32) bool {
		list := kmsg.NewPtrListTransactionsRequest()
		list.Version = 1
		list.ProducerIDFilters = []int64{-1} // matches nothing
		resp, err := Request[*kmsg.ListTransactionsResponse](ctx, c.Source, broker, list)
		return err != nil || resp.Version < 1
	}
	return Verification{Records: true, OffsetCommits: !slices.ContainsFunc(c.brokers, mayBeKafka36)}
}

// ProducerExpiration returns how long every leader remembers an idle producer. If a broker does not
// report its setting, known is false, and Kafka's default stands in for it.
func (c *Cluster) ProducerExpiration(ctx context.Context) (shortest time.Duration, known bool) {
	const kafkaDefault = 24 * time.Hour
	shortest, known = math.MaxInt64, true
	for _, broker := range c.brokers {
		value, _ := c.brokerSetting(ctx, broker, "producer.id.expiration.ms")
		expiration, err := time.ParseDuration(value + "ms")
		if err != nil {
			expiration, known = kafkaDefault, false
		}
		shortest = min(shortest, expiration)
	}
	return shortest, known
}

// brokerSetting returns an empty value if the setting cannot be read.
func (c *Cluster) brokerSetting(ctx context.Context, broker int32, name string) (value string, source kmsg.ConfigSource) {
	resp, err := Request[*kmsg.DescribeConfigsResponse](ctx, c.Source, broker, &kmsg.DescribeConfigsRequest{Version: 4, Resources: []kmsg.DescribeConfigsRequestResource{
		{ResourceType: kmsg.ConfigResourceTypeBroker, ResourceName: fmt.Sprint(broker), ConfigNames: []string{name}},
	}})
	if err != nil || len(resp.Resources) != 1 {
		return "", kmsg.ConfigSourceUnknown
	}
	for _, entry := range resp.Resources[0].Configs {
		if entry.Name == name && entry.Value != nil {
			return *entry.Value, entry.Source
		}
	}
	return "", kmsg.ConfigSourceUnknown
}

// LeaderEpoch returns the partition's latest known leader epoch, or -1.
func (p *Partition) LeaderEpoch() int32 {
	l, err := p.cluster.leadership(p.TopicPartition)
	if err != nil {
		return -1
	}
	return l.epoch
}
