package ledger

import (
	"cmp"
	"slices"
)

// Union returns the offsets of both lists.
func (s Spans) Union(other Spans) (all Spans) {
	sorted := slices.Concat(s, other)
	slices.SortFunc(sorted, func(a, b Span) int { return cmp.Compare(a.First, b.First) })
	for _, span := range sorted {
		if n := len(all); n > 0 && span.First-1 <= all[n-1].Last {
			all[n-1].Last = max(all[n-1].Last, span.Last)
		} else {
			all = append(all, span)
		}
	}
	return all
}

// Without returns the offsets that another list lacks.
func (s Spans) Without(other Spans) (rest Spans) {
	for _, span := range s {
		for len(other) > 0 && other[0].Last < span.First {
			other = other[1:]
		}
		for _, cut := range other {
			if cut.First > span.Last {
				break
			}
			if cut.First > span.First {
				rest = append(rest, Span{span.First, cut.First - 1})
			}
			span.First = min(cut.Last, span.Last) + 1
		}
		if span.First <= span.Last {
			rest = append(rest, span)
		}
	}
	return rest
}

// Within returns the offsets that another list has too.
func (s Spans) Within(other Spans) Spans { return s.Without(s.Without(other)) }
