package probe

import (
	"context"
	"slices"
	"strconv"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/diagnose/setup"
	"github.com/lso-exporter/lso-exporter/judge/grant"
)

// noPartition cannot exist, so any broker will do for a request on it.
const noPartition = -1

// notHere are the errors for a group or transactional ID that the principal may describe, if the broker
// does not coordinate it or does not know it.
var notHere = []*kerr.Error{
	kerr.NotCoordinator, kerr.CoordinatorNotAvailable, kerr.CoordinatorLoadInProgress, kerr.GroupIDNotFound, kerr.TransactionalIDNotFound,
}

// metadata returns the response on some topics. It never creates one.
func (p *Prober) metadata(ctx context.Context, a *setup.Answer, topics ...string) (req *kmsg.MetadataRequest, results []kmsg.MetadataResponseTopic) {
	req = kmsg.NewPtrMetadataRequest()
	req.IncludeTopicAuthorizedOperations = true
	for _, topic := range topics {
		req.Topics = append(req.Topics, kmsg.MetadataRequestTopic{Topic: &topic})
	}
	if len(topics) == 0 {
		return req, nil
	}
	if resp, ok := send[*kmsg.MetadataResponse](ctx, p, p.anyBroker(), req, a); ok {
		results = slices.DeleteFunc(resp.Topics, func(t kmsg.MetadataResponseTopic) bool { return t.Topic == nil })
	}
	return req, results
}

func (p *Prober) describeTopics(ctx context.Context, names standIns) (a setup.Answer) {
	req, results := p.metadata(ctx, &a, names.sorted()...)
	for _, t := range results {
		record(&a, req, names[*t.Topic], t.ErrorCode, kerr.UnknownTopicOrPartition, kerr.InvalidTopicException)
	}
	return a
}

// findTopic asks whether a topic exists.
func (p *Prober) findTopic(ctx context.Context, topic string) setup.TopicAnswer {
	var a setup.Answer
	req, results := p.metadata(ctx, &a, topic)
	responded := a.Unsupported == "" && a.Failure == ""
	results = slices.DeleteFunc(results, func(t kmsg.MetadataResponseTopic) bool {
		return t.ErrorCode == kerr.UnknownTopicOrPartition.Code
	})
	for _, t := range results {
		record(&a, req, grant.Name{Text: topic}, t.ErrorCode)
	}
	return setup.TopicAnswer{Answer: a, Absent: responded && len(results) == 0}
}

func (p *Prober) describeGroups(ctx context.Context, names standIns) (a setup.Answer) {
	if len(names) == 0 {
		return a
	}
	req := &kmsg.DescribeGroupsRequest{Groups: names.sorted()}
	if resp, ok := send[*kmsg.DescribeGroupsResponse](ctx, p, p.anyBroker(), req, &a); ok {
		for _, g := range resp.Groups {
			record(&a, req, names[g.Group], g.ErrorCode, notHere...)
		}
	}
	return a
}

func (p *Prober) describeIDs(ctx context.Context, names standIns) setup.Answer {
	return p.describeIDsAt(ctx, p.anyBroker(), names, notHere...)
}

func (p *Prober) describeIDsAt(ctx context.Context, broker int32, names standIns, expected ...*kerr.Error) (a setup.Answer) {
	req := &kmsg.DescribeTransactionsRequest{TransactionalIDs: names.sorted()}
	if resp, ok := send[*kmsg.DescribeTransactionsResponse](ctx, p, broker, req, &a); ok {
		for _, t := range resp.TransactionStates {
			record(&a, req, names[t.TransactionalID], t.ErrorCode, expected...)
		}
	}
	return a
}

// list returns the transactions that a broker lists for some producers, or for all.
func (p *Prober) list(ctx context.Context, broker int32, a *setup.Answer, producers ...int64) []kmsg.ListTransactionsResponseTransactionState {
	req := kmsg.NewPtrListTransactionsRequest()
	req.ProducerIDFilters = producers
	resp, ok := send[*kmsg.ListTransactionsResponse](ctx, p, broker, req, a)
	if !ok {
		return nil
	}
	record(a, req, grant.All, resp.ErrorCode)
	return resp.TransactionStates
}

// anyTransaction describes the first transactional ID that a broker lists. A listing can be large, so
// the brokers are asked in turn.
func (p *Prober) anyTransaction(ctx context.Context) setup.Answer {
	var listing setup.Answer
	for _, broker := range p.brokers {
		if listed := p.list(ctx, broker, &listing); len(listed) > 0 {
			return p.describeIDsAt(ctx, broker, literally(listed[0].TransactionalID))
		}
	}
	return setup.Answer{Failure: listing.Failure}
}

// Read checks the Read ACL on topics with DescribeProducers, which needs Kafka 2.8.
func (p *Prober) Read(ctx context.Context, topics []string) setup.Answer {
	var partitions []kmsg.DescribeProducersRequestTopic
	for _, topic := range topics {
		partitions = append(partitions, kmsg.DescribeProducersRequestTopic{Topic: topic, Partitions: []int32{noPartition}})
	}
	return p.producers(ctx, p.anyBroker(), partitions, kerr.UnknownTopicOrPartition, kerr.NotLeaderForPartition)
}

func (p *Prober) producers(ctx context.Context, broker int32, topics []kmsg.DescribeProducersRequestTopic, expected ...*kerr.Error) (a setup.Answer) {
	if len(topics) == 0 {
		return a
	}
	req := &kmsg.DescribeProducersRequest{Topics: topics}
	if resp, ok := send[*kmsg.DescribeProducersResponse](ctx, p, broker, req, &a); ok {
		for _, t := range resp.Topics {
			for _, result := range t.Partitions {
				record(&a, req, grant.Name{Text: t.Topic}, result.ErrorCode, expected...)
			}
		}
	}
	return a
}

// fetch checks the Read ACL on topics with a Fetch, which every broker supports.
func (p *Prober) fetch(ctx context.Context, topics []string) (a setup.Answer) {
	req := kmsg.NewPtrFetchRequest()
	for _, topic := range topics {
		partition := kmsg.NewFetchRequestTopicPartition()
		partition.Partition = noPartition
		req.Topics = append(req.Topics, kmsg.FetchRequestTopic{Topic: topic, Partitions: []kmsg.FetchRequestTopicPartition{partition}})
	}
	if resp, ok := send[*kmsg.FetchResponse](ctx, p, p.anyBroker(), req, &a); ok {
		for _, t := range resp.Topics {
			for _, result := range t.Partitions {
				record(&a, req, grant.Name{Text: t.Topic}, result.ErrorCode, kerr.UnknownTopicOrPartition, kerr.NotLeaderForPartition)
			}
		}
	}
	return a
}

// retention reads retention.ms of topics.
func (p *Prober) retention(ctx context.Context, topics []string) (a setup.Answer) {
	const (
		property   = "retention.ms"
		perRequest = 1000 // a sweep can share the connection, and must not wait long
	)
	hasValue := func(c kmsg.DescribeConfigsResponseResourceConfig) bool {
		if c.Name != property || c.Value == nil {
			return false
		}
		_, err := strconv.ParseInt(*c.Value, 10, 64)
		return err == nil
	}
	for part := range slices.Chunk(topics, perRequest) {
		req := kmsg.NewPtrDescribeConfigsRequest()
		for _, topic := range part {
			req.Resources = append(req.Resources, kmsg.DescribeConfigsRequestResource{
				ResourceType: kmsg.ConfigResourceTypeTopic, ResourceName: topic, ConfigNames: []string{property},
			})
		}
		resp, ok := send[*kmsg.DescribeConfigsResponse](ctx, p, p.anyBroker(), req, &a)
		if !ok {
			break
		}
		for _, r := range resp.Resources {
			if r.ErrorCode == 0 && !slices.ContainsFunc(r.Configs, hasValue) {
				a.Unsupported = "the property " + property
				continue
			}
			record(&a, req, grant.Name{Text: r.ResourceName}, r.ErrorCode)
		}
	}
	return a
}

// offsetRetention reads offsets.retention.minutes of a broker.
func (p *Prober) offsetRetention(ctx context.Context) (a setup.Answer) {
	req := kmsg.NewPtrDescribeConfigsRequest()
	req.Resources = []kmsg.DescribeConfigsRequestResource{{
		ResourceType: kmsg.ConfigResourceTypeBroker, ResourceName: strconv.Itoa(int(p.anyBroker())), ConfigNames: []string{"offsets.retention.minutes"},
	}}
	if resp, ok := send[*kmsg.DescribeConfigsResponse](ctx, p, p.anyBroker(), req, &a); ok {
		for _, r := range resp.Resources {
			record(&a, req, grant.ClusterName, r.ErrorCode)
		}
	}
	return a
}

// LogDirsDenied requests the log directories without any topic.
func (p *Prober) LogDirsDenied(ctx context.Context) bool {
	req := kmsg.NewPtrDescribeLogDirsRequest()
	req.Topics = []kmsg.DescribeLogDirsRequestTopic{}
	resp, ok := send[*kmsg.DescribeLogDirsResponse](ctx, p, p.anyBroker(), req, &setup.Answer{})
	if !ok {
		return false
	}
	withoutCode := resp.ErrorCode == 0 && len(resp.Dirs) == 0 // a denial before version 3
	return withoutCode || resp.ErrorCode == kerr.ClusterAuthorizationFailed.Code
}
