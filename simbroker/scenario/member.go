package scenario

import (
	"cmp"
	"context"
	"encoding/binary"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"
)

func memberVerbs() []Verb {
	return []Verb{
		{
			Name:  "JoinGroup",
			Usage: "JoinGroup[/vN] GROUP MEMBER [type=TYPE] [TOPIC…]",
			Doc: "Joins a classic group with the protocol range. The protocol type is consumer by default. After MEMBER_ID_REQUIRED, repeat the step. " +
				"Prints the generation, protocol and leader, or the error.",
			Parse: parseJoinGroup,
		},
		{
			Name:  "SyncGroup",
			Usage: "SyncGroup GROUP MEMBER [PARTITION…]",
			Doc:   "Prints the member's assignment. The group's leader first assigns itself the named partitions.",
			Parse: parseSyncGroup,
		},
		{
			Name:  "Heartbeat",
			Usage: "Heartbeat GROUP MEMBER",
			Doc:   "Sends a heartbeat to a classic group.",
			Parse: parseMemberVerb(heartbeat),
		},
		{
			Name:  "LeaveGroup",
			Usage: "LeaveGroup GROUP MEMBER",
			Doc:   "Removes a member from a classic group.",
			Parse: parseMemberVerb(leaveGroup),
		},
	}
}

var memberSymbol = regexp.MustCompile(`^M\d+$`)

// memberOf names a member of a group: M1 of G1.
type memberOf struct{ group, member string }

func parseMember(words []string) (memberOf, error) {
	if len(words) < 2 {
		return memberOf{}, fmt.Errorf("expected a group and a member")
	}
	group, err := parseGroup(words[0])
	if err != nil {
		return memberOf{}, err
	}
	if !memberSymbol.MatchString(words[1]) {
		return memberOf{}, fmt.Errorf("invalid member %s", words[1])
	}
	return memberOf{group, words[1]}, nil
}

// memberName returns the ID of a member that generates its own.
func memberName(symbol string) string { return strings.ToLower(symbol) }

// memberSymbolOf returns the symbol for a member ID, or the ID itself if the
// scenario has no symbol for it.
func (p *Play) memberSymbolOf(id string) string {
	for _, symbol := range slices.Sorted(maps.Keys(p.members)) {
		if p.members[symbol].id == id {
			return symbol
		}
	}
	if symbol := strings.ToUpper(id); memberSymbol.MatchString(symbol) {
		return symbol
	}
	return id
}

const (
	consumerType = "consumer" // the protocol type of consumers
	onlyProtocol = "range"    // the protocol that members of classic groups know
)

func parseJoinGroup(words []string) (Action, error) {
	args, err := parseArguments(words, atLeast(0), "type", versionOption)
	if err != nil {
		return nil, err
	}
	m, err := parseMember(args.position)
	if err != nil {
		return nil, err
	}
	topics, err := parseTopics(args.position[2:])
	if err != nil {
		return nil, err
	}
	version, err := versionOf(args)
	if err != nil {
		return nil, err
	}
	kind := cmp.Or(args.named["type"], consumerType)
	return func(ctx context.Context, p *Play) (string, error) {
		req := kmsg.NewPtrJoinGroupRequest()
		req.Version, req.ProtocolType, req.MemberID = p.version(req.Key(), version), kind, p.members[m.member].id
		req.SessionTimeoutMillis, req.RebalanceTimeoutMillis = 30000, 30000
		protocol := kmsg.NewJoinGroupRequestProtocol()
		protocol.Name, protocol.Metadata = onlyProtocol, []byte(kind)
		if kind == consumerType {
			protocol.Metadata = p.subscription(topics)
		}
		req.Protocols = append(req.Protocols, protocol)
		resp, refusal, err := p.sendToGroup(ctx, m.group, req, &req.Group)
		if err != nil || refusal != "" {
			return refusal, err
		}
		got := resp.(*kmsg.JoinGroupResponse)
		p.members[m.member] = classicMember{got.MemberID, got.Generation, kind}
		if got.ErrorCode != 0 {
			return renderError(got.ErrorCode), nil
		}
		return fmt.Sprintf("generation %d protocol %s leader %s", got.Generation, *got.Protocol, p.memberSymbolOf(got.LeaderID)), nil
	}, nil
}

func parseTopics(words []string) ([]string, error) {
	for _, word := range words {
		if !topicSymbol.MatchString(word) {
			return nil, fmt.Errorf("invalid topic %s", word)
		}
	}
	return words, nil
}

func (p *Play) topicNames(symbols []string) []string {
	var names []string
	for _, symbol := range symbols {
		names = append(names, p.topicName(symbol))
	}
	return names
}

// subscription returns a consumer's metadata in version 0 of its protocol.
func (p *Play) subscription(topics []string) []byte {
	data := binary.BigEndian.AppendUint32([]byte{0, 0}, uint32(len(topics)))
	for _, name := range p.topicNames(topics) {
		data = append(binary.BigEndian.AppendUint16(data, uint16(len(name))), name...)
	}
	return binary.BigEndian.AppendUint32(data, 0xffffffff) // no user data
}

// assignmentOf returns a consumer's assignment in version 0 of its protocol.
func assignmentOf(partitions []topicPartition) []byte {
	data := binary.BigEndian.AppendUint32([]byte{0, 0}, uint32(len(partitions)))
	for _, tp := range partitions {
		data = append(binary.BigEndian.AppendUint16(data, uint16(len(tp.topic))), tp.topic...)
		data = binary.BigEndian.AppendUint32(data, 1)
		data = binary.BigEndian.AppendUint32(data, uint32(tp.partition))
	}
	return binary.BigEndian.AppendUint32(data, 0xffffffff)
}

// renderAssignment prints the partitions in an assignment of the consumer
// protocol, and others by their size.
func (p *Play) renderAssignment(kind string, data []byte) string {
	if kind != consumerType {
		return fmt.Sprintf("%d bytes", len(data))
	}
	if len(data) == 0 {
		return "nothing"
	}
	var a kmsg.ConsumerMemberAssignment
	if err := a.ReadFrom(data); err != nil {
		return err.Error()
	}
	var rows []string
	for _, t := range a.Topics {
		rows = append(rows, p.partitionSymbols(t.Topic, t.Partitions)...)
	}
	return partitionsOf(rows)
}

// partitionsOf prints partitions in order, or nothing.
func partitionsOf(rows []string) string {
	if len(rows) == 0 {
		return "nothing"
	}
	slices.Sort(rows)
	return strings.Join(rows, " ")
}

func parseSyncGroup(words []string) (Action, error) {
	m, err := parseMember(words)
	if err != nil {
		return nil, err
	}
	refs, err := parsePartitions(words[2:])
	if err != nil {
		return nil, err
	}
	return func(ctx context.Context, p *Play) (string, error) {
		member := p.members[m.member]
		req := kmsg.NewPtrSyncGroupRequest()
		req.Version, req.MemberID, req.Generation = p.version(req.Key(), -1), member.id, member.generation
		req.ProtocolType, req.Protocol = &member.kind, new(onlyProtocol)
		var given []topicPartition
		for _, ref := range refs {
			log, err := p.locate(ctx, ref)
			if err != nil {
				return "", err
			}
			given = append(given, log.topicPartition)
		}
		if len(given) > 0 {
			a := kmsg.NewSyncGroupRequestGroupAssignment()
			a.MemberID, a.MemberAssignment = member.id, assignmentOf(given)
			req.GroupAssignment = append(req.GroupAssignment, a)
		}
		resp, refusal, err := p.sendToGroup(ctx, m.group, req, &req.Group)
		if err != nil || refusal != "" {
			return refusal, err
		}
		got := resp.(*kmsg.SyncGroupResponse)
		if got.ErrorCode != 0 {
			return renderError(got.ErrorCode), nil
		}
		return p.renderAssignment(member.kind, got.MemberAssignment), nil
	}, nil
}

// parseMemberVerb returns a parser for a verb that takes only a group and a
// member.
func parseMemberVerb(do func(ctx context.Context, p *Play, m memberOf, member classicMember) (string, error)) func([]string) (Action, error) {
	return func(words []string) (Action, error) {
		m, err := parseMember(words)
		if err != nil || len(words) > 2 {
			return nil, fmt.Errorf("expected a group and a member")
		}
		return func(ctx context.Context, p *Play) (string, error) { return do(ctx, p, m, p.members[m.member]) }, nil
	}
}

func heartbeat(ctx context.Context, p *Play, m memberOf, member classicMember) (string, error) {
	req := kmsg.NewPtrHeartbeatRequest()
	req.Version, req.MemberID, req.Generation = p.version(req.Key(), -1), member.id, member.generation
	resp, refusal, err := p.sendToGroup(ctx, m.group, req, &req.Group)
	if err != nil || refusal != "" {
		return refusal, err
	}
	return renderError(resp.(*kmsg.HeartbeatResponse).ErrorCode), nil
}

func leaveGroup(ctx context.Context, p *Play, m memberOf, member classicMember) (string, error) {
	req := kmsg.NewPtrLeaveGroupRequest()
	req.Version = p.version(req.Key(), -1)
	leaving := kmsg.NewLeaveGroupRequestMember()
	leaving.MemberID = member.id
	req.Members = append(req.Members, leaving)
	resp, refusal, err := p.sendToGroup(ctx, m.group, req, &req.Group)
	if err != nil || refusal != "" {
		return refusal, err
	}
	got := resp.(*kmsg.LeaveGroupResponse)
	if got.ErrorCode != 0 || len(got.Members) == 0 {
		return renderError(got.ErrorCode), nil
	}
	return renderError(got.Members[0].ErrorCode), nil
}
