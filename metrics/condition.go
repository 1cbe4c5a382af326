package metrics

import (
	"encoding/base64"
	"slices"
	"time"

	"github.com/lso-exporter/lso-exporter/judge/condition"
	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/lag/outage"
)

// ofConditions declares a metric that the alert rules read. Every scope has it, because
// the rules remove duplicates.
func ofConditions(m Metric, samples func(*objects, emit), labels ...string) source {
	m.Type = Gauge
	s := declare(m, nil, labels, func(o *objects) []labelled[*objects] { return []labelled[*objects]{{o, o.commonLabels}} }, samples)
	s.everyScope = true
	return s
}

// ofGroupsThat declares a metric that marks some groups.
func ofGroupsThat(m Metric, test func(*lag.GroupView) bool) source {
	m.Collector, m.Sparse = "groups", "in that case"
	return ofConditions(m, func(o *objects, add emit) {
		for _, l := range o.groups {
			if test(l.object) {
				add(1, l.object.Name)
			}
		}
	}, groupLabels...)
}

// conditionSources stand beside the exporter's alerts:
//
//   - kafka_condition_seconds is for the dashboards.
//   - kafka_group_unread_offsets and kafka_group_unread_seconds are for an operator's own rules on lag.
//   - kafka_group_running and kafka_group_dormant let the rules keep a group's limits while the group exists.
var conditionSources = []source{
	ofConditions(Metric{
		Name: "kafka_condition_seconds", Unit: "seconds, as of the sweep",
		Meaning: "How long something has been wrong with a partition, group, application or broker. The label condition says what. Labels that do not apply are empty.",
		Sparse:  "while the condition holds, for an ordinary transaction only after 90s, and as 0 for five minutes after aborting or fencing",
	}, func(o *objects, add emit) {
		for _, c := range o.shownConditions {
			shown, deadline, topicID := *c, "", ""
			if !o.identifies(c) {
				shown.Episode, shown.TopicID, shown.Detail = "", lag.TopicID{}, ""
				shown.Cause.TransactionalID, shown.Cause.Deadline = "", time.Time{}
			}
			if !shown.Cause.Deadline.IsZero() {
				deadline = shown.Cause.Deadline.UTC().Truncate(time.Second).String()
			}
			if shown.TopicID != (lag.TopicID{}) {
				topicID = base64.RawURLEncoding.EncodeToString(shown.TopicID[:]) // as Kafka prints it
			}
			add(c.For.Seconds(), c.Kind.Name, c.Group, c.Topic, c.Partition, c.Application+c.Cause.Application, c.Broker,
				shown.Episode, shown.Cause.Name(), string(c.Cause.Verdict), deadline, shown.Detail, topicID)
		}
	}, "condition", "group", "topic", "partition", "application", "broker", "episode", "transactional_id", "verdict", "deadline", "detail", "topic_id"),

	ofBacklog(Metric{
		Name: "kafka_group_unread_offsets", Unit: "offsets",
		Meaning: "LSO lag that counts against the group's objective: without lone transaction markers and topics that it has left, and 0 for an ephemeral group without members. A lower bound if a partition is unknown. Only a sidecar without a total for the topic sets the label partition.",
		Sparse:  "where kafka_group_topic_lso_lag is different or absent, and in sidecars",
	}, func(b condition.Unread) lag.OptionalInt[lag.Count] { return b.Offsets }, known),

	ofBacklog(Metric{
		Name: "kafka_group_unread_seconds", Unit: "seconds, as of the sweep",
		Meaning: "Age of the oldest record that counts against the group's objective, or 0 if there is none.",
		Sparse:  "where kafka_group_topic_max_lso_lag_seconds is different or absent, and in sidecars",
	}, func(b condition.Unread) lag.OptionalInt[time.Duration] { return b.Age }, seconds),

	ofGroupsThat(Metric{
		Name:    "kafka_group_running",
		Meaning: "Always 1. The group has members, or it has committed and its next commit is not due yet.",
	}, func(g *lag.GroupView) bool { return g.Running }),

	ofGroupsThat(Metric{
		Name:    "kafka_group_dormant",
		Meaning: "Always 1. The group has no members, and this exporter has not seen it run, or it is not declared and its records have waited for alerts.group_seen.",
	}, condition.Dormant),
}

// identifies reports whether a condition has the labels that change with every transaction.
func (o *objects) identifies(c *condition.Condition) bool {
	return c.Concern == condition.Trouble || c.Concern == condition.Unfamiliar && !o.rollup.replaces(c.Subject)
}

// addConditions lists the conditions that have a series.
func (o *objects) addConditions() {
	var trouble, others []*condition.Condition
	for i := range o.Conditions.All {
		switch c := &o.Conditions.All[i]; {
		case c.Kind.Level == condition.Partition && !o.shard.Owns(c.Topic):
		case c.Dormant() && (c.Kind == condition.LagOffsets || c.Kind == condition.LagSeconds):
			// Every abandoned group has such a backlog.
		case (c.Kind == condition.MayBeStopped || c.Kind == condition.NotCommitting) && !c.Due():
		case c.Affects != outage.SomePartitions: // every fault has the narrower condition too
		case !c.Kind.OfTransaction && c.Kind != condition.PendingCommit:
			o.shownConditions = append(o.shownConditions, c)
		case c.Concern == condition.Trouble:
			trouble = append(trouble, c)
		case o.identifies(c), c.For >= condition.Brief:
			others = append(others, c)
		}
	}
	limited := slices.Concat(limitConditions(trouble, maxTrouble), limitConditions(others, maxOthers))
	o.countCut("kafka_condition_seconds", len(trouble)+len(others)-len(limited))
	o.shownConditions = append(limited, o.shownConditions...)
}
