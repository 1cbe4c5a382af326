package diagnose

import (
	"github.com/lso-exporter/lso-exporter/internal/quote"
	"github.com/lso-exporter/lso-exporter/internal/text"
	"github.com/lso-exporter/lso-exporter/judge/condition"
	"github.com/lso-exporter/lso-exporter/lag"
)

var historyTooShort = omission{"starting", "the exporter has run for only %s, so an alert may be firing for an earlier event; try again in %s"}

// checkHistory reports an exporter that has not run for long enough to call a selection healthy. The
// alerts continue what its predecessor saw.
func (r *reporter) checkHistory() {
	needed := r.StillAfter
	if len(r.Groups) > 0 || len(r.Applications) > 0 {
		needed = condition.EventLasts // a new exporter knows of no earlier skip, series of aborts or fencing
	}
	if observed := r.judged.Observed; r.Unending && r.Narrowed() && observed < needed {
		r.omit(historyTooShort.of("exporter", text.Span(observed), text.Span(needed-observed)))
	}
}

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
		out.addNote(quote.Printable(past.Shortfall))
	}
}
