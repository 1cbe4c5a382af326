package incident

import (
	"testing"
	"time"

	"github.com/lso-exporter/lso-exporter/lag"
)

// The held partition moves to another pod. The sidecar keeps the topic, and has a lasting error.
func TestIncidentEndsWhenItsPartitionLeavesTheScope(t *testing.T) {
	var h History
	h.observe(view(3, lag.OngoingTransaction))
	for n := range time.Duration(31) {
		v := view(4+n, "")
		v.Topics[0].Partitions, v.Missed = v.Topics[0].Partitions[:1], []lag.Miss{{Kind: lag.MissUnauthorized}}
		h.observe(v)
	}
	if i := h.List()[0]; i.Ending != Unknown {
		t.Errorf("the incident ended as %q, want %q", i.Ending, Unknown)
	}
}
