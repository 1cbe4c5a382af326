package guess

import (
	"time"

	"github.com/lso-exporter/lso-exporter/lag"
)

// commitStyle is which offset a group commits after it has processed a record.
type commitStyle uint8

const (
	styleUnknown commitStyle = iota
	// styleLastRecord: the offset of that record. This is a guess, which excuses one unread record.
	styleLastRecord
	// styleNextOffset: a member has committed a partition's end. This is final.
	// A client that commits its last record's offset can do that once, as in a rebalance. It then pages whenever its
	// topic is quiet, unless Policy.CommitsLastRecord names it.
	styleNextOffset
)

// place is where a committed offset was seen in its log. It stays atLogEnd when more records arrive.
type place uint8

const (
	withinLog place = iota
	atLogEnd
	outsideLog
)

// Offset is what one committed offset shows about the group's commitStyle.
type Offset struct {
	place        place
	progressed   bool // the offset's last change was the work of a member
	oneLeft      bool // the group is stopped with exactly one record to read
	oneLeftAgain bool // oneLeft held before an earlier commit, and the group has not caught up since
}

// Commit applies a change of the offset. byMember means that it has advanced in a group with members, and
// hadMembers that the previous sweep saw members too.
//
// A member has made progress if it has reached the offset by reading, and not by a reset. But any commit of
// the member's position looks like reading, for example during a rebalance or after seekToEnd.
func (m *Offset) Commit(byMember, hadMembers bool) {
	switch m.place {
	case outsideLog:
		m.progressed = false // auto.offset.reset has chosen the new offset
	case atLogEnd:
		m.progressed = byMember // a worker that scales up from zero was at the end before
	default:
		m.progressed = byMember && hadMembers // a tool can reset an empty group just before its members return
	}
	m.place, m.oneLeft, m.oneLeftAgain = withinLog, false, m.oneLeftAgain || m.oneLeft
}

// CaughtUp applies a sweep in which the group has nothing to commit.
func (m *Offset) CaughtUp() { m.oneLeftAgain = false }

// Shift applies a move of the group's position that is no commit.
func (m *Offset) Shift() { m.oneLeft = false }

// CommitsLastRecord reports whether the group seems to commit the offset of its last record.
func (m *Group) CommitsLastRecord() bool { return m.style == styleLastRecord }

// LearnLastRecord recognizes such a group from a finished row, whose records have waited for some time. One
// unread record may be a record that fails. But a member that goes on when more records arrive, and again
// stays exactly one behind, has processed that record.
func (g *Guesser) LearnLastRecord(row *lag.GroupPartitionView, p *lag.PartitionView, m *Offset, waited time.Duration) {
	oneRecordWaits := row.Readable == lag.KnownInt(lag.Count(1)) && waited >= g.settings.StillAfter
	// Retention or compaction can also leave one record, but that is a later one.
	atCommittedOffset := row.Committed.OrZero() >= p.LogStart.OrZero() && row.Empty == 0
	if oneRecordWaits && atCommittedOffset && g.result.Members.OrZero() > 0 {
		m.oneLeft = true
	}
	hasConsumed := row.Committed.OrZero() > p.LogStart.OrZero()
	caughtUpWithoutSkip := !g.result.CommitsLastRecord && !row.HasUnread
	if hasConsumed && caughtUpWithoutSkip {
		g.tracked.nextOffset = true
	}
	switch committed := row.Committed.OrZero(); {
	case committed < p.LogStart.OrZero(), committed > p.HighWatermark.OrZero():
		m.place = outsideLog
	case committed > 0 && committed == p.HighWatermark.OrZero(), hasConsumed && caughtUpWithoutSkip:
		m.place = atLogEnd
	}
	switch style := &g.tracked.style; {
	case *style == styleNextOffset:
	case m.place == atLogEnd && m.progressed:
		*style = styleNextOffset
	case row.Committed.OrZero() > 0 && row.Committed.OrZero() >= p.HighWatermark.OrZero():
		*style = styleUnknown // it was reset, or its client was fixed
	case m.oneLeft && m.oneLeftAgain:
		*style = styleLastRecord
	}
}
