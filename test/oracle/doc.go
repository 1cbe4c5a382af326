// Package oracle verifies scrapes against a model of the cluster. The model's only
// input is the record of a scenario's actions. Every sample must have been true at some
// instant of its sweep, and every missing sample must be allowed to be missing.
//
// A client knows only when it sent a request and when it got the response. The action
// happened in between, and its effects (a marker, replication, an ISR shrink) later
// still. The model therefore keeps a set of possible values over time for each
// quantity. A sample is wrong only if no order of events consistent with the record
// produces it. The base offsets in responses order the events of a partition, which
// keeps the sets small: a log always ends at a batch boundary, and an LSO below the HWM
// is always the first offset of a transaction that may be open.
//
// Throughout the package, the parameters s and e are the start and end of a sweep.
//
// The package shares no code with the simulator or the exporter. It imports only the
// standard library and an exposition parser, and knows metrics by name. It checks the
// four offsets, committed offsets, lags, sums, states and counters against the record,
// and the below, observed and stalled seconds and an objective's results against bounds.
// It checks other metrics by type: no sample is negative or NaN, no counter decreases,
// and no state has two values.
//
// The model omits the content of internal topics (it checks only the order of their
// four offsets), records lost in unclean elections, and expired offsets. A scenario
// that causes these must record the result itself, or not use the oracle.
package oracle
