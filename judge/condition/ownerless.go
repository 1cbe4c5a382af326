package condition

import "github.com/lso-exporter/lso-exporter/lag"

// Ownerless holds while the blocking transaction has the verdict ownerless.
var Ownerless = &Kind{
	Name: "ownerless", Alert: "KafkaTransactionOwnerless", Level: Partition, Critical: true, OfTransaction: true,
	Summary:  "is held by a transaction that no coordinator knows",
	Impact:   "It will never time out.",
	NextStep: keepRecords,
	Meaning:  "A transaction is open on a partition, but no coordinator knows its producer ID.",
	Runbook:  "ownerless-transaction",
	finder:   ofVerdict(lag.Ownerless),
}
