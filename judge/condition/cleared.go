package condition

import (
	"cmp"
	"encoding/base64"
	"fmt"
	"slices"
	"time"

	"github.com/lso-exporter/lso-exporter/judge/history"
	"github.com/lso-exporter/lso-exporter/lag"
)

// Two markers end an idle partition, and its consumer stays before them. Once they have expired, no new
// exporter can find out that they were no records. The exporter that saw them therefore clears their
// offsets, and the rules remember that.

// A Boundary is the end of some offsets that follow a group's committed offset on a partition.
type Boundary struct {
	// Key names the group and the partition. It differs for a re-created topic, whose offsets recur.
	Key, Group string
	// End is the first offset after them.
	End lag.Offset
}

const (
	// clearedAfter is how long a group must stay before markers until they are cleared. It exceeds the usual
	// checkpoint intervals, so that a busy topic costs no series.
	clearedAfter = 15 * time.Minute
	// mostCleared limits the series for markers that still exist. They are needed only if the markers
	// expire just while no exporter runs.
	mostCleared = 1000
)

func boundaryOf(h *history.Subject, partition int32, end lag.Offset) Boundary {
	prefix := fmt.Sprintf("cleared/%s/%d/", base64.RawURLEncoding.EncodeToString(h.Log.ID[:]), partition)
	return Boundary{Key: topicKey(prefix, h), Group: h.Group, End: end}
}

// clearEmptyRanges clears the offsets that are known to hold no record. A single offset begins no alert anyway.
func (s *evaluation) clearEmptyRanges() {
	type emptyRange struct {
		h   *history.Subject
		row *lag.GroupPartitionView
	}
	var deleted, idle []emptyRange
	for _, h := range s.history.Subjects {
		if h.MostKnownEmpty() <= 1 {
			continue
		}
		for i := range h.TopicView.Partitions {
			switch row := &h.TopicView.Partitions[i]; {
			case h.KnownEmpty(row) <= 1:
			case row.Lost.OrZero() > 0:
				deleted = append(deleted, emptyRange{h, row})
			case row.UnchangedFor >= clearedAfter:
				idle = append(idle, emptyRange{h, row})
			}
		}
	}
	slices.SortStableFunc(idle, func(a, b emptyRange) int { return cmp.Compare(b.row.UnchangedFor, a.row.UnchangedFor) })
	for _, r := range slices.Concat(deleted, idle[:min(len(idle), mostCleared)]) {
		s.clear(boundaryOf(r.h, r.row.Partition, r.row.Committed.OrZero()+r.h.KnownEmpty(r.row)))
	}
}

func (s *evaluation) clear(b Boundary) { s.set.Cleared[b.Key] = b }

// inheritedGaps returns Condition.Gaps for the gaps behind an alert.
func inheritedGaps(h *history.Subject, gaps []history.Gap) (ends []Boundary) {
	for _, g := range gaps {
		if !g.Inherited {
			return nil
		}
		ends = append(ends, boundaryOf(h, g.Partition, g.End))
	}
	// A partition that returns to a sidecar's scope can have two gaps. The later one covers both.
	slices.SortFunc(ends, func(a, b Boundary) int { return cmp.Or(cmp.Compare(a.Key, b.Key), cmp.Compare(b.End, a.End)) })
	return slices.CompactFunc(ends, func(a, b Boundary) bool { return a.Key == b.Key })
}

// gapsOf returns the gaps of some partitions that can begin an alert.
func gapsOf(h *history.Subject, affected []*lag.GroupPartitionView) (gaps []history.Gap) {
	for _, row := range affected {
		if g := h.GapOf(row); g.Contents >= history.PerhapsMarkers {
			gaps = append(gaps, g)
		}
	}
	return gaps
}

// worstOf returns the least harmless contents of some gaps.
func worstOf(gaps []history.Gap) (worst history.Contents) {
	for _, g := range gaps {
		worst = max(worst, g.Contents)
	}
	return worst
}
