package lag

import "time"

// Offset is a position in a partition's log. Kafka returns −1, −2 or −1001 for a
// missing offset. Samples omit such values.
type Offset int64

// Count is the distance between two offsets. It is not a record count, because
// transaction markers take offsets and compaction leaves gaps.
type Count int64

// BrokerID is a broker's node ID.
type BrokerID int32

// NoBroker means that a partition has no leader, or a group no known coordinator.
const NoBroker BrokerID = -1

// LeaderEpoch counts the elections of a partition's leader.
type LeaderEpoch int32

// TopicID is a topic's UUID. It changes when the topic is re-created. It is zero on
// brokers without topic IDs (before KIP-516).
type TopicID [16]byte

// Window is the time from a request to its response. The response was true at some instant in the
// window.
type Window struct {
	Sent, Answered time.Time
}

// Reading is an offset returned by a broker. Readings from one response share a Window.
// Within is nil if the offset was not read.
type Reading struct {
	Offset Offset
	Within *Window
}

// OK reports whether the offset was read.
func (r Reading) OK() bool { return r.Within != nil }

// MostMarkers is how many offsets the markers after a partition's last record can take. Each producer
// writes one, and a parallel job has a producer for each task.
const MostMarkers = 100

// PlausibleAge is the maximum age accepted from a client-supplied timestamp.
const PlausibleAge = 10 * 365 * 24 * time.Hour

// Recreated reports whether two IDs of one topic name differ. A zero ID matches any.
func Recreated(before, now TopicID) bool {
	return before != now && before != (TopicID{}) && now != (TopicID{})
}
