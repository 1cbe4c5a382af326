// Package share implements share group membership and assignment (KIP-932). A group is
// Empty or Stable and changes only through its records. Delivery state is kept
// elsewhere, behind group.ShareStates.
package share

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

// protocolType is the protocol type of share groups.
const protocolType = "share"

// Group is a share group (KIP-932). It changes only through its records.
// Members share partitions, so reassignment needs no revocation. ShareStates
// holds the delivery state; the group tracks which partitions are initialized
// there.
type Group struct {
	id           string
	epoch        int32
	metadataHash uint64
	targetEpoch  int32
	targetAt     int64 // in milliseconds; 0 before the first
	members      map[string]*member
	target       map[string]assignment.Set // by member ID
	initializing map[kafka.TopicID]sharedTopic
	initialized  map[kafka.TopicID]sharedTopic
}

// New returns a group without members.
func New(id string) *Group {
	return &Group{
		id:           id,
		epoch:        group.InitialEpoch,
		targetEpoch:  group.InitialEpoch,
		members:      make(map[string]*member),
		target:       make(map[string]assignment.Set),
		initializing: make(map[kafka.TopicID]sharedTopic),
		initialized:  make(map[kafka.TopicID]sharedTopic),
	}
}

// clone returns an independent copy.
func (g *Group) clone() *Group {
	c := *g
	c.members, c.target = maps.Clone(g.members), maps.Clone(g.target)
	c.initializing, c.initialized = maps.Clone(g.initializing), maps.Clone(g.initialized)
	return &c
}

// state returns Stable while the group has members.
func (g *Group) state() group.State {
	if len(g.members) == 0 {
		return group.Empty
	}
	return group.Stable
}

// sorted returns the members in the order of their IDs.
func (g *Group) sorted() []*member {
	return slices.SortedFunc(maps.Values(g.members), func(a, b *member) int { return cmp.Compare(a.id, b.id) })
}

// allTopics returns all subscribed topics, sorted.
func (g *Group) allTopics() []string {
	var all []string
	for _, m := range g.members {
		all = append(all, m.topics...)
	}
	return group.SortedNames(all)
}

// assignable returns the topics' partitions whose share state is initialized.
func (g *Group) assignable(names []string) map[kafka.TopicID]int32 {
	sizes := make(map[kafka.TopicID]int32)
	for id, t := range g.initialized {
		if slices.Contains(names, t.name) {
			sizes[id] = int32(len(t.partitions)) // they come in order
		}
	}
	return sizes
}

// member returns a member by ID, or UNKNOWN_MEMBER_ID.
func (g *Group) member(id string) (*member, error) {
	if m := g.members[id]; m != nil {
		return m, nil
	}
	return nil, group.Refuse(kafka.ErrUnknownMemberID, "Member %s is not a member of group %s.", id, g.id)
}

// Kind is Share.
func (g *Group) Kind() group.Kind { return group.Share }

// Listing returns the group's entry for ListGroups.
func (g *Group) Listing() group.Listing {
	return group.Listing{GroupID: g.id, ProtocolType: protocolType, State: g.state(), Kind: group.Share}
}

// Subscribes reports whether members consume a topic.
func (g *Group) Subscribes(topic string) bool { return slices.Contains(g.allTopics(), topic) }

// A share group has no committed offsets. Offset requests get the error for a
// group that is not a consumer group.

// ValidateCommit always fails.
func (g *Group) ValidateCommit(shard.CommitAttempt) (shard.CommitCheck, error) {
	return nil, group.NotA("consumer", g.id)
}

// ValidateFetch allows every client, but there are no offsets to read.
func (g *Group) ValidateFetch(*string, int32) error { return nil }

// ValidateOffsetDelete always fails.
func (g *Group) ValidateOffsetDelete() error { return group.NotA("consumer", g.id) }

// ExpiresFrom always returns false, because share groups have no committed
// offsets.
func (g *Group) ExpiresFrom(string, *offsets.Commit) (int64, bool) { return 0, false }

// String returns the group on one line: G1 Stable epoch 3 [a@3 b@3].
func (g *Group) String() string {
	var members []string
	for _, m := range g.sorted() {
		members = append(members, fmt.Sprintf("%s@%d", m.id, m.epoch))
	}
	return fmt.Sprintf("%s %s epoch %d [%s]", g.id, g.state(), g.epoch, strings.Join(members, " "))
}
