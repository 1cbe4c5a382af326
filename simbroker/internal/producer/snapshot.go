package producer

import "github.com/lso-exporter/lso-exporter/simbroker/kafka"

// snapshot is the state before an offset, as in a .snapshot file. It has only
// the last cached batch and no unreplicated transactions (rules B5 and C12).
type snapshot struct {
	offset  kafka.Offset
	entries map[kafka.ProducerID]entry
}

func snapshotOf(entries map[kafka.ProducerID]*entry, offset kafka.Offset) snapshot {
	s := snapshot{offset: offset, entries: make(map[kafka.ProducerID]entry, len(entries))}
	for id, e := range entries {
		kept := *e
		kept.batches = nil
		if n := len(e.batches); n > 0 {
			kept.batches = []cachedBatch{e.batches[n-1]}
		}
		s.entries[id] = kept
	}
	return s
}
