package node

import (
	"slices"

	"github.com/lso-exporter/lso-exporter/simbroker/internal/group"
	"github.com/lso-exporter/lso-exporter/simbroker/internal/producer"
	"github.com/lso-exporter/lso-exporter/simbroker/internal/replica"
	"github.com/lso-exporter/lso-exporter/simbroker/internal/txn"
	"github.com/lso-exporter/lso-exporter/simbroker/kafka"
)

// transactionVerifier implements replica.Verifier: AddPartitionsToTxn between
// brokers (rule G10).
type transactionVerifier struct {
	*Node
	brokers *registry
}

func (b transactionVerifier) Verify(req replica.VerifyRequest, done func([]error)) {
	all := func(err error) []error { return slices.Repeat([]error{err}, len(req.Partitions)) }
	coordinator, err := b.agent.Coordinator(kafka.TransactionStateTopic, req.TransactionalID)
	if err != nil {
		done(all(err))
		return
	}
	to := b.brokers.node(coordinator.ID)
	b.brokers.Call(b.Port, to.Port, b.agent.Config().Duration("request.timeout.ms"), func(reply func(func())) {
		to.verify(req, func(errs []error, err error) {
			if errs == nil {
				errs = all(err)
			}
			reply(func() { done(errs) })
		})
	}, func(error) { done(all(kafka.ErrCoordinatorNotAvailable)) })
}

// verify serves another broker's AddPartitionsToTxn request. It returns either one
// result per partition or one for the whole request.
func (n *Node) verify(req replica.VerifyRequest, done func([]error, error)) {
	if req.Add {
		n.Txn.AddPartitions(txn.AddPartitionsRequest{
			TransactionalID: req.TransactionalID,
			Producer:        req.Producer,
			Partitions:      req.Partitions,
			ClientVersion:   txn.TV2,
		}, func(err error) { done(nil, err) })
		return
	}
	done(n.Txn.VerifyPartitions(txn.VerifyPartitionsRequest{
		TransactionalID: req.TransactionalID,
		Producer:        req.Producer,
		Partitions:      req.Partitions,
	}), nil)
}

// offsetsVerifier implements group.Verifier.
type offsetsVerifier struct{ *Node }

func (b offsetsVerifier) Verify(v group.Verification, done func(producer.Guard, error)) {
	support := map[group.VerifyMode]replica.TransactionSupport{
		group.DefaultError:          replica.DefaultError,
		group.GenericErrorSupported: replica.GenericErrorSupported,
		group.AddPartition:          replica.AddPartition,
	}[v.Mode]
	b.Replicas.Verify(v.Partition, v.TransactionalID, v.Producer, support, done)
}
