package groups

import (
	"context"
	"fmt"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/collector/internal/broker"
	"github.com/lso-exporter/lso-exporter/lag"
)

// The first API versions with a feature. Kafka before 3.0 and some compatible
// services lack batching, so that each group costs a request.
const (
	batchedFindVersion  = 4 // FindCoordinator
	stableFetchVersion  = 7 // OffsetFetch with RequireStable
	batchedFetchVersion = 8 // OffsetFetch
)

// MaxUnbatched limits the single-group requests per broker, API and sweep.
const MaxUnbatched = 1000

// sendUnbatched sends one request per item, at most limit, and counts the remaining
// items as errors. It returns how many it handled.
func sendUnbatched[T any, R kmsg.Response](ctx context.Context, c broker.Caller, id int32, api lag.API, items []T, limit int, request func(...T) kmsg.Request, apply func(R, broker.Origin)) int {
	requests := make([]kmsg.Request, min(len(items), limit))
	for i := range requests {
		requests[i] = request(items[i])
	}
	done, failure := broker.Pipeline(ctx, c, id, requests, apply)
	if failure == "" && done < len(items) {
		c.Report(lag.Miss{
			Kind: lag.MissDeadline, Resource: lag.BrokerResource(id), API: api, Count: len(items) - done,
			Detail: fmt.Sprintf("%s: this broker needs one request per group, and a sweep sends at most %d within sweep.timeout; narrow groups.include", api, MaxUnbatched),
		})
	}
	return done
}

// fetchedGroups returns the groups of an OffsetFetch response of any version.
func fetchedGroups(resp *kmsg.OffsetFetchResponse, from broker.Origin) []kmsg.OffsetFetchResponseGroup {
	if resp.Version >= batchedFetchVersion {
		return resp.Groups
	}
	g := kmsg.NewOffsetFetchResponseGroup()
	g.Group, g.ErrorCode = from.Request.(*kmsg.OffsetFetchRequest).Group, resp.ErrorCode
	for i := range resp.Topics {
		t := kmsg.NewOffsetFetchResponseGroupTopic()
		t.Topic = resp.Topics[i].Topic
		for _, p := range resp.Topics[i].Partitions {
			t.Partitions = append(t.Partitions, kmsg.OffsetFetchResponseGroupTopicPartition(p))
		}
		g.Topics = append(g.Topics, t)
	}
	return []kmsg.OffsetFetchResponseGroup{g}
}
