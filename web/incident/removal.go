package incident

import (
	"time"

	"github.com/lso-exporter/lso-exporter/judge/history"
)

// addRemovals records the removals of the view that ended now, and returns their incidents. Their
// alert is a ticket, which may be read long after its condition has ended.
func (h *History) addRemovals(removals []history.Removal, now time.Time) (begun []Incident) {
	for _, r := range removals {
		if !r.Found.Equal(now) {
			continue
		}
		h.lastID++
		i := &Incident{ID: h.lastID, Start: r.At, End: r.At, Ending: OffsetsRemoved, Groups: []string{}, Removed: &r}
		for _, last := range r.Offsets {
			i.Partitions = appendNew(i.Partitions, Partition{r.Topic, last.Partition})
		}
		h.ended = append(h.ended, i)
		begun = append(begun, *i)
	}
	return begun
}
