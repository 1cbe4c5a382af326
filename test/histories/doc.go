// Package histories runs seeded random histories of a whole cluster: producers,
// transactions of both protocols, an exactly-once pipeline, consumers, an
// administrator, broker restarts, faults and the exporter.
//
// Package check verifies records, offsets and the pipeline from the clients' responses.
// test/oracle verifies every scrape against the clients' actions. The same seed gives
// the same requests and responses, byte for byte.
package histories
