package oracle

import (
	"cmp"
	"slices"
	"sort"
)

// lsoMayReach reports whether the LSO may reach limit within [from, to]. That requires an
// instant at which no span below limit is certainly open.
func lsoMayReach(from, to moment, spans []span, limit int64) bool {
	var held []span
	for _, s := range spans {
		if s.first < limit {
			held = append(held, s)
		}
	}
	slices.SortFunc(held, func(a, b span) int {
		x, _ := a.surely()
		y, _ := b.surely()
		return cmp.Compare(x, y)
	})
	t := from
	for _, s := range held {
		if a, b := s.surely(); a < t && t < b {
			t = b
		}
	}
	return t <= to
}

// allowsLSO reports whether a sweep of [s, e] that read the HWM high may export the LSO v.
// The exporter computes min(HWM, max(LSO, log start)), from three separate reads in that
// order.
func (p *partition) allowsLSO(v, high int64, s, e moment) bool {
	spans := p.active(s, e)
	starts := func(v int64) bool { return p.stableAtStart(v, s, e) }
	if v == high {
		from := p.high.earliest(v, s)
		_, start := p.start.bounds(s, e)
		return lsoMayReach(from, e, spans, v) || start >= v
	}
	if v > high {
		return false
	}
	for _, sp := range spans {
		if sp.first != v && !(sp.first < v && starts(v)) {
			continue
		}
		from, to := sp.possibly()
		limit := sp.first
		if lsoMayReach(max(from, s), min(to, e), spans, limit) {
			return true
		}
	}
	for _, w := range p.unlocated {
		if w.early <= e && s <= w.late && (v == p.end.first || p.isBase(v) || starts(v)) &&
			lsoMayReach(max(w.early, s), min(w.late, e), spans, v) {
			return true
		}
	}
	return false
}

// stableAtStart reports whether a transaction that began below the log start offset may
// hold the LSO at v within [s, e]. Kafka returns the base offset of the batch that
// contains the log start offset (rule B9). The exporter raises that to the log start
// offset it has read, which has no effect if the records were deleted after that read.
func (p *partition) stableAtStart(v int64, s, e moment) bool {
	if p.start.holds(v, s, e) {
		return true
	}
	lo, hi := p.start.between(s, e)
	for i := lo; i <= hi; i++ {
		if start := p.start.value(i); v < start && start < p.batchEnds[v] {
			return true
		}
	}
	return false
}

// isBase reports whether a log entry ends just before offset v.
func (p *partition) isBase(v int64) bool {
	_, found := slices.BinarySearch(p.end.values, v)
	return found
}

// surelyBelow reports whether the last stable offset was below the high watermark
// at every moment of [s, e].
func (p *partition) surelyBelow(s, e moment) bool {
	for _, sp := range p.active(s, e) {
		from, to := sp.surely()
		least, _ := p.high.bounds(s, s)
		if from <= s && e < to && sp.first < least {
			if _, start := p.start.bounds(s, e); start <= sp.first {
				return true
			}
		}
	}
	return false
}

// possiblyBelow reports whether the LSO may have been below the HWM within [s, e].
func (p *partition) possiblyBelow(s, e moment) bool {
	_, most := p.high.bounds(s, e)
	for _, sp := range p.active(s, e) {
		if sp.first < most {
			return true
		}
	}
	for _, w := range p.unlocated {
		if w.early <= e && s <= w.late {
			return true
		}
	}
	return false
}

// below bounds the time within [s, e] for which the LSO was below the HWM.
func (p *partition) below(s, e moment) (least, most moment) {
	type stretch struct{ from, to moment }
	measure := func(list []stretch) (sum moment) {
		slices.SortFunc(list, func(a, b stretch) int { return cmp.Compare(a.from, b.from) })
		at := s
		for _, x := range list {
			from, to := max(at, x.from), min(e, x.to)
			if to > from {
				sum += to - from
				at = to
			}
		}
		return sum
	}
	var sure, maybe []stretch
	for _, sp := range p.active(s, e) {
		visible := window{p.high.earliest(sp.first+1, always), never}
		if i := sort.Search(len(p.high.values), func(i int) bool { return p.high.values[i] > sp.first }); i < len(p.high.values) {
			visible.late = p.high.windows[i].late
		}
		opened, closed := sp.surely()
		sure = append(sure, stretch{max(opened, visible.late), closed})
		maybe = append(maybe, stretch{max(sp.opened.early, visible.early), sp.closed.late})
	}
	return measure(sure), measure(maybe)
}
