package txnlog

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"
)

func TestDecode(t *testing.T) {
	key := func(version int16) []byte {
		return (&kmsg.TxnMetadataKey{Version: version, TransactionalID: "billing"}).AppendTo(nil)
	}
	value := func(version int16) []byte {
		v := kmsg.NewTxnMetadataValue()
		v.Version, v.ProducerID, v.PreviousProducerID = version, 7, 6
		v.UnknownTags.Set(99, []byte("of a later Kafka"))
		return v.AppendTo(nil)
	}
	type result struct {
		id                 string
		hasState, failed   bool
		producer, previous int64
	}
	for name, c := range map[string]struct {
		key, value []byte
		want       result
	}{
		"version 0":            {key(0), value(0), result{id: "billing", hasState: true, producer: 7, previous: -1}},
		"tagged fields":        {key(0), value(1), result{id: "billing", hasState: true, producer: 7, previous: 6}},
		"tombstone":            {key(0), nil, result{id: "billing"}},
		"another type of key":  {key(1), value(0), result{}},
		"malformed key":        {key(0)[:5], value(0), result{}},
		"future value version": {key(0), value(2), result{failed: true}},
		"truncated value":      {key(0), value(0)[:12], result{failed: true}},
		"empty value":          {key(0), []byte{}, result{failed: true}},
	} {
		var r Record
		err := r.Decode(c.key, c.value)
		if !r.HasState {
			r.ProducerID, r.PreviousProducerID = 0, 0 // undefined
		}
		if got := (result{r.TransactionalID, r.HasState, err != nil, r.ProducerID, r.PreviousProducerID}); got != c.want {
			t.Errorf("%s: got %+v, want %+v", name, got, c.want)
		}
	}
}
