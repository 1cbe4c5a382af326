// Package alert turns conditions into alerts. An [Alert] holds the whole decision: the state, any
// replacement by a more specific alert, and the text. Metrics, reports, the status page and the API
// only present alerts, and the Prometheus rules only forward them.
//
// The package is pure: it has no clock, goroutine or I/O. docs/reference/alerts.md explains alerts to
// operators.
package alert

import (
	"cmp"
	"slices"
	"time"

	"github.com/lso-exporter/lso-exporter/judge/advice"
	"github.com/lso-exporter/lso-exporter/judge/condition"
	"github.com/lso-exporter/lso-exporter/judge/delay"
	"github.com/lso-exporter/lso-exporter/judge/handover"
	"github.com/lso-exporter/lso-exporter/lag"
)

// State is how far an alert has come.
type State string

// The states, most urgent first.
const (
	// Due: on-call must be told. The alert stays due until a sweep sees its subject healthy.
	Due State = "due"
	// Pending: the alert becomes due if its condition lasts until DueAfter.
	Pending State = "pending"
	// Undecided: this exporter lacks the evidence for the alert, which an earlier exporter may have had. An alert
	// that is turned off has this state too.
	Undecided State = "undecided"
	// Superseded: a more specific alert on the same subject is due, or an alert on the same transaction
	// stands for this alert.
	Superseded State = "superseded"
	// Ended: the subject is healthy again, but Prometheus keeps the alert firing for a few minutes.
	Ended State = "ended"

	// incomplete: the alert is not published, because its text still lacks a fact that is being read.
	incomplete State = "incomplete"
)

var statesByUrgency = []State{Due, Pending, Undecided, Superseded, Ended}

// Key identifies an alert. Several kinds of conditions can have one name.
type Key struct {
	Name string
	condition.Subject
}

// Alert is one thing that on-call is told, or may be told soon.
type Alert struct {
	Key
	// Kind is the kind of the alert's condition.
	Kind  *condition.Kind
	State State

	// Since is when the problem began, as far as this exporter knows. For is its age, and DueAfter
	// the age from which the alert is due, or condition.Never.
	Since         time.Time
	For, DueAfter time.Duration
	// Delay is why the alert is not due. It is nil for an alert that is due or has ended.
	Delay *delay.Reason
	// Episode, Objective, Configured and Handover come from the condition. The rules use them to add
	// what earlier exporters knew.
	Episode, Objective string
	Configured         bool
	Handover           handover.Request

	// Interrupted means that For leaves out an outage, so the rules must not continue the episode.
	Interrupted bool
	// MissedDeadline comes from the condition. No page stands for such a timeout.
	MissedDeadline bool
	// NeverSeen comes from the condition.
	NeverSeen bool
	// Failed comes from the condition. Reports select by it, also after the condition has ended.
	Failed condition.FailedIDs
	// Aborting is the application whose aborts or timeouts the text on a group's wait names, or empty.
	Aborting string
	// Recovered means that the alert has ended because its group works again. An alert also ends if its subject
	// is deleted or retired, or by a reload.
	Recovered bool

	// Team is that of the declared application of the alert's group, or else of its producer. A blocked group's
	// alert is about that group, so it never has the team of the blocker.
	Team string

	Text
	// Transaction is the cause of the alert. It is nil unless Kind.OfTransaction is set.
	Transaction *Transaction

	// delays decide State, DueAfter and Delay.
	delays delay.List
	// threshold is the DueAfter of the condition. Unlike that of a due alert, it can exceed For.
	threshold time.Duration
	// partitions are the partitions that an alert on a group concerns. An empty list means all.
	partitions []int32
	// seen is when a view last had the alert's condition, and ended when the subject was seen healthy.
	seen, ended time.Time
	// lastDue is when the alert was last due. It is zero once Prometheus must have resolved the alert.
	lastDue time.Time
	// ofOutage means that Kafka does not serve the alert's subject, and that the alert was not due before.
	ofOutage bool
	// notBefore is the least DueAfter of an alert that was superseded.
	notBefore time.Duration
	// producer is the application that has failed together with a stopped group, if that is known.
	producer string
	// declared is the declared application of the alert's group or ended hang, or empty.
	declared string
	// ownObjective comes from the condition.
	ownObjective bool
	// leavesTime comes from the condition.
	leavesTime bool
	// figures are those that the text gives for a group's lag.
	figures figures
	// standing is decided when the alert appears.
	standing standing
	// reconfigured means that the settings have changed since a view last had the alert's condition.
	reconfigured bool
	// newerThanExporter means that the alert cannot have been due before this exporter started.
	newerThanExporter bool
}

// Text is what an alert says. It changes only when a fact does, because every text is a series.
type Text struct {
	// Title says what is wrong, and the time left if a deadline is near.
	Title string
	// Step is the first thing to do. Command carries it out, or gives the report that does.
	Step, Command string
	// Detail has the further facts.
	Detail string
	// Finding is the cause of a stop in a sentence, for a report on that group. Title has the same words.
	// Evidence supports it, and is a part of Detail. Both may be empty.
	Finding, Evidence string
	// Waiting names the applications that wait for a Kafka fault, as far as this exporter knows. It is no
	// part of Detail, because the rules join what all exporters know.
	Waiting string
	// Deadline is when records can be lost. It is zero if that is unknown or far away.
	Deadline time.Time
	// RelatedID is the transactional ID to which an alert on a group refers, because it may be the group's own
	// producer. The group's report includes that transaction.
	RelatedID string

	// longStep is the step that Step has replaced, because it did not fit into a label.
	longStep string
	// printedLoss is the time that the text gives for a loss to retention. It follows Deadline in steps.
	printedLoss time.Time
}

// WholeStep returns the step for a report, which has no limit on its length.
func (t Text) WholeStep() string { return cmp.Or(t.longStep, t.Step) }

// Cause returns the finding on a stop with its evidence.
func (t Text) Cause() string { return sentences(t.Finding, t.Evidence) }

// WholeDetail returns the detail with the applications that wait.
func (t Text) WholeDetail() string { return sentences(t.Detail, t.Waiting) }

// NextStep returns the step with its command.
func (t Text) NextStep() string { return t.Step + beforeCommand + t.Command }

const beforeCommand = " Run: "

// Transaction is the transaction behind an alert.
type Transaction struct {
	condition.Cause
	// LastStable is the offset at which the transaction holds the partition of the alert.
	LastStable string
	// Blocked are the groups that wait on its topic, sorted.
	Blocked []string
	// Partial means that the transaction's verdict or outcome is unknown. Another exporter may know more.
	Partial bool
	// Writes means that this exporter is the sidecar of an application that writes to the topic.
	Writes bool
}

// Critical reports whether the alert is a page.
func (a *Alert) Critical() bool { return a.Kind.Critical }

// Severity returns the value of the label severity.
func (a *Alert) Severity() string {
	if a.Critical() {
		return "critical"
	}
	return "warning"
}

// Application returns the application that the alert is about, or whose transaction causes it.
func (a *Alert) Application() string {
	if a.Transaction != nil {
		return a.Transaction.Application
	}
	return cmp.Or(a.Subject.Application, a.declared, a.producer)
}

// setOwner applies the operator's declarations. The view may lack the alert's group, as after its deletion.
func (a *Alert) setOwner(view *lag.View, c *condition.Condition, applicationOfGroup func(string) string) {
	if a.Group != "" && applicationOfGroup != nil {
		a.declared = applicationOfGroup(a.Group)
	}
	if c.Kind.OfEndedHangs() {
		ends := condition.EndedBehind(view, c)
		if at := slices.IndexFunc(ends, func(e lag.EndedHang) bool { return view.Application(e.Application) != nil }); at >= 0 {
			a.declared = ends[at].Application
		}
	}
	owner := a.Application()
	if a.Group != "" && a.Transaction != nil {
		owner = a.declared
	}
	if declared := view.Application(owner); declared != nil {
		a.Team = declared.Team
	}
}

// Forwarded reports whether the rules can use the alert. They need a superseded one only to continue
// what an earlier exporter has raised.
func (a *Alert) Forwarded() bool {
	switch {
	case a.delays.Has(delay.OnlyTransactions):
		return false // they could begin it by what they remember
	case a.State == Superseded:
		return !a.newerThanExporter
	}
	return a.State != Ended
}

// DueIn returns the time until a pending alert is due.
func (a *Alert) DueIn() time.Duration { return a.DueAfter - a.For }

// Set holds the alerts of one view. It is immutable.
type Set struct {
	// All holds the alerts, most urgent first.
	All []Alert
	// Current means that the absence of an alert shows that the alert has ended. Current is false while
	// the exporter reads nothing, and until a new exporter has read everything once, or has seen
	// Kafka work despite a fault.
	Current bool
	// Commands has written the commands of the alerts. Reports use it for theirs.
	Commands advice.Commands
}

// sortByUrgency orders alerts by state. Due alerts follow their severity, then their deadline, and
// pending alerts follow the time until they are due. The order is otherwise the order of the
// conditions.
func sortByUrgency(alerts []Alert) {
	slices.SortStableFunc(alerts, func(a, b Alert) int {
		if a.State != b.State {
			return slices.Index(statesByUrgency, a.State) - slices.Index(statesByUrgency, b.State)
		}
		if a.State == Pending {
			return cmp.Or(cmp.Compare(a.DueIn(), b.DueIn()), trueFirst(a.Critical(), b.Critical()))
		}
		return cmp.Or(trueFirst(a.Critical(), b.Critical()), trueFirst(!a.Deadline.IsZero(), !b.Deadline.IsZero()), a.Deadline.Compare(b.Deadline))
	})
}

func trueFirst(a, b bool) int {
	switch {
	case a == b:
		return 0
	case a:
		return -1
	}
	return 1
}

// yield withholds an alert for which another alert stands, until some time after that alert ends.
func (a *Alert) yield(r *delay.Reason) {
	a.withhold(r)
	a.notBefore = a.For + delay.Settle
}

// withhold delays an alert while another alert stands for it, so that the rules cannot begin it either.
func (a *Alert) withhold(r *delay.Reason) {
	a.Handover.Unlearned = ""
	a.Handover.Pause = handover.Pause{}
	a.delay(r, delay.Open)
}

// turnOff keeps an alert from being due for as long as the operator wants. It then stands for no other alert.
func (a *Alert) turnOff() {
	a.delays = nil
	a.withhold(delay.OnlyTransactions)
}

// delay keeps an alert from beginning until its problem has an age.
func (a *Alert) delay(r *delay.Reason, until time.Duration) { a.decide(a.delays.With(r, until)) }

// decide gives an alert the state that follows from its delays.
func (a *Alert) decide(delays delay.List) {
	last := delays.Decide()
	a.delays = delays
	a.DueAfter = last.Until
	a.Delay = last.Reason
	switch {
	case a.For >= last.Until:
		a.State = Due
		a.Delay = nil
	case last.End == delay.OtherAlert:
		a.State = Superseded
	case last.Reason == delay.Outcome:
		a.State = incomplete
	case last.Until == delay.Open:
		a.State = Undecided
	default:
		a.State = Pending
	}
}
