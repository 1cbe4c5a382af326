package alerting

import "time"

// Metrics of the exporter.
const (
	conditions   = "kafka_condition_seconds"
	allowances   = "kafka_condition_allowance_seconds"
	cadenceKnown = "kafka_group_cadence_known"
	lastSweep    = "lso_exporter_last_sweep_timestamp_seconds"
	shardInfo    = "lso_exporter_shard_info"
	// alive is a metric that every exporter has from startup.
	alive = "lso_exporter_last_sweep_success"
)

// The exporter stores nothing. These recorded series remember what its predecessors knew.
const (
	firstStart   = "lso_exporter:first_start"
	pastAllowed  = "lso_exporter:past_allowance"
	pastUsualLag = "lso_exporter:past_usual_unread"
	pastKnown    = "lso_exporter:past_cadence_known"
	pastRunning  = "lso_exporter:past_running"
	pastTarget   = "lso_exporter:past_target"
	pastShard    = "lso_exporter:past_shard"
)

// Recorded series of the present.
const (
	stale = "lso_exporter:stale"
	start = "lso_exporter:start"
)

const (
	// historyInterval is the evaluation interval of the rules that look far back.
	historyInterval = time.Minute
	// remembered is how long cadences and vanished exporters are remembered.
	remembered = 24 * time.Hour
	// episodeMemory is how long a condition's start is remembered. By then the new exporter
	// has observed it for longer than any usual threshold.
	episodeMemory = 6 * time.Hour
	// replacement is how long it may take to replace an exporter without losing that start.
	replacement = 15 * time.Minute
)

// fresh drops the series of stale exporters from a query.
func (s scope) fresh(query string) string { return query + s.on("unless", ofTarget, s.series(stale)) }

func (s scope) historyRecords() []Record {
	return []Record{
		{Name: pastKnown, Expr: s.most("group", s.last(cadenceKnown, remembered))},
		{Name: pastAllowed, Expr: s.most("allowance", s.last(allowances, remembered))},
		{Name: pastUsualLag, Expr: s.most(ofGroupTopic, s.over("max_over_time", "kafka_group_usual_unread_seconds", remembered))},
		{Name: pastRunning, Expr: s.most("group", s.last("kafka_group_running", s.GroupSeen, "group!~"+quote(s.EphemeralPattern())))},
		{Name: pastTarget, Expr: s.most(ofTarget, s.last(alive, remembered))},
		{Name: pastShard, Expr: s.most(ofShard, s.last(shardInfo, remembered))},
	}
}

// staleRecord selects the exporters whose last sweep is too old.
func (s scope) staleRecord() Record {
	sweepAge := "time() - " + s.most(ofTarget, s.series(lastSweep))
	return Record{
		Name: stale,
		Expr: sweepAge + " > " + seconds(s.ExporterStale) + "\nunless " + sweepAge +
			"\n  <= 3 * " + s.most(ofTarget, s.series("lso_exporter_sweep_interval_seconds")),
	}
}

// intervalFor returns the evaluation interval for a threshold: a fifth of it, and at most
// Prometheus' default. Alerts on consumer groups can fire by the thousand, and a ruler expands the
// annotations of each one in every evaluation. That is most of what the rules cost.
func intervalFor(threshold time.Duration) time.Duration {
	const evaluations, shortest, longest = 5, 5 * time.Second, time.Minute
	return min(max(threshold/evaluations, shortest), longest)
}

// A backlog is a measure of the lag that counts against an objective. The exporter has a
// sample of unread only where that differs from the topic's total. The rules record it as
// excess where it is above the objective.
type backlog struct{ unread, total, excess string }

var (
	backlogOffsets = backlog{"kafka_group_unread_offsets", "kafka_group_topic_lso_lag", "lso_exporter:excess_offsets"}
	backlogSeconds = backlog{"kafka_group_unread_seconds", "kafka_group_topic_max_lso_lag_seconds", "lso_exporter:excess_seconds"}
)
