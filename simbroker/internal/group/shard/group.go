package shard

import (
	"fmt"

	"github.com/lso-exporter/lso-exporter/simbroker/internal/group"
	"github.com/lso-exporter/lso-exporter/simbroker/internal/group/assignment"
	"github.com/lso-exporter/lso-exporter/simbroker/internal/group/offsets"
)

// Group is the interface common to all group types.
type Group interface {
	fmt.Stringer
	Kind() group.Kind
	// Listing returns the group's entry for ListGroups.
	Listing() group.Listing
	// ValidateCommit checks that offsets may be committed. It returns a
	// per-partition check, or nil to allow all partitions.
	ValidateCommit(a CommitAttempt) (CommitCheck, error)
	// ValidateFetch checks that a client that names a member may read offsets.
	ValidateFetch(memberID *string, epoch int32) error
	// ValidateOffsetDelete checks that the group's type and state allow deleting
	// individual offsets.
	ValidateOffsetDelete() error
	// Subscribes reports whether members consume a topic.
	Subscribes(topic string) bool
	// ExpiresFrom returns the start of a commit's retention period in
	// milliseconds, or false while it must not expire.
	ExpiresFrom(topic string, stored *offsets.Commit) (int64, bool)
	// Tombstones returns the records that delete the group, but not its offsets.
	Tombstones() []group.Record
}

// Modern is a group of a non-classic protocol. It changes only through its
// records.
type Modern interface {
	Group
	// Replay applies one record at the given time in milliseconds. It ignores
	// malformed records.
	Replay(r group.Record, now int64)
}

// requestHolder is a group whose members can have pending requests.
type requestHolder interface {
	// Kill ends the group in memory and cancels its pending operations and
	// timers.
	Kill(now int64)
}

// CommitAttempt identifies the sender of an offset commit (rules H4, H5).
type CommitAttempt struct {
	MemberID      string
	InstanceID    *string
	Epoch         int32 // the classic generation or the member epoch
	Transactional bool
	// KnowsEpochs is set for OffsetCommit from v9 on, which members of the
	// consumer protocol must use.
	KnowsEpochs bool
}

// Anonymous reports whether the attempt names no member at all.
func (a CommitAttempt) Anonymous() bool {
	return a.Epoch < 0 && a.MemberID == "" && a.InstanceID == nil
}

// CommitCheck checks that one partition may be committed. An error rejects the
// whole request.
type CommitCheck func(tp assignment.Partition) error

// Allows applies the check to all partitions of a commit.
func (check CommitCheck) Allows(topics []group.CommitTopic) error {
	if check == nil {
		return nil
	}
	for _, t := range topics {
		for _, p := range t.Partitions {
			if err := check(assignment.Partition{Topic: t.TopicID, Number: p.Partition}); err != nil {
				return err
			}
		}
	}
	return nil
}
