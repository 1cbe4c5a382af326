package demo

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/lso-exporter/lso-exporter/simbroker"
	"github.com/lso-exporter/lso-exporter/simbroker/kafka"
	"github.com/lso-exporter/lso-exporter/simbroker/scenario/storyline"
	"github.com/lso-exporter/lso-exporter/simbroker/scenario/workload"
)

// hang writes some records, and after them a transaction that hangs although it was committed.
// The partition's only replica is offline during the commit, so the coordinator skips its
// marker. A single broker is also the coordinator, so there a late batch hangs instead.
func hang(ctx context.Context, cluster *simbroker.Cluster, h storyline.Hang) error {
	client := func(options ...kgo.Opt) (*kgo.Client, error) {
		return kgo.NewClient(append(options, kgo.SeedBrokers(cluster.Bootstrap()...), kgo.ClientID(h.TransactionalID),
			kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.MetadataMinAge(100*time.Millisecond))...)
	}
	write := func(cl *kgo.Client) error {
		records := make([]*kgo.Record, h.Records)
		for i := range records {
			records[i] = &kgo.Record{Topic: h.Topic, Partition: h.Partition, Value: fmt.Append(nil, "entry ", i)}
		}
		return cl.ProduceSync(ctx, records...).FirstErr()
	}
	plain, err := client()
	if err != nil {
		return err
	}
	defer plain.Close()
	if err := write(plain); err != nil {
		return fmt.Errorf("write to %s: %w", h.Topic, err)
	}
	if len(cluster.Brokers()) == 1 {
		return workload.Hang(ctx, cluster.Bootstrap(), h.Topic, h.Partition, h.TransactionalID, h.Records)
	}
	cl, err := client(kgo.TransactionalID(h.TransactionalID))
	if err != nil {
		return err
	}
	defer cl.Close()
	if err := errors.Join(cl.BeginTransaction(), write(cl)); err != nil {
		return fmt.Errorf("begin a transaction in %s: %w", h.Topic, err)
	}
	id, _, err := cl.PartitionLeader(h.Topic, h.Partition)
	leader := kafka.BrokerID(id)
	if err != nil {
		return err
	}
	if err := cluster.Stop(leader); err != nil {
		return err
	}
	err = cl.EndTransaction(ctx, kgo.TryCommit)
	for err == nil && wait(ctx, 20*time.Millisecond) { // the response precedes the markers
		if described, _ := kadm.NewClient(cl).DescribeTransactions(ctx, h.TransactionalID); described[h.TransactionalID].State == "CompleteCommit" {
			break
		}
	}
	return errors.Join(err, cluster.Start(leader))
}
