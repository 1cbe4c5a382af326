package replica

import (
	"slices"
	"time"

	"github.com/lso-exporter/lso-exporter/simbroker/commitlog"
	"github.com/lso-exporter/lso-exporter/simbroker/internal/producer"
	"github.com/lso-exporter/lso-exporter/simbroker/kafka"
)

// produce is a Produce request in progress. It is checked, verified, appended
// and acknowledged.
type produce struct {
	broker  *Broker
	req     ProduceRequest
	done    func(ProduceResult)
	batches []commitlog.Batch // the header of each partition's batch
	guards  []producer.Guard
	result  ProduceResult
	waiting int
}

// Produce appends a client's batches (sections A and C, rules F8 and G10). It
// checks, in this order: transactional records without a transactional ID,
// records that are not a single v2 batch, multiple producer IDs, partition
// verification, acks, and then the partition and its log.
func (b *Broker) Produce(req ProduceRequest, done func(ProduceResult)) {
	n := len(req.Partitions)
	r := &produce{
		broker: b, req: req, done: done,
		batches: make([]commitlog.Batch, n), guards: make([]producer.Guard, n),
	}
	r.result.Partitions = make([]ProducedPartition, n)
	for i := range req.Partitions {
		r.result.Partitions[i] = ProducedPartition{
			Partition: req.Partitions[i].Partition, BaseOffset: kafka.NoOffset, LogAppendTimeMs: -1,
			LogStartOffset: kafka.NoOffset, LeaderEpoch: -1, Leader: kafka.NoBroker,
		}
	}
	if !r.parse() {
		done(r.result)
		return
	}
	r.verify(b.deps.Clock.Now().Add(b.cfg.AddPartitionsToTxnRetryBackoffMax), func() {
		r.waiting = 1 // the loop over partitions
		r.append()
		r.finish()
	})
}

// fail rejects one partition.
func (r *produce) fail(i int, err error) {
	r.result.Partitions[i].Err = err
}

// refuse fails all partitions that have not failed yet.
func (r *produce) refuse(err error) {
	for i := range r.result.Partitions {
		if r.result.Partitions[i].Err == nil {
			r.fail(i, err)
		}
	}
}

// parse looks at the batches' headers (rule A5). It reports false if the whole
// request is rejected.
func (r *produce) parse() bool {
	for i := range r.req.Partitions {
		batch, err := onlyBatch(r.req.Partitions[i].Records)
		r.batches[i] = batch
		switch _, missing := r.broker.lookup(r.req.Partitions[i].Partition); {
		case missing == kafka.ErrUnknownTopicOrPartition:
			r.fail(i, missing)
		case err != nil:
			r.fail(i, err)
		}
	}
	if r.severalProducers() {
		r.refuse(kafka.ErrInvalidProducerIDMapping)
		return false
	}
	return true
}

// onlyBatch parses records that must be a single v2 batch. The batch's
// attributes may be valid even on error.
func onlyBatch(records []byte) (commitlog.Batch, error) {
	raw, rest, err := commitlog.Split(records)
	switch {
	case err != nil:
		return commitlog.Batch{}, err
	case raw == nil || commitlog.Magic(raw) != 2:
		return commitlog.Batch{}, kafka.ErrInvalidRecord
	}
	batch, err := commitlog.Parse(raw)
	if err != nil {
		return batch, err
	}
	// A trailing partial batch is ignored.
	switch another, _, err := commitlog.Split(rest); {
	case err != nil:
		return batch, kafka.ErrCorruptMessage
	case another != nil:
		return batch, kafka.ErrInvalidRecord
	}
	return batch, nil
}

// verifiable reports whether a partition's batch may have to be verified.
func (r *produce) verifiable(i int) bool {
	b := &r.batches[i]
	return r.result.Partitions[i].Err == nil && b.Attributes.IsTransactional() && b.HasProducer()
}

func (r *produce) severalProducers() bool {
	id := kafka.NoProducerID
	for i := range r.batches {
		if !r.verifiable(i) {
			continue
		}
		if id != kafka.NoProducerID && r.batches[i].Producer.ID != id {
			return true
		}
		id = r.batches[i].Producer.ID
	}
	return false
}

// verify verifies with the coordinator the partitions in which the producer has
// no open transaction (rule G10), and then calls next.
//
// When adding partitions, the coordinator returns CONCURRENT_TRANSACTIONS while
// the previous transaction is completing. verify then retries until giveUp, so
// that the client need not (KIP-890). Each retry starts over, because the
// previous transaction's marker invalidates the earlier guards (rule G11).
func (r *produce) verify(giveUp time.Time, next func()) {
	req, queried := r.guard()
	if len(queried) == 0 {
		next()
		return
	}
	clk := r.broker.deps.Clock
	r.broker.deps.Verifier.Verify(req, func(errs []error) {
		if req.Add && slices.Contains(errs, error(kafka.ErrConcurrentTransactions)) && clk.Now().Before(giveUp) {
			clk.After(r.broker.cfg.AddPartitionsToTxnRetryBackoff, func() { r.verify(giveUp, next) })
			return
		}
		for j, i := range queried {
			if err := verificationError(errs[j], r.req.Support); err != nil {
				r.fail(i, err)
			}
		}
		next()
	})
}

// guard starts verification in the partitions that need it. It returns the
// request for the coordinator and those partitions' indexes in the produce
// request.
func (r *produce) guard() (req VerifyRequest, queried []int) {
	req = VerifyRequest{TransactionalID: r.req.TransactionalID, Add: r.req.Support == AddPartition}
	if !req.Add && !r.broker.cfg.TransactionPartitionVerification {
		return req, nil
	}
	for i := range r.batches {
		if !r.verifiable(i) {
			continue
		}
		p, err := r.broker.lookupLeader(r.req.Partitions[i].Partition)
		if err != nil {
			r.failAt(i, p, err)
			continue
		}
		b := &r.batches[i]
		switch r.guards[i], err = p.log.StartVerification(b.Producer, b.BaseSequence, req.Add, r.broker.nowMs()); {
		case err != nil:
			r.fail(i, err)
		case r.guards[i].Needed():
			req.Producer = b.Producer
			req.Partitions = append(req.Partitions, p.state.Partition)
			queried = append(queried, i)
		}
	}
	return req, queried
}

// append writes the batches that are not refused yet.
func (r *produce) append() {
	if r.req.Acks < -1 || r.req.Acks > 1 {
		r.refuse(kafka.ErrInvalidRequiredAcks)
		return
	}
	for i := range r.result.Partitions {
		if r.result.Partitions[i].Err == nil {
			r.appendTo(i)
		}
	}
}

func (r *produce) appendTo(i int) {
	at, out := &r.req.Partitions[i], &r.result.Partitions[i]
	if kafka.IsInternal(at.Partition.Topic) && !r.req.InternalTopics {
		r.fail(i, kafka.ErrInvalidTopicException)
		return
	}
	p, err := r.broker.lookupLeader(at.Partition)
	if err == nil && r.req.Acks == -1 && len(p.state.ISR) < p.minISR() {
		err = kafka.ErrNotEnoughReplicas
	}
	if err != nil {
		r.failAt(i, p, err)
		return
	}
	p.settle()
	appended, err := p.log.AppendClient(r.batches[i].Raw, commitlog.Append{
		Partition: at.Partition, NowMs: r.broker.nowMs(), LeaderEpoch: p.state.LeaderEpoch,
		Guard: r.guards[i], Verify: r.broker.cfg.TransactionPartitionVerification,
	})
	if err != nil {
		r.failAt(i, p, err)
		return
	}
	out.BaseOffset, out.LogAppendTimeMs, out.LogStartOffset = appended.FirstOffset, appended.LogAppendTimeMs, p.log.LogStartOffset()
	if !appended.Duplicate {
		p.appended()
	}
	if r.req.Acks == -1 {
		r.waiting++
		p.awaitAck(appended.LastOffset+1, r.req.Timeout, func(_ kafka.Offset, err error) {
			out.Err = err
			r.finish()
		})
	}
}

// failAt fails a partition and adds its current leader (KIP-951). It also adds
// the log start offset, unless the error arises without accessing the log.
func (r *produce) failAt(i int, p *partition, err error) {
	r.fail(i, err)
	out := &r.result.Partitions[i]
	switch {
	case p == nil:
	case err == kafka.ErrNotLeaderOrFollower:
		out.Leader, out.LeaderEpoch = p.state.Leader, p.state.LeaderEpoch
	case err != kafka.ErrCorruptMessage && err != kafka.ErrMessageTooLarge && err != kafka.ErrRecordListTooLarge:
		out.LogStartOffset = p.log.LogStartOffset()
	}
}

// finish responds once nothing is pending.
func (r *produce) finish() {
	r.waiting--
	if r.waiting == 0 {
		r.done(r.result)
	}
}
