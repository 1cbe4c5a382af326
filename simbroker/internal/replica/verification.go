package replica

import (
	"github.com/lso-exporter/lso-exporter/simbroker/internal/producer"
	"github.com/lso-exporter/lso-exporter/simbroker/kafka"
)

// verificationError translates the coordinator's error for the client's
// protocol version (rule G10).
func verificationError(err error, support TransactionSupport) error {
	switch err {
	case kafka.ErrConcurrentTransactions:
		if support == AddPartition {
			return err
		}
		return kafka.ErrNotEnoughReplicas
	case kafka.ErrCoordinatorLoadInProgress, kafka.ErrCoordinatorNotAvailable, kafka.ErrNotCoordinator:
		return kafka.ErrNotEnoughReplicas
	}
	return fencedError(err, support)
}

// fencedError translates the refusals that Produce and TxnOffsetCommit have in
// common.
func fencedError(err error, support TransactionSupport) error {
	switch err {
	case kafka.ErrProducerFenced:
		return kafka.ErrInvalidProducerEpoch
	case kafka.ErrTransactionAbortable:
		if support == DefaultError {
			return kafka.ErrInvalidTxnState
		}
	}
	return err
}

// Verify obtains a Guard for writing transactional offsets to an internal
// partition that this broker leads (rule G10, TxnOffsetCommit). It returns the
// zero Guard if none is needed. Unlike Produce, it returns
// CONCURRENT_TRANSACTIONS in every version. If the coordinator cannot be found,
// the error is COORDINATOR_NOT_AVAILABLE or the one that the coordinator
// returned.
func (b *Broker) Verify(tp kafka.TopicPartition, transactionalID string, p kafka.Producer, support TransactionSupport, done func(producer.Guard, error)) {
	add := support == AddPartition
	if !add && !b.cfg.TransactionPartitionVerification {
		done(producer.Guard{}, nil)
		return
	}
	part, err := b.lookupLeader(tp)
	if err != nil {
		done(producer.Guard{}, err)
		return
	}
	guard, err := part.log.StartVerification(p, kafka.NoSequence, add, b.nowMs())
	if err != nil || !guard.Needed() {
		done(guard, err)
		return
	}
	req := VerifyRequest{TransactionalID: transactionalID, Producer: p, Partitions: []kafka.TopicPartition{tp}, Add: add}
	b.deps.Verifier.Verify(req, func(errs []error) { done(guard, fencedError(errs[0], support)) })
}
