package logread

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// ErrNoConfig marks a topic whose configuration the principal may not read.
var ErrNoConfig = errors.New("not authorized; grant the DescribeConfigs ACL on the topic")

// TopicConfig is what a topic does with the records that it receives.
type TopicConfig struct {
	Compacted, LogAppendTime bool
	// RetentionMs is negative if records do not expire.
	RetentionMs int64
	// SizeLimited reports that retention.bytes deletes records.
	SizeLimited bool
	// DeleteRetentionMs is the least time for which compaction keeps a transaction marker.
	DeleteRetentionMs int64
	// MaxBatchBytes is the size of the largest batch that the topic accepts.
	MaxBatchBytes int64
	// MaxPastMs and MaxFutureMs limit the distance of a timestamp from the broker's clock.
	MaxPastMs, MaxFutureMs int64
}

// TopicConfig reads the configuration of a partition's topic from its leader.
func (c *Cluster) TopicConfig(ctx context.Context, tp TopicPartition) (TopicConfig, error) {
	l, err := c.leadership(tp)
	if err != nil {
		return TopicConfig{}, err
	}
	req := &kmsg.DescribeConfigsRequest{Version: 4, Resources: []kmsg.DescribeConfigsRequestResource{{ResourceType: kmsg.ConfigResourceTypeTopic, ResourceName: tp.Topic}}}
	resp, err := Request[*kmsg.DescribeConfigsResponse](ctx, c.Source, l.leader, req)
	switch {
	case err != nil:
	case len(resp.Resources) != 1:
		err = errMalformed
	case resp.Resources[0].ErrorCode == kerr.TopicAuthorizationFailed.Code:
		err = ErrNoConfig
	default:
		err = kerr.ErrorForCode(resp.Resources[0].ErrorCode)
	}
	if err != nil {
		return TopicConfig{}, fmt.Errorf("read the configuration of %q: %w", tp.Topic, err)
	}
	values := make(map[string]string)
	for _, entry := range resp.Resources[0].Configs {
		if entry.Value != nil {
			values[entry.Name] = *entry.Value
		}
	}
	return topicConfig(values), nil
}

// defaultBatchBytes is Kafka's default of max.message.bytes.
const defaultBatchBytes = 1<<20 + 12

func topicConfig(values map[string]string) TopicConfig {
	number := func(name string, absent int64) int64 {
		n, err := strconv.ParseInt(values[name], 10, 64)
		if err != nil {
			return absent
		}
		return n
	}
	difference := number("message.timestamp.difference.max.ms", math.MaxInt64) // before Kafka 4.0
	config := TopicConfig{
		Compacted:         strings.Contains(values["cleanup.policy"], "compact"),
		LogAppendTime:     values["message.timestamp.type"] == "LogAppendTime",
		RetentionMs:       number("retention.ms", -1),
		SizeLimited:       number("retention.bytes", -1) >= 0,
		DeleteRetentionMs: number("delete.retention.ms", 0),
		MaxBatchBytes:     min(number("max.message.bytes", defaultBatchBytes), number("segment.bytes", math.MaxInt64)),
		MaxPastMs:         number("message.timestamp.before.max.ms", math.MaxInt64),
		MaxFutureMs:       number("message.timestamp.after.max.ms", math.MaxInt64),
	}
	if config.MaxPastMs == math.MaxInt64 {
		config.MaxPastMs = difference
	}
	if config.MaxFutureMs == math.MaxInt64 {
		config.MaxFutureMs = difference
	}
	if !strings.Contains(values["cleanup.policy"], "delete") {
		config.RetentionMs, config.SizeLimited = -1, false
	}
	return config
}

// Access is what the principal may do. A permission is only denied if a broker says so.
type Access struct {
	WriteDenied bool
	Marker      MarkerAccess
}

// MarkerAccess is what a broker reports on the permission to write markers.
type MarkerAccess int

// The kinds of access.
const (
	// MarkerUnreported: brokers report no operations to a principal without Describe, which may still
	// have ClusterAction.
	MarkerUnreported MarkerAccess = iota
	MarkerDenied
	// MarkerByAlter: brokers accept this only since Kafka 3.8 (KIP-1037), and do not report their release.
	MarkerByAlter
	// MarkerAllowed: every release accepts ClusterAction. A cluster without ACLs reports it too.
	MarkerAllowed
)

// markerAccess reads the bit field of the operations that are allowed on the cluster.
func markerAccess(operations int32) MarkerAccess {
	switch {
	case operations <= 0:
		return MarkerUnreported
	case operations&(1<<kmsg.ACLOperationClusterAction) != 0:
		return MarkerAllowed
	case operations&(1<<kmsg.ACLOperationAlter) != 0:
		return MarkerByAlter
	}
	return MarkerDenied
}

// Access asks for the permissions to produce to a partition and to write markers there.
func (c *Cluster) Access(ctx context.Context, tp TopicPartition) (Access, error) {
	var resp *kmsg.MetadataResponse
	err := c.Retry(ctx, func() error {
		leader, err := c.Leader(tp)
		if err != nil {
			return err
		}
		resp, err = Request[*kmsg.MetadataResponse](ctx, c.Source, leader, &kmsg.MetadataRequest{
			Version: 10, // the last one with the cluster's operations
			Topics:  []kmsg.MetadataRequestTopic{{Topic: &tp.Topic}}, IncludeClusterAuthorizedOperations: true, IncludeTopicAuthorizedOperations: true,
		})
		return err
	})
	if err != nil || len(resp.Topics) != 1 {
		return Access{}, readError(tp, cmp.Or(err, errMalformed))
	}
	onTopic := resp.Topics[0].AuthorizedOperations
	return Access{
		WriteDenied: onTopic > 0 && onTopic&(1<<kmsg.ACLOperationWrite) == 0,
		Marker:      markerAccess(resp.AuthorizedOperations),
	}, nil
}

// LacksMarkers reports whether a partition's leader lists its APIs without WriteTxnMarkers, as Redpanda does.
func (c *Cluster) LacksMarkers(ctx context.Context, tp TopicPartition) bool {
	leader, err := c.Leader(tp)
	if err != nil {
		return false
	}
	resp, err := Request[*kmsg.ApiVersionsResponse](ctx, c.Source, leader, &kmsg.ApiVersionsRequest{ClientSoftwareName: "lso-exporter", ClientSoftwareVersion: "1"})
	isMarkers := func(api kmsg.ApiVersionsResponseApiKey) bool { return api.ApiKey == kmsg.WriteTxnMarkers.Int16() }
	return err == nil && resp.ErrorCode == 0 && !slices.ContainsFunc(resp.ApiKeys, isMarkers)
}
