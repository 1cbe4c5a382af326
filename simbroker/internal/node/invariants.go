package node

import (
	"errors"
	"fmt"

	"github.com/lso-exporter/lso-exporter/simbroker/internal/replica"
	"github.com/lso-exporter/lso-exporter/simbroker/kafka"
)

// Check verifies the broker's logs. It reports every partition whose offsets are out
// of order or whose batches are not contiguous.
func (n *Node) Check() error {
	var wrong []error
	for _, tp := range n.Replicas.Partitions() {
		s, ok := n.Replicas.Status(tp)
		if !ok || inOrder(s, n.firstBatch(tp, s.LogStartOffset)) {
			continue
		}
		wrong = append(wrong, fmt.Errorf("broker %d, %v: offsets out of order: log start %d, last stable %d, high watermark %d, log end %d",
			n.ID, tp, s.LogStartOffset, s.LastStableOffset, s.HighWatermark, s.LogEndOffset))
	}
	return errors.Join(append(wrong, n.Replicas.Check())...)
}

// firstBatch returns the base offset of the batch that contains offset.
func (n *Node) firstBatch(tp kafka.TopicPartition, offset kafka.Offset) kafka.Offset {
	for batch := range n.Replicas.Log(tp).Batches(offset) {
		return batch.BaseOffset
	}
	return offset
}

// inOrder reports whether LogStartOffset ≤ LastStableOffset ≤ HighWatermark ≤
// LogEndOffset. DeleteRecords can move the log start into a batch of an open
// transaction. The LSO may then be that batch's base offset (rule B9).
func inOrder(s replica.PartitionStatus, firstBatch kafka.Offset) bool {
	stable := s.LogStartOffset <= s.LastStableOffset || s.LastStableOffset == firstBatch
	return stable && s.LastStableOffset <= s.HighWatermark && s.HighWatermark <= s.LogEndOffset && s.LogStartOffset <= s.HighWatermark
}
