package slicesx

import (
	"slices"
	"testing"
)

func TestFind(t *testing.T) {
	even := func(n int) bool { return n%2 == 0 }
	if got := Find([]int{1, 4, 2}, even); got != 4 {
		t.Errorf("found %d, want the first match", got)
	}
	if got := Find([]int{1, 3}, even); got != 0 {
		t.Errorf("found %d without a match", got)
	}
}

func TestAppendNew(t *testing.T) {
	if got, want := AppendNew([]int{3, 1}, 2, 1, 2, 0), []int{3, 1, 2, 0}; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestContainsAll(t *testing.T) {
	list := []int{3, 1, 2}
	if !ContainsAll(list, []int{2, 3}) || !ContainsAll(list, nil) {
		t.Error("a subset is not contained")
	}
	if ContainsAll(list, []int{2, 4}) {
		t.Error("a missing value is contained")
	}
}
