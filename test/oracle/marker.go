package oracle

import "slices"

// before reports whether the batch precedes the marker of t, a transaction of the same
// producer. The order is unknown for an unregistered batch that was sent while t was
// completing (rule G4).
func (w written) before(t *transaction) (before, known bool) {
	if w.txn != nil && !t.markerOnly {
		return w.txn.number <= t.number, true
	}
	sent, responded := momentOf(w.act.Sent), momentOf(w.act.Answered)
	switch {
	case responded < t.end.early || (w.txn == nil && sent < t.end.early):
		return true, true
	case sent > t.end.late:
		return false, true
	}
	return false, t.markerOnly && !t.responded
}

// txnMarker holds the possible positions of a transaction's marker in one partition.
type txnMarker struct {
	txn        *transaction
	id         string
	lo, hi     int64 // the marker's offset is in [lo, hi)
	exact      int64 // the observed offset, or -1
	candidates []int // indexes of the log entries that may be this marker
	tail       bool  // the marker may follow all known entries
	maybe      bool  // the marker may never have been written
}

// txnMarkers lists the partition's markers with their possible offsets. A marker follows
// the last batch of its transaction, and precedes the producer's next batch.
func (p *partition) txnMarkers(acts, known []written, markers map[string][]int64, txns []*transaction) []txnMarker {
	byID := map[string][]written{}
	for _, w := range known {
		if id := w.act.TransactionalID; id != "" {
			byID[id] = append(byID[id], w)
		}
	}
	seen := map[string]int{}
	var out []txnMarker
	for _, t := range txns {
		certain, touched := t.partitions[p.partitionKey]
		if !touched || t.end.early == never {
			continue
		}
		c := txnMarker{txn: t, id: t.id, hi: noOffsetLimit, exact: -1, maybe: !certain || (t.markerOnly && !t.responded)}
		for _, w := range byID[t.id] {
			switch before, known := w.before(t); {
			case !known:
			case before:
				c.lo = max(c.lo, w.next)
			default:
				c.hi = min(c.hi, w.base)
			}
		}
		if list := markers[t.id]; seen[t.id] < len(list) {
			c.exact = list[seen[t.id]]
			c.lo, c.hi = c.exact, c.exact+1
		}
		seen[t.id]++
		out = append(out, c)
	}
	return out
}

// eliminateCandidates narrows the markers' positions. If a marker was certainly written and
// has only one candidate entry, no other marker can be that entry. Each removal can leave
// another marker with a single candidate.
func eliminateCandidates(txnMarkers []txnMarker) {
	rivals := map[int][]int{}
	var queue []int
	for i := range txnMarkers {
		for _, g := range txnMarkers[i].candidates {
			rivals[g] = append(rivals[g], i)
		}
		queue = append(queue, i)
	}
	settled := map[int]bool{}
	for len(queue) > 0 {
		c := &txnMarkers[queue[0]]
		self := queue[0]
		queue = queue[1:]
		if len(c.candidates) != 1 || c.hi == noOffsetLimit || c.maybe || settled[c.candidates[0]] {
			continue
		}
		g := c.candidates[0]
		settled[g] = true
		for _, j := range rivals[g] {
			if j == self {
				continue
			}
			txnMarkers[j].candidates = slices.DeleteFunc(txnMarkers[j].candidates, func(h int) bool { return h == g })
			queue = append(queue, j)
		}
	}
}

// closedWithin returns when the HWM passed a marker. The window covers all candidate
// entries, but ends once the transaction was observed to be complete.
func closedWithin(c txnMarker, log []logEntry, tail window) window {
	w := window{never, always}
	for _, g := range c.candidates {
		w.early = min(w.early, log[g].replicated.early)
		w.late = max(w.late, log[g].replicated.late)
	}
	if c.tail {
		w.early, w.late = min(w.early, tail.early), never
	}
	if w.late == always {
		w = window{always, never}
	}
	w.early = max(w.early, c.txn.end.early)
	w.late = max(w.early, min(w.late, c.txn.end.late))
	return w
}
