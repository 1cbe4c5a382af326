package alerting

// Metrics that several alerts use.
const (
	topicState     = "kafka_group_topic_state"
	partitionState = "kafka_group_partition_state"
	committed      = "kafka_group_partition_committed_offset"
	lostOffsets    = "kafka_group_partition_lost_offsets"

	// determined matches the states that are evidence. After a restart the exporter
	// needs a minute to determine that a group is still stopped.
	determined = `state!="undetermined"`
)

const (
	lastSweep = "lso_exporter_last_sweep_timestamp_seconds"
	timeout   = "kafka_partition_blocking_transaction_timeout_seconds"
)

// The exporter stores nothing. These recorded series keep what it has learned
// across its restarts.
const (
	staleExporter    = "lso_exporter:stale_seconds"
	groupActive      = "lso_exporter:group_active_timestamp_seconds"
	commitInterval   = "lso_exporter:commit_interval_seconds"
	usualTransaction = "lso_exporter:usual_transaction_seconds"
	lostEmpty        = "lso_exporter:lost_empty_offsets"
)
