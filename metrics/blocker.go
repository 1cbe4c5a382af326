package metrics

import (
	"cmp"
	"slices"
	"strconv"

	"github.com/lso-exporter/lso-exporter/judge/condition"
	"github.com/lso-exporter/lso-exporter/lag"
)

// MaxBlockingTransactions limits the partitions per scrape that have a series naming
// their blocker, because transactional IDs are unbounded. The oldest are kept.
const MaxBlockingTransactions = 1000

// blockingTransactionInfo is the metric that MaxBlockingTransactions limits.
const blockingTransactionInfo = "kafka_partition_blocking_transaction_info"

// ofBlocked declares a metric of each partition that a transaction holds.
func ofBlocked(m Metric, samples func(*lag.PartitionView, emit), extra ...string) source {
	m.Collector = "transactions"
	m.Sparse = "while the partition has a blocking transaction"
	return declare(m, partitionLabels, extra, func(o *objects) []labelled[*lag.PartitionView] { return o.withBlocker }, samples)
}

// blockerSources are the metrics of transactions that hold partitions.
var blockerSources = []source{
	declare(Metric{
		Name: blockingTransactionInfo, Type: Gauge, Collector: "transactions",
		Meaning: "Always 1. The transaction that holds the partition's last stable offset, with its verdict. Unknown labels are empty. Only the 1,000 oldest are exported.",
		Sparse:  "while the partition has a blocking transaction that is not ordinary for it",
	}, partitionLabels,
		[]string{"transactional_id", "producer_id", "producer_epoch", "coordinator", "verdict", "reason", "age_source"},
		func(o *objects) []labelled[*lag.PartitionView] { return o.withNamedBlocker },
		func(p *lag.PartitionView, add emit) {
			b := p.Blocker
			id, epoch, coordinator := "", "", ""
			if producer, ok := b.Producer.Get(); ok {
				id = strconv.FormatInt(int64(producer.ID), 10)
				epoch = strconv.FormatInt(int64(producer.Epoch), 10)
			}
			if b.Coordinator != lag.NoBroker {
				coordinator = strconv.Itoa(int(b.Coordinator))
			}
			add(1, b.TransactionalID, id, epoch, coordinator, string(b.Verdict), string(b.Reason), string(b.AgeSource))
		}),

	ofBlocked(Metric{
		Name: "kafka_partition_blocking_transaction_age_seconds", Type: Gauge, Unit: "seconds, as of the sweep",
		Meaning: "Age of the transaction that holds the last stable offset. The label age_source of kafka_partition_blocking_transaction_info names its source. It survives an exporter restart unless that source is observed.",
	}, func(p *lag.PartitionView, add emit) { add(p.Blocker.Age.Seconds()) }),

	ofBlocked(Metric{
		Name: "kafka_partition_blocking_transaction_deadline_timestamp_seconds", Type: Gauge, Unit: "seconds since the epoch",
		Meaning: "Time at which the blocking transaction times out. Only for the verdicts ongoing and overdue, or without DescribeProducers.",
	}, func(p *lag.PartitionView, add emit) {
		if at, ok := p.Blocker.Deadline.Get(); ok {
			add(float64(at.UnixMilli()) / 1000)
		}
	}),

	ofBlocked(Metric{
		Name: "kafka_partition_blocking_transaction_timeout_seconds", Type: Gauge, Unit: "seconds",
		Meaning: "Timeout of the transaction that holds the last stable offset, with its application. Only for the verdicts ongoing and overdue, or without DescribeProducers.",
	}, func(p *lag.PartitionView, add emit) {
		if timeout, ok := p.Blocker.Timeout.Get(); ok {
			add(timeout.Seconds(), p.Application)
		}
	}, "application"),

	declare(Metric{
		Name: "kafka_partition_usual_transaction_seconds", Type: Gauge, Unit: "seconds", Collector: "transactions",
		Meaning: "Usual transaction duration of the application that last held the partition: learned, or declared.",
		Sparse:  "for applications whose transactions regularly outlast transactions.look_up_after; with granularity compact, 90s",
	}, partitionLabels, []string{"application"}, func(o *objects) []labelled[*lag.PartitionView] { return o.withUsualDuration },
		func(p *lag.PartitionView, add emit) {
			usual, _ := p.UsualTransaction.Get()
			add(usual.Seconds(), p.Application)
		}),

	ofBlocked(Metric{
		Name: "kafka_partition_open_transactions", Type: Gauge, Unit: "transactions",
		Meaning: "Producers that have a transaction open in the partition. While the blocking one takes its usual time, they are counted only once.",
	}, func(p *lag.PartitionView, add emit) { known(p.Blocker.OpenTransactions, add) }),
}

// namesBlocker reports whether a partition's blocker gets a series with its identity. That would
// be a new series for every transaction, so ordinary ones have none.
//
// A transaction is ordinary within its application's usual duration, or for five minutes if two earlier ones on
// the partition took as long. A new exporter knows neither, so it names the first transactions that it sees.
func (o *objects) namesBlocker(topic string, p *lag.PartitionView) bool {
	if o.transactionInTrouble(topic, p) {
		return true
	}
	if stall := o.Conditions.Find(condition.Stalled, condition.OfPartition(topic, p.Number)); stall != nil {
		return stall.Concern != condition.Ordinary
	}
	return !p.UsualTransaction.IsKnown()
}

// deniedReasons are those for which the default rules report a missing ACL.
var deniedReasons = []lag.Reason{lag.ReasonNoReadOnTopic, lag.ReasonNoDescribeOnTransactionalID, lag.ReasonNoTransactionState, lag.ReasonNoDescribeOnCluster}

// nameDeniedLookup names the first blocker of a topic whose lookup lacks an ACL, even if its partition
// has no other series. A sidecar thus raises that ticket at either granularity.
func (o *objects) nameDeniedLookup(t *lag.TopicView) {
	for i := range t.Partitions {
		p := &t.Partitions[i]
		denied := p.Blocker != nil && slices.Contains(deniedReasons, p.Blocker.Reason)
		if !denied || !o.namesBlocker(t.Name, p) {
			continue
		}
		if !o.showsPartition(t.Name, p) {
			o.withNamedBlocker = append(o.withNamedBlocker, o.withLabels(t.Name, p))
		}
		return
	}
}

// addBlockers lists the partitions with a blocker, and applies MaxBlockingTransactions.
func (o *objects) addBlockers() {
	for _, l := range o.partitions {
		if l.object.Blocker != nil {
			o.withBlocker = append(o.withBlocker, l)
		}
	}
	o.countCut(blockingTransactionInfo, len(o.withNamedBlocker)-MaxBlockingTransactions)
	o.withNamedBlocker = keepFirst(o.withNamedBlocker, MaxBlockingTransactions, func(a, b labelled[*lag.PartitionView]) int {
		return cmp.Compare(b.object.Blocker.Age, a.object.Blocker.Age)
	})
	for _, l := range o.withNamedBlocker {
		o.countIfAltered("transactional_id", l.object.Blocker.TransactionalID)
	}
}
