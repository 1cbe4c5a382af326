package ledger

import (
	"math"
	"slices"

	"github.com/lso-exporter/lso-exporter/recovery/logread"
	"github.com/lso-exporter/lso-exporter/recovery/proof"
)

// A Receipt says that a command has left nothing to do for a transaction's records in one partition.
// It outlasts the records. Its ID is only initialized, so it writes nothing to the partition.
type Receipt struct {
	Partition   Digest
	StartOffset int64
	// Records encloses the producer's records. It begins after StartOffset if Kafka deleted some while
	// they hung.
	Records Span
	// Marker is COMMIT if consumers can read the originals. With ABORT, the records were aborted
	// according to the evidence or the operator, or they have the copies that they need.
	Marker logread.Marker
	proof.LastWrite
}

// markerCodes has the markers by their number in Kafka's protocol.
var markerCodes = []logread.Marker{logread.Abort, logread.Commit}

// Encode returns the receipt's transactional ID.
func (r Receipt) Encode() string {
	return encode(receiptPrefix, []int64{
		int64(r.Partition), r.StartOffset, r.Records.First, r.Records.Last,
		r.ProducerID, max(r.TimestampMs, 0), int64(r.ProducerEpoch), int64(slices.Index(markerCodes, r.Marker)),
	})
}

func parseReceipt(id string) (Receipt, bool) {
	d := newDecoder(receiptPrefix, id)
	r := Receipt{
		Partition: Digest(d.number()), StartOffset: d.number(), Records: Span{d.number(), d.number()},
		LastWrite: proof.LastWrite{ProducerID: d.number(), TimestampMs: d.number()},
	}
	epoch, marker := d.number(), d.number()
	switch {
	case d.failed, len(d.data) > 0, epoch > math.MaxInt16, marker >= int64(len(markerCodes)):
		return Receipt{}, false
	case r.Records.First > r.Records.Last, r.Records.Last == math.MaxInt64:
		return Receipt{}, false
	}
	r.ProducerEpoch, r.Marker = int16(epoch), markerCodes[marker]
	return r, true
}

// Receipts are those of one partition.
type Receipts []Receipt

// Of returns a producer's receipts.
func (all Receipts) Of(producer int64) Receipts {
	return slices.DeleteFunc(slices.Clone(all), func(r Receipt) bool { return r.ProducerID != producer })
}

// At returns the receipt that reaches furthest back in the transaction with a start offset.
func (all Receipts) At(start int64) (best Receipt, found bool) {
	for _, r := range all {
		if r.StartOffset == start && (!found || r.Records.First < best.Records.First) {
			best, found = r, true
		}
	}
	return best, found
}

// With returns the offsets for which a marker is known to be intended.
func (all Receipts) With(marker logread.Marker) (offsets Spans) {
	for _, r := range all {
		if r.Marker == marker {
			offsets = offsets.Union(Spans{r.Records})
		}
	}
	return offsets
}
