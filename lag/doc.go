// Package lag turns samples of a cluster into views: offsets, lags, group states and
// blockers (docs/concepts/offsets-and-lag.md). It uses no clock, goroutine, I/O, Kafka
// client or Prometheus library. Package collector reads samples, and package judge
// judges views.
//
// Every view satisfies these invariants:
//
//   - Log start offset ≤ LSO ≤ HWM ≤ LEO.
//   - No lag is negative.
//   - A sum with an unknown part is unknown.
//   - A value missing from the sample is unknown, never 0, −1 or the previous value.
//
// # Files
//
// Start with tracker.go, where [Tracker.Observe] turns a [Sample] (sample.go) into a [View] (view.go)
// under a [Policy] (policy.go). A file named …view.go has a part of the view, and …tracker.go the
// state behind it. The other files decide these subjects:
//
//   - Partitions: their offsets and stalls (partition.go), and the times of past offsets (history*.go).
//   - The transaction that holds an LSO: its [Blocker] (blocker*.go), the responses on it (lookup.go,
//     transaction.go), its verdict (finding.go, verdict.go), and its outcome (outcome.go, ended.go).
//   - Producers: their usual durations (application.go, held.go), and their aborts and fencing
//     (transactionlog.go, ending.go, takeover.go).
//   - A group's lag: in offsets (group.go), in time (timelag.go), and in records that it can read
//     (fetch.go, unread.go).
//   - A group's state: what it is (classifier.go, groupstate.go), when a commit is late (rhythm.go,
//     expectation.go), and whether the group should be running (duty.go, standing.go, readership.go,
//     successor.go).
//   - Kafka faults: the groups and producers that they affect (outage*.go).
//   - The requests that the next sweep should add (want*.go).
//   - The audit of the brokers' configuration (audit*.go).
//   - What a view lacks, and why (errors.go, coverage.go, scope.go).
package lag
