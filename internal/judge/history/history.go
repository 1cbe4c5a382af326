// Package history keeps one bounded history for each group on each topic. It holds observations
// only: packages forecast and condition are functions of it, with no state of their own.
//
// A subject's history begins anew if its topic is re-created, and a partition's if it leaves
// the scope. The package is pure: it has no clock, goroutine or I/O.
package history

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/lso-exporter/lso-exporter/lag"
)

const (
	// memory is how long a subject that the views no longer show is kept. It spans the outage
	// of a coordinator.
	memory = time.Hour
	// maxSkips limits Subject.Skips.
	maxSkips = 200
)

// Key names a group on a topic.
type Key struct {
	Group string `json:"group"`
	Topic string `json:"topic"`
}

// Subject is the history of a group on a topic. It is valid until the next view.
type Subject struct {
	Key
	// GroupView, TopicView and Log are the subject and its topic in the last view that had it.
	GroupView *lag.GroupView
	TopicView *lag.GroupTopicView
	Log       *lag.TopicView

	// Readings are its progress since it fell behind, oldest first. The last one is the present.
	Readings []Reading
	// Skips holds the most recent skips, oldest first. It is only appended to. Deleted and Reset
	// count the offsets of all.
	Skips          []Skip
	Deleted, Reset lag.Count
	// Recreated means that the topic ID changed during this history.
	Recreated bool

	id        lag.TopicID
	seen      time.Time
	running   bool       // GroupView.Seen, which outlasts the view
	positions []position // by partition number
}

// Store holds the histories of one cluster. The zero value is ready. It is not safe for
// concurrent use.
type Store struct {
	// Subjects are those of the last view, in its order, and Skips those that it revealed.
	Subjects []*Subject
	Skips    []Skip
	// Removals holds the committed offsets that disappeared within the last hour, oldest first.
	Removals []Removal

	first   time.Time
	cluster string
	all     map[Key]*Subject
}

// Observe records the next view. stillAfter is the wait that counts as a stop.
func (s *Store) Observe(view *lag.View, stillAfter time.Duration) {
	cluster, known := view.Cluster.Get()
	if s.all == nil || known && cluster.ID != s.cluster {
		*s = Store{first: view.Ended, cluster: cluster.ID, all: make(map[Key]*Subject)}
	}
	for _, subject := range s.Subjects {
		subject.GroupView, subject.TopicView, subject.Log = nil, nil, nil // lets the old view go
	}
	s.Subjects, s.Skips = s.Subjects[:0], nil
	now := max(1, Seconds(view.Ended.Sub(s.first)/time.Second)+1)
	for i := range view.Groups {
		g := &view.Groups[i]
		for t := range g.AllTopics {
			subject := s.subject(view, g, t)
			skips := subject.recordPositions(view, now)
			subject.recordReading(now, stillAfter, len(skips) > 0)
			s.Subjects, s.Skips = append(s.Subjects, subject), append(s.Skips, skips...)
		}
	}
	s.recordRemovals(view, now)
	maps.DeleteFunc(s.all, func(_ Key, subject *Subject) bool { return view.Ended.Sub(subject.seen) > memory })
}

// subject returns the history of a group on a topic. A re-created topic keeps only the counters.
func (s *Store) subject(view *lag.View, g *lag.GroupView, t *lag.GroupTopicView) *Subject {
	key, log := Key{g.Name, t.Topic}, cmp.Or(Topic(view, t.Topic), &lag.TopicView{Name: t.Topic, Unreadable: true})
	subject := s.all[key]
	if subject == nil {
		subject = &Subject{Key: key}
		s.all[key] = subject
	}
	if log.ID != (lag.TopicID{}) && log.ID != subject.id {
		*subject = Subject{Key: key, Deleted: subject.Deleted, Reset: subject.Reset, Recreated: subject.id != lag.TopicID{}, id: log.ID}
	}
	subject.GroupView, subject.TopicView, subject.Log = g, t, log
	subject.seen, subject.running = view.Ended, g.Seen && !t.Left && g.Type != lag.ShareGroup
	return subject
}

// Topic returns a topic of a view, or nil.
func Topic(view *lag.View, name string) *lag.TopicView {
	i, found := slices.BinarySearchFunc(view.Topics, name, func(t lag.TopicView, name string) int { return strings.Compare(t.Name, name) })
	if !found {
		return nil
	}
	return &view.Topics[i]
}

// Partition returns a partition of the subject's topic, or nil.
func (s *Subject) Partition(number int32) *lag.PartitionView {
	all := s.Log.Partitions
	if i := int(number); i >= 0 && i < len(all) && all[i].Number == number {
		return &all[i]
	}
	i, found := slices.BinarySearchFunc(all, number, func(p lag.PartitionView, n int32) int { return cmp.Compare(p.Number, n) })
	if !found {
		return nil
	}
	return &all[i]
}

// UsualTransaction returns the longest usual transaction duration on the topic, or 0.
func (s *Subject) UsualTransaction() (longest time.Duration) {
	for i := range s.Log.Partitions {
		longest = max(longest, value(s.Log.Partitions[i].UsualTransaction))
	}
	return longest
}

// value returns a value that may be unknown, or its zero value.
func value[T any](o lag.Optional[T]) T {
	v, _ := o.Get()
	return v
}
