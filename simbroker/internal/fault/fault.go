// Package fault defines the faults that can be injected into a simulated cluster.
// It validates them, converts them to and from JSON, and applies the installed ones
// to client requests and inter-broker messages.
//
// Package simbroker exports the fault types as aliases and documents their effects.
package fault

import (
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/simbroker/kafka"
)

// Fault is a failure that lasts while it is installed.
type Fault interface {
	fmt.Stringer
	fault()
}

// HoldMarkers holds back transaction markers until it is removed.
type HoldMarkers struct {
	Topic      string  // empty matches every topic
	Partitions []int32 // empty matches every partition
}

// DropMarkers drops transaction markers.
type DropMarkers struct {
	Topic      string
	Partitions []int32
}

// HoldFetches stops followers from fetching.
type HoldFetches struct {
	Broker     kafka.BrokerID // the follower; 0 matches every broker
	Topic      string
	Partitions []int32
}

// DelayRequests delays the processing of client requests.
type DelayRequests struct {
	Broker kafka.BrokerID // 0 matches every broker
	APIs   []kmsg.Key     // empty matches every API
	Delay  time.Duration
}

// FailRequests rejects client requests without processing them.
type FailRequests struct {
	Broker kafka.BrokerID
	APIs   []kmsg.Key
	Err    kafka.Error
	Times  int // number of failures; 0 means no limit
}

// LoseRequests drops client requests and leaves the connection open.
type LoseRequests struct {
	Broker kafka.BrokerID // 0 matches every broker
	APIs   []kmsg.Key     // empty matches every API
}

// TrickleAnswers sends responses in small chunks.
type TrickleAnswers struct {
	Broker kafka.BrokerID
	APIs   []kmsg.Key
	Bytes  int           // chunk size
	Every  time.Duration // interval between chunks
}

// CutAnswers closes the connection after the first Bytes of a response.
type CutAnswers struct {
	Broker kafka.BrokerID
	APIs   []kmsg.Key
	Bytes  int
	Times  int // number of truncated responses; 0 means no limit
}

// SkewClock shifts a broker's clock.
type SkewClock struct {
	Broker kafka.BrokerID // 0 matches every broker
	By     time.Duration
}

// CutOff partitions a broker from the controller.
type CutOff struct {
	Broker kafka.BrokerID // 0 matches every broker
}

// DelayLoading delays a coordinator's loading of a partition after an election.
type DelayLoading struct {
	Broker           kafka.BrokerID // 0 matches every broker
	Topic            string         // empty matches both internal topics
	Partitions       []int32
	Unaware, Loading time.Duration
}

// ForgetTransactionalID deletes the coordinator's state for a transactional ID.
type ForgetTransactionalID struct{ ID string }

func (HoldMarkers) fault()           {}
func (DropMarkers) fault()           {}
func (HoldFetches) fault()           {}
func (DelayLoading) fault()          {}
func (DelayRequests) fault()         {}
func (FailRequests) fault()          {}
func (ForgetTransactionalID) fault() {}
func (LoseRequests) fault()          {}
func (TrickleAnswers) fault()        {}
func (CutAnswers) fault()            {}
func (SkewClock) fault()             {}
func (CutOff) fault()                {}

// String implements fmt.Stringer.
func (f HoldMarkers) String() string { return "hold markers" + ofPartitions(f.Topic, f.Partitions) }

// String implements fmt.Stringer.
func (f DropMarkers) String() string { return "drop markers" + ofPartitions(f.Topic, f.Partitions) }

// String implements fmt.Stringer.
func (f HoldFetches) String() string {
	s := "hold fetches" + ofPartitions(f.Topic, f.Partitions)
	if f.Broker != 0 {
		s += fmt.Sprintf(" by broker %d", f.Broker)
	}
	return s
}

// String implements fmt.Stringer.
func (f DelayRequests) String() string {
	return fmt.Sprintf("delay %s by %v", requestsOf(f.Broker, f.APIs), f.Delay)
}

// String implements fmt.Stringer.
func (f FailRequests) String() string {
	s := fmt.Sprintf("fail %s with %v", requestsOf(f.Broker, f.APIs), f.Err)
	if f.Times > 0 {
		s += fmt.Sprintf(", %d times", f.Times)
	}
	return s
}

// String implements fmt.Stringer.
func (f DelayLoading) String() string {
	s := "delay loading" + ofPartitions(f.Topic, f.Partitions)
	if f.Broker != 0 {
		s += fmt.Sprintf(" at broker %d", f.Broker)
	}
	return s + fmt.Sprintf(": unaware for %v, loading for %v", f.Unaware, f.Loading)
}

// String implements fmt.Stringer.
func (f ForgetTransactionalID) String() string { return "forget transactional id " + f.ID }

// String implements fmt.Stringer.
func (f LoseRequests) String() string { return "lose " + requestsOf(f.Broker, f.APIs) }

// String implements fmt.Stringer.
func (f TrickleAnswers) String() string {
	return fmt.Sprintf("trickle responses to %s, %d bytes every %v", requestsOf(f.Broker, f.APIs), f.Bytes, f.Every)
}

// String implements fmt.Stringer.
func (f CutAnswers) String() string {
	s := fmt.Sprintf("cut responses to %s after %d bytes", requestsOf(f.Broker, f.APIs), f.Bytes)
	if f.Times > 0 {
		s += fmt.Sprintf(", %d times", f.Times)
	}
	return s
}

// String implements fmt.Stringer.
func (f SkewClock) String() string {
	s := "skew the clock"
	if f.Broker != 0 {
		s += fmt.Sprintf(" of broker %d", f.Broker)
	}
	return s + fmt.Sprintf(" by %v", f.By)
}

// String implements fmt.Stringer.
func (f CutOff) String() string {
	if f.Broker == 0 {
		return "partition all brokers from the controller"
	}
	return fmt.Sprintf("partition broker %d from the controller", f.Broker)
}

func ofPartitions(topic string, partitions []int32) string {
	switch {
	case topic == "" && len(partitions) == 0:
		return ""
	case len(partitions) == 0:
		return " of " + topic
	}
	return fmt.Sprintf(" of %s%v", topic, partitions)
}

func requestsOf(broker kafka.BrokerID, apis []kmsg.Key) string {
	s := "requests"
	for i, api := range apis {
		s += ", "
		if i == 0 {
			s = "requests "
		}
		s += api.Name()
	}
	if broker != 0 {
		s += fmt.Sprintf(" at broker %d", broker)
	}
	return s
}
