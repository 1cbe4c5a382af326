// Package handover declares all that passes from one exporter to the next. Prometheus is the memory between
// them: an exporter exports a [Memory], and each of its alerts carries a [Request]. The rules join the two
// on a [Key].
//
// For example, a new exporter finds billing frozen. It would page after 95 minutes, because billing may be an
// hourly job. Its alert asks for "members/billing". Its predecessor exported 5 minutes under that key, so the
// rules page then.
//
// Exporters and rule files of different releases run together, and a renamed key loses what Prometheus
// remembers under it. So no key changes its spelling, and the protocol takes no new key.
//
// The step handOver in judge/condition/handover.go fills the Memory. alerting/records/README.md has the rules.
package handover

import (
	"slices"
	"time"

	"github.com/lso-exporter/lso-exporter/lag"
)

// Memory is what an exporter leaves for the next one.
type Memory struct {
	// Limits holds what it has learned, by the keys that Request.Unlearned and Request.Pause can have.
	Limits map[Key]Limit
	// Cleared holds the offsets whose deletion needs no alert from a later exporter, by Boundary.Key.
	Cleared map[Key]Boundary
}

// A Request names what the rules may remember about one alert. The zero value asks for nothing.
type Request struct {
	// Unlearned is the key under which the rules may know a better DueAfter than this exporter. It is
	// empty once this exporter has learned the group or application, so it is never a key of its Limits.
	// While it is set, the rules can fire the alert earlier or later than this exporter would, and a report
	// must not claim that the alert has not fired.
	Unlearned Key
	// Pause lets the rules delay the alert even after this exporter has learned the group.
	Pause Pause
	// Gaps are the deleted offsets behind an alert on loss, if an earlier exporter may have seen them all. The
	// rules do not begin the alert if each was in some Memory.Cleared.
	Gaps []Boundary
}

// AsksForLimit reports whether the rules can replace this exporter's verdict by a remembered limit, or
// for a loss by cleared offsets.
func (r Request) AsksForLimit() bool {
	return !slices.Contains([]Key{"", Fault, Unassigned, Lapsed, Repeat}, r.Unlearned)
}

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

// The special values of Limit.DueAfter. The rules repeat the number, and tell the two apart by the key.
const (
	// Withdrawn ends a limit under WithMembers or WithoutMembers, so the next exporter decides by itself.
	Withdrawn = 365 * 24 * time.Hour
	// NeverDue, under any other key, keeps the next exporter's alert from beginning while the limit applies.
	NeverDue = 365 * 24 * time.Hour
)

// A Pause lets the rules delay an alert while its group's wait may be usual. One without a key does not.
type Pause struct {
	// Key names the limit. The alert does not begin until For has reached every exporter's value of it.
	Key Key
	For time.Duration
}

// A Boundary is the end of some offsets that follow a group's committed offset on a partition.
type Boundary struct {
	Key   Key // names the group and the partition; it differs for a re-created topic, whose offsets recur
	Group string
	End   lag.Offset // the first offset after them
}
