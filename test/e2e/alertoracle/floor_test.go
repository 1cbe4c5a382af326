package alertoracle

import (
	"fmt"
	"regexp"
	"slices"
	"time"

	"github.com/lso-exporter/lso-exporter/config"
	"github.com/lso-exporter/lso-exporter/diagnose"
	decision "github.com/lso-exporter/lso-exporter/judge/alert"
)

// Every story and history checks the floor: the promise of docs/concepts/paging.md.
// The times at which it applies follow only from the workload's records and commits, and from the settings.

// halfAnHour is both how long an exporter must have seen a group work, and how late the group may then be.
const halfAnHour = 30 * minute

// coveringPages are the pages that satisfy the floor for every group.
var coveringPages = []string{"KafkaCoordinatorOrPartitionDown", "LSOExporterBlind", "KafkaGroupMassStop"}

// progress is what a workload did with one group on one topic.
type progress struct {
	group, topic string
	committed    map[int]int64 // by partition
	ends         *[]int64      // the offset up to which each partition is readable

	firstCommit   time.Duration         // since the present exporter's start, or never
	seenWorking   bool                  // some exporter has run through half an hour of its commits
	waitingSince  map[int]time.Duration // by partition, while it has an unread record
	lastCommit    time.Duration
	longestWait   time.Duration // that a commit has ended
	staysOneShort bool          // a commit has ended a long wait, and again left exactly one record
	reachedFloor  bool          // since lastCommit

	loss lossWatch
}

// A floorCase is a time by which somebody must have been notified of a group on a topic.
type floorCase struct {
	group, topic string
	at           time.Duration
}

func (f floorCase) String() string {
	return fmt.Sprintf("%s has reached the floor on %s at %v", f.group, f.topic, f.at)
}

// noteCommit records a successful commit. One that repeats its offset does not show in Kafka's responses.
func (w *world) noteCommit(group, topic string, ends *[]int64, partition int, offset int64) {
	i := slices.IndexFunc(w.progress, func(p *progress) bool { return p.group == group && p.topic == topic })
	if i < 0 {
		i = len(w.progress)
		w.progress = append(w.progress, &progress{
			group: group, topic: topic, ends: ends, firstCommit: never, committed: map[int]int64{}, waitingSince: map[int]time.Duration{},
		})
	}
	p := w.progress[i]
	if p.committed[partition] == offset {
		return
	}
	if partition == 0 {
		w.noteSkip(p, offset)
	}
	if since, waits := p.waitingSince[partition]; waits {
		p.longestWait = max(p.longestWait, w.now-since)
		if w.now-since > minute && offset == (*ends)[partition]-1 {
			p.staysOneShort = true
		}
	}
	delete(p.waitingSince, partition)
	p.committed[partition] = offset
	p.firstCommit = min(p.firstCommit, w.now)
	p.lastCommit = w.now
	p.seenWorking = p.seenWorking || (w.now-p.firstCommit >= halfAnHour && !w.absent())
	p.reachedFloor = false
}

// noteExporterStart records that the exporters have seen no commit so far.
func (w *world) noteExporterStart() {
	for _, p := range w.progress {
		p.firstCommit = never
	}
}

// noteDeletion forgets the committed offsets that pass a test.
func (w *world) noteDeletion(deleted func(*progress) bool) {
	w.progress = slices.DeleteFunc(w.progress, deleted)
}

// newFloorCases returns the groups that reach the floor in this tick.
func (w *world) newFloorCases(c *config.Config) (cases []floorCase) {
	for _, p := range w.progress {
		waited := p.observe(w.now)
		if waited < halfAnHour || !p.seenWorking || p.reachedFloor || waited < w.limitOf(p.group, c)+halfAnHour {
			continue
		}
		if !p.exempt(c) && !w.relieved(p, c) && !w.absent() {
			p.reachedFloor = true
			cases = append(cases, floorCase{p.group, p.topic, w.now})
		}
	}
	return cases
}

// observe returns how long the topic has had an unread record and no commit.
func (p *progress) observe(now time.Duration) (waited time.Duration) {
	for partition, end := range *p.ends {
		since, waits := p.waitingSince[partition]
		switch {
		case waits:
			waited = max(waited, now-max(since, p.lastCommit))
		case p.committed[partition] < end:
			p.waitingSince[partition] = now
		}
	}
	return waited
}

// exempt reports whether a setting, or a client that commits its last record's offset, explains a wait.
func (p *progress) exempt(c *config.Config) bool {
	var unread int64
	for partition, end := range *p.ends {
		unread = max(unread, end-p.committed[partition])
	}
	matches := func(names *regexp.Regexp) bool { return names != nil && names.MatchString(p.group) }
	commitsLastRecord := p.staysOneShort || matches(c.GroupStates.CommitsLastRecord)
	declared := c.Declared()
	mayLeave := declared.Ephemeral(p.group) && !declared.PerhapsEphemeral(p.group)
	return c.Alerts.OnlyTransactions || mayLeave || (unread == 1 && commitsLastRecord)
}

// relieved reports whether a group with which a group takes turns has committed on the topic since.
func (w *world) relieved(p *progress, c *config.Config) bool {
	return w.takesTurnsWith(p, c, func(other *progress) bool { return other.lastCommit > p.lastCommit })
}

// takesTurnsWith reports whether a group takes turns on its topic with another one that passes a test.
func (w *world) takesTurnsWith(p *progress, c *config.Config, test func(*progress) bool) bool {
	declared := c.Declared()
	a := declared.OfGroup(p.group)
	return a != nil && a.TakeTurns && slices.ContainsFunc(w.progress, func(other *progress) bool {
		return other != p && other.topic == p.topic && declared.OfGroup(other.group) == a && test(other)
	})
}

// limitOf returns a group's declared limit, or else the most that an exporter can have learned from its waits.
func (w *world) limitOf(group string, c *config.Config) time.Duration {
	usual := c.Declared().CommitInterval(group)
	if usual == 0 {
		for _, p := range w.progress {
			if p.group == group {
				usual = max(usual, p.longestWait)
			}
		}
	}
	return max(c.GroupStates.StillAfter, usual*3/2)
}

// notified reports whether on-call knows of an alert that still fires and satisfies the floor. A group of a mass
// stop is known through that page, also in the group_interval between the page's end and its own.
func (f floorCase) notified(alerts []*alert, sent []notification) bool {
	inMassStop := slices.ContainsFunc(alerts, func(a *alert) bool {
		return a.labels["group"] == f.group && a.labels["mass_stop"] == "true" && a.firesAt(f.at)
	})
	satisfies := func(a *alert) bool {
		if inMassStop && a.labels["alertname"] == "KafkaGroupMassStop" {
			return true
		}
		own := a.labels["group"] == f.group && a.labels["topic"] == f.topic
		ofProducer := a.labels["application"] == f.group && a.labels["severity"] == "critical"
		return a.firesAt(f.at) && (own || ofProducer || slices.Contains(coveringPages, a.labels["alertname"]))
	}
	return slices.ContainsFunc(sent, func(n notification) bool { return n.at <= f.at && slices.ContainsFunc(n.alerts, satisfies) })
}

// dueIn reports whether an exporter has a due alert on the group or on Kafka. It stands in for notified
// where Prometheus does not run.
func (f floorCase) dueIn(e target) bool {
	return slices.ContainsFunc(e.Last().Alerts.All, func(a decision.Alert) bool {
		return a.State == decision.Due && (a.Group == f.group && a.Topic == f.topic || slices.Contains(coveringPages, a.Name))
	})
}

// reportedBy reports whether an exporter's report on the group is not HEALTHY.
func (f floorCase) reportedBy(e target) bool {
	var reports reporter
	reports.follow(e.Pipeline)
	return reports.watch.ReportOn(diagnose.Selection{Groups: []string{f.group}}).Status != diagnose.Healthy
}

// checkFloor checks the reports of a history's standalone exporter, and stores the series floor_reached for
// verdictRules.
func (h *history) checkFloor(db *database, standalone *exporter) {
	for _, f := range h.newFloorCases(&h.config) {
		if !f.reportedBy(target{Pipeline: standalone.Pipeline}) {
			h.t.Errorf("seed %d: %v, and its report is HEALTHY", h.seed, f)
		}
		if db != nil {
			db.add(fmt.Sprintf("floor_reached{cluster=%q,subject=%q,group=%q}", h.cluster(false), f.topic, f.group), f.at, 1)
		}
	}
}
