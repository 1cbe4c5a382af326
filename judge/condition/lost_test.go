package condition

import (
	"testing"

	"github.com/lso-exporter/lso-exporter/lag"
)

// The offsets of a former subscription stay behind, and retention overtakes them.
func TestAGroupLosesNoRecordsOfATopicThatItHasLeft(t *testing.T) {
	for _, left := range []bool{false, true} {
		overtaken := late(lag.StateLost, 5, 0)
		overtaken.Lost = lag.KnownInt[lag.Count](100)
		view := readerView(overtaken)
		view.Groups[0].Topics[0].Left = left
		if got := NewTracker(Policy{}).Judge(view).Find(Lost, reader); (got == nil) != left {
			t.Errorf("left is %v: %+v", left, got)
		}
	}
}
