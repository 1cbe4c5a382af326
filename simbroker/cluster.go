// Package simbroker simulates a multi-broker Kafka cluster for tests. It follows Kafka
// 4.3's rules for offsets, replication, transactions and consumer groups. Clients use
// the Kafka protocol over TCP or make in-process calls.
//
// A cluster runs on the wall clock or on a simulated clock. On a simulated clock, the
// same seed and requests produce the same history. Tests can pause, kill, stop and
// start brokers and inject faults while clients are connected. Close checks every
// replica's invariants.
//
//	clients ──TCP──▶ wire ──▶ txn, group, replica ◀──messages──▶ other brokers
//	Request ──────────▲            commitlog                      controller
//
// All data is kept in memory. Inter-broker authorization, quotas, tiered storage and
// controller failures are not simulated. One cluster-wide store replaces the share
// coordinators.
//
// This package holds the public API; begin with [Start] and [Config]. Package
// internal/node assembles the brokers, using internal/network, internal/listener and
// internal/fault.
package simbroker

import (
	"errors"
	"time"

	"github.com/lso-exporter/lso-exporter/simbroker/clock"
	"github.com/lso-exporter/lso-exporter/simbroker/internal/node"
	"github.com/lso-exporter/lso-exporter/simbroker/kafka"
)

// Cluster is a running cluster. Its methods are safe for concurrent use. A history on
// a simulated clock is reproducible only if calls do not overlap.
type Cluster struct {
	loop    *clock.Loop
	shared  *node.Shared
	cfg     Config
	brokers []*broker // ordered by ID, starting at 1
	closed  chan struct{}
}

// broker returns the broker with the given ID, or nil.
func (c *Cluster) broker(id kafka.BrokerID) *broker {
	if id < 1 || int(id) > len(c.brokers) {
		return nil
	}
	return c.brokers[id-1]
}

func (c *Cluster) isClosed() bool {
	select {
	case <-c.closed:
		return true
	default:
		return false
	}
}

// Now returns the cluster's current time.
func (c *Cluster) Now() time.Time {
	var now time.Time
	c.loop.Do(func() { now = c.loop.Now() })
	return now
}

// Advance moves the clock forward by d and runs each due event at its scheduled time.
// A cluster on the wall clock stays d ahead of real time afterwards.
func (c *Cluster) Advance(d time.Duration) { c.loop.Advance(d) }

// Close stops all goroutines, closes all sockets and checks each replica's invariant:
// LogStartOffset ≤ LastStableOffset ≤ HighWatermark ≤ LogEndOffset (rule B9 is the
// exception). The error names every partition that violates it. Later calls do
// nothing.
func (c *Cluster) Close() error {
	var broken []error
	first := false
	c.loop.Do(func() {
		if c.isClosed() {
			return
		}
		first = true
		close(c.closed)
		for _, b := range c.brokers {
			if b.Replicas != nil {
				broken = append(broken, b.Check())
			}
			if b.Alive {
				b.End(Stopped)
			}
		}
	})
	if !first {
		return nil
	}
	for _, b := range c.brokers {
		b.Server.Close()
	}
	c.loop.Close()
	return errors.Join(broken...)
}
