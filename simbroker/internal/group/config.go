package group

import (
	"math"
	"time"
)

// Config holds the broker properties of the group coordinator, named as Kafka
// names them.
type Config struct {
	// Partitions is offsets.topic.num.partitions.
	Partitions int32
	// InitialRebalanceDelay is group.initial.rebalance.delay.ms.
	InitialRebalanceDelay time.Duration
	// MinSessionTimeout is group.min.session.timeout.ms.
	MinSessionTimeout time.Duration
	// MaxSessionTimeout is group.max.session.timeout.ms.
	MaxSessionTimeout time.Duration
	// MaxSize is group.max.size.
	MaxSize int
	// OffsetsRetention is offsets.retention.minutes.
	OffsetsRetention time.Duration
	// OffsetsRetentionCheckInterval is offsets.retention.check.interval.ms.
	OffsetsRetentionCheckInterval time.Duration
	// OffsetMetadataMaxBytes is offset.metadata.max.bytes.
	OffsetMetadataMaxBytes int
	// OffsetCommitTimeout is offsets.commit.timeout.ms.
	OffsetCommitTimeout time.Duration
	// ConsumerMaxSize is group.consumer.max.size.
	ConsumerMaxSize int
	// ConsumerAssignors is group.consumer.assignors; the first one is the default.
	ConsumerAssignors []string
	// ConsumerRegexRefresh is group.consumer.regex.refresh.interval.ms.
	ConsumerRegexRefresh time.Duration
	// ConsumerMigrationPolicy is group.consumer.migration.policy.
	ConsumerMigrationPolicy MigrationPolicy
	// ShareMaxSize is group.share.max.size.
	ShareMaxSize int
	// ShareInitializeRetry is group.share.initialize.retry.interval.ms.
	ShareInitializeRetry time.Duration
	// StreamsMaxSize is group.streams.max.size.
	StreamsMaxSize int
}

// DefaultConfig returns Kafka's defaults.
func DefaultConfig() Config {
	return Config{
		Partitions:                    50,
		InitialRebalanceDelay:         3 * time.Second,
		MinSessionTimeout:             6 * time.Second,
		MaxSessionTimeout:             30 * time.Minute,
		MaxSize:                       math.MaxInt32,
		OffsetsRetention:              7 * 24 * time.Hour,
		OffsetsRetentionCheckInterval: 10 * time.Minute,
		OffsetMetadataMaxBytes:        4096,
		OffsetCommitTimeout:           5 * time.Second,
		ConsumerMaxSize:               math.MaxInt32,
		ConsumerAssignors:             []string{UniformAssignor, RangeAssignor},
		ConsumerRegexRefresh:          10 * time.Minute,
		ConsumerMigrationPolicy:       MigrationBidirectional,
		ShareMaxSize:                  200,
		ShareInitializeRetry:          30 * time.Second,
		StreamsMaxSize:                math.MaxInt32,
	}
}

// MigrationPolicy is group.consumer.migration.policy. It determines which
// non-empty groups may switch protocols.
type MigrationPolicy string

// The policies, named as in Kafka.
const (
	MigrationBidirectional MigrationPolicy = "bidirectional"
	MigrationUpgrade       MigrationPolicy = "upgrade"
	MigrationDowngrade     MigrationPolicy = "downgrade"
	MigrationDisabled      MigrationPolicy = "disabled"
)

// Upgrades reports whether a classic group may become a consumer protocol
// group.
func (p MigrationPolicy) Upgrades() bool {
	return p == MigrationBidirectional || p == MigrationUpgrade
}

// Downgrades reports whether a consumer protocol group may become a classic
// group.
func (p MigrationPolicy) Downgrades() bool {
	return p == MigrationBidirectional || p == MigrationDowngrade
}

// The server-side assignors, named as in Kafka.
const (
	UniformAssignor = "uniform" // of the consumer protocol
	RangeAssignor   = "range"   // of the consumer protocol
	SimpleAssignor  = "simple"  // of share groups
)
