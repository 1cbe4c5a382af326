package groups

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/lso-exporter/lso-exporter/lag"
)

// A Scope limits a reader to the partitions of some members.
type Scope struct {
	// Rules recognize the scope's members. In each group, only the first rule that
	// accepts any member applies, so that a vague rule does not widen an exact one. A rule
	// with the reach AllDynamic always applies.
	Rules []Rule
	// Named means that the filter names the application's groups. A group without a
	// recognized member is then read in full.
	Named bool
	// Patient means that finding no group is normal, so listings may be postponed.
	Patient bool
}

// optional reports whether the application may have no group, nor the ACL to describe one.
func (s *Scope) optional() bool { return s != nil && s.Patient && !s.Named }

// A Rule is one way to recognize members.
type Rule struct {
	// By completes "recognized by".
	By      string
	Accepts func(group string, m lag.Member) bool
	Reach   Reach
}

// Reach is what follows when a rule accepts a member.
type Reach int

const (
	// OneMember means that the member is the scope's.
	OneMember Reach = iota
	// AllDynamic adds that the rule accepts every dynamic member of the scope, in any group.
	AllDynamic
	// OnlyGroup means that the group is probably the scope's, but any member may be its own.
	OnlyGroup
)

// A claim is the scope's part of one group. The zero value claims nothing.
type claim struct {
	whole  bool                  // every partition of the group
	by     string                // the rule that last recognized a member
	member bool                  // it recognizes one now
	owned  []lag.TopicPartitions // unless whole
	topics []string              // assigned to any member, unless whole
	search search
	// adopted means that owned has all the group's partitions of the topics without a member.
	adopted bool
}

func (c claim) empty() bool { return !c.whole && len(c.owned) == 0 && c.search == noSearch }

// applyScope determines the scope's part of each group.
func (s *session) applyScope(scope *Scope) {
	if scope == nil {
		return
	}
	for name, e := range s.entries {
		e.claim = scope.claim(&e.Group, s.known[name].claim)
		e.outside = e.claim.empty()
		if e.claim.whole {
			for i := range e.MemberList {
				e.MemberList[i].OutOfScope = false
			}
		}
	}
}

// dropForeign releases the named groups that only others consume. That is certain for a group
// of dynamic members while an AllDynamic rule recognizes a member in another group.
func (s *Scope) dropForeign(groups map[string]*entry) {
	certain := false
	for _, e := range groups {
		certain = certain || e.claim.member && slices.ContainsFunc(s.Rules, func(r Rule) bool { return r.Reach == AllDynamic && r.By == e.claim.by })
	}
	static := func(m lag.Member) bool { return m.InstanceID != "" }
	for _, e := range groups {
		if certain && e.claim.whole && !e.claim.member && len(e.MemberList) > 0 && !slices.ContainsFunc(e.MemberList, static) {
			e.claim, e.outside = claim{topics: topicsOf(&e.Group)}, true
		}
	}
}

// claim gives every partition of a recognized member one owner at any time. The
// previous claim stays while the assignment is unknown. After the members of a group
// that is not named have left, it stays until others take over, so that a consumer that
// was expelled can still be reported as stopped.
func (s *Scope) claim(g *lag.Group, previous claim) claim {
	by := s.recognize(g)
	assignment, known := g.Assignment.Get()
	unrecognized := by == "" && g.Members.IsKnown()
	switch {
	case s.Named && (unrecognized || !known && previous.by == ""):
		return claim{whole: true, member: by != ""}
	case !known:
		previous.member = by != "" || previous.member && !unrecognized
		return previous
	case by == "":
		return claim{by: previous.by, owned: unassigned(previous.owned, assignment)}
	}
	c := claim{by: by, member: true}
	for _, t := range assignment {
		var partitions []int32
		for _, p := range t.Partitions {
			// A partition in transit belongs to its next owner.
			if !g.MemberList[max(p.Member, inTransit(p.Member))].OutOfScope {
				partitions = append(partitions, p.Partition)
			}
		}
		c.topics = append(c.topics, t.Topic)
		if len(partitions) > 0 {
			c.owned = append(c.owned, lag.TopicPartitions{Topic: t.Topic, Partitions: partitions})
		}
	}
	if g.Type != lag.ShareGroup {
		c.followUnassigned(previous, s.Named)
	}
	return c
}

// recognize marks the members that are not the scope's. It returns the rule that
// recognized the others, or "" if there are none.
func (s *Scope) recognize(g *lag.Group) (by string) {
	for i := range g.MemberList {
		g.MemberList[i].OutOfScope = true
	}
	for _, rule := range s.Rules {
		accepts := func(m lag.Member) bool { return rule.Accepts(g.Name, m) }
		if by != "" && rule.Reach != AllDynamic || !slices.ContainsFunc(g.MemberList, accepts) {
			continue
		}
		by = cmp.Or(by, rule.By)
		for i, m := range g.MemberList {
			switch {
			case rule.Reach == OnlyGroup:
				g.MemberList[i].OutOfScope = false
			case accepts(m):
				g.MemberList[i].OutOfScope = false
				g.MemberList[i].Recognized = true
			}
		}
	}
	return by
}

// unassigned returns those of the partitions that no member is assigned.
func unassigned(partitions []lag.TopicPartitions, assignment []lag.TopicAssignment) (left []lag.TopicPartitions) {
	for _, t := range partitions {
		if i := slices.IndexFunc(assignment, func(a lag.TopicAssignment) bool { return a.Topic == t.Topic }); i >= 0 {
			t.Partitions = slices.DeleteFunc(slices.Clone(t.Partitions), func(n int32) bool {
				return slices.ContainsFunc(assignment[i].Partitions, func(p lag.AssignedPartition) bool { return p.Partition == n })
			})
		}
		if len(t.Partitions) > 0 {
			left = append(left, t)
		}
	}
	return left
}

// watches describes the claim on a group.
func (c claim) watches(g *lag.Group) (list []lag.Watch) {
	w, topics := lag.Watch{Reason: lag.WatchMember}, c.owned
	switch {
	case c.whole:
		w.Reason, w.Why, topics = lag.WatchGroup, fmt.Sprintf("group %q is named and %s", g.Name, c.whyWhole(g)), partitionsOf(g)
		if len(topics) == 0 && g.CommitsRead {
			w.Why = fmt.Sprintf("group %q is named, but the topic filters hide its topics or it has none yet", g.Name)
		}
	case c.member && c.by != "" && len(topics) == 0:
		w.Why = fmt.Sprintf("a member of group %q is recognized by %s, but it is idle or the topic filters hide its topics", g.Name, c.by)
	case c.member && c.by != "":
		w.Why = fmt.Sprintf("assigned to a member of group %q, recognized by %s", g.Name, c.by)
	case c.member:
		w.Why = fmt.Sprintf("group %q is rebalancing", g.Name)
	case len(topics) > 0:
		w.Why = fmt.Sprintf("last assigned to a member that has left group %q", g.Name)
	default:
		return nil
	}
	for _, t := range topics {
		watch := lag.Watch{Reason: w.Reason, Why: w.Why, Topic: t.Topic, Partitions: t.Partitions}
		if len(c.topics) > 0 && !c.hasMember(t.Topic) {
			watch.Reason = lag.WatchGroup
			watch.Why = fmt.Sprintf("group %q has committed offsets there, and no member is assigned the topic", g.Name)
		}
		if watch.Reason == lag.WatchGroup && (c.whole || c.adopted) {
			watch.WholeGroup = g.Name
		}
		list = append(list, watch)
	}
	if list == nil {
		return []lag.Watch{w}
	}
	return list
}

func (c claim) whyWhole(g *lag.Group) string {
	switch {
	case !g.Members.IsKnown():
		return "its members are unknown"
	case len(g.MemberList) == 0:
		return "has no members"
	case c.member:
		return "is rebalancing"
	}
	return "none of its members is recognized"
}

// partitionsOf returns the partitions on which a group has an offset or an assignment.
func partitionsOf(g *lag.Group) (topics []lag.TopicPartitions) {
	numbers := make(map[string][]int32)
	for _, t := range g.Commits {
		for _, c := range t.Partitions {
			numbers[t.Topic] = append(numbers[t.Topic], c.Partition)
		}
	}
	for _, t := range g.Assignment.OrZero() {
		for _, p := range t.Partitions {
			numbers[t.Topic] = append(numbers[t.Topic], p.Partition)
		}
	}
	for _, name := range topicsOf(g) {
		slices.Sort(numbers[name])
		topics = append(topics, lag.TopicPartitions{Topic: name, Partitions: slices.Compact(numbers[name])})
	}
	return topics
}
