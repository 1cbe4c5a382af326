package commitlog

import "time"

// TimestampType is message.timestamp.type.
type TimestampType int8

// Timestamp types, by their attribute bit.
const (
	CreateTime    TimestampType = 0
	LogAppendTime TimestampType = 1
)

// Compression is compression.type: either the codec that the leader
// recompresses batches with, or AsProduced.
type Compression int8

// AsProduced keeps each batch's own codec.
const AsProduced Compression = 0

// CompressTo returns the compression.type for a codec, which may be
// Uncompressed.
func CompressTo(c Codec) Compression { return Compression(c) + 1 }

// codec returns the codec with which to store a produced batch.
func (c Compression) codec(produced Codec) Codec {
	if c == AsProduced {
		return produced
	}
	return Codec(c - 1)
}

// Config holds a topic's log properties.
type Config struct {
	SegmentBytes       int64         // segment.bytes
	SegmentTime        time.Duration // segment.ms
	SegmentJitter      time.Duration // segment.jitter.ms
	SegmentIndexBytes  int           // segment.index.bytes
	RetentionTime      time.Duration // retention.ms; negative for no limit
	RetentionBytes     int64         // retention.bytes; negative for no limit
	Delete             bool          // cleanup.policy contains delete
	Compact            bool          // cleanup.policy contains compact
	TimestampType      TimestampType // message.timestamp.type
	TimestampBeforeMax time.Duration // message.timestamp.before.max.ms
	TimestampAfterMax  time.Duration // message.timestamp.after.max.ms
	Compression        Compression   // compression.type
	MaxMessageBytes    int           // max.message.bytes
	IndexIntervalBytes int           // index.interval.bytes

	MinCleanableDirtyRatio float64       // min.cleanable.dirty.ratio
	MinCompactionLag       time.Duration // min.compaction.lag.ms
	MaxCompactionLag       time.Duration // max.compaction.lag.ms
	DeleteRetention        time.Duration // delete.retention.ms
}

// segmentTime returns the maximum age of a segment. A compacted log also rolls
// after max.compaction.lag.ms, because the active segment is never cleaned.
func (c Config) segmentTime() time.Duration {
	if c.Compact && c.MaxCompactionLag > 0 {
		return min(c.SegmentTime, c.MaxCompactionLag)
	}
	return c.SegmentTime
}

// DefaultConfig returns Kafka 4.3's defaults.
func DefaultConfig() Config {
	return Config{
		SegmentBytes:       1 << 30,
		SegmentTime:        7 * 24 * time.Hour,
		SegmentIndexBytes:  10 << 20,
		RetentionTime:      7 * 24 * time.Hour,
		RetentionBytes:     -1,
		Delete:             true,
		TimestampBeforeMax: 1<<63 - 1,
		TimestampAfterMax:  time.Hour,
		MaxMessageBytes:    1<<20 + overheadBytes,
		IndexIntervalBytes: 4096,

		MinCleanableDirtyRatio: 0.5,
		MaxCompactionLag:       1<<63 - 1,
		DeleteRetention:        24 * time.Hour,
	}
}
