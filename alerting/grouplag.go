package alerting

import (
	"fmt"
	"strconv"
)

// unread returns the LSO lag on partitions that may have records to read. A
// transaction marker takes an offset, so a lag of 1 counts only if a record was seen.
// The matchers select groups.
func (s scope) unread(matchers ...string) string {
	lag := s.most(byGroupPartition, "kafka_group_partition_lso_lag", matchers...)
	readable := s.most(byGroupPartition, "kafka_group_partition_readable_lag", matchers...)
	return fmt.Sprintf("%s\nunless\n%s == 0",
		block(fmt.Sprintf("%s > 1\nor\n%s\nand\n%s > 0", lag, lag, readable)), readable)
}

// perTopic prefers a query over partitions to one over topics. The latter applies
// where the granularity omits partitionMetric.
func (s scope) perTopic(partitionMetric, ofPartitions, ofTopics string) string {
	return anyOf(ofPartitions, fmt.Sprintf("%s\nunless on (%s)\n%s", ofTopics, byGroupTopic, s.series(partitionMetric)))
}

// unreadOffsets returns the LSO lag per group and topic, without known markers.
func (s scope) unreadOffsets(matchers ...string) string {
	return s.perTopic(committed,
		fmt.Sprintf("sum by (%s) %s", byGroupTopic, block(s.unread(matchers...))),
		fmt.Sprintf("%s > 0\nunless\n%s", s.most(byGroupTopic, topicLag, matchers...), s.most(byGroupTopic, topicState, inStates("caught_up"))))
}

// unreadAge returns the age of the oldest unread record per group and topic.
func (s scope) unreadAge(matchers ...string) string {
	return s.perTopic(partitionAge,
		greatest(byGroupTopic, fmt.Sprintf("%s\nand\n%s", s.most(byGroupPartition, partitionAge, matchers...), block(s.unread(matchers...)))),
		fmt.Sprintf("%s\nand\n%s", s.most(byGroupTopic, topicAge, matchers...), s.most(byGroupTopic, topicState, inStates("consuming|stopped"))))
}

const (
	topicLag     = "kafka_group_topic_lso_lag"
	topicAge     = "kafka_group_topic_max_lso_lag_seconds"
	partitionAge = "kafka_group_partition_lso_lag_seconds"

	// lagExplained is a recorded series: see lagExplainedRecord.
	lagExplained = "lso_exporter:group_lag_explained"
)

// lagExplainedRecord selects the lag that cadence explains. A record first waits for
// its producer's commit and then for the group's. Cycles of a minute or less are not
// considered, so that objectives apply unchanged to ordinary applications.
func (s scope) lagExplainedRecord() Record {
	age := greatest(byGroupTopic, anyOf(s.series(topicAge), fmt.Sprintf("%s and on (%s) %s", s.series(partitionAge), byGroupPartition, s.series(partitionState))))
	consumer := fmt.Sprintf("- on (%s) group_left () %s", byGroup, tolerated(block(s.series(commitInterval)+" > 60")))
	producer := "- on (cluster, topic) group_left () " + tolerated(greatest("cluster, topic", s.last(usualTransaction, maxOutage)+" > 60"))
	return Record{Name: lagExplained, Expr: block(anyOf(age+"\n"+consumer+"\n"+producer, age+"\n"+consumer, age+"\n"+producer)) + " <= 0"}
}

// groupLag returns up to two alerts for each objective. The label "objective" holds
// the objective as configured.
func (s scope) groupLag() []Alert {
	var alerts []Alert
	var earlier []string // matchers that exclude the groups of earlier objectives
	for _, o := range s.GroupLag {
		var matchers []string
		if o.Pattern() != ".*" {
			matchers = append(matchers, "group=~"+quote(o.Pattern()))
		}
		matchers = append(matchers, earlier...)
		earlier = append(earlier, "group!~"+quote(o.Pattern()))
		objective := Alert{
			Severity: Warning, For: s.GroupLagFor, Subject: subject(byGroupTopic),
			Labels:      map[string]string{"objective": o.String()},
			Description: "The records are readable, and no transaction blocks them. The group is too slow or has stopped.",
			NextStep:    "Compare the group's consume rate with the topic's produce rate. Then check its consumers.",
			Runbook:     "group-lag",
			Thresholds:  []Threshold{{"alerts.group_lag", o.String()}, {"alerts.group_lag_for", duration(s.GroupLagFor)}},
		}
		own := "objective=" + quote(o.String())
		if o.Offsets > 0 {
			a := objective
			a.Name = "KafkaGroupLSOLagOffsets"
			a.Expr = s.exceeds(s.unreadOffsets(matchers...), strconv.FormatInt(o.Offsets, 10))
			a.Summary = fmt.Sprintf("Group %s is {{ $value }} offsets behind the last stable offset; its objective is %d", onTopic, o.Offsets)
			a.Meaning = "A group's LSO lag exceeds its objective."
			alerts = append(alerts, s.acrossGaps(a, "group_lag_offsets", anyOf(s.series(topicLag), s.sidecarsComplete()), own))
		}
		if o.Age > 0 {
			a := objective
			a.Name = "KafkaGroupLSOLagSeconds"
			a.Expr = s.exceeds(s.unreadAge(matchers...), seconds(o.Age))
			a.Summary = fmt.Sprintf("Group %s has a readable record that is {{ $value | humanizeDuration }} old; its objective is %s", onTopic, duration(o.Age))
			a.Meaning = "A group's oldest unread record is older than its objective."
			known := anyOf(s.series(topicAge), s.series(topicState, inStates("caught_up|blocked|inactive")),
				s.sidecarsComplete()+fmt.Sprintf("\nunless on (%s) (%s unless on (%s) %s)",
					byGroupTopic, s.series(partitionState, inStates("consuming|stopped")), byGroupPartition, s.series(partitionAge)))
			alerts = append(alerts, s.acrossGaps(a, "group_lag_seconds", known, own))
		}
	}
	return alerts
}

// exceeds selects the running groups whose lag is over a limit.
func (s scope) exceeds(lag, limit string) string {
	return fmt.Sprintf("%s > %s\nunless\n%s\nunless\n%s\nunless\n%s",
		block(lag), limit, block(s.left()), s.most(byGroupTopic, topicState, inStates("inactive")), s.series(lagExplained))
}
