package condition

import (
	"iter"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/lso-exporter/lso-exporter/lag"
)

// A sweep is the evaluation of one view.
type sweep struct {
	*lag.View
	policy   *Policy
	set      *Set
	kind     *Kind // being evaluated
	episodes map[key]*episode
}

// memory is how long state is kept for a subject that the views no longer show. It spans
// an outage of a broker or coordinator.
const memory = 30 * time.Minute

// episode is the memory of a condition. An incomplete view may lack the condition, and
// the next one continues it.
type episode struct {
	id          string
	topic       lag.TopicID
	since, seen time.Time
}

// add records a condition of the current kind. A condition that continues an episode keeps
// its start, and a dormant one of a retired group is dropped. The result is valid until the
// next call.
func (s *sweep) add(c Condition) *Condition {
	if c.Kind = s.kind; c.Dormant && s.set.Retired[c.Group] {
		return &c
	}
	k := key{c.Kind, c.Subject}
	if c.Episode != "" {
		e, since := s.episodes[k], s.Ended.Add(-c.For)
		if e == nil || e.id != c.Episode || e.topic != c.TopicID || since.Before(e.since) {
			e = &episode{id: c.Episode, topic: c.TopicID, since: since}
			s.episodes[k] = e
		}
		e.seen, c.For = s.Ended, s.Ended.Sub(e.since)
	}
	if limit, set := s.policy.Absolute[c.Kind.Setting]; set && c.Kind.Relaxed && c.For > limit {
		c.Excused = false
	}
	s.set.index[k] = len(s.set.All)
	s.set.All = append(s.set.All, c)
	return &s.set.All[len(s.set.All)-1]
}

// partitions yields the partitions whose LSO is below the HWM.
func (s *sweep) partitions() iter.Seq2[Subject, *lag.PartitionView] {
	return func(yield func(Subject, *lag.PartitionView) bool) {
		for i := range s.Topics {
			t := &s.Topics[i]
			for j := range t.Partitions {
				if p := &t.Partitions[j]; p.Below && !yield(OfPartition(t.Name, p.Number), p) {
					return
				}
			}
		}
	}
}

// topic returns a topic of the view, or nil.
func (s *sweep) topic(name string) *lag.TopicView {
	i, found := slices.BinarySearchFunc(s.Topics, name, func(t lag.TopicView, name string) int { return strings.Compare(t.Name, name) })
	if !found {
		return nil
	}
	return &s.Topics[i]
}

// groupTopics yields the topics of every group.
func (s *sweep) groupTopics() iter.Seq2[*lag.GroupView, *lag.GroupTopicView] {
	return func(yield func(*lag.GroupView, *lag.GroupTopicView) bool) {
		for i := range s.Groups {
			g := &s.Groups[i]
			for _, topics := range [][]lag.GroupTopicView{g.Topics, g.UncommittedTopics} {
				for j := range topics {
					if !yield(g, &topics[j]) {
						return
					}
				}
			}
		}
	}
}

// rows returns the partitions of a group's topic that pass a test.
func rows(t *lag.GroupTopicView, test func(*lag.GroupPartitionView) bool) (passed []*lag.GroupPartitionView) {
	for _, list := range [][]lag.GroupPartitionView{t.Partitions, t.Uncommitted} {
		for i := range list {
			if test(&list[i]) {
				passed = append(slices.Grow(passed, len(list)-i), &list[i])
			}
		}
	}
	return passed
}

// inState returns a test for rows.
func inState(state lag.GroupState) func(*lag.GroupPartitionView) bool {
	return func(row *lag.GroupPartitionView) bool { return row.State == state }
}

// ofGroup returns a condition of a group's partitions. Its episode lasts while the first
// of them has the same committed offset.
func ofGroup(g *lag.GroupView, t *lag.GroupTopicView, affected []*lag.GroupPartitionView) Condition {
	return Condition{Subject: Subject{Group: g.Name, Topic: t.Topic}, Episode: episodeOf(affected[0]), Detail: owners(g, affected)}
}

// episodeOf returns a partition and its committed offset, or "" if it has none.
func episodeOf(row *lag.GroupPartitionView) string {
	if committed, known := row.Committed.Get(); known {
		return strconv.Itoa(int(row.Partition)) + "@" + offset(committed)
	}
	return ""
}

// maxNamed limits the partitions and members in a detail.
const maxNamed = 10

// owners names a group's affected partitions and the members that they are assigned to.
func owners(g *lag.GroupView, affected []*lag.GroupPartitionView) string {
	numbers, members := make([]string, 0, maxNamed+1), make([]string, 0, maxNamed+1)
	for i, row := range affected {
		if i <= maxNamed {
			numbers = append(numbers, strconv.Itoa(int(row.Partition)))
		}
		if m := row.Owner; m != nil && len(members) <= maxNamed && (i == 0 || m != affected[i-1].Owner) {
			if member := text(m.ClientID) + " at " + text(strings.TrimPrefix(m.Host, "/")); !slices.Contains(members, member) {
				members = append(members, member)
			}
		}
	}
	detail := ""
	if len(numbers) > 0 {
		detail += " Partitions: " + enumerate(numbers) + "."
	}
	if len(members) > 0 {
		detail += " Assigned to: " + enumerate(members) + "."
	}
	if n, known := g.Members.Get(); known {
		detail += " Members: " + strconv.Itoa(n) + "."
	}
	return strings.TrimSpace(detail)
}

func enumerate(items []string) string {
	if len(items) > maxNamed {
		return strings.Join(items[:maxNamed], ", ") + " and more"
	}
	return strings.Join(items, ", ")
}

func offset(o lag.Offset) string { return strconv.FormatInt(int64(o), 10) }

// value returns a value that may be unknown, or its zero value.
func value[T any](o lag.Optional[T]) T {
	v, _ := o.Get()
	return v
}
