// Package lag has the core's data: a [Sample], which is what one sweep has read from a cluster, and a [View],
// which has offsets, lags, group states and blockers (docs/concepts/offsets-and-lag.md). Package collector
// reads samples, and package judge judges views. Nothing in this folder uses a clock, goroutine, I/O, Kafka
// client or Prometheus library.
//
// Every view satisfies these invariants:
//
//   - Log start offset ≤ LSO ≤ HWM ≤ LEO (offsets.go).
//   - No lag is negative.
//   - A sum with an unknown part is unknown (groupsum.go).
//   - A value missing from the sample is unknown, never 0, −1 or the previous value.
//
// # The parts
//
// Package tracker turns samples into views, by running these packages. Each owns its state, and imports
// only those above it.
//
//	stall        how long the LSO is below the HWM, and how long it has not moved
//	logtime      when an offset was appended
//	readable     whether a lag holds a record that a group can read, and how old that is
//	verdict      the transaction that holds an LSO, and its verdict
//	producer     that transaction's application, its usual duration and its timeouts
//	coordinator  the transaction log, the listings of transactional IDs, and which IDs commit input offsets
//	share        the positions of share groups
//	grouplag     the LSO lag and the HWM lag
//	activity     when a group had members, and when it committed
//	guess        what an undeclared group probably intends
//	groupstate   how long records have waited, and whether a group is stopped or blocked
//	affected     the groups and producers that Kafka cannot serve
//	nextsweep    the fetches and timestamp lookups that groups need
//
// Three packages serve the parts and the judge alike: cadence learns usual waits, identity compares names, and
// outage has the faults and the clocks that they stop.
package lag
