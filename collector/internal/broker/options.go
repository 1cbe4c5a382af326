// Package broker holds the collector's one policy for timeouts, retries, backoff
// and throttling. Readers decide what to request. This package decides whether to
// send it and how long to wait, and records why a request failed.
//
// A Pool keeps the health and latency of brokers between sweeps. A Round is one
// sweep or audit. A Caller sends requests within a round on behalf of a collector.
package broker

import (
	"time"

	"github.com/rs/zerolog"

	"github.com/lso-exporter/lso-exporter/lag"
)

// Options configures a Pool. Every function but ReadWithheld must be set.
type Options struct {
	// Interval is the configured time between rounds.
	Interval time.Duration
	// RoundTimeout limits a round, and RequestTimeout the wait for one response.
	RoundTimeout, RequestTimeout Limit
	// ConnectTimeout limits the dial, TLS handshake and authentication together.
	ConnectTimeout Limit
	// Serial sends every request on the calling goroutine, in the order of broker IDs.
	Serial bool
	// GroupsSelect means that a round learns from the groups which partitions to read, as in a scope.
	GroupsSelect bool
	// Conclusive means that only a round with all offsets is of use, so a slow broker's requests take no turns.
	Conclusive bool
	// ReadWithheld reports whether the Read ACL on a topic is withheld on purpose.
	ReadWithheld func(topic string) bool

	Now    func() time.Time
	Logger zerolog.Logger
	// OnRequest is called for each request that was sent.
	OnRequest func(api string, broker int32, took time.Duration, failure lag.MissKind)
	// OnErrors is called for the errors that belong to no round.
	OnErrors func(kind lag.MissKind, n int)
	// OnThrottle is called for each response with a throttle time.
	OnThrottle func(broker int32, throttle time.Duration)
}

// A Limit is a timeout. An adaptive one grows from Base with the observed latency.
type Limit struct {
	Base     time.Duration
	Adaptive bool
}

// Priority decides what happens to a request when a broker struggles.
type Priority int

const (
	// Required requests are sent in every round: offsets and groups.
	Required Priority = iota
	// Lookup requests back off after a failure.
	Lookup
	// Optional requests also yield to throttling and never extend the round timeout.
	Optional
)
