package application

// Promise is a delivery guarantee: how often a record takes effect after a
// failure.
type Promise uint8

const (
	// AtMostOnce may lose records but never duplicates them. The producer does
	// not retry, and the consumer commits before processing.
	AtMostOnce Promise = iota + 1
	// AtLeastOnce may duplicate records but never loses them. The producer
	// retries unacknowledged batches, and the consumer commits after processing.
	AtLeastOnce
	// Once neither loses nor duplicates records. The producer is idempotent
	// (KIP-98), and the consumer tracks the records that it has processed.
	Once
)
