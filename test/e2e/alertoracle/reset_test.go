package alertoracle

import (
	"slices"
	"testing"
	"time"
)

// The operator follows the runbook on lost records: stop the consumers, reset the offsets, and start them again.
func TestTheResetAfterALoss(t *testing.T) {
	const freezes, deleted, resets = 20 * minute, 24 * minute, 36 * minute
	noSkip := wanted{"no page on a skip", func(s seen) bool {
		return !slices.ContainsFunc(s.alerts, func(a *alert) bool { return a.labels["alertname"] == "KafkaGroupSkippedRecords" })
	}}
	lost, skipped := notifiedBy("CommitsLost", resets), notifiedBy("SkippedRecords", resets+8*minute)
	for name, replacements := range map[string][]time.Duration{"one exporter": nil, "a replaced exporter": {resets - 3*minute}} {
		s := story{length: resets + 18*minute, scrape: minute, cluster: promptCluster, wanted: map[string]wanted{
			"to-start": allOf(lost, noSkip, quietFrom(resets+12*minute)), "earliest": allOf(lost, noSkip), "beyond": allOf(lost, skipped),
		}}
		s.settings = []string{"GROUPS_COMMIT_INTERVALS=earliest|beyond 10s"} // a new exporter sees no skip of a group that it does not know
		s.setup = func(w *world) {
			w.replacedAt(replacements...)
			w.busy("earliest", 1).emptiedAt(deleted).listen("earliest", w.unless(at(100), at(frozen), freezes, resets))
			for name, beyond := range map[string]int64{"to-start": 0, "beyond": 50} {
				input := w.busy(name, 1).emptiedAt(deleted)
				input.group().until(freezes, func(g *group) {
					g.attend(!w.within(resets-minute, resets+minute))
					switch {
					case w.now == resets:
						g.seek(0, input.logStart()+beyond)
					case w.now > resets+minute:
						g.read(plenty)
					}
				})
			}
		}
		t.Run(name, s.check)
	}
}
