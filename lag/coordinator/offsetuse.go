package coordinator

import (
	"maps"
	"slices"
	"time"

	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/lag/outage"
)

// offsetTracker remembers which transactional IDs have input offsets in their transactions.
type offsetTracker struct {
	seen map[string]time.Time // when each ID last showed its use
	uses map[string]lag.OffsetUse
	// shared means that a view has uses, which must be copied before a change. Most sweeps change nothing.
	shared bool
}

// observe fills in the view's OffsetUses.
func (m *offsetTracker) observe(view *lag.View, s *lag.Sample) {
	m.expire(view.Ended)
	for i := range s.TransactionRecords {
		if r := &s.TransactionRecords[i]; r.CommitsOffsets {
			m.note(r.ID, lag.OffsetsCommitted, view.Ended)
		}
	}
	if s.Transactions != nil {
		for i := range s.Transactions.Found {
			if t := &s.Transactions.Found[i]; slices.ContainsFunc(t.Topics, storesOffsets) {
				m.note(t.ID, lag.OffsetsSent, view.Ended)
			}
		}
	}
	view.OffsetUses, m.shared = m.uses, true
}

func storesOffsets(t lag.TopicPartitions) bool { return t.Topic == outage.OffsetsTopic }

func (m *offsetTracker) note(id string, use lag.OffsetUse, now time.Time) {
	known := m.uses[id]
	if known == lag.NoOffsetsSeen && len(m.seen) >= lag.MaxOffsetUses {
		return
	}
	m.seen[id] = now
	if use > known {
		m.ownUses()[id] = use
	}
}

// expire drops the old IDs. At the limit it drops the older half, so an ID that is in use outlasts those that
// are used once.
func (m *offsetTracker) expire(now time.Time) {
	until := now.Add(-lag.OffsetUseLasts)
	if len(m.seen) >= lag.MaxOffsetUses {
		times := slices.SortedFunc(maps.Values(m.seen), time.Time.Compare)
		until = lag.Later(until, times[len(times)/2])
	}
	for id, seen := range m.seen {
		if !seen.After(until) {
			delete(m.seen, id)
			delete(m.ownUses(), id)
		}
	}
}

func (m *offsetTracker) ownUses() map[string]lag.OffsetUse {
	if m.shared {
		m.uses, m.shared = maps.Clone(m.uses), false
	}
	return m.uses
}
