package outcomes

import (
	"context"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/collector"
	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/recovery/logread"
)

// hostedBroker has the topic "orders", and responds that __transaction_state does not exist.
type hostedBroker struct {
	producers kmsg.DescribeProducersResponseTopicPartition
	ids       []kmsg.ListTransactionsResponseTransactionState
}

func (hostedBroker) Seeds() []int32 { return []int32{1} }

func (b hostedBroker) Request(_ context.Context, _ int32, req kmsg.Request) (kmsg.Response, error) {
	switch req := req.(type) {
	case *kmsg.MetadataRequest:
		topic := kmsg.MetadataResponseTopic{Topic: new("orders"), Partitions: []kmsg.MetadataResponseTopicPartition{{Leader: 1, LeaderEpoch: 3}}}
		if req.Topics != nil {
			topic = kmsg.MetadataResponseTopic{ErrorCode: kerr.UnknownTopicOrPartition.Code}
		}
		return &kmsg.MetadataResponse{Brokers: []kmsg.MetadataResponseBroker{{NodeID: 1}}, Topics: []kmsg.MetadataResponseTopic{topic}}, nil
	case *kmsg.DescribeProducersRequest:
		topic := kmsg.DescribeProducersResponseTopic{Topic: "orders", Partitions: []kmsg.DescribeProducersResponseTopicPartition{b.producers}}
		return &kmsg.DescribeProducersResponse{Topics: []kmsg.DescribeProducersResponseTopic{topic}}, nil
	case *kmsg.ListTransactionsRequest:
		return &kmsg.ListTransactionsResponse{TransactionStates: b.ids}, nil
	case *kmsg.FetchRequest:
		return nil, kerr.TopicAuthorizationFailed
	}
	return nil, collector.ErrAPIMissing
}

func TestAHiddenCoordinatorLogProvesNothing(t *testing.T) {
	denied := kmsg.DescribeProducersResponseTopicPartition{ErrorCode: kerr.TopicAuthorizationFailed.Code}
	marked := kmsg.DescribeProducersResponseTopicPartition{ActiveProducers: []logread.Producer{{CoordinatorEpoch: 1, CurrentTxnStartOffset: -1}}}
	for name, c := range map[string]struct {
		broker hostedBroker
		want   lag.OutageResult
		doubts int
	}{
		"no transactional producer": {hostedBroker{}, lag.OutageIntact, 0},
		"a transactional producer":  {hostedBroker{producers: marked}, lag.OutageUnchecked, 1},
		"only a transactional ID":   {hostedBroker{denied, []kmsg.ListTransactionsResponseTransactionState{{TransactionalID: "app"}}}, lag.OutageUnchecked, 1},
		"no sign of transactions":   {hostedBroker{producers: denied}, lag.OutageUnchecked, 0},
	} {
		var all outages
		var known claims
		for n, p := range []lag.PartitionView{readable(1, 5), offline, readable(3, 9)} {
			all.observe(viewAt(10*n, p), &known)
		}
		view := viewAt(30, readable(3, 9))
		runReadings(t.Context(), c.broker, []*reading{newReading(all.due()[0], view.Ended)})[0].apply(&known, view.Ended)
		if got := all.observe(view, &known)[0]; got.Result() != c.want || len(got.Doubts) != c.doubts {
			t.Errorf("%s: got %+v", name, got)
		}
	}
}
