package wire

import (
	"bytes"
	"encoding/binary"
	"errors"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/simbroker/commitlog"
	"github.com/lso-exporter/lso-exporter/simbroker/internal/acl"
	"github.com/lso-exporter/lso-exporter/simbroker/internal/replica"
	"github.com/lso-exporter/lso-exporter/simbroker/kafka"
)

// adminClientID is the client.id that may write to internal topics.
const adminClientID = "__admin_client"

// produce serves Produce (rules A5, C1 to C6, F8 and G10). Errors are per
// partition. With acks=0 there is no response, and any error closes the
// connection. Null records crash Kafka's handler, so neither that request nor
// any later one on the connection gets a response (rule A5).
//
// v3: transactional IDs; older versions are advertised but not served
// (KAFKA-18659). v7: zstd. v8: error messages. v10: the leader and its address
// accompany NOT_LEADER_OR_FOLLOWER (KIP-951). v11: TRANSACTION_ABORTABLE. v12:
// adds partitions to the transaction (KIP-890). v13: topic IDs instead of
// names.
//
// If a partition appears more than once, the last entry wins. A topic without
// partitions is omitted from the response. Records that do not begin with a
// batch fail the whole request.
func (c *call) produce(req *kmsg.ProduceRequest) {
	req = distinctPartitions(req)
	transactional, corrupt := hasTransactionalRecords(req)
	if corrupt != nil {
		c.produced(corruptResponse(req, corrupt))
		return
	}
	if transactional {
		if req.TransactionID == nil || !c.may(acl.Write, acl.TransactionalID, *req.TransactionID) {
			c.refuse(kafka.ErrTransactionalIDAuthorizationFailed)
			return
		}
	}
	received := newProduceReply(req)
	query := replica.ProduceRequest{
		TransactionalID: stringOf(req.TransactionID),
		Support:         transactionSupport(req.Version),
		Acks:            req.Acks,
		Timeout:         milliseconds(req.TimeoutMillis),
		InternalTopics:  c.conn.ClientID == adminClientID,
	}
	for i := range req.Topics {
		if !c.produceTopic(req, i, &query, received) {
			return
		}
	}
	if len(query.Partitions) == 0 {
		c.produced(received)
		return
	}
	c.broker.Replicas.Produce(query, func(result replica.ProduceResult) {
		for k, p := range result.Partitions {
			received.set(received.requested[k], p)
			if req.Version >= 10 && domainError(p.Err) == kafka.ErrNotLeaderOrFollower {
				received.name(received.requested[k], c.presentLeader(p.Partition, p.Leader, p.LeaderEpoch))
			}
		}
		c.produced(received)
	})
}

// distinctPartitions returns the request with each topic and each partition in
// it once.
func distinctPartitions(req *kmsg.ProduceRequest) *kmsg.ProduceRequest {
	distinct := *req
	distinct.Topics = lastOfEach(req.Topics, func(t *kmsg.ProduceRequestTopic) (topicKey, *[]kmsg.ProduceRequestTopicPartition) {
		return topicKey{t.Topic, t.TopicID}, &t.Partitions
	}, func(p *kmsg.ProduceRequestTopicPartition) int32 { return p.Partition })
	return &distinct
}

// corruptResponse rejects a whole request because one batch is corrupt.
func corruptResponse(req *kmsg.ProduceRequest, err error) *produceReply {
	received := newProduceReply(req)
	for i := range req.Topics {
		for j := range req.Topics[i].Partitions {
			received.fail(place{i, j}, err)
		}
	}
	return received
}

// produceTopic adds a topic's writable partitions to the replica manager's
// request. It returns false if the request must never get a response.
func (c *call) produceTopic(req *kmsg.ProduceRequest, i int, query *replica.ProduceRequest, received *produceReply) bool {
	t := &req.Topics[i]
	name, topicErr := c.topicName(t.Topic, t.TopicID, req.Version >= 13)
	for j := range t.Partitions {
		p := &t.Partitions[j]
		tp := kafka.TopicPartition{Topic: name, Partition: p.Partition}
		err := topicErr
		if err == nil {
			err = c.checkPartition(acl.Write, tp)
		}
		if err == nil && p.Records == nil {
			return false
		}
		if err == nil && req.Version < 7 && compressedWithZstd(p.Records) {
			err = errUnsupportedCompressionType
		}
		if err != nil {
			received.fail(place{i, j}, err)
			continue
		}
		query.Partitions = append(query.Partitions, replica.ProducePartition{Partition: tp, Records: c.ownRecords(p.Records)})
		received.requested = append(received.requested, place{i, j})
	}
	return true
}

// ownRecords returns records that the log may retain and modify. Records from a
// frame are not shared; those from an in-process call are copied.
func (c *call) ownRecords(records []byte) []byte {
	if c.ownsRequest {
		return records
	}
	return bytes.Clone(records)
}

func transactionSupport(version int16) replica.TransactionSupport {
	switch {
	case version <= 10:
		return replica.DefaultError
	case version == 11:
		return replica.GenericErrorSupported
	}
	return replica.AddPartition
}

// produceReply is a Produce response under construction.
type produceReply struct {
	resp      *kmsg.ProduceResponse
	requested []place // positions of the partitions passed to the replica manager
	acks      int16
	failed    bool
	// leaders are those whose addresses the client needs.
	leaders []kafka.BrokerID
}

func newProduceReply(req *kmsg.ProduceRequest) *produceReply {
	return &produceReply{resp: refuseProducePartitions(req, 0), acks: req.Acks}
}

func (a *produceReply) partition(at place) *kmsg.ProduceResponseTopicPartition {
	return &a.resp.Topics[at.topic].Partitions[at.partition]
}

// fail records a partition's error.
func (a *produceReply) fail(at place, err error) {
	p := a.partition(at)
	p.ErrorCode, p.ErrorMessage = codeOf(err), messageOf(err)
	if refused, ok := errors.AsType[*commitlog.RecordErrors](err); ok {
		for _, r := range refused.Records {
			p.ErrorRecords = append(p.ErrorRecords, kmsg.ProduceResponseTopicPartitionErrorRecord{RelativeOffset: r.Index, ErrorMessage: &r.Message})
		}
	}
	a.failed = true
}

// set records a partition's result. Some errors also include the records'
// offset (rule F8).
func (a *produceReply) set(at place, p replica.ProducedPartition) {
	if p.Err != nil {
		a.fail(at, p.Err)
	}
	received := a.partition(at)
	received.BaseOffset, received.LogAppendTime, received.LogStartOffset = int64(p.BaseOffset), p.LogAppendTimeMs, int64(p.LogStartOffset)
}

// name adds a partition's leader to the response.
func (a *produceReply) name(at place, leader leadership) {
	p := a.partition(at)
	p.CurrentLeader.LeaderID, p.CurrentLeader.LeaderEpoch = int32(leader.id), int32(leader.epoch)
	a.leaders = append(a.leaders, leader.id)
}

// produced sends the response, if the client expects one.
func (c *call) produced(a *produceReply) {
	switch {
	case a.acks != 0:
		for _, b := range c.endpoints(a.leaders) {
			a.resp.Brokers = append(a.resp.Brokers, kmsg.ProduceResponseBroker(b))
		}
		c.send(a.resp)
	case a.failed:
		c.hangUp()
	default:
		c.reply(nil)
	}
}

// firstAttributes returns the attributes of the first record batch; ok is false
// where there is no complete batch of format v2 (rule A1).
func firstAttributes(records []byte) (attributes uint16, ok bool) {
	const length, magic, attributesAt, header = 8, 16, 21, 61
	if len(records) < header || records[magic] != 2 {
		return 0, false
	}
	if size := int32(binary.BigEndian.Uint32(records[length:])); int(size) > len(records)-length-4 {
		return 0, false
	}
	return binary.BigEndian.Uint16(records[attributesAt:]), true
}

// hasTransactionalRecords looks at the first batch of each partition, up to one
// that is transactional or corrupt.
func hasTransactionalRecords(req *kmsg.ProduceRequest) (transactional bool, corrupt error) {
	for i := range req.Topics {
		for _, p := range req.Topics[i].Partitions {
			if _, _, err := commitlog.Split(p.Records); err != nil {
				return false, err
			}
			if attributes, ok := firstAttributes(p.Records); ok && attributes&0x10 != 0 {
				return true, nil
			}
		}
	}
	return false, nil
}

func compressedWithZstd(records []byte) bool {
	attributes, ok := firstAttributes(records)
	return ok && attributes&0x07 == 4
}

func refuseProduce(req *kmsg.ProduceRequest, code int16) kmsg.Response {
	if req.Acks == 0 {
		return nil
	}
	return refuseProducePartitions(req, code)
}

func refuseProducePartitions(req *kmsg.ProduceRequest, code int16) *kmsg.ProduceResponse {
	resp := kmsg.NewPtrProduceResponse()
	resp.Topics = make([]kmsg.ProduceResponseTopic, len(req.Topics))
	for i := range req.Topics {
		topic := kmsg.NewProduceResponseTopic()
		topic.Topic, topic.TopicID = req.Topics[i].Topic, req.Topics[i].TopicID
		topic.Partitions = make([]kmsg.ProduceResponseTopicPartition, len(req.Topics[i].Partitions))
		for j, p := range req.Topics[i].Partitions {
			partition := kmsg.NewProduceResponseTopicPartition()
			partition.Partition, partition.ErrorCode, partition.BaseOffset = p.Partition, code, -1
			topic.Partitions[j] = partition
		}
		resp.Topics[i] = topic
	}
	return resp
}
