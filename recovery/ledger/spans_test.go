package ledger

import (
	"slices"
	"testing"
)

// Each number stands for the set of its bits.
func TestSpansAgreeWithSets(t *testing.T) {
	const bits = 6
	spansOf := func(set int) (spans Spans) {
		for offset := range int64(bits) {
			switch n := len(spans); {
			case set>>offset&1 == 0:
			case n > 0 && spans[n-1].Last == offset-1:
				spans[n-1].Last = offset
			default:
				spans = append(spans, Span{offset, offset})
			}
		}
		return spans
	}
	for a := range 1 << bits {
		for b := range 1 << bits {
			x, y := spansOf(a), spansOf(b)
			got, want := []Spans{x.Union(y), x.Without(y), x.Within(y)}, []Spans{spansOf(a | b), spansOf(a &^ b), spansOf(a & b)}
			if !slices.EqualFunc(got, want, slices.Equal) {
				t.Fatalf("%v and %v: got %v, want %v", x, y, got, want)
			}
		}
	}
}
