package matrix

import (
	"slices"
	"testing"
)

func TestOnlyTheDefaultRunIsSampled(t *testing.T) {
	all := []int{1, 2, 3, 4, 5}
	for _, c := range []struct {
		full, long string
		want       []int
	}{
		{want: []int{1, 4}},
		{full: "1", want: all},
		{long: "1", want: all},
	} {
		t.Setenv("LSO_FULL", c.full)
		t.Setenv("LSO_LONG", c.long)
		if got := Sample(all, 3); !slices.Equal(got, c.want) {
			t.Errorf("LSO_FULL=%s LSO_LONG=%s: got %v, want %v", c.full, c.long, got, c.want)
		}
	}
}
