package condition

import (
	"iter"
	"strconv"
	"strings"
	"time"

	"github.com/lso-exporter/lso-exporter/judge/delay"
	"github.com/lso-exporter/lso-exporter/judge/history"
	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/lag/identity"
)

// An evaluation finds the conditions of one view.
type evaluation struct {
	*lag.View
	policy   *Policy
	history  *history.Store
	aborts   *recentAborts
	set      *Set
	previous *Set  // nil for the first view
	kind     *Kind // being evaluated
	episodes map[key]*episode
	topics   *producerTopics

	notCommitting identity.Index[string]  // the applications for which NotCommitting holds
	aborting      identity.Index[string]  // the applications with RepeatedAborts, even if NotCommitting is excused
	failing       identity.Index[*series] // every series of aborts, by application
	lasting       map[Subject][]*series   // those that suffice for a page

	objective struct { // the last result of objectiveOf
		group string
		Objective
	}
}

// memory is how long state is kept for a subject that the views no longer show. It spans
// an outage of a broker or coordinator.
const memory = 30 * time.Minute

// episode is the memory of a condition. An incomplete view may lack the condition, and the next view
// continues the episode.
type episode struct {
	id          string
	topic       lag.TopicID
	since, seen time.Time
}

// add records a condition of the current kind. A condition that continues an episode keeps
// its start. The result is valid until the next call.
func (s *evaluation) add(c Condition) *Condition {
	c.Kind = s.kind
	k := key{c.Kind, c.Subject}
	if c.Episode != "" {
		e, since := s.episodes[k], s.Ended.Add(-c.For)
		sameEpisode := e != nil && e.id == c.Episode && e.topic == c.TopicID
		if !sameEpisode || since.Before(e.since) {
			e = &episode{id: c.Episode, topic: c.TopicID, since: since}
			s.episodes[k] = e
		}
		e.seen, c.For = s.Ended, s.Ended.Sub(e.since)
	}
	if s.policy.exceedsOwn(c.For, c.Kind.Setting) && s.thresholdOf(&c).Reason == delay.Lowered {
		c.Excused = false
	}
	return s.put(c)
}

// addTimed records a condition whose duration is the time since it was first found. A condition that a
// few views lack continues.
func (s *evaluation) addTimed(c Condition) {
	c.For = s.seenFor(key{s.kind, c.Subject}, c.Episode)
	s.put(c)
}

// seenFor records that this view has an episode, and returns the time since the first such view.
func (s *evaluation) seenFor(k key, id string) time.Duration {
	e := s.episodes[k]
	sameEpisode := e != nil && e.id == id
	if !sameEpisode || s.Ended.Sub(e.seen) > max(longestGap, missedSweeps*s.Period) {
		e = &episode{id: id, since: s.Ended}
		s.episodes[k] = e
	}
	e.seen = s.Ended
	return s.Ended.Sub(e.since)
}

// longestGap is how long a condition may be missing and still continue. It spans a few failed
// requests and their backoff.
const longestGap = 2 * time.Minute

// missedSweeps replaces longestGap if sweeps are slow. It is the gap that package lag counts as observed.
const missedSweeps = 3

// put records a condition with the duration that it has. A dormant condition of a retired group is
// dropped. The result is valid until the next call.
func (s *evaluation) put(c Condition) *Condition {
	c.Kind = s.kind
	s.addCommonDelays(&c)
	if c.Kind.Level == Application {
		c.Detail = strings.TrimSpace(c.Detail + " " + c.describeTopics())
	}
	if c.Dormant() && s.set.Retired[c.Group] {
		return new(c) // a copy, so that no other condition is allocated
	}
	s.set.index[key{c.Kind, c.Subject}] = len(s.set.All)
	s.set.All = append(s.set.All, c)
	return &s.set.All[len(s.set.All)-1]
}

// partitionsBelowHWM yields the partitions whose LSO is below the HWM.
func (s *evaluation) partitionsBelowHWM() iter.Seq2[Subject, *lag.PartitionView] {
	return func(yield func(Subject, *lag.PartitionView) bool) {
		for t, p := range s.AllPartitions {
			if p.Below && !yield(OfPartition(t.Name, p.Number), p) {
				return
			}
		}
	}
}

func offset(o lag.Offset) string { return strconv.FormatInt(int64(o), 10) }
