// Package cost measures the cost of exactly-once processing. It alternates the same
// work at least once and exactly once in one run, so their ratio holds on a busy
// machine. README.md has the results.
//
//	go test ./test/bench/cost -run '^$' -bench . -benchtime 5x
//
// It always measures the simulator, and also a real Kafka if LSO_KAFKA names a version.
// It reports the time per operation of each side (least-ms, exactly-ms) and their ratio
// (times).
package cost
