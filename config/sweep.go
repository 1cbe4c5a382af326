package config

import (
	"fmt"
	"time"
)

// Sweep is the rhythm in which the cluster is read.
type Sweep struct {
	// Interval is the time from the start of one sweep to the start of the
	// next. A view expires when no sweep has ended for three of them.
	Interval time.Duration
	// Timeout is how long a sweep may take. What it has not read by then is
	// not in its view. Never longer than Interval.
	Timeout time.Duration
}

var timeoutSettings = []setting{
	duration("kafka.request_timeout", "kafka.request-timeout", "How long a broker may take to answer one request. At most sweep.timeout; `0s` stands for a tenth of sweep.interval, but 250 ms at least and 2 s at most, and never more than a quarter of sweep.timeout.",
		func(c *Config) *time.Duration { return &c.Kafka.RequestTimeout }, 0, time.Hour),
}

var sweepSettings = []setting{
	duration("sweep.interval", "sweep.interval", "Time from the start of one sweep to the start of the next. Without a sweep that ends for three intervals, all metrics of the cluster expire.",
		func(c *Config) *time.Duration { return &c.Sweep.Interval }, 100*time.Millisecond, time.Hour),
	duration("sweep.timeout", "sweep.timeout", "How long a sweep may take; what it has not read by then has no samples. At most sweep.interval; `0s` stands for three quarters of it.",
		func(c *Config) *time.Duration { return &c.Sweep.Timeout }, 0, time.Hour),
}

func defaultSweep() Sweep {
	return Sweep{Interval: 10 * time.Second}
}

// resolveTimeouts derives the timeouts that are not set and checks their order.
func (c *Config) resolveTimeouts(complain func(key, fault string)) {
	if c.Sweep.Timeout == 0 {
		c.Sweep.Timeout = c.Sweep.Interval * 3 / 4
	}
	if c.Sweep.Timeout > c.Sweep.Interval {
		complain("sweep.timeout", fmt.Sprintf("is longer than sweep.interval (%s), when the next sweep is due; shorten it or lengthen the interval", brief(c.Sweep.Interval)))
	}
	if c.Kafka.RequestTimeout == 0 {
		tenth := min(max(c.Sweep.Interval/10, 250*time.Millisecond), 2*time.Second)
		c.Kafka.RequestTimeout = min(tenth, c.Sweep.Timeout/4)
	}
	if c.Kafka.RequestTimeout > c.Sweep.Timeout {
		complain("kafka.request_timeout", fmt.Sprintf("is longer than sweep.timeout (%s), when nobody waits for an answer; shorten it or lengthen that", brief(c.Sweep.Timeout)))
	}
}
