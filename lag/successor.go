package lag

import (
	"regexp"
	"slices"
	"strings"
	"time"
)

// handover is the longest time between one group's end and its successor's start, in either order.
// A rolling deployment starts the new pod first.
const handover = 10 * time.Minute

// newcomer is a group that has appeared recently, and that commits.
type newcomer struct {
	name, family string
	tracked      *groupTracker
}

var (
	// word matches a word of a name, with the separator before it.
	word = regexp.MustCompile(`[-._][^-._]*`)
	// generatedWord matches a word with a digit, a hexadecimal number, or the suffix of a pod's name,
	// which has no vowels.
	generatedWord = regexp.MustCompile(`\d|^.(?:[a-f]{4,}|[b-df-hj-np-tv-xz]{5})$`)
	// counter matches the rest of a word from its first digit, or from the V in billingV2.
	counter = regexp.MustCompile(`V?\d[^-._]*`)
)

// Family returns the part of a group's name that deployments keep: the name without its generated
// words. The first word keeps its letters up to a digit. The family is empty for a name without
// digits, which nothing has generated.
func Family(group string) string {
	if !strings.ContainsAny(group, "0123456789") {
		return ""
	}
	return stem(group)
}

// stem returns a name without its generated words.
func stem(group string) string {
	kept := word.ReplaceAllStringFunc(group, func(w string) string {
		if generatedWord.MatchString(w) {
			return ""
		}
		return w
	})
	return counter.ReplaceAllString(kept, "")
}

// findNewcomers lists the groups that may replace another group, as of the previous sweep.
func (t *Tracker) findNewcomers(s *Sample) {
	t.newcomers = t.newcomers[:0]
	for i := range s.Groups {
		g := &s.Groups[i]
		if m := t.groups[g.Name]; m != nil && m.firstSeen == appeared && m.commits > 0 && g.Members.value > 0 && s.Ended.Sub(m.first) <= 2*handover {
			t.newcomers = append(t.newcomers, newcomer{g.Name, Family(g.Name), m})
		}
	}
}

// findSuccessor records the group that has taken over from a group whose members have left. The result
// stands until the group runs again.
func (c *classifier) findSuccessor() {
	m := c.tracked
	if m.active.Equal(c.sample.Ended) {
		m.successor = ""
		return
	}
	if m.successor != "" || c.selfAssigned() || len(m.topics) == 0 || len(c.tracker.newcomers) == 0 {
		return
	}
	family := stem(c.group.Name) // only the new name needs a digit, as when billing becomes billing-v2
	for _, n := range c.tracker.newcomers {
		together := n.tracked.first.Sub(m.active).Abs() <= handover && n.tracked.first.After(m.first)
		lacks := func(t *topicCommitsTracker) bool { return !t.readership.left() && n.tracked.commitsOn(t.topic) == nil }
		if together && family != "" && n.family == family && !slices.ContainsFunc(m.topics, lacks) {
			m.successor = n.name
			return
		}
	}
}
