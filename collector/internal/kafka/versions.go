package kafka

import (
	"context"
	"fmt"

	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"
)

// versionRange is the range of versions of an API that the collector can use.
type versionRange struct{ min, max int16 }

// versions lists every API that the collector and its connections use.
//
// The lowest versions need Kafka 2.1, for the leader epochs in ListOffsets and OffsetForLeaderEpoch.
// Later releases add RequireStable (2.5), DescribeProducers (2.8), batching, ListTransactions and
// DescribeTransactions (3.0), volume sizes (3.3), ConsumerGroupDescribe (3.7), and the APIs of share
// and streams groups (4.0 and later).
var versions = map[kmsg.Key]versionRange{
	kmsg.Metadata:                  {1, 10}, // 7 adds leader epochs, 10 topic IDs; only 8 to 10 return cluster operations
	kmsg.ListOffsets:               {4, 9},  // 4 adds CurrentLeaderEpoch
	kmsg.OffsetForLeaderEpoch:      {2, 4},  // 2 adds CurrentLeaderEpoch
	kmsg.ListGroups:                {0, 5},  // 4 adds states, 5 types
	kmsg.DescribeGroups:            {0, 6},  // 6 returns GROUP_ID_NOT_FOUND for other group types (KIP-1043)
	kmsg.ConsumerGroupDescribe:     {0, 1},
	kmsg.ShareGroupDescribe:        {0, 1},
	kmsg.StreamsGroupDescribe:      {0, 0},
	kmsg.DescribeShareGroupOffsets: {0, 1},  // 1 adds the lag
	kmsg.FindCoordinator:           {0, 5},  // 4 adds batching
	kmsg.OffsetFetch:               {2, 9},  // 2 adds "all topics", 7 RequireStable, 8 batching; 10 drops topic names
	kmsg.Fetch:                     {4, 12}, // 4 adds isolation levels; 13 drops topic names
	kmsg.DescribeProducers:         {0, 0},
	kmsg.ListTransactions:          {0, 2},
	kmsg.DescribeTransactions:      {0, 0},
	kmsg.DescribeConfigs:           {1, 4},
	kmsg.DescribeACLs:              {1, 3}, // 1 adds prefixed patterns
	kmsg.DescribeLogDirs:           {1, 4}, // 4 adds volume sizes

	kmsg.ApiVersions:      {0, 4},
	kmsg.SASLHandshake:    {0, 1},
	kmsg.SASLAuthenticate: {0, 2},
}

// VersionLimits returns the lowest and highest usable version of every API.
func VersionLimits() (lowest, highest *kversion.Versions) {
	lowest, highest = new(kversion.Versions), new(kversion.Versions)
	for key, v := range versions {
		lowest.SetMaxKeyVersion(key.Int16(), v.min)
		highest.SetMaxKeyVersion(key.Int16(), v.max)
	}
	return lowest, highest
}

// Do sends req at the highest usable version, which a client may lower. A response
// in a version that is too old is an ErrAPIMissing.
func Do(ctx context.Context, client Client, broker int32, req kmsg.Request) (kmsg.Response, error) {
	key := kmsg.Key(req.Key())
	req.SetVersion(versions[key].max)
	resp, err := client.Request(ctx, broker, req)
	if err == nil && resp.GetVersion() < versions[key].min {
		return nil, fmt.Errorf("%s version %d: %w", key.Name(), resp.GetVersion(), ErrAPIMissing)
	}
	return resp, err
}
