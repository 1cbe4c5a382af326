package alertoracle

import (
	"bytes"
	"fmt"
	"slices"
	"time"

	"github.com/lso-exporter/lso-exporter/judge/condition"
)

// The documented times, with default settings.
const (
	pending    = 5 * time.Minute
	keepFiring = 5 * time.Minute
	// firstCycle is the time in which a first commit may be that of a replay, and counts as no skip.
	firstCycle = 6 * time.Minute
	// latency covers sweeps, scrapes, rule evaluations and gaps.
	latency = 2 * time.Minute
)

// allowed is a threshold, extended for a long cycle.
func allowed(threshold, cycle time.Duration) time.Duration { return max(threshold, cycle*3/2) }

// expectation is an alert that must fire from due to end. It may fire from the start
// of the incident until keepFiring after over.
type expectation struct {
	alert          string
	due, end, over time.Duration
	needsLog       bool // sidecars do not read the transaction log
}

// expectations returns the alerts of a pipeline's incident.
func (h *history) expectations(p *pipeline) []expectation {
	commit, checkpoint := p.commits.cycle, p.checkpoints.cycle
	// A group commits only after its producer has, which can lengthen its interval.
	interval := commit
	if commit >= time.Minute && checkpoint > commit {
		interval += checkpoint
	}
	recovered := p.to + commit
	switch p.incident {
	case consumerStops, partitionStuck:
		due := h.after(p.from+checkpoint, allowed(time.Minute, interval)+time.Minute) + pending
		if h.mayLookLikeATest(p) {
			due = p.to // the page is not required
		}
		return []expectation{
			{alert: "KafkaGroupStopped", due: due, end: p.to, over: h.stopEnds(recovered, commit)},
			{alert: "KafkaGroupLSOLagSeconds", over: recovered},
			{alert: "KafkaGroupMayBeStopped", over: recovered}, // by an exporter that started since
		}
	case consumerSlow: // it consumes at most a sixth of the records
		wait := pending
		if !p.hasMembers() { // an exporter that has not learned it waits as long as for its stop
			wait += allowed(time.Minute, commit) - time.Minute
		}
		due := h.after(p.from+allowed(10*time.Minute, commit+time.Minute)*6/5, wait)
		return []expectation{{alert: "KafkaGroupLSOLagSeconds", due: due, end: p.to, over: recovered}, {alert: "KafkaGroupFallingBehind", over: recovered}}
	case producerKilled:
		near, deadline := p.opened+max(transactionTimeout*6/10, checkpoint+90*time.Second), p.opened+transactionTimeout
		blocked := max(p.opened+commit, min(near, p.opened+allowed(5*time.Minute, checkpoint)))
		return []expectation{
			{alert: "KafkaTransactionNearTimeout", due: h.after(near, 0), end: deadline, over: deadline},
			{alert: "KafkaLSOStalled", over: deadline}, // the page on the deadline supersedes it
			{alert: "KafkaGroupBlockedByTransaction", due: h.after(blocked, 0), end: deadline, over: deadline},
			{alert: "KafkaTransactionTimedOut", over: deadline + condition.EventLasts}, // a sidecar needs one Fetch, which may fail
			h.timedOut(deadline), h.abortedLag(p),
		}
	case lateWrite:
		return []expectation{
			{alert: "KafkaTransactionHanging", due: h.after(p.from+checkpoint, 0), end: length, over: length},
			{alert: "KafkaLSOStalled", over: length}, // the page on the hang supersedes it
			{alert: "KafkaGroupBlockedByTransaction", due: h.after(p.from+max(5*time.Minute, checkpoint+commit), time.Minute), end: length, over: length},
		}
	case abortLoop:
		return []expectation{
			{alert: "KafkaTransactionsAborting", due: h.after(p.from, 150*time.Second+pending), end: p.to, over: p.to, needsLog: true},
			{alert: "KafkaProducersNotCommitting", due: h.after(p.from, 10*time.Minute), end: p.to, over: p.to, needsLog: true},
			h.abortedLag(p),
		}
	case twinProducers:
		return []expectation{{alert: "KafkaProducersFencing", due: h.after(p.from, 30*time.Second+pending), end: p.to, over: p.to + 4*time.Minute, needsLog: true}}
	}
	return nil
}

// mayLookLikeATest reports whether an outage may have kept every exporter from learning that a group
// should run. A slow group without members must return twice after its usual pause, and has few cycles
// before its incident.
func (h *history) mayLookLikeATest(p *pipeline) bool {
	return !p.hasMembers() && p.commits.cycle > pending && len(h.outages) > 0 && h.outages[0] < p.from
}

// stopEnds returns when the reports of a stop must end. An outage keeps a firing page open, and a new
// exporter cannot tell the interrupted wait from the stop. That page ends with the next commit.
func (h *history) stopEnds(recovered, commit time.Duration) time.Duration {
	for _, outage := range h.outages {
		firing := outage > recovered-commit && outage < recovered+keepFiring
		justStarted := slices.ContainsFunc(h.restarts, func(at time.Duration) bool { return at < outage && outage < at+startPeriod })
		if firing && justStarted {
			return recovered + commit
		}
	}
	return recovered
}

// lateButWorking reports whether a healthy pipeline exceeds the default objective for long enough
// to warn. Only the producer's cycle excuses the lag of a group with members.
func (p *pipeline) lateButWorking() bool {
	oldest := p.checkpoints.cycle + p.commits.cycle
	return p.hasMembers() && oldest >= allowed(10*time.Minute, p.checkpoints.cycle)+pending
}

// abortedLag tolerates a lag alert if the exporter restarts while a slow group
// has aborted records before readable ones. The new process computes the time
// lag from the aborted records.
func (h *history) abortedLag(p *pipeline) expectation {
	e, unread := expectation{alert: "KafkaGroupLSOLagSeconds"}, p.checkpoints.cycle+p.commits.cycle
	if p.commits.cycle > pending && h.after(p.to, unread) > p.to+unread {
		e.over = p.to + unread
	}
	return e
}

// timedOut expects the alert for a timeout, unless no exporter ran to count it.
func (h *history) timedOut(at time.Duration) expectation {
	e := expectation{alert: "KafkaTransactionTimedOut", over: at + 10*time.Minute, needsLog: true}
	if h.after(at, 0) == at {
		e.due, e.end = at, h.eventEnds(at, keepFiring*3/5) // a page can inhibit this ticket
	}
	return e
}

// eventEnds returns until when the alert on an event must fire. The next exporter does not know it.
func (h *history) eventEnds(at, keptFor time.Duration) time.Duration {
	end := at + condition.EventLasts
	for _, restart := range h.restarts {
		if restart > at {
			end = min(end, restart+keptFor)
		}
	}
	return end - scrapeInterval
}

// after returns when an exporter has observed something for a time. A restart takes
// up to a minute and begins the observation again.
func (h *history) after(from, observe time.Duration) time.Duration {
	for _, restart := range h.restarts {
		if restart > from-latency && restart < from+observe+latency {
			from = restart + latency
		}
	}
	return from + observe
}

// marker returns a function that stores the series learning, may or must for a time range.
func (db *database) marker(cluster string) func(series, alert, subject string, from, to time.Duration) {
	return func(series, alert, subject string, from, to time.Duration) {
		db.fill(fmt.Sprintf("%s{cluster=%q,alertname=%q,subject=%q}", series, cluster, alert, subject), from, to)
	}
}

// expectOfReader stores the expectations of a topic with a short retention. It returns how
// many alerts must fire.
func (h *history) expectOfReader(db *database, r *reader) (required int) {
	const skipped = "KafkaGroupSkippedRecords"
	mark := db.marker(h.cluster(false))
	must := func(alert string, from, to time.Duration) {
		if from+latency < to {
			mark("must", alert, r.input.name, from+latency, to)
			required++
		}
	}
	// The other histories check the times of these.
	others := []string{"KafkaGroupStopped", "KafkaGroupMayBeStopped", "KafkaGroupLSOLagSeconds"}
	if r.conduct == isBlocked {
		others = append(others, "KafkaLSOStalled", "KafkaTransactionOwnerless", "KafkaTransactionHanging", "KafkaGroupBlockedByTransaction")
	}
	for _, alert := range others {
		mark("may", alert, r.input.name, 0, length)
	}
	if slices.Contains(harmless, r.conduct) {
		return 0
	}
	mark("may", "KafkaGroupFallingBehind", r.input.name, r.from, length)
	mark("may", "KafkaGroupCommitsLost", r.input.name, r.overtaken, length)

	for alert, left := range map[string]time.Duration{"KafkaGroupRetentionNear": r.retention / 2, "KafkaGroupRetentionImminent": r.retention / 3} {
		for step, age := range r.ages {
			// The deadline is a lower bound, which may overstate the age by an eighth.
			if now := time.Duration(step) * sweepInterval; age+age/7+time.Minute >= r.retention-left {
				mark("may", alert, r.input.name, now, now+keepFiring+latency)
			}
		}
		due := time.Duration(slices.IndexFunc(r.ages, func(age time.Duration) bool { return age >= r.retention-left })) * sweepInterval
		deadline := due + left
		observe := allowed(time.Minute, r.commits.cycle) + time.Minute
		due = h.after(max(due-observe, r.from), observe)
		if r.conduct == backfills { // its deadline is near at once, so it first waits as long as a stop does
			due = max(due, r.from+allowed(time.Minute, r.commits.cycle)+pending)
		}
		if restart, found := h.restartDuringStop(r, due); found && alert == "KafkaGroupRetentionNear" {
			// With so short a retention, a new exporter waits for a third of the time left.
			due = max(due, restart+(deadline-restart)/3)
		}
		if r.conduct != isCut {
			must(alert, due, r.overtaken)
		}
	}
	// Commits cannot show that a consumer had fetched the deleted records.
	for _, at := range r.skips {
		mark("may", skipped, r.input.name, at, at+condition.EventLasts+keepFiring+latency)
	}
	at := r.skips[0]
	if restart, found := h.restartDuringStop(r, at); found && at-restart < firstCycle {
		return required
	}
	switch lossPages := r.commitOvertaken + pending; {
	case h.after(r.overtaken, at-r.overtaken) != at: // a new exporter cannot know a skip that began before it
	case lossPages < at && !r.latest: // the group continues at the log start, so the skip can repeat that loss
		must("KafkaGroupCommitsLost", lossPages, at)
	default:
		must(skipped, at, h.eventEnds(at, keepFiring))
	}
	return required
}

// restartDuringStop returns the last restart between a reader's stop and a later time. The exporter
// that it started has not seen the reader commit.
func (h *history) restartDuringStop(r *reader, until time.Duration) (at time.Duration, found bool) {
	if r.conduct != halts && r.conduct != backfills {
		return 0, false
	}
	for _, restart := range slices.Backward(h.restarts) {
		if restart >= r.from && restart < until {
			return restart, true
		}
	}
	return 0, false
}

// expect stores the expectations of the pipelines and the job. It returns how many alerts
// must fire.
func (h *history) expect(db *database, sidecars bool) (required int) {
	mark := db.marker(h.cluster(sidecars))
	watched := slices.DeleteFunc(slices.Clone(h.pipelines), func(p *pipeline) bool { return sidecars && !p.hasMembers() })
	if j := h.job; j != nil && (!sidecars || j.joins) {
		mark("learning", "", j.name, 0, j.learned)
		for _, e := range h.expectationsOf(j) {
			mark("may", e.alert, j.name, j.from, h.after(e.over, 0)+keepFiring+latency)
			// The sidecars of a job leave with its members.
			if e.due+latency < e.end && (!sidecars || !j.byRuns()) {
				mark("must", e.alert, j.name, e.due+latency, e.end)
				required++
			}
		}
	}
	if len(watched) == 0 {
		for _, alert := range []string{"LSOExporterBlind", "LSOExporterSelectsNothing"} {
			mark("may", alert, "", 0, length)
		}
		if h.job == nil || !h.job.joins {
			mark("must", "LSOExporterBlind", "", h.after(0, pending)+latency, length)
		}
	}
	for _, p := range watched {
		mark("learning", "", p.name, 0, p.learned)
		if p.lateButWorking() {
			mark("may", "KafkaGroupLSOLagSeconds", p.name, 0, length)
		}
		for _, e := range h.expectations(p) {
			if sidecars && e.needsLog {
				continue
			}
			mark("may", e.alert, p.name, p.from, h.after(e.over, 0)+keepFiring+latency)
			if e.due+latency < e.end && bytes.Contains(db.rules, []byte(e.alert)) { // released rules lack the newer alerts
				mark("must", e.alert, p.name, e.due+latency, e.end)
				required++
			}
		}
	}
	return required
}
