package history

import (
	"maps"
	"slices"
	"time"

	"github.com/lso-exporter/lso-exporter/judge/denial"
	"github.com/lso-exporter/lso-exporter/lag"
)

// subjectRetention is how long a subject that the views no longer show is kept. It spans the outage of a
// coordinator.
const subjectRetention = time.Hour

// Store holds the histories of one cluster. The zero value is ready. It is not safe for
// concurrent use.
type Store struct {
	// Subjects are the subjects of the last view, in that view's order. Skips are the skips that the view
	// revealed.
	Subjects []*Subject
	Skips    []Skip
	// Removals holds the committed offsets that disappeared within the last hour, oldest first.
	Removals []Removal
	// Recreations are the groups that have not returned to a re-created topic, by group and topic.
	Recreations []Recreation

	first   time.Time
	cluster string
	all     map[Key]*Subject
	awaited map[Key]*awaitedReader
	denied  bool // the previous view lacked an ACL that can hide a removal
}

// Observe records the next view. stillAfter is the wait that counts as a stop.
func (s *Store) Observe(view *lag.View, stillAfter time.Duration) {
	cluster, known := view.Cluster.Get()
	otherCluster := known && cluster.ID != s.cluster
	if s.all == nil || otherCluster {
		*s = Store{first: view.Ended, cluster: cluster.ID, all: make(map[Key]*Subject), awaited: make(map[Key]*awaitedReader)}
	}
	for _, subject := range s.Subjects {
		subject.GroupView, subject.TopicView, subject.Log = nil, nil, nil // lets the old view go
	}
	s.Subjects, s.Skips = s.Subjects[:0], nil
	now := max(1, Seconds(view.Ended.Sub(s.first)/time.Second)+1)
	logs := logsOf(view)
	for i := range view.Groups {
		g := &view.Groups[i]
		for t := range g.AllTopics {
			if t.Readership == lag.ReadershipRelieved {
				s.relieve(Key{g.Name, t.Topic})
				continue
			}
			subject := s.subject(g, t, logs[t.Topic])
			subject.now = now
			skips := subject.recordSkips(view)
			subject.recordDeletion(view)
			subject.recordReading(len(skips) > 0)
			subject.states = 0
			for row := range t.AllPartitions {
				subject.states |= setOf(row.State)
				subject.recordStop(row, stillAfter)
			}
			subject.previous.replace(t.Partitions, view.Ended)
			s.Subjects = append(s.Subjects, subject)
			s.Skips = append(s.Skips, skips...)
		}
	}
	for _, subject := range s.all {
		if subject.TopicView == nil {
			subject.previous.replace(nil, view.Ended)
		}
	}
	s.recordRemovals(view)
	s.recordRecreations(view)
	s.denied = slices.ContainsFunc(view.Missed, denial.MayHideGroups)
	maps.DeleteFunc(s.all, func(_ Key, subject *Subject) bool { return (now - subject.now).Duration() > subjectRetention })
}

// relieve forgets a group on a topic while it is another group's turn there. Without a subject, it has no conditions.
// What happens to its offsets meanwhile is no skip, move or removal: a switch back often begins with a reset.
func (s *Store) relieve(key Key) {
	delete(s.all, key)
	delete(s.awaited, key)
}

// subject returns the history of a group on a topic. A re-created topic keeps only the counters.
func (s *Store) subject(g *lag.GroupView, t *lag.GroupTopicView, topic topicLog) *Subject {
	key, log := Key{g.Name, t.Topic}, topic.view
	if log == nil {
		log = &lag.TopicView{Name: t.Topic, Unreadable: true}
	}
	subject := s.all[key]
	if subject == nil {
		subject = &Subject{Key: key}
		s.all[key] = subject
	}
	if log.ID != (lag.TopicID{}) && log.ID != subject.id {
		*subject = Subject{Key: key, Deleted: subject.Deleted, Reset: subject.Reset, Moved: subject.Moved, Recreated: subject.id != lag.TopicID{}, id: log.ID}
	}
	subject.GroupView, subject.TopicView, subject.Log = g, t, log
	subject.UsualTransaction = topic.usualTransaction(subject.UsualTransaction)
	moreThanTest := g.Duty >= lag.DutyLikely || g.Duty == lag.DutyLapsed
	lostItsMember := t.Left || t.Readership == lag.ReadershipStuck
	subject.running = moreThanTest && !lostItsMember && g.Type != lag.ShareGroup
	return subject
}
