// Package audit reads the parts of a cluster's configuration that affect exactly-once
// processing.
package audit

import (
	"context"
	"errors"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/collector/internal/admin"
	"github.com/lso-exporter/lso-exporter/collector/internal/broker"
	"github.com/lso-exporter/lso-exporter/collector/internal/kafka"
	"github.com/lso-exporter/lso-exporter/collector/internal/metadata"
	"github.com/lso-exporter/lso-exporter/collector/internal/topology"
	"github.com/lso-exporter/lso-exporter/internal/slicesx"
	"github.com/lso-exporter/lso-exporter/lag"
)

const (
	minInSyncProperty    = "min.insync.replicas"
	uncleanProperty      = "unclean.leader.election.enable"
	maxTimeoutProperty   = "transaction.max.timeout.ms"
	verificationProperty = "transaction.partition.verification.enable"
	minLagProperty       = "min.compaction.lag.ms"
	maxLagProperty       = "max.compaction.lag.ms"
	segmentBytesProperty = "segment.bytes"
	segmentTimeProperty  = "segment.ms"
)

// Read audits the topics that filter accepts and the internal ones. It gets the metadata
// from a seed or from any broker that the round already knows.
func Read(ctx context.Context, c broker.Caller, filter func(topic string) bool) (sample lag.AuditSample) {
	order := slicesx.AppendNew(c.Pool.Seeds(), c.Brokers()...)
	var topo *topology.Topology
	// A broker that another one stands in for does not fail the audit.
	err := c.Caller(broker.Required).Race(ctx, order, kmsg.MetadataRequest{}, func(_ int32, resp *kmsg.MetadataResponse) bool {
		topo = topology.New(resp, func(name string) bool {
			return filter(name) || name == kafka.TransactionStateTopic || name == kafka.ConsumerOffsetsTopic
		})
		return true
	})
	if err != nil {
		return lag.AuditSample{Failure: strings.ReplaceAll(err.Error(), "\n", "; ")}
	}
	c.SetCluster(topo.Cluster)
	// Brokers come first, so that c.Any avoids those that are down.
	sample.Brokers = broker.Each(c.Round, c.Brokers(), func(id int32) lag.AuditedBroker { return readBroker(ctx, c.Half(), id) })
	sample.Features, sample.FeaturesGap = readFeatures(ctx, c)
	sample.Sight = lag.Sight{
		AllTopics:           metadata.MayDescribeTopic(ctx, c, c.Any(), kafka.UnusedTopic),
		AllGroups:           metadata.MayDescribeGroup(ctx, c, c.Any(), kafka.UnusedGroup),
		AllTransactionalIDs: metadata.MayDescribeID(ctx, c, c.Any(), kafka.UnusedID),
	}
	sample.Topics = topicsOf(topo)
	for part := range slices.Chunk(sample.Topics, kafka.MaxConfigs) {
		readTopicConfigs(ctx, c, part)
	}
	readProducers(ctx, c, sample.Topics, !topo.IsRedpanda())
	sample.DeniedUnused = deniedUnused(ctx, c, &sample)
	return sample
}

func topicsOf(topo *topology.Topology) (topics []lag.AuditedTopic) {
	for _, t := range topo.Sample(nil) {
		audited := lag.AuditedTopic{Name: t.Name, Internal: t.Internal}
		for _, p := range t.Partitions {
			audited.Partitions = append(audited.Partitions, lag.AuditedPartition{Number: p.Number, Leader: p.Leader, Replicas: p.Replicas})
		}
		if !t.Unreadable {
			topics = append(topics, audited)
		}
	}
	return topics
}

func readBroker(ctx context.Context, c broker.Caller, id int32) lag.AuditedBroker {
	described, failure := admin.Call(ctx, c, id, lag.APIDescribeConfigs, func(ctx context.Context, client *kadm.Client) (kadm.ResourceConfig, error) {
		all, err := client.DescribeBrokerConfigs(ctx, id)
		if err != nil {
			return kadm.ResourceConfig{}, err
		}
		return all.On(strconv.Itoa(int(id)), func(own *kadm.ResourceConfig) error { return own.Err })
	})
	b := lag.AuditedBroker{ID: lag.BrokerID(id)}
	if failure != "" {
		b.Gap = gapOf(failure, lag.GapNoDescribeConfigsOnCluster)
	}
	for _, config := range described.Configs {
		switch config.Key {
		case maxTimeoutProperty:
			b.MaxTransactionTimeout = parsedInt(time.ParseDuration(config.MaybeValue() + "ms"))
		case verificationProperty:
			b.Verification = parsed(strconv.ParseBool(config.MaybeValue()))
		}
	}
	return b
}

// parsed turns the result of a parser into an optional value.
func parsed[T any](value T, err error) lag.Optional[T] {
	if err != nil {
		return lag.Optional[T]{}
	}
	return lag.Known(value)
}

// parsedInt is parsed for a number or a duration.
func parsedInt[T lag.Int](value T, err error) (unknown lag.OptionalInt[T]) {
	if err != nil {
		return unknown
	}
	return lag.KnownInt(value)
}

func readFeatures(ctx context.Context, c broker.Caller) (unknown lag.Optional[map[string]int16], gap lag.Gap) {
	resp, failure := broker.Get[*kmsg.ApiVersionsResponse](ctx, c, c.Any(), kafka.APIVersions())
	if failure != "" {
		return unknown, gapOf(failure, lag.GapError)
	}
	if resp.ErrorCode != 0 || resp.Version < 3 {
		return unknown, lag.GapAPIMissing
	}
	levels := make(map[string]int16)
	for _, f := range resp.FinalizedFeatures {
		levels[f.Name] = f.MaxVersionLevel
	}
	return lag.Known(levels), ""
}

// readTopicConfigs does not use kadm, which requests every property and gives up at
// the first topic that is denied.
func readTopicConfigs(ctx context.Context, c broker.Caller, topics []lag.AuditedTopic) {
	unread := make(map[string]*lag.AuditedTopic)
	for i := range topics {
		unread[topics[i].Name] = &topics[i]
	}
	req := kafka.DescribeConfigs(kmsg.ConfigResourceTypeTopic, slices.Sorted(maps.Keys(unread)), minInSyncProperty, uncleanProperty)
	for i := range req.Resources {
		if r := &req.Resources[i]; r.ResourceName == kafka.TransactionStateTopic {
			r.ConfigNames = slices.Concat(r.ConfigNames, []string{minLagProperty, maxLagProperty, segmentBytesProperty, segmentTimeProperty})
		}
	}
	failure := broker.Send(ctx, c, c.Any(), req, func(resp *kmsg.DescribeConfigsResponse, _ broker.Origin) {
		for _, resource := range resp.Resources {
			t := unread[resource.ResourceName]
			if t == nil {
				continue
			}
			delete(unread, t.Name)
			t.MinInSync = parsedInt(strconv.Atoi(kafka.Config(resource, minInSyncProperty)))
			t.Unclean = parsed(strconv.ParseBool(kafka.Config(resource, uncleanProperty)))
			if t.Name == kafka.TransactionStateTopic {
				t.Compaction = compactionOf(resource)
			}
			if resource.ErrorCode != 0 {
				t.ConfigGap = gapOf(c.ReportCode(lag.TopicResource(t.Name), lag.APIDescribeConfigs, resource.ErrorCode), lag.GapNoDescribeConfigsOnTopic)
			} else if !t.MinInSync.IsKnown() || !t.Unclean.IsKnown() {
				t.ConfigGap = lag.GapAPIMissing
			}
		}
	})
	for _, t := range unread {
		t.ConfigGap = gapOf(failure, lag.GapNoDescribeConfigsOnTopic)
	}
}

func compactionOf(resource kmsg.DescribeConfigsResponseResource) lag.Optional[lag.Compaction] {
	var failure error
	number := func(property string) int64 {
		n, err := strconv.ParseInt(kafka.Config(resource, property), 10, 64)
		failure = errors.Join(failure, err)
		return n
	}
	duration := func(property string) time.Duration {
		const longestMs = math.MaxInt64 / int64(time.Millisecond) // Kafka's "never" overflows a Duration
		return time.Duration(min(number(property), longestMs)) * time.Millisecond
	}
	compaction := lag.Compaction{
		MinLag:       duration(minLagProperty),
		SegmentBytes: number(segmentBytesProperty),
		SegmentTime:  min(duration(segmentTimeProperty), duration(maxLagProperty)),
	}
	return parsed(compaction, failure)
}
