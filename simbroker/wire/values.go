package wire

import (
	"math"
	"time"

	"github.com/lso-exporter/lso-exporter/simbroker/kafka"
)

// stringOf returns a nullable string, empty for null.
func stringOf(s *string) string {
	if s == nil {
		return ""
	}
	return *s
}

// valueOf returns a value as a nullable protocol string.
func valueOf(value string, null bool) *string {
	if null {
		return nil
	}
	return &value
}

// milliseconds converts a request's milliseconds to a Duration, saturating on
// overflow.
func milliseconds[N int32 | int64](n N) time.Duration {
	if int64(n) > math.MaxInt64/int64(time.Millisecond) {
		return math.MaxInt64
	}
	return time.Duration(n) * time.Millisecond
}

// int32s converts broker IDs to a protocol array, which is never null.
func int32s(ids []kafka.BrokerID) []int32 {
	numbers := make([]int32, len(ids))
	for i, id := range ids {
		numbers[i] = int32(id)
	}
	return numbers
}

func brokerIDs(numbers []int32) []kafka.BrokerID {
	ids := make([]kafka.BrokerID, len(numbers))
	for i, n := range numbers {
		ids[i] = kafka.BrokerID(n)
	}
	return ids
}

// place is a partition's position in a request: its topic's index and its index
// within the topic.
type place struct{ topic, partition int }

// findOrAdd returns the last entry of a response's list that matches. If there
// is none, it appends a zero entry, whose key the caller must set.
func findOrAdd[T any](list *[]T, matches func(*T) bool) *T {
	for i := len(*list) - 1; i >= 0; i-- {
		if entry := &(*list)[i]; matches(entry) {
			return entry
		}
	}
	var zero T
	*list = append(*list, zero)
	return &(*list)[len(*list)-1]
}
