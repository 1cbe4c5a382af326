package restore

import (
	"encoding/binary"
	"errors"
	"reflect"
	"testing"

	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/recovery/backup"
	"github.com/lso-exporter/lso-exporter/recovery/logread"
)

func TestTheBudgetCoversTheSizeOfARecord(t *testing.T) {
	if size := reflect.TypeFor[record]().Size() + 3*reflect.TypeFor[*record]().Size(); size > recordBytes {
		t.Errorf("a record with its list entries takes %d bytes, but the budget counts %d", size, recordBytes)
	}
}

func TestLoadingStopsAtTheMemoryLimit(t *testing.T) {
	const count = auditWindow + 1000
	enough := lag.KnownInt[int64](baseBytes + count*recordBytes)
	for name, c := range map[string]struct {
		memory    lag.OptionalInt[int64]
		records   int64
		compacted bool
		want      error
	}{
		"no limit":                        {records: count},
		"at the limit":                    {memory: enough, records: count},
		"above the limit":                 {memory: enough, records: count + 1, want: ErrMemory},
		"keys count too":                  {memory: enough, records: count, compacted: true, want: ErrMemory},
		"few records in a full container": {memory: lag.KnownInt[int64](0), records: 100},
	} {
		d := &destination{memory: newMemoryBudget(c.memory), keys: make(map[fingerprint]int32), config: logread.TopicConfig{Compacted: c.compacted}}
		s := &saved{Item: &Item{}, backup: &backup.Transaction{Records: func(yield func(backup.Record, error) bool) {
			for offset := range c.records {
				if !yield(backup.Record{Record: logread.Record{Offset: offset, Key: binary.AppendVarint(nil, offset)}}, nil) {
					return
				}
			}
		}}}
		if err := d.load(t.Context(), logread.Source{}, nil, s, Request{}); !errors.Is(err, c.want) {
			t.Errorf("%s: %v, want %v", name, err, c.want)
		}
	}
}
