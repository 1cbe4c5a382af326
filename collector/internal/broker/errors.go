package broker

import (
	"cmp"
	"slices"
	"sync"

	"github.com/lso-exporter/lso-exporter/collector/internal/kafka"
	"github.com/lso-exporter/lso-exporter/lag"
)

// Collector names the collector that an error counts against.
type Collector string

// The collectors that several packages report errors for.
const (
	Offsets      Collector = "offsets"
	Groups       Collector = "groups"
	Transactions Collector = "transactions"
)

// Errors sums the collection errors of a round. It is safe for concurrent use.
type Errors struct {
	mu     sync.Mutex
	misses map[errorKey]*lag.Miss
	failed map[Collector]bool
}

// errorKey identifies the errors that are counted together. Each API that is unsupported
// or had no time is listed separately, because each hides different data. So are the denials that
// can need different ACLs.
type errorKey struct {
	kind     lag.MissKind
	resource lag.Resource
	api      lag.API
	topic    string
}

func keyOf(m *lag.Miss) errorKey {
	key := errorKey{kind: m.Kind, resource: m.Resource}
	switch denied := m.Kind == lag.MissUnauthorized; {
	case denied && m.Resource.Type == lag.ResourceGroup: // every request needs Describe, on the group or on a topic
		key.topic = m.Topic
	case denied, m.Kind == lag.MissAPIMissing, m.Kind == lag.MissDeadline:
		key.api = m.API
	}
	return key
}

func newErrors() *Errors {
	return &Errors{misses: make(map[errorKey]*lag.Miss), failed: make(map[Collector]bool)}
}

// Add counts an error, once if m.Count is 0, and marks collectors as failed. The
// details of the first error with a key are kept. An unsupported API
// fails no collector.
func (e *Errors) Add(m lag.Miss, collectors ...Collector) {
	m.Subject, m.Count = m.Resource.String(), max(m.Count, 1)
	key := keyOf(&m)
	if m.Kind != lag.MissAPIMissing {
		e.Fail(collectors...)
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	if first := e.misses[key]; first != nil {
		first.Count += m.Count
	} else {
		e.misses[key] = &m
	}
}

// Has reports whether an error of a kind was counted for a resource.
func (e *Errors) Has(kind lag.MissKind, resource lag.Resource) bool {
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.misses[errorKey{kind: kind, resource: resource}] != nil
}

// Fail marks collectors as failed by an error that is already counted.
func (e *Errors) Fail(collectors ...Collector) {
	e.mu.Lock()
	defer e.mu.Unlock()
	for _, c := range collectors {
		e.failed[c] = true
	}
}

// Failed reports whether a collector lacks any data.
func (e *Errors) Failed(c Collector) bool {
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.failed[c]
}

// List returns the errors in a fixed order.
func (e *Errors) List() []lag.Miss {
	e.mu.Lock()
	defer e.mu.Unlock()
	var list []lag.Miss
	for _, m := range e.misses {
		list = append(list, *m)
	}
	slices.SortFunc(list, func(a, b lag.Miss) int {
		return cmp.Or(cmp.Compare(a.Kind, b.Kind), cmp.Compare(a.Subject, b.Subject), cmp.Compare(a.Detail, b.Detail))
	})
	return list
}

// CodeError describes an error code that a response contains for a resource.
func CodeError(resource lag.Resource, api lag.API, code int16) lag.Miss {
	return lag.Miss{Kind: kafka.KindOfCode(code), Resource: resource, API: api, Code: code, Detail: string(api) + ": " + kafka.CodeName(code)}
}
