package audit

import (
	"context"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/collector/internal/broker"
	"github.com/lso-exporter/lso-exporter/collector/internal/kafka"
	"github.com/lso-exporter/lso-exporter/judge/grant"
	"github.com/lso-exporter/lso-exporter/lag"
)

// deniedUnused returns the unused names on which Kafka denies an operation. They show whether a report
// may grant a wildcard. Brokers log denials, so a type is probed only if the sample lacks an ACL on it.
func deniedUnused(ctx context.Context, c broker.Caller, sample *lag.AuditSample) (denied []lag.Resource) {
	if sample.Sight.AllTopics == lag.Known(false) || slices.ContainsFunc(sample.Topics, lacksACL) {
		denied = append(denied, deniedTopics(ctx, c)...)
	}
	if sample.Sight.AllGroups == lag.Known(false) {
		denied = append(denied, deniedGroups(ctx, c)...)
	}
	if sample.Sight.AllTransactionalIDs == lag.Known(false) {
		denied = append(denied, deniedIDs(ctx, c)...)
	}
	return denied
}

func lacksACL(t lag.AuditedTopic) bool { return t.DeniesConfigs() || t.DeniesRead() }

func deniedTopics(ctx context.Context, c broker.Caller) (denied []lag.Resource) {
	req := kafka.Metadata(grant.Unused...)
	req.IncludeTopicAuthorizedOperations = true
	broker.Send(ctx, c, c.Any(), req, func(resp *kmsg.MetadataResponse, _ broker.Origin) {
		for _, t := range resp.Topics {
			if kafka.Denied(t.ErrorCode) || grant.AccessOf(t.AuthorizedOperations) == grant.Restricted {
				denied = append(denied, lag.TopicResource(kafka.String(t.Topic)))
			}
		}
	})
	return denied
}

func deniedGroups(ctx context.Context, c broker.Caller) (denied []lag.Resource) {
	req := &kmsg.DescribeGroupsRequest{Groups: grant.Unused}
	broker.Send(ctx, c, c.Any(), req, func(resp *kmsg.DescribeGroupsResponse, _ broker.Origin) {
		for _, g := range resp.Groups {
			if kafka.Denied(g.ErrorCode) {
				denied = append(denied, lag.GroupResource(g.Group))
			}
		}
	})
	return denied
}

func deniedIDs(ctx context.Context, c broker.Caller) (denied []lag.Resource) {
	req := &kmsg.DescribeTransactionsRequest{TransactionalIDs: grant.Unused}
	broker.Send(ctx, c, c.Any(), req, func(resp *kmsg.DescribeTransactionsResponse, _ broker.Origin) {
		for _, t := range resp.TransactionStates {
			if kafka.Denied(t.ErrorCode) {
				denied = append(denied, lag.Resource{Type: lag.ResourceTransactionalIDs, Name: t.TransactionalID})
			}
		}
	})
	return denied
}
