package lag

import "time"

// Retention says when Kafka deletes a topic's records. It is read only for topics on which
// a group is behind. It passes from a sample to its view unchanged, and is immutable.
type Retention struct {
	// Read means that the properties are known. Denied means that the DescribeConfigs ACL
	// on the topic is missing.
	Read, Denied bool

	// Deletes means that cleanup.policy includes "delete". Tiered is remote.storage.enable,
	// or redpanda.remote.write.
	Deletes, Tiered bool
	// Time is retention.ms, and Bytes is retention.bytes. Each is unknown without a limit.
	Time  OptionalInt[time.Duration]
	Bytes OptionalInt[int64]
	// Tombstones is delete.retention.ms. It is known if cleanup.policy includes "compact".
	Tombstones OptionalInt[time.Duration]
	// CompactionLag is min.compaction.lag.ms: the cleaner leaves younger records alone.
	CompactionLag time.Duration
	// Offsets is the broker's offsets.retention.minutes. It is unknown without the
	// DescribeConfigs ACL on the cluster.
	Offsets OptionalInt[time.Duration]

	// Stamps holds timestamp lookups around the groups' next records, by partition.
	Stamps map[int32][]Stamp
}

// Stamp is the result of a timestamp lookup. Times are Unix milliseconds.
type Stamp struct {
	// Every record below Offset has a timestamp below Asked.
	Asked  int64
	Offset Offset
	// Timestamp belongs to the record at Offset. It is unknown if the log ended there.
	Timestamp OptionalInt[int64]
}
