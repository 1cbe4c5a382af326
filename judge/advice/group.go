package advice

// FindHolder is the step for a group whose offsets are pending in an unidentified transaction.
const FindHolder = "Find the producer of that transaction: look for an instance of the application that is frozen or gone."

// IfReplaced is the step for a group without members while a similar group reads its topic.
func IfReplaced(other string) string {
	return "Check whether " + other + " has taken over its work. If so, leave this group stopped, or both process the same records."
}

// BeforeRestart precedes any other step for an application if one of its transactions has lost a marker.
func BeforeRestart(transaction string) string {
	return "First deal with " + transaction + ", which has lost a marker; its report says how. Until then, a restart can lose committed records or expose aborted ones."
}

// UnlessPurged begins the advice to increase a retention after a loss. Kafka does not show what deleted the records.
const UnlessPurged = "Unless somebody called DeleteRecords, "

// MakeEphemeral ends a sentence that begins with "If". The setting's price comes before its name. application is
// that of the group's entry, or empty. An entry outranks the setting.
func MakeEphemeral(application string) string {
	if application != "" {
		return ", and you accept that its death will notify nobody, move it from its entry to alerts.ephemeral_groups."
	}
	return ", and you accept that its death will notify nobody, add it to alerts.ephemeral_groups."
}

// resetToEarliest continues a group at the oldest records. Kafka's tool would reset the whole topic unless it is
// given partitions, and the group would repeat the records of the healthy ones.
const resetToEarliest = "reset only the affected partitions with --reset-offsets --to-earliest"

// AfterLoss returns the steps for a group whose committed offset is below the log start. stopLoss is the sentence
// that keeps more records from being deleted. A member can stay at that offset for good, so its reset comes first.
func AfterLoss(hasMembers bool, stopLoss string) string {
	if hasMembers {
		return "Stop its consumers, " + resetToEarliest + ", and start them again. " + stopLoss
	}
	return stopLoss + " If the group should run, " + resetToEarliest + " while its consumers are stopped, and then start them."
}

// ExtendRetention is the usual way to stop a loss.
const ExtendRetention = UnlessPurged + "increase the topic's retention before more is lost."

// FixTimestamps replaces ExtendRetention if records are deleted because their timestamps are old.
const FixTimestamps = "Fix the producer's timestamps, which must be in milliseconds, or set message.timestamp.type=LogAppendTime on the topic."

// KeepUncommitted is the step for a partition with waiting records and no committed offset.
const KeepUncommitted = "Without a committed offset, a restart or rebalance skips the waiting records if auto.offset.reset is latest. " +
	"To keep them, stop the consumers, " + resetToEarliest + ", and start them again."

// Undiscovered is the usual cause if no member is assigned such a partition.
const Undiscovered = "Its consumers may not have discovered added partitions, which takes up to metadata.max.age.ms."

// EndLockout returns the step for a group whose members keep a consumer outside the group from committing.
func EndLockout(members string) string {
	return "It committed here without members, but Kafka refuses such commits now that " + members + " has joined. " +
		"Stop that program, or give it its own group.id. A restart of the topic's consumer does not help."
}
