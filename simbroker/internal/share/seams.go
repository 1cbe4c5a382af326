package share

import (
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"time"

	"github.com/lso-exporter/lso-exporter/simbroker/internal/replica"
	"github.com/lso-exporter/lso-exporter/simbroker/kafka"
)

// Replicas provides this broker's logs. replica.Broker implements it.
type Replicas interface {
	Fetch(req replica.FetchRequest, done func(replica.FetchResult))
	ListOffsets(req replica.ListOffsetsRequest) (replica.ListedOffset, error)
	Status(tp kafka.TopicPartition) (replica.PartitionStatus, bool)
}

var _ Replicas = (*replica.Broker)(nil)

// Reset determines a group's initial offset in a partition
// (share.auto.offset.reset).
type Reset struct {
	Earliest bool
	// Since is how far back to begin; 0 begins at the end, unless Earliest is set.
	Since time.Duration
}

// duration matches the ISO 8601 durations that Kafka's settings accept, such as
// P1DT2H3M4.5S, ignoring case.
var duration = regexp.MustCompile(`(?i)^P(?:(\d+)D)?(?:T(?:(\d+)H)?(?:(\d+)M)?(?:(\d+(?:\.\d*)?)S)?)?$`)

// ParseReset reads share.auto.offset.reset: latest, earliest or
// by_duration:<duration>.
func ParseReset(s string) (Reset, error) {
	switch s {
	case "latest":
		return Reset{}, nil
	case "earliest":
		return Reset{Earliest: true}, nil
	}
	text, ok := strings.CutPrefix(s, "by_duration:")
	parts := duration.FindStringSubmatch(text)
	if !ok || parts == nil {
		return Reset{}, fmt.Errorf("share.auto.offset.reset %q is none of latest, earliest and by_duration:<duration>", s)
	}
	var r Reset
	for i, unit := range []time.Duration{24 * time.Hour, time.Hour, time.Minute, time.Second} {
		n, _ := strconv.ParseFloat(parts[i+1], 64) // "" is nothing
		r.Since += time.Duration(n * float64(unit))
	}
	return r, nil
}

// Settings holds one group's configuration.
type Settings struct {
	Reset         Reset         // share.auto.offset.reset
	LockDuration  time.Duration // share.record.lock.duration.ms
	DeliveryLimit int           // share.delivery.count.limit
	MaxLocks      int           // share.partition.max.record.locks
	ReadCommitted bool          // share.isolation.level
	Renew         bool          // share.renew.acknowledge.enable
}

// DefaultSettings returns the settings of a group without overrides.
func DefaultSettings() Settings {
	return Settings{LockDuration: 30 * time.Second, DeliveryLimit: 5, MaxLocks: 2000, Renew: true}
}

// Environment holds a Broker's dependencies.
type Environment struct {
	Replicas Replicas
	Store    *Store
	// Topic returns the current name for a topic ID.
	Topic func(kafka.TopicID) (string, bool)
	// Settings holds one group's configuration.
	Settings func(groupID string) Settings
	// MaxSessions limits the broker's sessions across all groups.
	MaxSessions int
	// EndOffset requests the high watermark from a partition's leader. done is
	// called once, before the call returns or from a later event.
	EndOffset func(tp kafka.TopicPartition, done func(kafka.Offset, error))
}

// refusal is an error with Kafka's message.
type refusal struct {
	err     error
	message string
}

func refuse(err error, format string, args ...any) error {
	return &refusal{err, fmt.Sprintf(format, args...)}
}

// Error implements error.
func (r *refusal) Error() string { return r.message }

// Unwrap returns the kafka.Error.
func (r *refusal) Unwrap() error { return r.err }
