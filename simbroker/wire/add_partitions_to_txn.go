package wire

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/simbroker/internal/acl"
	"github.com/lso-exporter/lso-exporter/simbroker/internal/txn"
	"github.com/lso-exporter/lso-exporter/simbroker/kafka"
)

// addPartitionsToTxn serves AddPartitionsToTxn (rule G8).
//
// v0 to v3: sent by clients, for one transaction. If any partition is unknown,
// unauthorized or internal, none is added: it gets its own error and the others
// get OPERATION_NOT_ATTEMPTED. v2: PRODUCER_FENCED replaces
// INVALID_PRODUCER_EPOCH (rule G7). v4: sent by brokers, for many transactions,
// each of which may be verify-only (rule G10). v5: transaction protocol 2.
func (c *call) addPartitionsToTxn(req *kmsg.AddPartitionsToTxnRequest) {
	resp := kmsg.NewPtrAddPartitionsToTxnResponse()
	if req.Version < 4 {
		t := singleTransaction(req)
		c.addToTransaction(&t, req.Version, func(errs []error) {
			for _, topic := range addedTopics(&t, errs) {
				resp.Topics = append(resp.Topics, clientTopic(topic))
			}
			c.send(resp)
		})
		return
	}
	if !c.mayCluster(acl.ClusterAction) {
		c.refuse(kafka.ErrClusterAuthorizationFailed)
		return
	}
	resp.Transactions = make([]kmsg.AddPartitionsToTxnResponseTransaction, len(req.Transactions))
	outstanding := len(req.Transactions)
	if outstanding == 0 {
		c.send(resp)
	}
	for i := range req.Transactions {
		t := &req.Transactions[i]
		c.addToTransaction(t, req.Version, func(errs []error) {
			resp.Transactions[i].TransactionalID = t.TransactionalID
			resp.Transactions[i].Topics = addedTopics(t, errs)
			outstanding--
			if outstanding == 0 {
				c.send(resp)
			}
		})
	}
}

// singleTransaction returns a client's request in the form of v4.
func singleTransaction(req *kmsg.AddPartitionsToTxnRequest) kmsg.AddPartitionsToTxnRequestTransaction {
	t := kmsg.NewAddPartitionsToTxnRequestTransaction()
	t.TransactionalID, t.ProducerID, t.ProducerEpoch = req.TransactionalID, req.ProducerID, req.ProducerEpoch
	for _, topic := range req.Topics {
		t.Topics = append(t.Topics, kmsg.AddPartitionsToTxnRequestTransactionTopic(topic))
	}
	return t
}

// addToTransaction adds or verifies partitions and returns one result for each,
// in request order.
func (c *call) addToTransaction(t *kmsg.AddPartitionsToTxnRequestTransaction, version int16, done func([]error)) {
	partitions := transactionPartitions(t)
	if version < 4 && !c.may(acl.Write, acl.TransactionalID, t.TransactionalID) {
		done(slices.Repeat([]error{kafka.ErrTransactionalIDAuthorizationFailed}, len(partitions)))
		return
	}
	if errs, ok := c.checkAll(partitions, version); !ok {
		done(errs)
		return
	}
	p := kafka.Producer{ID: kafka.ProducerID(t.ProducerID), Epoch: kafka.ProducerEpoch(t.ProducerEpoch)}
	if t.VerifyOnly {
		done(c.broker.Txn.VerifyPartitions(txn.VerifyPartitionsRequest{
			TransactionalID: t.TransactionalID, Producer: p, Partitions: partitions,
		}))
		return
	}
	protocol := txn.TV1
	if version >= 5 {
		protocol = txn.TV2
	}
	c.broker.Txn.AddPartitions(txn.AddPartitionsRequest{
		TransactionalID: t.TransactionalID, Producer: p, Partitions: partitions, ClientVersion: protocol,
	}, func(err error) { done(slices.Repeat([]error{fencedBefore(2, version, err)}, len(partitions))) })
}

// checkAll reports whether every partition exists and may be written. If not,
// it gives each its error.
func (c *call) checkAll(partitions []kafka.TopicPartition, version int16) (errs []error, ok bool) {
	errs, ok = make([]error, len(partitions)), true
	for i, tp := range partitions {
		errs[i] = kafka.ErrOperationNotAttempted
		_, exists := c.image().Partition(tp)
		switch {
		case version < 4 && (kafka.IsInternal(tp.Topic) || !c.may(acl.Write, acl.Topic, tp.Topic)):
			errs[i], ok = kafka.ErrTopicAuthorizationFailed, false
		case !exists:
			errs[i], ok = kafka.ErrUnknownTopicOrPartition, false
		}
	}
	return errs, ok
}

func transactionPartitions(t *kmsg.AddPartitionsToTxnRequestTransaction) []kafka.TopicPartition {
	var partitions []kafka.TopicPartition
	for _, topic := range t.Topics {
		for _, number := range topic.Partitions {
			partitions = append(partitions, kafka.TopicPartition{Topic: topic.Topic, Partition: number})
		}
	}
	return partitions
}

// addedTopics pairs the partitions of a request with their errors.
func addedTopics(t *kmsg.AddPartitionsToTxnRequestTransaction, errs []error) []kmsg.AddPartitionsToTxnResponseTransactionTopic {
	var topics []kmsg.AddPartitionsToTxnResponseTransactionTopic
	for _, requested := range t.Topics {
		topic := kmsg.NewAddPartitionsToTxnResponseTransactionTopic()
		topic.Topic = requested.Topic
		for _, number := range requested.Partitions {
			partition := kmsg.NewAddPartitionsToTxnResponseTransactionTopicPartition()
			partition.Partition, partition.ErrorCode = number, codeOf(errs[0])
			topic.Partitions = append(topic.Partitions, partition)
			errs = errs[1:]
		}
		topics = append(topics, topic)
	}
	return topics
}

// clientTopic returns a topic in the form of v3 and below.
func clientTopic(t kmsg.AddPartitionsToTxnResponseTransactionTopic) kmsg.AddPartitionsToTxnResponseTopic {
	topic := kmsg.NewAddPartitionsToTxnResponseTopic()
	topic.Topic = t.Topic
	for _, p := range t.Partitions {
		topic.Partitions = append(topic.Partitions, kmsg.AddPartitionsToTxnResponseTopicPartition(p))
	}
	return topic
}

func refuseAddPartitionsToTxn(req *kmsg.AddPartitionsToTxnRequest, code int16) kmsg.Response {
	resp := kmsg.NewPtrAddPartitionsToTxnResponse()
	resp.ErrorCode = code
	for _, requested := range req.Topics {
		topic := kmsg.NewAddPartitionsToTxnResponseTopic()
		topic.Topic = requested.Topic
		for _, number := range requested.Partitions {
			partition := kmsg.NewAddPartitionsToTxnResponseTopicPartition()
			partition.Partition, partition.ErrorCode = number, code
			topic.Partitions = append(topic.Partitions, partition)
		}
		resp.Topics = append(resp.Topics, topic)
	}
	return resp
}
