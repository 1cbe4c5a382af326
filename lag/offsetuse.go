package lag

import "time"

// OffsetUse is what a transactional ID is known to have done with input offsets. A producer that commits them
// in its transactions reads its input again after an abort. Each use includes the ones before it.
type OffsetUse uint8

// The uses.
const (
	// NoOffsetsSeen is no evidence. The exporter may have missed the ID's transactions.
	NoOffsetsSeen OffsetUse = iota
	// OffsetsSent: a coordinator has listed __consumer_offsets in one of the ID's transactions.
	OffsetsSent
	// OffsetsCommitted: the transaction log shows that such a transaction has committed.
	OffsetsCommitted
)

const (
	// OffsetUseLasts is how long an OffsetUse is kept. Kafka forgets an idle ID after as long, by default.
	OffsetUseLasts = 7 * 24 * time.Hour
	// MaxOffsetUses is the most IDs that one source keeps, in about 4 MiB. Only producers that keep taking
	// new IDs are more.
	MaxOffsetUses = 20_000
)

// OffsetUseOf returns the OffsetUse of a transactional ID. Other IDs of its application do not count, because
// an application can have producers of both kinds.
func (v *View) OffsetUseOf(transactionalID string) OffsetUse {
	if v.PastLog.CommittedOffsets[transactionalID] {
		return OffsetsCommitted
	}
	return v.OffsetUses[transactionalID]
}
