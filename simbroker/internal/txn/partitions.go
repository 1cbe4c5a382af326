package txn

import "github.com/lso-exporter/lso-exporter/simbroker/kafka"

// AddPartitions adds partitions to a transaction, starting it if necessary
// (rule G8). Errors: INVALID_REQUEST, NOT_COORDINATOR,
// COORDINATOR_LOAD_IN_PROGRESS, INVALID_PRODUCER_ID_MAPPING, PRODUCER_FENCED,
// CONCURRENT_TRANSACTIONS and log errors.
func (c *Coordinator) AddPartitions(req AddPartitionsRequest, done func(error)) {
	s, t, err := c.known(req.TransactionalID)
	switch {
	case err != nil:
		done(err)
	case t.moving(): // first, because a pending transition may rotate the producer ID (rule G4)
		done(kafka.ErrConcurrentTransactions)
	case t.producer.ID != req.Producer.ID:
		done(kafka.ErrInvalidProducerIDMapping)
	case t.producer.Epoch != req.Producer.Epoch:
		done(kafka.ErrProducerFenced)
	case t.state.preparing():
		done(kafka.ErrConcurrentTransactions)
	case t.state == Ongoing && t.hasAll(req.Partitions):
		done(nil)
	default:
		c.append(s, t, t.add(req.Partitions, req.ClientVersion, c.now()), never, done)
	}
}

// VerifyPartitions returns one result per partition, in request order: nil if
// it is in the transaction, or else TRANSACTION_ABORTABLE (rule G10). The
// errors of AddPartitions apply to all partitions. Only the current state
// counts, not a pending transition (rule G4).
func (c *Coordinator) VerifyPartitions(req VerifyPartitionsRequest) []error {
	errs := make([]error, len(req.Partitions))
	_, t, err := c.known(req.TransactionalID)
	switch {
	case err != nil:
	case t.producer.ID != req.Producer.ID:
		err = kafka.ErrInvalidProducerIDMapping
	case t.producer.Epoch != req.Producer.Epoch:
		err = kafka.ErrProducerFenced
	case t.state.preparing():
		err = kafka.ErrConcurrentTransactions
	}
	for i, tp := range req.Partitions {
		switch {
		case err != nil:
			errs[i] = err
		case !t.has(tp):
			errs[i] = kafka.ErrTransactionAbortable
		}
	}
	return errs
}

// known returns the transaction of an ID that must have one.
func (c *Coordinator) known(id string) (*shard, *transaction, error) {
	if id == "" {
		return nil, nil, kafka.ErrInvalidRequest
	}
	s, t, err := c.find(id)
	if err == nil && t == nil {
		err = kafka.ErrInvalidProducerIDMapping
	}
	return s, t, err
}
