package objective

import (
	"maps"
	"time"

	"github.com/lso-exporter/lso-exporter/judge/condition"
	"github.com/lso-exporter/lso-exporter/lag"
)

// leftovers remembers the partitions on which a group has recently had a single unread offset, which is usually
// a transaction marker.
//
// Suppose that a transaction ends at 10:00, and the next one at 10:01. Until a Fetch has seen the first marker,
// the new records have its age. That lasts only until the group's next commit, and so raises no alert, but
// it would add up over a month.
type leftovers map[lag.TopicPartition]leftover

type leftover struct {
	committed lag.OptionalInt[lag.Offset]
	seen      time.Time // the last view in which no record followed it
	mayBeLate bool      // it may be a record that exceeds the objective's age
}

// expire forgets the leftovers that were last seen before a time.
func (l leftovers) expire(before time.Time) {
	maps.DeleteFunc(l, func(_ lag.TopicPartition, left leftover) bool { return left.seen.Before(before) })
}

// withoutLeftover returns a partition's unread records with the age of those that follow a leftover, and
// whether the leftover itself may be late.
func (d decision) withoutLeftover(t *lag.GroupTopicView, row *lag.GroupPartitionView, p *lag.PartitionView, unread condition.Unread) (_ condition.Unread, mayBeLate bool) {
	if !row.HasUnread || d.objective.Age == 0 {
		return unread, false
	}
	key, now := lag.TopicPartition{Topic: t.Topic, Partition: row.Partition}, d.view.Ended
	if unread.Offsets == lag.KnownInt[lag.Count](0) {
		mayBeLate = mayBeOlder(row, d.objective.Age)
		if !p.Below { // otherwise the next records exist already
			d.leftovers[key] = leftover{row.Committed, now, mayBeLate}
		}
		return unread, mayBeLate
	}
	left, found := d.leftovers[key]
	fetchedAsRecord := row.Readable.OrZero() > 0 && row.Empty == 0
	if !found || left.committed != row.Committed || fetchedAsRecord {
		return unread, false
	}
	if age, known := unread.Age.Get(); known {
		unread.Age = lag.KnownInt(min(age, now.Sub(left.seen)))
	}
	return unread, left.mayBeLate
}

// mayBeOlder reports whether a single unread offset may be a record of more than some age. Only a Fetch can
// prove that it is a marker, which needs the Read ACL.
func mayBeOlder(row *lag.GroupPartitionView, age time.Duration) bool {
	if actual, known := row.LSOLagFor.Get(); known {
		return actual > age
	}
	return row.State != lag.StateConsuming && !row.StopsShort
}
