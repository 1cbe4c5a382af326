// Package share tracks record delivery for share groups (KIP-932). Each partition
// leader tracks which member acquired which records, and their outcome. A cluster-wide
// Store keeps the state that survives a leader change. Package group handles
// membership and assignment.
//
//	Fetch ──► session ──► partition ──► replica log
//	Acknowledge ──────────►  │  acquired ─► acknowledged, archived, available again
//	                         ▼
//	                       Store: start offset, deliveries complete, states
//
// A partition processes its log in order. Records before the start offset are
// complete. In-flight records follow, then records that were never delivered. The
// start offset advances past acknowledged and archived records.
//
// A successful acknowledgement is always in the store. A former leader cannot change
// the store, because its epoch is stale. Two members never hold the same record at
// once.
//
// The store replaces Kafka's share coordinators. It is always available, responds
// immediately and has no __share_group_state topic. As in Kafka, the start offset is
// written before it advances, so the stored state trails the leader's. Lag calculation
// accounts for complete records that are not yet below the start offset. There are no
// goroutines or locks: all methods and callbacks run on one clock.Loop.
package share
