package records

import (
	"math"
	"strconv"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/collector/internal/kafka"
	"github.com/lso-exporter/lso-exporter/judge/forecast"
	"github.com/lso-exporter/lso-exporter/lag"
)

const (
	remoteStorageProperty   = "remote.storage.enable"
	redpandaStorageProperty = "redpanda.remote.write"
	tieringAge              = 10 * time.Minute

	policyProperty, timeProperty, bytesProperty = "cleanup.policy", "retention.ms", "retention.bytes"
	tombstonesProperty, compactionLagProperty   = "delete.retention.ms", "min.compaction.lag.ms"

	// retentionAge is short, so that an alert ends soon after the operator has extended the
	// retention. Properties that cannot be read again are dropped after tieringAge.
	retentionAge = time.Minute

	// offsetsProperty changes only with a restart of the brokers, which also log each denied request.
	offsetsProperty = "offsets.retention.minutes"
	offsetsAge      = time.Hour
)

// retention is the state of one topic.
type retention struct {
	lag.Retention
	id               lag.TopicID
	sent, read, used time.Time
}

// due reports whether to read the properties. The broker logs every topic that it denies.
func (t *retention) due(now time.Time) bool {
	return now.Sub(t.sent) >= tieringAge || !t.Denied && now.Sub(t.sent) >= retentionAge
}

func (t *retention) apply(resource kmsg.DescribeConfigsResponseResource, now time.Time) {
	ms, err := strconv.ParseInt(kafka.Config(resource, timeProperty), 10, 64)
	t.Denied = resource.ErrorCode == kerr.TopicAuthorizationFailed.Code
	if err != nil {
		return
	}
	policy := kafka.Config(resource, policyProperty)
	t.read, t.Retention = now, lag.Retention{
		Read: true, Deletes: strings.Contains(policy, "delete"), Time: limit(ms), Stamps: t.Stamps,
		Tiered: kafka.Config(resource, remoteStorageProperty) == "true" || kafka.Config(resource, redpandaStorageProperty) == "true",
	}
	if ms, err := strconv.ParseInt(kafka.Config(resource, tombstonesProperty), 10, 64); err == nil && strings.Contains(policy, "compact") {
		t.Tombstones = limit(ms)
	}
	if ms, err := strconv.ParseInt(kafka.Config(resource, compactionLagProperty), 10, 64); err == nil {
		var finite bool
		t.CompactionLag, finite = limit(ms).Get()
		if !finite {
			t.Tombstones = lag.OptionalInt[time.Duration]{}
		}
	}
	if bytes, err := strconv.ParseInt(kafka.Config(resource, bytesProperty), 10, 64); err == nil && bytes >= 0 {
		t.Bytes = lag.KnownInt(bytes)
	}
}

// limit converts a property in milliseconds. -1 and Long.MAX_VALUE both mean "forever".
func limit(ms int64) (none lag.OptionalInt[time.Duration]) {
	if ms < 0 || ms >= math.MaxInt64/int64(4*time.Millisecond) {
		return none
	}
	return lag.KnownInt(time.Duration(ms) * time.Millisecond)
}

// offsetRetention returns a broker's offsets.retention.minutes.
func offsetRetention(resource kmsg.DescribeConfigsResponseResource) (unknown lag.OptionalInt[time.Duration]) {
	minutes, err := strconv.ParseInt(kafka.Config(resource, offsetsProperty), 10, 32)
	if err != nil {
		return unknown
	}
	return limit(minutes * time.Minute.Milliseconds())
}

// A search is that of one partition, with its topic's properties.
type search struct {
	forecast.Search
	topic *retention // nil if no group waits on the partition
}
