package objective

import (
	"maps"
	"time"

	"github.com/lso-exporter/lso-exporter/judge/condition"
	"github.com/lso-exporter/lso-exporter/lag"
)

// shares remembers up to when a share group has acknowledged every record of a partition.
//
// Suppose that the members acknowledge four records of five at once, and the fifth after an hour. The lag is
// small, so the group's position is close to the end of the log, and the record there is young. Only the start
// offset shows that an old record may be left. Kafka's start offset trails the last acknowledgement, so it
// cannot prove that the group is behind.
type shares map[lag.TopicPartition]share

type share struct {
	// complete is the last time whose readable records are all known to be acknowledged, or zero.
	complete time.Time
	// ends are the later ends of the readable records, oldest first.
	ends []end
	seen time.Time
}

// An end is the offset below which records were readable at some time.
type end struct {
	offset lag.Offset
	at     time.Time
}

// endsPerAge limits the ends of a share. A record can seem older by that part of the objective's age.
const endsPerAge = 16

// expire forgets the partitions that were last seen before a time.
func (s shares) expire(before time.Time) {
	maps.DeleteFunc(s, func(_ lag.TopicPartition, old share) bool { return old.seen.Before(before) })
}

// after returns the share after a view, in which every record below an offset is acknowledged. It keeps the
// ends for some age.
func (s share) after(now end, acknowledged lag.Offset, age time.Duration) share {
	if acknowledged >= now.offset {
		return share{complete: now.at, seen: now.at}
	}
	for ; len(s.ends) > 0; s.ends = s.ends[1:] {
		if oldest := s.ends[0]; oldest.offset <= acknowledged {
			s.complete = oldest.at
		} else if now.at.Sub(oldest.at) <= age {
			break
		}
	}
	if n := len(s.ends); n == 0 || now.at.Sub(s.ends[n-1].at) >= age/endsPerAge {
		s.ends = append(s.ends, now)
	}
	s.seen = now.at
	return s
}

// belowPosition returns the backlog that a share group may have in addition to its unread records.
func (d decision) belowPosition(t *lag.GroupTopicView, row *lag.GroupPartitionView, p *lag.PartitionView, unread condition.Unread) backlog {
	now := end{p.LastStable.OrZero(), d.view.Ended}
	if d.readsUncommitted(t) {
		now.offset = p.HighWatermark.OrZero()
	}
	if !row.Committed.IsKnown() || !p.LastStable.IsKnown() || !p.HighWatermark.IsKnown() {
		return backlog{} // the partition is unknown anyway
	}
	acknowledged, possible := d.group.UnacknowledgedFrom(t, row, p)
	if !possible {
		acknowledged = row.Committed.OrZero()
	}
	key := lag.TopicPartition{Topic: t.Topic, Partition: p.Number}
	d.shares[key] = d.shares[key].after(now, acknowledged, d.objective.Age)
	if !possible {
		return backlog{}
	}
	return backlog{max(0, row.LSOLag.OrZero()-unread.Offsets.OrZero()), now.at.Sub(d.shares[key].complete)}
}
