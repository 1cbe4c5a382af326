package collector

import (
	"slices"

	"github.com/lso-exporter/lso-exporter/collector/internal/groups"
	"github.com/lso-exporter/lso-exporter/collector/internal/kafka"
	"github.com/lso-exporter/lso-exporter/internal/shard"
)

// shardTopics selects the topics that a shard reads: its own, those that its groups
// consume, and the two that store groups and transactions.
type shardTopics struct {
	shard    shard.Shard
	consumed []string // of other shards, sorted
}

func (s *shardTopics) contains(topic string) bool {
	_, consumed := slices.BinarySearch(s.consumed, topic)
	return consumed || topic == kafka.ConsumerOffsetsTopic || topic == kafka.TransactionStateTopic || s.shard.Owns(topic)
}

// follow applies the groups of a sweep and reports whether the selection has changed.
func (s *shardTopics) follow(committed *groups.Result) bool {
	before := s.consumed
	s.consumed = slices.DeleteFunc(topicsOf(nil, committed.Topics()), s.shard.Owns)
	return !slices.Equal(before, s.consumed)
}
