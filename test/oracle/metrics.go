package oracle

import "strings"

// rules maps a metric to its check. A metric has no rule if the record does not determine its value,
// as for forecasts and alerts. The scenarios of test/e2e assert the values of all metrics.
var rules = map[string]func(*verifier, sample){
	logStart:     (*verifier).logStart,
	lastStable:   (*verifier).lastStable,
	highWater:    (*verifier).highWatermark,
	logEnd:       (*verifier).logEnd,
	unstable:     (*verifier).unstable,
	unreplicated: (*verifier).unreplicated,
	belowTotal:   (*verifier).seconds,
	regressions:  (*verifier).regressions,
	blocker:      (*verifier).blocker,
	blockerAge:   (*verifier).blockerAge,
	blockerEnd:   (*verifier).deadline,
	openCount:    (*verifier).openTransactions,
	leader:       (*verifier).leader,
	replicas:     (*verifier).replicas,
	inSync:       (*verifier).inSync,

	committed:   (*verifier).committed,
	hwmLag:      (*verifier).hwmLag,
	lsoLag:      (*verifier).lsoLag,
	lost:        (*verifier).lost,
	ahead:       (*verifier).ahead,
	topicHWMLag: (*verifier).topicHWMLag,
	topicLSOLag: (*verifier).topicLSOLag,
	groupHWMLag: (*verifier).groupHWMLag,
	groupLSOLag: (*verifier).groupLSOLag,

	memberHWMLag:     memberLagOf(topicHWMLag),
	memberLSOLag:     memberLagOf(topicLSOLag),
	memberPartitions: (*verifier).memberPartitions,

	groupInfo:   (*verifier).groupInfo,
	groupState:  (*verifier).groupState,
	members:     (*verifier).members,
	uncommitted: (*verifier).uncommitted,
	orphans:     (*verifier).orphans,

	topicState:    (*verifier).topicState,
	hwmAge:        (*verifier).hwmAge,
	lsoAge:        (*verifier).lsoAge,
	topicHWMAge:   (*verifier).topicHWMAge,
	topicLSOAge:   (*verifier).topicLSOAge,
	groupHWMAge:   (*verifier).groupHWMAge,
	groupLSOAge:   (*verifier).groupLSOAge,
	readable:      (*verifier).readable,
	blockedFor:    (*verifier).blockedFor,
	unassigned:    (*verifier).unassigned,
	pendingCommit: (*verifier).pending,
	evidence:      (*verifier).evidence,
	shareStart:    (*verifier).share,
	shareLag:      (*verifier).share,

	objectiveTotal: (*verifier).objectiveSeconds,

	"kafka_broker_info":  (*verifier).brokerInfo,
	"kafka_cluster_info": (*verifier).requireValueOne,
	// The record omits the cluster's configuration, so scenarios assert the findings.
	"kafka_cluster_audit_info":    (*verifier).requireValueOne,
	"kafka_application_info":      (*verifier).requireValueOne,
	"kafka_topic_info":            (*verifier).topicInfo,
	"kafka_group_partition_state": (*verifier).requireValueOne,

	"kafka_brokers":                                    countOf("kafka_broker_info"),
	"kafka_topic_partitions":                           countOf(replicas),
	"kafka_topic_partition_current_offset":             aliasOf(highWater),
	"kafka_topic_partition_oldest_offset":              aliasOf(logStart),
	"kafka_topic_partition_leader":                     aliasOf(leader),
	"kafka_topic_partition_leader_is_preferred":        (*verifier).preferred,
	"kafka_topic_partition_replicas":                   aliasOf(replicas),
	"kafka_topic_partition_in_sync_replica":            aliasOf(inSync),
	"kafka_topic_partition_under_replicated_partition": (*verifier).underReplicated,
	"kafka_consumergroup_current_offset":               aliasOf(committed),
	"kafka_consumergroup_current_offset_sum":           sumOf("kafka_consumergroup_current_offset"),
	"kafka_consumergroup_lag":                          (*verifier).lagWithLost,
	"kafka_consumergroup_lag_sum":                      sumOf("kafka_consumergroup_lag"),
	"kafka_consumergroup_members":                      aliasOf(members),
}

// The metrics by name.
const (
	logStart     = "kafka_partition_log_start_offset"
	lastStable   = "kafka_partition_last_stable_offset"
	highWater    = "kafka_partition_high_watermark"
	logEnd       = "kafka_partition_log_end_offset"
	unstable     = "kafka_partition_unstable_offsets"
	unreplicated = "kafka_partition_unreplicated_offsets"
	belowTotal   = "kafka_partition_lso_below_hwm_seconds_total"
	observed     = "kafka_partition_observed_seconds_total"
	stalled      = "kafka_partition_lso_stalled_seconds"
	regressions  = "kafka_partition_offset_regressions_total"
	blocker      = "kafka_partition_blocking_transaction_info"
	blockerAge   = "kafka_partition_blocking_transaction_age_seconds"
	blockerEnd   = "kafka_partition_blocking_transaction_deadline_timestamp_seconds"
	openCount    = "kafka_partition_open_transactions"
	leader       = "kafka_partition_leader"
	replicas     = "kafka_partition_replicas"
	inSync       = "kafka_partition_in_sync_replicas"

	committed   = "kafka_group_partition_committed_offset"
	hwmLag      = "kafka_group_partition_hwm_lag"
	lsoLag      = "kafka_group_partition_lso_lag"
	lost        = "kafka_group_partition_lost_offsets"
	ahead       = "kafka_group_partition_ahead_offsets"
	topicHWMLag = "kafka_group_topic_hwm_lag"
	topicLSOLag = "kafka_group_topic_lso_lag"
	groupHWMLag = "kafka_group_hwm_lag"
	groupLSOLag = "kafka_group_lso_lag"

	memberHWMLag     = "kafka_group_member_hwm_lag"
	memberLSOLag     = "kafka_group_member_lso_lag"
	memberPartitions = "kafka_group_member_partitions"

	groupInfo   = "kafka_group_info"
	groupState  = "kafka_group_state"
	members     = "kafka_group_members"
	uncommitted = "kafka_group_uncommitted_partitions"
	orphans     = "kafka_group_orphan_commits"

	objectiveTotal = "kafka_group_objective_seconds_total"
)

// checkSample applies the rule of the sample's metric.
func (v *verifier) checkSample(s sample) {
	if !strings.HasPrefix(s.name, "kafka_") {
		return
	}
	topic, group := s.labels["topic"], s.labels["group"]
	if v.judge.Without[s.name] || v.hidden(topic, group) {
		v.wrong(s, "nothing: the configuration omits the series", "filtered series is exported")
	}
	if rule, ok := rules[s.name]; ok {
		rule(v, s)
	}
}
