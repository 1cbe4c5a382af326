package condition

import (
	"cmp"
	"slices"

	"github.com/lso-exporter/lso-exporter/judge/handover"
	"github.com/lso-exporter/lso-exporter/judge/history"
	"github.com/lso-exporter/lso-exporter/lag"
)

// Two markers end an idle partition, and its consumer stays before them. Once they have expired, no new
// exporter can find out that they were no records. The exporter that saw them therefore clears their
// offsets, and the rules remember that.

// inheritedGaps returns handover.Request.Gaps for the gaps behind an alert.
func inheritedGaps(h *history.Subject, gaps []history.Gap) (ends []handover.Boundary) {
	for _, g := range gaps {
		if !g.Inherited {
			return nil
		}
		ends = append(ends, handover.BoundaryOf(h, g.Partition, g.End))
	}
	// A partition that returns to a sidecar's scope can have two gaps. The later one covers both.
	slices.SortFunc(ends, func(a, b handover.Boundary) int { return cmp.Or(cmp.Compare(a.Key, b.Key), cmp.Compare(b.End, a.End)) })
	return slices.CompactFunc(ends, func(a, b handover.Boundary) bool { return a.Key == b.Key })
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
