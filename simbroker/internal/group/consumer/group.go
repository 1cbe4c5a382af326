// Package consumer implements the consumer group protocol (KIP-848, rule H3). A group
// changes only through its records. A heartbeat drafts the new group state, writes the
// necessary records, and responds once they are replicated. The epochs determine the
// group's state:
//
//	group epoch ─(target assignment)─► target epoch ─(revocation)─► member epoch
//
//	Empty        no members
//	Assigning    the group epoch is ahead of the target epoch
//	Reconciling  members are behind the target or wait for partitions
//	Stable       all members have reached the target
//
// A group can contain classic protocol members. A non-empty group can switch protocols
// if group.consumer.migration.policy allows it.
package consumer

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

// Group is a consumer protocol group (KIP-848, rule H3). It changes only
// through its records, so a loaded group matches its writer's state. Members
// are immutable.
type Group struct {
	id           string
	epoch        int32 // group epoch; bumped when subscriptions or topics change
	metadataHash uint64
	// targetEpoch is the group epoch for which target was computed; -1 once its
	// record was deleted.
	targetEpoch int32
	targetAt    int64 // when, in milliseconds; 0 before the first
	members     map[string]*member
	target      map[string]assignment.Set // by member ID
	regexes     map[string]resolvedRegex
}

// New returns a group without members.
func New(id string) *Group {
	return &Group{
		id: id, epoch: group.InitialEpoch, targetEpoch: group.InitialEpoch,
		members: make(map[string]*member),
		target:  make(map[string]assignment.Set),
		regexes: make(map[string]resolvedRegex),
	}
}

// clone returns an independent copy.
func (g *Group) clone() *Group {
	c := *g
	c.members, c.target, c.regexes = maps.Clone(g.members), maps.Clone(g.target), maps.Clone(g.regexes)
	return &c
}

// state follows from members and epochs.
func (g *Group) state() group.State {
	switch {
	case len(g.members) == 0:
		return group.Empty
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

// static returns the static member of an instance ID, nil if there is none.
func (g *Group) static(instanceID string) *member {
	for _, m := range g.members {
		if m.instanceID != nil && *m.instanceID == instanceID {
			return m
		}
	}
	return nil
}

// subscribedTo returns a member's topics, from its topic list and its resolved
// regular expression.
func (g *Group) subscribedTo(m *member) []string {
	if m.regex == "" || len(g.regexes[m.regex].topics) == 0 {
		return m.topics
	}
	names := slices.Concat(m.topics, g.regexes[m.regex].topics)
	slices.Sort(names)
	return slices.Compact(names)
}

// allTopics returns all subscribed topics, sorted.
func (g *Group) allTopics() []string {
	all := make(map[string]bool)
	for _, m := range g.members {
		for _, name := range m.topics {
			all[name] = true
		}
	}
	for _, r := range g.regexes {
		for _, name := range r.topics {
			all[name] = true
		}
	}
	return slices.Sorted(maps.Keys(all))
}

// regexSubscribers returns how many members subscribe by each regular
// expression.
func (g *Group) regexSubscribers() map[string]int {
	counts := make(map[string]int)
	for _, m := range g.members {
		if m.regex != "" {
			counts[m.regex]++
		}
	}
	return counts
}

// preferredAssignor returns the server-side assignor that most members request,
// breaking ties by name. It returns fallback if no member requests one.
func (g *Group) preferredAssignor(fallback string) string {
	counts := make(map[string]int)
	for _, m := range g.members {
		if m.assignor != nil {
			counts[*m.assignor]++
		}
	}
	chosen := fallback
	for i, name := range slices.Sorted(maps.Keys(counts)) {
		if i == 0 || counts[name] > counts[chosen] {
			chosen = name
		}
	}
	return chosen
}

// ownedByOthers reports whether another member still owns a partition.
func (g *Group) ownedByOthers(p assignment.Partition, memberID string) bool {
	for id, m := range g.members {
		if id != memberID && m.Owns(p) {
			return true
		}
	}
	return false
}

// Kind is Consumer.
func (g *Group) Kind() group.Kind { return group.Consumer }

// Listing returns the group's entry for ListGroups.
func (g *Group) Listing() group.Listing {
	return group.Listing{GroupID: g.id, ProtocolType: group.ConsumerProtocol, State: g.state(), Kind: group.Consumer}
}

// Subscribes reports whether members consume a topic.
func (g *Group) Subscribes(topic string) bool { return slices.Contains(g.allTopics(), topic) }

// ExpiresFrom implements rule H11. Retention starts at each commit, unless
// members subscribe to the topic.
func (g *Group) ExpiresFrom(topic string, stored *offsets.Commit) (int64, bool) {
	return stored.At, !g.Subscribes(topic)
}

// ValidateOffsetDelete always succeeds, even if the group has members.
func (g *Group) ValidateOffsetDelete() error { return nil }

// ValidateCommit applies rules H4 and H5 to both consumer protocol and classic
// members.
func (g *Group) ValidateCommit(a shard.CommitAttempt) (shard.CommitCheck, error) {
	if a.Epoch < 0 && len(g.members) == 0 || a.Transactional && a.Anonymous() {
		return nil, nil
	}
	m, err := g.member(a.MemberID)
	if err != nil {
		return nil, err
	}
	if !a.Transactional && m.classic == nil && !a.KnowsEpochs {
		return nil, group.Refuse(kafka.ErrUnsupportedVersion, "OffsetCommit version 9 or above must be used by members using the consumer group protocol")
	}
	switch {
	case a.Epoch == m.Epoch:
		return nil, nil
	case a.Epoch > m.Epoch:
		return nil, m.stale("Received %s %d is newer than current member epoch %d.", m.epochName(), a.Epoch, m.Epoch)
	}
	// An older epoch is valid for partitions that the member has owned since then
	// (KIP-1251).
	return func(p assignment.Partition) error {
		since, ok := m.Assigned[p]
		if !ok {
			since, ok = m.Revoking[p]
		}
		switch {
		case !ok:
			return m.stale("Partition %d is not assigned or pending revocation for member.", p.Number)
		case a.Epoch < since:
			return m.stale("Received %s %d is older than assignment epoch %d for partition %d.", m.epochName(), a.Epoch, since, p.Number)
		}
		return nil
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
	if err != nil {
		return err
	}
	if epoch != m.Epoch {
		return m.stale("The received %s %d does not match the expected member epoch %d.", m.epochName(), epoch, m.Epoch)
	}
	return nil
}

// member returns a member by ID, or UNKNOWN_MEMBER_ID.
func (g *Group) member(id string) (*member, error) {
	if m := g.members[id]; m != nil {
		return m, nil
	}
	return nil, group.Refuse(kafka.ErrUnknownMemberID, "Member %s is not a member of group %s.", id, g.id)
}

// String returns the group on one line: G1 Stable epoch 3 [a@3 b@3].
func (g *Group) String() string {
	var members []string
	for _, m := range g.sorted() {
		members = append(members, fmt.Sprintf("%s@%d", m.id, m.Epoch))
	}
	return fmt.Sprintf("%s %s epoch %d [%s]", g.id, g.state(), g.epoch, strings.Join(members, " "))
}

// resolvedRegex holds the topics that matched a regular expression at one
// metadata version. It includes only topics that the first requesting member
// may describe.
type resolvedRegex struct {
	topics  []string // sorted
	version int64
	at      int64 // in milliseconds
}
