package ledger

import (
	"testing"

	"github.com/lso-exporter/lso-exporter/recovery/logread"
	"github.com/lso-exporter/lso-exporter/recovery/proof"
)

func TestReceiptsKeepTheirLayout(t *testing.T) {
	const id = "lso-exporter-restore-done-AQIDBAUGBwE"
	want := Receipt{Partition: 1, StartOffset: 2, Records: Span{3, 4}, Marker: logread.Commit, LastWrite: proof.LastWrite{ProducerID: 5, TimestampMs: 6, ProducerEpoch: 7}}
	if got, valid := parseReceipt(id); !valid || got != want || want.Encode() != id {
		t.Errorf("got %+v and %s", got, want.Encode())
	}
	for name, numbers := range map[string][]int64{
		"too short":      {1, 2, 3, 4, 5, 6, 7},
		"too long":       {1, 2, 3, 4, 5, 6, 7, 1, 0},
		"no records":     {1, 2, 4, 3, 5, 6, 7, 1},
		"unknown marker": {1, 2, 3, 4, 5, 6, 7, 2},
	} {
		if _, valid := parseReceipt(encode(receiptPrefix, numbers)); valid {
			t.Errorf("%s: accepted", name)
		}
	}
}
