package diagnose

import (
	"cmp"
	"strconv"
	"time"

	"github.com/lso-exporter/lso-exporter/internal/judge/alert"
	"github.com/lso-exporter/lso-exporter/lag"
)

// Alert is an alert as its exporter has decided and written it (docs/reference/alerts.md).
type Alert struct {
	Name     string `json:"alert"`
	Severity string `json:"severity"`
	// State is due, pending, undecided, superseded or ended.
	State string `json:"state"`

	// The subject. Fields that do not apply are absent.
	Group           string        `json:"group,omitempty"`
	Topic           string        `json:"topic,omitempty"`
	Partition       *int32        `json:"partition,omitempty"`
	Application     string        `json:"application,omitempty"`
	TransactionalID string        `json:"transactional_id,omitempty"`
	Broker          *lag.BrokerID `json:"broker,omitempty"`
	// Affects is "coordinators" on that step of a Kafka fault.
	Affects string `json:"affects,omitempty"`

	// Since is when the problem began. DueInSeconds is the time until a pending alert is due.
	Since        time.Time `json:"since"`
	DueInSeconds *float64  `json:"due_in_seconds,omitempty"`
	// Delay names why the alert is not due (docs/concepts/delays.md), and DelayReason says so in a sentence.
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
		Name: a.Name, Severity: a.Severity(), State: string(a.State), Group: a.Group, Topic: a.Topic, Application: a.Application(), Affects: string(a.Affects),
		Since: a.Since, Deadline: a.Deadline, Summary: a.Title, NextStep: a.Step, Command: a.Command, Detail: a.WholeDetail(), Runbook: runbookOf(a.Kind),
	}
	if n, err := strconv.ParseInt(a.Partition, 10, 32); err == nil {
		out.Partition = new(int32(n))
	}
	if n, err := strconv.ParseInt(a.Broker, 10, 32); err == nil {
		out.Broker = new(lag.BrokerID(n))
	}
	if a.Transaction != nil {
		out.TransactionalID = a.Transaction.TransactionalID
	}
	if a.Delay != nil {
		out.Delay = a.Delay.Name
		out.DelayReason = a.Delay.Why
	}
	if a.State == alert.Pending {
		out.DueInSeconds = new(a.DueIn().Seconds())
	}
	return out
}

// Due reports whether the alert fires.
func (a Alert) Due() bool { return a.State == string(alert.Due) }

// When says in a few words whether the alert fires, or when it will.
func (a Alert) When() string {
	switch alert.State(a.State) {
	case alert.Due:
		return "firing"
	case alert.Pending:
		return "fires in " + span(time.Duration(*a.DueInSeconds*float64(time.Second)))
	case alert.Undecided:
		return "not confirmed"
	case alert.Ended:
		return "ended, and resolves in a few minutes"
	}
	return a.State
}

// Notification is the first of some alerts that reach on-call together, and the number of the others.
type Notification struct {
	Alert
	More int
}

// Notifications joins the alerts that have one name, state and application or group. It keeps their
// order, and omits superseded alerts.
func Notifications(alerts []Alert) (joined []Notification) {
	type cause struct{ name, state, owner string }
	index := make(map[cause]int)
	for _, a := range alerts {
		c := cause{a.Name, a.State, cmp.Or(a.Application, a.Group, a.Topic, a.Summary)}
		switch i, found := index[c]; {
		case a.State == string(alert.Superseded):
		case found:
			joined[i].More++
		default:
			index[c] = len(joined)
			joined = append(joined, Notification{Alert: a})
		}
	}
	return joined
}
