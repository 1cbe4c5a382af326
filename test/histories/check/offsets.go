package check

import (
	"fmt"
	"slices"
)

// The names of a partition's offsets.
const (
	LogStart      = "log start offset"
	LastStable    = "last stable offset"
	HighWatermark = "high watermark"
	LogEnd        = "log end offset"
)

// ascending is the order that always holds between them.
var ascending = []string{LogStart, LastStable, HighWatermark, LogEnd}

// Offsets verifies that the offsets from a partition's leaders satisfy
//
//	log start ≤ last stable ≤ high watermark ≤ log end
//
// and that none decreases within a leader epoch. The last stable offset may be below the log start
// offset if records were deleted inside a batch (rule B9).
type Offsets struct {
	Complaints
	last map[lastKey]Sight
	cut  map[Partition]bool
}

type lastKey struct {
	at    Partition
	epoch int32
	what  string
}

// Sight is an offset from one response. The broker read it between Sent and Answered, which can
// come from any monotonic clock.
type Sight struct {
	Epoch          int32
	What           string
	Offset         int64
	Sent, Answered int64
}

// String describes the observation.
func (s Sight) String() string { return fmt.Sprintf("%s %d", s.What, s.Offset) }

// NewOffsets returns a checker that has seen nothing.
func NewOffsets() *Offsets {
	return &Offsets{last: map[lastKey]Sight{}, cut: map[Partition]bool{}}
}

// Cut notes that records of a partition may have been deleted inside a batch.
func (o *Offsets) Cut(at Partition) { o.cut[at] = true }

// See checks an offset against earlier observations. Offsets never decrease, so a response that
// arrived before this request is a lower bound for the same and for higher-ranked offsets.
func (o *Offsets) See(at Partition, s Sight) {
	for _, what := range ascending[:slices.Index(ascending, s.What)+1] {
		before, known := o.last[lastKey{at, s.Epoch, what}]
		if !known || before.Answered > s.Sent || before.Offset <= s.Offset {
			continue
		}
		if what == LogStart && s.What == LastStable && o.cut[at] {
			continue
		}
		o.add("%v, leader epoch %d: %v after %v", at, s.Epoch, s, before)
	}
	key := lastKey{at, s.Epoch, s.What}
	if before, known := o.last[key]; !known || before.Offset <= s.Offset {
		o.last[key] = s
	}
}

// Together checks the offsets of one Fetch response, which were all read at the same time. -1
// means not reported.
func (o *Offsets) Together(at Partition, logStart, lastStable, highWatermark int64) {
	switch {
	case lastStable < 0 || highWatermark < 0:
	case lastStable > highWatermark:
		o.add("%v: last stable offset %d above high watermark %d", at, lastStable, highWatermark)
	case logStart > highWatermark:
		o.add("%v: log start offset %d above high watermark %d", at, logStart, highWatermark)
	case logStart > lastStable && !o.cut[at]:
		o.add("%v: log start offset %d above last stable offset %d, and no record was deleted", at, logStart, lastStable)
	}
}
