package incident

import (
	"slices"

	"github.com/lso-exporter/lso-exporter/judge/condition"
	"github.com/lso-exporter/lso-exporter/judge/history"
)

// addSkips records skips, and returns the incidents that they began. A group that skips again
// and again on a topic has one incident, so that it does not push out all others.
func (h *History) addSkips(skips []history.Skip) (begun []Incident) {
	known := h.lastID
	for _, k := range skips {
		at := slices.IndexFunc(h.ended, func(i *Incident) bool {
			return i.Ending == RecordsSkipped && i.Skipped[0].Group == k.Group && i.Skipped[0].Topic == k.Topic &&
				k.At.Sub(i.End) < condition.EventLasts && len(i.Skipped) < maxSkips
		})
		if at < 0 {
			h.lastID++
			at, h.ended = len(h.ended), append(h.ended, &Incident{ID: h.lastID, Start: k.At, Ending: RecordsSkipped, Groups: []string{}})
		}
		i := h.ended[at]
		i.End, i.Skipped, i.Partitions = k.At, append(i.Skipped, k), appendNew(i.Partitions, Partition{k.Topic, k.Partition})
	}
	for _, i := range h.ended {
		if i.ID > known {
			begun = append(begun, *i)
		}
	}
	return begun
}
