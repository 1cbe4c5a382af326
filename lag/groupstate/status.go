package groupstate

import (
	"slices"
	"time"

	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/lag/outage"
)

// Status is a group as of the last sweep that read it.
type Status struct {
	Read           time.Time
	CommittedAfter time.Time // the last read before an offset changed; zero if none was seen to change
	Duty           lag.Duty
	HasMembers     bool
	Stopped        bool // some topic had lag.StateStopped

	topics []*topicCommitsTracker
}

func (m *groupTracker) status() Status {
	return Status{m.seen.Read, m.committedAfter, m.duty, m.seen.HasMembers(), m.stopped, m.topics}
}

// Status returns the status of a group, which is zero for an unknown one.
func (t *Tracker) Status(name string) (status Status, known bool) {
	if m := t.groups[name]; m != nil {
		return m.status(), true
	}
	return status, false
}

// All yields each group by name, in no order. That includes the groups that the last sample lacks.
func (t *Tracker) All(yield func(string, Status) bool) {
	for name, m := range t.groups {
		if !yield(name, m.status()) {
			return
		}
	}
}

// Input is a partition that a group reads.
type Input struct {
	outage.Key
	CommittedAfter time.Time // a time just before the last observed commit, or zero
	HasBacklog     bool      // there is more than a marker to read
	TopicMoved     bool      // the group was seen to commit on some partition of the topic
}

// Inputs yields the partitions with a committed offset, except in the topics that the group has left.
func (s *Status) Inputs(yield func(Input) bool) {
	for _, topic := range s.topics {
		for i := 0; i < len(topic.partitions) && !topic.shownReadership().Left(); i++ {
			m := &topic.partitions[i]
			in := Input{Topic: topic.topic, Partition: m.partition, HasBacklog: m.unread && m.end-m.committed > 1, TopicMoved: topic.moved}
			if m.beforeCommit != nil {
				in.CommittedAfter = *m.beforeCommit
			}
			if !yield(in) {
				return
			}
		}
	}
}

// Unjudged reports whether a group has neither committed on one of its topics nor had the time to be found
// stopped there, because an outage has stopped its clock since the tracker first saw it.
func (t *Tracker) Unjudged(group, topic string) bool {
	foundWithin := 2 * t.settings.StillAfter // the wait, and as much again for a Fetch
	commits := t.groups[group].commitsOn(topic)
	return !commits.moved && slices.ContainsFunc(commits.partitions, func(m commitTracker) bool {
		clockWasStopped := m.paused || m.excused > 0
		return !m.works && clockWasStopped && m.waited < foundWithin
	})
}
