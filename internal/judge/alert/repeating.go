package alert

import "github.com/lso-exporter/lso-exporter/internal/judge/condition"

// withholdRepeats keeps the next transaction of a producer that only times out from paging again.
// The page on that producer stays open until it commits. A hang is another problem, and still pages.
func (t *Tracker) withholdRepeats(alerts []Alert, conditions *condition.Set) {
	for i := range alerts {
		a := &alerts[i]
		if a.Kind != condition.Stalled && a.Kind != condition.NearTimeout {
			continue
		}
		begun := a.State == Ended || t.was(a.Key, Due)
		if !begun && conditions.KeepsTimingOut(a.Transaction.Cause) {
			a.withhold()
		}
	}
}
