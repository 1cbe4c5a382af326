package diagnose

import (
	"fmt"

	"github.com/lso-exporter/lso-exporter/internal/manual"
	"github.com/lso-exporter/lso-exporter/internal/quote"
	"github.com/lso-exporter/lso-exporter/internal/text"
	"github.com/lso-exporter/lso-exporter/judge/condition"
	"github.com/lso-exporter/lso-exporter/lag"
)

var runbooks = manual.URL("runbooks/")

// runbookOf returns the URL of the runbook of a kind's alert.
func runbookOf(k *condition.Kind) string { return runbooks + k.Runbook + ".md" }

// Condition is one thing that is wrong with one subject (docs/concepts/paging.md). Its alert fires
// once the condition has held for that alert's threshold.
type Condition struct {
	Condition string `json:"condition"`
	Alert     string `json:"alert"`

	// The subject. Fields that do not apply are absent.
	Group       string        `json:"group,omitempty"`
	Topic       string        `json:"topic,omitempty"`
	Partition   *int32        `json:"partition,omitempty"`
	Application string        `json:"application,omitempty"`
	Broker      *lag.BrokerID `json:"broker,omitempty"`

	// Seconds is how long the condition has held.
	Seconds  float64  `json:"seconds"`
	Headline string   `json:"headline"`
	Meaning  []string `json:"meaning"`
	NextStep string   `json:"next_step"`
	// Commands carry out NextStep.
	Commands []string `json:"commands,omitempty"`
	Runbook  string   `json:"runbook"`
	// Explained means that an entry in Transactions or Groups describes the condition in more detail.
	Explained bool `json:"explained,omitempty"`
}

// OfKafka reports whether the condition is a fault of Kafka itself.
func (c Condition) OfKafka() bool { return c.Condition == condition.Unavailable.Name }

func newCondition(c *condition.Condition, explained bool) Condition {
	out := Condition{
		Condition: c.Kind.Name, Alert: c.Kind.Alert, Group: c.Group, Topic: c.Topic, Application: c.Application + c.Cause.Application,
		Seconds: c.For.Seconds(), Meaning: []string{c.Kind.Impact}, NextStep: c.NextStep(), Runbook: runbookOf(c.Kind), Explained: explained,
	}
	if c.Detail != "" {
		out.Meaning = append(out.Meaning, c.Detail)
	}
	out.Partition, out.Broker = c.Numbers()
	subject := quote.Name(c.Topic)
	if out.Partition != nil {
		subject += "-" + c.Partition
	}
	switch {
	case out.Broker != nil:
		subject = "broker " + c.Broker
	case c.Kind.OfProof():
		subject = "the exporter"
	case c.Kind.Level == condition.Application && c.Topic != "":
		subject = "application " + quote.Name(c.Application) + " on " + subject
	case c.Kind.Level == condition.Application:
		subject = "application " + quote.Name(c.Application)
	case c.Kind.Level != condition.Partition:
		subject = "group " + quote.Name(c.Group) + " on " + subject
	}
	when := "for at least " + text.Span(c.For) // it can have begun before the first sweep
	if c.Kind.Event {
		when = text.Span(c.For) + " ago"
	}
	out.Headline = fmt.Sprintf("%s %s (%s)", subject, c.Summary(), when)
	return out
}
