package fault

import (
	"slices"
	"time"

	"github.com/lso-exporter/lso-exporter/simbroker/kafka"
)

// faults are those that are installed, in that order. It belongs to events.
type Set struct {
	installed []*Installation
	last      int // the id that was given out last
	// latency is how long a message between two nodes takes.
	latency time.Duration
}

type Installation struct {
	ID    int
	Fault Fault
	times int      // how often it has struck
	held  []func() // markers on their way
}

// NewSet returns an empty set for a network with the given latency.
func NewSet(latency time.Duration) *Set { return &Set{latency: latency} }

// Installed returns the faults in installation order. The caller must not modify the slice.
func (s *Set) Installed() []*Installation { return s.installed }

func (s *Set) Empty() bool { return len(s.installed) == 0 }

func (s *Set) Install(fault Fault) (id int) {
	s.last++
	s.installed = append(s.installed, &Installation{ID: s.last, Fault: fault})
	return s.last
}

// remove takes out the fault with an id; nil if there is none.
func (s *Set) Remove(id int) *Installation {
	at := slices.IndexFunc(s.installed, func(i *Installation) bool { return i.ID == id })
	if at < 0 {
		return nil
	}
	removed := s.installed[at]
	s.installed = slices.Delete(s.installed, at, at+1)
	return removed
}

// release lets what was held go on its way.
func (i *Installation) Release() {
	for _, send := range i.held {
		send()
	}
}

// skew is how far a broker's clock is ahead.
func (s *Set) Skew(of kafka.BrokerID) time.Duration {
	var skew time.Duration
	for _, i := range s.installed {
		if c, ok := i.Fault.(SkewClock); ok && (c.Broker == 0 || c.Broker == of) {
			skew += c.By
		}
	}
	return skew
}

// cut says whether a broker is cut off from the controller.
func (s *Set) Partitioned(broker kafka.BrokerID) bool {
	return slices.ContainsFunc(s.installed, func(i *Installation) bool {
		c, ok := i.Fault.(CutOff)
		return ok && (c.Broker == 0 || c.Broker == broker)
	})
}

// loading is how long a broker that has come to lead a partition of an internal
// topic goes on without noticing, and how long it then takes to load it.
func (s *Set) Loading(by kafka.BrokerID, tp kafka.TopicPartition) (unaware, loading time.Duration) {
	for _, i := range s.installed {
		d, ok := i.Fault.(DelayLoading)
		if ok && (d.Broker == 0 || d.Broker == by) && matches(d.Topic, d.Partitions, tp) {
			unaware, loading = unaware+d.Unaware, loading+d.Loading
		}
	}
	return unaware, loading
}

// matches says whether a fault is about a partition.
func matches(topic string, partitions []int32, tp kafka.TopicPartition) bool {
	return (topic == "" || topic == tp.Topic) && (len(partitions) == 0 || slices.Contains(partitions, tp.Partition))
}
