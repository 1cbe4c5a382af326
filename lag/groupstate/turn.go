package groupstate

import (
	"cmp"
	"slices"
	"time"

	"github.com/lso-exporter/lso-exporter/lag"
)

// turnShare is how old a member's other backlog must be, as a part of a partition's wait, to
// explain that wait. A member that is far less behind has had its turn there.
const turnShare = 0.5

// memberWork is what one member has done recently, on any topic.
type memberWork struct {
	// age is the age of the oldest record that a commit of the member left unread. ago is the time since
	// that commit.
	age, ago time.Duration
	// advancing counts the partitions on which the member works off a backlog, and waiting the partitions
	// without a commit.
	advancing, waiting int
}

// advance adds a partition on which a recent commit left an old record unread.
func (w *memberWork) advance(age, ago time.Duration) {
	w.advancing++
	if age >= w.age {
		w.age, w.ago = age, ago
	}
}

// explains reports whether a partition of the member only waits for its turn. A client may finish what
// it has fetched of one partition before it reads the next. A client that reads several partitions at
// once and omits a single partition takes no turns. That shows only in prompt commits, because a rare
// commit can cover several turns.
func (w *memberWork) explains(wait time.Duration, prompt bool) bool {
	omitsOne := prompt && w.advancing > 1 && w.waiting == 1
	return !omitsOne && float64(w.age) >= turnShare*float64(wait)
}

// excuseTurns sets BusyFor. A partition that only waits for its turn is not stopped.
func (c *classifier) excuseTurns(v *lag.GroupView) {
	work := make(map[*lag.Member]*memberWork) // partitions without an owner are usually one job
	for t := range v.AllTopics {
		c.addWork(t, work)
	}
	for t := range v.AllTopics {
		for row := range t.AllPartitions {
			m := c.trackerOf(t.Topic, row)
			if m == nil || row.WaitingFor < c.tracker.settings.StillAfter {
				continue
			}
			hasReader := !row.Unassigned && t.Readership == lag.ReadershipAssigned
			prompt := t.Expectation.Usual <= c.tracker.settings.StillAfter
			if w := work[row.Owner]; w != nil && hasReader && w.explains(row.WaitingFor, prompt) {
				m.busy = max(m.busy, m.waited-w.ago)
			}
			row.BusyFor = m.busy
			if row.State == lag.StateStopped && row.IdleFor() < t.Expectation.LateAfter {
				row.State = lag.StateConsuming
			}
		}
		if t.State == lag.StateStopped {
			t.State = firstState(append(slices.Clip(t.Partitions), t.Uncommitted...))
		}
	}
}

// addWork counts, for each member, the partitions of a topic on which it works off a backlog, and those
// on which records wait for it.
func (c *classifier) addWork(t *lag.GroupTopicView, work map[*lag.Member]*memberWork) {
	stillAfter, topic := c.tracker.settings.StillAfter, c.view.Topic(t.Topic)
	for i := range t.Partitions {
		row := &t.Partitions[i]
		if !row.HasUnread {
			continue
		}
		if work[row.Owner] == nil {
			work[row.Owner] = &memberWork{}
		}
		age := c.ageAtCommit(t.Topic, row)
		// A record is as old as its transaction when it becomes readable, so that time is no backlog.
		leftBacklog := age >= stillAfter+topic.Partition(row.Partition).UsualTransaction.OrZero()
		justAdvanced := c.trackerOf(t.Topic, row).advanced && row.UnchangedFor < stillAfter
		switch {
		case justAdvanced && leftBacklog:
			work[row.Owner].advance(age, row.UnchangedFor)
		case row.WaitingFor >= stillAfter:
			work[row.Owner].waiting++
		}
	}
}

// ageAtCommit returns how old the next unread record was when the group's present wait began. If that is
// unknown, it returns the age that is certain, because only a proven backlog may excuse another partition.
func (c *classifier) ageAtCommit(topic string, row *lag.GroupPartitionView) time.Duration {
	age, known := cmp.Or(row.LSOLagFor, row.HWMLagFor).Get()
	if !known {
		next := row.Committed.OrZero() + lag.Offset(row.Lost.OrZero()) + lag.Offset(row.Empty)
		age = c.recordsOf(topic).Times.LeastAge(row.Partition, next)
	}
	return age - row.WaitingFor
}
