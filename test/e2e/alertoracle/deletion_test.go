package alertoracle

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/lso-exporter/lso-exporter/diagnose"
	"github.com/lso-exporter/lso-exporter/monitor"
)

const retentionTicket = "KafkaGroupRetentionNear"

var noLoss = wanted{"no alert on retention or loss", func(s seen) bool {
	return !slices.ContainsFunc(s.alerts, func(a *alert) bool {
		name := a.labels["alertname"]
		return strings.Contains(name, "Retention") || name == "KafkaGroupCommitsLost" || name == "KafkaGroupSkippedRecords"
	})
}}

// oneRetentionTicket wants that alert once, within toldWithin of two times, and no page.
func oneRetentionTicket(from, to time.Duration) wanted {
	return allOf(noPage, wanted{fmt.Sprintf("%s once, from %v to %v", retentionTicket, from, to), func(s seen) bool {
		own := slices.DeleteFunc(slices.Clone(s.alerts), func(a *alert) bool { return a.labels["alertname"] != retentionTicket })
		soonAfter := func(got, want time.Duration) bool { return got >= want-minute && got <= want+toldWithin }
		return len(own) == 1 && soonAfter(own[0].from, from) && soonAfter(own[0].to, to)
	}})
}

// emptiedAt deletes all records of a topic at one time.
func (t *topic) emptiedAt(at time.Duration) *topic {
	t.once(at, func() { t.deleteBefore(t.end[0]) })
	return t
}

var deletionStories = []*story{{
	name: "no group is late", length: 90 * minute, scrape: minute, cluster: promptCluster,
	settings: []string{"SWEEP_INTERVAL=30s", "GROUPS_COMMIT_INTERVALS=declared-.* 30m", "ALERTS_EPHEMERAL_GROUPS=.*-exempt"},
	setup: func(w *world) {
		job, checkpoints := w.during(30*minute, 0, 2*minute, plenty), w.during(10*minute, 0, w.tick, plenty)
		emptied := w.busy("emptied", 1).emptiedAt(66 * minute)
		emptied.listen("learned", job)
		emptied.listen("returns-soon", w.during(17*minute, 0, minute, plenty))
		emptied.listen("declared-exempt", w.during(25*minute, 0, 2*minute, plenty))
		emptied.listen("declared-assigns", job).assigns = true
		emptied.listen("flink", checkpoints).assigns = true
		emptied.listen("sink", func() int64 { return max(frozen, checkpoints()) })
		emptied.listen("lagging", w.unless(at(plenty), at(5), 55*minute, 66*minute))

		w.retained("too-short", 20*minute).listen("declared-loses", job)
		enough := w.retained("enough", 39*minute)
		enough.listen("declared-punctual", job)
		enough.listen("declared-misses", w.unless(job, at(gone), hour, never))

		early := w.only(0, 12*minute, 42*minute, 64*minute)
		w.topic("early-input", 1, "retention.ms", "2100000").fed(early).listen("early-input", job)

		w.busy("queue", 1).listen("declared-purges", job).purges = true
		w.busy("recovers-queue", 1).listen("recovers", w.unless(at(plenty), at(frozen), 40*minute, 44*minute)).purges = true
		w.retained("samples", 20*minute).listen("test", w.lives(5*minute, 15*minute))
	},
	paged: dueBy{
		"learned": 72 * minute, "returns-soon": 69 * minute, "lagging": 67 * minute, "declared-loses": 30 * minute, "declared-misses": 66 * minute,
	},
	says: map[string][]string{"learned": {"has lost records"}, "returns-soon": {"skipped"}, "lagging": {"skipped"}, "declared-misses": {"retention.ms"}},
	wanted: map[string]wanted{
		"declared-(exempt|punctual|purges)|early-input|flink|sink|recovers|test": noLoss,

		"declared-assigns": allOf(noPage, firesBetween(retentionTicket, 66*minute, 69*minute)),
		"declared-misses":  notifiedBy("RetentionImminent", 68*minute),
	},
}, {
	name: "markers and records expire in each pause, and no Fetch tells them apart", length: 65 * minute, scrape: minute, cluster: promptCluster,
	describeOnly: true, settings: []string{"SWEEP_INTERVAL=30s", "GROUPS_COMMIT_INTERVALS=.* 30m"},
	setup: func(w *world) {
		batches, p := w.topic("batches", partitions, "retention.ms", "900000"), w.initProducerFor("loader-0", minute)
		var readable int64
		w.each(func() {
			if w.every(30 * minute) {
				p.transact("batches")
				readable = batches.end[0]
				p.begin("batches")
				p.write("batches")
				p.end(false)
			}
		})
		markers := batches.groupNamed("markers")
		w.each(func() {
			markers.attend(w.now%(30*minute) < 2*minute)
			if w.now%(30*minute) == minute {
				markers.seekAll(readable)
			}
		})
		w.topic("rare", 1).fed(w.only(0, 35*minute, 36*minute)).emptiedAt(40*minute).listen("records", w.during(30*minute, 0, 2*minute, plenty))
	},
	paged: dueBy{"records": 46 * minute}, wanted: map[string]wanted{"markers": nothing},
}, {
	name: "a blocked reader commits its reset position", length: 40 * minute, scrape: minute, cluster: promptCluster,
	setup: func(w *world) {
		quotes, p := w.busy("quotes", 1), w.initProducerFor("pricer-0", hour)
		lso := int64(plenty)
		w.once(proven, func() { lso = p.writeTo("quotes", 0) - 1 })
		w.once(proven+3*minute, func() { quotes.deleteBefore(lso + 50) })
		quotes.listen("ticker", at(plenty)).limit = func() int64 { return min(lso, quotes.end[0]) }
	},
	wanted: map[string]wanted{"ticker": notifiedBy("SkippedRecords", proven+6*minute)},
}, {
	name: "a consumer may be retired", length: 2 * hour, scrape: minute, cluster: promptCluster,
	settings: []string{"SWEEP_INTERVAL=30s", "ALERTS_GROUP_SEEN=18m"},
	setup: func(w *world) {
		w.mayBeRetired()
		w.restarts = func() bool { return w.now == 105*minute }
		w.swept = func(p *monitor.Pipeline) {
			if w.now != 85*minute {
				return
			}
			var reports reporter
			reports.follow(p)
			report := reports.watch.ReportOn(diagnose.Selection{Groups: []string{"listener"}})
			for want, text := range map[string]string{"may have lost records": fmt.Sprint(report.Alerts), "has already deleted": fmt.Sprint(report.Groups)} {
				if !strings.Contains(text, want) {
					w.t.Errorf("the report lacks %q: %s", want, text)
				}
			}
		}
	},
	paged: dueBy{}, wanted: wantedOfRetired(56*minute, 94*minute),
}, {
	name: "it is warned by the next exporter", length: 100 * minute, scrape: minute, cluster: promptCluster, settings: []string{"SWEEP_INTERVAL=30s"},
	setup: func(w *world) {
		w.mayBeRetired()
		w.restarts = func() bool { return w.now == 45*minute || w.now == 88*minute }
	},
	wanted: wantedOfRetired(56*minute, 88*minute),
}}

// mayBeRetired starts consumers that leave after 36 minutes. Their records are deleted 40 minutes later.
func (w *world) mayBeRetired() {
	const leaves = 36 * minute
	refunds := w.retained("refunds", 40*minute)
	refunds.beside("listener", w.lives(0, leaves))
	refunds.listen("young", w.lives(3*minute, leaves))
	refunds.listen("billing-v1", w.lives(0, leaves))
	refunds.listen("billing-v2", w.lives(leaves, never))
	refunds.listen("test", w.lives(26*minute, leaves))
}

func wantedOfRetired(from, to time.Duration) map[string]wanted {
	ticket := oneRetentionTicket(from, to)
	onlyOnItsStop := wanted{"one KafkaGroupMayBeStopped, and no other alert", func(s seen) bool {
		return len(s.alerts) == 1 && s.alerts[0].labels["alertname"] == "KafkaGroupMayBeStopped"
	}}
	return map[string]wanted{"listener": ticket, "young": ticket, "billing-v1": ticket, "billing-v2": nothing, "test": onlyOnItsStop}
}

func TestRecordsAreDeleted(t *testing.T) {
	for _, s := range deletionStories {
		t.Run(s.name, s.check)
	}
}
