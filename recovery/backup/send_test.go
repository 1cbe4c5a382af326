package backup

import (
	"bytes"
	"errors"
	"io"
	"testing"

	"github.com/lso-exporter/lso-exporter/lag"
)

func TestAFailedReadNeverLeavesAPartialTransactionInAValidStream(t *testing.T) {
	for failingRead, wantSaved := range map[int]int{0: 3, 1: 2, 2: 0} {
		var stream bytes.Buffer
		sender := Send(&stream)
		for partition := range int32(3) {
			reads := 0
			_, _ = sender.Add(Header{Topic: "orders", Partition: partition, Outcome: lag.OutcomeCommitted}, func(yield func(Record, error) bool) {
				reads++
				if yield(Record{Outcome: lag.OutcomeCommitted}, nil) && partition == 1 && reads == failingRead {
					yield(Record{}, io.ErrUnexpectedEOF)
				}
			})
		}
		failed := sender.Commit() != nil
		saved, err := Read(bytes.NewReader(stream.Bytes()))
		if len(saved) != wantSaved || failed != (wantSaved == 0) || errors.Is(err, ErrIncomplete) != failed {
			t.Errorf("read %d fails: %d transactions, Commit failed: %t, %v", failingRead, len(saved), failed, err)
		}
	}
}
