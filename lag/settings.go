package lag

import (
	"cmp"
	"fmt"
	"time"

	"github.com/lso-exporter/lso-exporter/internal/defaults"
)

// Settings configure the tracker. Every field except Period has a default for its zero
// value.
type Settings struct {
	// Period is the time between the starts of two sweeps.
	Period time.Duration

	// StillAfter is how long a committed offset must be observed unchanged to count as
	// not moving. Default: 60s.
	StillAfter time.Duration

	// StalledAfter is how long an LSO must be stalled before groups count as blocked.
	// Default: 10s.
	StalledAfter time.Duration

	// ReadUncommitted reports whether a group is configured as read_uncommitted. Default:
	// none.
	ReadUncommitted func(group string) bool

	// TellsTransaction filters blockers by transactional ID. A partition held by a
	// rejected ID has no Blocker. Blockers without a known ID are always kept. Default:
	// all.
	TellsTransaction func(id string) bool

	// Application returns the application of a transactional ID. Default: the ID.
	Application func(id string) string

	// Assigned reports whether the committed offsets of a member's partitions are read. Default: the
	// offsets of all members.
	Assigned func(Member) bool

	Policy Policy
}

// WithDefaults returns the settings with a default in each unset field. It panics if they are invalid.
func (s Settings) WithDefaults() Settings {
	s.StillAfter = cmp.Or(s.StillAfter, defaults.StillAfter)
	s.StalledAfter = cmp.Or(s.StalledAfter, 10*time.Second)
	s.ReadUncommitted = orAlways(s.ReadUncommitted, false)
	s.TellsTransaction = orAlways(s.TellsTransaction, true)
	s.Assigned = orAlways(s.Assigned, true)
	if s.Application == nil {
		s.Application = func(id string) string { return id }
	}
	s.Policy = s.Policy.withDefaults(s.StalledAfter)
	if s.Period <= 0 || s.StillAfter < 0 || s.StalledAfter < 0 {
		panic(fmt.Sprintf("lag: period %v, still after %v, stalled after %v: want them above 0", s.Period, s.StillAfter, s.StalledAfter))
	}
	return s
}

// orAlways returns a function, or if that is nil, one that always has the same result.
func orAlways[A, R any](f func(A) R, result R) func(A) R {
	if f == nil {
		return func(A) R { return result }
	}
	return f
}

// Policy holds what the operator knows about applications. The zero value of each
// field selects its default.
type Policy struct {
	// Applications are the declared applications, by name.
	Applications []Application
	// ApplicationOfGroup returns the name of a group's application among those, or "". Default: none.
	ApplicationOfGroup func(group string) string

	// CommitInterval returns the configured commit interval of a group. With 0, the default,
	// the tracker learns it.
	CommitInterval func(group string) time.Duration
	// DurationOfID is the same for the duration of a transactional ID's transactions.
	DurationOfID func(id string) time.Duration

	// Ephemeral reports whether a group may leave for good, as a console consumer
	// does. Default: none.
	Ephemeral func(group string) bool
	// PerhapsEphemeral reports whether only a guess makes an ephemeral group so, against its
	// declaration. Its death then gets a ticket. Default: none.
	PerhapsEphemeral func(group string) bool

	// DeclaredTogether reports whether one declaration covers two groups. Only then can the second
	// replace a first one that is declared. Default: all are.
	DeclaredTogether func(a, b string) bool

	// FixedStillAfter reports whether Settings.StillAfter applies to a group whatever its
	// commit interval. Default: none.
	FixedStillAfter func(group string) bool

	// CommitsLastRecord reports whether a group commits the offset of its last processed record instead of
	// the next offset. Default: only groups that were seen to.
	CommitsLastRecord func(group string) bool

	// ReadsPartially reports whether a group without members reads only some partitions of
	// its topics on purpose. Default: none.
	ReadsPartially func(group string) bool

	// GroupSeen is how long records may wait for a group without members before it counts as
	// abandoned, unless it is declared. Default: 24 hours.
	GroupSeen time.Duration

	// GroupStopped is how long a group may be stopped before it pages. No other group can replace it after
	// that. Default: 5 minutes.
	GroupStopped OptionalInt[time.Duration]

	// HeldAfter replaces Settings.StalledAfter as the time after which a
	// transaction blocks groups. It lets a short run start its lookups earlier.
	HeldAfter time.Duration

	// FetchEarly returns the limits at which to look for a group's records as soon as its committed offset is
	// unchanged in two sweeps, instead of after Settings.StillAfter. Default: none. It does not apply to a topic
	// whose last Fetch was denied, because brokers log each denial.
	FetchEarly func(group string) Limits

	// ReadsWholeLog expects a group to commit every record of its topics. By default, a partition without a
	// committed offset counts only with its new records, and only if the group evidently should read it. And a
	// group that seems to commit the offset of its last record is excused that record.
	ReadsWholeLog bool
}

func (p Policy) withDefaults(stalledAfter time.Duration) Policy {
	p.ApplicationOfGroup = orAlways(p.ApplicationOfGroup, "")
	p.CommitInterval = orAlways(p.CommitInterval, 0)
	p.DurationOfID = orAlways(p.DurationOfID, 0)
	p.Ephemeral = orAlways(p.Ephemeral, false)
	p.PerhapsEphemeral = orAlways(p.PerhapsEphemeral, false)
	p.FixedStillAfter = orAlways(p.FixedStillAfter, false)
	p.CommitsLastRecord = orAlways(p.CommitsLastRecord, false)
	p.ReadsPartially = orAlways(p.ReadsPartially, false)
	p.FetchEarly = orAlways(p.FetchEarly, Limits{})
	if p.DeclaredTogether == nil {
		p.DeclaredTogether = func(string, string) bool { return true }
	}
	p.GroupSeen = cmp.Or(p.GroupSeen, defaults.GroupSeen)
	p.GroupStopped = cmp.Or(p.GroupStopped, KnownInt(defaults.Thresholds["alerts.group_stopped"]))
	p.HeldAfter = cmp.Or(p.HeldAfter, stalledAfter)
	return p
}

// Limits are the sizes at which a group's lag on a topic gets an early Fetch. Below them, it does not matter
// yet what the lag holds, and fetching it would download most records of a healthy group. 0 means no limit.
type Limits struct {
	Offsets Count         // of all partitions together
	Age     time.Duration // of a partition's first unread offset
}

// AnyLag is a Policy.FetchEarly for commands, which have little time.
func AnyLag(string) Limits { return Limits{Offsets: 1} }
