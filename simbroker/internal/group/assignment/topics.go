package assignment

import (
	"bytes"
	"encoding/binary"
	"hash/fnv"
	"maps"
	"slices"

	"github.com/lso-exporter/lso-exporter/simbroker/internal/group"
	"github.com/lso-exporter/lso-exporter/simbroker/kafka"
)

// Sizes maps topic IDs to partition counts. It omits topics that do not exist.
func Sizes(names []string, topics group.Topics) map[kafka.TopicID]int32 {
	sizes := make(map[kafka.TopicID]int32, len(names))
	for _, name := range names {
		if t, ok := topics.Topic(name); ok {
			sizes[t.ID] = t.Partitions
		}
	}
	return sizes
}

// Hash returns a hash of a group's topics. It changes when a topic is created,
// deleted, recreated or expanded. Kafka uses XXH3 and includes racks, but the
// two hashes are never compared.
func Hash(names []string, topics group.Topics) uint64 {
	h := fnv.New64a()
	some := false
	for _, name := range names {
		t, ok := topics.Topic(name)
		if !ok {
			continue
		}
		some = true
		h.Write(t.ID[:])
		var count [4]byte
		binary.BigEndian.PutUint32(count[:], uint32(t.Partitions))
		h.Write(count[:])
	}
	if !some {
		return 0
	}
	return h.Sum64()
}

func sortedTopics(sizes map[kafka.TopicID]int32) []kafka.TopicID {
	return slices.SortedFunc(maps.Keys(sizes), func(a, b kafka.TopicID) int { return bytes.Compare(a[:], b[:]) })
}
