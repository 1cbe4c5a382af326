package oracle

import (
	"cmp"
	"fmt"
	"slices"
)

// written is a batch that a client sent. base is negative if the offset is unknown.
type written struct {
	act  Act
	base int64
	next int64
	txn  *transaction // nil if the batch is not transactional or not registered
}

// logEntry is one append of the reconstructed log.
type logEntry struct {
	next       int64
	known      int // index of the known batch; -1 for a marker or an unacknowledged record
	appended   window
	replicated window
}

const noOffsetLimit = int64(1) << 62

// rebuild reconstructs the log, and derives the LEO, the HWM and the open transactions over
// time.
func (p *partition) rebuild(f *brokerSet, acts []written, markers map[string][]int64, txns []*transaction) error {
	p.lossyFrom = min(p.lossyFrom, p.mayDivergeAt(f, acts))
	acts = slices.DeleteFunc(slices.Clone(acts), func(w written) bool { return momentOf(w.act.Sent) >= p.lossyFrom })
	known, unsure := splitKnown(acts)
	if err := p.overlap(known); err != nil {
		return err
	}
	txnMarkers := p.txnMarkers(acts, known, markers, txns)
	log := layOut(known, unsure, txnMarkers)
	p.timeEntries(f, log, known, unsure, txnMarkers)
	p.findSpans(acts, log, known, txnMarkers)
	p.batchEnds = batchEnds(log, known, unsure)
	p.delivered = slices.DeleteFunc(slices.Clone(known), func(w written) bool {
		return w.act.TransactionalID != "" && (w.txn == nil || !w.txn.committed || !w.txn.responded)
	})
	return nil
}

// batchEnds computes partition.batchEnds. Between acknowledged batches, any offset may
// begin one of the batches whose base offset is unknown.
func batchEnds(log []logEntry, known, unsure []written) map[int64]int64 {
	longest := int64(1) // a transaction marker
	for _, w := range unsure {
		longest = max(longest, w.act.Records)
	}
	ends := make(map[int64]int64, len(log))
	nextKnown := noOffsetLimit
	for _, e := range slices.Backward(log) {
		if e.known >= 0 {
			nextKnown = known[e.known].base
			ends[nextKnown] = e.next
			continue
		}
		base := e.next - 1
		ends[base] = min(base+longest, nextKnown)
	}
	return ends
}

func splitKnown(acts []written) (known, unsure []written) {
	for _, w := range acts {
		if w.base < 0 || w.act.Answered.IsZero() {
			unsure = append(unsure, w)
			continue
		}
		known = append(known, w)
	}
	slices.SortFunc(known, func(a, b written) int { return cmp.Compare(a.base, b.base) })
	return known, unsure
}

func (p *partition) overlap(known []written) error {
	for i := 1; i < len(known); i++ {
		if known[i].base < known[i-1].next {
			return fmt.Errorf("record of %s-%d: batches at %d and %d overlap", p.topic, p.index, known[i-1].base, known[i].base)
		}
	}
	return nil
}

// layOut returns the log's entries in order: one per known batch, one per offset between
// those batches, and one per marker or record that may follow. layOut also sets each
// marker's candidate entries.
func layOut(known, unsure []written, txnMarkers []txnMarker) []logEntry {
	var log []logEntry
	var at int64
	byLo := make([]int, len(txnMarkers))
	for i := range byLo {
		byLo[i] = i
	}
	slices.SortStableFunc(byLo, func(a, b int) int { return cmp.Compare(txnMarkers[a].lo, txnMarkers[b].lo) })
	var near []int // the markers whose range contains the current offset
	gap := func(until int64) {
		for ; at < until; at++ {
			for len(byLo) > 0 && txnMarkers[byLo[0]].lo <= at {
				near = append(near, byLo[0])
				byLo = byLo[1:]
			}
			near = slices.DeleteFunc(near, func(i int) bool { return txnMarkers[i].hi <= at })
			for _, i := range near {
				txnMarkers[i].candidates = append(txnMarkers[i].candidates, len(log))
			}
			log = append(log, logEntry{next: at + 1, known: -1})
		}
	}
	for i, w := range known {
		gap(w.base)
		at = w.next
		log = append(log, logEntry{next: w.next, known: i})
	}
	last := at
	for _, c := range txnMarkers {
		last = max(last, c.exact+1)
	}
	gap(last)
	gaps := 0
	for _, e := range log {
		if e.known < 0 {
			gaps++
		}
	}
	eliminateCandidates(txnMarkers)
	behind, placeable := 0, 0
	for i := range txnMarkers {
		c := &txnMarkers[i]
		c.tail = c.exact < 0 && c.hi == noOffsetLimit
		if c.tail {
			behind++
		}
		if c.tail || len(c.candidates) > 0 {
			placeable++
		}
	}
	tailEntries := behind
	if len(unsure) == 0 {
		tailEntries = min(behind, max(0, placeable-gaps))
	}
	for _, w := range unsure {
		tailEntries += int(w.act.Records)
	}
	if tailEntries == 0 {
		for i := range txnMarkers {
			txnMarkers[i].tail = false
		}
	}
	for range tailEntries {
		at++
		log = append(log, logEntry{next: at, known: -1})
	}
	return log
}

// timeEntries computes the windows in which each entry was appended and replicated.
func (p *partition) timeEntries(f *brokerSet, log []logEntry, known, unsure []written, txnMarkers []txnMarker) {
	appended := make([]window, len(log))
	replicated := make([]window, len(log))
	fill, lastKnown := p.gapWindows(log, unsure, txnMarkers)
	for i := range log {
		switch {
		case log[i].known >= 0:
			appended[i] = known[log[i].known].act.window()
		default:
			appended[i] = fill[i]
		}
	}
	order(appended)
	for i := range log {
		replicated[i] = window{f.unblocked(p, appended[i].early), f.replicatedBy(p, appended[i])}
		if k := log[i].known; k >= 0 && known[k].act.Acks == -1 {
			replicated[i].late = min(replicated[i].late, momentOf(known[k].act.Answered))
		}
		if log[i].known < 0 && i <= lastKnown {
			replicated[i].late = min(replicated[i].late, fill[i].late)
		}
	}
	order(replicated)
	p.leaderOnly = nil
	for i := range log {
		if k := log[i].known; k < 0 || known[k].act.Acks != -1 {
			p.leaderOnly = append(p.leaderOnly, window{appended[i].early, replicated[i].late})
		}
	}
	p.end = steps{windows: appended, reverts: never}
	p.high = steps{windows: replicated, reverts: never}
	for i := range log {
		log[i].appended, log[i].replicated = appended[i], replicated[i]
		p.end.values = append(p.end.values, log[i].next)
		p.high.values = append(p.high.values, log[i].next)
	}
}

// gapWindows returns the append windows of the entries that are not known batches. Within
// the known log, a window covers all of the entry's candidates. After the known log,
// markers and records take the entries in order of time.
func (p *partition) gapWindows(log []logEntry, unsure []written, txnMarkers []txnMarker) (fill map[int]window, lastKnown int) {
	fill = map[int]window{}
	lastKnown = -1
	within := map[int][]window{}
	var behind []window
	markersBehind, certain := 0, true
	for i := range txnMarkers {
		c := &txnMarkers[i]
		for _, g := range c.candidates {
			within[g] = append(within[g], c.txn.end)
		}
		if c.tail {
			behind = append(behind, c.txn.end)
			markersBehind++
		}
		certain = certain && !c.maybe
	}
	for i := range log {
		if log[i].known >= 0 || len(within[i]) > 0 {
			lastKnown = i
		}
	}
	for _, w := range unsure {
		for range w.act.Records {
			behind = append(behind, window{momentOf(w.act.Sent), never})
		}
	}
	slices.SortFunc(behind, func(a, b window) int { return cmp.Compare(a.early, b.early) })
	tailEntries := len(log) - 1 - lastKnown
	exact := tailEntries == markersBehind && certain && len(unsure) == 0
	late := make([]moment, 0, len(behind))
	for _, w := range behind {
		late = append(late, w.late)
	}
	slices.Sort(late)
	for i := range log {
		if log[i].known >= 0 {
			continue
		}
		w := window{never, always}
		for _, c := range within[i] {
			w.early, w.late = min(w.early, c.early), max(w.late, c.late)
		}
		for _, u := range unsure {
			w.early, w.late = min(w.early, momentOf(u.act.Sent)), never
		}
		if i > lastKnown {
			k := i - lastKnown - 1
			w = window{always, never}
			if k < len(behind) {
				w.early = behind[k].early
			}
			if exact {
				w.late = late[k]
			}
		}
		if w.early == never { // no recorded act explains this entry
			w = window{always, never}
		}
		fill[i] = w
	}
	return fill, lastKnown
}
