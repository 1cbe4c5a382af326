package catchup

import (
	"slices"

	"github.com/lso-exporter/lso-exporter/lag"
)

// format is the version of the JSON form. It changes only if a field is removed or changes its meaning.
const format = 1

// Status says whether a group has caught up. The status of several things is the least of theirs, so that a
// known reason precedes Unknown.
type Status uint8

// The statuses.
const (
	Stopped Status = iota
	Blocked
	Slow
	Unknown
	CaughtUp
)

// MarshalText returns the name of the status.
func (s Status) MarshalText() ([]byte, error) {
	return []byte([...]string{"stopped", "blocked", "slow", "unknown", "caught_up"}[s]), nil
}

// A Report is the state of a wait after one sweep.
type Report struct {
	Format        int     `json:"format"`
	Status        Status  `json:"status"`
	ClusterID     string  `json:"cluster_id,omitempty"`
	WaitedSeconds float64 `json:"waited_seconds"`
	MaxLagSeconds float64 `json:"max_lag_seconds"`
	MinMembers    int     `json:"min_members,omitempty"`
	Groups        []Group `json:"groups"`
	// Undecided are the applications for which it is not known which groups have to catch up.
	Undecided []Undecided `json:"undecided_applications,omitempty"`
	// UnreadTopics are the named topics that none of the groups was seen to read.
	UnreadTopics []string `json:"unread_topics,omitempty"`

	readTopics []string // set with UnreadTopics
}

// Undecided is an application whose groups, or whose turn, the wait cannot determine.
type Undecided struct {
	Application string `json:"application"`
	Reason      string `json:"reason"`
}

// Group is the state of one group.
type Group struct {
	Group string `json:"group"`
	// Application is set if the group belongs to one of the goal.
	Application string `json:"application,omitempty"`
	Status      Status `json:"status"`
	// Summary is one line on the group. Reasons say in full why the group has not caught up.
	Summary string   `json:"summary"`
	Reasons []string `json:"reasons,omitempty"`
	// Topics are those on which the group has to catch up.
	Topics []string `json:"topics"`
	// Members is nil if unknown.
	Members *int `json:"members,omitempty"`
	// CaughtUpAfterSeconds is set with CaughtUp.
	CaughtUpAfterSeconds *float64 `json:"caught_up_after_seconds,omitempty"`
	// Partitions are those on which it has not caught up.
	Partitions []Partition `json:"partitions,omitempty"`

	cause cause // of the first reason
}

// Partition is a partition on which a group has not caught up. Unknown offsets are absent.
type Partition struct {
	Topic     string      `json:"topic"`
	Partition int32       `json:"partition"`
	Status    Status      `json:"status"`
	Committed *lag.Offset `json:"committed_offset,omitempty"`
	// Required is the offset below which the group must commit every record.
	Required *lag.Offset `json:"required_offset,omitempty"`
	// TransactionalID and Verdict are those of the transaction that blocks the group.
	TransactionalID string      `json:"transactional_id,omitempty"`
	Verdict         lag.Verdict `json:"verdict,omitempty"`
}

// Progress returns one line for each group that has not caught up, for each undecided application, and one on the unread topics.
func (r *Report) Progress() (lines []string) {
	for _, g := range r.Groups {
		if g.Status != CaughtUp {
			lines = append(lines, g.Summary)
		}
	}
	for _, u := range r.Undecided {
		lines = append(lines, u.progress())
	}
	return append(lines, r.unreadTopics()...)
}

// Lines returns the text of a report that ends the wait.
func (r *Report) Lines() (lines []string) {
	for _, g := range r.Groups {
		if g.Status == CaughtUp {
			lines = append(lines, g.Summary)
			continue
		}
		lines = append(lines, g.verdict(r.WaitedSeconds))
		for _, reason := range g.Reasons {
			lines = append(lines, "  "+reason)
		}
	}
	for _, u := range r.Undecided {
		lines = append(lines, u.verdict(r.WaitedSeconds), "  "+u.Reason)
	}
	return slices.Concat(lines, r.unreadTopics())
}

func (f finding) report() Partition {
	p := Partition{
		Topic: f.topic, Partition: f.partition.Number, Status: f.cause.status(),
		Committed: f.row.Committed.Pointer(), Required: f.required.Pointer(),
	}
	if b := f.partition.Blocker; b != nil && f.cause == blocked {
		p.TransactionalID, p.Verdict = b.TransactionalID, b.Verdict
	}
	return p
}
