package alert

import (
	"maps"
	"slices"
	"time"

	"github.com/lso-exporter/lso-exporter/judge/condition"
	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/lag/outage"
)

// A standing says whether the rules may add to an alert what earlier exporters knew.
type standing int

const (
	// foundAtStart: an earlier exporter may have seen the problem, and may have raised its alert.
	foundAtStart standing = iota
	// foundLater: the problem began while this exporter was watching.
	foundLater
	// postponed: a reload raised the threshold, which outranks everything that is remembered.
	postponed
)

// Witnessed reports whether this exporter knows when the problem began. The rules then continue no
// earlier wait and no earlier alert. A remembered limit can still apply, through Handover.
func (a *Alert) Witnessed() bool { return a.standing != foundAtStart }

// start measures how long an exporter has been reading its present partitions.
type start struct {
	watched time.Duration
	// unobserved holds the alerts that were found at the start, and whose subjects the views have since
	// failed to show. A failed request must not make their problems look new.
	unobserved map[Key]Alert
}

// observe applies a view. previous may be nil, and current is the previous view's Set.Current. A
// sidecar starts again when it gains a partition, because another sidecar had that partition before.
func (s *start) observe(previous, view *lag.View, current bool) {
	switch {
	case previous == nil, gainsPartition(previous, view):
		s.watched = 0
	case current:
		s.watched += view.Ended.Sub(previous.Ended)
	}
}

// standing returns the standing of an alert that appears now.
func (s *start) standing(k Key) standing {
	if _, returns := s.unobserved[k]; returns || s.watched < condition.StartPeriod {
		return foundAtStart
	}
	return foundLater
}

// standingOfFault returns the standing of the alert on a Kafka fault. A single sweep shows whether the
// fault is older than the exporter.
func standingOfFault(outages *outage.Set) standing {
	if outages.Presumed != nil || outages.Fault.Inherited() {
		return foundAtStart
	}
	return foundLater
}

// noteMissing updates unobserved from the alerts of the previous view. present has those of this view.
func (s *start) noteMissing(previous map[Key]*Alert, present map[Key]int, view *lag.View) {
	for k, a := range previous {
		if _, found := present[k]; !found && a.standing == foundAtStart && a.State != Ended {
			s.unobserved[k] = *a
		}
	}
	maps.DeleteFunc(s.unobserved, func(k Key, a Alert) bool {
		_, found := present[k]
		return found || observes(view, &a)
	})
}

// gainsPartition reports whether the scope of a view has a partition that the previous scope lacked.
func gainsPartition(previous, view *lag.View) bool {
	before := previous.Scope.OrZero()
	had := make(map[string][]int32, len(before))
	for _, watch := range before {
		had[watch.Topic] = append(had[watch.Topic], watch.Partitions...)
	}
	for _, watch := range view.Scope.OrZero() {
		for _, partition := range watch.Partitions {
			if !slices.Contains(had[watch.Topic], partition) {
				return true
			}
		}
	}
	return false
}
