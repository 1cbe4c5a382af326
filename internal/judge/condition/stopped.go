package condition

import (
	"slices"
	"time"

	"github.com/lso-exporter/lso-exporter/internal/judge/cadence"
	"github.com/lso-exporter/lso-exporter/lag"
)

// Stopped holds while a group has records to read and its commit is late. Its duration is
// the wait beyond Policy.StillAfter, whatever the group's cadence. The rules subtract the
// allowance, so the duration means the same in a process that has not learned it.
var Stopped = &Kind{
	Name: "stopped", Alert: "KafkaGroupStopped", Level: GroupTopic, Critical: true,
	Setting: "alerts.group_stopped",
	Summary: "has stopped with records to read",
	Impact:  "It does not commit in time, and no transaction blocks it.",
	NextStep: "Check the application and its log. On a partition without a committed offset, a restart can skip records. " +
		"If it is idle by design, add it to groups.commit_intervals; if it is retired, to alerts.ephemeral_groups.",
	Meaning: "A group that should be running has records to read and does not commit. It keeps firing until the backlog stops growing.",
	Runbook: "group-stopped",
	finder: func() func(*sweep) {
		slow := make(slowGroups)
		return func(s *sweep) {
			slow.allow(s)
			findStopped(s)
		}
	},
}

// lastRecordHint names the harmless cause of a lag of one record.
const lastRecordHint = " It is exactly one record behind on every partition. If it commits the offset of its last record instead of the next one, fix the client or add it to groups.commits_last_record."

func findStopped(s *sweep) {
	for g, t := range s.groupTopics() {
		late := s.lateAfter(g)
		stopped := rows(t, func(row *lag.GroupPartitionView) bool {
			// A process that started after the group's last run cannot call it stopped.
			unproven := g.Members == lag.Known(0) && (row.State == lag.StateInactive || row.State == lag.StateUndetermined)
			return row.State == lag.StateStopped && row.WaitingFor >= s.policy.StillAfter || unproven && unread(row) && row.WaitingFor >= late
		})
		if len(stopped) == 0 || left(t) {
			continue
		}
		c := ofGroup(g, t, stopped)
		c.Episode = waitOf(stopped)
		for _, row := range stopped {
			c.For = max(c.For, row.WaitingFor-s.policy.StillAfter)
		}
		c.Allowance, c.Dormant = s.allowanceOf(g, ofCommits), Dormant(g) && !slices.ContainsFunc(stopped, inState(lag.StateStopped))
		if OneRecordBehind(g, t) {
			c.Allowance, c.Detail = s.allowanceOf(g, ofOneRecord), c.Detail+lastRecordHint
		}
		s.add(c)
	}
}

// waitOf returns the episode of a stopped group. To a process that does not know the
// cadence, healthy partitions look stopped too. The age of the unread records tells every
// process the same partition: the first of those that have waited longest.
func waitOf(stopped []*lag.GroupPartitionView) string {
	var oldest time.Duration
	for _, row := range stopped {
		oldest = max(oldest, value(row.LSOLagFor))
	}
	row := stopped[slices.IndexFunc(stopped, func(row *lag.GroupPartitionView) bool { return value(row.LSOLagFor) >= oldest-oldest/5 })]
	episode := episodeOf(row)
	if episode != "" && row.State != lag.StateStopped && !row.RecordSeen {
		return episode + "?" // the lag may be aborted records, and a real record would start a new wait
	}
	return episode
}

// lateAfter returns how long a group may have records to read without committing.
func (s *sweep) lateAfter(g *lag.GroupView) time.Duration {
	if s.policy.FixedStillAfter(g.Name) {
		return s.policy.StillAfter
	}
	return cadence.LateAfter(s.policy.StillAfter, value(g.CommitInterval))
}

// Dormant reports whether a group has no members and this process has no evidence that it
// should run. The rules may know better, because Prometheus has a longer memory.
func Dormant(g *lag.GroupView) bool { return g.Members == lag.Known(0) && !g.Expected }

// unread reports whether a partition has a record for the group. A transaction marker takes
// an offset, so a lag of 1 counts only if the record was seen.
func unread(row *lag.GroupPartitionView) bool {
	return row.HasUnread && (value(row.LSOLag) > 1 || row.RecordSeen || row.State == lag.StateStopped)
}

// left reports whether a group with members no longer subscribes to a topic.
func left(t *lag.GroupTopicView) bool {
	return len(t.Partitions) > 0 && len(t.Uncommitted) == 0 &&
		!slices.ContainsFunc(t.Partitions, func(row lag.GroupPartitionView) bool { return !row.Unassigned })
}

// OneRecordBehind reports whether a group with members has exactly one record to read on
// each partition of a topic. A client that commits its last record's offset looks like that.
func OneRecordBehind(g *lag.GroupView, t *lag.GroupTopicView) bool {
	return value(g.Members) > 0 && !g.CommitsLastRecord && len(t.Partitions) > 0 &&
		!slices.ContainsFunc(t.Partitions, func(row lag.GroupPartitionView) bool {
			empty := row.Committed == lag.Known[lag.Offset](0) && row.HWMLag == lag.Known[lag.Count](0)
			return row.Readable != lag.Known[lag.Count](1) && !empty
		})
}
