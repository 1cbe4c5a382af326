package lag

// Storage holds the results of the opt-in storage collectors. It passes from a sample to
// its view unchanged.
type Storage struct {
	Replicas []Replica // by topic, partition and broker
	LogDirs  []LogDir  // by broker and path
}

// Replica is the copy of a partition on one broker.
type Replica struct {
	Topic     string
	Partition int32
	Broker    BrokerID
	LogEnd    Offset
	// Lag is the distance to the leader's log end offset, if that was read.
	Lag OptionalInt[Count]
}

// LogDir is one log directory of a broker.
type LogDir struct {
	Broker BrokerID
	Path   string
	// Bytes is the size of all log segments, and TopicBytes the size of each monitored topic.
	Bytes      int64
	TopicBytes map[string]int64
	// The total and usable size of the directory's volume, from Kafka 3.3 on.
	VolumeBytes, UsableBytes OptionalInt[int64]
}
