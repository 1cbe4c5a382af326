package diagnose

import (
	"github.com/lso-exporter/lso-exporter/judge/condition"
	"github.com/lso-exporter/lso-exporter/lag"
)

// unknownAtStart is what a new exporter cannot know, by how far it has got with the transaction log.
var unknownAtStart = map[lag.PastLogState]string{
	lag.PastLogUnread:   "lost markers, skips, timeouts and removed offsets",
	lag.PastLogRead:     "lost markers, skips and removed offsets",
	lag.PastLogExamined: "skips and removed offsets",
}

// describePast says what a running exporter does not know of the time before its start.
func (r *reporter) describePast() {
	out, past := r.report, r.view.PastLog
	if out.Status == Healthy && r.Unending && r.judged.Observed < condition.EventLasts {
		out.addNote(unknownAtStart[past.State] + " before the exporter's start are unknown")
	}
	if past.Shortfall != "" {
		out.addNote(printable(past.Shortfall))
	}
}
