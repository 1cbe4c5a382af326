package oracle

import (
	"cmp"
	"slices"
	"sort"
)

// span is the part of a log from a transaction's first record to its marker. While a span
// is open, the LSO is at most the span's first offset (rules C9, C10).
type span struct {
	id     string // the producer's Act.TransactionalID
	first  int64
	opened window // when the first record was appended
	closed window // when the HWM passed the marker
	// forgotten is the time from which the leader may be unaware of this span, or never.
	forgotten moment
}

// surely returns the interval in which the span is open in every possible order of events.
func (s span) surely() (from, to moment) { return s.opened.late, min(s.closed.early, s.forgotten) }

// possibly returns the interval in which the span may be open.
func (s span) possibly() (from, to moment) { return s.opened.early, s.closed.late }

// findSpans computes the spans in which open transactions hold back the LSO.
func (p *partition) findSpans(acts []written, log []logEntry, known []written, txnMarkers []txnMarker) {
	entryOf := make([]int, len(known))
	for i, e := range log {
		if e.known >= 0 {
			entryOf[e.known] = i
		}
	}
	tail := window{never, never}
	for i := len(log) - 1; i >= 0 && log[i].known < 0; i-- {
		tail.early = log[i].replicated.early
	}
	ends := map[string][]txnMarker{}
	for _, c := range txnMarkers {
		ends[c.id] = append(ends[c.id], c)
	}
	for _, list := range ends {
		slices.SortStableFunc(list, func(a, b txnMarker) int { return cmp.Compare(a.txn.end.early, b.txn.end.early) })
	}
	open := map[string]span{}
	taken := map[string]int{}
	// closeSpan applies a producer's markers below an offset to that producer's open span. If
	// a marker may not have been written, the span may last until the next marker.
	closeSpan := func(id string, before int64) {
		for taken[id] < len(ends[id]) && ends[id][taken[id]].lo < before {
			c := ends[id][taken[id]]
			taken[id]++
			s, is := open[id]
			if !is {
				continue
			}
			w := closedWithin(c, log, tail)
			s.closed = window{min(s.closed.early, w.early), w.late}
			open[id] = s
			if c.txn.end.late != never || c.txn.responded {
				p.spans = append(p.spans, s)
				delete(open, id)
			}
		}
	}
	for i, w := range known {
		id := w.act.TransactionalID
		if id == "" {
			continue
		}
		if w.txn == nil && len(ends[id]) > taken[id] {
			if _, known := w.before(ends[id][taken[id]].txn); !known {
				// The batch may belong to the open span, or begin a new span.
				p.unlocated = append(p.unlocated, window{momentOf(w.act.Sent), never})
				continue
			}
		}
		closeSpan(id, w.next)
		if _, is := open[id]; !is {
			open[id] = span{id: id, first: w.base, opened: log[entryOf[i]].appended, closed: window{never, never}}
		}
	}
	ids := make([]string, 0, len(open))
	for id := range open {
		ids = append(ids, id)
	}
	slices.Sort(ids)
	for _, id := range ids {
		closeSpan(id, noOffsetLimit)
		if s, is := open[id]; is {
			p.spans = append(p.spans, s)
		}
	}
	for _, w := range acts {
		if w.act.TransactionalID != "" && (w.base < 0 || w.act.Answered.IsZero()) {
			late := never
			if w.txn != nil {
				late = w.txn.end.late
			}
			p.unlocated = append(p.unlocated, window{momentOf(w.act.Sent), late})
		}
	}
	slices.SortFunc(p.spans, func(a, b span) int { return cmp.Compare(a.first, b.first) })
	latest := always
	for _, s := range p.spans {
		latest = max(latest, s.closed.late)
		p.latest = append(p.latest, latest)
	}
}

// markForgotten sets span.forgotten. A replica that returns after a transaction's first
// records were deleted may never learn of that transaction (rule C12).
func (p *partition) markForgotten(f *brokerSet) {
	for i := range p.spans {
		s := &p.spans[i]
		s.forgotten = never
		deleted := p.start.earliest(s.first+1, always)
		if p.start.intermediate != nil {
			deleted = always
		}
		for _, r := range p.replicas {
			for _, o := range f.outages[r] {
				if deleted != never && o.up.late >= deleted {
					s.forgotten = min(s.forgotten, max(o.up.early, deleted))
				}
			}
		}
	}
}

// active returns the spans that may be open within [s, e].
func (p *partition) active(s, e moment) []span {
	hi := sort.Search(len(p.spans), func(i int) bool { return p.spans[i].opened.early > e })
	var out []span
	for i := hi - 1; i >= 0 && p.latest[i] >= s; i-- {
		if from, to := p.spans[i].possibly(); from <= e && s <= to {
			out = append(out, p.spans[i])
		}
	}
	return out
}
