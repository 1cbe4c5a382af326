package diagnose

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/lso-exporter/lso-exporter/internal/defaults"
	"github.com/lso-exporter/lso-exporter/internal/text"
	"github.com/lso-exporter/lso-exporter/judge"
	"github.com/lso-exporter/lso-exporter/judge/alert"
	"github.com/lso-exporter/lso-exporter/judge/condition"
	"github.com/lso-exporter/lso-exporter/lag"
)

// Watch collects the judged views of consecutive sweeps for a report. It is not safe for
// concurrent use.
//
// For a quick report, run the tracker with [lag.Policy.FetchEarly].
type Watch struct {
	options Options
	started time.Time // when the first sweep ended
	last    *lag.View
	judged  *condition.Set // of last
	decided *alert.Set     // of last
	sweeps  int
	audit   *lag.Audit
	denied  DeniedTopics

	evidence map[*lag.Blocker]lag.Evidence // on blockers of the last view

	// reached is set once a broker has responded.
	reached bool
	// failingSince is the start of the current run of sweeps with transient errors, or
	// zero.
	failingSince time.Time

	// first holds the first observation of each committed offset, for consume rates.
	first map[commitKey]observation
	// notFound has the selected producers that the caller could not find.
	notFound []NotChecked
	// unreadable holds the topics without the Read ACL. It is kept across sweeps because
	// a denied Fetch is not repeated in every sweep.
	unreadable map[string]bool
	denials    recentDenials
	// outputs is empty unless the watch is Unending. A single diagnosis sees too little to rule a topic out.
	outputs lag.Outputs
}

// commitKey identifies a committed offset.
type commitKey struct {
	group, topic string
	partition    int32
}

// observation is a committed offset at a time.
type observation struct {
	offset lag.Offset
	at     time.Time
}

// NewWatch returns a watch that has seen nothing yet. Without Options.Principal, ACL commands have
// the placeholder "User:NAME".
func NewWatch(o Options) *Watch {
	if o.Principal == nil {
		o.Principal = func() string { return "User:NAME" }
	}
	o.AbandonedAfter = cmp.Or(o.AbandonedAfter, defaults.GroupSeen)
	return &Watch{options: o, first: make(map[commitKey]observation), unreadable: make(map[string]bool), denials: make(recentDenials), outputs: make(lag.Outputs)}
}

// Audited sets the report's audit. The default is the last view's.
func (w *Watch) Audited(a *lag.Audit) { w.audit = a }

// See records the result of the next sweep.
func (w *Watch) See(result judge.Result) {
	view := result.View
	if w.sweeps == 0 {
		w.started = view.Ended
	}
	w.last, w.judged, w.decided = view, result.Conditions, result.Alerts
	w.sweeps++
	if !w.reached && view.Failure == "" {
		w.reached, w.failingSince = true, time.Time{} // a slow bootstrap server must not use up the brokers' retries
	}
	switch {
	case !w.hasTransientError(view):
		w.failingSince = time.Time{}
	case w.failingSince.IsZero():
		w.failingSince = view.Ended
	}
	if view.Cluster.IsKnown() {
		maps.DeleteFunc(w.unreadable, func(name string, _ bool) bool { return view.Topic(name) == nil })
	}
	if len(w.unreadable) > 0 {
		w.forgetDenials(view)
	}
	w.denials.observe(view)
	for _, m := range view.Missed {
		if topic := m.Resource.Name; m.Resource.Type == lag.ResourceTopic && m.Kind == lag.MissUnauthorized && !view.Hides(topic) {
			w.unreadable[topic] = true
		}
	}
	if w.options.Unending {
		w.noteOutputs(view)
		return
	}
	for i := range view.Groups {
		w.recordFirst(&view.Groups[i])
	}
}

// Snapshot returns a watch that reports on the views seen so far. Its reports may be built
// concurrently with each other, and while w sees further views.
func (w *Watch) Snapshot() *Watch {
	own := *w
	own.first, own.unreadable, own.notFound = maps.Clone(w.first), maps.Clone(w.unreadable), slices.Clone(w.notFound)
	own.denials, own.outputs = maps.Clone(w.denials), maps.Clone(w.outputs)
	return &own
}

// forgetDenials removes a topic from w.unreadable once a Fetch has returned its records.
func (w *Watch) forgetDenials(view *lag.View) {
	fetched := func(row lag.GroupPartitionView) bool {
		return row.Readable.OrZero() > 0 || row.RecordSeen
	}
	for i := range view.Groups {
		for _, t := range view.Groups[i].Topics {
			if w.unreadable[t.Topic] && slices.ContainsFunc(t.Partitions, fetched) {
				delete(w.unreadable, t.Topic)
				w.denials.forgetRead(t.Topic)
			}
		}
	}
}

// recordFirst keeps the committed offsets of a group that were not seen before.
func (w *Watch) recordFirst(g *lag.GroupView) {
	for _, t := range g.Topics {
		for _, row := range t.Partitions {
			key := commitKey{g.Name, t.Topic, row.Partition}
			if committed, known := row.Committed.Get(); known && w.first[key].at.IsZero() {
				w.first[key] = observation{committed, w.last.Ended}
			}
		}
	}
}

// readsUncommitted reports whether a group is known to use read_uncommitted on a topic.
func (w *Watch) readsUncommitted(group string, topic *lag.GroupTopicView) bool {
	if topic.ReadUncommitted {
		return true
	}
	return w.options.ReadUncommitted != nil && w.options.ReadUncommitted(group)
}

// watched is the time from the first sweep to the last.
func (w *Watch) watched() time.Duration { return w.last.Ended.Sub(w.started) }

// pace returns how many offsets per second a group has committed; 0 if unknown.
func (w *Watch) pace(group, topic string, row *lag.GroupPartitionView) float64 {
	first, seen := w.first[commitKey{group, topic, row.Partition}]
	committed, known := row.Committed.Get()
	if !seen || !known || !w.last.Ended.After(first.at) {
		return 0
	}
	return float64(committed-first.offset) / w.last.Ended.Sub(first.at).Seconds()
}

// transient lists the collection errors that are worth another sweep.
var transient = []lag.MissKind{
	lag.MissLeaderChanged, lag.MissOffsetNotAvailable, lag.MissTopicGone, lag.MissInconsistent, lag.MissNoCoordinator, lag.MissDeadline,
	lag.MissUnreachable, lag.MissTimeout, lag.MissSuspended, lag.MissThrottled,
}

// retryFor limits retries after transient errors. It spans several sweeps, because a
// broker that timed out is in backoff for the next two.
// A slow broker whose first response comes after the retries is reported as if it did not respond.
const retryFor = 10 * time.Second

// hasTransientError reports whether a view has a relevant transient error. A cluster
// that never responded is not retried.
func (w *Watch) hasTransientError(view *lag.View) bool {
	if view.Failure != "" {
		slowSeed := func(m lag.Miss) bool { return m.Kind == lag.MissDeadline }
		return w.reached || slices.ContainsFunc(view.Missed, slowSeed)
	}
	selected := w.options.In(view)
	return slices.ContainsFunc(view.Missed, func(m lag.Miss) bool {
		return slices.Contains(transient, m.Kind) && !selected.elsewhere(m.Resource)
	})
}

// Pending describes the verdicts that another sweep could settle.
//
// A hang takes two sweeps to confirm. An open transaction is watched until it ends or is a minute old,
// and a group until it commits or counts as stopped.
func (w *Watch) Pending() []string {
	r := w.reporter()
	r.transactions()
	r.groups()
	var pending []string
	verdicts, shareReaders := 0, r.unknownIsolation()
	for i := range w.last.Topics {
		topic := &w.last.Topics[i]
		mayBlockShares := slices.ContainsFunc(shareReaders, func(g groupOn) bool { return g.topic == topic.Name })
		for j := range topic.Partitions {
			p := r.withBlocker(topic.Name, &topic.Partitions[j])
			if p == nil || !r.unsettled(topic.Name, p) {
				continue
			}
			if mayBlockShares || r.selectsBlocked(topic.Name, p) {
				verdicts++
			}
		}
	}
	if verdicts > 0 {
		pending = append(pending, "the blocker of "+text.Count(verdicts, "partition"))
	}
	if groups := r.countGroups(func(g *Group) bool { return g.waiting }); groups > 0 {
		pending = append(pending, "the next commit of "+text.Count(groups, "group"))
	}
	if !w.failingSince.IsZero() && w.last.Ended.Sub(w.failingSince) < retryFor {
		pending = append(pending, "a retry of failed requests")
	}
	return pending
}

// unsettled reports whether another sweep could change a partition's verdict.
func (r *reporter) unsettled(topic string, p *lag.PartitionView) bool {
	switch b := p.Blocker; b.Verdict {
	case lag.OngoingTransaction:
		// The transaction may be a short checkpoint, so wait for its end.
		mayBeCheckpoint := !p.UsualTransaction.IsKnown() && b.Age < min(r.StillAfter, 6*r.HeldAfter)
		return mayBeCheckpoint && r.stallConfirmed(topic, p.Number) && !p.NearTimeout()
	case lag.Completing:
		return !r.stallConfirmed(topic, p.Number)
	case lag.Unknown:
		worthRetrying := transientReasons[b.Reason] && r.watched() < r.HeldAfter+time.Minute/2
		return !r.stallConfirmed(topic, p.Number) || worthRetrying
	}
	return false
}

// transientReasons are the reasons that the next lookup may resolve.
var transientReasons = map[lag.Reason]bool{
	lag.ReasonNotYetConfirmed: true, lag.ReasonStaleAnswer: true, lag.ReasonUnexpectedState: true,
	lag.ReasonLeaderChanged: true, lag.ReasonCoordinatorLoading: true, lag.ReasonCoordinatorUnavailable: true,
	lag.ReasonBudget: true,
}
