package incident

import (
	"math"
	"slices"

	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/recovery/proof"
)

// noteSettled lists each hang with a verified, right result in its incident. repair relies on that once
// Kafka has deleted the records. The ending MarkerWritten would not do, because it precedes the check.
func (h *History) noteSettled(ends []lag.EndedHang, before results) {
	for _, e := range ends {
		key := hangKey{e.Topic, e.Partition, e.Start}
		if before[key] == e.Result {
			continue
		}
		for _, i := range slices.Concat(h.ended, h.open) {
			if i.hangs[key] {
				i.setSettled(key, e)
			}
		}
	}
}

// setSettled makes a new list, because callers hold the old one.
func (i *Incident) setSettled(key hangKey, e lag.EndedHang) {
	i.Settled = slices.DeleteFunc(slices.Clone(i.Settled), func(s proof.Settled) bool {
		return key == hangKey{s.Topic, s.Partition, lag.Offset(s.StartOffset)}
	})
	if !settled(e) {
		return
	}
	last := proof.LastWrite{ProducerID: e.ProducerID, ProducerEpoch: math.MaxInt16, TimestampMs: i.Start.UnixMilli()}
	if i.lastWrite.ProducerID == e.ProducerID && i.lastWrite.TimestampMs > 0 { // a sweep has seen the hang
		last = i.lastWrite
	}
	i.Settled = append(i.Settled, proof.Settled{Topic: e.Topic, TopicID: e.TopicID, Partition: e.Partition, StartOffset: int64(e.Start), LastWrite: last})
}

// settled reports whether a result is right for every record from the transaction's start.
func settled(e lag.EndedHang) bool {
	switch e.Result {
	case lag.HangMarked:
		return e.StartRetained
	case lag.HangDelivered, lag.HangNotNeeded:
		return e.StartRetained && e.First == e.Start
	}
	return false
}
