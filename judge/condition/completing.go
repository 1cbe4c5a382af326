package condition

import "github.com/lso-exporter/lso-exporter/lag"

// Completing holds while the blocking transaction has the verdict completing.
var Completing = &Kind{
	Name: "completing", Alert: "KafkaTransactionCompleting", Level: Partition, OfTransaction: true,
	Setting:  "alerts.completing",
	Summary:  "waits for a transaction marker",
	Impact:   "The transaction was committed or aborted, but its marker is not yet written or replicated.",
	NextStep: "Compare the partition's in-sync replicas with min.insync.replicas. Look for followers that have stopped fetching.",
	Meaning:  "The marker of a committed or aborted transaction is not written or not replicated.",
	Runbook:  "completing-too-long",
	finder:   ofVerdict(lag.Completing),
}
