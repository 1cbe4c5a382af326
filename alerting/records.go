package alerting

import (
	"fmt"
	"time"
)

// Metrics of the exporter.
const (
	conditions = "kafka_condition_seconds"
	allowances = "kafka_condition_allowance_seconds"
	lastSweep  = "lso_exporter_last_sweep_timestamp_seconds"
	shardInfo  = "lso_exporter_shard_info"
	// alive is a metric that every exporter has from startup.
	alive = "lso_exporter_last_sweep_success"
)

// The exporter stores nothing. These recorded series remember what its predecessors knew.
const (
	firstStart   = "lso_exporter:first_start"
	pastAllowed  = "lso_exporter:past_allowance"
	pastUsualLag = "lso_exporter:past_usual_unread"
	pastRunning  = "lso_exporter:past_running"
	pastTarget   = "lso_exporter:past_target"
	pastShard    = "lso_exporter:past_shard"
)

// Recorded series of the present.
const (
	stale     = "lso_exporter:stale"
	abandoned = "lso_exporter:abandoned"
	start     = "lso_exporter:start"
	age       = "lso_exporter:age"
	allowed   = "lso_exporter:allowance"
	unusual   = "lso_exporter:unusual"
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

// ofGroups matches the conditions that the records of this file cover.
var ofGroups = kinds("!~", aboutTransactions)

// fresh drops the series of stale exporters from a query.
func (s scope) fresh(query string) string { return query + s.on("unless", ofTarget, s.series(stale)) }

func (s scope) historyRecords() []Record {
	return []Record{{
		Name: firstStart,
		Expr: fmt.Sprintf("min by(%s) (%s)", s.by(ofCondition), s.over("min_over_time", start, episodeMemory, ofGroups, `episode!=""`)) +
			s.on("and", ofCondition, s.last(start, replacement)),
	},
		{Name: pastAllowed, Expr: s.most("allowance", s.last(allowances, remembered))},
		{Name: pastUsualLag, Expr: s.most(ofGroupTopic, s.over("max_over_time", "kafka_group_usual_unread_seconds", remembered))},
		{Name: pastRunning, Expr: s.most("group", s.last("kafka_group_running", s.GroupSeen, "group!~"+quote(s.EphemeralPattern())))},
		{Name: pastTarget, Expr: s.most(ofTarget, s.last(alive, remembered))},
		{Name: pastShard, Expr: s.most(ofShard, s.last(shardInfo, remembered))},
	}
}

// conditionRecords merge the conditions of all exporters, past and present.
func (s scope) conditionRecords() []Record {
	sweepAge := "time() - " + s.most(ofTarget, s.series(lastSweep))
	return []Record{{
		Name: stale,
		Expr: sweepAge + " > " + seconds(s.ExporterStale) + "\nunless " + sweepAge +
			"\n  <= 3 * " + s.most(ofTarget, s.series("lso_exporter_sweep_interval_seconds")),
	}, {
		Name: abandoned,
		Expr: s.most("group", s.series("kafka_group_dormant")) + s.on("unless", "group", s.series(pastRunning)),
	}, {
		Name: start,
		Expr: fmt.Sprintf("time() - %s", s.most(ofCondition+", application, allowance", s.fresh(s.series(conditions, ofGroups, `condition!~"lag_.*"`))+
			fmt.Sprintf("\nunless (%s and on(%s) %s)", s.series(conditions, `condition=~"stopped|lost|retention_.*"`), s.by("group"), s.series(abandoned)))),
	}, {
		Name: age,
		Expr: comment("How long a condition has held, across exporter restarts.",
			fmt.Sprintf("time() - min by(%s) (%s or %s)", s.by(ofCondition), s.series(firstStart), s.series(start))+
				s.on("and", ofCondition, s.series(start, ofGroups))+s.on("and", ofCondition, s.series(conditions))),
	}, {
		Name: allowed,
		Expr: comment("The age that cadence excuses.",
			s.most(ofCondition, "0 * "+s.last(start, 5*time.Minute, ofGroups, `allowance!=""`)+s.on("+", "allowance", "group_left() "+
				s.most("allowance", s.series(allowances)+" or on("+s.by("allowance")+") "+s.series(pastAllowed))))),
	}, {
		// Records of one rule group have the same labels, including any that the ruler adds.
		Name: unusual,
		Expr: fmt.Sprintf("%[1]s unless %[1]s <= %s", s.series(age), s.series(allowed)),
	}}
}
