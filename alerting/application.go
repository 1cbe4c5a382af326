package alerting

import "fmt"

const ofApplication = `Application {{ printf "%q" $labels.application }}` + ofCluster

// applicationAlerts are the alerts that need the txnlog collector.
func applicationAlerts(s scope) []Alert {
	const completed = "kafka_transactions_completed_total"
	increase := func(window, metric string, matchers ...string) string {
		return greatest(byApplication, fmt.Sprintf("increase(%s[%s])", s.series(metric, matchers...), window))
	}
	failing := []Threshold{{"alerts.producers_failing", duration(s.ProducersFailing)}}
	alerts := []Alert{{
		Name: "KafkaTransactionTimedOut", Severity: Warning,
		Expr:    increase("10m", completed, `result="timed_out"`) + " > 0",
		Summary: ofApplication + " had a transaction time out",
		Description: "The coordinator aborted the transaction after transaction.timeout.ms. " +
			"A two-phase sink such as Flink has lost its records if it was part of a completed checkpoint. An application that commits its input offsets in the transaction writes them again.",
		NextStep: "Check that the application is running. For a two-phase sink, check its output for missing records.",
		Runbook:  "transaction-timed-out",
		Meaning:  "A coordinator aborted a transaction by timeout in the last 10 minutes.",
	}, {
		Name: "KafkaTransactionsAborting", Severity: Warning, For: s.ProducersFailing,
		Expr: fmt.Sprintf("%s > 0\nunless\n%s > 0",
			increase("4m", completed, `result=~"aborted|timed_out"`), increase("150s", completed, `result="committed"`)),
		Summary:     ofApplication + " keeps aborting transactions and commits none",
		Description: "read_committed consumers get no records from this application, and their lag looks normal. The usual causes are a record that always fails and a restart loop.",
		NextStep:    "Look for a repeating exception in the application's log.",
		Runbook:     "transactions-aborting",
		Meaning:     "An application keeps aborting transactions and commits none.",
		Thresholds:  failing,
	}, {
		Name: "KafkaProducersFencing", Severity: Warning, For: s.ProducersFailing,
		Expr:        increase("4m", "kafka_transactional_id_takeovers_total") + " > 5",
		Summary:     ofApplication + " has producers that keep fencing each other",
		Description: "Transactional IDs that are in use are initialized again and again. Each time, the previous producer is fenced. Two instances share an ID, or one instance keeps replacing its producer.",
		NextStep:    "Search the application's logs for ProducerFencedException. Give each instance its own transactional ID prefix.",
		Runbook:     "producers-fencing",
		Meaning:     "Transactional IDs that are in use are initialized more than 5 times in 4 minutes.",
		Thresholds:  failing,
	}}
	for i := range alerts {
		alerts[i].Subject, alerts[i].KeepFiring = subject(byApplication), s.KeepFiring
	}
	return alerts
}
