package config

import (
	"cmp"
	"fmt"
	"time"

	"github.com/lso-exporter/lso-exporter/internal/defaults"
	"github.com/lso-exporter/lso-exporter/internal/text"
)

// Sweep configures how often the cluster is read.
type Sweep struct {
	// Interval is the time between the starts of sweeps.
	Interval time.Duration
	// Timeout limits a sweep. It is at most Interval.
	Timeout time.Duration
	// FixedTimeout and FixedRequestTimeout report that Timeout and Kafka.RequestTimeout
	// were set explicitly. Otherwise they are starting values that grow with latency.
	FixedTimeout, FixedRequestTimeout bool
}

var timeoutSettings = []setting{
	duration("kafka.request_timeout", "kafka.request-timeout", "Time limit for one response, at most sweep.timeout. With `0s` it starts at a tenth of sweep.interval (250 ms to 2 s, at most a quarter of sweep.timeout) and grows with broker latency, up to 30 s.",
		func(c *Config) *time.Duration { return &c.Kafka.RequestTimeout }, 0, time.Hour),
	duration("kafka.connect_timeout", "kafka.connect-timeout", "Time limit for opening one connection, including TLS and authentication. With `0s` it starts at 10 s and grows with broker latency, up to 1 min.",
		func(c *Config) *time.Duration { return &c.Kafka.ConnectTimeout }, 0, 10*time.Minute),
}

var sweepSettings = []setting{
	duration("sweep.interval", "sweep.interval", "Time between the starts of sweeps. A start is skipped while the previous sweep runs. Cluster metrics expire after three effective intervals without a sweep.",
		func(c *Config) *time.Duration { return &c.Sweep.Interval }, 100*time.Millisecond, time.Hour),
	duration("sweep.timeout", "sweep.timeout", "Time limit for one sweep, at most sweep.interval. Data not read by then has no samples. With `0s` it starts at three quarters of sweep.interval and grows with broker latency, up to 5 min.",
		func(c *Config) *time.Duration { return &c.Sweep.Timeout }, 0, time.Hour),
}

func defaultSweep() Sweep {
	return Sweep{Interval: defaults.SweepInterval}
}

// resolveTimeouts derives the timeouts that are not set and checks their order.
func (c *Config) resolveTimeouts(complain func(key, fault string)) {
	c.Sweep.FixedTimeout, c.Sweep.FixedRequestTimeout = c.Sweep.Timeout != 0, c.Kafka.RequestTimeout != 0
	c.Sweep.Timeout = cmp.Or(c.Sweep.Timeout, defaults.SweepTimeout(c.Sweep.Interval))
	if c.Sweep.Timeout > c.Sweep.Interval {
		complain("sweep.timeout", fmt.Sprintf("must not exceed sweep.interval (%s); shorten it or lengthen the interval", text.Duration(c.Sweep.Interval)))
	}
	c.Kafka.RequestTimeout = cmp.Or(c.Kafka.RequestTimeout, defaults.RequestTimeout(c.Sweep.Interval, c.Sweep.Timeout))
	if c.Kafka.RequestTimeout > c.Sweep.Timeout {
		complain("kafka.request_timeout", fmt.Sprintf("is longer than sweep.timeout (%s); shorten it or lengthen sweep.timeout", text.Duration(c.Sweep.Timeout)))
	}
}
