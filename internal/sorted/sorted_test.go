package sorted

import "testing"

func TestPartition(t *testing.T) {
	list := []int32{0, 1, 3, 7}
	for number, want := range map[int32]*int32{-1: nil, 0: &list[0], 1: &list[1], 2: nil, 3: &list[2], 7: &list[3], 8: nil} {
		if got := Partition(list, number, func(n *int32) int32 { return *n }); got != want {
			t.Errorf("partition %d: %v, want %v", number, got, want)
		}
	}
}
