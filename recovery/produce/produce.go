// Package produce writes records in a transaction, exactly as they are given, and transaction markers.
//
// franz-go's producer cannot do that: it changes timestamps that do not fit into
// nanoseconds, limits a batch before compression, and hides the sequence numbers that
// identify a copy. This package sends the requests of transaction version 1, which every
// broker accepts, one at a time.
package produce

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"

	"github.com/lso-exporter/lso-exporter/recovery/logread"
)

const (
	// maxTimeout is how long a killed process stalls its partitions at most.
	maxTimeout = 5 * time.Minute
	// minTimeout ends the search for a timeout that the brokers accept.
	minTimeout = time.Second
	// replicationTimeout is shorter than the timeout of a request.
	replicationTimeout = 8 * time.Second
)

// The last request versions that neither imply transaction version 2 nor change the layout.
const (
	findCoordinatorVersion = 3
	initProducerIDVersion  = 4
	addPartitionsVersion   = 3
	produceVersion         = 11
	endTxnVersion          = 3
	writeMarkersVersion    = 1
	metadataVersion        = 12
)

// Options configure a franz-go client for [Over].
func Options() []kgo.Opt {
	versions := kversion.Stable()
	for key, version := range map[kmsg.Key]int16{
		kmsg.FindCoordinator: findCoordinatorVersion, kmsg.InitProducerID: initProducerIDVersion,
		kmsg.AddPartitionsToTxn: addPartitionsVersion, kmsg.Produce: produceVersion, kmsg.EndTxn: endTxnVersion,
		kmsg.WriteTxnMarkers: writeMarkersVersion,
	} {
		versions.SetMaxKeyVersion(key.Int16(), version)
	}
	return []kgo.Opt{kgo.MaxVersions(versions), kgo.ProduceRequestTimeout(replicationTimeout)}
}

// Client sends one request to one broker.
type Client interface {
	Request(ctx context.Context, broker int32, req kmsg.Request) (kmsg.Response, error)
}

// Over returns a Client that uses the connections of a franz-go client.
func Over(client *kgo.Client) Client { return franz{client} }

type franz struct{ client *kgo.Client }

func (f franz) Request(ctx context.Context, broker int32, req kmsg.Request) (kmsg.Response, error) {
	return f.client.Broker(int(broker)).Request(ctx, req)
}

// seedless makes a Client a logread.Client. Metadata comes from the cluster instead.
type seedless struct{ Client }

func (seedless) Seeds() []int32 { return nil }

// Writer starts transactions in a cluster.
type Writer struct {
	// Timeout is the transaction timeout. It is halved until the coordinator accepts it,
	// because reading transaction.max.timeout.ms needs another ACL.
	Timeout time.Duration

	*compressors
	cluster *logread.Cluster
	source  logread.Source
	turn    int // selects the broker of the next request that any broker can serve
}

// NewWriter returns a Writer that takes its metadata from a cluster.
func NewWriter(cluster *logread.Cluster, client Client) *Writer {
	source := cluster.Source
	source.Client = seedless{client}
	return &Writer{Timeout: maxTimeout, compressors: newCompressors(), cluster: cluster, source: source}
}

// Fenced reports whether an error means that a timeout or another process has aborted
// the transaction.
func Fenced(err error) bool {
	return errors.Is(err, kerr.ProducerFenced) || errors.Is(err, kerr.InvalidProducerEpoch) || errors.Is(err, kerr.InvalidTxnState)
}

func (w *Writer) anyBroker() int32 {
	brokers := w.cluster.Brokers()
	if len(brokers) == 0 {
		return -1 // the request fails, and its retry reads the metadata
	}
	w.turn++
	return brokers[w.turn%len(brokers)]
}

// MayUse reports whether the principal has the Write ACL on an unused transactional ID.
// It ends a transaction that does not exist, which a broker authorizes before it fails.
func (w *Writer) MayUse(ctx context.Context, id string) (allowed bool, err error) {
	err = w.cluster.Retry(ctx, func() error {
		resp, err := logread.Request[*kmsg.EndTxnResponse](ctx, w.source, w.anyBroker(), &kmsg.EndTxnRequest{Version: endTxnVersion, TransactionalID: id})
		allowed = err == nil && resp.ErrorCode != kerr.TransactionalIDAuthorizationFailed.Code
		return err
	})
	return allowed, err
}

// Transaction is the one transaction of a transactional ID.
type Transaction struct {
	ProducerID int64

	writer      *Writer
	id          string
	coordinator int32 // negative if unknown
	epoch       int16
	sequences   map[logread.TopicPartition]int32
}

func (w *Writer) transaction(id string) *Transaction {
	return &Transaction{writer: w, id: id, coordinator: -1, sequences: make(map[logread.TopicPartition]int32)}
}

// Init initializes a transactional ID.
func (w *Writer) Init(ctx context.Context, id string) (*Transaction, error) {
	t := w.transaction(id)
	for {
		err := t.atCoordinator(ctx, t.init)
		if !errors.Is(err, kerr.InvalidTransactionTimeout) {
			return t, err
		}
		if w.Timeout == minTimeout {
			return nil, fmt.Errorf("the brokers reject a transaction timeout of %v: raise transaction.max.timeout.ms", minTimeout)
		}
		w.Timeout = max(w.Timeout/2, minTimeout)
	}
}

// Abort aborts the transaction of an ID, whichever process began it. Unlike EndTxn, it
// raises the epoch, so that a delayed Produce request cannot leave a hanging transaction.
func (w *Writer) Abort(ctx context.Context, id string) error {
	fencer := *w
	fencer.Timeout = minTimeout
	t := fencer.transaction(id)
	return t.atCoordinator(ctx, func(ctx context.Context) error {
		err := t.init(ctx)
		if errors.Is(err, kerr.ConcurrentTransactions) {
			return nil // the coordinator is writing the markers
		}
		return err
	})
}

func (t *Transaction) init(ctx context.Context) error {
	resp, err := logread.Request[*kmsg.InitProducerIDResponse](ctx, t.writer.source, t.coordinator, &kmsg.InitProducerIDRequest{
		Version: initProducerIDVersion, TransactionalID: &t.id, TransactionTimeoutMillis: int32(t.writer.Timeout.Milliseconds()), ProducerID: -1, ProducerEpoch: -1,
	})
	if err != nil {
		return err
	}
	t.ProducerID, t.epoch = resp.ProducerID, resp.ProducerEpoch
	return kerr.ErrorForCode(resp.ErrorCode)
}

// atCoordinator sends a request, and looks the coordinator up again after an error.
func (t *Transaction) atCoordinator(ctx context.Context, send func(context.Context) error) error {
	return t.writer.cluster.Retry(ctx, func() error {
		err := t.findCoordinator(ctx)
		if err == nil {
			err = send(ctx)
		}
		if err != nil {
			t.coordinator = -1
		}
		return err
	})
}

func (t *Transaction) findCoordinator(ctx context.Context) error {
	const transactionCoordinator = 1
	if t.coordinator >= 0 {
		return nil
	}
	resp, err := logread.Request[*kmsg.FindCoordinatorResponse](ctx, t.writer.source, t.writer.anyBroker(),
		&kmsg.FindCoordinatorRequest{Version: findCoordinatorVersion, CoordinatorKey: t.id, CoordinatorType: transactionCoordinator})
	if err != nil {
		return err
	}
	t.coordinator = resp.NodeID
	return kerr.ErrorForCode(resp.ErrorCode)
}

// Begin adds all the transaction's partitions.
func (t *Transaction) Begin(ctx context.Context, partitions ...logread.TopicPartition) error {
	byTopic := make(map[string][]int32)
	for _, tp := range partitions {
		byTopic[tp.Topic] = append(byTopic[tp.Topic], tp.Number)
	}
	req := &kmsg.AddPartitionsToTxnRequest{Version: addPartitionsVersion, TransactionalID: t.id, ProducerID: t.ProducerID, ProducerEpoch: t.epoch}
	for topic, numbers := range byTopic {
		req.Topics = append(req.Topics, kmsg.AddPartitionsToTxnRequestTopic{Topic: topic, Partitions: numbers})
	}
	return t.atCoordinator(ctx, func(ctx context.Context) error {
		resp, err := logread.Request[*kmsg.AddPartitionsToTxnResponse](ctx, t.writer.source, t.coordinator, req)
		if err != nil {
			return err
		}
		for _, topic := range resp.Topics {
			for _, p := range topic.Partitions {
				if p.ErrorCode != 0 && p.ErrorCode != kerr.OperationNotAttempted.Code {
					return kerr.ErrorForCode(p.ErrorCode)
				}
			}
		}
		return nil
	})
}

// Send writes a batch to all in-sync replicas, and returns the offset after it. The first
// record of each partition has the sequence number 0.
func (t *Transaction) Send(ctx context.Context, tp logread.TopicPartition, b *Batch) (end int64, err error) {
	req := &kmsg.ProduceRequest{
		Version: produceVersion, TransactionID: &t.id, Acks: -1, TimeoutMillis: int32(replicationTimeout.Milliseconds()),
		Topics: []kmsg.ProduceRequestTopic{{Topic: tp.Topic, Partitions: []kmsg.ProduceRequestTopicPartition{
			{Partition: tp.Number, Records: b.encode(t.ProducerID, t.epoch, t.sequences[tp])},
		}}},
	}
	t.sequences[tp] += b.count
	err = t.writer.cluster.Retry(ctx, func() error {
		leader, err := t.writer.cluster.Leader(tp)
		if err != nil {
			return err
		}
		resp, err := logread.Request[*kmsg.ProduceResponse](ctx, t.writer.source, leader, req)
		if err != nil {
			return err
		}
		if len(resp.Topics) != 1 || len(resp.Topics[0].Partitions) != 1 {
			return errMalformed
		}
		result := resp.Topics[0].Partitions[0]
		end = result.BaseOffset + int64(b.count)
		return kerr.ErrorForCode(result.ErrorCode)
	})
	if err != nil {
		return 0, fmt.Errorf("produce to %s: %w", tp, err)
	}
	return end, nil
}

// Commit returns once the coordinator has decided to commit.
func (t *Transaction) Commit(ctx context.Context) error {
	return t.atCoordinator(ctx, func(ctx context.Context) error {
		resp, err := logread.Request[*kmsg.EndTxnResponse](ctx, t.writer.source, t.coordinator,
			&kmsg.EndTxnRequest{Version: endTxnVersion, TransactionalID: t.id, ProducerID: t.ProducerID, ProducerEpoch: t.epoch, Commit: true})
		if err != nil {
			return err
		}
		return kerr.ErrorForCode(resp.ErrorCode)
	})
}
