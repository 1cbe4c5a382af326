// Package setup decides which kinds of incident page with the given brokers, permissions, settings and
// scope. The table in this file is the one place that says what each of them needs. "diagnose --setup",
// the status page and the manual present it.
//
// The package is pure. Package probe gets Kafka's answers. TestSetupPredictsThePages, in the command's
// tests, causes every incident in many setups and compares the pages with this table.
package setup

import (
	"fmt"

	"github.com/lso-exporter/lso-exporter/internal/text"
	"github.com/lso-exporter/lso-exporter/judge/condition"
	"github.com/lso-exporter/lso-exporter/lag/cadence"
)

// An incident is one kind of trouble that should page.
type incident struct {
	id, title string
	alert     *condition.Kind
	// limit continues "pages" with the threshold or the main limit.
	limit func(*Facts) string
	// remark, unless nil, is added to a row that pages at least partly.
	remark func(*Facts) string

	// Without one of needs, the alert does not fire. If enough has needs, these suffice instead.
	needs, enough []*need
	lesser        []lesser
}

// A lesser outcome replaces the page, or a part of it, if one of its needs is not met.
type lesser struct {
	outcome string
	needs   []*need
	// provided is what the lesser outcome itself needs.
	provided []*need
}

var incidents = []incident{{
	id: "stall", title: "A partition stays blocked", alert: condition.Stalled, limit: afterStall,
	needs: []*need{everyPartition, describeTopics},
}, {
	id: "hang", title: "A transaction hangs", alert: condition.Hanging,
	limit: func(f *Facts) string {
		return "after " + text.Span(f.Config.Transactions.LookUpAfter+2*f.Config.Sweep.Interval)
	},
	needs: []*need{describeTopics, lookups, promptLookups},
	lesser: []lesser{
		{outcome: "only as a stall", needs: []*need{transactionAPIs, producerAPI, readTopics, describeIDs}},
		{outcome: "an offset commit only as a stall", needs: []*need{readOffsets}},
		{outcome: "an ownerless one only as a stall", needs: []*need{ownerlessProof}},
	},
}, {
	id: "deadline", title: "A transaction nears its timeout", alert: condition.NearTimeout,
	limit: func(*Facts) string { return "if that timeout is at least " + text.Span(2*cadence.TimeToAct) },
	needs: []*need{describeTopics, lookups, promptLookups, transactionAPIs, describeIDs},
}, {
	id: "timeouts", title: "Transactions keep timing out", alert: condition.NotCommitting,
	limit: func(f *Facts) string {
		return fmt.Sprintf("once %d timeouts span %s", condition.RepeatedAborts, text.Span(f.Config.Alerts.ProducersFailing))
	},
	needs:  []*need{describeTopics, lookups, promptLookups, transactionAPIs, describeIDs, readTopics, readableLag},
	enough: []*need{readLog, logCollector},
}, {
	id: "aborts", title: "An application aborts everything", alert: condition.NotCommitting,
	limit: func(f *Facts) string { return "after " + text.Span(2*f.Config.Alerts.ProducersFailing) },
	needs: []*need{logCollector, readLog},
}, {
	id: "offset_commit", title: "An offset commit stays open", alert: condition.Stalled, limit: afterStall,
	needs: []*need{ownsOffsetsTopic, everyPartition},
	lesser: []lesser{
		{outcome: "only a ticket", needs: []*need{offsetsTopic}, provided: []*need{describeGroups, pendingCommits}},
	},
}, {
	id: "undelivered", title: "Committed records get aborted", alert: condition.Undelivered,
	limit: func(*Facts) string { return "if the exporter has seen them hang" },
	needs: []*need{describeTopics, outcomes, readTopics},
	lesser: []lesser{
		// The check after an outage reads the logs, whether or not a sweep has found the hang.
		{outcome: "only after a broker outage", needs: []*need{lookups, promptLookups, transactionAPIs, producerAPI, describeIDs}},
		{outcome: "mostly a ticket", needs: []*need{readLog}},
		{outcome: "not after a restart", needs: []*need{writableProof}},
	},
}, {
	id: "group_stopped", title: "A consumer group stops", alert: condition.Stopped, limit: afterLateCommit, remark: shareDeclared,
	needs: []*need{consumerAlerts, describeGroups, describeTopics},
	lesser: []lesser{
		{outcome: "not for a small lag", needs: []*need{readTopics, readableLag}},
		{outcome: "only while it has members", needs: []*need{lastingGroups, expectedGroups}},
		{outcome: "late or as a ticket for a new group", needs: []*need{someDeclared}},
	},
}, {
	id: "retention", title: "Retention nears unread records", alert: condition.RetentionImminent,
	limit: func(*Facts) string { return "before retention.ms deletes them" },
	needs: []*need{consumerAlerts, describeGroups, describeTopics, timeIndex, topicConfigs},
	lesser: []lesser{
		{outcome: "not for a small lag", needs: []*need{readTopics, readableLag}},
		{outcome: "only while the group has members", needs: []*need{lastingGroups}},
		{outcome: "not before offsets expire", needs: []*need{brokerConfigs}},
	},
}}

func afterStall(f *Facts) string {
	return "after " + text.Span(max(f.Config.Alerts.Stalled, f.Config.Transactions.LookUpAfter))
}

func afterLateCommit(f *Facts) string {
	return text.Span(f.Config.Alerts.GroupStopped) + " after its commit is late"
}
