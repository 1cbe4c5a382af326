package groups

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/collector/internal/broker"
	"github.com/lso-exporter/lso-exporter/collector/internal/kafka"
	"github.com/lso-exporter/lso-exporter/lag"
)

const (
	isolationProperty = "share.isolation.level"
	// isolationAge is how long its value, or a denial, is cached. The broker logs each denial.
	isolationAge = 10 * time.Minute
)

type isolation struct {
	readCommitted bool
	denied        bool
	read          time.Time
}

// ReadIsolation sets the isolation level of the share groups in a result. Without the
// DescribeConfigs ACL on a group, Kafka's default of read_uncommitted applies.
func (r *Reader) ReadIsolation(ctx context.Context, round *broker.Round, result *Result) {
	now := round.Now()
	maps.DeleteFunc(r.isolations, func(_ string, i isolation) bool { return now.Sub(i.read) > 2*isolationAge })
	var due []string
	for i := range result.Groups {
		if g := &result.Groups[i]; g.Type == lag.ShareGroup && now.Sub(r.isolations[g.Name].read) >= isolationAge {
			due = append(due, g.Name)
		}
	}
	for part := range slices.Chunk(due, kafka.MaxConfigs) {
		req := kafka.DescribeConfigs(kmsg.ConfigResourceTypeGroupConfig, part, isolationProperty)
		broker.Send(ctx, round.Caller(broker.Optional, broker.Groups), round.Any(), req, func(resp *kmsg.DescribeConfigsResponse, _ broker.Origin) {
			for _, resource := range resp.Resources {
				r.isolations[resource.ResourceName] = isolation{
					readCommitted: kafka.Config(resource, isolationProperty) == "read_committed",
					denied:        resource.ErrorCode == kerr.GroupAuthorizationFailed.Code,
					read:          now,
				}
			}
		})
	}
	for i := range result.Groups {
		if g := &result.Groups[i]; g.Type == lag.ShareGroup {
			g.ShareReadCommitted = r.isolations[g.Name].readCommitted
			g.ShareIsolationDenied = r.isolations[g.Name].denied
		}
	}
}
