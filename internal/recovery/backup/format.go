// Package backup writes and reads the files in which repair saves open records.
//
// A backup is JSON Lines. Each transaction in it has a header, one line per record and
// a trailer. docs/guides/repair.md documents the fields.
package backup

import (
	"github.com/lso-exporter/lso-exporter/internal/recovery/logread"
	"github.com/lso-exporter/lso-exporter/lag"
)

// Version is the format that Create writes. Version 1 has a single transaction and no
// outcome per record, and the outcome in its header can be wrong.
const Version = 2

// Header describes one producer's open transaction in one partition.
type Header struct {
	Version         int         `json:"version"`
	ClusterID       string      `json:"cluster_id,omitempty"`
	Topic           string      `json:"topic"`
	Partition       int32       `json:"partition"`
	TransactionalID string      `json:"transactional_id,omitempty"`
	ProducerID      int64       `json:"producer_id"`
	StartOffset     int64       `json:"start_offset"`
	LogStartOffset  int64       `json:"log_start_offset"`
	Outcome         lag.Outcome `json:"transaction_outcome"`
	// Marker is the marker that repair planned to write, if any.
	Marker logread.Marker `json:"marker,omitempty"`
}

// TopicPartition returns the partition that held the records.
func (h *Header) TopicPartition() logread.TopicPartition {
	return logread.TopicPartition{Topic: h.Topic, Number: h.Partition}
}

// Record is a saved record.
type Record struct {
	ProducerEpoch int16       `json:"producer_epoch"`
	Outcome       lag.Outcome `json:"transaction_outcome"`
	logread.Record
}

// Transaction is a header with its records, in log order.
type Transaction struct {
	Header
	Records []Record
}

// The lines of a file.
type (
	headerLine struct {
		Type string `json:"type"`
		Header
	}
	recordLine struct {
		Type string `json:"type"`
		Record
	}
	trailerLine struct {
		Type    string `json:"type"`
		Records int    `json:"records"`
		More    bool   `json:"more,omitempty"` // another transaction follows
	}
)
