package diagnose

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/lso-exporter/lso-exporter/internal/quote"
	"github.com/lso-exporter/lso-exporter/judge/condition"
	"github.com/lso-exporter/lso-exporter/lag"
)

// Group is a finding on one group and the partitions of one topic that share a Kind.
type Group struct {
	Group string `json:"group"`
	Topic string `json:"topic"`
	Kind  Kind   `json:"kind"`

	// Application and Team are those of the group's entry in applications.
	Application string `json:"application,omitempty"`
	Team        string `json:"team,omitempty"`
	// RelievedBy is the group whose turn it is. It is set with KindIdle.
	RelievedBy string `json:"relieved_by,omitempty"`

	Type    lag.GroupType `json:"type,omitempty"`
	State   string        `json:"state,omitempty"`
	Members *int          `json:"members,omitempty"`

	// LSOLag and HWMLag are the sums over Partitions. Each is absent if a part is
	// unknown.
	LSOLag *lag.Count `json:"lso_lag,omitempty"`
	HWMLag *lag.Count `json:"hwm_lag,omitempty"`
	// LagSeconds is the age of the oldest unread record, if known.
	LagSeconds *float64 `json:"lag_seconds,omitempty"`

	HeldBack   bool             `json:"held_back"`
	Partitions []GroupPartition `json:"partitions"`

	Headline string   `json:"headline"`
	Meaning  []string `json:"meaning"`
	Remedy   []string `json:"remedy"`
	// Commands belong to the last step of Remedy.
	Commands []string `json:"commands,omitempty"`
	Runbook  string   `json:"runbook,omitempty"`

	unserved    bool // the section on the Kafka fault says all about the entry
	doubtful    bool // the report cannot be Healthy
	waiting     bool // another sweep may settle the state
	beyond      bool // a committed offset is above the HWM, not yet confirmed
	overtaken   bool // a committed offset is below the log start offset, not yet confirmed
	uncommitted bool // the group uses read_uncommitted on this topic
	view        *lag.GroupView
	topic       *lag.GroupTopicView
	// cause is the condition that the entry describes, or nil.
	cause *condition.Condition
	pace  float64
	// mayBeAborted means that transactions write to the entry's partitions, and no record was seen there.
	mayBeAborted bool
}

// GroupPartition holds a group's offsets on one partition.
type GroupPartition struct {
	Partition int32       `json:"partition"`
	Committed *lag.Offset `json:"committed_offset,omitempty"`
	LSOLag    *lag.Count  `json:"lso_lag,omitempty"`
	HWMLag    *lag.Count  `json:"hwm_lag,omitempty"`
	// Readable is the number of records up to the LSO, if they were fetched.
	Readable *lag.Count `json:"readable_records,omitempty"`
	Lost     *lag.Count `json:"lost_offsets,omitempty"`
	Ahead    *lag.Count `json:"ahead_offsets,omitempty"`
	// UnmovedSeconds is how long the group has had records to read without committing.
	UnmovedSeconds float64 `json:"unmoved_seconds,omitempty"`
	// PendingSeconds is how long an offset commit has been in an open transaction.
	PendingSeconds float64 `json:"pending_seconds,omitempty"`

	// Owner is the member that is assigned the partition.
	Owner *Owner `json:"owner,omitempty"`

	idleFor     time.Duration // UnmovedSeconds without the time in which its member worked off another backlog
	onlyAborted bool
}

func (p *GroupPartition) lost() lag.Count  { return *cmp.Or(p.Lost, new(lag.Count)) }
func (p *GroupPartition) ahead() lag.Count { return *cmp.Or(p.Ahead, new(lag.Count)) }

// Owner is a member of a group.
type Owner struct {
	MemberID   string `json:"member_id"`
	InstanceID string `json:"instance_id,omitempty"`
	ClientID   string `json:"client_id"`
	Host       string `json:"host"`
}

// newGroup returns an entry without partitions.
func (r *reporter) newGroup(g *lag.GroupView, topic string, kind Kind) *Group {
	return &Group{
		Group: g.Name, Topic: topic, Kind: kind, Application: g.Application, Team: TeamOf(r.view, g),
		Type: g.Type, State: g.State, Members: g.Members.Pointer(),
		Partitions: []GroupPartition{}, Meaning: []string{}, Remedy: []string{}, view: g,
	}
}

// sum returns a + b, or nil if either is nil.
func sum(a, b *lag.Count) *lag.Count {
	if a == nil || b == nil {
		return nil
	}
	return new(*a + *b)
}

// greatest returns the maximum of a value over some partitions, or 0.
func greatest[P any, N ~int64 | ~float64](partitions []P, of func(*P) N) (most N) {
	for i := range partitions {
		most = max(most, of(&partitions[i]))
	}
	return most
}

// longest is greatest for a value in seconds.
func longest[P any](partitions []P, seconds func(*P) float64) time.Duration {
	return time.Duration(greatest(partitions, seconds) * float64(time.Second))
}

// unread returns the lag at the group's isolation level and names its upper offset.
func (f *Group) unread() (behind *lag.Count, end string) {
	if f.uncommitted {
		return f.HWMLag, "the high watermark"
	}
	return f.LSOLag, "the last stable offset"
}

// readable returns that lag without the markers and aborted records that fetches have found in it.
func (f *Group) readable() *lag.Count {
	if f.uncommitted {
		return f.HWMLag
	}
	total := new(lag.Count)
	for i := range f.Partitions {
		total = sum(total, cmp.Or(f.Partitions[i].Readable, f.Partitions[i].LSOLag))
	}
	return total
}

// hasReadable reports whether the readable lag is known and above zero.
func (f *Group) hasReadable() bool {
	behind := f.readable()
	return behind != nil && *behind > 0
}

// mayBeOutOfRange reports whether a committed offset is outside the log, which is not yet confirmed.
func (f *Group) mayBeOutOfRange() bool { return f.beyond || f.overtaken }

// part returns the entry with only some of its partitions, for their names and times. It returns nil if none
// is wanted.
func (f *Group) part(wanted func(GroupPartition) bool) *Group {
	if !slices.ContainsFunc(f.Partitions, wanted) {
		return nil
	}
	others := func(p GroupPartition) bool { return !wanted(p) }
	return &Group{Group: f.Group, Topic: f.Topic, Partitions: slices.DeleteFunc(slices.Clone(f.Partitions), others)}
}

// subject returns the subject of the conditions on the entry's group and topic.
func (f *Group) subject() condition.Subject { return condition.Subject{Group: f.Group, Topic: f.Topic} }

// names lists the entry's partitions for a sentence.
func (f *Group) names() string {
	list := make([]string, len(f.Partitions))
	for i, p := range f.Partitions {
		list[i] = fmt.Sprintf("%s-%d", quote.Name(f.Topic), p.Partition)
	}
	return enumerate(list)
}
