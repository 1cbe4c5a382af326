package application

import "time"

// Transform consumes one partition and produces to another, exactly once. It
// commits the produced records and the consumed offset in one transaction
// (KIP-98, KIP-447).
//
// Its moments are "started", after it initializes its transactional ID, and
// then "written", "offsets" and "committed" for each transaction.
type Transform struct {
	TransactionalID string
	Group           string
	From, To        Partition
	Batch           int           // records in a transaction; 0 means DefaultBatch
	Timeout         time.Duration // transaction timeout; 0 means DefaultTimeout
}

// DefaultTimeout is an application's default transaction timeout. It matches
// the Java producer's default.
const DefaultTimeout = time.Minute

func timeoutOf(d time.Duration) time.Duration {
	if d == 0 {
		return DefaultTimeout
	}
	return d
}

func (a Transform) live(l *Life) error {
	// Fence the ID's previous producer and abort its transaction before reading
	// the offsets.
	p, err := l.client.transactionalProducer(a.TransactionalID, timeoutOf(a.Timeout))
	if err != nil {
		return err
	}
	if err := l.reach("started"); err != nil {
		return err
	}
	r := reader{client: l.client, from: a.From}
	if err := r.begin(a.Group); err != nil {
		return err
	}
	for {
		keys, next, err := r.poll(batchOf(a.Batch))
		if err != nil || len(keys) == 0 {
			return err
		}
		if err := p.send(a.To, keys); err != nil {
			return err
		}
		l.Counts.Written += len(keys)
		if err := l.reach("written"); err != nil {
			return err
		}
		if err := p.sendOffset(outsider(a.Group), a.From, next); err != nil {
			return err
		}
		if err := l.reach("offsets"); err != nil {
			return err
		}
		if err := p.commit(l); err != nil {
			return err
		}
	}
}

// commit commits a transaction and counts it.
func (p *producer) commit(l *Life) error {
	if err := p.end(true); err != nil {
		return err
	}
	l.Counts.Committed++
	return l.reach("committed")
}
