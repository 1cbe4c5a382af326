package alertoracle

import (
	"fmt"
	"slices"
	"strings"
	"time"

	judged "github.com/lso-exporter/lso-exporter/judge/alert"
	"github.com/lso-exporter/lso-exporter/judge/condition"
	"github.com/lso-exporter/lso-exporter/judge/handover"
	"github.com/lso-exporter/lso-exporter/lag/outage"
	"github.com/lso-exporter/lso-exporter/monitor"
)

// Every story checks that the rules overrule an exporter only to bridge its start. Otherwise an alert
// fires when the exporter finds it due, and resolves when the exporter ends it.

// The documented ends of that bridge.
const (
	// A problem that a new exporter finds within startPeriod may be its predecessor's.
	startPeriod = 15 * minute
	// A transaction that begins within applicationBridge may get a remembered limit.
	applicationBridge = hour
)

// A verdict is what the scraped exporters say about one alert at one time. With several exporters, the
// greatest verdict counts.
type verdict int

const (
	notDue verdict = iota
	undecided
	due
)

// decisions holds the exporters' verdicts, by the time of the scrape.
type decisions struct {
	// from is the time from which the rules must follow the decisions.
	from         time.Duration
	of           map[judged.Key]map[time.Duration]verdict
	current      map[time.Duration]bool // all scraped exporters can see that an alert has ended
	applications map[judged.Key]string
	processes    map[*monitor.Pipeline]*process
}

// process is one run of an exporter.
type process struct {
	started, watched time.Duration
	partitions       int  // that it read in its last sweep
	tookOver         bool // it is a sidecar that has gained a partition, which counts as a start
	foundAtStart     map[judged.Key]bool
	memory           handover.Memory // at its last scrape
}

func newDecisions() decisions {
	return decisions{
		of: map[judged.Key]map[time.Duration]verdict{}, current: map[time.Duration]bool{},
		applications: map[judged.Key]string{}, processes: map[*monitor.Pipeline]*process{},
	}
}

func (v *decisions) add(key judged.Key, at time.Duration, value verdict) {
	if v.of[key] == nil {
		v.of[key] = make(map[time.Duration]verdict)
	}
	v.of[key][at] = max(v.of[key][at], value)
}

// record stores an exporter's decisions at a scrape. An exporter that ran from the start of the story
// has no predecessor, so nothing may overrule it.
func (v *decisions) record(p *monitor.Pipeline, now, step time.Duration) {
	if v.processes[p] == nil {
		v.processes[p] = &process{started: now}
	}
	exporter, set := v.processes[p], p.Last().Alerts
	if set == nil {
		return
	}
	read := p.View().PartitionsRead()
	if p.View().Coverage.Scoped && read > exporter.partitions && now > exporter.started {
		exporter.tookOver = true
		exporter.watched = 0
	}
	exporter.partitions = read
	exporter.memory = p.Last().Conditions.Handover
	othersCurrent, hasOthers := v.current[now]
	v.current[now] = set.Current && (othersCurrent || !hasOthers)
	foundAtStart := make(map[judged.Key]bool)
	for _, a := range set.All {
		if !a.Forwarded() {
			continue
		}
		v.applications[a.Key] = a.Application()
		foundAtStart[a.Key] = exporter.foundAtStart[a.Key] || exporter.watched <= startPeriod
		hasPredecessor := exporter.started > 0 || exporter.tookOver
		unlearned := a.Handover.Unlearned != "" && (a.Transaction == nil || now-a.For <= exporter.started+applicationBridge)
		switch {
		case hasPredecessor && unlearned, v.excusedByAnother(&a, p):
			v.add(a.Key, now, undecided)
		case a.State == judged.Due:
			v.add(a.Key, now, due)
		case hasPredecessor && foundAtStart[a.Key]:
			v.add(a.Key, now, undecided)
		}
	}
	for _, hidden := range p.View().Outages.Unseen {
		v.add(judged.Key{Name: condition.Stopped.Alert, Subject: condition.Subject{Group: hidden.Group, Topic: hidden.Topic}}, now, undecided)
	}
	exporter.foundAtStart = foundAtStart
	if set.Current {
		exporter.watched += step
	}
}

// excusedByAnother reports whether another exporter's last scrape covers an alert's pause, or all its gaps.
func (v *decisions) excusedByAnother(a *judged.Alert, asking *monitor.Pipeline) bool {
	for p, other := range v.processes {
		known := other.memory
		if p == asking {
			continue
		}
		uncleared := func(gap handover.Boundary) bool { return gap.End > known.Cleared[gap.Key].End }
		cleared := len(a.Handover.Gaps) > 0 && !slices.ContainsFunc(a.Handover.Gaps, uncleared)
		if cleared || a.Handover.Pause.For < known.Limits[a.Handover.Pause.Key].DueAfter {
			return true
		}
	}
	return false
}

func (a *alert) key() judged.Key {
	subject := condition.Subject{Group: a.labels["group"], Topic: a.labels["topic"], Partition: a.labels["partition"], Broker: a.labels["broker"]}
	subject.Affects = outage.Extent(a.labels["affects"])
	ofApplication := func(k *condition.Kind) bool {
		return k.Alert == a.labels["alertname"] && k.Level == condition.Application
	}
	if subject.Topic == "" || slices.ContainsFunc(condition.Kinds(), ofApplication) {
		subject.Application = a.labels["application"]
	}
	return judged.Key{Name: a.labels["alertname"], Subject: subject}
}

// overruled describes each alert on which the rules and the exporters disagree.
func (db *database) overruled(alerts []*alert) (found []string) {
	fired := make(map[judged.Key][]*alert)
	for _, a := range alerts {
		if slices.ContainsFunc(condition.Kinds(), func(k *condition.Kind) bool { return k.Alert == a.key().Name }) {
			fired[a.key()] = append(fired[a.key()], a)
			db.verdicts.add(a.key(), 0, notDue)
		}
	}
	for key := range db.verdicts.of {
		if difference := db.firstDifference(key, alerts, fired); difference != "" {
			found = append(found, fmt.Sprintf("%s of %s %s", key.Name, strings.Trim(fmt.Sprint(key.Subject), "{ }"), difference))
		}
	}
	slices.Sort(found)
	return found
}

// firstDifference compares one alert with its verdicts.
func (db *database) firstDifference(key judged.Key, alerts []*alert, fired map[judged.Key][]*alert) string {
	var lastNotDue, lastJustified time.Duration
	for at := time.Duration(0); at <= db.length; at += db.step {
		fires := func(name string) bool {
			return slices.ContainsFunc(fired[judged.Key{Name: name, Subject: key.Subject}], func(a *alert) bool { return a.firesAt(at) })
		}
		verdict := db.verdicts.of[key][at]
		groupPages := slices.ContainsFunc(alerts, func(a *alert) bool {
			linked := a.labels["application"] != "" && a.labels["application"] == db.verdicts.applications[key]
			return linked && a.labels["alertname"] == condition.Stopped.Alert && a.firesAt(at-db.step)
		})
		// The page on a hang, a deadline or the group stands for the stall while that page keeps firing.
		replaced := key.Name == condition.Stalled.Alert && (groupPages || slices.ContainsFunc(judged.SupersededBy(condition.Stalled), fires))
		if verdict != due || replaced {
			lastNotDue = at
		}
		if verdict != notDue || !db.verdicts.current[at] {
			lastJustified = at
		}
		switch {
		case at < db.verdicts.from:
		case !fires(key.Name) && at-lastNotDue > db.delay:
			return fmt.Sprintf("is due at %v, and does not fire", at)
		case fires(key.Name) && at-lastJustified > keepFiring+db.step+db.delay:
			return fmt.Sprintf("fires at %v, and was last due at %v", at, lastJustified)
		}
	}
	return ""
}
