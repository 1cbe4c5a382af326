package alerting

import (
	"fmt"
	"slices"
	"time"
)

// inStates matches states, separated by "|".
func inStates(states string) string { return "state=~" + quote(states) }

// states selects the series of the given states: per topic from a standalone
// exporter, per partition from sidecars.
func (s scope) states(states string) string {
	return s.ofFresh(block(s.series(topicState, inStates(states)) + " or " + s.series(partitionState, inStates(states))))
}

// state is states, per group and topic.
func (s scope) state(states string) string { return greatest(byGroupTopic, s.states(states)) }

// countPartitions counts the partitions of a query per group and topic.
func countPartitions(query string) string {
	return fmt.Sprintf("count by (%s) (%s)", byGroupTopic, greatest(byGroupPartition, query))
}

// sidecarsComplete selects the groups and topics for which no sidecar has a gap.
func (s scope) sidecarsComplete() string {
	return countPartitions(s.series(partitionState, determined)) + "\n== " + countPartitions(s.last(partitionState, 3*time.Minute))
}

// stateKnown selects the groups and topics whose state is known.
func (s scope) stateKnown() string {
	return anyOf(s.series(topicState, determined), s.sidecarsComplete())
}

// left selects the topics that a group with members no longer subscribes to.
func (s scope) left() string {
	return countPartitions(s.series("kafka_group_partition_unassigned")) + "\n== " + countPartitions(s.series(committed))
}

// expected selects the groups that should be running.
func (s scope) expected() string { return s.series(groupActive, "group!~"+quote(s.EphemeralPattern())) }

var onTopic = escaped("$labels.group") + " on {{ $labels.topic }}" + ofCluster

// causesOfGroupAlert is the length of the chain of alerts that can inhibit an alert.
var causesOfGroupAlert = map[string]int{
	"KafkaGroupBlockedByTransaction": 2,
	"KafkaGroupLSOLagSeconds":        1,
	"KafkaGroupLSOLagOffsets":        2,
}

func groupRecords(s scope) []Record { return []Record{s.lagExplainedRecord()} }

func groupAlerts(s scope) []Alert {
	alerts := slices.Concat([]Alert{s.groupBlocked()}, s.groupLag(),
		[]Alert{s.groupStopped(), s.offsetCommitPending(), s.commitsAhead(), s.commitsLost()})
	for i := range alerts {
		alerts[i].KeepFiring = s.keepFiring(causesOfGroupAlert[alerts[i].Name])
	}
	return alerts
}

func (s scope) groupBlocked() Alert {
	blockers := s.blockersOfGroup()
	return Alert{
		Name: "KafkaGroupBlockedByTransaction", Severity: Warning, Subject: subject(byGroupTopic),
		Expr:        fmt.Sprintf("%s\nand on (cluster, topic)\n%s", s.state("blocked"), block(s.held(s.GroupBlocked))),
		Summary:     "Group " + onTopic + " is blocked by an open transaction",
		Description: "The group has read everything up to the last stable offset. Restarting its consumers will not help.",
		NextStep:    runDiagnose,
		Extra: map[string]string{
			"transactional_id": blockers.list("transactional_id", unknownValue),
			"verdict":          blockers.list("verdict", unknownValue),
		},
		Runbook:    "group-blocked",
		Meaning:    "A group waits at the last stable offset for a transaction that is open for too long.",
		Thresholds: []Threshold{{"alerts.group_blocked", duration(s.GroupBlocked)}},
	}
}

// The recorded series of KafkaGroupStopped. They have the label partition where the
// exporter provides it.
const (
	// stoppedDelay exists while a group looks stopped. Its value is the time to wait
	// because the exporter did not know the group's commit interval.
	stoppedDelay = "lso_exporter:group_stopped_delay_seconds"
	// stoppedSince is when that wait ends. It lasts until the group is seen to work.
	stoppedSince = "lso_exporter:group_stopped_timestamp_seconds"
	// looksStopped is the input of both.
	looksStopped = "lso_exporter:group_looks_stopped"
)

func (s scope) groupStoppedRecords() []Record {
	looks, delay, since := s.series(looksStopped), s.series(stoppedDelay), s.series(stoppedSince)
	return []Record{{
		Name: looksStopped,
		Expr: anyOf(
			comment("Topics that the group no longer subscribes to do not count.",
				fmt.Sprintf("%s\nunless on (%s)\n%s", greatest(byGroupPartition, s.states("stopped")), byGroupTopic, block(s.left()))),
			comment("The group has no members. Only Prometheus' history shows that it was active.",
				fmt.Sprintf("%s\nand on (%[2]s) %s == 0\nand on (%[2]s) %[4]s\nand on (%s)\n%s", greatest(byGroupPartition, s.states("inactive|undetermined")),
					byGroup, s.series("kafka_group_members"), s.expected(), byGroupTopic, block(s.unreadOffsets())))),
	}, {
		Name: stoppedDelay,
		Expr: anyOf(
			comment("An exporter that knows the commit interval has already waited.",
				fmt.Sprintf("0 * %s and on (%s) %s", looks, byGroupPartition,
					block(fmt.Sprintf("%s\nand on (%s, group) %s", s.states("stopped"), byTarget, block(s.exportedCommitInterval()))))),
			fmt.Sprintf("%s * on (%s) group_left () (%s)", looks, byGroup, tolerated(s.series(commitInterval))),
			"0 * "+looks),
	}, {
		Name: stoppedSince,
		Expr: anyOf(
			since+" and "+looks,
			"time() + "+delay,
			comment("Missing data is no evidence that the group works.",
				fmt.Sprintf("%s and %s\nunless on (%s) %s\nunless on (%s) %s", since, s.last(looksStopped, 30*time.Minute),
					byGroupTopic, s.series(topicState, determined), byGroupPartition, s.series(partitionState, determined)))),
	}}
}

func (s scope) groupStopped() Alert {
	return Alert{
		Name: "KafkaGroupStopped", Severity: Critical, For: s.GroupStopped, Subject: subject(byGroupTopic),
		Records: s.groupStoppedRecords(),
		Expr: fmt.Sprintf("group by (%s) %s", byGroupTopic, block(fmt.Sprintf("%s <= time()\nand on (%s) %s", s.series(stoppedSince), byGroupPartition,
			block(anyOf(s.last(looksStopped, longestGap(s.GroupStopped)), s.states("undetermined")))))),
		Summary:     "Group " + onTopic + " has stopped with records to read",
		Description: "The group does not commit offsets on at least one partition, and no transaction blocks it. Members: " + s.members() + ".",
		NextStep: "Check that the application is running, and search its log for a record that fails repeatedly or for failing checkpoints. " +
			"On a partition without a committed offset, a restart can skip records. " + runDiagnose,
		Runbook:    "group-stopped",
		Meaning:    "A group that should be running has records to read and does not commit.",
		Thresholds: []Threshold{{"alerts.group_stopped", duration(s.GroupStopped)}, {"alerts.group_seen", duration(s.GroupSeen)}},
	}
}

func (s scope) offsetCommitPending() Alert {
	pending := s.most(byGroupPartition, "kafka_group_partition_pending_offset_commit_seconds")
	return Alert{
		Name: "KafkaGroupOffsetCommitPending", Severity: Warning, Subject: subject(byGroupPartition),
		Expr: fmt.Sprintf("%s > %s\nunless\n%s <= on (%s) group_left () %s",
			pending, seconds(s.PendingCommit), pending, byGroup, tolerated(s.series(commitInterval))),
		Summary:     "Group " + escaped("$labels.group") + " on " + onPartition + ": an offset commit has been pending for {{ $value | humanizeDuration }}",
		Description: "The offset was committed in a transaction that is still open on __consumer_offsets. Consumers that require stable offsets cannot start on this partition.",
		NextStep:    runDiagnose,
		Runbook:     "pending-offset-commits",
		Meaning:     "A transactional offset commit waits too long for its transaction to end.",
		Thresholds:  []Threshold{{"alerts.pending_commit", duration(s.PendingCommit)}},
	}
}

func (s scope) commitsAhead() Alert {
	return s.acrossGaps(Alert{
		Name: "KafkaGroupCommitsAhead", Severity: Warning, For: s.Commits, Subject: subject(byGroupTopic),
		Expr:        s.state("ahead"),
		Summary:     "Group " + onTopic + " has committed offsets above the high watermark",
		Description: "The topic was re-created or truncated, or the offsets come from another cluster. The group will skip records or start over, depending on auto.offset.reset.",
		NextStep:    "Before you restart the consumers, check kafka_partition_offset_regressions_total and the topic ID in kafka_topic_info for the cause.",
		Runbook:     "commits-ahead",
		Meaning:     "A committed offset is above the high watermark.",
		Thresholds:  []Threshold{{"alerts.commits", duration(s.Commits)}},
	}, "group_ahead", s.stateKnown())
}

func (s scope) commitsLost() Alert {
	return s.acrossGaps(Alert{
		Name: "KafkaGroupCommitsLost", Severity: Critical, For: s.Commits, Subject: subject(byGroupTopic),
		Expr: fmt.Sprintf("%s\nand on (%s) (%s or %s)\nunless\n%s", s.state("lost"), byGroup, s.expected(), s.series(partitionState, inStates("lost")),
			comment("The deleted offsets are known to have held no record.",
				countPartitions(s.series(lostEmpty))+"\n== "+countPartitions(s.series(lostOffsets)))),
		Summary:     "Group " + onTopic + ": records were deleted before it read them",
		Description: "The committed offset is below the log start offset. Retention or DeleteRecords was faster than the group.",
		NextStep:    "Increase retention.ms before more is lost, and get the group running. Only the source can restore the deleted records.",
		Runbook:     "commits-lost",
		Meaning:     "A committed offset stays below the log start offset.",
		Thresholds:  []Threshold{{"alerts.commits", duration(s.Commits)}, {"alerts.group_seen", duration(s.GroupSeen)}},
	}, "group_lost", s.stateKnown())
}
