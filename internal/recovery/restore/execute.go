package restore

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/internal/recovery/logread"
)

// IDPrefix starts the transactional ID of every restore.
const IDPrefix = "lso-exporter-restore-"

const (
	// transactionTimeout is how long a killed restore stalls its partitions at most.
	transactionTimeout = 5 * time.Minute
	// leastTimeout ends the search for a timeout that the brokers accept.
	leastTimeout = time.Second
	// batchBytes stays below the default of max.message.bytes.
	batchBytes = 512 << 10
)

// Reasons for refusing a restore.
var (
	ErrRepeated = errors.New("this restore has already been committed")
	ErrNothing  = errors.New("no record qualifies for a restore")
	ErrPending  = errors.New("some records have a copy in another open transaction, which may still abort: try again once it has ended")
)

// transactionalID is the same for every run of a request, so that a run fences an
// interrupted one and the coordinator remembers a finished one.
func (req Request) transactionalID() string {
	h := sha256.New()
	fmt.Fprintln(h, req.Topic, req.SourceTopic, req.SourcePartition, req.From, req.To, slices.Compact(slices.Sorted(slices.Values(req.Include))))
	for _, t := range req.Transactions {
		fmt.Fprintln(h, t.ClusterID, t.Topic, t.Partition, t.ProducerID, t.StartOffset)
		for _, r := range t.Records {
			fmt.Fprintln(h, r.Offset, r.Outcome)
		}
	}
	return fmt.Sprintf("%s%x", IDPrefix, h.Sum(nil)[:8])
}

// Execute restores the records. beforeCommit, if set, runs once the brokers have accepted
// them all; its error aborts the restore. The plan is nil if none was made.
func (r *Restorer) Execute(ctx context.Context, req Request, beforeCommit func() error) (*Plan, error) {
	plan, err := r.Plan(ctx, req)
	if err != nil {
		return nil, err
	}
	// Pending copies can be those of an interrupted run, which fence aborts.
	if err := req.refusal(plan); err != nil && !errors.Is(err, ErrPending) {
		return plan, err
	}
	client, closeClient, err := r.producer(ctx, req)
	if err != nil {
		return plan, explain(err)
	}
	defer closeClient()
	// Only now can no earlier run commit any more.
	if plan, err = r.Plan(ctx, req); err != nil {
		return nil, err
	} else if err := req.refusal(plan); err != nil {
		return plan, err
	}
	if err = produce(ctx, client, plan); err == nil && beforeCommit != nil {
		err = beforeCommit()
	}
	if err != nil {
		cleanup, cancel := context.WithTimeout(context.WithoutCancel(ctx), 10*time.Second)
		defer cancel()
		// If this fails too, the next run or the timeout aborts the transaction.
		_ = errors.Join(client.AbortBufferedRecords(cleanup), client.EndTransaction(cleanup, kgo.TryAbort))
		return plan, fmt.Errorf("nothing was restored: %w", explain(err))
	}
	if err := client.EndTransaction(ctx, kgo.TryCommit); err != nil {
		return plan, fmt.Errorf("the restore may or may not have been committed; run the same command again: %w", err)
	}
	plan.Executed = true
	return plan, nil
}

// refusal returns the reason against producing a plan's records, if there is one.
func (req Request) refusal(plan *Plan) error {
	switch err := req.Obstacle(plan); {
	case plan.skips(Pending):
		return ErrPending
	case err == nil && plan.Records == 0:
		return ErrNothing
	default:
		return err
	}
}

// producer returns a client that has fenced earlier runs. It halves the timeout until the
// coordinator accepts it, because reading transaction.max.timeout.ms needs another ACL.
func (r *Restorer) producer(ctx context.Context, req Request) (*kgo.Client, func(), error) {
	id := req.transactionalID()
	for timeout := transactionTimeout; ; timeout = max(timeout/2, leastTimeout) {
		client, closeClient, err := r.Connect(kgo.TransactionalID(id), kgo.TransactionTimeout(timeout),
			kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.ProducerBatchMaxBytes(req.batchBytes()))
		if err != nil {
			return nil, nil, err
		}
		if err = fence(ctx, client, id); err == nil {
			return client, closeClient, nil
		}
		closeClient()
		if !errors.Is(err, kerr.InvalidTransactionTimeout) || timeout == leastTimeout {
			return nil, nil, err
		}
	}
}

// fence ends the transaction of an interrupted run, unless an earlier run has committed.
func fence(ctx context.Context, client *kgo.Client, id string) error {
	versions, err := kadm.NewClient(client).ApiVersions(ctx)
	if err != nil {
		return err
	}
	if slices.ContainsFunc(versions.Sorted(), func(v kadm.BrokerApiVersions) bool {
		_, supported := v.KeyMaxVersion(kmsg.DescribeTransactions.Int16()) // since Kafka 3.0
		return supported
	}) {
		resp, err := (&kmsg.DescribeTransactionsRequest{TransactionalIDs: []string{id}}).RequestWith(ctx, client)
		if err != nil {
			return err
		}
		for _, t := range resp.TransactionStates {
			if t.State == "PrepareCommit" || t.State == "CompleteCommit" {
				return ErrRepeated
			}
		}
	}
	_, _, err = client.ProducerID(ctx)
	return err
}

// batchBytes leaves room for the largest record.
func (req Request) batchBytes() int32 {
	most := batchBytes
	for _, t := range req.Transactions {
		for _, r := range t.Records {
			size := 1024 + len(r.Key) + len(r.Value)
			for _, h := range r.Headers {
				size += 10 + len(h.Key) + len(h.Value)
			}
			most = max(most, size)
		}
	}
	return int32(most)
}

// produce writes each partition's records in their original order.
func produce(ctx context.Context, client *kgo.Client, plan *Plan) error {
	var records []*kgo.Record
	done := make(map[logread.TopicPartition]bool)
	for _, item := range plan.Transactions {
		if done[item.destination()] {
			continue
		}
		done[item.destination()] = true
		for _, c := range plan.candidatesIn(item.destination()) {
			if !c.restore {
				continue
			}
			record := &kgo.Record{Topic: item.Topic, Partition: item.Partition, Key: c.Key, Value: c.Value, Timestamp: time.UnixMilli(c.TimestampMs)}
			for _, h := range c.Headers {
				record.Headers = append(record.Headers, kgo.RecordHeader(h))
			}
			records = append(records, record)
		}
	}
	if err := client.BeginTransaction(); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, transactionTimeout)
	defer cancel()
	// ProduceSync outlasts its context while a request is unanswered.
	result := make(chan error, 1)
	go func() { result <- client.ProduceSync(ctx, records...).FirstErr() }()
	select {
	case err := <-result:
		return err
	case <-ctx.Done():
		return ctx.Err()
	}
}

// explain adds the fix to an error.
func explain(err error) error {
	switch {
	case errors.Is(err, kerr.TransactionalIDAuthorizationFailed):
		return fmt.Errorf("not authorized: grant the Write ACL on transactional IDs with the prefix %s", IDPrefix)
	case errors.Is(err, kerr.TopicAuthorizationFailed):
		return errors.New("not authorized: grant the Write ACL on the topic")
	case errors.Is(err, kerr.InvalidTimestamp):
		return errors.New("the topic rejects the saved timestamps: raise its message.timestamp.before.max.ms or message.timestamp.after.max.ms")
	case errors.Is(err, kerr.MessageTooLarge):
		return errors.New("the topic rejects a batch as too large: raise its max.message.bytes")
	case errors.Is(err, kerr.InvalidTransactionTimeout):
		return fmt.Errorf("the brokers reject a transaction timeout of %v: raise transaction.max.timeout.ms", leastTimeout)
	}
	return err
}
