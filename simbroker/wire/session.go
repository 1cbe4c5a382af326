package wire

import (
	"time"

	"github.com/lso-exporter/lso-exporter/simbroker/sasl"
)

// session is the lifetime of an authentication (KIP-368). The client receives
// the lifetime and reauthenticates in time. The first request after expiry
// closes the connection. A session is used only from events.
type session struct {
	mechanism sasl.Mechanism
	lifetime  time.Duration
	ends      time.Time // zero for never
}

// begin starts the session after a successful authentication. It expires with
// the client's credentials, or after the maximum lifetime if that is not 0.
func (s *session) begin(now time.Time, mechanism sasl.Mechanism, proof sasl.Exchange, longest time.Duration) {
	s.mechanism, s.lifetime, s.ends = mechanism, 0, time.Time{}
	expiring, expires := proof.(sasl.Expiring)
	switch {
	case !expires && longest <= 0:
		return
	case !expires:
		s.lifetime = longest
	default:
		s.lifetime = max(expiring.Expires().Sub(now), 0)
		if longest > 0 {
			s.lifetime = min(s.lifetime, longest)
		}
	}
	s.lifetime = s.lifetime.Truncate(time.Millisecond)
	s.ends = now.Add(s.lifetime)
}

// canEnd reports whether the session has an expiry time.
func (s *session) canEnd() bool { return !s.ends.IsZero() }

// over reports whether the session has expired.
func (s *session) over(now time.Time) bool { return s.canEnd() && now.After(s.ends) }
