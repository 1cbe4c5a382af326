package alertoracle

import (
	"fmt"
	"slices"
	"testing"
	"time"
)

// In these stories, input ends after 20 minutes and expires at minute 50. It resumes at minute 90.
const inputEnds, inputResumes = 20 * minute, 90 * minute

func (w *world) expiring(name string, partitions int) *topic {
	return w.topic(name, partitions, "retention.ms", fmt.Sprint((30 * minute).Milliseconds()))
}

func (w *world) hasInput() bool { return w.every(2*minute) && !w.within(inputEnds, inputResumes) }

// endsInMarkers lets some producers write to a topic together, so that their markers follow its last record.
// Call it after the consumers have started, so that a sweep sees each record unread.
func (t *topic) endsInMarkers(markers int) {
	t.shrinks = false // its consumers lose no record
	var producers []*producer
	for i := range markers {
		producers = append(producers, t.initProducerFor(fmt.Sprint("writer-", t.name, "-", i), minute))
	}
	t.each(func() {
		if !t.hasInput() {
			return
		}
		for _, p := range producers {
			p.begin(t.name)
			p.write(t.name)
		}
		for _, p := range producers {
			p.end(true)
		}
		t.sim.Advance(time.Second) // the markers are written
	})
}

// readersOfMarkers read every record, and commit no marker.
func (w *world) readersOfMarkers() {
	payouts, wide := w.expiring("payouts", partitions), w.expiring("wide", partitions)
	onDemand := w.unless(at(plenty), at(gone), inputEnds+5*minute, inputResumes+minute)
	payouts.consumer("service", at(plenty))
	payouts.consumer("job", onDemand)
	wide.consumer("many-markers", at(plenty))
	payouts.endsInMarkers(2)
	wide.endsInMarkers(101)
}

func firesAlert(name string) wanted { return firesBetween(name, 0, never) }

var noPageOnLoss = wanted{"no page on a loss", func(s seen) bool {
	return !slices.ContainsFunc(s.alerts, func(a *alert) bool {
		return a.labels["alertname"] == "KafkaGroupCommitsLost" || a.labels["alertname"] == "KafkaGroupSkippedRecords"
	})
}}

var markerStories = []*story{{
	name: "two exporters follow the one that saw them",
	setup: func(w *world) {
		w.readersOfMarkers()
		w.replacedAt(55*minute, 75*minute)

		// Only one partition gets new records, so the third exporter finds other gaps than the first.
		sparse := w.expiring("sparse", partitions)
		sparse.consumer("one-partition", at(plenty))
		sparse.endsInMarkers(2)
		w.once(65*minute, func() { sparse.writeTo(0, 1) })
	},
	wanted: map[string]wanted{"service|job|many-markers|one-partition": allOf(noPage, noLoss)},
}, {
	name: "they expire while no exporter runs",
	setup: func(w *world) {
		w.readersOfMarkers()
		w.absent = func() bool { return w.within(45*minute, 55*minute) }
	},
	wanted: map[string]wanted{"service|job|many-markers": nothing},
}, {
	name: "no exporter may fetch them", describeOnly: true,
	setup: func(w *world) {
		w.readersOfMarkers()
		w.replacedAt(70 * minute)
	},
	wanted: map[string]wanted{
		"service":      allOf(noPage, firesAlert(retentionTicket)),
		"job":          allOf(noPageOnLoss, firesAlert(retentionTicket)),
		"many-markers": firesAlert("KafkaGroupCommitsLost"),
	},
}, {
	name: "a few records expire while no exporter runs",
	setup: func(w *world) {
		w.absent = func() bool { return w.within(36*minute, 70*minute) }
		stops := w.unless(at(plenty), at(frozen), 36*minute, inputResumes)
		plain, mixed := w.expiring("plain", partitions).fed(oneIf(w.hasInput)), w.expiring("mixed", partitions)
		plain.consumer("plain", stops)
		mixed.consumer("after-markers", stops)
		mixed.endsInMarkers(2)
		w.once(37*minute, func() {
			plain.write(3)
			mixed.writeTo(1, 1)
		})
	},
	wanted: map[string]wanted{
		"plain":         allOf(firesAlert("KafkaGroupCommitsLost"), firesAlert("KafkaGroupSkippedRecords")),
		"after-markers": firesAlert("KafkaGroupCommitsLost"),
	},
}, {
	name: "only the earlier exporter saw a record",
	setup: func(w *world) {
		w.replacedAt(52 * minute)
		payouts, other := w.expiring("payouts", partitions), w.initProducer("other-0")
		payouts.consumer("frozen", w.unless(at(plenty), at(frozen), inputEnds-3*minute, never))
		payouts.endsInMarkers(2)
		w.once(52*minute, func() {
			other.begin("payouts")
			other.write("payouts")
		})
		w.once(53*minute, func() { other.end(true) })
	},
	wanted: map[string]wanted{"frozen": firesFrom("KafkaGroupCommitsLost", 57*minute)},
}, {
	name: "they hide no deadline, and a real loss gets no second page",
	setup: func(w *world) {
		w.replacedAt(55 * minute)
		payouts := w.expiring("payouts", partitions)
		payouts.consumer("frozen", w.unless(at(plenty), at(frozen), 68*minute, never))
		payouts.endsInMarkers(2)
		w.once(68*minute, func() { payouts.writeTo(1, 5) })
		w.retained("orders", 30*minute).listen("losing", w.unless(at(plenty), at(frozen), 12*minute, never))
	},
	wanted: map[string]wanted{
		"frozen": allOf(noPageOnLoss, firesBetween("KafkaGroupRetentionImminent", 87*minute, 90*minute)),
		"losing": allOf(firesFrom("KafkaGroupCommitsLost", 52*minute), pagesSince(55*minute)),
	},
}, {
	name: "records expire after them, and no exporter may fetch either", describeOnly: true,
	setup: func(w *world) {
		payouts := w.expiring("payouts", partitions)
		payouts.consumer("frozen", w.unless(at(plenty), at(frozen), 52*minute, never))
		payouts.endsInMarkers(2)
		w.once(54*minute, func() { payouts.write(5) })
	},
	wanted: map[string]wanted{"frozen": firesBetween("KafkaGroupCommitsLost", 84*minute, 92*minute)},
}}

func TestExpiredMarkers(t *testing.T) {
	for _, s := range markerStories {
		s.length = inputResumes + 10*minute
		t.Run(s.name, s.coarse().check)
	}
}
