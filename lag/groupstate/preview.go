package groupstate

import (
	"cmp"
	"iter"
	"time"

	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/lag/readable"
)

// This file shows what the next sample will do to the groups' waits. It changes nothing.

// A Reader is a group on one topic of the next sample.
type Reader struct {
	Commits []lag.Commit
	Shift   lag.Offset // the distance from a committed offset to the group's position
	Live    bool       // the group has members or was recently active

	before                *topicCommitsTracker // the state before that sample
	pending               lag.Offset           // the part of Shift that is not applied to before yet
	configuredUncommitted bool
}

// noCommits is the state of a group that is new on a topic. It is never modified.
var noCommits topicCommitsTracker

// Readers yields a group of the next sample by each topic on which it has committed offsets.
func (t *Tracker) Readers(s *lag.Sample, g *lag.Group) iter.Seq2[string, Reader] {
	return func(yield func(string, Reader) bool) {
		tracked := t.groups[g.Name]
		r := Reader{Shift: t.positionShift(g.Name), Live: t.live(g, s.Ended), configuredUncommitted: t.readsUncommitted(g)}
		if tracked != nil {
			r.pending = r.Shift - tracked.shift
		}
		for _, c := range g.Commits {
			r.Commits, r.before = c.Partitions, cmp.Or(tracked.commitsOn(c.Topic), &noCommits)
			if !yield(c.Topic, r) {
				return
			}
		}
	}
}

// on returns the state before the sample, unless that belongs to an earlier topic of the same name.
func (r *Reader) on(topic *lag.Topic) *topicCommitsTracker {
	if lag.Recreated(r.before.id, topic.ID) {
		return &noCommits
	}
	return r.before
}

// Reads returns how the group reads the reader's topic.
func (r *Reader) Reads(s *lag.Sample, topic *lag.Topic) (readership lag.Readership, readUncommitted bool) {
	before := r.on(topic)
	return before.shownReadership(), r.configuredUncommitted || s.Ended.Sub(before.uncommitted) < readUncommittedRetention
}

// live reports whether a group has members or was recently active.
func (t *Tracker) live(g *lag.Group, now time.Time) bool {
	if g.Members.OrZero() > 0 {
		return true
	}
	m := t.groups[g.Name]
	if m == nil || m.lifespan == ephemeral {
		return false
	}
	return now.Sub(m.seen.Active) < t.settings.Policy.GroupSeen
}

// MayWait reports whether the lag on some partition begins without a record, or had waited for some time before
// the sample. That is cheaper than a Wait for each partition.
func (r *Reader) MayWait(atLeast time.Duration) bool {
	for i := range r.before.partitions {
		if m := &r.before.partitions[i]; m.records.BeginsEmpty() || m.waited+m.unassigned >= atLeast {
			return true
		}
	}
	return false
}

// Wait is a group's wait on one partition, as it will be with the next sample.
type Wait struct {
	// See WaitingFor, PausedFor and UnassignedFor in lag.GroupPartitionView.
	Waited, Paused, Unassigned time.Duration
	Records                    readable.Lag
}

// Wait returns a reader's wait on a partition. committed includes Reader.Shift.
func (t *Tracker) Wait(s *lag.Sample, r *Reader, topic *lag.Topic, partition int32, committed lag.Offset) Wait {
	before := r.on(topic).commit(partition)
	if before == nil {
		return Wait{}
	}
	m := *before
	if r.pending != 0 {
		m.shiftBy(r.pending)
	}
	m.observe(committed, &s.Ended, t.settings.Period)
	return Wait{m.waited, m.excused, m.unassigned, m.records}
}

// Backlog is a partition without a committed offset, on which records have arrived for a group.
type Backlog struct {
	lag.TopicPartition
	From lag.Offset // it takes the place of the committed offset
	Wait Wait
}

// Backlogs returns those that a group had in its last sweep, in no order.
func (t *Tracker) Backlogs(s *lag.Sample, group string) (backlogs []Backlog) {
	tracked := t.groups[group]
	if tracked == nil {
		return nil
	}
	for key, before := range tracked.uncommitted {
		if m := *before; m.unread && m.read.Equal(tracked.seen.Read) {
			m.observe(m.committed, &s.Ended, t.settings.Period)
			backlogs = append(backlogs, Backlog{key, m.committed, Wait{m.waited, m.excused, m.unassigned, m.records}})
		}
	}
	return backlogs
}
