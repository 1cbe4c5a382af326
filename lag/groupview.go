package lag

import (
	"slices"
	"time"
)

// GroupView is one group of a view.
type GroupView struct {
	Name         string
	Type         GroupType
	ProtocolType string
	Coordinator  BrokerID // NoBroker: not known
	State        string   // Kafka's group state; empty if unknown
	Members      OptionalInt[int]
	MemberList   []Member // as in the sample
	SeemsEmpty   bool     // see Empty

	// Application is the name of the group's declared application, or empty.
	Application string
	// Declared means that the group has such an application or a configured commit interval, so it must run.
	Declared bool

	// Assignment is that of the sample. It refers to MemberList.
	Assignment Optional[[]TopicAssignment]

	// Uncommitted counts the partitions without a committed offset, in the topics that
	// the group commits on or is assigned. It is known if both offsets and assignment
	// are.
	Uncommitted OptionalInt[Count]

	// Orphans counts the committed offsets on partitions that do not exist. It is known
	// if the offsets were read.
	Orphans OptionalInt[Count]

	// Topics holds the topics with committed offsets, sorted by name.
	Topics []GroupTopicView
	// UncommittedTopics holds the assigned topics without a committed offset, by name. Only
	// their Topic, State, Expectation, Waits and Uncommitted are set.
	UncommittedTopics []GroupTopicView
	// ShareTopics is Topics for a share group, with start offsets as committed offsets.
	ShareTopics []GroupTopicView
	// MissingOffsets names the topics that the group should read in full, although it has no committed offset
	// on some or all of their partitions. It is sorted. Such a partition need not have a row: it has none
	// until a record is readable there, and never in a share group or an ephemeral group.
	MissingOffsets []string

	// CommitInterval is the configured time between two commits, or the group's longest usual wait for a
	// commit.
	CommitInterval OptionalInt[time.Duration]
	Rhythm         Rhythm
	// QuietFor is how long all committed offsets have been observed unchanged.
	QuietFor time.Duration
	// EmptyFor is how long the group has been observed without members.
	EmptyFor time.Duration
	// LastRun is how long it had members before that, or 0 if that was not seen.
	LastRun time.Duration
	// Familiarity says whether the group's usual wait is known, and Duty whether it should run.
	Familiarity Familiarity
	Duty        Duty
	// Appeared means that the group was created while the tracker was watching.
	Appeared bool
	// Ephemeral means that the group may leave for good, by Policy.Ephemeral.
	Ephemeral bool
	// Successor is the group that has replaced this group. It is set with DutyReplaced.
	Successor string
	// Abandoned means that the group is not awaited, and that its next commit is overdue.
	Abandoned bool
	// Running means that the group has members, or that its next commit is not due yet.
	Running bool
	// CommitsLastRecord means that the group commits the offset of its last processed record, by
	// configuration or by evidence. Its states and time lags start after that record. Its lags in offsets
	// include that record.
	CommitsLastRecord bool
	// CommitsNextOffset means that the group was seen with no record left, which rules that out.
	CommitsNextOffset bool
	// ReadsPartially means that the group has no members, and by configuration omits some partitions on purpose.
	ReadsPartially bool
	// ReadUncommitted means that the group is configured as read_uncommitted, in the exporter or
	// as a share group in Kafka.
	ReadUncommitted bool
	// IsolationAssumed means that ReadUncommitted is only Kafka's default, because a missing ACL hides the
	// share group's own level.
	IsolationAssumed bool

	// Pending holds the offset commits in open transactions, sorted by topic and
	// partition.
	Pending []PendingCommit

	// Shares holds a share group's offsets, sorted by topic and partition.
	Shares []ShareView
}

// OffsetsRead reports whether the sweep has read the group's committed offsets, even if it has none.
func (g *GroupView) OffsetsRead() bool { return g.Orphans.IsKnown() }

// Empty reports whether the group is judged as having no members. If its description fails, its state in
// ListGroups decides. If that fails too, an empty group stays so until it commits: otherwise one bad sweep
// would turn every abandoned group into a stopped one. A member that joins meanwhile and never commits is
// noticed only when a request succeeds again.
func (g *GroupView) Empty() bool {
	if members, known := g.Members.Get(); known {
		return members == 0
	}
	return g.SeemsEmpty
}

// PendingCommit is an offset commit in an open transaction. Consumers that require
// stable offsets cannot start until the transaction ends (KIP-447).
type PendingCommit struct {
	Topic     string
	Partition int32
	// For is the time since the tracker first saw the commit.
	For time.Duration
}

// ShareView holds a share group's offsets on one partition.
type ShareView struct {
	Topic string
	SharePartition
}

// GroupTopicView holds a group's lag and state on one topic.
type GroupTopicView struct {
	Topic      string
	Partitions []GroupPartitionView // the partitions with a committed offset, by number

	// Uncommitted holds the partitions that have records and no committed offset, by number,
	// if the group should read them. They have a state but no lag.
	Uncommitted []GroupPartitionView

	// LSOLag and HWMLag are the sums over Partitions. Each is known only when
	// all its parts are.
	LSOLag, HWMLag OptionalInt[Count]

	// LSOLagFor and HWMLagFor are the maxima over the Partitions that have something to read or are caught
	// up. Each is unknown if any of its parts is. The parts of LSOLagFor are the values of
	// GroupPartitionView.LSOTimeLag.
	LSOLagFor, HWMLagFor OptionalInt[time.Duration]

	// State is the partition state with the highest precedence. It is unknown if an unknown
	// partition might take precedence.
	State GroupState

	// Expectation is how long the topic's records may wait for a commit.
	Expectation Expectation
	// Waits are the learned waits from which it is chosen. They are zero for a declared group.
	Waits Waits
	// Slowed means that the group used to commit promptly here, whatever its usual wait is now.
	Slowed bool
	// Readership says whether a member is assigned the topic, or else how the topic lost its member.
	Readership Readership
	// Left means that no member is assigned the topic, and that a changed subscription can explain that.
	// Its records then count as no lag and no backlog.
	Left bool
	// RelievedBy is the group whose turn it is on the topic, if the group has no members and its application's
	// groups take turns. It is set with ReadershipRelieved.
	RelievedBy string
	// Attendance says whether a consumer may have read records that the group has not committed.
	Attendance Attendance
	// WorkedFor is the time from the first to the last sweep in which the group committed here, or had
	// a member for which nothing waited.
	WorkedFor time.Duration
	// UsualPause is how long the topic usually has no member, if its listener runs on a schedule, or else 0.
	// It is no part of Expectation.
	UsualPause time.Duration

	// ReadUncommitted means that a committed offset was above the LSO within the last
	// day, which indicates a read_uncommitted consumer.
	ReadUncommitted bool
}

// GroupPartitionView holds a group's lag and state on one partition.
type GroupPartitionView struct {
	Partition int32

	// Empty counts the offsets at the start of the lag that are known to hold no record for
	// the group: markers, aborted records and gaps. Its next record lies after them.
	Empty uint32

	// Committed is unknown if the broker returned an error for this partition.
	Committed OptionalInt[Offset]

	// LSOLag is the lag of a read_committed consumer, and HWMLag the lag of a read_uncommitted consumer.
	// Both start at max(Committed, LogStart) and are never negative (docs/concepts/offsets-and-lag.md).
	LSOLag, HWMLag OptionalInt[Count]

	// Lost counts the offsets deleted before the group committed them: max(0, LogStart −
	// Committed). It is not part of the lag.
	Lost OptionalInt[Count]

	// Ahead is Committed − HighWatermark if that was positive in two consecutive sweeps,
	// unknown in the first of them, and 0 if it is not positive.
	Ahead OptionalInt[Count]

	// LSOLagFor and HWMLagFor are the age of the next unread record below the LSO and the
	// HWM. Both are 0 if the group has reached the HWM. Otherwise each is unknown if its
	// range has no readable record.
	LSOLagFor, HWMLagFor OptionalInt[time.Duration]

	// Readable is LSOLag without markers, aborted records and gaps: the records that a
	// read_committed consumer would get. It is known only if the range was fetched.
	Readable OptionalInt[Count]

	// BlockedFor is the time in StateBlocked, and is known only in that state.
	BlockedFor OptionalInt[time.Duration]

	// WaitingFor is how long the group has had something to read without committing.
	WaitingFor time.Duration
	// BusyFor is the first part of that wait, in which its member worked off a backlog elsewhere.
	BusyFor time.Duration
	// UnchangedFor is how long the committed offset has been observed unchanged.
	UnchangedFor time.Duration
	// PausedFor is the part of the present wait that WaitingFor leaves out, because the row was Paused.
	PausedFor time.Duration
	// UnassignedFor is the part of the present wait that WaitingFor leaves out, because the topic was Left.
	UnassignedFor time.Duration

	// Owner is the assigned member, or nil if no owner is known. Unassigned means that the group has
	// members but no member is a current or target owner.
	Owner      *Member
	Unassigned bool

	State GroupState

	// Paused means that Kafka cannot serve the group here, or has only just recovered. WaitingFor does not
	// grow meanwhile.
	Paused bool
	// Waits means that the group has read everything up to an open transaction. It is
	// StateBlocked once that transaction is open for longer than normal.
	Waits bool
	// HasUnread means that the group may have something to read. Without a committed offset HasUnread
	// means that the partition has grown since the partition was first seen assigned.
	HasUnread bool
	// RecordSeen means that a Fetch has found a record for the group to read. Without a committed
	// offset, steady input is enough.
	RecordSeen bool
	// MayBeAborted means that one aborted transaction could explain any lag, even if State is StateStopped.
	MayBeAborted bool
	// OneRecord means that the only unread offset arrived alone, and so is no transaction marker.
	OneRecord bool
	// Checking means that the lag begins with aborted records, whose end the exporter is still looking
	// for. The number and the age of the unread records are unknown until then.
	Checking bool
	// OnlyAborted means that fetches have found aborted records in the lag, and nothing for the group to read.
	OnlyAborted bool
	// ReachesEnd means that the group has been seen to commit the high watermark here. It then
	// leaves no transaction marker unread.
	ReachesEnd bool
	// StopsShort means that the group never has, but has repeatedly committed new input except for its last
	// few offsets. That suggests transaction markers, even without the Read ACL.
	StopsShort bool
	// ReadableExpires means that Readable will not last: new records are arriving, and a
	// backlog of this size is not counted again.
	ReadableExpires bool
	// LostNoRecords means that the Lost offsets are known to have held no record, or that a group with which
	// this group takes turns has read them.
	LostNoRecords bool
	// LostRecord means that there is evidence of a record among them. Without either, they may be markers.
	LostRecord bool

	// Recordless means that only markers lie between the position and the HWM.
	Recordless bool
	// MayBeMarker means that the time lags are withheld, because the only unread offset can be a marker.
	MayBeMarker bool
}

// IdleFor returns how long the partition has waited while its member did not work off a backlog.
func (r *GroupPartitionView) IdleFor() time.Duration { return r.WaitingFor - r.BusyFor }

// RelievedOn reports whether it is another group's turn on a topic.
func (g *GroupView) RelievedOn(topic string) bool {
	return slices.ContainsFunc(g.Topics, func(t GroupTopicView) bool { return t.Topic == topic && t.Readership == ReadershipRelieved })
}

// AllTopics yields the group's Topics, ShareTopics and UncommittedTopics.
func (g *GroupView) AllTopics(yield func(*GroupTopicView) bool) {
	for _, topics := range [][]GroupTopicView{g.Topics, g.ShareTopics, g.UncommittedTopics} {
		for i := range topics {
			if !yield(&topics[i]) {
				return
			}
		}
	}
}

// AllPartitions yields the topic's Partitions and Uncommitted.
func (t *GroupTopicView) AllPartitions(yield func(*GroupPartitionView) bool) {
	for _, rows := range [][]GroupPartitionView{t.Partitions, t.Uncommitted} {
		for i := range rows {
			if !yield(&rows[i]) {
				return
			}
		}
	}
}

// UnacknowledgedFrom returns a share group's start offset on a partition, if records between it and the
// row's position may be unacknowledged.
//
// Suppose that a member releases one record of a transaction. Kafka then reports a lag of 1, which puts the
// position at the trailing marker. Members acknowledge records in any order, so what lies at the position
// says nothing about the records below it.
func (g *GroupView) UnacknowledgedFrom(t *GroupTopicView, row *GroupPartitionView, p *PartitionView) (start Offset, possible bool) {
	position, readable := max(row.Committed.OrZero(), p.LogStart.OrZero()), p.LastStable.OrZero()
	if g.ReadUncommitted || t.ReadUncommitted {
		readable = p.HighWatermark.OrZero()
	}
	if position >= readable {
		return 0, false
	}
	for _, share := range g.Shares {
		if share.Partition == p.Number && share.Topic == t.Topic {
			start = max(share.Start.OrZero(), p.LogStart.OrZero())
			return start, start < position
		}
	}
	return 0, false
}
