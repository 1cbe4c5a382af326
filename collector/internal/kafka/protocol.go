// Package kafka is the collector's protocol layer: connections, API versions,
// request builders and error classification. It applies no time limits of its
// own; package broker does.
package kafka

import (
	"context"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/lag"
)

// Client sends one request to one broker. See collector.Client for the contract.
type Client interface {
	Seeds() []int32
	Request(ctx context.Context, broker int32, req kmsg.Request) (kmsg.Response, error)
}

// The internal topics that store coordinator state.
const (
	TransactionStateTopic = "__transaction_state"
	ConsumerOffsetsTopic  = "__consumer_offsets"
)

// Special values in ListOffsets and Fetch requests.
const (
	TimestampLatest   = -1
	TimestampEarliest = -2
	ReplicaConsumer   = -1
	ReplicaDebugging  = -2 // any replica responds, with its log end offset
	ReadCommitted     = 1
)

// Names for ACL probes. A broker returns "not found" for them if the principal may
// describe every resource of the type, and an authorization error otherwise. Their
// first characters are unusual, so that no prefixed ACL matches them.
const (
	UnusedTopic = "-.lso-exporter.no-topic-has-this-name"
	UnusedGroup = "~lso-exporter: no group has this id"
	UnusedID    = "~lso-exporter: no producer has this id"
)

// Size limits of one request.
const (
	// MaxPartitions keeps ListOffsets and OffsetFetch messages below about 4 MB.
	MaxPartitions = 100_000
	// MaxProducers limits the expected rows, of 38 bytes each, in a
	// DescribeProducers response. The API has no pagination.
	MaxProducers = 200_000
	// FirstProducerBatch limits the partitions in a DescribeProducers request while
	// the number of their producers is unknown.
	FirstProducerBatch = 50
	// MaxConfigs limits the topics in a DescribeConfigs request.
	MaxConfigs = 10_000
)

// String returns the value of a nullable string, or "" for null.
func String(s *string) string {
	if s == nil {
		return ""
	}
	return *s
}

// NonNegative converts a protocol value for which -1 means unknown.
func NonNegative[T ~int64](value int64) lag.OptionalInt[T] {
	if value < 0 {
		return lag.OptionalInt[T]{}
	}
	return lag.KnownInt(T(value))
}

// Time converts a timestamp in milliseconds. It returns the zero time for -1.
func Time(millis int64) time.Time {
	if millis < 0 {
		return time.Time{}
	}
	return time.UnixMilli(millis)
}
