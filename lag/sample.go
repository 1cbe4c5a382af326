package lag

import (
	"github.com/lso-exporter/lso-exporter/internal/sorted"
	"github.com/lso-exporter/lso-exporter/lag/outage"
)

// Sample holds the data that one sweep read from a cluster. Data that was not read is
// absent, with the reason in Missed. The tracker neither retains nor modifies a sample.
type Sample struct {
	Sweep

	// Topics holds every topic that Metadata listed, sorted by name.
	Topics []Topic

	// Groups holds every listed group, sorted by name. It omits groups whose coordinator
	// did not respond.
	Groups []Group

	// Transactions holds the coordinators' responses for partitions with a Lookup. It is
	// nil if no request was needed.
	Transactions *Transactions

	// Availability has the partitions that lack a leader or a replica, regardless of filters.
	Availability outage.Reading
	// Unfinished holds the transactions that are open or lack a marker. A sweep reads them only during a
	// broker fault.
	Unfinished []Transaction
	// RecentWriters holds the transactional IDs that have lately written to a topic with a leaderless
	// partition. Only ID and Topics are set.
	RecentWriters []Transaction

	// TransactionRecords are the records appended to __transaction_state since the
	// previous sweep. They are in log order for each transactional ID. Ongoing records may be missing.
	TransactionRecords []TransactionRecord

	// Census is the latest listing of transactional IDs, or nil if no listing exists or the listing has
	// expired.
	Census *Census
}

// Topic is one topic as Metadata and ListOffsets describe it.
type Topic struct {
	Name     string
	ID       TopicID
	Internal bool

	// Unreadable means that Metadata returned an error for the topic, so its partitions
	// are unknown.
	Unreadable bool

	// Partitions is ordered by number.
	Partitions []Partition
}

// Partition is one partition of a sample.
type Partition struct {
	Number      int32
	Leader      BrokerID // NoBroker: no leader
	LeaderEpoch LeaderEpoch
	// StartRecalled means that LogStart is from an earlier sweep, because the leader is slow.
	StartRecalled bool
	Replicas      int
	InSync        int
	Preferred     BrokerID // the first of the replicas; NoBroker: there are none

	// The offsets are read in this order (package collector says why): log start offset and
	// committed offsets, HWM, LSO, LEO. They come from one leader in one leader epoch,
	// except that the log start offset may come from the previous leader.
	LogStart, HighWatermark, LastStable, LogEnd Reading

	// Lookup is the result of the blocker lookup, or nil if there was none.
	Lookup *Lookup

	// Datings are the results for each WantedDate, in request order.
	Datings []Dating

	// Fetches are the results for each WantedFetch.
	Fetches []Fetch

	// Ending is the result for a WantedEnding, or nil.
	Ending *Ending
}

// Group is one group of a sample.
type Group struct {
	Name         string
	Type         GroupType
	ProtocolType string // "consumer", "connect", "" for groups that only commit
	Coordinator  BrokerID
	State        string // Kafka's group state; empty if unknown

	// Members is known if the group was described. MemberList is in response order.
	Members    OptionalInt[int]
	MemberList []Member

	// Assignment holds the assigned partitions, sorted by topic. It is known if the group
	// was described, except for a rebalancing classic group. It is known and empty if the
	// group's protocol does not assign partitions.
	Assignment Optional[[]TopicAssignment]
	// AssignedElsewhere means that the group is assigned topics that are not monitored.
	AssignedElsewhere bool

	// CommitsRead reports whether the group's committed offsets were read.
	CommitsRead bool

	// Commits holds the committed offsets, sorted by topic.
	Commits []TopicCommits

	// OffsetsPartition is the group's partition of __consumer_offsets. It is unknown if
	// that topic is not read.
	OffsetsPartition Optional[int32]

	// OffsetsLog is that partition, which a scope leaves out of Sample.Topics. It may
	// be nil.
	OffsetsLog *Partition

	// Pending holds the partitions with an offset commit in an open transaction, sorted
	// by topic. It is known if it was requested, and known and empty if OffsetsPartition
	// has no open transaction.
	Pending Optional[[]TopicPartitions]

	// Shares holds a share group's offsets, sorted by topic.
	Shares Optional[[]TopicShares]
	// ShareReadCommitted means that a share group's share.isolation.level is known to be read_committed.
	ShareReadCommitted bool
	// ShareIsolationDenied means that a missing ACL hides that property.
	ShareIsolationDenied bool
}

// Member is one member of a group, as its coordinator describes it.
type Member struct {
	ID         string
	InstanceID string // of a static member (KIP-345); empty otherwise
	ClientID   string
	Host       string // in Kafka's format: "/10.1.2.3"

	// OutOfScope means that the committed offsets of its partitions were not requested.
	OutOfScope bool
	// Recognized means that a scope has identified the member as its own. A scope that cannot tell
	// reads the offsets of all members, and recognizes none.
	Recognized bool
}

// TopicAssignment holds a group's assigned partitions of one topic.
type TopicAssignment struct {
	Topic      string
	Partitions []AssignedPartition // by number
}

// AssignedPartition is a partition that is assigned to a member.
type AssignedPartition struct {
	Partition int32
	// Member is the owner's index in Group.MemberList. While the partition moves to the
	// member with index i, it is −1 − i.
	Member int
}

// TopicShares holds a share group's offsets on one topic (KIP-932).
type TopicShares struct {
	Topic      string
	Partitions []SharePartition // by number
}

// SharePartition is one partition of a DescribeShareGroupOffsets response. Both values
// are unknown before the first acknowledgement.
type SharePartition struct {
	Partition int32
	// Start is the share-partition start offset. All records below it are processed.
	Start OptionalInt[Offset]
	// Lag is computed by the broker. It is HWM − Start, less the records processed above
	// Start.
	Lag OptionalInt[Count]
}

// GroupType is Kafka's name for a group's protocol.
type GroupType string

// The group types of Kafka 4.
const (
	Classic       GroupType = "classic"
	ConsumerGroup GroupType = "consumer" // KIP-848
	ShareGroup    GroupType = "share"    // KIP-932; has no committed offsets
	StreamsGroup  GroupType = "streams"  // KIP-1071
	UnknownGroup  GroupType = ""         // before ListGroups v5
)

// TopicCommits holds a group's committed offsets on one topic.
type TopicCommits struct {
	Topic      string
	Partitions []Commit // by partition
}

// Commit is one committed offset. Offset is unknown if it could not be read. A
// partition without a committed offset has no Commit.
type Commit struct {
	Partition int32
	Offset    OptionalInt[Offset]
}

// Topic returns a topic of the sample, or nil.
func (s *Sample) Topic(name string) *Topic {
	return sorted.Find(s.Topics, name, func(t *Topic) string { return t.Name })
}

// Partition returns a partition of the topic, or nil.
func (t *Topic) Partition(number int32) *Partition {
	return sorted.Partition(t.Partitions, number, func(p *Partition) int32 { return p.Number })
}

// Assigns reports whether the group's protocol assigns partitions to members.
func (g *Group) Assigns() bool {
	switch g.Type {
	case ConsumerGroup, StreamsGroup:
		return true
	case ShareGroup:
		return false
	default:
		return g.ProtocolType == "consumer"
	}
}

// LeastMembers returns the number of members. Without a description, the listing shows only whether there
// are any.
func (g *Group) LeastMembers() OptionalInt[int] {
	switch {
	case g.Members.IsKnown(), g.State == "":
		return g.Members
	case g.State == "Empty", g.State == "Dead":
		return KnownInt(0)
	}
	return KnownInt(1)
}

// CommitsOn returns the group's committed offsets on a topic, or nil.
func (g *Group) CommitsOn(topic string) *TopicCommits {
	return sorted.Find(g.Commits, topic, func(c *TopicCommits) string { return c.Topic })
}
