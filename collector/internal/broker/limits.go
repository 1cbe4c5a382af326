package broker

import (
	"time"

	"github.com/lso-exporter/lso-exporter/lag"
)

const (
	// headroom is the ratio of an adaptive timeout to the observed latency.
	headroom = 4
	// roundTrips is how many consecutive requests an adaptive round has time for.
	roundTrips = 32
	// maxRequestTimeout is the default request.timeout.ms of Kafka's own clients.
	maxRequestTimeout = 30 * time.Second
	maxRoundTimeout   = 5 * time.Minute
	// maxConnectTimeout allows for the five requests of a SCRAM connection to a slow broker.
	maxConnectTimeout = time.Minute
	// pingShare is the fraction of the request timeout, 1/n, that a liveness check
	// may take beyond the usual latency.
	pingShare = 20
)

// Interval returns the effective time between rounds: the smallest multiple of the
// configured interval that recent rounds fit into.
func (p *Pool) Interval() time.Duration {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.interval()
}

// connectTimeout returns how long an attempt to connect may last.
func (p *Pool) connectTimeout() time.Duration {
	if p.options.ConnectTimeout.Adaptive {
		return maxConnectTimeout
	}
	return p.options.ConnectTimeout.Base
}

// The functions below require p.mu.

func (p *Pool) interval() time.Duration {
	if !p.options.RoundTimeout.Adaptive {
		return p.options.Interval
	}
	return p.duration.Truncate(p.options.Interval) + p.options.Interval
}

// requestTimeout returns how long to wait for a response. A broker or API that is
// slower than the cluster gets at most one interval, unless it is known to be slow.
func (p *Pool) requestTimeout(id int32, api lag.API) time.Duration {
	limit := p.options.RequestTimeout
	if !limit.Adaptive {
		return limit.Base
	}
	own := min(headroom*max(p.health(id).latency, p.api(id, api).latency.Duration), p.interval())
	return min(max(limit.Base, headroom*p.baseline, own), maxRequestTimeout)
}

// roundTimeout returns how long a round may take, besides its wait for slow brokers. It can
// change during the round.
func (p *Pool) roundTimeout() time.Duration {
	limit := p.options.RoundTimeout
	if !limit.Adaptive {
		return limit.Base
	}
	var slowest time.Duration
	for id, h := range p.brokers {
		for _, a := range h.apis {
			if !a.optional && (id >= 0 || p.baseline == 0) && a.latency.Duration > slowest && !p.outlier(a.latency.Duration) {
				slowest = a.latency.Duration
			}
		}
	}
	return max(limit.Base, min(roundTrips*max(slowest, p.baseline)+headroom*p.setup, maxRoundTimeout))
}

// setupAllowance returns how long to wait for a new connection. The attempt itself
// continues up to the connect timeout, for the benefit of later requests.
func (p *Pool) setupAllowance(id int32) time.Duration {
	if h := p.health(id); h.setup > 0 {
		return headroom * max(h.setup, p.setup, p.baseline)
	}
	return min(max(p.options.ConnectTimeout.Base, headroom*max(p.setup, p.baseline)), p.connectTimeout())
}

// pingTimeout returns how long to wait for a liveness check.
func (p *Pool) pingTimeout() time.Duration {
	return p.options.RequestTimeout.Base/pingShare + 2*p.baseline
}
