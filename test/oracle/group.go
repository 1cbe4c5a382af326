package oracle

import (
	"cmp"
	"slices"
	"sort"
)

// commitKey identifies a group's committed offset on one partition.
type commitKey struct {
	group string
	partitionKey
}

// commitEvent sets or removes a committed offset. A transactional commit takes effect only
// with the transaction's marker.
type commitEvent struct {
	written window
	effect  window
	value   int64
	none    bool // the commit is removed
	maybe   bool // the event may never have been written
	txn     *transaction
}

// commitLog is the history of one committed offset, in the order of writing.
type commitLog struct {
	events     []commitEvent
	superseded []moment // when a later record took effect for certain (rule H6)
	latest     []moment // latest[i] is the maximum of superseded[:i+1], which lets a search stop early
	first      moment   // when the first commit had certainly taken effect
}

func (c *commitLog) settle() {
	c.first = never
	for i := range c.events {
		ev := &c.events[i]
		if t := ev.txn; t != nil {
			ev.effect = t.end
			if !t.ended || (t.responded && !t.committed) {
				ev.effect = window{never, never}
			}
			if !t.responded {
				ev.effect.late = never // the transaction may have been aborted
			}
		}
		if ev.maybe {
			ev.effect.late = never
		}
		if !ev.none {
			c.first = min(c.first, ev.effect.late)
		}
	}
	slices.SortStableFunc(c.events, func(a, b commitEvent) int { return cmp.Compare(a.written.early, b.written.early) })
	n := len(c.events)
	soonest := make([]moment, n+1)
	soonest[n] = never
	for i := n - 1; i >= 0; i-- {
		soonest[i] = min(soonest[i+1], c.events[i].effect.late)
	}
	latest := always
	for _, ev := range c.events {
		behind := sort.Search(n, func(j int) bool { return c.events[j].written.early > ev.written.late })
		c.superseded = append(c.superseded, soonest[behind])
		latest = max(latest, soonest[behind])
		c.latest = append(c.latest, latest)
	}
}

// values returns the possible committed offsets within [s, e]. none reports whether the
// group may have had no committed offset.
func (c *commitLog) values(s, e moment) (values []int64, none bool) {
	if c == nil {
		return nil, true
	}
	begun := sort.Search(len(c.events), func(i int) bool { return c.events[i].written.early > e })
	for i := begun - 1; i >= 0 && c.latest[i] >= s; i-- {
		ev := c.events[i]
		if ev.effect.early > e || c.superseded[i] < s {
			continue
		}
		if ev.none {
			none = true
			continue
		}
		if !slices.Contains(values, ev.value) {
			values = append(values, ev.value)
		}
	}
	slices.Sort(values)
	return values, none || c.first >= s
}

// member is one membership in a group, from joining to leaving.
type member struct {
	joined, left window
	topics       []string
}

// group is one consumer group.
type group struct {
	name          string
	created       window // the act that created the group
	deleted       []window
	recreated     []window // the act that re-created the group after each deletion
	members       map[string][]member
	observations  []Act
	leaderHistory []possibleLeaders
}

func (g *group) learn(a Act) {
	switch a.Kind {
	case MakeGroup:
		g.made(a.window())
	case JoinGroup:
		memberships := g.members[a.Member]
		if n := len(memberships); n > 0 && memberships[n-1].left.early == never {
			memberships[n-1].topics = append(memberships[n-1].topics, a.Topics...)
			memberships[n-1].joined.late = min(memberships[n-1].joined.late, momentOf(a.Answered))
		} else {
			g.members[a.Member] = append(memberships, member{joined: a.window(), left: window{never, never}, topics: a.Topics})
		}
		g.made(a.window())
	case LeaveGroup:
		if memberships := g.members[a.Member]; len(memberships) > 0 {
			memberships[len(memberships)-1].left = a.window()
		}
	case CommitOffset:
		w := a.window()
		if a.Maybe {
			w.late = never
		}
		g.made(w)
	case DeleteGroup:
		g.deleted = append(g.deleted, a.window())
	case Coordinator:
		g.observations = append(g.observations, a)
	}
}

func (g *group) made(w window) {
	switch {
	case g.created.early == never:
		g.created = w
	case len(g.deleted) == 0:
		g.created.late = min(g.created.late, w.late)
	}
	if len(g.recreated) < len(g.deleted) {
		g.recreated = append(g.recreated, w)
	}
}

// exists reports whether the group may, and whether it must, exist within [s, e].
func (g *group) exists(s, e moment) (may, must bool) {
	if g == nil || g.created.early > e {
		return false, false
	}
	may, must = true, g.created.late < s
	for i, d := range g.deleted {
		back := window{never, never}
		if i < len(g.recreated) {
			back = g.recreated[i]
		}
		if d.late < s && back.early > e {
			may = false
		}
		if d.early <= e && back.late >= s {
			must = false
		}
	}
	return may, must
}

// count bounds the number of members within [s, e].
func (g *group) count(s, e moment) (least, most int) {
	for _, memberships := range g.members {
		for _, m := range memberships {
			if m.joined.late < s && m.left.early > e {
				least++
			}
			if m.joined.early <= e && m.left.late >= s {
				most++
			}
		}
	}
	return least, most
}

// anyTopic stands in JoinGroup's Topics for topics that are not known by name.
const anyTopic = "*"

// subscribed reports whether a member of [s, e] may have partitions of the topic.
func (g *group) subscribed(topic string, s, e moment) (may bool) {
	for _, memberships := range g.members {
		for _, m := range memberships {
			if m.joined.early <= e && m.left.late >= s && (slices.Contains(m.topics, topic) || slices.Contains(m.topics, anyTopic)) {
				may = true
			}
		}
	}
	return may
}
