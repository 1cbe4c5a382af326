package history

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/lso-exporter/lso-exporter/judge/denial"
	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/lag/cadence"
)

// Removal is the expiry or deletion of a running group's committed offsets on one topic.
type Removal struct {
	Key
	At time.Time `json:"at"`
	// Found is the end of the sweep that proved the removal. It is later than At if a missing ACL hid the proof.
	Found time.Time `json:"-"`
	// Offsets holds the last committed offset of each partition, by partition number.
	Offsets []Offset `json:"offsets"`
}

// Offset is the committed offset of one partition.
type Offset struct {
	Partition int32      `json:"partition"`
	Offset    lag.Offset `json:"offset"`
}

// Rescope must be called if the next view may cover other groups or topics. What it lacks
// has then not been removed.
func (s *Store) Rescope() {
	for _, subject := range s.all {
		subject.running = false
	}
	maps.DeleteFunc(s.awaited, func(_ Key, r *awaitedReader) bool { return !r.recreated })
}

// recordRemovals forgets the committed offsets that a view has shown to be gone. They were removed, unless they
// have left the scope. Those of a re-created topic must not be restored, so recordRecreations has them instead.
func (s *Store) recordRemovals(view *lag.View) {
	s.Removals = slices.DeleteFunc(s.Removals, func(r Removal) bool { return view.Ended.Sub(r.At) > subjectRetention })
	// A removal takes two sweeps. Deleting a topic deletes its offsets, and one sweep may see only that.
	oneSweep := cadence.LateAfter(0, view.Period)
	for _, subject := range s.all {
		var gone []Offset
		var listed time.Time
		for partition, last := range subject.previous.missing {
			if view.Ended.Sub(last.listed) <= oneSweep || !subject.absent(view) {
				continue
			}
			delete(subject.previous.missing, partition)
			delete(subject.stops, partition)
			if subject.leftScope(view, partition) {
				continue
			}
			gone = append(gone, Offset{partition, last.committed})
			listed = lag.Later(listed, last.listed)
		}
		if len(gone) == 0 || !subject.running {
			continue
		}
		if log := view.Topic(subject.Topic); log != nil && log.ID == subject.id {
			slices.SortFunc(gone, func(a, b Offset) int { return cmp.Compare(a.Partition, b.Partition) })
			removal := Removal{Key: subject.Key, At: view.Ended, Found: view.Ended, Offsets: gone}
			if usual := listed.Add(oneSweep + view.Period); s.denied && usual.Before(view.Ended) {
				removal.At = usual // when a sweep with all ACLs would have found it
			}
			s.Removals = append(s.Removals, removal)
		}
	}
	slices.SortFunc(s.Removals, func(a, b Removal) int {
		return cmp.Or(a.At.Compare(b.At), strings.Compare(a.Group, b.Group), strings.Compare(a.Topic, b.Topic))
	})
}

// absent reports whether a view would have shown the subject's committed offsets if they existed.
func (s *Subject) absent(view *lag.View) bool {
	g := view.Group(s.Group)
	offsetsRead := g != nil && g.Uncommitted.IsKnown()
	return offsetsRead || showsAllGroups(view)
}

// leftScope reports whether a committed offset that a view lacks may belong to another sidecar now.
func (s *Subject) leftScope(view *lag.View, partition int32) bool {
	return view.Coverage.Scoped && !slices.ContainsFunc(view.Scope.OrZero(), func(w lag.Watch) bool {
		return w.VacatedBy == s.Group && w.Topic == s.Topic && slices.Contains(w.Partitions, partition)
	})
}

// showsAllGroups reports whether a view is complete, apart from missing APIs and denials that hide no group.
func showsAllGroups(view *lag.View) bool {
	for _, m := range view.Missed {
		harmlessDenial := m.Kind == lag.MissUnauthorized && (!denial.MayHideGroups(m) || view.OfHiddenTopic(&m))
		if m.Kind != lag.MissAPIMissing && !harmlessDenial {
			return false
		}
	}
	return view.Failure == ""
}
