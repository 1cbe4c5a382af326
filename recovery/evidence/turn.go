package evidence

import (
	"slices"

	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/recovery/logread"
	"github.com/lso-exporter/lso-exporter/recovery/proof"
)

// promptMs is the longest time from a Prepare record to its Complete record that still dates a marker.
// The coordinator needs longer only if it retries, as when a leader has died.
const promptMs = 1000

// markedInTurn reports that the markers before and after some records belong to consecutive transactions, so
// that none between them can have lost its marker. previous is the zero value if it was not read.
//
// Each marker must have been written between the Prepare and the Complete record of its transaction, which
// are milliseconds apart. That holds only if the brokers' clocks agree, or by coincidence. So it shows that
// an election was no outage for this producer, but is not enough to decide what repair writes.
func (h history) markedInTurn(records []proof.Records, previous proof.Markers, ending proof.Marker) bool {
	added := slices.DeleteFunc(h.transactions(), func(t transaction) bool { return !t.Added })
	own := slices.IndexFunc(added, func(t transaction) bool { return t.wasMarking(ending) })
	epoch := records[0].ProducerEpoch
	switch {
	case own < 0 || len(records) > 1 || added[own].dataEpoch != epoch:
		return false
	case own == 0 || added[own-1].dataEpoch != epoch:
		return h.covers(epoch) // it is the first of its epoch
	case previous.Previous == nil:
		return false
	}
	before := slices.IndexFunc(added, func(t transaction) bool { return t.wasMarking(*previous.Previous) })
	return before == own-1 && added[before].end.AppendedMs-added[before].UpdatedMs <= promptMs
}

// wasMarking reports whether the transaction's markers were being written at the time of one like them.
func (t transaction) wasMarking(m proof.Marker) bool {
	sameKind := t.ProducerEpoch == m.ProducerEpoch && (t.outcome == lag.OutcomeCommitted) == (m.Type == logread.Commit)
	return t.complete() && sameKind && t.UpdatedMs-roundingMs <= m.WrittenMs && m.WrittenMs <= t.end.AppendedMs+roundingMs
}
