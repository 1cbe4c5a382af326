package advice

// FindHolder is the step for a group whose offsets are pending in an unidentified transaction.
const FindHolder = "Find the producer of that transaction: look for an instance of the application that is frozen or gone."

// BeforeRestart precedes any other step for an application if one of its transactions has lost a marker.
func BeforeRestart(transaction string) string {
	return "First deal with " + transaction + ", which has lost a marker; its report says how. Until then, a restart can lose committed records or expose aborted ones."
}

// UnlessPurged begins the advice to increase a retention after a loss. Kafka does not show what deleted the records.
const UnlessPurged = "Unless somebody called DeleteRecords, "

// MakeEphemeral ends a sentence that begins with "If". The setting's price comes before its name.
const MakeEphemeral = ", and you accept that its death will notify nobody, add it to alerts.ephemeral_groups."
