package oracle

import (
	"fmt"
	"slices"
	"testing"
)

// TestDeleteRecordsInsideBatch checks the LSO of a transaction that is open at offset 10
// when DeleteRecords moves the log start offset to 17, inside the batch of offsets 15
// to 19. Kafka then returns 15 (rule B9).
func TestDeleteRecordsInsideBatch(t *testing.T) {
	batch := did(Append, -49, Act{Topic: "t", Offset: 15, Records: 5, Acks: -1})
	timedOut := Act{Kind: Append, Sent: at(-49), Topic: "t", Offset: -1, Records: 5, Acks: -1}
	const before, during, after = -10, 0.05, 10 // the sweep
	const (
		wrongLSO     = "wrong last stable offset"
		wrongOrder   = "offsets are out of order"
		wrongBlocker = "the blocker is not the transaction that holds the last stable offset"
	)
	for _, tt := range []struct {
		name       string
		batch      Act
		deleted    float64
		to         int64
		start, lso int
		want       []string
	}{
		{"both read before the deletion", batch, during, 17, 0, 10, nil},
		{"deletion between the reads", batch, during, 17, 0, 15, nil},
		{"both read after the deletion", batch, during, 17, 17, 17, nil},
		{"batch without a response", timedOut, during, 17, 0, 15, nil},
		{"not the base offset", batch, during, 17, 0, 16, []string{wrongBlocker, wrongLSO}},
		{"base offset of the next batch", batch, during, 17, 0, 20, []string{wrongBlocker, wrongLSO}},
		{"whole batch deleted", batch, during, 20, 0, 15, []string{wrongBlocker, wrongLSO}},
		{"whole batch without a response deleted", timedOut, during, 20, 0, 19, []string{wrongBlocker, wrongLSO}},
		{"not deleted yet", batch, after, 17, 0, 15, []string{wrongBlocker, wrongLSO}},
		{"not raised to the log start offset", batch, before, 17, 17, 15, []string{wrongOrder}},
	} {
		acts := resting(
			did(Append, -50, Act{Topic: "t", Offset: 10, Records: 5, Acks: -1, TransactionalID: "producer 7"}),
			tt.batch,
			did(Append, -48, Act{Topic: "t", Offset: 20, Records: 5, Acks: -1}),
			did(DeleteRecords, tt.deleted, Act{Topic: "t", Offset: tt.to}))
		const labels = `{topic="t",partition="0"}`
		scrape := fmt.Sprintln(logStart+labels, tt.start) + fmt.Sprintln(lastStable+labels, tt.lso) +
			fmt.Sprintln(highWater+labels, 25) + fmt.Sprintln(blocker+`{topic="t",partition="0",producer_id="7"}`, 1)
		var got []string
		for _, v := range judgeAt(t, acts, scrape) {
			if v.Rule == wrongLSO || v.Rule == wrongOrder || v.Rule == wrongBlocker {
				got = append(got, v.Rule)
			}
		}
		slices.Sort(got)
		if !slices.Equal(got, tt.want) {
			t.Errorf("%s: found %q, want %q", tt.name, got, tt.want)
		}
	}
}
