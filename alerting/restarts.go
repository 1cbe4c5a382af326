package alerting

import (
	"fmt"
	"time"
)

const (
	// loopRestarts within loopWindow are a crash loop. A deployment, its correction and a rollback are fewer.
	loopRestarts = 4
	// loopWindow holds that many rounds of a process that lives for five minutes, and then waits for
	// Kubernetes' longest backoff.
	loopWindow = 40 * time.Minute
	// settledAfter is how long a process must run to end the loop. It has then seen enough to page for
	// repeated timeouts.
	settledAfter = 10 * time.Minute
)

// exporterRestarting covers the crash loops that leave too short a gap in the scrapes for LSOExporterDown.
func (s scope) exporterRestarting() Alert {
	// A process that dies in its first sweep has no counter to reset, and not every platform has a start time.
	inPlace := s.latest(alive) + " and on(job,instance) " + block(
		restartsIn(func(d time.Duration) string { return s.over("resets", sweepsTotal, d) })+"\nor "+
			restartsIn(func(d time.Duration) string { return ofProcess.over("changes", processStart, d, ownJobs) }))
	return Alert{
		Name: "LSOExporterRestarting", Severity: Critical, Subject: s.subject("job"), KeepFiring: s.KeepFiring,
		Expr: s.maxBy("job", inPlace) + "\n" +
			comment("Or new targets keep replacing it. Sidecars come and go with their application.", "or "+s.maxBy("job", s.replacedTargets())),
		Summary:     "An exporter of job {{$labels.job}}" + s.ofCluster() + " keeps restarting",
		Description: "It does not run for long enough to find every problem, so pages can be missed.",
		NextStep:    "Find out why its process ends. If it is killed for its memory, raise the limit.",
		Runbook:     "exporter-restarting",
		Meaning: fmt.Sprintf("An exporter has restarted %d times within %s, and once within %s. New pods count as restarts in a job whose name ends in `lso-exporter`, except for sidecars.",
			loopRestarts, duration(loopWindow), duration(settledAfter)),
	}
}

// restartsIn selects the series in a crash loop. count returns their restarts within a window.
func restartsIn(count func(window time.Duration) string) string {
	return fmt.Sprintf("%s >= %d and %s > 0", count(loopWindow), loopRestarts, count(settledAfter))
}

// replacedTargets selects the jobs and shards whose standalone exporters have each been replaced as often as in a
// crash loop. A rolling deployment replaces each once, however many there are.
func (s scope) replacedTargets() string {
	standalone := ownJobs + ", job!~" + sidecarJob // a job with another name may have sidecars
	running := s.series(alertsCurrent, standalone)
	count := func(query string) string { return fmt.Sprintf("count by(%s) (%s)", s.by("job, shard"), query) }
	gone := s.last(alertsCurrent, loopWindow, standalone) + " unless " + running
	settled := running + " and " + running + " offset " + duration(settledAfter)
	return fmt.Sprintf("%s\n  >= %d * %s\nunless %s", count(gone), loopRestarts, count(running), count(settled))
}
