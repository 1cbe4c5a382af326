package fault

import (
	"slices"

	"github.com/lso-exporter/lso-exporter/simbroker/clock"
	"github.com/lso-exporter/lso-exporter/simbroker/internal/replica"
	"github.com/lso-exporter/lso-exporter/simbroker/internal/txn"
	"github.com/lso-exporter/lso-exporter/simbroker/kafka"
)

// Markers applies the faults to a coordinator's marker and sends it to the unaffected
// partitions. If a fault matches only some partitions, those fail with
// REQUEST_TIMED_OUT. The coordinator then retries them separately.
func (s *Set) Markers(from *clock.Host, m txn.Marker, done func([]error, error), send func(txn.Marker, func([]error, error))) {
	for _, i := range s.installed {
		var met func(kafka.TopicPartition) bool
		switch fault := i.Fault.(type) {
		case HoldMarkers:
			met = func(tp kafka.TopicPartition) bool { return matches(fault.Topic, fault.Partitions, tp) }
		case DropMarkers:
			met = func(tp kafka.TopicPartition) bool { return matches(fault.Topic, fault.Partitions, tp) }
		default:
			continue
		}
		_, hold := i.Fault.(HoldMarkers)
		rest := m
		rest.Partitions = slices.DeleteFunc(slices.Clone(m.Partitions), met)
		switch {
		case len(rest.Partitions) == len(m.Partitions):
			continue
		case len(rest.Partitions) > 0:
			s.Markers(from, rest, timedOut(m, met, done), send)
		case hold:
			i.held = append(i.held, from.Bind(func() { s.Markers(from, m, done, send) }))
		default: // dropped, as on a broken connection
			from.After(s.latency, func() { done(nil, kafka.ErrBrokerNotAvailable) })
		}
		return
	}
	send(m, done)
}

// timedOut wraps done to add REQUEST_TIMED_OUT results for the matched partitions.
func timedOut(m txn.Marker, met func(kafka.TopicPartition) bool, done func([]error, error)) func([]error, error) {
	return func(rest []error, err error) {
		if err != nil {
			done(nil, err)
			return
		}
		results := make([]error, len(m.Partitions))
		for i, tp := range m.Partitions {
			if met(tp) {
				results[i] = kafka.ErrRequestTimedOut
				continue
			}
			results[i], rest = rest[0], rest[1:]
		}
		done(results, nil)
	}
}

// Fetches applies the faults to a follower's fetch and sends it for the unaffected
// partitions. Held partitions leave the fetch session and fail with REQUEST_TIMED_OUT.
// The follower retries them after replica.fetch.backoff.ms.
func (s *Set) Fetches(by kafka.BrokerID, req replica.FetchRequest, done func(replica.FetchResult, error), send func(replica.FetchRequest, func(replica.FetchResult, error))) {
	held := func(at replica.FetchPartition) bool {
		return slices.ContainsFunc(s.installed, func(i *Installation) bool {
			hold, ok := i.Fault.(HoldFetches)
			return ok && (hold.Broker == 0 || hold.Broker == by) && matches(hold.Topic, hold.Partitions, at.Partition)
		})
	}
	if !slices.ContainsFunc(req.Partitions, held) {
		send(req, done)
		return
	}
	rest, session := req, *req.Session
	rest.Partitions, rest.Session = nil, &session
	rest.MaxWait = 0 // respond immediately
	session.Forget = slices.Clone(session.Forget)
	var timedOut []replica.FetchedPartition
	for _, at := range req.Partitions {
		if held(at) {
			timedOut = append(timedOut, replica.FetchedPartition{Partition: at.Partition, At: at, Err: kafka.ErrRequestTimedOut})
			session.Forget = append(session.Forget, at.Partition)
			continue
		}
		rest.Partitions = append(rest.Partitions, at)
	}
	send(rest, func(got replica.FetchResult, err error) {
		got.Partitions = append(got.Partitions, timedOut...)
		done(got, err)
	})
}
