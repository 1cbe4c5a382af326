package wire

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/simbroker/internal/acl"
	"github.com/lso-exporter/lso-exporter/simbroker/internal/replica"
	"github.com/lso-exporter/lso-exporter/simbroker/kafka"
)

// fetch serves Fetch (section D), including long polling (rule D7).
//
// v4: isolation level, aborted transactions. v5: log start offsets. v7: fetch
// sessions (KIP-227). v9: leader epochs (rule E4). v11: any replica can serve a
// consumer (rule D1), and the leader redirects it to one in its rack (KIP-392).
// v12: divergence (KIP-595). v13: topic IDs instead of names. v15: the replica
// ID moves to a tagged field. v16: the leader and its address accompany
// NOT_LEADER_OR_FOLLOWER and FENCED_LEADER_EPOCH (KIP-951). v17 and v18 add
// replica details that the simulator does not need.
func (c *call) fetch(req *kmsg.FetchRequest) {
	if !knownIsolation(req.IsolationLevel) {
		c.refuse(kafka.ErrUnknownServerError)
		return
	}
	context, topics, err := c.memory.fetches.open(req, c.broker.Host.Now(), c.fetchSessionSlots)
	if err != nil {
		c.refuse(err)
		return
	}
	received := &fetchResponse{version: req.Version, resp: kmsg.NewPtrFetchResponse()}
	query := replica.FetchRequest{
		ReplicaID:     fetchingReplica(req),
		Isolation:     replica.IsolationLevel(req.IsolationLevel),
		FromFollowers: req.Version >= 11,
		Rack:          req.Rack,
		Cut:           true,
		MaxWait:       milliseconds(req.MaxWaitMillis),
		MinBytes:      int(min(req.MinBytes, req.MaxBytes)),
		MaxBytes:      int(req.MaxBytes),
	}
	for i := range topics {
		c.fetchTopic(&topics[i], &query, received)
	}
	if len(query.Partitions) == 0 {
		context.finish(received.resp)
		c.send(received.resp)
		return
	}
	c.broker.Replicas.Fetch(query, func(result replica.FetchResult) {
		for k := range result.Partitions {
			p := &result.Partitions[k]
			received.set(received.requested[k], p)
			if req.Version >= 16 && leaderMoved(p.Err) {
				received.name(received.requested[k], c.presentLeader(p.Partition, p.Leader, p.LeaderEpoch))
			}
		}
		received.resp.Brokers = c.endpoints(received.leaders)
		context.finish(received.resp)
		c.send(received.resp)
	})
}

// fetchSessionSlots returns how many fetch sessions the broker keeps.
func (c *call) fetchSessionSlots() int64 {
	return c.cluster().Config().Int("max.incremental.fetch.session.cache.slots")
}

// knownIsolation reports whether level is a valid isolation level.
func knownIsolation(level int8) bool {
	return level == int8(replica.ReadUncommitted) || level == int8(replica.ReadCommitted)
}

// fetchingReplica returns the ID of the broker that fetches, negative for
// consumers.
func fetchingReplica(req *kmsg.FetchRequest) kafka.BrokerID {
	if req.Version >= 15 {
		return kafka.BrokerID(req.ReplicaState.ID)
	}
	return kafka.BrokerID(req.ReplicaID)
}

// fetchTopic adds a topic to the response, and its fetchable partitions to the
// replica manager's request.
func (c *call) fetchTopic(t *kmsg.FetchRequestTopic, query *replica.FetchRequest, received *fetchResponse) {
	topic := kmsg.NewFetchResponseTopic()
	topic.Topic, topic.TopicID = t.Topic, t.TopicID
	topic.Partitions = make([]kmsg.FetchResponseTopicPartition, len(t.Partitions))
	name, topicErr := c.topicName(t.Topic, t.TopicID, received.version >= 13)
	for i := range t.Partitions {
		p := &t.Partitions[i]
		tp := kafka.TopicPartition{Topic: name, Partition: p.Partition}
		err := topicErr
		if err == nil {
			err = c.checkFetch(query.ReplicaID, tp)
		}
		if err != nil {
			topic.Partitions[i] = unfetchedPartition(p.Partition, codeOf(err))
			topic.Partitions[i].AbortedTransactions = []kmsg.FetchResponseTopicPartitionAbortedTransaction{} // not null, as in Kafka
			continue
		}
		query.Partitions = append(query.Partitions, fetchPosition(tp, t.TopicID, p))
		received.requested = append(received.requested, place{len(received.resp.Topics), i})
	}
	received.resp.Topics = append(received.resp.Topics, topic)
}

// checkFetch returns the error for a partition that cannot be fetched by a
// consumer or, with a broker's ID, by a replica.
func (c *call) checkFetch(replicaID kafka.BrokerID, tp kafka.TopicPartition) error {
	if replicaID < 0 {
		return c.checkPartition(acl.Read, tp)
	}
	if !c.mayCluster(acl.ClusterAction) {
		return kafka.ErrTopicAuthorizationFailed
	}
	if _, ok := c.image().Partition(tp); !ok {
		return kafka.ErrUnknownTopicOrPartition
	}
	return nil
}

func fetchPosition(tp kafka.TopicPartition, id kafka.TopicID, p *kmsg.FetchRequestTopicPartition) replica.FetchPartition {
	return replica.FetchPartition{
		Partition:          tp,
		TopicID:            id,
		Offset:             kafka.Offset(p.FetchOffset),
		MaxBytes:           int(p.PartitionMaxBytes),
		CurrentLeaderEpoch: kafka.LeaderEpoch(max(p.CurrentLeaderEpoch, -1)),
		LastFetchedEpoch:   kafka.LeaderEpoch(max(p.LastFetchedEpoch, -1)),
		LogStartOffset:     kafka.Offset(p.LogStartOffset),
	}
}

// fetchResponse is a Fetch response under construction.
type fetchResponse struct {
	version   int16
	resp      *kmsg.FetchResponse
	requested []place // positions of the partitions passed to the replica manager
	// leaders are those whose addresses the client needs.
	leaders []kafka.BrokerID
}

func (a *fetchResponse) set(at place, p *replica.FetchedPartition) {
	received := unfetchedPartition(p.Partition.Partition, codeOf(p.Err))
	switch domainError(p.Err) {
	case "":
		received.HighWatermark, received.LastStableOffset = int64(p.HighWatermark), int64(p.LastStableOffset)
		received.LogStartOffset, received.PreferredReadReplica = int64(p.LogStartOffset), int32(p.Preferred)
		received.RecordBatches = p.Records.Bytes()
		received.AbortedTransactions = abortedTransactions(p)
		if received.RecordBatches == nil {
			received.RecordBatches = []byte{}
		}
		if p.Diverging != nil {
			received.DivergingEpoch.Epoch, received.DivergingEpoch.EndOffset = int32(p.Diverging.Epoch), int64(p.Diverging.EndOffset)
		}
	case kafka.ErrKafkaStorageError:
		if a.version <= 5 { // which does not know it
			received.ErrorCode = codeOf(kafka.ErrNotLeaderOrFollower)
		}
	}
	a.resp.Topics[at.topic].Partitions[at.partition] = received
}

// name adds a partition's leader to the response.
func (a *fetchResponse) name(at place, leader leadership) {
	p := &a.resp.Topics[at.topic].Partitions[at.partition]
	p.CurrentLeader.LeaderID, p.CurrentLeader.LeaderEpoch = int32(leader.id), int32(leader.epoch)
	a.leaders = append(a.leaders, leader.id)
}

// leaderMoved reports whether an error makes a client look for a new leader.
func leaderMoved(err error) bool {
	domain := domainError(err)
	return domain == kafka.ErrNotLeaderOrFollower || domain == kafka.ErrFencedLeaderEpoch
}

// abortedTransactions keeps null (read_uncommitted) and none apart (rule D4).
func abortedTransactions(p *replica.FetchedPartition) []kmsg.FetchResponseTopicPartitionAbortedTransaction {
	if p.Aborted == nil {
		return nil
	}
	aborted := make([]kmsg.FetchResponseTopicPartitionAbortedTransaction, len(p.Aborted))
	for i, t := range p.Aborted {
		aborted[i].ProducerID, aborted[i].FirstOffset = int64(t.ProducerID), int64(t.FirstOffset)
	}
	return aborted
}

// unfetchedPartition has no records: every offset is -1 (rule D4).
func unfetchedPartition(number int32, code int16) kmsg.FetchResponseTopicPartition {
	p := kmsg.NewFetchResponseTopicPartition()
	p.Partition, p.ErrorCode = number, code
	p.HighWatermark, p.LastStableOffset, p.LogStartOffset, p.PreferredReadReplica = -1, -1, -1, -1
	p.RecordBatches = []byte{}
	return p
}

// refuseFetch puts an error beside the topics (v7+) and into every partition.
func refuseFetch(req *kmsg.FetchRequest, code int16) kmsg.Response {
	resp := kmsg.NewPtrFetchResponse()
	resp.ErrorCode = code
	switch code {
	case codeOf(kafka.ErrFetchSessionIDNotFound), codeOf(errInvalidFetchSessionEpoch), codeOf(kafka.ErrFetchSessionTopicIDError):
		return resp // no session, no partitions
	}
	for i := range req.Topics {
		topic := kmsg.NewFetchResponseTopic()
		topic.Topic, topic.TopicID = req.Topics[i].Topic, req.Topics[i].TopicID
		for _, p := range req.Topics[i].Partitions {
			topic.Partitions = append(topic.Partitions, unfetchedPartition(p.Partition, code))
		}
		resp.Topics = append(resp.Topics, topic)
	}
	return resp
}
