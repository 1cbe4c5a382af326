package group

import (
	"github.com/lso-exporter/lso-exporter/simbroker/internal/producer"
	"github.com/lso-exporter/lso-exporter/simbroker/kafka"
)

// VerifyMode determines how the transaction coordinator treats the
// __consumer_offsets partition. It depends on the TxnOffsetCommit version (rule
// G10).
type VerifyMode int8

// The modes, named as in Kafka.
const (
	// DefaultError verifies the partition and returns INVALID_TXN_STATE if it is
	// not in the transaction (TxnOffsetCommit up to v3).
	DefaultError VerifyMode = iota
	// GenericErrorSupported verifies the partition and returns
	// TRANSACTION_ABORTABLE instead (v4).
	GenericErrorSupported
	// AddPartition adds the partition to the transaction (v5).
	AddPartition
)

// Verification is a request to the transaction coordinator about one partition.
type Verification struct {
	TransactionalID string
	Producer        kafka.Producer
	Partition       kafka.TopicPartition
	Mode            VerifyMode
}

// Verifier obtains the transaction coordinator's permission to write to a
// partition. done is called once, before Verify returns or from a later event.
// It receives a guard, or the client's error for the mode. The zero guard
// without an error means that no verification is needed, for example because
// the transaction is already open in the partition.
type Verifier interface {
	Verify(v Verification, done func(producer.Guard, error))
}
