package application

import (
	"errors"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
)

// Sink copies one partition to another with two-phase commit, like a Flink
// sink. Each transaction spans one checkpoint interval and has its own
// transactional ID: PREFIX-0-1, PREFIX-0-2 and so on. A checkpoint saves the
// position and the transaction in the Store before the transaction commits.
//
// A new instance commits the last checkpoint's transaction if necessary. It
// aborts newer transactions by initializing successive IDs until it finds an
// unused one. Like Flink's job manager, the Store then rejects checkpoints from
// earlier instances.
//
// If a transaction times out before it commits, its records are lost, because
// the saved position is already past them.
//
// Its moments are "written", "checkpointed" and "committed".
type Sink struct {
	Prefix   string // transactional ID prefix
	From, To Partition
	State    *Store        // holds the checkpoints
	Batch    int           // records in a transaction; 0 means DefaultBatch
	Timeout  time.Duration // transaction timeout; 0 means DefaultTimeout
}

// id returns the transactional ID of the transaction that ends with a
// checkpoint.
func (a Sink) id(number int) string { return fmt.Sprintf("%s-0-%d", a.Prefix, number) }

func (a Sink) live(l *Life) error {
	a.State.sink = l
	if err := a.restore(l); err != nil {
		return err
	}
	r := reader{client: l.client, from: a.From, position: a.State.checkpoint.position}
	for {
		keys, next, err := r.poll(batchOf(a.Batch))
		if err != nil || len(keys) == 0 {
			return err
		}
		number := a.State.checkpoint.number + 1
		p, err := l.client.transactionalProducer(a.id(number), timeoutOf(a.Timeout))
		if err != nil {
			return err
		}
		if err := p.send(a.To, keys); err != nil {
			return err
		}
		l.Counts.Written += len(keys)
		if err := l.reach("written"); err != nil {
			return err
		}
		if a.State.sink != l {
			return errReplaced
		}
		a.State.checkpoint = checkpoint{number, next, p}
		if err := l.reach("checkpointed"); err != nil {
			return err
		}
		if err := p.commit(l); err != nil {
			return err
		}
		if a.State.sink != l {
			return errReplaced
		}
		a.State.checkpoint.pending = nil
	}
}

// restore ends the transactions that the last instance left.
func (a Sink) restore(l *Life) error {
	last := &a.State.checkpoint
	if last.pending != nil {
		p := *last.pending
		p.client = l.client
		err := p.end(true)
		switch {
		case err == nil:
			l.Counts.Committed++
		case !ended(err):
			return err
		}
		last.pending = nil
	}
	for number := last.number + 1; ; number++ {
		p, err := l.client.transactionalProducer(a.id(number), timeoutOf(a.Timeout))
		if err != nil {
			return err
		}
		if p.epoch == 0 {
			return nil // the ID was unused
		}
		l.Counts.Aborted++
	}
}

// ended reports whether an EndTxn error means that the transaction has already
// ended. The producer cannot tell whether its own request or a timeout ended
// it.
func ended(err error) bool {
	return Fenced(err) || errors.Is(err, kerr.InvalidTxnState)
}
