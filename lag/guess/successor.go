package guess

import (
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/lag/activity"
	"github.com/lso-exporter/lso-exporter/lag/cadence"
)

// A release can rename a group, as from billing to billing-v2. The old group then looks like a dead
// service. It counts as replaced, and gets a ticket instead of a page, if all of this holds:
//
//   - a new group appeared shortly before the old group left, or within Settings.StillAfter afterwards. A later
//     one may be somebody who investigates the stop;
//   - its name has a digit, and equals the old name apart from generated words;
//   - if the old group is declared, the same declaration covers the new one;
//   - both groups use group membership;
//   - the new group commits on all of its topics;
//   - the old group had not yet been stopped for the threshold of its page;
//   - the new group has not left again after a brief run, as a consumer for debugging does.
//
// The new group has not proven yet that it is a service, so it inherits a limit from the old one. If it leaves
// records unread for that long after a brief run, the old group pages. After a longer run, it pages itself.
//
// A scoped exporter finds no successors, because it cannot tell that a group is new.

const (
	// handover is how long before a group's end its successor may start. A rolling deployment starts the
	// new pod first.
	handover = 10 * time.Minute
	// newFor is how long a group can become a successor. That includes taking over from another
	// successor, which left at the end of a brief run.
	newFor = briefRun + 2*handover
	// betweenStops is the longest time between two stops of a crash loop: Kubernetes' longest backoff.
	betweenStops = 5 * time.Minute
)

// newcomer is a group that has appeared recently, and that commits.
type newcomer struct {
	name, family string
	tracked      *Group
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

// familyOf returns the part of a group's name that deployments keep: the name without its generated
// words. The first word keeps its letters up to a digit. The family is empty for a name without
// digits, which nothing has generated.
func familyOf(group string) string {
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
func (t *Tracker) findNewcomers(s *lag.Sample) {
	t.newcomers = t.newcomers[:0]
	for i := range s.Groups {
		g := &s.Groups[i]
		m := t.groups[g.Name]
		if m == nil || m.firstSeen != appeared {
			continue
		}
		working := m.seen.Commits > 0 && g.LeastMembers().OrZero() > 0
		if working && s.Ended.Sub(m.seen.First) <= newFor {
			t.newcomers = append(t.newcomers, newcomer{g.Name, familyOf(g.Name), m})
		}
	}
}

// inheritance is what a new group has taken over from a group that was expected to run.
type inheritance struct {
	limit time.Duration // how long its records may wait; 0 if it has replaced no such group
	away  time.Duration // how long records have waited since it was last active; it keeps a value above the limit

	nextOffset bool // the old group's Group.nextOffset
}

// exceededBy reports whether the old group would have paged after a wait.
func (i inheritance) exceededBy(wait time.Duration) bool { return i.limit > 0 && wait >= i.limit }

// overdue reports whether the group has once stayed away for longer than the old group could.
func (i inheritance) overdue() bool { return i.exceededBy(i.away) }

// FindSuccessor records the group that has taken over from a group whose members have left. lateAfter is
// that of the group's most patient expectation.
func (g *Guesser) FindSuccessor(lateAfter time.Duration) {
	g.lateAfter = lateAfter
	m := g.tracked
	switch {
	case m.seen.Active.Equal(g.now):
		g.setSuccessor(nil)
	case m.successor != nil && !g.declarationAllows(m.successor): // since a reload
		g.setSuccessor(nil)
	case m.successor != nil:
		g.reviewSuccessor()
	case !g.stoppedTooLong():
		g.setSuccessor(g.similarNewcomer(m.seen.Active.Add(g.settings.StillAfter)))
	}
}

// setSuccessor also takes back what former successors have inherited, so that a rollback does not page. A limit is
// passed on only once, because another replaced group would otherwise restore it.
func (g *Guesser) setSuccessor(next *newcomer) {
	m := g.tracked
	for former := m.successor; former != nil; former = former.tracked.successor {
		if next != nil && former.tracked == next.tracked {
			break // it may have its limit from another group
		}
		former.tracked.inherited.limit = 0
	}
	m.successor = next
	if next != nil {
		next.tracked.inherited.nextOffset = m.nextOffset
		g.passOnLimit(&next.tracked.inherited)
	}
}

// passOnLimit gives a successor the group's limit, if the group's own stop would page.
func (g *Guesser) passOnLimit(to *inheritance) {
	switch late := g.lateAfter; {
	case g.result.Ephemeral:
	case g.proven() && g.provisional(cadence.WithoutMembers):
		to.limit = g.longestAbsence(cadence.LateAfter(late, cadence.ProvisionalWait))
	case g.proven():
		to.limit = g.longestAbsence(late)
	case g.tracked.inherited.limit > 0: // a further release
		to.limit = max(g.tracked.inherited.limit, g.longestAbsence(late))
	}
}

// longestAbsence returns how long a successor may stay away. It may restart, and pause as the old group did.
func (g *Guesser) longestAbsence(lateAfter time.Duration) time.Duration {
	return max(activity.LongestBackoff, lateAfter+g.settings.Policy.GroupStopped.OrZero())
}

// reviewSuccessor gives up a successor that has left for good, and ran no longer than a test does.
func (g *Guesser) reviewSuccessor() {
	successor := g.tracked.successor.tracked
	// A complete sweep without the group shows that it was deleted. Any other gap shows nothing.
	deletedFor := max(0, g.tracker.complete.Sub(successor.seen.Read))
	hasLeft := deletedFor > 0 || successor.seen.Read.After(lag.Later(successor.seen.Active, successor.seen.Emptied))
	if !hasLeft || successor.seen.Active.Sub(successor.seen.First) >= briefRun {
		return
	}
	if next := g.similarNewcomer(g.now); next != nil {
		g.setSuccessor(next) // a further release, or another pod of the same one
	} else if successor.inherited.away+deletedFor >= g.longestAbsence(g.lateAfter) {
		g.setSuccessor(nil)
	}
}

// countAbsence adds a sweep to the absence of a new group. Time without input does not count, because a service
// may scale to zero. It follows the group's duty, so the old group can give up a brief successor before that pages.
func (g *Guesser) countAbsence(v *lag.GroupView, elapsed time.Duration) {
	switch m := g.tracked; {
	case m.firstSeen != appeared, m.inherited.overdue():
	case m.seen.Active.Equal(g.now):
		m.inherited.away = 0
	case v.Empty() && slices.ContainsFunc(v.Topics, g.hasWaitingRecord):
		if m.inherited.exceededBy(m.inherited.away + elapsed) { // only now, because the search visits every group
			g.deferToRelease()
		}
		m.inherited.away += elapsed
	}
}

// deferToRelease shortens a successor's absence to that of the other pods of its release, and of further releases.
// An autoscaler can remove the very pod whose group was taken for the successor.
//
// A group that is over ten minutes older than the successor may be another service, so it excuses nothing.
func (g *Guesser) deferToRelease() {
	m, family := g.tracked, familyOf(g.result.Name)
	for name, other := range g.tracker.groups {
		asNew := other.firstSeen == appeared && other.seen.First.After(m.seen.First.Add(-handover))
		if deleted := other.seen.Read.Before(g.tracker.complete); deleted || !asNew {
			continue
		}
		if other == m || !other.commitsOnTopicsOf(m) || familyOf(name) != family {
			continue
		}
		m.inherited.away = min(m.inherited.away, other.inherited.away)
		if other.duty == lag.DutyExpected {
			m.inherited.limit = 0 // that group pages under its own name, and its recovery ends the page
		}
	}
}

// hasWaitingRecord reports whether the group has a record to read on a topic, and Kafka can serve it. A lag of 1
// can be a marker, and a single record can be one that a last-record client has processed.
//
// Without the Read ACL, two transaction markers look like a record.
func (g *Guesser) hasWaitingRecord(t lag.GroupTopicView) bool {
	commitsNextOffset := g.tracked.nextOffset || g.tracked.inherited.nextOffset
	for row := range t.AllPartitions {
		moreThanOne := row.LSOLag.OrZero() > 1 && row.Readable != lag.KnownInt(lag.Count(1))
		hasRecord := moreThanOne || row.RecordSeen && commitsNextOffset
		if row.HasUnread && hasRecord && !row.Paused {
			return !t.Left
		}
	}
	return false
}

// similarNewcomer returns a group that can replace this group and had appeared by a time, or nil.
func (g *Guesser) similarNewcomer(by time.Time) *newcomer {
	m := g.tracked
	if g.SelfAssigned() || len(m.topics) == 0 {
		return nil
	}
	from := lag.Later(m.seen.First, m.seen.Active.Add(-handover))
	var family string
	for _, n := range g.tracker.newcomers {
		inTime := n.tracked.seen.First.After(from) && !n.tracked.seen.First.After(by)
		if !inTime || n.family == "" {
			continue
		}
		if family == "" {
			family = stem(g.result.Name) // only the new name needs a digit, as when billing becomes billing-v2
		}
		if n.family == family && n.tracked.commitsOnTopicsOf(m) && g.declarationAllows(&n) {
			return new(n)
		}
	}
	return nil
}

// declarationAllows reports whether a new group may replace this group. Groups with separate declarations
// are separate services, however similar their names are.
func (g *Guesser) declarationAllows(n *newcomer) bool {
	return !g.result.Declared || g.settings.Policy.DeclaredTogether(g.result.Name, n.name)
}

// commitsOnTopicsOf reports whether the group has committed offsets on every topic that another group read.
func (m *Group) commitsOnTopicsOf(other *Group) bool {
	return !slices.ContainsFunc(other.topics, func(t *Topic) bool { return !t.left && !m.commitsOn(t.name) })
}

// stoppedTooLong reports whether the group's commit has been late for Policy.GroupStopped, in one stop or a crash
// loop. That is the earliest time at which a stop pages, so a successor never ends such a page. The page
// itself can be later, as for a group whose usual wait is still being learned.
func (g *Guesser) stoppedTooLong() bool {
	stops := g.tracked.stops
	return g.now.Sub(stops.last) < betweenStops && stops.length() >= g.settings.Policy.GroupStopped.OrZero()
}

// noteStops extends the group's series of stops, begins a new series, or ends it once the group has caught up.
func (g *Guesser) noteStops(v *lag.GroupView, hasLongWait bool) {
	stops, now := &g.tracked.stops, g.now
	if !hasLongWait {
		if !slices.ContainsFunc(v.Topics, g.hasBacklog) {
			*stops = timeRange{}
		}
		return
	}
	for t := range v.AllTopics {
		for row := range t.AllPartitions {
			lateFor := row.IdleFor() - t.Expectation.LateAfter
			stopped := row.State == lag.StateStopped || row.State == lag.StateLost
			if !stopped || lateFor < 0 {
				continue
			}
			if began := now.Add(-lateFor); began.Before(stops.first) || now.Sub(stops.last) >= betweenStops {
				stops.first = began
			}
			stops.last = now
		}
	}
}

// hasBacklog reports whether the group may have an old record to read on a topic, as a crash loop has.
func (g *Guesser) hasBacklog(t lag.GroupTopicView) bool {
	if t.Left {
		return false
	}
	age, known := t.LSOLagFor.Get()
	return !known || age >= g.settings.StillAfter
}
