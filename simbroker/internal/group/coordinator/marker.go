package coordinator

import (
	"github.com/lso-exporter/lso-exporter/simbroker/internal/group"
	"github.com/lso-exporter/lso-exporter/simbroker/kafka"
)

// CompleteTransaction appends a transaction marker to a __consumer_offsets
// partition and completes the producer's earlier pending commits. For these
// partitions it replaces the replica manager's marker append. It returns
// NOT_LEADER_OR_FOLLOWER if the partition is not owned or still loading, like
// Kafka's WriteTxnMarkers. Other errors come from the log.
func (c *Coordinator) CompleteTransaction(partition int32, m group.Marker, done func(error)) {
	s := c.shards[partition]
	if s == nil || s.Loading {
		done(kafka.ErrNotLeaderOrFollower)
		return
	}
	s.Mark(m, done)
}
