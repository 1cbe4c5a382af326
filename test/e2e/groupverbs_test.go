package e2e

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/collector"
	"github.com/lso-exporter/lso-exporter/config"
	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/metrics"
	"github.com/lso-exporter/lso-exporter/simbroker/scenario"
	"github.com/lso-exporter/lso-exporter/test/oracle"
)

// member is a scenario's member of a group.
type member struct {
	id         string
	generation int32 // of a classic group, or the member epoch
	modern     func(epoch int32) kmsg.Request
}

// groupVerbs are the commands for groups and their classification.
func (s *stage) groupVerbs() []scenario.Verb {
	verb := func(name string, least, most int, do func(context.Context, *scenario.Play, []string) (string, error)) scenario.Verb {
		return scenario.Verb{Name: name, Usage: name, Parse: func(given []string) (scenario.Action, error) {
			if len(given) < least || len(given) > most {
				return nil, fmt.Errorf("%d words where %d to %d are wanted", len(given), least, most)
			}
			return func(ctx context.Context, p *scenario.Play) (string, error) { return do(ctx, p, given) }, nil
		}}
	}
	return []scenario.Verb{
		verb("exporter", 1, 8, s.newExporter),
		verb("objective", 2, 2, s.setObjective),
		verb("commit", 3, 3, s.commitAsMember),
		verb("joinConsumer", 2, 2, s.joinConsumer),
		verb("joinConnect", 1, 1, s.joinConnect),
		verb("joinShare", 2, 2, s.joinShare),
		verb("acquire", 2, 2, s.acquire),
		verb("acknowledge", 3, 3, s.acknowledge),
		verb("joinStreams", 2, 2, s.joinStreams),
	}
}

// newExporter restarts the exporter with the given options.
func (s *stage) newExporter(_ context.Context, p *scenario.Play, words []string) (string, error) {
	for _, word := range words {
		name, value, _ := strings.Cut(word, "=")
		switch name {
		case "without":
			switch value {
			case "readable-lag":
				s.options.NoReadableLag = true
			case "time-index":
				s.options.NoTimeIndex = true
			case "pending-commits":
				s.options.NoPendingCommits = true
			default:
				return "", fmt.Errorf("no option %s", word)
			}
			continue
		case "read-uncommitted":
			group := p.Name(value)
			s.options.ReadUncommitted = func(name string) bool { return name == group }
			continue
		case "collect":
			s.options.ReplicaOffsets, s.options.LogDirs = value == "replica-offsets", value == "log-dirs"
			continue
		case "throttled":
			throttle, err := time.ParseDuration(value)
			if err != nil {
				return "", err
			}
			s.exporter.client.(*inProcess).throttle = throttle
			return "", nil
		case "compatibility":
			if value != "kafka-exporter" {
				return "", fmt.Errorf("no metrics as of %s", value)
			}
			s.pages.KafkaExporter = true
			continue
		case "member-lag":
			s.pages.MemberLag = true
			continue
		case "assigned":
			s.options.Assigned, s.pages.Scoped = func(lag.Member) bool { return true }, true
			continue
		case "declared":
			application, team, _ := strings.Cut(value, "/")
			s.options.Policy.Applications = []lag.Application{{Name: application, Team: team, HasGroups: true}}
			s.options.Policy.ApplicationOfGroup = func(string) string { return application }
			continue
		case "granularity":
			s.pages.Granularity = metrics.Granularity(value)
			continue
		case "applications":
			if value != "default" {
				return "", fmt.Errorf("no patterns of applications called %s", value)
			}
			applications, err := defaultApplications()
			if err != nil {
				return "", err
			}
			s.options.Application = applications.Of
			continue
		}
		d, err := time.ParseDuration(value)
		if err != nil {
			return "", err
		}
		switch name {
		case "period":
			s.options.Period = d
			s.options.BrokerTimeout = d / 2
		case "still-after":
			s.options.StillAfter = d
		case "look-up-after":
			s.options.LookUpAfter = d
		case "txnlog":
			s.options.TransactionLog = d > 0
			s.options.Application = func(id string) string { return id }
		case "census":
			s.options.CensusPeriod = d
			s.options.Application = func(id string) string { return id }
		default:
			return "", fmt.Errorf("no option %s", word)
		}
	}
	s.page = page{}
	if s.restart != nil { // else watch starts it
		s.exporter = s.restart()
		s.exporter.judged = !s.pages.Scoped && s.pages.Granularity == "" && !s.options.ReplicaOffsets && !s.options.LogDirs // the oracle expects the whole cluster and has no model of storage
	}
	return "", nil
}

// setObjective reloads the exporter with one objective for all groups.
func (s *stage) setObjective(_ context.Context, _ *scenario.Play, limits []string) (string, error) {
	loaded, err := config.Load(config.Sources{Environment: []string{"LSO_EXPORTER_ALERTS_GROUP_LAG=.* " + strings.Join(limits, " ")}, Offline: true})
	if err != nil {
		return "", err
	}
	c, err := loaded.ValidatedOffline()
	if err != nil {
		return "", err
	}
	s.exporter.configure(c)
	s.exporter.objective = oracle.Objective{Offsets: c.Alerts.GroupLag.Entries()[0].Offsets, Age: c.Alerts.GroupLag.Entries()[0].Age}
	return "", nil
}

// defaultApplications returns the default application patterns.
func defaultApplications() (*config.NamingPatterns, error) {
	loaded, err := config.Load(config.Sources{Environment: []string{"LSO_EXPORTER_KAFKA_BROKERS=127.0.0.1:9092"}})
	if err != nil {
		return nil, err
	}
	c, err := loaded.Validated()
	return c.Transactions.Applications, err
}

// commitAsMember commits for the member that joined the group.
func (s *stage) commitAsMember(ctx context.Context, p *scenario.Play, words []string) (string, error) {
	group := p.Name(words[0])
	broker, err := s.coordinator(ctx, group)
	if err != nil {
		return "", err
	}
	topic, partition, err := p.Partition(ctx, words[1])
	if err != nil {
		return "", err
	}
	m := s.members[group]
	req := kmsg.NewPtrOffsetCommitRequest()
	req.Version, req.Group, req.MemberID, req.Generation = 8, group, m.id, m.generation
	if m.modern != nil {
		req.Version = 9
	}
	t := kmsg.NewOffsetCommitRequestTopic()
	t.Topic = topic
	part := kmsg.NewOffsetCommitRequestTopicPartition()
	part.Partition = partition
	if _, err := fmt.Sscan(words[2], &part.Offset); err != nil {
		return "", err
	}
	t.Partitions = append(t.Partitions, part)
	req.Topics = append(req.Topics, t)
	resp, err := send[*kmsg.OffsetCommitResponse](ctx, s, broker, req)
	if err != nil {
		return "", err
	}
	return outcome(resp.Topics[0].Partitions[0].ErrorCode), nil
}

// joinConsumer adds a member to a consumer group (KIP-848) and waits for its
// assignment.
func (s *stage) joinConsumer(ctx context.Context, p *scenario.Play, words []string) (string, error) {
	group := p.Name(words[0])
	broker, err := s.coordinator(ctx, group)
	if err != nil {
		return "", err
	}
	beat := func(epoch int32) kmsg.Request {
		req := kmsg.NewPtrConsumerGroupHeartbeatRequest()
		req.Version, req.Group, req.MemberID, req.MemberEpoch = 1, group, memberID, epoch
		return req
	}
	first := beat(0).(*kmsg.ConsumerGroupHeartbeatRequest)
	first.RebalanceTimeoutMillis, first.SubscribedTopicNames = 30_000, []string{p.Name(words[1])}
	first.Topics = []kmsg.ConsumerGroupHeartbeatRequestTopic{}
	var req kmsg.Request = first
	for range 1000 {
		resp, err := send[*kmsg.ConsumerGroupHeartbeatResponse](ctx, s, broker, req)
		if err != nil {
			return "", err
		}
		if resp.ErrorCode != 0 {
			return outcome(resp.ErrorCode), nil
		}
		s.members[group] = member{id: memberID, generation: resp.MemberEpoch, modern: beat}
		if a := resp.Assignment; a != nil && len(a.Topics) > 0 {
			// The member must acknowledge its assignment as owned.
			owned := beat(resp.MemberEpoch).(*kmsg.ConsumerGroupHeartbeatRequest)
			for _, t := range a.Topics {
				topic := kmsg.NewConsumerGroupHeartbeatRequestTopic()
				topic.TopicID, topic.Partitions = t.TopicID, t.Partitions
				owned.Topics = append(owned.Topics, topic)
			}
			if resp, err = send[*kmsg.ConsumerGroupHeartbeatResponse](ctx, s, broker, owned); err != nil {
				return "", err
			}
			s.members[group] = member{id: memberID, generation: resp.MemberEpoch, modern: beat}
			return outcome(resp.ErrorCode), nil
		}
		if err := s.cluster.Wait(ctx, 20*time.Millisecond); err != nil {
			return "", err
		}
		req = beat(resp.MemberEpoch)
	}
	return "", fmt.Errorf("%w: no assignment", scenario.ErrNoAnswer)
}

// joinConnect adds a worker to a Connect group, whose assignment does not use
// the consumer protocol.
func (s *stage) joinConnect(ctx context.Context, p *scenario.Play, words []string) (string, error) {
	return s.joinClassic(ctx, p.Name(words[0]), "connect", "sessioned", []byte{0, 2, 0, 0}, []byte{0, 2, 0, 0, 0, 6, 'l', 'e', 'a', 'd', 'e', 'r'})
}

// joinClassic adds the only member to a classic group and gives it an
// assignment.
func (s *stage) joinClassic(ctx context.Context, group, protocolType, protocol string, metadata, assignment []byte) (string, error) {
	broker, err := s.coordinator(ctx, group)
	if err != nil {
		return "", err
	}
	offer := kmsg.NewJoinGroupRequestProtocol()
	offer.Name, offer.Metadata = protocol, metadata
	join := kmsg.NewPtrJoinGroupRequest()
	join.Version, join.Group, join.ProtocolType = 5, group, protocolType
	join.SessionTimeoutMillis, join.RebalanceTimeoutMillis = 30_000, 30_000
	join.Protocols = append(join.Protocols, offer)
	var joined *kmsg.JoinGroupResponse
	for {
		if joined, err = send[*kmsg.JoinGroupResponse](ctx, s, broker, join); err != nil {
			return "", err
		}
		if joined.ErrorCode != kerr.MemberIDRequired.Code {
			break
		}
		join.MemberID = joined.MemberID
	}
	if joined.ErrorCode != 0 {
		return outcome(joined.ErrorCode), nil
	}
	sync := kmsg.NewPtrSyncGroupRequest()
	sync.Version, sync.Group, sync.Generation, sync.MemberID = 3, group, joined.Generation, joined.MemberID
	own := kmsg.NewSyncGroupRequestGroupAssignment()
	own.MemberID, own.MemberAssignment = joined.MemberID, assignment
	sync.GroupAssignment = append(sync.GroupAssignment, own)
	synced, err := send[*kmsg.SyncGroupResponse](ctx, s, broker, sync)
	if err != nil {
		return "", err
	}
	s.members[group] = member{id: joined.MemberID, generation: joined.Generation}
	return outcome(synced.ErrorCode), nil
}

// defaultOptions are the exporter's options until a scenario changes them.
func defaultOptions() collector.Options { return collector.Options{LookUpAfter: lookUpAfter} }

// errorOf returns the error code of a heartbeat response.
func errorOf(resp kmsg.Response) int16 {
	switch r := resp.(type) {
	case *kmsg.ConsumerGroupHeartbeatResponse:
		return r.ErrorCode
	case *kmsg.ShareGroupHeartbeatResponse:
		return r.ErrorCode
	case *kmsg.StreamsGroupHeartbeatResponse:
		return r.ErrorCode
	}
	panic(fmt.Sprintf("%T is no answer to a heartbeat", resp))
}

// shareSession is a share session of a group's member with one leader.
type shareSession struct {
	broker int32
	epoch  int32
}

// memberID is the ID of members that choose their own.
const memberID = "AAAAAAAAAAAAAAAAAAAAAQ"

// joinShare adds a member to a share group (KIP-932) and waits for its
// assignment.
func (s *stage) joinShare(ctx context.Context, p *scenario.Play, words []string) (string, error) {
	group := p.Name(words[0])
	broker, err := s.coordinator(ctx, group)
	if err != nil {
		return "", err
	}
	beat := func(epoch int32) kmsg.Request {
		req := kmsg.NewPtrShareGroupHeartbeatRequest()
		req.Version, req.GroupID, req.MemberID, req.MemberEpoch = 1, group, memberID, epoch
		return req
	}
	first := beat(0).(*kmsg.ShareGroupHeartbeatRequest)
	first.SubscribedTopicNames = []string{p.Name(words[1])}
	var req kmsg.Request = first
	for range 1000 {
		resp, err := send[*kmsg.ShareGroupHeartbeatResponse](ctx, s, broker, req)
		if err != nil {
			return "", err
		}
		if resp.ErrorCode != 0 {
			return outcome(resp.ErrorCode), nil
		}
		s.members[group] = member{id: memberID, generation: resp.MemberEpoch, modern: beat}
		if a := resp.Assignment; a != nil && len(a.TopicPartitions) > 0 {
			return "ok", nil
		}
		if err := s.cluster.Wait(ctx, 20*time.Millisecond); err != nil {
			return "", err
		}
		req = beat(resp.MemberEpoch)
	}
	return "", fmt.Errorf("%w: no assignment", scenario.ErrNoAnswer)
}

// acquire fetches for the member of a share group, and prints the offsets that
// it acquired.
func (s *stage) acquire(ctx context.Context, p *scenario.Play, words []string) (string, error) {
	group := p.Name(words[0])
	topic, partition, err := p.Partition(ctx, words[1])
	if err != nil {
		return "", err
	}
	session := s.sessions[group]
	if session == nil {
		id, leader, err := s.locate(ctx, topic, partition)
		if err != nil {
			return "", err
		}
		session = &shareSession{broker: leader}
		s.sessions[group], s.topicIDs[topic] = session, id
	}
	req := kmsg.NewPtrShareFetchRequest()
	req.Version, req.GroupID, req.MemberID, req.ShareSessionEpoch = 1, &group, new(memberID), session.epoch
	req.MaxWaitMillis, req.MinBytes, req.MaxBytes, req.MaxRecords, req.BatchSize = 200, 1, 1<<20, 100, 100
	t := kmsg.NewShareFetchRequestTopic()
	t.TopicID = s.topicIDs[topic]
	part := kmsg.NewShareFetchRequestTopicPartition()
	part.Partition = partition
	t.Partitions = append(t.Partitions, part)
	req.Topics = append(req.Topics, t)
	resp, err := send[*kmsg.ShareFetchResponse](ctx, s, session.broker, req)
	if err != nil {
		return "", err
	}
	if resp.ErrorCode != 0 {
		return outcome(resp.ErrorCode), nil
	}
	session.epoch++
	var out []string
	for _, t := range resp.Topics {
		for _, p := range t.Partitions {
			if p.ErrorCode != 0 {
				return outcome(p.ErrorCode), nil
			}
			for _, a := range p.AcquiredRecords {
				out = append(out, fmt.Sprintf("%d-%d", a.FirstOffset, a.LastOffset))
			}
		}
	}
	if len(out) == 0 {
		return "none", nil
	}
	return strings.Join(out, " "), nil
}

// acknowledge accepts what the member of a share group has acquired.
func (s *stage) acknowledge(ctx context.Context, p *scenario.Play, words []string) (string, error) {
	group := p.Name(words[0])
	topic, partition, err := p.Partition(ctx, words[1])
	if err != nil {
		return "", err
	}
	session := s.sessions[group]
	batch := kmsg.NewShareAcknowledgeRequestTopicPartitionAcknowledgementBatch()
	if _, err := fmt.Sscanf(words[2], "%d-%d", &batch.FirstOffset, &batch.LastOffset); err != nil {
		return "", err
	}
	batch.AcknowledgeTypes = []int8{1} // accept
	req := kmsg.NewPtrShareAcknowledgeRequest()
	req.Version, req.GroupID, req.MemberID, req.ShareSessionEpoch = 1, &group, new(memberID), session.epoch
	t := kmsg.NewShareAcknowledgeRequestTopic()
	t.TopicID = s.topicIDs[topic]
	part := kmsg.NewShareAcknowledgeRequestTopicPartition()
	part.Partition = partition
	part.AcknowledgementBatches = append(part.AcknowledgementBatches, batch)
	t.Partitions = append(t.Partitions, part)
	req.Topics = append(req.Topics, t)
	resp, err := send[*kmsg.ShareAcknowledgeResponse](ctx, s, session.broker, req)
	if err != nil {
		return "", err
	}
	if resp.ErrorCode != 0 {
		return outcome(resp.ErrorCode), nil
	}
	session.epoch++
	return outcome(resp.Topics[0].Partitions[0].ErrorCode), nil
}

// locate returns a topic's id and the leader of a partition.
func (s *stage) locate(ctx context.Context, topic string, partition int32) (id [16]byte, leader int32, err error) {
	req := kmsg.NewPtrMetadataRequest()
	req.Version = 12
	t := kmsg.NewMetadataRequestTopic()
	t.Topic = &topic
	req.Topics = append(req.Topics, t)
	resp, err := send[*kmsg.MetadataResponse](ctx, s, s.cluster.Brokers()[0], req)
	if err != nil {
		return id, 0, err
	}
	for _, p := range resp.Topics[0].Partitions {
		if p.Partition == partition {
			return resp.Topics[0].TopicID, p.Leader, nil
		}
	}
	return id, 0, fmt.Errorf("no partition %s-%d", topic, partition)
}

// joinStreams adds a member to a streams group (KIP-1071) whose single
// subtopology reads a topic, and waits for its tasks.
func (s *stage) joinStreams(ctx context.Context, p *scenario.Play, words []string) (string, error) {
	group := p.Name(words[0])
	broker, err := s.coordinator(ctx, group)
	if err != nil {
		return "", err
	}
	beat := func(epoch int32) kmsg.Request {
		req := kmsg.NewPtrStreamsGroupHeartbeatRequest()
		req.Version, req.Group, req.MemberID, req.MemberEpoch = 0, group, memberID, epoch
		return req
	}
	first := beat(0).(*kmsg.StreamsGroupHeartbeatRequest)
	first.RebalanceTimeoutMillis, first.ProcessID = 30_000, new("p")
	first.ActiveTasks, first.StandbyTasks, first.WarmupTasks = []kmsg.TaskIDs{}, []kmsg.TaskIDs{}, []kmsg.TaskIDs{}
	first.ClientTags = []kmsg.StreamsGroupHeartbeatRequestClientTag{}
	sub := kmsg.NewStreamsGroupHeartbeatRequestTopologySubtopology()
	sub.SubtopologyID, sub.SourceTopics = "0", []string{p.Name(words[1])}
	topology := kmsg.NewStreamsGroupHeartbeatRequestTopology()
	topology.Subtopologies = append(topology.Subtopologies, sub)
	first.Topology = &topology
	var req kmsg.Request = first
	for range 1000 {
		resp, err := send[*kmsg.StreamsGroupHeartbeatResponse](ctx, s, broker, req)
		if err != nil {
			return "", err
		}
		if resp.ErrorCode != 0 {
			return outcome(resp.ErrorCode), nil
		}
		s.members[group] = member{id: memberID, generation: resp.MemberEpoch, modern: beat}
		if len(resp.ActiveTasks) > 0 {
			owned := beat(resp.MemberEpoch).(*kmsg.StreamsGroupHeartbeatRequest)
			owned.ActiveTasks, owned.StandbyTasks, owned.WarmupTasks = resp.ActiveTasks, []kmsg.TaskIDs{}, []kmsg.TaskIDs{}
			if resp, err = send[*kmsg.StreamsGroupHeartbeatResponse](ctx, s, broker, owned); err != nil {
				return "", err
			}
			s.members[group] = member{id: memberID, generation: resp.MemberEpoch, modern: beat}
			return outcome(resp.ErrorCode), nil
		}
		if err := s.cluster.Wait(ctx, 20*time.Millisecond); err != nil {
			return "", err
		}
		req = beat(resp.MemberEpoch)
	}
	return "", fmt.Errorf("%w: no tasks", scenario.ErrNoAnswer)
}
