package condition

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/lag/identity"
	"github.com/lso-exporter/lso-exporter/lag/outage"
)

// producer is one transactional ID of a subject. Without an ID it is the whole subject, whose IDs may change
// with every restart.
type producer struct {
	Subject
	id string
	// anyTopic is set only for scattered.
	anyTopic bool
}

// scattered stands for a service that has no name, takes a new ID at each start, and fails on another topic each
// time. Unrelated restarts look the same at first, so it has a condition only once it pages.
var scattered = producer{Subject: Subject{Application: identity.Unnamed}, anyTopic: true}

// producersOf returns the producers that a transaction counts for.
func producersOf(subject Subject, id string) [2]producer {
	return [2]producer{{Subject: subject}, {Subject: subject, id: instanceOf(subject.Application, id)}}
}

// instanceOf returns what the transactional IDs of one instance have in common. A subtask of SeaTunnel takes a new
// ID for each checkpoint, and a healthy job on the same topic must not hide it.
func instanceOf(application, id string) string {
	if application == identity.SeaTunnel && id != "" {
		return identity.Of(application, id)
	}
	return id
}

// includes reports whether a transaction on a topic may be the producer's.
func (p producer) includes(c Cause, topic string) bool {
	switch {
	case p.Application != c.Application:
		return false
	case p.id != "":
		return p.id == instanceOf(c.Application, c.TransactionalID)
	}
	return p.Topic == "" || p.Topic == topic
}

// producerTopics gives each failing producer of a shared application (identity.Shared) one of its topics. That
// topic is part of the subject of its conditions, so unrelated producers have separate alerts.
//
// A producer gets its first topic by name that no producer with other topics has. IDs that write to the same
// topics share a subject, because they can be the instances or the restarts of one service.
type producerTopics struct {
	ofID    map[string]claim // by transactional ID
	claimed map[Subject]claim
}

// A claim is a producer's hold on a subject.
type claim struct {
	Subject
	topics string // of the producer, sorted and joined
	until  time.Time
}

func newProducerTopics() *producerTopics {
	return &producerTopics{ofID: make(map[string]claim), claimed: make(map[Subject]claim)}
}

// observe applies the failures of a view. The transaction log comes before a Fetch, which shows only one topic.
func (m *producerTopics) observe(view *lag.View) {
	for i := range view.PastLog.TimedOut {
		m.add(&view.PastLog.TimedOut[i], view.Ended)
	}
	for e := range view.EndedTransactions {
		if e.Result != lag.Committed {
			m.add(e, view.Ended)
		}
	}
	maps.DeleteFunc(m.ofID, func(_ string, c claim) bool { return view.Ended.After(c.until) })
	maps.DeleteFunc(m.claimed, func(_ Subject, c claim) bool { return view.Ended.After(c.until) })
}

func (m *producerTopics) add(e *lag.EndedTransaction, now time.Time) {
	if !identity.Shared(e.Application) {
		return
	}
	c, known := m.ofID[e.ID]
	if !known {
		topics := slices.DeleteFunc(slices.Sorted(slices.Values(e.AbortedOn)), func(topic string) bool { return topic == outage.OffsetsTopic })
		if len(topics) == 0 {
			return
		}
		c = m.choose(e.Application, topics)
	}
	c.until = now.Add(max(e.Timeout, e.Duration.OrZero()) + EventLasts) // no condition outlasts that
	m.ofID[e.ID] = c
	if held, taken := m.claimed[c.Subject]; !taken || held.topics == c.topics {
		m.claimed[c.Subject] = c
	}
}

// choose returns the claim for a new ID. If all its topics are taken, it shares the first.
func (m *producerTopics) choose(application string, topics []string) claim {
	c := claim{Application: application, topics: strings.Join(topics, ",")}
	heldBy := func(holder string) int {
		return slices.IndexFunc(topics, func(topic string) bool {
			return m.claimed[Subject{Application: application, Topic: topic}].topics == holder
		})
	}
	at := heldBy(c.topics)
	if at < 0 {
		at = max(heldBy(""), 0)
	}
	c.Topic = topics[at]
	return c
}

// subjectOf returns the subject of a failed transaction. It has no topic if none is known.
func (m *producerTopics) subjectOf(e lag.EndedTransaction) Subject {
	if c, known := m.ofID[e.ID]; known && c.Application == e.Application {
		return c.Subject
	}
	return Subject{Application: e.Application}
}

// committedBy yields the subjects for which a committed transaction counts, perhaps more than once.
func (m *producerTopics) committedBy(e lag.EndedTransaction, yield func(Subject)) {
	yield(Subject{Application: e.Application})
	if !identity.Shared(e.Application) {
		return
	}
	yield(m.subjectOf(e))
	for _, topic := range e.CommittedOn {
		yield(Subject{Application: e.Application, Topic: topic})
	}
}

// compareProducers orders the subjects of producers.
func compareProducers(a, b Subject) int {
	return cmp.Or(cmp.Compare(a.Application, b.Application), cmp.Compare(a.Topic, b.Topic))
}

// OfProducer returns the condition of a kind on the producer of a transaction, or nil. Among the conditions of a
// shared application, that is the one that has its transactional ID.
func (s *Set) OfProducer(kind *Kind, application, transactionalID string) *Condition {
	if !identity.Shared(application) {
		return s.Find(kind, Subject{Application: application})
	}
	for i := range s.All {
		if c := &s.All[i]; c.Kind == kind && c.Application == application && c.Failed.HasAny([]string{transactionalID}) {
			return c
		}
	}
	return nil
}
