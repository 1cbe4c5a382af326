package metrics

import "github.com/lso-exporter/lso-exporter/lag"

// outcomeSources are the metrics of the outcomes of hanging transactions.
var outcomeSources = []source{declare(Metric{
	Name: "kafka_partition_hanging_transaction_outcome", Type: Gauge, Collector: "transactions",
	Meaning: "Always 1. The outcome of the open records of a hanging or ownerless transaction: committed, aborted, merged or unknown. The label reason says why it is unknown, and is none otherwise.",
	Sparse:  "while the blocking transaction is hanging or ownerless",
}, partitionLabels, []string{"outcome", "reason"},
	func(o *objects) []labelled[*lag.PartitionView] { return o.withBlocker },
	func(p *lag.PartitionView, add emit) {
		if p.Blocker.Verdict.NeedsRepair() {
			outcome, reason := p.Blocker.Outcome()
			add(1, string(outcome), string(reason))
		}
	})}
