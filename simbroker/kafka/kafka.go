// Package kafka defines the identifiers, offsets and errors that the simulator's
// packages share. Distinct types prevent mistakes such as passing an offset as an
// epoch. Package wire translates them to the wire protocol and its error codes.
package kafka

import (
	"fmt"
	"strconv"
)

// BrokerID is a broker's node ID.
type BrokerID int32

// NoBroker means no broker. It is the leader of a leaderless partition.
const NoBroker BrokerID = -1

// Offset is a position in a partition's log.
type Offset int64

// LeaderEpoch counts a partition's leader elections, from 0.
type LeaderEpoch int32

// ProducerID identifies a producer in the whole cluster. NoProducerID marks
// batches of plain producers.
type ProducerID int64

// ProducerEpoch separates the incarnations of one producer ID.
type ProducerEpoch int16

// CoordinatorEpoch is the leader epoch of the __transaction_state partition
// under which a marker was written (rule G1).
type CoordinatorEpoch int32

// Values for absent identifiers in record batches (rule A3).
const (
	NoProducerID       ProducerID       = -1
	NoProducerEpoch    ProducerEpoch    = -1
	NoSequence         int32            = -1
	NoOffset           Offset           = -1
	NoCoordinatorEpoch CoordinatorEpoch = -1
)

// TopicID is a topic's UUID. A recreated topic gets a new one.
type TopicID [16]byte

// TopicPartition names one partition.
type TopicPartition struct {
	Topic     string
	Partition int32
}

// String formats the partition as Kafka's logs do: orders-3.
func (tp TopicPartition) String() string {
	return tp.Topic + "-" + strconv.Itoa(int(tp.Partition))
}

// Compare orders partitions by topic, then by number.
func (tp TopicPartition) Compare(other TopicPartition) int {
	switch {
	case tp.Topic < other.Topic:
		return -1
	case tp.Topic > other.Topic:
		return 1
	}
	return int(tp.Partition) - int(other.Partition)
}

// Names of the internal topics.
const (
	TransactionStateTopic = "__transaction_state"
	ConsumerOffsetsTopic  = "__consumer_offsets"
)

// IsInternal reports whether a topic is one of Kafka's internal topics.
func IsInternal(topic string) bool {
	return topic == TransactionStateTopic || topic == ConsumerOffsetsTopic
}

// PartitionFor returns the internal topic partition for key: the absolute value
// of Java's String.hashCode modulo count, with |MinInt32| = 0 (rules G1, H1).
func PartitionFor(key string, count int32) int32 {
	h := javaHashCode(key)
	if h == -1<<31 {
		return 0
	}
	if h < 0 {
		h = -h
	}
	return h % count
}

// javaHashCode is java.lang.String.hashCode, over UTF-16 code units.
func javaHashCode(s string) int32 {
	var h int32
	for _, r := range s {
		if r > 0xFFFF {
			r -= 0x10000
			h = 31*h + (0xD800 + (r >> 10))
			h = 31*h + (0xDC00 + (r & 0x3FF))
			continue
		}
		h = 31*h + r
	}
	return h
}

// Producer is a producer ID with its epoch.
type Producer struct {
	ID    ProducerID
	Epoch ProducerEpoch
}

// String formats the pair as the litmus tests do: (12,0).
func (p Producer) String() string { return fmt.Sprintf("(%d,%d)", p.ID, p.Epoch) }
