package txn

import "github.com/lso-exporter/lso-exporter/simbroker/kafka"

// verdict is the outcome of a request to end a transaction.
type verdict int8

const (
	refused verdict = iota // with an error
	ended                  // it already ended this way; repeat the response
	proceed                // persist the Prepare state
)

// EndTxn commits or aborts a transaction (rules G12 to G15). It responds when
// the Prepare state is replicated, with the producer ID and epoch for the next
// transaction. A TV1 client keeps its own and receives NoProducerID. Errors:
// INVALID_REQUEST, NOT_COORDINATOR, COORDINATOR_LOAD_IN_PROGRESS,
// INVALID_PRODUCER_ID_MAPPING, PRODUCER_FENCED, CONCURRENT_TRANSACTIONS,
// INVALID_TXN_STATE and log errors.
func (c *Coordinator) EndTxn(req EndTxnRequest, done func(kafka.Producer, error)) {
	s, t, err := c.known(req.TransactionalID)
	if err != nil {
		done(noProducer, err)
		return
	}
	decide := t.decideTV1
	if req.ClientVersion == TV2 {
		decide = t.decideTV2
	}
	switch v, err := decide(req.Producer, req.Commit); {
	case v == refused:
		done(noProducer, err)
	case v == ended && req.ClientVersion == TV2:
		done(t.producer, nil)
	case v == ended:
		done(noProducer, nil)
	default:
		c.prepare(s, t, req.Commit, req.ClientVersion, done)
	}
}

// decideTV1 implements rule G13. It checks the producer before any pending
// transition.
func (t *transaction) decideTV1(p kafka.Producer, commit bool) (verdict, error) {
	switch {
	case t.producer.ID != p.ID:
		return refused, kafka.ErrInvalidProducerIDMapping
	case t.producer.Epoch != p.Epoch:
		return refused, kafka.ErrProducerFenced
	case t.moving():
		return refused, kafka.ErrConcurrentTransactions
	}
	switch {
	case t.state == Ongoing:
		return proceed, nil
	case t.state == Empty || t.state.committing() != commit:
		return refused, kafka.ErrInvalidTxnState
	case t.state.preparing():
		return refused, kafka.ErrConcurrentTransactions
	}
	return ended, nil
}

// decideTV2 implements rule G14. It checks for a pending transition first,
// which may replace the producer ID. With epoch bumps, a retry carries the
// previous epoch, or the last epoch of the previous ID, and never the current
// epoch.
func (t *transaction) decideTV2(p kafka.Producer, commit bool) (verdict, error) {
	rotated := t.previousID == p.ID && p.Epoch == lastUsableEpoch && t.producer.Epoch == 0
	retry := rotated || t.producer.Epoch == p.Epoch+1
	valid := t.producer.Epoch == p.Epoch
	switch {
	case t.state.preparing():
		valid = t.producer.Epoch == p.Epoch+1
	case t.state == CompleteCommit || t.state == CompleteAbort:
		valid = valid || retry
	}
	switch {
	case t.moving():
		return refused, kafka.ErrConcurrentTransactions
	case t.producer.ID != p.ID && !rotated:
		return refused, kafka.ErrInvalidProducerIDMapping
	case !valid:
		return refused, kafka.ErrProducerFenced
	case t.state == Ongoing:
		return proceed, nil
	case t.state.preparing() && t.state.committing() == commit:
		return refused, kafka.ErrConcurrentTransactions
	case t.state.preparing():
		return refused, kafka.ErrInvalidTxnState
	case retry && t.state != Empty && t.state.committing() == commit:
		return ended, nil
	case commit || retry && t.state != Empty:
		return refused, kafka.ErrInvalidTxnState
	}
	return proceed, nil // an abort without an open transaction bumps the epoch
}

// committing reports whether a Prepare or Complete state is a commit.
func (s State) committing() bool { return s == PrepareCommit || s == CompleteCommit }

// prepare persists PrepareCommit or PrepareAbort, responds, and starts writing
// the markers (rule G12).
func (c *Coordinator) prepare(s *shard, t *transaction, commit bool, v ClientVersion, done func(kafka.Producer, error)) {
	nextID := kafka.NoProducerID
	if v == TV2 && t.exhausted() {
		id, err := c.ids.generate()
		if err != nil {
			done(noProducer, err)
			return
		}
		nextID = id
	}
	c.append(s, t, t.end(commit, v, nextID, c.now()), never, func(err error) {
		if err != nil {
			done(noProducer, err)
			return
		}
		response := noProducer
		if v == TV2 {
			response = t.producer
			if t.nextID != kafka.NoProducerID {
				response = kafka.Producer{ID: t.nextID}
			}
		}
		// Make the transition to Complete pending before responding, so that the
		// next request sees it. The markers are sent after the response.
		begin := c.begin(s, t)
		done(response, nil)
		begin()
	})
}

// fence aborts an Ongoing transaction without a client request, using the
// cluster's finalized protocol (rules G5, G16).
func (c *Coordinator) fence(s *shard, t *transaction, done func(error)) {
	response := func(_ kafka.Producer, err error) { done(err) }
	if c.env.Features.TransactionVersion() >= int16(TV2) {
		c.prepare(s, t, false, TV2, response)
		return
	}
	t.fenceInMemory()
	c.prepare(s, t, false, TV1, func(_ kafka.Producer, err error) {
		t.failedFence = err != nil
		done(err)
	})
}

// abortTimedOut fences every Ongoing transaction that has run out of time
// (rule G16).
func (c *Coordinator) abortTimedOut() {
	now := c.now()
	for _, s := range c.sortedShards() {
		if s.loading {
			continue
		}
		for _, t := range s.transactions.open() {
			if !t.moving() && t.start+t.timeout.Milliseconds() < now {
				c.fence(s, t, func(error) {}) // the next scan retries after a failure
			}
		}
	}
}
