package oracle

import (
	"maps"
	"slices"
)

// transaction is one transaction of a transactional ID, as recorded.
type transaction struct {
	id     string
	number int // counts the ID's earlier transactions
	// partitions holds the partitions that may have been added. The value is true if the
	// addition is certain.
	partitions map[partitionKey]bool
	markerOnly bool // only an extra marker, from a client or a coordinator failover

	begun     moment // when its first partition may have been added
	sure      moment // when a partition had certainly been added
	timeout   moment // the duration after which the coordinator may abort; never if unknown
	ended     bool   // a commit or abort was requested
	responded bool   // that request succeeded
	// end bounds when the markers are written: after the end request or the timeout, and
	// before the observed completion.
	end       window
	committed bool
}

// ledger follows the transactions of every id through the record.
type ledger struct {
	all []*transaction
	cur map[string]*transaction
}

func newLedger() *ledger { return &ledger{cur: map[string]*transaction{}} }

func (l *ledger) begin(a Act) *transaction {
	t := &transaction{
		id: a.TransactionalID, number: l.count(a.TransactionalID),
		partitions: map[partitionKey]bool{}, begun: never, sure: never, timeout: never, end: window{never, never},
	}
	if prev := l.cur[a.TransactionalID]; prev != nil {
		prev.close()
		t.timeout = prev.timeout
	}
	if a.Kind == BeginTransaction && a.Timeout > 0 {
		t.timeout = moment(a.Timeout)
	}
	l.all = append(l.all, t)
	l.cur[a.TransactionalID] = t
	return t
}

func (l *ledger) count(id string) int {
	if t := l.cur[id]; t != nil {
		return t.number + 1
	}
	return 0
}

// open returns the transaction of a new batch, and begins a transaction if the last has
// ended. An acknowledged batch proves that the previous transaction is complete (rule G4).
func (l *ledger) open(a Act) *transaction {
	t := l.cur[a.TransactionalID]
	if t == nil || t.ended {
		t = l.begin(a)
	}
	if t.begun == never {
		t.begun = momentOf(a.Sent)
	}
	t.sure = min(t.sure, momentOf(a.Answered))
	if t.number > 0 && !a.Answered.IsZero() {
		l.complete(a.TransactionalID, t.number-1, momentOf(a.Answered))
	}
	return t
}

func (l *ledger) complete(id string, number int, at moment) {
	for _, t := range slices.Backward(l.all) {
		if t.id == id && t.number == number && !t.markerOnly {
			t.end.late = min(t.end.late, at)
			return
		}
	}
}

func (l *ledger) end(a Act) {
	t := l.cur[a.TransactionalID]
	if t == nil {
		return // nothing was written: no marker (rule G14)
	}
	if t.ended && t.responded {
		return // a retry
	}
	if a.Maybe {
		// As after a timeout, abort markers may follow, and no offsets are committed.
		if t.begun != never {
			t.end.early = min(t.end.early, momentOf(a.Sent))
		}
		return
	}
	t.ended = true
	t.end.early = min(t.end.early, momentOf(a.Sent))
	t.committed = a.Committed
	t.responded = !a.Answered.IsZero()
}

// mayHaveEnded reports whether the transaction may have ended by the given time. If not, a
// completion observed then belongs to the previous transaction. The result is also false if
// neither the start nor the end is certain.
func (t *transaction) mayHaveEnded(at moment) bool {
	if t.sure > at && !t.responded {
		return false
	}
	timedOut := t.timeout != never && t.begun != never && t.begun+t.timeout <= at
	return (t.ended && t.end.early <= at) || timedOut
}

// touch records a batch or a request that adds a partition. certain means that the request
// succeeded.
func (t *transaction) touch(key partitionKey, certain bool) {
	t.partitions[key] = t.partitions[key] || certain
}

// mark records a marker that a client wrote. The marker ends the open records of one
// partition, and leaves the coordinator's state unchanged.
func (l *ledger) mark(a Act, key partitionKey) {
	l.all = append(l.all, &transaction{
		id: a.TransactionalID, number: l.count(a.TransactionalID) - 1, markerOnly: true,
		partitions: map[partitionKey]bool{key: true}, begun: never, timeout: never,
		ended: true, responded: !a.Answered.IsZero(), end: a.window(), committed: a.Committed,
	})
}

// close allows for a timeout. If the deadline preceded the end request, the coordinator may
// have aborted the transaction then (rule G16).
func (t *transaction) close() {
	if t.timeout != never && t.begun != never && t.begun+t.timeout < t.end.early {
		t.end.early = t.begun + t.timeout
	}
}

// failedOver adds the markers that a new coordinator may resend for an incomplete
// transaction (rule G18). Each outage adds one possible marker per partition.
func (l *ledger) failedOver(f *brokerSet) {
	for _, t := range slices.Clone(l.all) {
		if t.markerOnly || t.end.early == never {
			continue
		}
		for _, b := range f.brokers {
			for _, o := range f.outages[b] {
				if o.down.early > t.end.late || o.up.late.add(f.timing.Settle) < t.end.early {
					continue
				}
				l.all = append(l.all, &transaction{
					id: t.id, number: t.number, markerOnly: true, partitions: maps.Clone(t.partitions),
					begun: never, timeout: never, ended: true, end: window{max(o.down.early, t.end.early), never}, committed: t.committed,
				})
			}
		}
	}
}
