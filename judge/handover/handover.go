// Package handover declares what an exporter passes to the next one through Prometheus.
package handover

import (
	"time"

	"github.com/lso-exporter/lso-exporter/lag"
)

// A Limit is a DueAfter that this exporter has learned, or that was declared. The rules remember the
// limit for an exporter that has not learned the subject yet.
type Limit struct {
	DueAfter time.Duration
	// Group or Application is the subject of the limit.
	Group, Application string
	// Declared means that the limit follows from a declared interval. The rules then forget the limit with
	// its exporter.
	Declared bool
	// Mature means that this exporter needs no pauses that others have learned for the group. The rules
	// then forget them.
	Mature bool
	// Started is set only for a limit on a Pause. It is this exporter's start, by which the rules keep the
	// limit apart from those of later exporters.
	Started time.Time
}

// A Pause lets the rules delay an alert while its group's wait may be usual. One without a key does not.
type Pause struct {
	// Key names the limit. The alert does not begin until For has reached every exporter's value of it.
	Key string
	For time.Duration
}

// A Boundary is the end of some offsets that follow a group's committed offset on a partition.
type Boundary struct {
	// Key names the group and the partition. It differs for a re-created topic, whose offsets recur.
	Key, Group string
	// End is the first offset after them.
	End lag.Offset
}
