// Package txn implements one broker's transaction coordinator (KIP-98, 360, 447, 588,
// 664, 890). It manages the transactional IDs that hash to the __transaction_state
// partitions that the broker leads (rule G1). It uses Kafka's record format and
// follows Kafka 4.3.
//
// A transaction changes state in one place, according to the transition table in
// state.go, and only after the change is replicated in the log. Ending a transaction
// is asynchronous. EndTxn persists PrepareCommit or PrepareAbort and responds. The
// coordinator then sends markers to the partition leaders and retries them according
// to rule G17. It persists CompleteCommit or CompleteAbort after the last marker is
// written.
//
//	Empty ──► Ongoing ──► PrepareCommit ──► CompleteCommit ─┐
//	  ▲          │                                          │
//	  │          └──────► PrepareAbort ───► CompleteAbort ──┤
//	  └─────────────────────────────────────────────────────┘
//
// An idle transaction can also move to PrepareAbort, because protocol 2 lets a client
// abort without knowing whether a transaction is open.
//
// Package wire handles authorization, topic existence, error codes and protocol
// versions. Two-phase commit (KIP-939) and compaction of __transaction_state are not
// implemented here. There are no goroutines or locks: all methods and callbacks run on
// one clock.Loop.
package txn
