package alerting

import (
	"fmt"
	"strings"
)

func coordinatorAlerts(s scope) []Alert {
	const completing = "kafka_transactions_max_completing_seconds"
	return []Alert{{
		Name: "KafkaCoordinatorCompleting", Severity: Warning, Subject: strings.Split(byBroker, ", "), KeepFiring: s.KeepFiring,
		Expr:        fmt.Sprintf("%s > %s", s.most(byBroker, completing), seconds(s.CoordinatorCompleting)),
		Summary:     "Broker {{ $labels.broker }}" + ofCluster + ": a transaction has been completing for {{ $value | humanizeDuration }}",
		Description: "A transaction is stuck in PrepareCommit or PrepareAbort. Its producer cannot begin the next one. This can happen even after all markers are written.",
		NextStep:    "Find the transaction with kafka-transactions.sh list, and describe it. The listed partitions lack their marker. If there are none, restart broker {{ $labels.broker }}.",
		Runbook:     "coordinator-completing",
		Meaning:     "A transaction stays in PrepareCommit or PrepareAbort, whether or not it holds a partition.",
		Thresholds:  []Threshold{{"alerts.coordinator_completing", duration(s.CoordinatorCompleting)}},
	}}
}
