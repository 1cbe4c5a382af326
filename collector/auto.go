package collector

import (
	"regexp"
	"slices"
	"strings"

	"github.com/lso-exporter/lso-exporter/collector/internal/groups"
	"github.com/lso-exporter/lso-exporter/collector/internal/kafka"
	"github.com/lso-exporter/lso-exporter/collector/internal/metadata"
	"github.com/lso-exporter/lso-exporter/collector/internal/topology"
	"github.com/lso-exporter/lso-exporter/internal/input/podname"
	"github.com/lso-exporter/lso-exporter/lag"
)

// AutoScope selects what concerns one instance of an application, for a sidecar:
//
//   - in each group, the partitions of the instance's own members;
//   - all partitions of a named group in which no member is recognized, unless the
//     addresses show that its members are those of other instances;
//   - the named topics, except those that the members of its groups divide;
//   - the partitions that the named transactional IDs write to.
//
// Several instances may thus select the same partition.
type AutoScope struct {
	// AtAddress, Pod and ClientID recognize the instance's members: by their address, by the
	// pod's name in their instance ID or client ID, or by their client ID. Each may be empty.
	AtAddress func(lag.Member) bool
	Pod       string
	ClientID  *regexp.Regexp

	// NamedGroups and NamedTopics mean that Options.Groups and Options.Topics accept only
	// the application's groups and topics.
	NamedGroups, NamedTopics bool

	// TransactionalIDs matches the application's whole IDs; nil for none.
	TransactionalIDs *regexp.Regexp
}

// members returns the scope of the group reader.
//
// When a static member rejoins, Kafka keeps its previous address, which may by now be another
// pod's. That address therefore identifies no member. It only suggests the group.
func (a *AutoScope) members() *groups.Scope {
	atAddress := func(m lag.Member) bool { return a.AtAddress != nil && a.AtAddress(m) }
	return &groups.Scope{
		Named: a.NamedGroups, Patient: a.NamedGroups || a.NamedTopics || a.TransactionalIDs != nil,
		Rules: []groups.Rule{
			{By: "the pod's name", Accepts: func(_ string, m lag.Member) bool { return podname.In(m.InstanceID, a.Pod) }},
			{By: "its address", Reach: groups.AllDynamic, Accepts: func(_ string, m lag.Member) bool { return m.InstanceID == "" && atAddress(m) }},
			{By: "the pod's name", Accepts: func(group string, m lag.Member) bool {
				// Java's default client ID is consumer-GROUP-1, and a StatefulSet's pod may be GROUP-1.
				return podname.In(strings.TrimPrefix(m.ClientID, "consumer-"+group+"-"), a.Pod)
			}},
			{By: "its client ID", Accepts: func(_ string, m lag.Member) bool { return a.ClientID != nil && a.ClientID.MatchString(m.ClientID) }},
			{By: "a static member's address, which may be stale, so all members count", Reach: groups.OnlyGroup, Accepts: func(_ string, m lag.Member) bool { return atAddress(m) }},
		},
	}
}

// assignedMembers returns the group reader's scope for Options.Assigned.
func (o *Options) assignedMembers() *groups.Scope {
	return &groups.Scope{Rules: []groups.Rule{
		{By: "the pod's name", Accepts: func(_ string, m lag.Member) bool { return o.AssignedStatic != nil && o.AssignedStatic(m) }},
		{By: "its address or client ID", Accepts: func(_ string, m lag.Member) bool { return o.Assigned(m) }},
	}}
}

// namedTopics returns a watch for each named topic that no group divides among its members.
func (a *AutoScope) namedTopics(topo *topology.Topology, divided []string) (watches []lag.Watch) {
	for _, t := range topo.Topics {
		if !a.NamedTopics || isCoordinatorTopic(t) || slices.Contains(divided, t.Name) {
			continue
		}
		w := lag.Watch{Reason: lag.WatchTopic, Why: "the topic is named", Topic: t.Name}
		for i := t.First; i < t.End; i++ {
			w.Partitions = append(w.Partitions, topo.Partitions[i].Number)
		}
		watches = append(watches, w)
	}
	return watches
}

// isCoordinatorTopic reports whether a topic is Kafka's own. Filters name such a topic for
// the sake of pending offsets, not because the application writes to it.
func isCoordinatorTopic(t topology.Topic) bool {
	return t.Internal || t.Name == kafka.ConsumerOffsetsTopic || t.Name == kafka.TransactionStateTopic
}

// topicSearch finds the topics that a pattern names.
type topicSearch struct {
	metadata.Discovery
	found []string
}

// update records the topics of a round, and schedules the next listing.
func (s *topicSearch) update(topo *topology.Topology, round int) {
	var found []string
	for _, t := range topo.Topics {
		found = append(found, t.Name)
	}
	switch {
	case !slices.Equal(found, s.found):
		*s = topicSearch{found: found}
	case topo.Rejected > metadata.CheapListing:
		s.Postpone(round)
	}
}
