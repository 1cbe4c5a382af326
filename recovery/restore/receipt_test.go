package restore

import (
	"slices"
	"testing"

	"github.com/lso-exporter/lso-exporter/recovery/ledger"
	"github.com/lso-exporter/lso-exporter/recovery/logread"
	"github.com/lso-exporter/lso-exporter/recovery/proof"
)

// Version 0.9.0 wrote this ID after a COMMIT marker. A change of the layout or of the partition's digest
// would hide the receipts that clusters already have.
func TestAReleasedReceiptIsFoundInItsPartition(t *testing.T) {
	const (
		id        = "lso-exporter-restore-done-5KLxsb7qjohqBAQFAY3avtbGGwEB"
		clusterID = "aC0QiqkLQJm1lPtFwumV3w"
		topicID   = "UuAMst_gQ6edGt1oF_IA1A"
	)
	l := &ledger.Ledger{Receipts: make(map[ledger.Digest]ledger.Receipts)}
	l.Add(2, id)
	digest := partitionDigest(clusterID, topicID, logread.TopicPartition{Topic: "orders"})
	want := ledger.Receipt{
		Partition: digest, StartOffset: 4, Records: ledger.Span{First: 4, Last: 5}, Marker: logread.Commit,
		LastWrite: proof.LastWrite{ProducerID: 1, ProducerEpoch: 1, TimestampMs: 946684800269},
	}
	if !slices.Equal(l.Receipts[digest], ledger.Receipts{want}) || want.Encode() != id {
		t.Errorf("got %+v and %s", l.Receipts, want.Encode())
	}
}
