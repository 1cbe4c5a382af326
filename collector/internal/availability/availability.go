// Package availability reads what package outage needs to decide whether Kafka serves a partition.
// It sends no request while every partition has all its replicas.
package availability

import (
	"context"
	"maps"
	"slices"
	"strconv"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/collector/internal/broker"
	"github.com/lso-exporter/lso-exporter/collector/internal/kafka"
	"github.com/lso-exporter/lso-exporter/collector/internal/topology"
	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/lag/outage"
)

const (
	minimumProperty = "min.insync.replicas"
	// minimumAge is short, because an operator can end an outage by lowering the minimum.
	minimumAge = time.Minute
	// deniedAge is longer, because the broker logs every topic that it denies.
	deniedAge = 10 * time.Minute
)

// minimum is the cached property of one topic.
type minimum struct {
	replicas int // 0 if unknown
	expires  time.Time
}

// A Reader caches the minimum ISR of the topics that lack a replica. The zero value is ready.
type Reader struct{ minimums map[string]minimum }

// Read returns the reading of a sweep. It must follow the offsets, whose requests show which brokers
// respond.
func (r *Reader) Read(ctx context.Context, round *broker.Round, topo *topology.Topology) outage.Reading {
	reading := outage.Reading{
		Brokers:      slices.Clone(round.Brokers()),
		Coordinators: map[string]int{outage.OffsetsTopic: len(topo.ConsumerOffsets), outage.TransactionTopic: len(topo.TransactionState)},
	}
	for _, id := range reading.Brokers {
		switch round.Down(id) {
		case lag.MissUnreachable, lag.MissTimeout, lag.MissSuspended:
			reading.Silent = append(reading.Silent, id)
		}
	}
	reading.Degraded = topo.Degraded(reading.Silent)
	r.readMinimums(ctx, round, reading.Degraded)
	for i := range reading.Degraded {
		reading.Degraded[i].MinInSync = r.minimums[reading.Degraded[i].Topic].replicas
	}
	return reading
}

// readMinimums reads the property of the under-replicated topics for which it has expired. A value
// that cannot be read again stays, because a fault must not end with a failed request.
func (r *Reader) readMinimums(ctx context.Context, round *broker.Round, degraded []outage.Replication) {
	needed, now := make(map[string]minimum), round.Now()
	for _, p := range degraded {
		if p.Leader >= 0 && len(p.InSync) < len(p.Replicas) {
			needed[p.Topic] = r.minimums[p.Topic]
		}
	}
	r.minimums = needed
	expired := slices.DeleteFunc(slices.Sorted(maps.Keys(needed)), func(topic string) bool { return now.Before(needed[topic].expires) })
	for topics := range slices.Chunk(expired, kafka.MaxConfigs) {
		req := kafka.DescribeConfigs(kmsg.ConfigResourceTypeTopic, topics, minimumProperty)
		broker.Send(ctx, round.Caller(broker.Lookup), round.Any(), req, func(resp *kmsg.DescribeConfigsResponse, _ broker.Origin) {
			for _, resource := range resp.Resources {
				needed[resource.ResourceName] = needed[resource.ResourceName].updated(resource, now)
			}
		})
	}
}

func (m minimum) updated(resource kmsg.DescribeConfigsResponseResource, now time.Time) minimum {
	if replicas, err := strconv.Atoi(kafka.Config(resource, minimumProperty)); err == nil {
		m.replicas = replicas
	}
	m.expires = now.Add(minimumAge)
	if kafka.Denied(resource.ErrorCode) {
		m.expires = now.Add(deniedAge)
	}
	return m
}
