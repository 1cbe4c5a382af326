package identity

import (
	"math/rand/v2"
	"slices"
	"testing"
)

func TestAnIndexAgreesWithCompare(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 1))
	parts := []string{"a", "A", "b", "1", "-", "_", "İ", "é", "→", "\xff", Unnamed}
	var names []string
	var index Index[int]
	for i := range 500 {
		name := ""
		for range random.IntN(5) {
			name += parts[random.IntN(len(parts))]
		}
		names = append(names, name)
		index.Add(name, i)
	}
	for _, group := range names {
		var want []int
		for i, name := range names {
			if Compare(group, name, "") != Unrelated {
				want = append(want, i)
			}
		}
		if got := slices.Sorted(slices.Values(index.Related(group, ""))); !slices.Equal(got, want) {
			t.Fatalf("group %q: got the names %v, want %v", group, got, want)
		}
	}
}
