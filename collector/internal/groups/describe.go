package groups

import (
	"context"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/collector/internal/broker"
	"github.com/lso-exporter/lso-exporter/collector/internal/kafka"
	"github.com/lso-exporter/lso-exporter/lag"
)

// maxMembers limits the expected members in a response, to about 10 MB.
const maxMembers = 20_000

// describe reads the members of the session's groups. Each group type has its own
// API (KIP-1043). Share and streams groups are not part of the request budget.
func (s *session) describe(ctx context.Context) {
	ofType := func(types ...lag.GroupType) []string {
		return s.names(func(e *entry) bool { return slices.Contains(types, e.Type) })
	}
	classic := func(names []string) kmsg.Request { return &kmsg.DescribeGroupsRequest{Groups: names} }
	consumer := func(names []string) kmsg.Request { return &kmsg.ConsumerGroupDescribeRequest{Groups: names} }
	describeType(ctx, s, true, s.applyClassic, classic, ofType(lag.Classic, lag.UnknownGroup))
	describeType(ctx, s, true, s.applyConsumer, consumer, ofType(lag.ConsumerGroup))
	describeType(ctx, s, false, s.applyShare, func(names []string) kmsg.Request { return &kmsg.ShareGroupDescribeRequest{GroupIDs: names} }, ofType(lag.ShareGroup))
	describeType(ctx, s, false, s.applyStreams, func(names []string) kmsg.Request { return &kmsg.StreamsGroupDescribeRequest{Groups: names} }, ofType(lag.StreamsGroup))

	downgraded, upgraded := s.migrated(lag.ConsumerGroup, lag.Classic), s.migrated(lag.Classic, lag.ConsumerGroup)
	describeType(ctx, s, false, s.applyClassic, classic, downgraded)
	describeType(ctx, s, false, s.applyConsumer, consumer, upgraded)
}

// migrated retypes and returns the groups that were listed with members but not found
// under their type. Such a group has changed its protocol between the two requests.
func (s *session) migrated(from, to lag.GroupType) (names []string) {
	for name, e := range s.entries {
		if e.deleted && !e.assumed && e.Type == from && e.State != "Empty" {
			e.deleted, e.Type, names = false, to, append(names, name)
		}
	}
	slices.Sort(names)
	return names
}

func describeType[R kmsg.Response](ctx context.Context, s *session, budgeted bool, apply func(R, broker.Origin), request func([]string) kmsg.Request, names []string) {
	for i, part := range split(names, maxMembers, func(name string) int { return s.known[name].members }) {
		broker.Send(ctx, s.caller.Budgeted(budgeted && i == 0), s.broker, request(part), apply)
	}
}

func (e *entry) setDescription(state string, members int) {
	e.State, e.Members, e.MemberList = state, lag.KnownInt(members), make([]lag.Member, members)
}

func (s *session) applyClassic(resp *kmsg.DescribeGroupsResponse, _ broker.Origin) {
	for _, g := range resp.Groups {
		e := s.accept(g.Group, lag.APIDescribeGroups, g.ErrorCode)
		if e == nil {
			continue
		}
		e.setDescription(g.State, len(g.Members))
		for i, m := range g.Members {
			e.MemberList[i] = lag.Member{ID: m.MemberID, InstanceID: kafka.String(m.InstanceID), ClientID: m.ClientID, Host: m.ClientHost}
		}
		e.ProtocolType = g.ProtocolType
		assignClassic(&e.Group, &g, s.topo)
	}
}

// applyConsumer handles KIP-848 groups. The target assignment counts too, so that a
// partition in transit does not look abandoned.
func (s *session) applyConsumer(resp *kmsg.ConsumerGroupDescribeResponse, _ broker.Origin) {
	for _, g := range resp.Groups {
		e := s.accept(g.Group, lag.APIConsumerGroupDescribe, g.ErrorCode)
		if e == nil {
			continue
		}
		e.setDescription(g.State, len(g.Members))
		sum := newAssignments(s.topo)
		for i, m := range g.Members {
			e.MemberList[i] = lag.Member{ID: m.MemberID, InstanceID: kafka.String(m.InstanceID), ClientID: m.ClientID, Host: m.ClientHost}
			for _, t := range m.Assignment.TopicPartitions {
				sum.add(t.Topic, t.Partitions, i)
			}
			for _, t := range m.TargetAssignment.TopicPartitions {
				sum.add(t.Topic, t.Partitions, inTransit(i))
			}
		}
		sum.assign(&e.Group)
	}
}

// applyShare handles share groups. The first member of a partition counts as its owner.
func (s *session) applyShare(resp *kmsg.ShareGroupDescribeResponse, _ broker.Origin) {
	for _, g := range resp.Groups {
		e := s.accept(g.GroupID, lag.APIShareGroupDescribe, g.ErrorCode)
		if e == nil {
			continue
		}
		e.setDescription(g.GroupState, len(g.Members))
		sum := newAssignments(s.topo)
		for i, m := range g.Members {
			e.MemberList[i] = lag.Member{ID: m.MemberID, ClientID: m.ClientID, Host: m.ClientHost}
			for _, t := range m.Assignment.TopicPartitions {
				sum.add(t.Topic, t.Partitions, i)
			}
		}
		sum.assign(&e.Group)
	}
}

// applyStreams handles streams groups (KIP-1071).
func (s *session) applyStreams(resp *kmsg.StreamsGroupDescribeResponse, _ broker.Origin) {
	for _, g := range resp.Groups {
		e := s.accept(g.Group, lag.APIStreamsGroupDescribe, g.ErrorCode)
		if e == nil {
			continue
		}
		e.setDescription(g.State, len(g.Members))
		sum, sources := newAssignments(s.topo), sourceTopics(g.Topology)
		for i, m := range g.Members {
			e.MemberList[i] = lag.Member{ID: m.MemberID, InstanceID: kafka.String(m.InstanceID), ClientID: m.ClientID, Host: m.ClientHost}
			sum.addTasks(m.Assignment.ActiveTasks, sources, i)
			sum.addTasks(m.TargetAssignment.ActiveTasks, sources, inTransit(i))
		}
		sum.assign(&e.Group)
	}
}
