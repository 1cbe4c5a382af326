package catchup

import (
	"slices"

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
}

// awaitedOf returns the groups of an application that have to catch up. doubt says why that is not known,
// or is empty.
func (w *Watch) awaitedOf(a Application, view *lag.View) (awaited []string, doubt string) {
	present, complete := a.Groups(view)
	for _, name := range present {
		w.follow(name).application = a.Name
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
		return w.inTurn(distinct(present), view)
	}
	return awaited, ""
}

// inTurn returns those of some groups whose turn it is, or else a doubt. Each of their topics must have exactly
// one group with members.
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
		return nil, "None of its groups has members (seen: " + names(groups) + "). If its consumers never are members, as in Flink, use --group."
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
		default:
			return nil, "Its groups " + names(readers[topic]) + " have members on " + quote.Name(topic) + " at the same time. Stop all but one, or use --group."
		}
	}
	return running, ""
}
