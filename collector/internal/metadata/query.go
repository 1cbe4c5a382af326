package metadata

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/collector/internal/kafka"
	"github.com/lso-exporter/lso-exporter/internal/slicesx"
)

// deniedRounds is how many sweeps apart a denied internal topic is requested by
// name. The broker writes each such denial to its authorizer log.
const deniedRounds = 30

var internalTopics = []string{kafka.ConsumerOffsetsTopic, kafka.TransactionStateTopic}

// A query selects the topics of Metadata requests.
type query struct {
	names []string       // nil for all topics
	retry map[string]int // the round in which a denied internal topic is requested again
	// tailed is an internal topic that is requested in every round even so, or "".
	tailed string
}

func (q *query) covers(names []string) bool {
	return q.names == nil || names != nil && slicesx.ContainsAll(q.names, names)
}

func (q *query) request(round int) kmsg.MetadataRequest {
	names := slices.Clone(q.names)
	for _, name := range internalTopics {
		if due := round >= q.retry[name] || name == q.tailed; due && !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	req := kafka.Metadata(names...)
	req.IncludeClusterAuthorizedOperations = true
	if q.names == nil {
		req.Topics = nil
	}
	return *req
}

// dropMissing removes the named topics that a request for all topics would omit.
func (q *query) dropMissing(resp *kmsg.MetadataResponse, round int) {
	if q.names == nil {
		return
	}
	resp.Topics = slices.DeleteFunc(resp.Topics, func(t kmsg.MetadataResponseTopic) bool {
		denied := kafka.Denied(t.ErrorCode)
		if name := kafka.String(t.Topic); denied && slices.Contains(internalTopics, name) {
			q.retry[name] = round + deniedRounds
		}
		return denied || t.ErrorCode == kerr.UnknownTopicOrPartition.Code || t.ErrorCode == kerr.InvalidTopicException.Code
	})
}
