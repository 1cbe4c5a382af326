package metadata

import (
	"context"
	"maps"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/collector/internal/broker"
	"github.com/lso-exporter/lso-exporter/collector/internal/kafka"
	"github.com/lso-exporter/lso-exporter/lag"
)

// Kafka omits the resources that a principal may not describe, without an error. A
// request for a resource by name distinguishes "denied" from "does not exist".

// MayDescribeTopic probes the Describe ACL for a topic name.
func MayDescribeTopic(ctx context.Context, c broker.Caller, id int32, name string) (may lag.Optional[bool]) {
	if resp, failure := broker.Get[*kmsg.MetadataResponse](ctx, c, id, kafka.Metadata(name)); failure == "" && len(resp.Topics) == 1 {
		may = lag.Known(!kafka.Denied(resp.Topics[0].ErrorCode))
	}
	return may
}

// MayDescribeGroup probes the Describe ACL for a group name. Any broker will do,
// because authorization precedes the coordinator check.
func MayDescribeGroup(ctx context.Context, c broker.Caller, id int32, name string) (may lag.Optional[bool]) {
	req := &kmsg.DescribeGroupsRequest{Groups: []string{name}}
	if resp, failure := broker.Get[*kmsg.DescribeGroupsResponse](ctx, c, id, req); failure == "" && len(resp.Groups) == 1 {
		may = lag.Known(!kafka.Denied(resp.Groups[0].ErrorCode))
	}
	return may
}

// MayDescribeID probes the Describe ACL for a transactional ID.
func MayDescribeID(ctx context.Context, c broker.Caller, id int32, name string) (may lag.Optional[bool]) {
	req := &kmsg.DescribeTransactionsRequest{TransactionalIDs: []string{name}}
	if resp, failure := broker.Get[*kmsg.DescribeTransactionsResponse](ctx, c, id, req); failure == "" && len(resp.TransactionStates) == 1 {
		may = lag.Known(!kafka.Denied(resp.TransactionStates[0].ErrorCode))
	}
	return may
}

// ReportErrors counts the topics that Metadata returned an error for. If it returned
// no topic at all, it probes a name like the monitored ones for a missing ACL. Access
// to only some topics is not an error.
func (r *Reader) ReportErrors(ctx context.Context, round *broker.Round, probe string) {
	for _, t := range r.last.Topics {
		if t.ErrorCode != 0 {
			round.Errors.Add(broker.CodeError(lag.TopicResource(t.Name), lag.APIMetadata, t.ErrorCode), broker.Offsets)
		}
	}
	if noneRequested := r.query.names != nil && len(r.query.names) == 0; noneRequested || !r.last.Empty() {
		return
	}
	c := round.Caller(broker.Required, broker.Offsets, broker.Groups).Budgeted(true)
	if MayDescribeTopic(ctx, c, round.Any(r.source), probe) == lag.Known(false) {
		c.Report(lag.Miss{
			Kind: lag.MissUnauthorized, Resource: lag.Resource{Type: lag.ResourceAllTopics}, API: lag.APIMetadata,
			Detail: "not authorized to list topics: diagnose --setup says what to grant",
		})
	}
}

// SeesAll reports whether the principal may describe a topic that has no ACL of its own. It keeps the
// first answer, because a broker logs each denial.
func (r *Reader) SeesAll(ctx context.Context, round *broker.Round) lag.Optional[bool] {
	if !r.seesAll.IsKnown() {
		c := round.Caller(broker.Required, broker.Groups).Budgeted(true)
		r.seesAll = MayDescribeTopic(ctx, c, round.Any(r.source), kafka.UnusedTopic)
	}
	return r.seesAll
}

// Hidden returns which of some sorted, unlisted topics the principal may not
// describe. It remembers each result for as long as the topic is passed again.
func (r *Reader) Hidden(ctx context.Context, c broker.Caller, topics []string) map[string]bool {
	maps.DeleteFunc(r.hidden, func(name string, _ bool) bool { return !contains(topics, name) })
	unknown := slices.DeleteFunc(slices.Clone(topics), func(name string) bool { _, known := r.hidden[name]; return known })
	if len(unknown) > 0 {
		for name, code := range errorCodes(ctx, c, c.Any(r.source), unknown) {
			if code != 0 {
				r.hidden[name] = kafka.Denied(code)
			}
		}
	}
	return r.hidden
}
