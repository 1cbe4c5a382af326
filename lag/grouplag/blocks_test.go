package grouplag

import (
	"slices"
	"testing"
)

// Lists must not overlap, also across blocks and if one grows beyond its capacity.
func TestBlocks(t *testing.T) {
	lengths := []int{3, 0, blockLength - 4, 2, 3 * blockLength, 1}
	var b blocks[int]
	for _, n := range lengths {
		b.pending += n
	}
	var lists [][]int
	for i, n := range lengths {
		lists = append(lists, append(b.take(n), slices.Repeat([]int{i}, n)...))
	}
	if len(b.free) > 0 {
		t.Errorf("%d elements are left over", len(b.free))
	}
	for i := range lists {
		lists[i] = append(lists[i], i)
	}
	for i, list := range lists {
		if !slices.Equal(list, slices.Repeat([]int{i}, lengths[i]+1)) {
			t.Errorf("list %d was overwritten", i)
		}
	}
}
