package proof

// LastWrite is a transaction's last record in a partition. It leads to the transaction's other
// partitions once Kafka has deleted its records in this one.
type LastWrite struct {
	ProducerID    int64 `json:"producer_id"`
	ProducerEpoch int16 `json:"producer_epoch"`
	TimestampMs   int64 `json:"timestamp_ms"`
}

// Settled is a hang of which an exporter has verified that consumers can read its committed records,
// and no others.
type Settled struct {
	Topic       string `json:"topic"`
	TopicID     string `json:"topic_id"`
	Partition   int32  `json:"partition"`
	StartOffset int64  `json:"start_offset"`
	LastWrite
}

// AddSettled adds an exporter's results.
func (s *Set) AddSettled(hangs ...Settled) { s.settled = append(s.settled, hangs...) }

// SettledAt returns an exporter's result for the hang at an offset. Only a topic ID tells the log from
// that of another cluster or of an earlier topic, so there is no result without one.
func (s *Set) SettledAt(topicID string, partition int32, start int64) (LastWrite, bool) {
	if s == nil || topicID == "" {
		return LastWrite{}, false
	}
	for _, h := range s.settled {
		if h.TopicID == topicID && h.Partition == partition && h.StartOffset == start {
			return h.LastWrite, true
		}
	}
	return LastWrite{}, false
}
