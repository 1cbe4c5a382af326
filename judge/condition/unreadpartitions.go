package condition

import (
	"github.com/lso-exporter/lso-exporter/judge/advice"
	"github.com/lso-exporter/lso-exporter/judge/history"
	"github.com/lso-exporter/lso-exporter/lag"
)

// PartitionsUnread holds while a group without members commits on a topic, but never on some of its
// partitions that get records. The group may omit them on purpose, so this is no page.
var PartitionsUnread = &Kind{
	Name: "partitions_unread", Alert: "KafkaGroupPartitionsUnread", Level: GroupTopic,
	Setting:  Stopped.Setting,
	Summary:  "has no committed offset on some partitions",
	Impact:   "They get new records, and the group commits only on the others. It may not have discovered added partitions.",
	NextStep: advice.KeepUncommitted + " If it omits the partitions on purpose, add it to groups.reads_partially.",
	Meaning:  "A group without members commits on a topic, but has no offset on partitions that get records.",
	Runbook:  "partitions-unread",
	finder: ofEachSubject(func(s *evaluation, h *history.Subject) {
		g := h.GroupView
		if !g.Empty() || len(h.TopicView.Uncommitted) == 0 {
			return
		}
		omitted := rows(h.TopicView, func(row *lag.GroupPartitionView) bool {
			if row.Committed.IsKnown() {
				return false
			}
			recordOverdue := row.RecordSeen && row.WaitingFor >= s.lateAfter(h)
			return recordOverdue && committedSince(g, row)
		})
		if len(omitted) > 0 {
			s.addTimed(ofRows(h, omitted))
		}
	}),
}

// committedSince reports whether a group has committed anywhere since a partition began to wait.
func committedSince(g *lag.GroupView, row *lag.GroupPartitionView) bool {
	return g.QuietFor < row.WaitingFor
}
