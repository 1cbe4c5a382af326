package collector

import (
	"errors"
	"fmt"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/collector/internal/kafka"
	"github.com/lso-exporter/lso-exporter/lag"
)

var errRefused = errors.New("connection refused")

// step is one of the four offsets of a partition.
type step int

const (
	logStart step = iota
	highWatermark
	lastStable
	logEnd
)

// timeIndex is the step of a ListOffsets request by timestamp.
const timeIndex step = -1

func (s step) String() string {
	return [...]string{"log start offset", "high watermark", "last stable offset", "log end offset"}[s]
}

func (s step) reading(p *lag.Partition) lag.Reading {
	return [...]lag.Reading{p.LogStart, p.HighWatermark, p.LastStable, p.LogEnd}[s]
}

// stepOf returns what a ListOffsets request asks for, by Kafka's rules.
func stepOf(r *kmsg.ListOffsetsRequest) step {
	switch {
	case r.Topics[0].Partitions[0].Timestamp == kafka.TimestampEarliest:
		return logStart
	case r.Topics[0].Partitions[0].Timestamp != kafka.TimestampLatest:
		return timeIndex
	case r.ReplicaID != kafka.ReplicaConsumer:
		return logEnd
	case r.IsolationLevel == 1:
		return lastStable
	default:
		return highWatermark
	}
}

// call is a request that was sent.
type call struct {
	broker int32
	name   string // with the step, for ListOffsets
}

// callName names a request, and the step of a ListOffsets.
func callName(req kmsg.Request) string {
	switch r := req.(type) {
	case *kmsg.ListOffsetsRequest:
		if s := stepOf(r); s != timeIndex {
			return s.String()
		}
		return string(lag.APITimestamps)
	case *kmsg.OffsetFetchRequest:
		if r.RequireStable {
			return string(lag.APIPendingOffsets)
		}
	}
	return kmsg.NameForKey(req.Key())
}

// count returns how many of the requests have each name.
func count(calls []call) map[string]int {
	n := make(map[string]int)
	for _, c := range calls {
		n[c.name]++
	}
	return n
}

// names renders requests in order.
func names(calls []call) string {
	var list []string
	for _, c := range calls {
		list = append(list, fmt.Sprintf("%d %s", c.broker, c.name))
	}
	return strings.Join(list, "\n")
}
