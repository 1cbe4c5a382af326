package shard

import (
	"fmt"
	"testing"
)

func TestAssignmentIsEvenAndStable(t *testing.T) {
	var owned [4]int
	for n := range 10_000 {
		for i := range owned {
			if (Shard{i, len(owned)}).Owns(fmt.Sprint("topic-", n)) {
				owned[i]++
			}
		}
	}
	// Computed with Python's hashlib.
	if want := [4]int{2509, 2456, 2460, 2575}; owned != want {
		t.Errorf("the shards own %v topics, want %v", owned, want)
	}
}
