package condition

import (
	"maps"
	"slices"
	"time"

	"github.com/lso-exporter/lso-exporter/internal/text"
	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/lag/identity"
	"github.com/lso-exporter/lso-exporter/lag/outage"
)

// FailedIDs holds the transactional IDs behind a condition of an application, and where each has failed.
// Unrelated services can share an application's name, such as tx, and only their topics tell them apart.
type FailedIDs map[string]failedID

type failedID struct {
	topics []string // sorted and never modified; empty if unknown
	last   time.Time
}

// OnlyElsewhere reports whether all failures are known to lie outside a topic. writer is a transactional ID
// that was seen in that topic, or empty. Its failures always count, because a transaction can fail before it
// reaches the topic.
func (m FailedIDs) OnlyElsewhere(topic, writer string) bool {
	for id, f := range m {
		if len(f.topics) == 0 || id == writer || slices.Contains(f.topics, topic) {
			return false
		}
	}
	return len(m) > 0
}

// OnAny reports whether some transactional ID is known to have failed on a topic that matches.
func (m FailedIDs) OnAny(matches func(topic string) bool) bool {
	for _, f := range m {
		if slices.ContainsFunc(f.topics, matches) {
			return true
		}
	}
	return false
}

// HasAny reports whether one of some transactional IDs has failed.
func (m FailedIDs) HasAny(ids []string) bool {
	return slices.ContainsFunc(ids, func(id string) bool { _, failed := m[id]; return failed })
}

// TopicsOf returns the topics on which a transactional ID is known to have failed. Callers must not modify them.
func (m FailedIDs) TopicsOf(id string) []string { return m[id].topics }

// Only returns the failures of one transactional ID. Their topics are unknown if m lacks it.
func (m FailedIDs) Only(id string) FailedIDs { return FailedIDs{id: m[id]} }

// addAbort records a transaction that did not commit.
func (m FailedIDs) addAbort(e lag.EndedTransaction, at time.Time) {
	m.add(e.ID, failedID{last: at, topics: e.AbortedOn})
}

// add joins a failure with the earlier ones of its ID.
func (m FailedIDs) add(id string, f failedID) {
	topics := slices.Concat(m[id].topics, f.topics)
	slices.Sort(topics)
	m[id] = failedID{slices.Compact(topics), f.last}
}

// forgetBefore drops the IDs that have not failed since a time. A producer can take a new ID at every start.
func (m FailedIDs) forgetBefore(since time.Time) {
	maps.DeleteFunc(m, func(_ string, f failedID) bool { return f.last.Before(since) })
}

// describeTopics says where the producers behind a condition have failed. It is empty if that is unknown.
func (c *Condition) describeTopics() string {
	failed := c.Failed
	if identity.Shared(c.Application) && c.Cause.TransactionalID != "" {
		failed = failed.Only(c.Cause.TransactionalID) // the other producers may be unrelated
	}
	var topics []string
	for _, f := range failed {
		for _, topic := range f.topics {
			if topic != outage.OffsetsTopic { // it identifies no service
				topics = append(topics, labelText(topic))
			}
		}
	}
	if len(topics) == 0 {
		return ""
	}
	slices.Sort(topics)
	topics = slices.Compact(topics)
	return "The application's aborted transactions wrote to " + text.Noun(len(topics), "topic") + " " + text.List(topics, maxTopics, more) + "."
}
