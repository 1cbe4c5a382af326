package records

import (
	"maps"
	"slices"
	"time"

	"github.com/lso-exporter/lso-exporter/collector/internal/kafka"
	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/lag/identity"
)

// How long a producer counts as a writer after its last transaction on a selected topic. Each such transaction
// makes it one again, so this matters only for its initializations and its transactions on other topics.
const (
	// namedWriterLasts is how long an application keeps its series.
	namedWriterLasts = 24 * time.Hour
	// unnamedWriterLasts is short, because such a producer may take a new ID for each transaction. It is
	// Kafka's longest transaction, by default.
	unnamedWriterLasts = 15 * time.Minute
)

// maxWriters take about 5 MiB. Only producers with an ID for each transaction are more.
const maxWriters = 20_000

// writers are the producers that write to the selected topics, by identity.Of.
type writers map[string]writer

type writer struct {
	application string
	topic       string // the last selected one
	seen        time.Time
}

// note records the producer of a transaction, if one of its topics is selected. Every application that commits
// offsets writes to __consumer_offsets, so that topic identifies none.
func (w writers) note(r *lag.TransactionRecord, topics []string, selected func(topic string) bool, now time.Time) {
	name := identity.Of(r.Application, r.ID)
	if w[name].seen.Equal(now) {
		return
	}
	for _, topic := range topics {
		if topic != kafka.ConsumerOffsetsTopic && selected(topic) {
			w[name] = writer{r.Application, topic, now}
			return
		}
	}
}

// expire drops the writers that have not written for a while. While there are too many, it also drops those that
// the previous read has not seen, the unnamed ones first. The end of a transaction follows its decision at once.
func (w writers) expire(previousRead, now time.Time) {
	crowded := len(w) > maxWriters
	maps.DeleteFunc(w, func(_ string, p writer) bool {
		if p.application == identity.Unnamed {
			return now.Sub(p.seen) > unnamedWriterLasts || crowded && p.seen.Before(previousRead)
		}
		return now.Sub(p.seen) > namedWriterLasts
	})
	if len(w) > maxWriters+maxTailRecords {
		maps.DeleteFunc(w, func(_ string, p writer) bool { return p.seen.Before(previousRead) })
	}
}

// keepOwn drops the records of other producers.
func (w writers) keepOwn(records []lag.TransactionRecord) []lag.TransactionRecord {
	return slices.DeleteFunc(records, func(r lag.TransactionRecord) bool {
		_, writes := w[identity.Of(r.Application, r.ID)]
		return !writes
	})
}

// applications returns the applications of the writers, sorted.
func (w writers) applications() []string {
	names := make(map[string]bool)
	for _, p := range w {
		names[p.application] = true
	}
	return slices.Sorted(maps.Keys(names))
}
