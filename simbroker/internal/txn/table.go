package txn

import (
	"cmp"
	"maps"
	"slices"

	"github.com/lso-exporter/lso-exporter/simbroker/kafka"
)

// table holds a shard's transactions. There may be very many, so indexes find
// the few that are open or requested without a full scan.
//
// settle updates the indexes ongoing and producers on every transition.
type table struct {
	all       map[string]*transaction                        // by ID
	ongoing   map[*transaction]struct{}                      // in state Ongoing
	producers map[kafka.ProducerID]map[*transaction]struct{} // by producer ID
	order     []*transaction                                 // all, ordered by ID; nil after an ID is added or removed
}

// newTable returns an empty table.
func newTable() *table {
	return &table{
		all: make(map[string]*transaction), ongoing: make(map[*transaction]struct{}),
		producers: make(map[kafka.ProducerID]map[*transaction]struct{}),
	}
}

// get returns the transaction of an ID, nil if the ID is unknown.
func (b *table) get(id string) *transaction { return b.all[id] }

// put adds a transaction, in place of the one that its ID had.
func (b *table) put(t *transaction) {
	b.remove(t.id)
	b.all[t.id] = t
	b.order = nil
	b.enter(t)
}

// remove forgets an ID.
func (b *table) remove(id string) {
	t := b.all[id]
	if t == nil {
		return
	}
	delete(b.all, id)
	b.order = nil
	b.leave(t)
}

// settle calls step to change a transaction and updates the indexes.
func (b *table) settle(t *transaction, step func()) {
	known := b.all[t.id] == t
	if known {
		b.leave(t)
	}
	step()
	if known {
		b.enter(t)
	}
}

// enter adds a transaction to the indexes.
func (b *table) enter(t *transaction) {
	if t.state == Ongoing {
		b.ongoing[t] = struct{}{}
	}
	set := b.producers[t.producer.ID]
	if set == nil {
		set = make(map[*transaction]struct{}, 1)
		b.producers[t.producer.ID] = set
	}
	set[t] = struct{}{}
}

// leave is the opposite of enter.
func (b *table) leave(t *transaction) {
	delete(b.ongoing, t)
	set := b.producers[t.producer.ID]
	delete(set, t)
	if len(set) == 0 {
		delete(b.producers, t.producer.ID)
	}
}

// sorted returns all transactions in the order of their IDs. It must not be
// changed.
func (b *table) sorted() []*transaction {
	if b.order == nil {
		b.order = sortedByID(b.all)
	}
	return b.order
}

// open returns the transactions in state Ongoing, in the order of their IDs.
func (b *table) open() []*transaction {
	return slices.SortedFunc(maps.Keys(b.ongoing), byID)
}

// of returns the transactions with one of the producer IDs, in the order of
// their IDs.
func (b *table) of(producers []kafka.ProducerID) []*transaction {
	found := make(map[string]*transaction)
	for _, id := range producers {
		for t := range b.producers[id] {
			found[t.id] = t
		}
	}
	return sortedByID(found)
}

func sortedByID(set map[string]*transaction) []*transaction {
	return slices.SortedFunc(maps.Values(set), byID)
}

func byID(a, b *transaction) int { return cmp.Compare(a.id, b.id) }
