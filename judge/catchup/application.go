package catchup

import (
	"slices"
	"time"

	"github.com/lso-exporter/lso-exporter/internal/quote"
	"github.com/lso-exporter/lso-exporter/lag"
)

// An Application is a declared set of groups, which can appear during the wait.
type Application struct {
	Name string
	// TakeTurns means that only the group whose turn it is has to catch up.
	TakeTurns bool
	// Groups returns its groups in a view, including any that could not be read. complete is false if the sweep
	// may have missed one.
	Groups func(*lag.View) (names []string, complete bool)
	// Probes stand for the groups that its pattern leaves open. No group has these names, and the sweeps report
	// those that an ACL denies.
	Probes []string
}

// useGroup ends the advice for an application whose groups cannot be chosen.
const useGroup = "use --group instead of --application."

// A turn is what the wait has seen of the members of a group that takes turns.
type turn struct {
	// ran is the first sweep that showed members. idle is the last one before it that showed that there were
	// none. Each is zero if there is no such sweep.
	ran, idle time.Time
	// rivals has, for some topics, a group that had members there at the same time and may be the newer one.
	rivals map[string]string
}

// follows reports whether the group was seen to start after another one.
func (t *turn) follows(other *turn) bool { return !t.idle.Before(other.ran) }

// awaitedOf returns the groups of an application that have to catch up. doubt says why that is not known,
// or is empty.
func (w *Watch) awaitedOf(a Application, view *lag.View) (awaited []string, doubt string) {
	if slices.ContainsFunc(a.Probes, func(name string) bool { return denied(view, name) }) {
		return nil, "An ACL may hide some of its groups. Grant Describe on all names that its entry matches, or " + useGroup
	}
	present, complete := a.Groups(view)
	present = distinct(present)
	for _, name := range present {
		w.follow(name).application = a.Name
	}
	if a.TakeTurns {
		w.observeTurns(a.Name, present, complete, view)
	}
	for name, g := range w.groups { // a group that Kafka removes has not caught up
		if g.application == a.Name && !a.TakeTurns {
			awaited = append(awaited, name)
		}
	}
	switch {
	case !complete:
		return awaited, "Its groups could not all be listed." + summary{view: view}.errors()
	case len(awaited)+len(present) == 0:
		return nil, "No group matches its entry in applications, or the Describe ACL on its groups is missing."
	case a.TakeTurns:
		return w.inTurn(present, view)
	}
	return awaited, ""
}

// observeTurns records when the groups of an application start, and which of them run at the same time.
func (w *Watch) observeTurns(application string, groups []string, complete bool, view *lag.View) {
	readers := make(map[string][]*group)
	for _, name := range groups {
		switch g, v := w.groups[name], view.Group(name); {
		case v == nil || !v.Members.IsKnown():
			complete = false
		case !v.Empty():
			if g.turn.ran.IsZero() {
				g.turn = turn{ran: view.Ended, idle: w.membersRead[application], rivals: make(map[string]string)}
			}
			for topic := range g.topicsWith(v) {
				readers[topic] = append(readers[topic], g)
			}
		}
	}
	if complete {
		w.membersRead[application] = view.Ended
	}
	for topic, running := range readers {
		for _, g := range running {
			for _, other := range running {
				if other != g && !g.turn.follows(&other.turn) {
					g.turn.rivals[topic] = other.name
				}
			}
		}
	}
}

// inTurn returns those of some groups whose turn it is, or else a doubt. Each of their topics must have exactly
// one group with members. After an overlap, that must be the group that was seen to start last, because the old
// release is also left alone if the new one crashes.
//
// Only members count. A commit may be an old release's last one, or a reset that prepares the next release.
func (w *Watch) inTurn(groups []string, view *lag.View) (running []string, doubt string) {
	readers := make(map[string][]string) // the running groups of each topic
	var topics []string
	for _, name := range groups {
		v := view.Group(name)
		if v == nil || !v.Members.IsKnown() {
			return nil, "The members of " + quote.Name(name) + " could not be read." + summary{view: view}.errors()
		}
		runs := !v.Empty()
		if runs {
			running = append(running, name)
		}
		for topic := range w.groups[name].topicsWith(v) {
			topics = append(topics, topic)
			if runs {
				readers[topic] = append(readers[topic], name)
			}
		}
	}
	if len(running) == 0 {
		return nil, "None of its groups has members (seen: " + names(groups) + "). If its consumers never are members, as in Flink, " + useGroup
	}
	topics = distinct(topics)
	if named := slices.DeleteFunc(slices.Clone(topics), func(topic string) bool { return !slices.Contains(w.goal.Topics, topic) }); len(named) > 0 {
		topics = named
	}
	for _, topic := range topics {
		switch len(readers[topic]) {
		case 0:
			return nil, "None of its groups with members reads " + quote.Name(topic) + ". If it no longer reads there, name its topics with --topic."
		case 1:
			if doubt := w.afterOverlap(w.groups[readers[topic][0]], topic); doubt != "" {
				return nil, doubt
			}
		default:
			return nil, "Its groups " + names(readers[topic]) + " have members on " + quote.Name(topic) + " at the same time. To wait for the new one, " + useGroup
		}
	}
	return running, ""
}

// afterOverlap says why the only group with members on a topic may be the old release, or returns "".
func (w *Watch) afterOverlap(g *group, topic string) (doubt string) {
	rival, overlapped := g.turn.rivals[topic]
	switch {
	case !overlapped:
		return ""
	case w.groups[rival].turn.follows(&g.turn):
		return quote.Name(rival) + " started after " + quote.Name(g.name) + " on " + quote.Name(topic) + ", but has no members now. Start it again, or " + useGroup
	}
	return "Its groups " + names(distinct([]string{g.name, rival})) + " had members on " + quote.Name(topic) +
		" at the same time, and neither was seen to start later. " + quote.Name(g.name) + " may be the old release, so " + useGroup
}
