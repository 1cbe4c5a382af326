package alertoracle

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"time"
)

// habit is how a job consumes.
type habit string

const (
	crashLooping habit = "commits one record per restart"
	degrading    habit = "catches up only every 15 minutes"
	intermittent habit = "runs for two minutes every 15"
	retiring     habit = "runs every 15 minutes, and then never again"
	nightly      habit = "is declared as nightly, and ran 20 hours ago"
	nightlyDead  habit = "is declared as nightly, and ran 35 hours ago"
	offByOne     habit = "is declared to commit its last record, on a quiet topic"
)

var habits = []habit{crashLooping, degrading, intermittent, retiring, nightly, nightlyDead, offByOne}

// declarations are the settings that the manual prescribes for these habits.
var declarations = []string{"GROUPS_COMMIT_INTERVALS=nightly 24h", "GROUPS_COMMITS_LAST_RECORD=legacy"}

const jobPeriod, jobRuns = 15 * time.Minute, 2 * time.Minute

// job is a consumer with an unusual rhythm on a topic without transactions. Topic and group
// share the job's name.
type job struct {
	*group
	habit    habit
	joins    bool // the job has members while running
	phase    time.Duration
	backoff  time.Duration // of the crash loop
	from, to time.Duration // of the incident

	lastRun time.Duration // the end of the last run
	runs    int           // whole runs that the current exporters have seen
	learned time.Duration // when one process had seen two
	known   bool          // one process has seen two whole waits between runs
}

func newJob(w *world, what habit, random *rand.Rand) *job {
	j := &job{
		habit: what, joins: random.IntN(2) == 0, learned: length,
		phase: between(random, 0, jobPeriod).Truncate(writeInterval), backoff: time.Duration(5+5*random.IntN(2)) * time.Minute,
		from: between(random, 50*time.Minute, 60*time.Minute).Truncate(writeInterval),
	}
	j.to = j.from + 45*time.Minute
	name := "job"
	switch what {
	case nightly, nightlyDead:
		name, j.joins = "nightly", false
	case offByOne:
		name, j.joins = "legacy", true
	}
	j.group = w.topic(name, partitions).group()
	j.input.age = map[habit]time.Duration{nightly: 20 * time.Hour, nightlyDead: 35 * time.Hour}[what]
	j.input.write(1)
	j.input.age = 0
	j.seekAll(0)
	if !j.byRuns() {
		j.learned = 0
		j.attendInPods(j.joins)
	}
	w.each(j.step)
	return j
}

func (j *job) String() string {
	return fmt.Sprintf("%s: %s; members %t, phase %.0f s, back-off %v, learned at %.0f s; incident from %.0f s to %.0f s",
		j.name, j.habit, j.joins, j.phase.Seconds(), j.backoff, j.learned.Seconds(), j.from.Seconds(), j.to.Seconds())
}

func (j *job) byRuns() bool { return j.habit == intermittent || j.habit == retiring }

func (j *job) step() {
	if j.unwatched() {
		j.runs = 0
	}
	if !j.every(writeInterval) {
		return
	}
	failing, since := j.within(j.from, j.to), j.now-j.from
	if j.habit != offByOne || j.every(25*time.Minute) || failing {
		j.input.write(1)
	}
	switch {
	case j.byRuns():
		j.run()
	case j.habit == nightly, j.habit == nightlyDead:
	case j.habit == offByOne && !failing:
		j.seekAll(j.input.end[0] - 1)
	case !failing, j.habit == degrading && since%jobPeriod == 0:
		j.seekAll(j.input.end[0])
	case j.habit == crashLooping && since%j.backoff == 0:
		j.seekAll(j.at[0] + 1)
	}
}

// run lets an intermittent job read its backlog in half a minute, follow the topic and leave.
func (j *job) run() {
	into := (j.now + j.phase) % jobPeriod
	running := into < jobRuns && (j.habit != retiring || j.now-into < j.from)
	j.attendInPods(j.joins && running)
	if running {
		j.seekAll(j.at[0] + 30)
		j.lastRun = j.now
	}
	watched := running && !j.absent()
	if watched && into == 0 {
		j.runs++
	}
	if watched && j.runs >= 3 && into >= time.Minute {
		j.known = true
	}
	if j.runs >= 2 && into == jobRuns+2*time.Minute {
		j.learned = min(j.learned, j.now)
	}
}

// expectationsOf returns the alerts of a job.
func (h *history) expectationsOf(j *job) []expectation {
	const stopped, doubted, lagging = "KafkaGroupStopped", "KafkaGroupMayBeStopped", "KafkaGroupLSOLagSeconds"
	due := h.after(j.from, 2*time.Minute) + pending
	switch j.habit {
	case crashLooping, offByOne:
		if j.habit == crashLooping {
			// A restart may keep any one exporter from seeing the first wait end.
			due = max(due, h.after(j.from, j.backoff+2*time.Minute))
		}
		return []expectation{{alert: stopped, due: due, end: j.to, over: j.to + time.Minute}, {alert: lagging, over: j.to}}
	case degrading:
		// The slow commits become its rhythm.
		end := j.from + jobPeriod
		if i := slices.IndexFunc(h.restarts, func(at time.Duration) bool { return at > j.from-latency }); i >= 0 {
			end = min(end, h.restarts[i])
		}
		return []expectation{{alert: stopped, due: due, end: end, over: j.to + time.Minute}, {alert: lagging, over: j.to}}
	case retiring:
		if !j.known { // it gets as long as an hourly job
			return []expectation{{alert: stopped, over: length}, {alert: doubted, over: length}, {alert: lagging, over: length}}
		}
		due = h.after(j.lastRun, allowed(time.Minute, jobPeriod)+time.Minute) + pending
		return []expectation{{alert: stopped, due: due, end: length, over: length}, {alert: doubted, over: length}, {alert: lagging, over: length}}
	case nightlyDead:
		due = h.after(time.Hour, 2*time.Minute) + pending
		return []expectation{{alert: stopped, due: due, end: length, over: length}, {alert: lagging, over: length}} // the page supersedes the ticket
	}
	return nil
}
