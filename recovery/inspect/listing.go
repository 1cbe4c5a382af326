package inspect

import "github.com/lso-exporter/lso-exporter/recovery/logread"

// Status is the state of a batch's transaction in the partition.
type Status string

// The statuses.
const (
	NonTransactional Status = "non_transactional"
	Committed        Status = "committed"
	Aborted          Status = "aborted"
	Open             Status = "open"
	Unknown          Status = "unknown" // the marker is compacted or beyond the read limit
)

// Listing is the result of Read. docs/reference/formats.md documents its JSON fields.
type Listing struct {
	Format        int      `json:"format"`
	Topic         string   `json:"topic"`
	Partition     int32    `json:"partition"`
	Leader        int32    `json:"leader"`
	LogStart      int64    `json:"log_start_offset"`
	LastStable    int64    `json:"last_stable_offset"`
	HighWatermark int64    `json:"high_watermark"`
	From          int64    `json:"from_offset"`
	Next          int64    `json:"next_offset"`
	Truncated     bool     `json:"truncated"`
	Batches       []*Batch `json:"batches"`
	Summary       Summary  `json:"summary"`
}

// Batch is one record batch or marker.
type Batch struct {
	BaseOffset       int64            `json:"base_offset"`
	LastOffset       int64            `json:"last_offset"`
	Count            int32            `json:"count"`
	Size             int              `json:"size_bytes"`
	TimestampMs      int64            `json:"max_timestamp_ms"`
	LeaderEpoch      int32            `json:"leader_epoch"`
	ProducerID       *int64           `json:"producer_id,omitempty"`
	ProducerEpoch    *int16           `json:"producer_epoch,omitempty"`
	BaseSequence     *int32           `json:"base_sequence,omitempty"`
	Control          bool             `json:"control"`
	Marker           logread.Marker   `json:"marker,omitempty"`
	CoordinatorEpoch *int32           `json:"coordinator_epoch,omitempty"`
	Status           Status           `json:"status"`
	Records          []logread.Record `json:"records,omitempty"`

	folded int // the number of further batches in this row
}

// Summary divides the listed offsets by what they hold.
type Summary struct {
	Offsets   int64 `json:"offsets"`
	Readable  int64 `json:"readable"`
	Open      int64 `json:"open"`
	Unknown   int64 `json:"unknown"`
	Aborted   int64 `json:"aborted"`
	Markers   int64 `json:"markers"`
	Compacted int64 `json:"compacted"`
	// Filtered counts the records and markers of producers that were not selected.
	Filtered int64 `json:"filtered,omitempty"`
	// UnreadableShare is the share of Aborted, Markers and Compacted. It is nil for an
	// empty range.
	UnreadableShare *float64 `json:"unreadable_share,omitempty"`
}

func newBatch(b *logread.Batch) *Batch {
	row := &Batch{
		BaseOffset: b.FirstOffset, LastOffset: b.LastOffset(), Count: b.NumRecords, Size: b.Size(), TimestampMs: b.MaxTimestamp,
		LeaderEpoch: b.PartitionLeaderEpoch, Control: b.Control(), Marker: b.Marker, Status: NonTransactional,
	}
	if b.ProducerID >= 0 {
		row.ProducerID, row.ProducerEpoch = new(b.ProducerID), new(b.ProducerEpoch)
	}
	if b.FirstSequence >= 0 {
		row.BaseSequence = new(b.FirstSequence)
	}
	if b.Marker != "" {
		row.CoordinatorEpoch = new(b.CoordinatorEpoch)
	}
	if b.Transactional() {
		row.Status = statusOf(b.Marker)
	}
	return row
}

// absorb extends a row of non-transactional batches.
func (row *Batch) absorb(b *logread.Batch) {
	row.LastOffset, row.Count, row.Size = b.LastOffset(), row.Count+b.NumRecords, row.Size+b.Size()
	row.TimestampMs, row.ProducerID, row.ProducerEpoch, row.BaseSequence = max(row.TimestampMs, b.MaxTimestamp), nil, nil, nil
	row.folded++
}

func statusOf(m logread.Marker) Status {
	switch m {
	case logread.Commit:
		return Committed
	case logread.Abort:
		return Aborted
	}
	return Unknown
}

func (l *Listing) summarize() {
	s := &l.Summary
	s.Offsets = l.Next - l.From
	s.Compacted = s.Offsets - s.Filtered
	for _, b := range l.Batches {
		n := int64(b.Count)
		s.Compacted -= n
		switch {
		case b.Control:
			s.Markers += n
		case b.Status == Aborted:
			s.Aborted += n
		case b.Status == Open:
			s.Open += n
		case b.Status == Unknown:
			s.Unknown += n
		default:
			s.Readable += n
		}
	}
	if s.Offsets > 0 {
		s.UnreadableShare = new(float64(s.Aborted+s.Markers+s.Compacted) / float64(s.Offsets))
	}
}
