// Package streams implements the streams group protocol (KIP-1071). Members supply a
// topology and are assigned its tasks. Like consumer groups, streams groups change
// only through their records and have the same states. They also have the state
// NotReady while topics of the topology are missing.
package streams

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/lso-exporter/lso-exporter/simbroker/internal/group"
	"github.com/lso-exporter/lso-exporter/simbroker/internal/group/assignment"
	"github.com/lso-exporter/lso-exporter/simbroker/internal/group/offsets"
	"github.com/lso-exporter/lso-exporter/simbroker/internal/group/shard"
	"github.com/lso-exporter/lso-exporter/simbroker/kafka"
)

// protocolType is the protocol type of streams groups.
const protocolType = "streams"

// Group is a streams group (KIP-1071). It changes only through its records,
// except where a field's comment notes otherwise. There are no warm-up tasks,
// because Kafka 4.3 assigns none.
type Group struct {
	id           string
	epoch        int32
	metadataHash uint64
	// validated is the epoch of the topology whose topics were all there; -1 if
	// some are missing.
	validated   int32
	standbys    string // num.standby.replicas as it was last taken into account
	targetEpoch int32
	targetAt    int64 // in milliseconds; 0 before the first
	topology    *group.Topology
	members     map[string]*member
	target      map[string]map[task]bool // by member ID
	// configured is set once the in-memory group has received a heartbeat. It is
	// not persisted. The first assignment waits for it, because Kafka configures
	// the topology only then.
	configured bool
	// endpointEpoch counts the assignment changes of members with an endpoint. It
	// is not persisted either.
	endpointEpoch int32
}

// New returns a group without members.
func New(id string) *Group {
	return &Group{
		id: id, epoch: group.InitialEpoch, targetEpoch: group.InitialEpoch,
		members: make(map[string]*member),
		target:  make(map[string]map[task]bool),
	}
}

// clone returns an independent copy.
func (g *Group) clone() *Group {
	c := *g
	c.members, c.target = maps.Clone(g.members), maps.Clone(g.target)
	return &c
}

// state follows from topology, members and epochs.
func (g *Group) state() group.State {
	switch {
	case len(g.members) == 0:
		return group.Empty
	case g.topology == nil || g.topology.Epoch != g.validated:
		return group.NotReady
	case g.epoch > g.targetEpoch:
		return group.Assigning
	}
	for _, m := range g.members {
		if !m.ReconciledTo(g.targetEpoch) {
			return group.Reconciling
		}
	}
	return group.Stable
}

// sorted returns the members in the order of their IDs.
func (g *Group) sorted() []*member {
	return slices.SortedFunc(maps.Values(g.members), func(a, b *member) int { return cmp.Compare(a.id, b.id) })
}

// member returns a member by ID, or UNKNOWN_MEMBER_ID.
func (g *Group) member(id string) (*member, error) {
	if m := g.members[id]; m != nil {
		return m, nil
	}
	return nil, group.Refuse(kafka.ErrUnknownMemberID, "Member %s is not a member of group %s.", id, g.id)
}

// taken reports whether a member must wait for a task. An active task must be
// released by its current owner. Any task must be released by the member's own
// process, in every role.
func (g *Group) taken(t task, m *member) bool {
	for _, other := range g.members {
		same := other.processID == m.processID
		if (same || !t.standby) && other.Owns(t.as(false)) || same && other.Owns(t.as(true)) {
			return true
		}
	}
	return false
}

// Kind is Streams.
func (g *Group) Kind() group.Kind { return group.Streams }

// Listing returns the group's entry for ListGroups.
func (g *Group) Listing() group.Listing {
	return group.Listing{GroupID: g.id, ProtocolType: protocolType, State: g.state(), Kind: group.Streams}
}

// Subscribes reports whether members consume a topic.
func (g *Group) Subscribes(topic string) bool {
	return len(g.members) > 0 && g.topology != nil && slices.Contains(g.topology.SourceTopics(), topic)
}

// ExpiresFrom implements rule H11. Retention starts at each commit, unless
// members read the topic.
func (g *Group) ExpiresFrom(topic string, stored *offsets.Commit) (int64, bool) {
	return stored.At, !g.Subscribes(topic)
}

// ValidateOffsetDelete always succeeds, even if the group has members.
func (g *Group) ValidateOffsetDelete() error { return nil }

// ValidateCommit applies rules H4 and H5 to streams members.
func (g *Group) ValidateCommit(a shard.CommitAttempt) (shard.CommitCheck, error) {
	if a.Epoch < 0 && len(g.members) == 0 || a.Transactional && a.Anonymous() {
		return nil, nil
	}
	m, err := g.member(a.MemberID)
	switch {
	case err != nil:
		return nil, err
	case !a.Transactional && !a.KnowsEpochs:
		return nil, group.Refuse(kafka.ErrUnsupportedVersion, "OffsetCommit version 9 or above must be used by members using the streams group protocol")
	case a.Epoch == m.Epoch:
		return nil, nil
	case a.Epoch > m.Epoch:
		return nil, group.Refuse(kafka.ErrStaleMemberEpoch, "Received member epoch %d is newer than current member epoch %d.", a.Epoch, m.Epoch)
	}
	// An older epoch is valid for partitions of tasks that the member has owned
	// since then (KIP-1251).
	return func(p assignment.Partition) error {
		for t, since := range only(m.Assigned, false) {
			if t.partition == p.Number && since <= a.Epoch {
				return nil
			}
		}
		for t, since := range only(m.Revoking, false) {
			if t.partition == p.Number && since <= a.Epoch {
				return nil
			}
		}
		return group.Refuse(kafka.ErrStaleMemberEpoch, "Received member epoch %d is older than the assignment of partition %d.", a.Epoch, p.Number)
	}, nil
}

// ValidateFetch checks the member epoch if the client supplies a member ID.
func (g *Group) ValidateFetch(memberID *string, epoch int32) error {
	if memberID == nil && epoch < 0 {
		return nil
	}
	id := ""
	if memberID != nil {
		id = *memberID
	}
	m, err := g.member(id)
	if err == nil && epoch != m.Epoch {
		err = group.Refuse(kafka.ErrStaleMemberEpoch, "The received member epoch %d does not match the expected member epoch %d.", epoch, m.Epoch)
	}
	return err
}

// String returns the group on one line: G1 Stable epoch 3 [a@3 b@3].
func (g *Group) String() string {
	var members []string
	for _, m := range g.sorted() {
		members = append(members, fmt.Sprintf("%s@%d", m.id, m.Epoch))
	}
	return fmt.Sprintf("%s %s epoch %d [%s]", g.id, g.state(), g.epoch, strings.Join(members, " "))
}
