package wire

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/simbroker/internal/acl"
	"github.com/lso-exporter/lso-exporter/simbroker/internal/controller"
	"github.com/lso-exporter/lso-exporter/simbroker/internal/group"
	"github.com/lso-exporter/lso-exporter/simbroker/kafka"
)

// streamsGroupHeartbeat serves StreamsGroupHeartbeat (KIP-1071). It requires
// streams.version 1, and DESCRIBE on every topic of the topology. The broker
// creates the group's internal topics asynchronously, on the client's behalf.
func (c *call) streamsGroupHeartbeat(req *kmsg.StreamsGroupHeartbeatRequest) {
	topology := streamsTopology(req.Topology)
	err := c.checkTopology(topology)
	switch {
	case !c.finalized("streams.version", "streams"):
		err = kafka.ErrUnsupportedVersion
	case !c.may(acl.Read, acl.Group, req.Group):
		err = kafka.ErrGroupAuthorizationFailed
	}
	if err != nil {
		c.send(streamsHeartbeatError(err))
		return
	}
	query := group.StreamsHeartbeatRequest{
		GroupID:          req.Group,
		MemberID:         req.MemberID,
		MemberEpoch:      req.MemberEpoch,
		InstanceID:       req.InstanceID,
		RackID:           req.RackID,
		ClientID:         c.conn.ClientID,
		ClientHost:       c.conn.ClientHost,
		RebalanceTimeout: milliseconds(req.RebalanceTimeoutMillis),
		Topology:         topology,
		Active:           taskIDs(req.ActiveTasks),
		Standby:          taskIDs(req.StandbyTasks),
		Warmup:           taskIDs(req.WarmupTasks),
		TaskOffsets:      req.TaskOffsets != nil,
		TaskEndOffsets:   req.TaskEndOffsets != nil,
		ProcessID:        req.ProcessID,
		EndpointEpoch:    req.EndpointInformationEpoch,
	}
	if e := req.UserEndpoint; e != nil {
		query.Endpoint = &group.Endpoint{Host: e.Host, Port: e.Port}
	}
	for _, t := range req.ClientTags {
		query.Tags = append(query.Tags, group.KeyValue{Key: t.Key, Value: t.Value})
	}
	c.broker.Groups.StreamsHeartbeat(query, func(r group.StreamsHeartbeatResult, err error) {
		if err != nil {
			c.send(streamsHeartbeatError(err))
			return
		}
		if forbidden := c.createInternal(r.Create); len(forbidden) > 0 {
			r.Status = withForbidden(r.Status, forbidden)
		}
		c.send(streamsHeartbeat(r))
	})
}

func streamsHeartbeatError(err error) kmsg.Response {
	resp := kmsg.NewPtrStreamsGroupHeartbeatResponse()
	resp.ErrorCode, resp.ErrorMessage = codeOf(err), messageOf(err)
	return resp
}

func streamsHeartbeat(r group.StreamsHeartbeatResult) kmsg.Response {
	resp := kmsg.NewPtrStreamsGroupHeartbeatResponse()
	resp.MemberID, resp.MemberEpoch = r.MemberID, r.MemberEpoch
	resp.HeartbeatIntervalMillis = int32(r.Interval / time.Millisecond)
	for _, s := range r.Status {
		resp.Status = append(resp.Status, kmsg.StreamsGroupHeartbeatResponseStatus{StatusCode: s.Code, StatusDetail: s.Detail})
	}
	if r.Active != nil {
		resp.ActiveTasks, resp.StandbyTasks = wireTasks(r.Active), wireTasks(r.Standby)
		resp.WarmupTasks = []kmsg.TaskIDs{}
	}
	resp.EndpointInformationEpoch = r.EndpointEpoch
	if r.Endpoints != nil {
		resp.PartitionsByUserEndpoint = []kmsg.StreamsGroupHeartbeatResponsePartitionsByUserEndpoint{}
	}
	for _, e := range r.Endpoints {
		sent := kmsg.NewStreamsGroupHeartbeatResponsePartitionsByUserEndpoint()
		sent.UserEndpoint.Host, sent.UserEndpoint.Port = e.Host, e.Port
		for _, t := range e.Active {
			sent.ActivePartitions = append(sent.ActivePartitions, kmsg.StreamsGroupHeartbeatResponsePartitionsByUserEndpointActivePartition{Topic: t.Topic, Partitions: t.Partitions})
		}
		for _, t := range e.Standby {
			sent.StandbyPartitions = append(sent.StandbyPartitions, kmsg.StreamsGroupHeartbeatResponsePartitionsByUserEndpointStandbyPartition{Topic: t.Topic, Partitions: t.Partitions})
		}
		resp.PartitionsByUserEndpoint = append(resp.PartitionsByUserEndpoint, sent)
	}
	return resp
}

// checkTopology rejects topics that applications must not use, and topics that
// the client may not describe.
func (c *call) checkTopology(t *group.Topology) error {
	if t == nil {
		return nil
	}
	topics := topologyTopics(t)
	if internal := filter(topics, kafka.IsInternal); len(internal) > 0 {
		return invalidTopology("Use of Kafka internal topics %s in a Kafka Streams topology is prohibited.", strings.Join(internal, ","))
	}
	if invalid := filter(topics, func(t string) bool { return checkTopicName(t) != nil }); len(invalid) > 0 {
		return invalidTopology("Topic names %s are not valid topic names.", strings.Join(invalid, ","))
	}
	if !c.mayDescribeAll(topics) {
		return kafka.ErrTopicAuthorizationFailed
	}
	return nil
}

func invalidTopology(format string, args ...any) error {
	return &group.Refusal{Err: kafka.ErrStreamsInvalidTopology, Message: fmt.Sprintf(format, args...)}
}

func filter(names []string, keep func(string) bool) []string {
	return slices.DeleteFunc(slices.Clone(names), func(s string) bool { return !keep(s) })
}

// topologyTopics returns all topics that a topology names, each once.
func topologyTopics(t *group.Topology) []string {
	var topics []string
	add := func(names ...string) {
		for _, n := range names {
			if !slices.Contains(topics, n) {
				topics = append(topics, n)
			}
		}
	}
	for _, s := range t.Subtopologies {
		add(s.SourceTopics...)
		add(s.RepartitionSinks...)
		for _, i := range slices.Concat(s.RepartitionSources, s.Changelogs) {
			add(i.Name)
		}
	}
	return topics
}

// createInternal creates topics, or returns those that the client is not
// authorized to create.
func (c *call) createInternal(topics []group.InternalTopic) (forbidden []string) {
	var create []controller.NewTopic
	for _, t := range topics {
		if !c.mayCluster(acl.Create) && !c.may(acl.Create, acl.Topic, t.Name) {
			forbidden = append(forbidden, t.Name)
		}
		n := controller.NewTopic{Name: t.Name, Partitions: t.Partitions, ReplicationFactor: t.ReplicationFactor}
		if n.ReplicationFactor <= 0 {
			n.ReplicationFactor = -1
		}
		for _, kv := range t.Configs {
			n.Configs = append(n.Configs, configChange(kv.Key, controller.SetConfig, &kv.Value))
		}
		create = append(create, n)
	}
	if len(forbidden) == 0 && len(create) > 0 {
		c.cluster().CreateTopics(create, false, func([]controller.CreatedTopic) {}) // failed topics are requested again later
	}
	return forbidden
}

// withForbidden adds to the status of missing internal topics that the client
// may not create them.
func withForbidden(status []group.StreamsStatus, topics []string) []group.StreamsStatus {
	text := "Unauthorized to CREATE on topics " + strings.Join(topics, ", ") + "."
	for i := range status {
		if status[i].Code == group.StatusMissingInternalTopics {
			status[i].Detail += "; " + text
			return status
		}
	}
	return append(status, group.StreamsStatus{Code: group.StatusMissingInternalTopics, Detail: text})
}

func streamsTopology(t *kmsg.StreamsGroupHeartbeatRequestTopology) *group.Topology {
	if t == nil {
		return nil
	}
	topology := &group.Topology{Epoch: t.Epoch}
	for _, s := range t.Subtopologies {
		sub := group.Subtopology{
			ID:                 s.SubtopologyID,
			SourceTopics:       s.SourceTopics,
			SourceRegexes:      s.SourceTopicRegex,
			RepartitionSinks:   s.RepartitionSinkTopics,
			RepartitionSources: internalTopics(s.RepartitionSourceTopics),
			Changelogs:         internalTopics(s.StateChangelogTopics),
		}
		for _, g := range s.CopartitionGroups {
			sub.CopartitionGroups = append(sub.CopartitionGroups, group.CopartitionGroup{
				SourceTopics: g.SourceTopics, SourceRegexes: g.SourceTopicRegex, RepartitionSources: g.RepartitionSourceTopics,
			})
		}
		topology.Subtopologies = append(topology.Subtopologies, sub)
	}
	return topology
}

func internalTopics(infos []kmsg.TopicInfo) []group.InternalTopic {
	var topics []group.InternalTopic
	for _, i := range infos {
		t := group.InternalTopic{Name: i.Topic, Partitions: i.NumPartitions, ReplicationFactor: i.ReplicationFactor}
		for _, c := range i.Configs {
			t.Configs = append(t.Configs, group.KeyValue{Key: c.Key, Value: c.Value})
		}
		topics = append(topics, t)
	}
	return topics
}

// taskIDs keeps null (unchanged) and none apart.
func taskIDs(tasks []kmsg.TaskIDs) []group.TaskIDs {
	if tasks == nil {
		return nil
	}
	ids := []group.TaskIDs{}
	for _, t := range tasks {
		ids = append(ids, group.TaskIDs{Subtopology: t.SubtopologyID, Partitions: t.Partitions})
	}
	return ids
}

func wireTasks(tasks []group.TaskIDs) []kmsg.TaskIDs {
	ids := []kmsg.TaskIDs{}
	for _, t := range tasks {
		id := kmsg.NewTaskIDs()
		id.SubtopologyID, id.Partitions = t.Subtopology, t.Partitions
		ids = append(ids, id)
	}
	return ids
}

func refuseStreamsGroupHeartbeat(_ *kmsg.StreamsGroupHeartbeatRequest, code int16) kmsg.Response {
	resp := kmsg.NewPtrStreamsGroupHeartbeatResponse()
	resp.ErrorCode = code
	return resp
}
