package outage

import "time"

// staysSilent is how long a listed broker must fail to respond before it is suspected. The controller
// removes a dead broker from the metadata after broker.session.timeout.ms, 9 s by default. If it does not,
// either the controllers have lost their quorum or the network path to the broker is cut.
const staysSilent = 30 * time.Second

// silences has, for each silent broker, the time from which it is suspected.
type silences map[int32]time.Time

// next applies the silent brokers of a sweep. afterGap means that the previous sweep, if any, read no
// metadata, so the silence may be much older.
func (s silences) next(silent []int32, at time.Time, afterGap bool) silences {
	next := make(silences, len(silent))
	for _, broker := range silent {
		switch from, continues := s[broker]; {
		case continues:
			next[broker] = from
		case afterGap:
			next[broker] = at
		default:
			next[broker] = at.Add(staysSilent)
		}
	}
	return next
}

// SeenSilent reports whether the exporter itself has seen a broker stay silent. A broker that is suspected
// right after a gap may only be slow, with its first response still to come.
func (s *Set) SeenSilent() bool { return s.outdated && s.now.Sub(s.gapEnded) >= staysSilent }

// lasting returns the brokers that are suspected at a time, in no order.
func (s silences) lasting(at time.Time) (brokers []int32) {
	for broker, from := range s {
		if !at.Before(from) {
			brokers = append(brokers, broker)
		}
	}
	return brokers
}
