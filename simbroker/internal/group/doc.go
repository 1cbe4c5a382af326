// Package group defines the group coordinator's requests, responses and dependencies
// as plain values. It also holds the types that its subpackages share: group states
// and types, records, topics, settings and errors.
//
// A broker coordinates the groups whose IDs hash to the __consumer_offsets partitions
// that it leads (rule H1). It supports classic groups (KIP-62, 345, 394), consumer
// groups (KIP-848) including their classic members, share groups (KIP-932), streams
// groups (KIP-1071) and simple groups that only commit offsets. It stores committed
// offsets and the pending offsets of transactions (KIP-98, 447). It uses Kafka's
// record formats and follows Kafka 4.3. Each subpackage imports only those listed
// below it:
//
//	coordinator   shard lookup, log loading, dispatch, common operations
//	consumer      the consumer protocol, including classic members
//	classic, share, streams   the other protocols
//	shard         one __consumer_offsets partition: groups, offsets, pending writes
//	record        record keys and value fields that protocols share
//	assignment    assignors and reconciliation
//	offsets       committed and pending offsets
//	embedded      the ConsumerProtocol payloads of the classic protocol
//
// Package wire handles authorization, error codes and versions. Package
// simbroker/internal/share tracks deliveries to share groups. Racks and compaction of
// __consumer_offsets are not implemented here. Results are sorted where Kafka uses
// hash map order, unless that order determines an assignment. There are no goroutines
// or locks: all methods and callbacks run on one clock.Loop.
package group
