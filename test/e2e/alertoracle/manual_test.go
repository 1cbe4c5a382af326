package alertoracle

import (
	"fmt"
	"slices"
	"testing"
	"time"
)

// tenOClock is the time at which the manual's examples fail. The exporter has learned the applications by then.
const tenOClock = 40 * minute

// firesAfter wants an alert to begin at the time that the manual gives, counted from 10:00.
func firesAfter(name string, stated time.Duration) wanted {
	const allowance = 150 * time.Second // for sweeps, scrapes and rules, as docs/concepts/paging.md says
	at := tenOClock + stated
	return wanted{fmt.Sprintf("%s to begin at %v", name, at), func(s seen) bool {
		return slices.ContainsFunc(s.alerts, func(a *alert) bool {
			return a.labels["alertname"] == name && a.from >= at && a.from <= at+allowance
		})
	}}
}

// freezesInATransaction starts a fast producer and its reader. The transaction of 10:00 stays open.
func (w *world) freezesInATransaction(name string, timeout time.Duration) {
	w.topic(name, partitions).consumer(name+"-reader", at(plenty))
	p := w.initProducerFor(name+"-0", timeout)
	w.each(func() {
		if w.now < tenOClock {
			p.transact(name)
		}
	})
	w.once(tenOClock, func() {
		p.begin(name)
		p.write(name)
	})
}

// freezesAfterACheckpoint starts a Flink job that checkpoints every 8 minutes, and a reader of its output.
// The checkpoint of 10:00 is its last.
func (w *world) freezesAfterACheckpoint(name string, timeout time.Duration) {
	input, output := w.replicated(name+"-input").fed(), w.replicated(name).readBy(name+"-reader", always)
	input.commit(name, input.end) // the job is older than the exporter
	job := &stage{name: name, input: input, output: output, cycle: 8 * minute, timeout: timeout, runs: w.except(tenOClock+minute, never)}
	w.each(job.step)
}

// keepsTimingOut starts a producer at 10:00 that begins a transaction as soon as Kafka has aborted the last.
func (w *world) keepsTimingOut(name string, timeout time.Duration) {
	w.topic(name, partitions)
	w.each(func() {
		if w.now >= tenOClock && (w.now-tenOClock)%(timeout+cleanup) == 0 {
			p := w.initProducerFor(name+"-0", timeout)
			p.begin(name)
			p.write(name)
		}
	})
}

// The clock times in the manual hold with the default settings and the shipped rules.
func TestStoriesOfTheManual(t *testing.T) {
	const stopped, nearTimeout = "KafkaGroupStopped", "KafkaTransactionNearTimeout"
	unnotified := wanted{"no notification", func(s seen) bool { return len(s.pages)+len(s.tickets) == 0 }}
	for _, s := range []*story{
		{
			name: "groups", length: tenOClock + 45*minute,
			setup: func(w *world) {
				orders := w.busy("orders", 1)
				orders.consumer("frozen", w.unless(at(plenty), at(frozen), tenOClock, never))
				orders.consumer("slow", w.unless(at(plenty), at(8), tenOClock, never))
				orders.consumer("halved", w.unless(at(plenty), at(5), tenOClock, never))
				w.busy("clicks", 1, "retention.ms", "3600000").consumer("endangered", w.lives(0, tenOClock))
			},
			wanted: map[string]wanted{
				"frozen":     firesAfter(stopped, 6*minute),
				"slow":       firesAfter("KafkaGroupFallingBehind", 23*minute),
				"halved":     allOf(firesAfter("KafkaGroupFallingBehind", 20*minute), firesAfter("KafkaGroupLSOLagSeconds", 25*minute)),
				"endangered": allOf(firesAfter("KafkaGroupRetentionNear", 30*minute), firesAfter("KafkaGroupRetentionImminent", 40*minute)),
			},
		},
		{
			name: "transactions", length: tenOClock + 40*minute,
			setup: func(w *world) {
				w.freezesInATransaction("brief", 5*minute)
				w.freezesInATransaction("sink", 15*minute)
				w.freezesInATransaction("patient", hour)
				w.keepsTimingOut("failing", 2*minute)
				w.freezesInATransaction("ends-sooner", 25*minute)
				w.freezesInATransaction("ends-later", 28*minute)
			},
			wanted: map[string]wanted{
				"brief":          allOf(firesAfter("KafkaTransactionTimedOut", 5*minute), exactly(0, 1)),
				"brief-reader":   unnotified,
				"sink":           allOf(firesAfter(nearTimeout, 9*minute), notifiedBy("KafkaTransactionTimedOut", tenOClock+18*minute)),
				"sink-reader":    allOf(firesAfter("KafkaGroupBlockedByTransaction", 5*minute), unnotified),
				"failing":        firesAfter("KafkaProducersNotCommitting", 8*minute),
				"patient-reader": notifiedBy("KafkaGroupBlockedByTransaction", tenOClock+33*minute),
				"patient":        allOf(firesAfter("KafkaLSOStalled", 10*minute), firesAfter(nearTimeout, 36*minute)),
				// The ticket is sent after 30 minutes, unless the stall has ended within about 27.
				"ends-sooner-reader": unnotified,
				"ends-later-reader": allOf(notifiedBy("KafkaGroupBlockedByTransaction", tenOClock+33*minute),
					wanted{"no ticket before 10:30", func(s seen) bool { return len(s.tickets) > 0 && s.tickets[0].at >= tenOClock+30*minute }}),
			},
		},
		{
			name: "a frozen Flink job", length: tenOClock + 70*minute, scrape: minute, cluster: threeReplicas,
			setup: func(w *world) {
				w.freezesAfterACheckpoint("sessions", hour)
				w.freezesAfterACheckpoint("hurried", 15*minute)
			},
			wanted: map[string]wanted{
				"sessions": allOf(
					firesAfter("KafkaLSOStalled", 12*minute), firesAfter("KafkaGroupLSOLagSeconds", 17*minute),
					firesAfter(nearTimeout, 36*minute), firesAfter("KafkaTransactionTimedOut", hour),
					firesAfter(stopped, 65*minute), exactly(3, 2),
				),
				"sessions-reader": allOf(
					firesAfter("KafkaGroupBlockedByTransaction", 12*minute),
					notifiedBy("KafkaGroupBlockedByTransaction", tenOClock+40*minute), exactly(0, 1),
				),
				"hurried": allOf(firesAfter(nearTimeout, 9*minute+30*time.Second), firesAfter(stopped, 17*minute), pages(2, 2)),
			},
		},
		{
			name: "a short Kafka fault", length: tenOClock + 15*minute, cluster: threeReplicas,
			setup: func(w *world) {
				w.placed("orders", []int32{3}).fed().readBy("frozen", w.except(tenOClock, never))
				w.down(tenOClock+2*minute, tenOClock+4*minute, 3)
			},
			wanted: map[string]wanted{"frozen": firesAfter(stopped, 11*minute), "cluster": nothing},
		},
	} {
		t.Run(s.name, s.check)
	}
}
