package history

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/lso-exporter/lso-exporter/lag"
)

// Deleting a topic deletes the offsets that groups have committed on it, and then the groups that have no
// members and no other offsets. Once the topic exists again, nothing in Kafka shows that a dead group
// should read it. So the store remembers who read the old topic, until they commit on the new one.

// readerRetention is how long a reader of a deleted topic is awaited. It is the default of alerts.group_seen.
const readerRetention = 24 * time.Hour

// Recreation is a group without members that read a topic until it was deleted and created again.
type Recreation struct {
	Key
	// WaitedBefore is the group's wait on the old topic, and WaitedSince that on the new one.
	WaitedBefore, WaitedSince time.Duration
	// LateAfter is from the group's last lag.Expectation.
	LateAfter time.Duration
}

// awaitedReader is a group on a topic, as of the last view with its committed offsets there.
type awaitedReader struct {
	topic             lag.TopicID
	seen              time.Time
	waited, lateAfter time.Duration

	recreated bool      // a view has shown the topic with another ID, and without those offsets
	since     time.Time // from when the wait goes on; zero while the group has members or nothing to read
}

// recordRecreations follows the readers of all topics, and lists those that a re-created topic is waiting for.
func (s *Store) recordRecreations(view *lag.View) {
	for _, subject := range s.Subjects {
		s.noteReader(subject, view.Ended)
	}
	s.Recreations = nil
	for key, r := range s.awaited {
		subject := s.all[key]
		if subject != nil && subject.TopicView != nil {
			r.since = time.Time{}
			continue // the view has the group on the topic, so it is judged like any other
		}
		log := view.Topic(key.Topic)
		exists := log != nil && log.ID != (lag.TopicID{})
		onlyOffsetsGone := exists && log.ID == r.topic && (subject == nil || len(subject.previous.missing) == 0)
		if onlyOffsetsGone || view.Ended.Sub(r.seen) > readerRetention {
			delete(s.awaited, key)
			continue
		}
		if exists && log.ID != r.topic {
			r.observe(view, view.Group(key.Group), log)
		} else if showsAllGroups(view) {
			r.since = time.Time{}
		}
		if !r.since.IsZero() {
			s.Recreations = append(s.Recreations, Recreation{key, r.waited, view.Ended.Sub(r.since), r.lateAfter})
		}
	}
	slices.SortFunc(s.Recreations, func(a, b Recreation) int {
		return cmp.Or(strings.Compare(a.Group, b.Group), strings.Compare(a.Topic, b.Topic))
	})
}

// noteReader applies a view that has a group on a topic.
func (s *Store) noteReader(h *Subject, now time.Time) {
	t, r := h.TopicView, s.awaited[h.Key]
	// A sweep can read the offsets just before the deletion, and the topic just after it.
	mayBeOldOffsets := r != nil && r.topic != h.Log.ID && t.WorkedFor == 0
	switch {
	case !h.GroupView.Duty.Awaited(), h.GroupView.Ephemeral && !h.GroupView.Empty(), t.Left:
		delete(s.awaited, h.Key)
		return
	case len(t.Partitions) == 0, h.Log.ID == lag.TopicID{}, mayBeOldOffsets:
		return
	case r == nil:
		r = new(awaitedReader)
		s.awaited[h.Key] = r
	}
	*r = awaitedReader{topic: h.Log.ID, seen: now, lateAfter: t.Expectation.LateAfter}
	for i := range t.Partitions {
		r.waited = max(r.waited, t.Partitions[i].IdleFor())
	}
}

// observe applies a view that has the new topic. g is nil if the view lacks the group.
func (r *awaitedReader) observe(view *lag.View, g *lag.GroupView, log *lag.TopicView) {
	r.recreated = true
	deleted := g == nil && showsAllGroups(view) && !view.Coverage.Scoped
	switch {
	case g != nil && g.Members.OrZero() > 0:
		r.since, r.waited = time.Time{}, 0
	case !r.since.IsZero(), !deleted && (g == nil || !g.Empty()):
	case r.waited >= r.lateAfter, slices.ContainsFunc(log.Partitions, hasOffsets):
		r.since = view.Ended
	}
}

func hasOffsets(p lag.PartitionView) bool { return p.HighWatermark.OrZero() > p.LogStart.OrZero() }
