package alert

import (
	"slices"
	"time"

	"github.com/lso-exporter/lso-exporter/judge/condition"
	"github.com/lso-exporter/lso-exporter/judge/delay"
	"github.com/lso-exporter/lso-exporter/judge/handover"
	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/lag/identity"
)

// An application that reads and writes in transactions has two symptoms when it is stuck: its group
// stops, and its transactions stall or abort. The symptom that is due first pages, and stands for the
// other. A deadline or a hang still pages.

// sameOnset is the most by which a stall may be older than a stop that it stands for. A stop counts
// from a minute after the first unread record. A later stop is a new problem.
const sameOnset = 3 * time.Minute

// producerOf returns the application that has failed together with a stopped group, or "". A name that
// is only similar to the group's does not link a transaction.
func (w *writer) producerOf(stop *condition.Condition) string {
	if stop.Kind.Alert != condition.Stopped.Alert {
		return ""
	}
	g := w.view.Group(stop.Group)
	for _, stall := range w.relatedTo(g) {
		cause := stall.Cause
		if cause.Verdict.NeedsRepair() || identity.Shared(cause.Application) || w.view.DeclaredApart(stop.Group, cause.Application) {
			continue
		}
		if linked := stall.likeness == identity.Equal || stall.holdsOffsets; linked && stall.spans(stop) && !w.stoppedEarlier(g, stop, stall.Condition) {
			return cause.Application
		}
	}
	return stop.Producer
}

// stoppedEarlier reports whether a declared application's group had stopped well before one of its transactions
// stalled. A stop that is older than this exporter has only the age of its records to show that. An entry can have many
// groups, and one that has been dead for days must not stand for the next stall.
func (w *writer) stoppedEarlier(g *lag.GroupView, stop, stall *condition.Condition) bool {
	olderThanExporter := w.conditions.Observed-stop.For <= sameOnset
	return g.Application == stall.Cause.Application && olderThanExporter && slices.ContainsFunc(stop.Rows, func(row *lag.GroupPartitionView) bool {
		return row.LSOLagFor.OrZero()-stall.For > sameOnset
	})
}

// joinSymptoms keeps the second symptom of an application from paging. was tests the state
// that an alert had in the previous view.
func joinSymptoms(alerts []Alert, was func(Key, State) bool) {
	ofProducers := make(map[string][]*Alert) // by application
	for i := range alerts {
		a := &alerts[i]
		producerFails := a.Kind == condition.Stalled || a.Kind == condition.NotCommitting
		if producerFails && a.State != Ended {
			ofProducers[a.Application()] = append(ofProducers[a.Application()], a)
		}
	}
	for i := range alerts {
		stop := &alerts[i]
		if stop.producer == "" || stop.State == Ended {
			continue
		}
		for _, producer := range ofProducers[stop.producer] {
			producerHasPaged := producer.State == Due && was(producer.Key, Due)
			stopPages := stop.State == Due && !stop.Handover.AsksForLimit() // otherwise the rules may delay the stop
			stalledTogether := producer.Kind == condition.Stalled && producer.For-stop.For <= sameOnset
			switch {
			case producerHasPaged && stalledTogether && !was(stop.Key, Due):
				stop.yield(delay.SameApplication)
			case stopPages && !producerHasPaged:
				producer.yield(delay.SameApplication)
				if producer.For >= producer.threshold {
					stop.Handover.Pause = handover.Pause{} // the producer would page now, so the stop must
				}
			}
		}
	}
}
