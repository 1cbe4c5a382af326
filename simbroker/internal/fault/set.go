package fault

import (
	"slices"
	"time"

	"github.com/lso-exporter/lso-exporter/simbroker/kafka"
)

// Set holds the installed faults in installation order. It is used only on the event
// loop.
type Set struct {
	installed []*Installation
	last      int // most recently assigned ID
	// latency is the delivery time of a message between two nodes.
	latency time.Duration
}

// Installation is an installed fault and its state.
type Installation struct {
	ID    int
	Fault Fault
	times int      // number of requests affected so far
	held  []func() // deliveries of held markers
}

// NewSet returns an empty set for a network with the given latency.
func NewSet(latency time.Duration) *Set { return &Set{latency: latency} }

// Installed returns the faults in installation order. The caller must not modify the slice.
func (s *Set) Installed() []*Installation { return s.installed }

// Empty reports whether no fault is installed.
func (s *Set) Empty() bool { return len(s.installed) == 0 }

// Install adds a fault and returns its ID.
func (s *Set) Install(fault Fault) (id int) {
	s.last++
	s.installed = append(s.installed, &Installation{ID: s.last, Fault: fault})
	return s.last
}

// Remove removes and returns the fault with the given ID, or returns nil.
func (s *Set) Remove(id int) *Installation {
	at := slices.IndexFunc(s.installed, func(i *Installation) bool { return i.ID == id })
	if at < 0 {
		return nil
	}
	removed := s.installed[at]
	s.installed = slices.Delete(s.installed, at, at+1)
	return removed
}

// Release sends the markers that the fault held back.
func (i *Installation) Release() {
	for _, send := range i.held {
		send()
	}
}

// Skew returns a broker's total clock offset.
func (s *Set) Skew(of kafka.BrokerID) time.Duration {
	var skew time.Duration
	for _, i := range s.installed {
		if c, ok := i.Fault.(SkewClock); ok && (c.Broker == 0 || c.Broker == of) {
			skew += c.By
		}
	}
	return skew
}

// Partitioned reports whether a broker is partitioned from the controller.
func (s *Set) Partitioned(broker kafka.BrokerID) bool {
	return slices.ContainsFunc(s.installed, func(i *Installation) bool {
		c, ok := i.Fault.(CutOff)
		return ok && (c.Broker == 0 || c.Broker == broker)
	})
}

// Loading returns the delays for a new leader of an internal partition: the time until
// it notices the election, and the time to load the partition.
func (s *Set) Loading(by kafka.BrokerID, tp kafka.TopicPartition) (unaware, loading time.Duration) {
	for _, i := range s.installed {
		d, ok := i.Fault.(DelayLoading)
		if ok && (d.Broker == 0 || d.Broker == by) && matches(d.Topic, d.Partitions, tp) {
			unaware, loading = unaware+d.Unaware, loading+d.Loading
		}
	}
	return unaware, loading
}

// matches reports whether a fault's topic and partitions match tp.
func matches(topic string, partitions []int32, tp kafka.TopicPartition) bool {
	return (topic == "" || topic == tp.Topic) && (len(partitions) == 0 || slices.Contains(partitions, tp.Partition))
}
