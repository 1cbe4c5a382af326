package tracker

import (
	"time"

	"github.com/lso-exporter/lso-exporter/lag"
)

// unread is a group's position below the high watermark of a sample.
type unread struct {
	topic     *lag.Topic
	partition *lag.Partition
	commit    *commitTracker    // before the sample; nil if the committed offset is new
	view      lag.PartitionView // the partition's offsets only

	committed, position lag.Offset
	readership          lag.Readership
	readUncommitted     bool
	live                bool       // the group has members or was recently active
	limits              lag.Limits // for an early Fetch
}

// locate sets the offsets and reports whether they are known and something is unread.
func (u *unread) locate(p *lag.Partition, committed lag.Offset) bool {
	if p == nil || !u.view.SetOffsets(p) || !u.view.ReadableRangeKnown() {
		return false
	}
	u.partition, u.committed, u.position = p, committed, max(committed, u.view.LogStart.OrZero())
	return u.position < u.view.HighWatermark.OrZero()
}

// A topicReader is a group's committed offsets on one topic of a sample, with the state before that
// sample.
type topicReader struct {
	commits []lag.Commit
	before  *topicCommitsTracker // nil if the group is new there
	shift   lag.Offset           // see Tracker.positionShift
	pending lag.Offset           // the part of shift that is not applied to before yet
	limits  lag.Limits           // see Policy.FetchEarly

	live, readUncommitted bool
}

// readers returns the groups that read each topic, as far as they pass a test.
func (t *Tracker) readers(s *lag.Sample, test func(topic string, r topicReader) bool) map[string][]topicReader {
	readers := make(map[string][]topicReader)
	for i := range s.Groups {
		g, _ := t.positions(&s.Groups[i], s)
		if !g.CommitsRead {
			continue
		}
		tracked := t.groups[g.Name]
		r := topicReader{shift: t.positionShift(g.Name), live: t.live(g, s.Ended), readUncommitted: t.readsUncommitted(g)}
		r.limits = t.settings.Policy.FetchEarly(g.Name)
		if tracked != nil {
			r.pending = r.shift - tracked.shift
		}
		for _, c := range g.Commits {
			r.commits = c.Partitions
			r.before = tracked.commitsOn(c.Topic)
			if test(c.Topic, r) {
				readers[c.Topic] = append(readers[c.Topic], r)
			}
		}
	}
	return readers
}

// eachUnread calls f for each committed offset of some readers below the high watermark, starting with
// the live groups. f must not keep its argument.
//
// It visits one topic after the other. The groups of a topic share the state of its partitions,
// and loading that from memory is most of the cost.
func (t *Tracker) eachUnread(s *lag.Sample, readers map[string][]topicReader, f func(*unread)) {
	for _, live := range []bool{true, false} {
		u := &unread{live: live}
		for i := range s.Topics {
			for _, r := range readers[s.Topics[i].Name] {
				if r.live == live {
					t.eachUnreadOn(s, &s.Topics[i], r, u, f)
				}
			}
		}
	}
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
	return now.Sub(m.active) < t.settings.Policy.GroupSeen
}

// eachUnreadOn is eachUnread for one group on one topic.
func (t *Tracker) eachUnreadOn(s *lag.Sample, topic *lag.Topic, r topicReader, u *unread, f func(*unread)) {
	before := &topicCommitsTracker{}
	if r.before != nil && !lag.Recreated(r.before.id, topic.ID) {
		before = r.before
	}
	readUncommitted := r.readUncommitted || s.Ended.Sub(before.uncommitted) < readUncommittedRetention
	var limits lag.Limits
	if !t.records.DeniesRead(topic) {
		limits = r.earlyLimits(topic)
	}
	for _, c := range r.commits {
		if committed, known := c.Offset.Get(); known && u.locate(topic.Partition(c.Partition), committed+r.shift) {
			u.topic, u.commit = topic, before.commit(c.Partition)
			if u.commit != nil && r.pending != 0 {
				u.commit = new(*u.commit)
				u.commit.shiftBy(r.pending)
			}
			u.readership, u.limits = before.readership, limits
			u.readUncommitted = readUncommitted || committed > u.view.LastStable.OrZero()
			f(u)
		}
	}
}
