package logread

import (
	"context"
	"encoding/binary"
	"errors"
	"hash/crc32"
	"slices"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"
)

func encode(b kmsg.RecordBatch) []byte {
	b.Magic = 2
	raw := b.AppendTo(nil)
	binary.BigEndian.PutUint32(raw[lengthAt:], uint32(len(raw)-lengthEnd))
	binary.BigEndian.PutUint32(raw[magicAt+1:], crc32.Checksum(raw[checksumEnd:], crc32.MakeTable(crc32.Castagnoli)))
	return raw
}

// fakeLog serves batches of seven offsets. Its responses end in a partial batch.
type fakeLog []int64

func (fakeLog) Seeds() []int32 { return nil }

func (l fakeLog) Request(_ context.Context, _ int32, req kmsg.Request) (kmsg.Response, error) {
	var data []byte
	for _, base := range l {
		if base+6 >= req.(*kmsg.FetchRequest).Topics[0].Partitions[0].FetchOffset {
			data = append(data, encode(kmsg.RecordBatch{FirstOffset: base, LastOffsetDelta: 6})...)
		}
	}
	return &kmsg.FetchResponse{Topics: []kmsg.FetchResponseTopic{{Partitions: []kmsg.FetchResponseTopicPartition{{RecordBatches: data[:min(len(data), 150)]}}}}}, nil
}

// Whatever the budget, a scan yields consecutive batches, and reports an early end.
func TestScansSkipAndRepeatNothing(t *testing.T) {
	log := fakeLog{0, 7, 14, 500, 507, 514, 900, 907, 914, 921, 928}
	p := &Partition{cluster: &Cluster{Source: Source{Client: log}, topics: map[string][]leadership{"": {{}}}}, LogStart: 3, HighWatermark: 935}
	for limit := Budget(0); limit < 1000; limit += 50 {
		for _, backward := range []bool{false, true} {
			budget, want := limit, slices.Clone(log)
			scan := p.Batches(t.Context(), p.LogStart, p.HighWatermark, &budget)
			if backward {
				scan = p.BatchesBefore(t.Context(), p.HighWatermark, &budget)
				slices.Reverse(want)
			}
			var got fakeLog
			var last error
			for b, err := range scan {
				last = err
				if err == nil {
					got = append(got, b.FirstOffset)
				}
			}
			short := limit <= 10*61 // the size of all batches but one
			if !slices.Equal(got, want[:len(got)]) || errors.Is(last, ErrBudget) != short || (len(got) < len(want)) != short {
				t.Errorf("budget %d, backward %t: got %v, %v", limit, backward, got, last)
			}
		}
	}
}

func TestDamagedBatchesAreRejected(t *testing.T) {
	raw := encode(kmsg.RecordBatch{NumRecords: 1, Records: []byte("not a record")})
	batches, err := Source{}.splitBatches(raw)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := batches[0].Decode(); err == nil {
		t.Error("invalid records were decoded")
	}
	for i := magicAt; i < len(raw); i++ {
		damaged := slices.Clone(raw)
		damaged[i] ^= 0xff
		if _, err := (Source{}).splitBatches(damaged); err == nil {
			t.Errorf("a changed byte %d was accepted", i)
		}
	}
}
