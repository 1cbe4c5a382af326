package forecast

import (
	"math"
	"time"

	"github.com/lso-exporter/lso-exporter/lag"
)

// Cause is why a group skipped some offsets.
type Cause string

// The causes.
const (
	// Deleted: retention or DeleteRecords removed them first. The consumer may have fetched
	// some of them before, so the range is an upper bound.
	Deleted Cause = "deleted"
	// Reset: the group then jumped to the end of the log, as auto.offset.reset=latest does.
	// These records still existed. The jump is inferred from its speed.
	Reset Cause = "reset"
)

// Skip is a range of offsets that a group passed without reading them.
type Skip struct {
	At        time.Time `json:"at"`
	Group     string    `json:"group"`
	Topic     string    `json:"topic"`
	Partition int32     `json:"partition"`
	Cause     Cause     `json:"reason"`
	// From is the first skipped offset, and To the first one after them.
	From lag.Offset `json:"from"`
	To   lag.Offset `json:"to"`
}

// Offsets returns the size of the range.
func (s Skip) Offsets() lag.Count { return lag.Count(s.To - s.From) }

// jumpFactor is how many times its usual progress a commit must advance to be a jump.
const jumpFactor = 3

// position is the state of one committed offset, as of the last view that had it. There is
// one for each committed offset of the cluster, so its size matters.
type position struct {
	committed lag.Offset
	lost      uint32  // offsets between committed and the log start
	backlog   uint32  // offsets between the position and the high watermark
	empty     uint32  // offsets after committed that are known to hold no record
	since     uint32  // when it last moved or had nothing to read, in seconds; 0 before the first view
	rate      float32 // the recent peak of its progress, in offsets per second
	record    bool    // a record was seen after committed
	overtaken bool    // committed was read while the log start was already above it
	stuck     bool    // it was stopped or blocked
	purged    bool    // deletion follows its commits
}

// pace is the timing of a group in one view, in seconds.
type pace struct {
	now      uint32
	period   float64
	interval float64 // between commits; 0 if unknown
	// ordered means that log start offsets are read before committed offsets.
	ordered bool
	// purges means that the application deletes what it has committed.
	purges bool
}

// observe applies a row whose offsets are known. If its commit skipped offsets, the result
// has the end of those that were deleted. reset means that the rest was skipped too.
func (p *position) observe(row *lag.GroupPartitionView, logStart lag.Offset, at *pace) (from, deleted lag.Offset, reset bool) {
	committed, seen := value(row.Committed), p.since > 0
	if seen && committed > p.committed {
		from, deleted, reset = p.advance(committed, logStart, value(row.LSOLag), at)
	}
	lost, moved := saturated(value(row.Lost)), !seen || committed != p.committed
	// An application that deletes what it has committed can do so between the two reads.
	p.overtaken = lost > 0 && (at.ordered || seen && committed < p.committed+lag.Offset(p.lost) || !at.purges && !p.purged)
	if moved {
		p.record, p.empty = false, 0
	}
	if moved || !row.HasUnread && row.State != lag.StateBlocked {
		p.since = at.now
	}
	switch {
	case lost == 0:
		p.empty, p.record = row.Empty, p.record || row.RecordSeen || row.State == lag.StateBlocked
	case row.LostNoRecords:
		p.empty = max(p.empty, lost)
	}
	p.committed, p.lost, p.backlog = committed, lost, saturated(value(row.HWMLag))
	p.stuck = row.State == lag.StateBlocked || row.State == lag.StateStopped
	return from, deleted, reset
}

// advance judges a commit, and learns from one that skipped nothing.
func (p *position) advance(committed, logStart lag.Offset, backlog lag.Count, at *pace) (from, deleted lag.Offset, reset bool) {
	took := max(1, float64(at.now-p.since))
	cycle := max(1.5*at.interval, 3*at.period)
	usual, progress := float64(p.rate)*min(took, cycle), float64(committed-p.committed)
	from, deleted = p.committed+lag.Offset(p.empty), logStart
	if committed < logStart {
		deleted = p.committed + lag.Offset(p.lost) // deletion has overtaken it again
		// A consumer that resets to the log start can be overtaken before every commit. Only
		// its speed tells it from one that commits records that it had fetched.
		sure := (at.ordered || p.overtaken) && !at.purges && !p.purged && p.rate > 0
		if sure && (deleted <= from || committed < deleted) && float64(committed-from) > jumpFactor*usual+1 {
			return from, committed, false
		}
	}
	atEnd := backlog <= lag.Count(committed-deleted)/4

	var skipped bool
	switch {
	case deleted <= from || committed < deleted: // or it commits records that it had fetched
	case deleted == from+1 && !p.record: // a transaction marker
	case p.overtaken:
		// Flink's commits trail its position. A usual commit that ends the backlog has read it.
		skipped = !atEnd || at.interval == 0 || took > cycle || progress > 1.5*usual
	case at.purges || p.purged: // from here on, deletion and commit lie between two sweeps
	case p.stuck && committed > logStart: // a purge ends exactly at the commit
		skipped = true
	case p.rate == 0:
	case float64(p.backlog) <= 2*usual:
		p.purged = true
	default:
		skipped = progress > jumpFactor*usual || committed > logStart && progress > 1.5*usual
	}
	if !skipped {
		p.rate = max(0.8*p.rate, float32(progress/took))
		return 0, 0, false
	}
	return from, deleted, atEnd && float64(committed-deleted) > max(1, jumpFactor*usual)
}

func saturated(n lag.Count) uint32 { return uint32(min(n, math.MaxUint32)) }
