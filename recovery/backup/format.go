// Package backup writes and reads the files in which repair saves open records.
//
// A backup is JSON Lines. Each transaction in it has a header, one line per record and
// a trailer. docs/reference/formats.md documents the fields.
package backup

import (
	"encoding/json"
	"iter"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/recovery/logread"
	"github.com/lso-exporter/lso-exporter/recovery/proof"
)

// Version is the format that Create writes. Version 1 has a single transaction and no
// outcome per record, and the outcome in its header can be wrong. Version 2 lacks the
// topic ID, the partition count, the time, the open offsets, codecs and binary header keys.
// Version 3 lacks checksums.
const Version = 4

// Header describes one producer's open transaction in one partition.
type Header struct {
	Version         int         `json:"version"`
	ClusterID       string      `json:"cluster_id,omitempty"`
	Topic           string      `json:"topic"`
	TopicID         string      `json:"topic_id,omitempty"`
	Partition       int32       `json:"partition"`
	PartitionCount  int         `json:"partition_count,omitempty"`
	TransactionalID string      `json:"transactional_id,omitempty"`
	ProducerID      int64       `json:"producer_id"`
	StartOffset     int64       `json:"start_offset"`
	LogStartOffset  int64       `json:"log_start_offset"`
	Outcome         lag.Outcome `json:"transaction_outcome"`
	// Marker is the marker that repair planned to write, if any.
	Marker logread.Marker `json:"marker,omitempty"`
	// SavedMs is a time at which the transaction was still open.
	SavedMs int64 `json:"saved_ms,omitempty"`
	proof.Offsets
	// Boundary is the probable last offset of a committed transaction that later records follow.
	Boundary *int64 `json:"boundary,omitempty"`
	// Proof is the evidence behind the outcomes, as package proof encodes it.
	Proof json.RawMessage `json:"proof,omitempty"`
}

// TopicPartition returns the partition that held the records.
func (h *Header) TopicPartition() logread.TopicPartition {
	return logread.TopicPartition{Topic: h.Topic, Number: h.Partition}
}

// Record is a saved record.
type Record struct {
	ProducerEpoch int16       `json:"producer_epoch"`
	Outcome       lag.Outcome `json:"transaction_outcome"`
	// Codec is the compression of the record's batch, as numbered in Kafka's protocol.
	Codec kgo.CompressionCodecType `json:"codec,omitempty"`
	logread.Record
	// Line locates a record that was read from a file.
	Line Line `json:"-"`
}

// Line is a range of bytes in a file. For a record that Kafka supplies in place of a backup, Start is
// its offset, and Length the average of the lines around it.
type Line struct{ Start, Length int64 }

// Transaction is a header with its records.
type Transaction struct {
	Header
	// Records yields them in log order, each time it is called. An error is the last element.
	Records iter.Seq2[Record, error]
	// Reread returns a record again. It is nil unless the records come from a backup.
	Reread func(Line) (Record, error)
}

// Is reports whether the header describes a producer's transaction that starts at an offset.
func (h *Header) Is(tp logread.TopicPartition, producer, start int64) bool {
	return h.TopicPartition() == tp && h.ProducerID == producer && h.StartOffset == start
}

// The lines of a file.
type (
	headerLine struct {
		Type string `json:"type"`
		Header
		Checksum string `json:"crc32c"`
	}
	recordLine struct {
		Type string `json:"type"`
		Record
		Checksum string `json:"crc32c"`
	}
	trailerLine struct {
		Type    string `json:"type"`
		Records int    `json:"records"`
		More    bool   `json:"more,omitempty"` // another transaction follows
	}
)
