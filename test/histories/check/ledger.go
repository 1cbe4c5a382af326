package check

import (
	"fmt"
	"maps"
	"slices"
)

// Outcome is how a transaction ended, as its producer knows it.
type Outcome int

// The outcomes. An Unknown transaction is only required to be atomic.
const (
	Open Outcome = iota
	Unknown
	Committed
	Aborted
)

// String names the outcome.
func (o Outcome) String() string {
	return [...]string{"open", "of unknown outcome", "committed", "aborted"}[o]
}

// Transaction is one transaction of a producer.
type Transaction struct {
	// Name identifies the transaction in violations.
	Name string
	// Outcome must be updated before a reader can see its effect. It changes from Open to Unknown
	// when the commit is sent.
	Outcome Outcome
	// Wild means that Kafka's guarantees do not apply, because the transaction hangs or its
	// producer violated the protocol.
	Wild bool
}

// entry is what is known of one record.
type entry struct {
	at     Partition
	txn    *Transaction // nil: plain
	acked  bool         // by all in-sync replicas
	once   bool         // its producer is idempotent, so it has no duplicate
	offset int64        // -1: not known
}

// Ledger tracks records by value. Each value must be passed to Wrote only once.
type Ledger struct {
	Complaints
	entries map[string]*entry
	order   []string // of values
	seen    map[Partition]map[int64]string
	// loose are the partitions that may lose records, or the outcome of
	// transactions.
	loose map[Partition]bool
}

// NewLedger returns an empty ledger.
func NewLedger() *Ledger {
	return &Ledger{entries: map[string]*entry{}, seen: map[Partition]map[int64]string{}, loose: map[Partition]bool{}}
}

// Wrote notes that a record is sent. once says that its producer is idempotent.
func (l *Ledger) Wrote(at Partition, txn *Transaction, once bool, values ...string) {
	for _, v := range values {
		if l.entries[v] != nil {
			panic(fmt.Sprintf("check: value %q is written twice", v))
		}
		l.entries[v] = &entry{at: at, txn: txn, once: once, offset: -1}
		l.order = append(l.order, v)
	}
}

// Acknowledged records the offsets of records, starting at base. all means that every in-sync
// replica has them.
func (l *Ledger) Acknowledged(base int64, all bool, values ...string) {
	for i, v := range values {
		e := l.entries[v]
		e.offset, e.acked = base+int64(i), e.acked || all
	}
}

// Loosen allows a partition to lose records or to give transactions a wrong outcome. That applies
// once it was leaderless or had an unclean leader.
func (l *Ledger) Loosen(at Partition) { l.loose[at] = true }

// Loose reports whether Loosen was called for the partition.
func (l *Ledger) Loose(at Partition) bool { return l.loose[at] }

// Saw checks records as a consumer receives them. With read_committed, no record may belong to an
// aborted transaction, or to one whose commit has not been sent. All readers of an offset must get
// the same record.
func (l *Ledger) Saw(reader string, at Partition, committed bool, records []Record) {
	for _, r := range records {
		e := l.entries[r.Value]
		switch {
		case e == nil:
			l.add("%s: %v offset %d: record %q, which nobody wrote", reader, at, r.Offset, r.Value)
			continue
		case e.at != at:
			l.add("%s: %v offset %d: record %q, which was written to %v", reader, at, r.Offset, r.Value, e.at)
			continue
		case l.loose[at]:
			continue
		case e.offset >= 0 && e.offset != r.Offset:
			l.add("%s: %v offset %d: record %q, which was acknowledged at %d", reader, at, r.Offset, r.Value, e.offset)
		}
		if t := e.txn; committed && t != nil && !t.Wild && (t.Outcome == Open || t.Outcome == Aborted) {
			l.add("%s: %v offset %d: record %q of %s, which is %v, was read in read_committed", reader, at, r.Offset, r.Value, t.Name, t.Outcome)
		}
		if l.seen[at] == nil {
			l.seen[at] = map[int64]string{}
		}
		if committed || e.acked {
			if before, again := l.seen[at][r.Offset]; again && before != r.Value {
				l.add("%s: %v offset %d: record %q, which was %q before", reader, at, r.Offset, r.Value, before)
			}
			l.seen[at][r.Offset] = r.Value
		}
	}
}

// Log is the final content of a partition from its log start offset, at both isolation levels.
type Log struct {
	Start          int64
	All, Committed []Record
}

// Judge verifies the final logs. No transaction may be open.
func (l *Ledger) Judge(logs map[Partition]Log) {
	for _, at := range slices.SortedFunc(maps.Keys(logs), comparePartitions) {
		if l.loose[at] {
			continue
		}
		l.judgeLog(at, logs[at])
	}
	l.judgeWhole(logs)
}

func comparePartitions(a, b Partition) int {
	if a.Topic != b.Topic {
		if a.Topic < b.Topic {
			return -1
		}
		return 1
	}
	return int(a.Index - b.Index)
}

// judgeLog verifies each record of one log.
func (l *Ledger) judgeLog(at Partition, log Log) {
	all, committed := offsetsOf(log.All), offsetsOf(log.Committed)
	for _, v := range l.order {
		e := l.entries[v]
		if e.at != at {
			continue
		}
		if n := len(all[v]); e.once && n > 1 {
			l.add("%v: record %q of an idempotent producer is there %d times, at %v", at, v, n, all[v])
		}
		if e.acked && e.offset >= log.Start && !slices.Contains(all[v], e.offset) {
			l.add("%v: record %q was acknowledged by all in-sync replicas at %d and is lost", at, v, e.offset)
		}
		t, shown := e.txn, len(committed[v]) > 0
		switch {
		case t != nil && t.Wild:
		case shown && t != nil && t.Outcome == Aborted:
			l.add("%v: record %q of %s, which is aborted, is read in read_committed", at, v, t.Name)
		case !shown && e.acked && e.offset >= log.Start && (t == nil || t.Outcome == Committed):
			l.add("%v: record %q was acknowledged and committed, and is not read in read_committed", at, v)
		}
	}
	now := map[int64]string{}
	for _, r := range log.All {
		now[r.Offset] = r.Value
	}
	for _, offset := range slices.Sorted(maps.Keys(l.seen[at])) {
		if before := l.seen[at][offset]; offset >= log.Start && now[offset] != before {
			l.add("%v offset %d: record %q was read there and is not there any more, but %q", at, offset, before, now[offset])
		}
	}
}

func offsetsOf(records []Record) map[string][]int64 {
	out := map[string][]int64{}
	for _, r := range records {
		out[r.Value] = append(out[r.Value], r.Offset)
	}
	return out
}

// judgeWhole verifies atomicity: a consumer receives all acknowledged records of a transaction, or
// none.
func (l *Ledger) judgeWhole(logs map[Partition]Log) {
	shown := map[Partition]map[string][]int64{}
	for at, log := range logs {
		shown[at] = offsetsOf(log.Committed)
	}
	type half struct{ seen, unseen string }
	halves := map[*Transaction]*half{}
	for _, v := range l.order {
		e := l.entries[v]
		log, known := logs[e.at]
		if e.txn == nil || e.txn.Wild || !e.acked || !known || l.loose[e.at] || e.offset < log.Start {
			continue
		}
		h := halves[e.txn]
		if h == nil {
			h = &half{}
			halves[e.txn] = h
		}
		side := &h.unseen
		if len(shown[e.at][v]) > 0 {
			side = &h.seen
		}
		if *side == "" {
			*side = fmt.Sprintf("%q in %v", v, e.at)
		}
		if h.seen != "" && h.unseen != "" {
			l.add("%s, %v: record %s is read in read_committed, and record %s is not", e.txn.Name, e.txn.Outcome, h.seen, h.unseen)
			h.seen, h.unseen = "", ""
			e.txn.Wild = true // one complaint is enough
		}
	}
}
