package condition

import "strconv"

// CoordinatorCompleting holds while a coordinator has a transaction that two censuses
// found in PrepareCommit or PrepareAbort.
var CoordinatorCompleting = &Kind{
	Name: "coordinator_completing", Alert: "KafkaCoordinatorCompleting", Level: Broker,
	Setting:  "alerts.coordinator_completing",
	Summary:  "has a transaction that does not complete",
	Impact:   "It is stuck in PrepareCommit or PrepareAbort, so its producer cannot begin the next one.",
	NextStep: "Find the transaction with kafka-transactions.sh list, and describe it. The listed partitions lack their marker. If there are none, restart the broker.",
	Meaning:  "A transaction stays in PrepareCommit or PrepareAbort, whether or not it holds a partition.",
	Runbook:  "coordinator-completing",
	finder: stateless(func(s *evaluation) {
		for _, c := range s.Completing {
			if c.Longest > 0 {
				s.add(Condition{Broker: strconv.Itoa(int(c.Broker)), For: c.Longest})
			}
		}
	}),
}
