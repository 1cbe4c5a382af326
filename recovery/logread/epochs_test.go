package logread

import (
	"errors"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"
)

func TestEachPartitionGetsItsOwnEpochEnd(t *testing.T) {
	type partitions = []kmsg.OffsetForLeaderEpochResponseTopicPartition
	resp := &kmsg.OffsetForLeaderEpochResponse{Topics: []kmsg.OffsetForLeaderEpochResponseTopic{
		{Topic: "ledger", Partitions: partitions{{Partition: 1, EndOffset: 10}}},
		{Topic: "orders", Partitions: partitions{{Partition: 0, EndOffset: 20}, {Partition: 1, EndOffset: 30}}},
	}}
	tp := TopicPartition{Topic: "orders", Number: 1}
	if got := epochEndOf(tp, resp, nil); got != (EpochEnd{Offset: 30}) {
		t.Errorf("got %+v, want offset 30", got)
	}
	if got := epochEndOf(tp, nil, errors.New("timeout")); got.Err == nil {
		t.Errorf("a failed request gives %+v", got)
	}
}
