// Package proof defines what is kept of a hanging transaction, so that its outcome can be
// decided after Kafka has compacted __transaction_state.
//
// A proof holds observations and no conclusion: package evidence decides from it as it does
// from the logs. It holds no key, value or header of an application's record.
// docs/reference/formats.md documents the format.
package proof

import (
	"cmp"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/recovery/logread"
)

// Key identifies a producer's open transaction in one partition of a cluster.
type Key struct {
	Topic       string `json:"topic"`
	Partition   int32  `json:"partition"`
	ProducerID  int64  `json:"producer_id"`
	StartOffset int64  `json:"start_offset"`
}

// KeyIn returns the key of a producer's transaction that starts at an offset of a partition.
func KeyIn(tp logread.TopicPartition, producer, start int64) Key {
	return Key{Topic: tp.Topic, Partition: tp.Number, ProducerID: producer, StartOffset: start}
}

// TopicPartition returns the partition of the transaction.
func (k Key) TopicPartition() logread.TopicPartition {
	return logread.TopicPartition{Topic: k.Topic, Number: k.Partition}
}

// Compare orders transactions by partition, then by start offset.
func (k Key) Compare(other Key) int {
	return cmp.Or(k.TopicPartition().Compare(other.TopicPartition()), cmp.Compare(k.StartOffset, other.StartOffset))
}

// Proof is the evidence on a producer's open records in one partition.
type Proof struct {
	ClusterID string `json:"cluster_id"`
	TopicID   string `json:"topic_id"`
	Key
	TransactionalID string  `json:"transactional_id"`
	Epochs          []Epoch `json:"epochs"`
	Offsets
}

// LastOffset returns the offset of the last record that was read, or -1.
func (p *Proof) LastOffset() int64 {
	last := int64(-1)
	for _, e := range p.Epochs {
		for _, run := range e.Runs {
			last = max(last, run.LastOffset)
		}
	}
	return last
}

// Offsets are the producer's offset commits that were open together with its records.
//
// They include those that were aborted after a leader change, with the start offset -1 if compaction
// or a failed read hides them. OffsetsUnknown is set if __consumer_offsets could not be read.
type Offsets struct {
	OpenOffsets []OpenOffsets `json:"open_offsets,omitempty"`
	// OffsetsUnknown reports that OpenOffsets may be incomplete.
	OffsetsUnknown bool `json:"offsets_unknown,omitempty"`
}

// With returns the offsets with further offset commits, each listed once.
func (o Offsets) With(more []OpenOffsets) Offsets {
	for _, added := range more {
		if !slices.ContainsFunc(o.OpenOffsets, func(c OpenOffsets) bool { return c.Partition == added.Partition && c.StartOffset == added.StartOffset }) {
			o.OpenOffsets = append(slices.Clip(o.OpenOffsets), added)
		}
	}
	return o
}

// OpenOffsets is a producer's open transaction in a partition of __consumer_offsets.
type OpenOffsets struct {
	Partition   int32 `json:"partition"`
	StartOffset int64 `json:"start_offset"`
	// ProducerEpoch is that of its first offset commit.
	ProducerEpoch int16 `json:"producer_epoch"`
	// Earlier is no longer set or used. Files of 0.7.0 and before have it, and their checksums cover it.
	Earlier bool `json:"proven_earlier,omitempty"`
}

// Epoch is the evidence on the open records of one producer epoch.
type Epoch struct {
	Records
	Markers
	// Verified reports that the brokers reject a write to a partition that its transaction
	// has not added.
	Verified bool `json:"partitions_verified,omitempty"`
	// Source is the partition of __transaction_state that has the history.
	Source string `json:"source"`
	// History is the producer's state records, oldest first and without gaps.
	History []State `json:"history"`
	// Elsewhere is the transaction's marker in another partition, if one was found.
	Elsewhere *Sighting `json:"elsewhere,omitempty"`
}

// Records locates the open records of one producer epoch.
type Records struct {
	ProducerEpoch int16 `json:"producer_epoch"`
	// Runs are in log order. They lack the records that were not read.
	Runs []Run `json:"runs"`
	// First is the transaction's first batch, if it has this epoch and is retained.
	First *FirstBatch `json:"first_batch,omitempty"`
	// Last identifies the epoch's last batch, if it is known.
	Last LastBatch `json:"last_batch,omitzero"`
}

// Run spans open records that one leader appended in one leader epoch.
type Run struct {
	LeaderEpoch int32 `json:"leader_epoch"`
	FirstOffset int64 `json:"first_offset"`
	LastOffset  int64 `json:"last_offset"`
}

// FirstBatch is the batch at a transaction's start offset.
type FirstBatch struct {
	LastOffset    int64 `json:"last_offset"`
	FirstSequence int32 `json:"first_sequence"`
	// Only reports that its epoch has no other open batch.
	Only bool `json:"only,omitempty"`
}

// LastBatch is what a leader remembers of a producer's last batch.
type LastBatch struct {
	Sequence    int32 `json:"sequence"`
	TimestampMs int64 `json:"timestamp_ms"`
}

// Markers are the producer's markers before its open records. If Previous is nil and None
// is false, they are unknown.
type Markers struct {
	// None reports that the producer has no marker in the partition.
	None bool `json:"no_previous_marker,omitempty"`
	// Previous is the last one.
	Previous *Marker `json:"previous_marker,omitempty"`
	// Recent are the last markers that ended records of Previous's producer epoch, oldest
	// first. They share its leader epoch, and have one coordinator epoch.
	Recent []Marker `json:"recent_markers,omitempty"`
}

// Marker is a transaction marker in a partition.
type Marker struct {
	Offset           int64          `json:"offset"`
	Type             logread.Marker `json:"type"`
	ProducerEpoch    int16          `json:"producer_epoch"`
	LeaderEpoch      int32          `json:"leader_epoch"`
	CoordinatorEpoch int32          `json:"coordinator_epoch"`
	WrittenMs        int64          `json:"written_ms"` // by the leader's clock
}

// Sighting is a transaction's marker in another partition.
type Sighting struct {
	// StateOffset is the offset of the transaction's Prepare record.
	StateOffset int64  `json:"state_offset"`
	Partition   string `json:"partition"`
	Marker      Marker `json:"marker"`
}

// State is one of the producer's records in __transaction_state. Its times are by the
// coordinator's clock.
type State struct {
	Offset           int64                 `json:"offset"`
	CoordinatorEpoch int32                 `json:"coordinator_epoch"`
	ProducerEpoch    int16                 `json:"producer_epoch"`
	State            kmsg.TransactionState `json:"state"`
	// UpdatedMs is when the coordinator computed the state, and AppendedMs when it wrote the
	// record. The markers of a Complete record were written between the two.
	UpdatedMs  int64 `json:"updated_ms"`
	AppendedMs int64 `json:"appended_ms"`
	// Added reports that the transaction includes the proof's partition.
	Added bool `json:"partition_added,omitempty"`
	// Version2 reports that it was written under transaction version 2.
	Version2 bool `json:"version_2,omitempty"`
	// Rotated reports that it replaces the producer ID, so its epoch is that of the new one.
	Rotated bool `json:"rotated,omitempty"`

	// Partitions are all that the transaction includes. They are not stored.
	Partitions []logread.TopicPartition `json:"-"`
}
