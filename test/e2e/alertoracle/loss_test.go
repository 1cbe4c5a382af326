package alertoracle

import (
	"fmt"
	"slices"
	"time"

	"github.com/lso-exporter/lso-exporter/config"
)

// Every story checks the promise on lost records of docs/concepts/paging.md, on partition 0 of each topic.
// A loss follows only from the workload's records, members and commits, and from the log start offset.

const (
	// toldWithin covers alerts.commits, the rules and Alertmanager's group_interval.
	toldWithin = 15 * minute
	// longestCheckpoint is the longest interval at which a group without members counts as running.
	longestCheckpoint = 20 * minute
)

// lossWatch is what shows whether a group has lost records.
type lossWatch struct {
	ends          []int64       // of the ticks of the last minute, oldest first
	caughtUp      time.Duration // when the group last had nothing to read
	largestCommit int64
	joins         bool  // the group has had a member on the topic
	skipped       int64 // the deleted offsets that a commit of this tick has passed
	counted       bool  // the loss at the present committed offset has its lossCase
}

// A lossCase is the deletion of records that had waited for a group for over a minute.
type lossCase struct {
	group, topic string
	at           time.Duration
}

func (l lossCase) String() string {
	return fmt.Sprintf("%s has lost records of %s at %v", l.group, l.topic, l.at)
}

// deletedOf returns how many uncommitted offsets are deleted, or 0 unless the first is over a minute old.
func (w *world) deletedOf(p *progress) int64 {
	t := w.topics[p.topic]
	if t == nil || !t.shrinks {
		return 0
	}
	if len(p.loss.ends) == 0 || p.committed[0] >= p.loss.ends[0] {
		return 0
	}
	return max(0, t.logStart()-p.committed[0])
}

// noteSkip applies a commit. One below the log start is of records that the consumer had fetched.
func (w *world) noteSkip(p *progress, offset int64) {
	switch deleted, advance := w.deletedOf(p), offset-p.committed[0]; {
	case deleted == 0:
		p.loss.largestCommit = max(p.loss.largestCommit, advance)
	case advance >= deleted && !p.loss.counted:
		p.loss.skipped = deleted
	}
	p.loss.counted = false
}

// newLosses returns the losses of this tick of which somebody must be told.
func (w *world) newLosses(c *config.Config) (cases []lossCase) {
	watched := !w.absent() && !w.blind()
	for _, p := range w.progress {
		promised := p.seenWorking && watched && !p.loss.counted
		hasRead := func(other *progress) bool { return other.committed[0] >= w.topics[p.topic].logStart() }
		if promised && w.hasLost(p, c) && !p.exempt(c) && !w.relieved(p, c) && !w.takesTurnsWith(p, c, hasRead) {
			p.loss.counted = true
			cases = append(cases, lossCase{p.group, p.topic, w.now})
		}
		p.loss.skipped = 0
		p.loss.joins = p.loss.joins || w.hasMember(p)
		p.loss.ends = append(p.loss.ends, (*p.ends)[0])
		p.loss.ends = p.loss.ends[max(0, len(p.loss.ends)-int(minute/w.tick)-1):]
		if p.committed[0] >= (*p.ends)[0] {
			p.loss.caughtUp = w.now
		}
	}
	return cases
}

// hasLost reports whether sweeps can tell a deletion from healthy reading. The manual lists the other cases.
func (w *world) hasLost(p *progress, c *config.Config) bool {
	const marker = 1
	if p.loss.skipped > marker {
		atUsualPace := w.now-p.loss.caughtUp <= w.limitOf(p.group, c)+w.tick
		return !atUsualPace && p.loss.skipped > p.loss.largestCommit*3/2
	}
	if w.deletedOf(p) <= marker {
		return false
	}
	waited := w.now - max(p.lastCommit, p.loss.caughtUp) - w.tick
	checkpoints := !p.loss.joins && p.longestWait <= longestCheckpoint
	if w.hasMember(p) || checkpoints {
		return waited > w.limitOf(p.group, c)
	}
	return waited > minute
}

func (w *world) hasMember(p *progress) bool {
	return slices.ContainsFunc(w.groups, func(g *group) bool { return g.hasMembers() && g.name == p.group && g.input.name == p.topic })
}

// told reports whether on-call got a page on a loss, or has a ticket that begins with it or outlasts it.
func (l lossCase) told(sent []notification) bool {
	tells := func(a *alert) bool {
		if a.labels["group"] != l.group || a.labels["topic"] != l.topic {
			return false
		}
		switch a.labels["alertname"] {
		case "KafkaGroupCommitsLost", "KafkaGroupSkippedRecords":
			return a.to > l.at
		case "KafkaGroupRetentionNear":
			return a.from >= l.at || a.to > l.at+2*keepFiring
		}
		return false
	}
	return slices.ContainsFunc(sent, func(n notification) bool { return n.at <= l.at+toldWithin && slices.ContainsFunc(n.alerts, tells) })
}
