package records

import (
	"math"
	"strconv"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/collector/internal/kafka"
	"github.com/lso-exporter/lso-exporter/lag"
)

const (
	remoteStorageProperty = "remote.storage.enable"
	tieringAge            = 10 * time.Minute

	policyProperty, timeProperty, bytesProperty = "cleanup.policy", "retention.ms", "retention.bytes"

	// retentionAge is short, so that an alert ends soon after the operator has extended the
	// retention. Properties that cannot be read again are dropped after tieringAge.
	retentionAge = time.Minute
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
	if t.Denied = resource.ErrorCode == kerr.TopicAuthorizationFailed.Code; err != nil {
		return
	}
	t.read, t.Retention = now, lag.Retention{
		Read: true, Deletes: strings.Contains(kafka.Config(resource, policyProperty), "delete"),
		Tiered: kafka.Config(resource, remoteStorageProperty) == "true", Stamps: t.Stamps,
	}
	// Long.MAX_VALUE is a common way to write "forever".
	if ms >= 0 && ms < math.MaxInt64/int64(4*time.Millisecond) {
		t.Time = lag.Known(time.Duration(ms) * time.Millisecond)
	}
	if bytes, err := strconv.ParseInt(kafka.Config(resource, bytesProperty), 10, 64); err == nil && bytes >= 0 {
		t.Bytes = lag.Known(bytes)
	}
}
