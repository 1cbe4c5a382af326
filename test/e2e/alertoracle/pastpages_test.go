package alertoracle

import (
	"cmp"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/lso-exporter/lso-exporter/test/promtool"
)

// massStopSize is the number of groups from which KafkaGroupMassStop fires.
const massStopSize = 10

// aBadNight has a group that stops twice, a mass stop, a ticket, and a time without an exporter.
func aBadNight(replaced time.Duration) *story {
	return &story{length: 95 * minute, scrape: minute, setup: func(w *world) {
		w.replacedAt(replaced)
		w.absent = func() bool { return w.now >= 80*minute }
		orders := w.busy("orders", 1)
		orders.consumer("billing", w.unless(at(plenty), at(frozen), 10*minute, 30*minute, 55*minute, 65*minute))
		for n := range massStopSize {
			orders.consumer(fmt.Sprint("mass-", n), w.unless(at(plenty), at(frozen), 38*minute, 48*minute))
		}
		w.topic("ledger", partitions)
		w.once(5*minute, func() {
			p := w.initProducerFor("ledger-0", minute)
			p.begin("ledger")
			p.write("ledger")
		})
	}, settings: []string{"COLLECTORS_TXNLOG=true"}}
}

// Two replicas are replaced during the first page.
func TestRecipeThePagesOfThePastWeek(t *testing.T) {
	promtool.Require(t)
	t.Parallel()
	db := play(t, aBadNight(20*minute))
	db.addReplica(play(t, aBadNight(22*minute)))

	type page struct {
		name         string
		began, lasts time.Duration
	}
	var listed []page
	for _, row := range db.evaluate(t, "groups: []", recipe(t, "The pages of the past week", "promql\n")) {
		began, err := time.ParseDuration(row.Labels["began"] + "s") // promtool's time starts at 0
		must(t, err)
		name := fmt.Sprint(row.Labels["alertname"], " ", row.Labels["group"], " ", row.Labels["topic"])
		listed = append(listed, page{name, began, time.Duration(row.Value) * minute})
	}
	slices.SortFunc(listed, func(a, b page) int { return cmp.Or(cmp.Compare(a.name, b.name), cmp.Compare(a.began, b.began)) })

	// A stop pages after six minutes, and its page stays for five minutes after the recovery.
	want := []page{
		{"KafkaGroupMassStop  ", 44 * minute, 11 * minute},
		{"KafkaGroupStopped billing orders", 16 * minute, 19 * minute},
		{"KafkaGroupStopped billing orders", 61 * minute, 9 * minute},
	}
	for n := range massStopSize {
		want = append(want, page{fmt.Sprint("KafkaGroupStopped mass-", n, " orders"), 44 * minute, 9 * minute})
	}
	want = append(want, page{"LSOExporterDown  ", 80 * minute, 11 * minute}) // pending for five minutes
	const tolerance = 2 * minute                                             // a scrape and an evaluation
	if !slices.EqualFunc(listed, want, func(a, b page) bool {
		return a.name == b.name && (a.began-b.began).Abs() <= tolerance && (a.lasts-b.lasts).Abs() <= tolerance
	}) {
		t.Errorf("the query lists\n%v\nwant\n%v", listed, want)
	}
	if !slices.ContainsFunc(db.alerts(t), func(a *alert) bool { return a.labels["severity"] == "warning" }) {
		t.Error("the story has no ticket for the query to leave out")
	}
}
