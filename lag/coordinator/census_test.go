package coordinator

import (
	"fmt"
	"testing"

	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/test/lagtest"
)

// The completing duration is derived from the ID counts that saw the same ID
// with the same start time.
func TestCompleting(t *testing.T) {
	deciding := func(id string, start float64, broker lag.BrokerID) lag.DecidingTransaction {
		return lag.DecidingTransaction{ID: id, Start: lagtest.At(start).Answered, Coordinator: broker}
	}
	tracker := New()
	for i, step := range []struct {
		at, taken float64 // the times of the sweep and of its ID count; 0 for none
		deciding  []lag.DecidingTransaction
		want      string
		partial   bool
	}{
		{10, 0, nil, "[]", false},
		{20, 20, []lag.DecidingTransaction{deciding("x", 3, 2)}, "[{2 0s}]", false},
		{30, 20, []lag.DecidingTransaction{deciding("x", 3, 2)}, "[{2 0s}]", false},
		{80, 80, []lag.DecidingTransaction{deciding("x", 3, 2), deciding("y", 79, 2), deciding("z", 9, 1)}, "[{1 0s} {2 1m0s}]", false},
		{140, 140, []lag.DecidingTransaction{deciding("x", 139, 2), deciding("y", 79, 2)}, "[{2 1m0s}]", false}, // x is another one
		{200, 200, []lag.DecidingTransaction{deciding("x", 139, 3)}, "[{3 1m0s}]", false},                       // its coordinator moved
		{260, 260, nil, "[]", false},
		{320, 320, []lag.DecidingTransaction{deciding("x", 139, 3)}, "[{3 0s}]", false},
		{380, 380, nil, "[]", true},
		{440, 440, []lag.DecidingTransaction{deciding("x", 139, 3)}, "[{3 2m0s}]", false}, // one coordinator did not answer in between
		{500, 0, nil, "[]", false},
	} {
		s := lagtest.Sample(step.at, nil)
		if step.taken > 0 {
			s.Census = &lag.Census{Taken: lagtest.At(step.taken).Answered, Deciding: step.deciding}
			if !step.partial {
				s.Census.IDs = lag.Known([]lag.IDCount{})
			}
		}
		if got := fmt.Sprint(observe(tracker, s).Completing); got != step.want {
			t.Errorf("sweep %d: %s, want %s", i+1, got, step.want)
		}
	}
}
