package oracle

import (
	"slices"
	"testing"
)

// TestPossibleAbortCommitsNoOffsets checks that offsets sent in a transaction do not
// become valid because the transaction may have been aborted.
func TestPossibleAbortCommitsNoOffsets(t *testing.T) {
	truth, err := Learn(resting(
		Act{Kind: CommitOffset, Sent: at(-50), Group: "g", Topic: "t", Offset: 8, TransactionalID: "producer 7"},
		did(EndTransaction, -40, Act{TransactionalID: "producer 7", Maybe: true})))
	if err != nil {
		t.Fatal(err)
	}
	values, _ := truth.commits[commitKey{"g", partitionKey{"t", 0, 0}}].values(momentOf(at(0)), momentOf(at(0.1)))
	if !slices.Equal(values, []int64{4}) {
		t.Errorf("possible committed offsets are %v, want [4]", values)
	}
}
