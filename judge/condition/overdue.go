package condition

import "github.com/lso-exporter/lso-exporter/lag"

// Overdue holds while the blocking transaction has the verdict overdue.
var Overdue = &Kind{
	Name: "overdue", Alert: "KafkaTransactionOverdue", Level: Partition, Critical: true, OfTransaction: true,
	Setting:  "alerts.overdue",
	Summary:  "is held by a transaction that is past its deadline",
	Impact:   "Its coordinator has not aborted it. The coordinator may be unable to write to __transaction_state.",
	NextStep: "A two-phase sink such as Flink loses these records in the abort, which follows as soon as the coordinator recovers. Save them first, as the runbook describes.",
	Meaning:  "A coordinator has not aborted a transaction that is past its deadline.",
	Runbook:  "overdue-transaction",
	finder:   ofVerdict(lag.Overdue),
}
