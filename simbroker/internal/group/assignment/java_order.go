package assignment

import (
	"cmp"
	"encoding/binary"
	"slices"
	"unicode/utf16"

	"github.com/lso-exporter/lso-exporter/simbroker/kafka"
)

// JavaTable is the default bucket count of a java.util.HashMap.
const JavaTable = 16

// javaCopy returns how many buckets a java.util.HashSet is made with for n
// items.
func javaCopy(n int) int { return max(JavaTable, 4*n/3+1) }

// InJavaOrder returns items in the iteration order of a java.util.HashMap with
// the given hashes. Kafka iterates over members, topics and processes in this
// order. The table starts with made buckets and grows.
func InJavaOrder[T any](items []T, made int, hash func(T) uint32) []T {
	buckets := 1
	for buckets < made || 4*len(items) > 3*buckets {
		buckets *= 2
	}
	bucket := func(item T) int {
		h := hash(item)
		return int(h^h>>16) & (buckets - 1)
	}
	return slices.SortedStableFunc(slices.Values(items), func(a, b T) int { return cmp.Compare(bucket(a), bucket(b)) })
}

// JavaHash returns Java's String.hashCode.
func JavaHash(text string) uint32 {
	var hash uint32
	for _, unit := range utf16.Encode([]rune(text)) {
		hash = 31*hash + uint32(unit)
	}
	return hash
}

// hashOfTopic returns Java's hash of a topic's ID.
func hashOfTopic(id kafka.TopicID) uint32 {
	mixed := binary.BigEndian.Uint64(id[:8]) ^ binary.BigEndian.Uint64(id[8:])
	return uint32(mixed>>32) ^ uint32(mixed)
}

// hashOfPartition returns Java's hash of a partition's number.
func hashOfPartition(p Partition) uint32 { return uint32(p.Number) }
