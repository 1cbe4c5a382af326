package suggest

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/lso-exporter/lso-exporter/config"
	"github.com/lso-exporter/lso-exporter/internal/text"
	"github.com/lso-exporter/lso-exporter/judge/condition"
	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/lag/cadence"
)

// whyLeftOut returns the kind of a group that gets no entry, or "".
func whyLeftOut(g *lag.GroupView) string {
	switch {
	case g.Declared, g.Application != "":
		return "already declared"
	case g.Ephemeral:
		return "ephemeral"
	case condition.Dormant(g):
		return "dormant"
	case len(g.Topics)+len(g.ShareTopics)+len(g.UncommittedTopics) == 0:
		return "without a topic" // as the workers of Kafka Connect
	}
	return ""
}

// replacedGroups returns a replaced group for each generalized name of a successor. A release with a group
// for each pod has more new groups than successors.
func (o *Observations) replacedGroups() map[string]string {
	replaced := make(map[string]string)
	for _, successor := range slices.Sorted(maps.Keys(o.renamed)) {
		replaced[generalize(successor)] = o.renamed[successor].old
	}
	return replaced
}

// groupEntry returns the entry for an undeclared group.
func (s *suggester) groupEntry(g *lag.GroupView) *entry {
	e := &entry{name: g.Name, groups: exact(g.Name)}
	usual, learned := g.CommitInterval.Get()
	switch {
	case len(g.Topics)+len(g.ShareTopics) == 0:
		e.doubt = "It has never committed. Do not declare it if it stores its offsets outside Kafka."
	case !learned || stillLearning(g):
		e.doubt = "Its interval is not learned yet. That takes ten minutes of work, or two pauses of a job."
	default:
		e.commitInterval = roundUp(usual)
		e.doubt = s.doubtOn(g, e.commitInterval)
		e.noteSoonerPage(s.config, g)
	}
	if ambiguous(g.Name) {
		e.doubt = ambiguousName
	}
	if s.entries[g.Name] {
		e.doubt = strings.TrimSpace("The configuration has an entry of that name. If this is the same application, add the group there. " + e.doubt)
	}
	return e
}

// enoughWork is the time of work after which the manual promises a learned interval.
const enoughWork = 10 * time.Minute

// stillLearning reports whether an undeclared group has worked too briefly for its interval to be trusted.
// A lowered groups.still_after makes every group lag.Declared, so only its time of work shows that.
func stillLearning(g *lag.GroupView) bool {
	if g.Familiarity != lag.Declared {
		return g.Familiarity == lag.Learning
	}
	for t := range g.AllTopics {
		if t.WorkedFor >= enoughWork {
			return false
		}
	}
	return true
}

const ambiguousName = "Its name is not valid UTF-8, so the pattern can match other names too."

// doubtOn returns why a group could page under a declared interval without changing its behaviour, or "".
// A declaration turns off the guesses that excuse an undeclared group.
func (s *suggester) doubtOn(g *lag.GroupView, interval time.Duration) string {
	late, p := cadence.LateAfter(s.config.GroupStates.StillAfter, interval), s.pauses[g.Name]
	for t := range g.AllTopics {
		if presentWait(t) >= t.Expectation.LateAfter {
			return fmt.Sprintf("Its commit on %s is late now. Declare it if it should read that topic.", shown(t.Topic))
		}
		// Without members, nothing shows a new exporter which topics the group still reads.
		if (t.Left || t.UsualPause > 0) && p.lostMembers {
			return fmt.Sprintf("It does not always read %s, and is sometimes without members. If it is declared, that topic can page then.", shown(t.Topic))
		}
	}
	// Half the threshold is left for a pause that is a little longer next time.
	if p.longest >= late+s.config.Alerts.GroupStopped/2 {
		return fmt.Sprintf("It has paused for %s. If that is normal, set commit_interval to %s.", text.Span(p.longest), text.Duration(roundUp(p.longest)))
	}
	if !g.Running || membersLeft(g) && interval <= cadence.ShortWait {
		return "It is not running now. Declare it if it will return."
	}
	if g.Appeared && len(s.replaced) > 0 {
		if old, renamed := s.replaced[generalize(g.Name)]; renamed {
			return fmt.Sprintf("It seems to have replaced a group such as %s. Widen the pattern to its future names, or the next release pages.", shown(old))
		}
	}
	return ""
}

// noteSoonerPage says so if one interval for the whole group postpones some of its pages.
func (e *entry) noteSoonerPage(c config.Config, g *lag.GroupView) {
	threshold := c.GroupStates.StillAfter
	prompt := func(usual time.Duration) bool { return usual > 0 && cadence.LateAfter(threshold, usual) == threshold }
	partlyPrompt := slices.ContainsFunc(slices.Concat(g.Topics, g.ShareTopics), func(t lag.GroupTopicView) bool {
		return !t.Left && (prompt(t.Waits.WithMembers) || prompt(t.Waits.WithoutMembers))
	})
	if partlyPrompt && e.commitInterval > c.Alerts.GroupStopped {
		e.notes = append(e.notes, "It commits promptly on some topic, or while it has members. Without commit_interval, a stop there pages sooner.")
	}
}

// longestDuration is the most that the configuration accepts as an interval or a duration.
const longestDuration = 7 * 24 * time.Hour

// roundUp returns a duration that is easy to read. It adds less than ten seconds or a fifth, because the
// page comes later by as much.
func roundUp(d time.Duration) time.Duration {
	const leastSteps = 5
	step := 10 * time.Second
	for _, larger := range []time.Duration{time.Minute, 5 * time.Minute, 15 * time.Minute, time.Hour} {
		if d >= leastSteps*larger {
			step = larger
		}
	}
	return min((d + step - 1).Truncate(step), longestDuration)
}
