package diagnose

import (
	"fmt"
	"time"

	"github.com/lso-exporter/lso-exporter/internal/defaults"
	"github.com/lso-exporter/lso-exporter/internal/text"
	"github.com/lso-exporter/lso-exporter/judge/alert"
	"github.com/lso-exporter/lso-exporter/judge/condition"
	"github.com/lso-exporter/lso-exporter/judge/delay"
	"github.com/lso-exporter/lso-exporter/lag"
)

// Alert is an alert as its exporter has decided and written it (docs/reference/alerts.md).
type Alert struct {
	Name     string `json:"alert"`
	Severity string `json:"severity"`
	// State is due, pending, undecided, superseded or ended.
	State string `json:"state"`
	// MayBeFiring means that the alert is not due, but that Prometheus can be firing it nevertheless.
	MayBeFiring bool `json:"may_be_firing,omitempty"`

	// The subject. Fields that do not apply are absent.
	Group           string        `json:"group,omitempty"`
	Topic           string        `json:"topic,omitempty"`
	Partition       *int32        `json:"partition,omitempty"`
	Application     string        `json:"application,omitempty"`
	TransactionalID string        `json:"transactional_id,omitempty"`
	Broker          *lag.BrokerID `json:"broker,omitempty"`
	// Affects is "coordinators" on that step of a Kafka fault.
	Affects string `json:"affects,omitempty"`

	// Team is that of the declared application to which the alert goes.
	Team string `json:"team,omitempty"`

	// Since is when the problem began. DueInSeconds is the time until a pending alert is due.
	Since        time.Time `json:"since"`
	DueInSeconds *float64  `json:"due_in_seconds,omitempty"`
	// Delay names why the alert is not due (docs/concepts/paging.md), and DelayReason says so in a sentence.
	Delay       string `json:"delay,omitempty"`
	DelayReason string `json:"delay_reason,omitempty"`
	// Deadline is when records can be lost, if that is near.
	Deadline time.Time `json:"deadline,omitzero"`

	Summary  string `json:"summary"`
	NextStep string `json:"next_step"`
	Command  string `json:"command"`
	Detail   string `json:"detail"`
	Runbook  string `json:"runbook"`
}

func newAlert(a *alert.Alert) Alert {
	out := Alert{
		Name: a.Name, Severity: a.Severity(), State: string(a.State), MayBeFiring: a.MayBeFiring(),
		Group: a.Group, Topic: a.Topic, Application: a.Application(), Affects: string(a.Affects), Team: a.Team,
		Since: a.Since, Deadline: a.Deadline,
		Summary: a.Title, NextStep: a.Step, Command: a.Command, Detail: a.WholeDetail(), Runbook: runbookOf(a.Kind),
	}
	out.Partition, out.Broker = a.Numbers()
	if a.Transaction != nil {
		out.TransactionalID = a.Transaction.TransactionalID
	}
	if a.Delay != nil {
		out.Delay = a.Delay.Name
		out.DelayReason = describeDelay(a)
	}
	if a.State == alert.Pending {
		out.DueInSeconds = new(a.DueIn().Seconds())
	}
	return out
}

// describeDelay says why an alert is not due. A delay that depends on the alert's setting names it.
func describeDelay(a *alert.Alert) string {
	switch {
	case a.Delay == delay.Threshold && a.Kind.Setting != "":
		return "The wait is set by " + a.Kind.Setting + "."
	case a.Delay == delay.FewFailures && a.Kind == condition.NotCommitting:
		return fmt.Sprintf("%s It pages with the next timeout once the failures have lasted for %s (%s by default). Other aborts must last twice as long.",
			a.Delay.Why, a.Kind.Setting, text.Span(defaults.Thresholds[a.Kind.Setting]))
	}
	return a.Delay.Why
}

// Due reports whether the alert fires.
func (a Alert) Due() bool { return a.State == string(alert.Due) }

// When says in a few words whether the alert fires, or when it will. It completes "The alert is".
func (a Alert) When() string {
	switch alert.State(a.State) {
	case alert.Due:
		return "firing"
	case alert.Ended:
		return "ended, and resolves in a few minutes"
	case alert.Pending:
		if a.DueInSeconds == nil { // in a damaged response
			return "not due yet"
		}
		return "due in " + spanOfSeconds(*a.DueInSeconds)
	case alert.Undecided:
		if a.Delay == delay.OnlyTransactions.Name {
			return "turned off"
		}
		return "not confirmed"
	case alert.Superseded:
		return "postponed"
	}
	return a.State
}
