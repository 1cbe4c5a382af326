package application

import (
	"slices"
	"strconv"
)

// Store is an application's state outside Kafka: a transactional database that
// never crashes. All instances of an application share it. The zero value is
// empty.
type Store struct {
	// Rows are the keys of the inserted rows. Producer and Outbox send them to
	// Kafka.
	Rows []string
	// Effects are the keys of the processed records, in order and including
	// duplicates.
	Effects []string

	relayed    int                 // number of leading rows marked as sent
	positions  map[Partition]int64 // read positions
	checkpoint checkpoint          // of a Sink
	sink       *Life               // the instance that has started last, whose checkpoints count
}

// checkpoint is the state of a Sink. The zero one is that of a sink that never
// ran.
type checkpoint struct {
	number   int
	position int64
	pending  *producer // whose transaction is yet to be committed
}

// Insert adds n rows with consecutive keys. The store's first key is "1".
func (s *Store) Insert(n int) {
	for range n {
		s.Rows = append(s.Rows, strconv.Itoa(len(s.Rows)+1))
	}
}

// unrelayed returns up to n rows that are not marked as sent.
func (s *Store) unrelayed(n int) []string {
	rest := s.Rows[s.relayed:]
	return rest[:min(n, len(rest))]
}

// has reports whether a record has been processed.
func (s *Store) has(key string) bool {
	return slices.Contains(s.Effects, key)
}

// keep saves the read position for a partition.
func (s *Store) keep(of Partition, position int64) {
	if s.positions == nil {
		s.positions = map[Partition]int64{}
	}
	s.positions[of] = position
}

// Tally counts the delivery outcomes of records.
type Tally struct {
	Once    int // delivered as often as sent
	Lost    int // not delivered
	Doubled int // delivered more than once
	Foreign int // delivered but never sent
}

// Count compares the keys sent with the keys that arrived, ignoring order. A
// key that was sent several times, for example to independently numbered
// partitions, must arrive equally often. Missing copies count as lost. Extra
// copies count as duplicated, at most once per record sent.
func Count(sent, arrived []string) Tally {
	wanted, got := occurrences(sent), occurrences(arrived)
	var t Tally
	for key, n := range wanted {
		lost := max(n-got[key], 0)
		doubled := min(max(got[key]-n, 0), n)
		t.Lost, t.Doubled, t.Once = t.Lost+lost, t.Doubled+doubled, t.Once+n-lost-doubled
	}
	for key := range got {
		if wanted[key] == 0 {
			t.Foreign++
		}
	}
	return t
}

// occurrences counts each key.
func occurrences(keys []string) map[string]int {
	times := map[string]int{}
	for _, key := range keys {
		times[key]++
	}
	return times
}

// String returns text such as "7 once, 2 lost, 1 doubled". It adds the foreign
// count if that is not zero.
func (t Tally) String() string {
	s := strconv.Itoa(t.Once) + " once, " + strconv.Itoa(t.Lost) + " lost, " + strconv.Itoa(t.Doubled) + " doubled"
	if t.Foreign > 0 {
		s += ", " + strconv.Itoa(t.Foreign) + " foreign"
	}
	return s
}
