package txn

import (
	"context"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/collector/internal/broker"
	"github.com/lso-exporter/lso-exporter/collector/internal/kafka"
	"github.com/lso-exporter/lso-exporter/collector/internal/metadata"
	"github.com/lso-exporter/lso-exporter/lag"
)

// MaxPatterns limits the ACL patterns that are probed.
const MaxPatterns = 5000

// aclProbes returns one transactional ID for each pattern in the cluster's ACLs, or
// the reason why the patterns are unknown. The unused IDs already cover the wildcard.
func aclProbes(ctx context.Context, c broker.Caller) (ids []string, unknown lag.Reason) {
	id := c.Any()
	resp, failure := broker.Get[*kmsg.DescribeACLsResponse](ctx, c, id, &kmsg.DescribeACLsRequest{
		ResourceType: kmsg.ACLResourceTypeTransactionalId, ResourcePatternType: kmsg.ACLResourcePatternTypeAny,
		Operation: kmsg.ACLOperationAny, PermissionType: kmsg.ACLPermissionTypeAny,
	})
	if failure != "" {
		return nil, coordinatorReason(failure)
	}
	switch resp.ErrorCode {
	case 0, kerr.SecurityDisabled.Code: // without an authorizer, nothing is hidden
	case kerr.ClusterAuthorizationFailed.Code:
		c.ReportCode(lag.Resource{Type: lag.ResourceCluster}, lag.APIDescribeACLs, resp.ErrorCode)
		return nil, lag.ReasonNoDescribeOnCluster
	default:
		c.ReportCode(lag.BrokerResource(id), lag.APIDescribeACLs, resp.ErrorCode)
		return nil, codeReason(resp.ErrorCode)
	}
	for _, r := range resp.Resources {
		if r.ResourcePatternType == kmsg.ACLResourcePatternTypePrefixed {
			ids = append(ids, r.ResourceName+kafka.UnusedID)
		} else if r.ResourceName != "*" {
			ids = append(ids, r.ResourceName)
		}
	}
	if len(ids) > MaxPatterns {
		return nil, lag.ReasonBudget
	}
	return ids, lag.ReasonNone
}

// idsDenied reports, with a single probe, that the principal may not describe every
// transactional ID. Brokers write each denied ID to the authorizer log, so this check
// precedes requests that would be denied many.
func idsDenied(ctx context.Context, c broker.Caller) bool {
	return metadata.MayDescribeID(ctx, c, c.Any(), kafka.UnusedID) == lag.Known(false)
}

func reportIDsDenied(c broker.Caller) {
	c.ReportCode(lag.Resource{Type: lag.ResourceTransactionalIDs}, lag.APIDescribeTransactions, kerr.TransactionalIDAuthorizationFailed.Code)
}
