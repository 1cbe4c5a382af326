package objective

import (
	"maps"
	"slices"
	"time"

	"github.com/lso-exporter/lso-exporter/lag"
)

// holds remembers where open transactions have recently held the LSO, and so since when records are readable.
//
// Suppose that the objective is one minute, and that a transaction ends after an hour. Its records are an hour
// old as soon as the group can read them. The group then has one minute to do so, before it is behind.
type holds map[holdKey][]hold // oldest first

// A holdKey is a partition, and the age for which its holds are kept. Groups with the same age share them.
type holdKey struct {
	topic     string
	partition int32
	age       time.Duration
}

// A hold is an LSO below the high watermark.
type hold struct {
	lso     lag.Offset
	seen    time.Time // the last view that had it
	blocked bool      // its records had waited for longer than the key's age by then
}

// holdsPerAge limits the holds of a key. With more transactions than that, the time at which a record became
// readable can be too early by that part of the age.
const holdsPerAge = 16

// note records a hold of the present view.
func (h holds) note(key holdKey, now hold) {
	list := h[key]
	switch n := len(list); {
	case n > 0 && list[n-1].lso == now.lso:
		now.blocked = now.blocked || list[n-1].blocked
		list[n-1] = now
	case n > 1 && list[n-1].seen.Sub(list[n-2].seen) < key.age/holdsPerAge:
		list[n-1] = now
	default:
		h[key] = append(slices.DeleteFunc(list, func(old hold) bool { return now.seen.Sub(old.seen) > key.age }), now)
	}
}

// lastOf returns the last hold that kept the record at next from being read, if the LSO has moved on since.
// found is false if that was longer ago than the key's age.
func (h holds) lastOf(key holdKey, next, lso lag.Offset, now time.Time) (last hold, found bool) {
	const marker = 1 // many clients leave the one before the transaction uncommitted
	for _, last := range slices.Backward(h[key]) {
		if last.lso <= next+marker && last.lso < lso {
			return last, now.Sub(last.seen) <= key.age
		}
	}
	return hold{}, false
}

// expire forgets the partitions that no transaction has held within the key's age.
func (h holds) expire(now time.Time) {
	maps.DeleteFunc(h, func(key holdKey, list []hold) bool { return now.Sub(list[len(list)-1].seen) > key.age })
}
