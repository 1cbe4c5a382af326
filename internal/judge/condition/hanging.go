package condition

import "github.com/lso-exporter/lso-exporter/lag"

// keepRecords precedes any advice on a transaction that no timeout ends.
const keepRecords = "Do not abort it yet: its records may have been acknowledged as committed."

// Hanging holds while the blocking transaction has the verdict hanging.
var Hanging = &Kind{
	Name: "hanging", Alert: "KafkaTransactionHanging", Level: Partition, Critical: true, OfTransaction: true,
	Summary:  "is held by a hanging transaction",
	Impact:   "Its coordinator no longer tracks it here, so it will never time out. The producer's next transaction on this partition would end it with its own outcome.",
	NextStep: keepRecords,
	Meaning:  "A transaction is open on a partition, but its coordinator no longer tracks it there.",
	Runbook:  "hanging-transaction",
	finder:   ofVerdict(lag.Hanging),
}
