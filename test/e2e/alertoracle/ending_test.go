package alertoracle

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/internal/testutil/matrix"
	"github.com/lso-exporter/lso-exporter/judge/condition"
	"github.com/lso-exporter/lso-exporter/judge/delay"
	"github.com/lso-exporter/lso-exporter/simbroker"
	"github.com/lso-exporter/lso-exporter/test/promtool"
)

// aftermath is how long a story goes on after its fix.
const aftermath = 30 * minute

// endsCleanly wants a page, and the resolution of every page. After the fix, no critical alert may begin,
// except that on the records which a returning consumer skips.
func endsCleanly(fixed time.Duration) wanted {
	return wanted{fmt.Sprintf("pages that resolve, and no new one after %v", fixed), func(s seen) bool {
		unclean := func(a *alert) bool {
			follows := a.from > fixed && a.labels["alertname"] != condition.Skipped.Alert
			return a.labels["severity"] == "critical" && (follows || a.to == never)
		}
		return len(s.pages) > 0 && len(s.resolutions) > 0 && !slices.ContainsFunc(s.alerts, unclean)
	}}
}

// An application writes a transaction in each tick, until it breaks. A restart at the time fixed ends that.
type application struct {
	name    string
	timeout time.Duration
	// retries makes it begin again after each timeout. Otherwise it stays frozen in its first transaction.
	retries bool
	fixed   time.Duration
	comes   comeback
}

// A comeback is the transactional ID with which an application is restarted.
type comeback string

const (
	withOldID comeback = "its old ID"
	// withNewID leaves the old transaction open until its timeout.
	withNewID comeback = "a new ID"
	// afterTermination also has a new ID, but the operator has terminated the old transaction.
	afterTermination comeback = "a new ID after a termination"
)

func (a application) start(w *world) {
	output, id := w.topic(a.name+"-out", partitions).name, a.name+"-0"
	p := w.initProducerFor(id, a.timeout)
	w.once(a.fixed, func() {
		if a.comes != withNewID {
			p = w.initProducerFor(id, a.timeout)
		}
		if a.comes != withOldID {
			p = w.initProducerFor(a.name+"-1", a.timeout)
		}
	})
	w.each(func() {
		switch {
		case !w.within(breaks, a.fixed):
			p.transact(output)
			w.sim.Advance(20 * time.Millisecond) // the markers are written
		case w.now == breaks, a.retries && (w.now-breaks)%(a.timeout+cleanup) == 0:
			p = w.initProducerFor(id, a.timeout)
			p.begin(output)
			p.write(output)
		}
	})
}

// reads adds the application's own group, which commits nothing from its failure until a time.
func (a application) reads(input *topic, until time.Duration) {
	input.consumer(a.name, input.unless(at(plenty), at(frozen), breaks, until))
	a.start(input.world)
}

// An ending is a failure that is fixed at the time repaired, and the alert of its page.
type ending struct {
	failure
	page *condition.Kind
}

// restarts returns a failure that a restart fixes, once for each way to come back.
func restarts(name string, page *condition.Kind, newID comeback, setup func(*topic, comeback)) (all []ending) {
	for _, comes := range []comeback{withOldID, newID} {
		all = append(all, ending{failure{fmt.Sprint(name, ", and it returns with ", comes), "app", func(t *topic) { setup(t, comes) }}, page})
	}
	return all
}

// endings adds to pagingFailures those whose fix is a restart or a marker, and those that near a loss.
// TestAnIncidentEndsWithItsRepair in package recovery has the stories that run the repair command.
var endings = slices.Concat(
	restarts("a producer times out", condition.NotCommitting, withNewID, func(t *topic, comes comeback) {
		application{"app", minute, true, repaired, comes}.start(t.world)
	}),
	restarts("an application times out", condition.Stopped, withNewID, func(t *topic, comes comeback) {
		application{"app", minute, true, repaired, comes}.reads(t, repaired)
	}),
	restarts("a producer freezes", condition.Stalled, afterTermination, func(t *topic, comes comeback) {
		application{"app", hour, false, repaired, comes}.start(t.world)
	}),
	restarts("an application freezes", condition.Stopped, afterTermination, func(t *topic, comes comeback) {
		application{"app", hour, false, repaired, comes}.reads(t, repaired)
	}),
	restarts("an application nears its timeout", condition.NearTimeout, withNewID, func(t *topic, comes comeback) {
		application{"app", 30 * minute, false, repaired, comes}.reads(t, repaired)
	}),
	[]ending{
		{failure{"a write hangs", "app", func(t *topic) {
			output, p := t.world.topic("output", partitions), t.initProducer("app-0")
			t.once(breaks, func() { p.write(output.name) })
			t.once(repaired, func() { p.abortByHand(output.name) })
		}}, condition.Hanging},
		{failure{"a coordinator forgets a transaction", "output", func(t *topic) {
			output, p := t.world.topic("output", partitions), t.initProducer("app-0")
			t.once(breaks, func() {
				p.begin(output.name)
				p.write(output.name)
				t.sim.Install(simbroker.ForgetTransactionalID{ID: "app-0"})
			})
			t.once(repaired, func() { p.abortByHand(output.name) })
		}}, condition.Ownerless},
		{failure{"a coordinator misses a deadline", "app", func(t *topic) {
			var recovers func()
			application{"app", minute, false, repaired, withOldID}.start(t.world)
			t.once(breaks, func() { recovers = t.sim.Install(simbroker.SkewClock{Broker: 1, By: -hour}) })
			t.once(repaired-minute, func() { recovers() })
		}}, condition.Overdue},
		{failure{"a consumer returns just before the retention", "app", func(t *topic) {
			t.retained("clicks", 30*minute).listen("app", t.unless(at(plenty), at(gone), breaks, repaired))
		}}, condition.RetentionImminent},
		{failure{"a consumer returns after the retention", "app", func(t *topic) {
			t.retained("clicks", 12*minute).listen("app", t.unless(at(plenty), at(gone), breaks, repaired))
		}}, condition.Lost},
		{failure{"a slow consumer gets more capacity", "app", func(t *topic) {
			t.retained("clicks", 12*minute).listen("app", t.unless(at(plenty), at(2), breaks, repaired))
		}}, condition.Skipped},
	},
)

// abortByHand writes the ABORT marker of a producer's open records, as Kafka's tool does.
func (p *producer) abortByHand(topic string) {
	marker := kmsg.WriteTxnMarkersRequestMarker{
		ProducerID: p.session.ID, ProducerEpoch: p.session.Epoch, Topics: []kmsg.WriteTxnMarkersRequestMarkerTopic{{Topic: topic, Partitions: []int32{0, 1}}},
	}
	send(p.client, &kmsg.WriteTxnMarkersRequest{Version: 1, Markers: []kmsg.WriteTxnMarkersRequestMarker{marker}},
		func(r *kmsg.WriteTxnMarkersResponse) int16 { return r.Markers[0].Topics[0].Partitions[0].ErrorCode })
}

func TestStoriesPastTheFix(t *testing.T) {
	promtool.Require(t)
	t.Parallel()
	for _, e := range endings {
		t.Run(e.name, func(t *testing.T) {
			t.Parallel()
			got := e.notifications(t, secondEvent{}, never, true)
			if want := allOf(notifiedBy(e.page.Alert, repaired), endsCleanly(repaired)); !want.holds(got) {
				t.Errorf("want %s, got %v", want.text, got)
			}
		})
	}
}

func TestEveryPageHasAStoryPastItsFix(t *testing.T) {
	// These are in pagingFailures, with the repair command, and in package monitor, where a broker can be slow.
	elsewhere := []string{condition.Unavailable.Alert, condition.Undelivered.Alert, condition.TooSlow.Alert}
	for _, kind := range condition.Kinds() {
		told := slices.ContainsFunc(endings, func(e ending) bool { return e.page.Alert == kind.Alert })
		if kind.Critical && !told && !slices.Contains(elsewhere, kind.Alert) {
			t.Errorf("add a story of %s to endings", kind.Alert)
		}
	}
}

// A frozen instance leaves its transaction open, and a new ID does not end it. The readers still wait.
func TestATransactionThatOutlastsARestartPages(t *testing.T) {
	promtool.Require(t)
	t.Parallel()
	f := failure{subject: "app", setup: func(t *topic) {
		application{"app", hour, false, breaks + 10*minute, withNewID}.reads(t, breaks+10*minute)
	}}
	due := breaks + 10*minute + delay.Settle
	if got, want := f.notifications(t, secondEvent{}, never, false), firesBetween(condition.Stalled.Alert, due, due+minute); !want.holds(got) {
		t.Errorf("want %s, got %v", want.text, got)
	}
}

// eachRecovery plays applications whose transactions time out, and whose groups recover at different times.
// fixed says when the producer is restarted with a new ID. check gets the times at which one application's
// pages became due, by alert.
func eachRecovery(t *testing.T, fixed func(recovers time.Duration) time.Duration, check func(t *testing.T, timeout, recovers time.Duration, pages map[string][]time.Duration)) {
	// The first groups recover before their page.
	const earliest, latest, step = breaks + 5*minute, breaks + 15*minute, 50 * time.Second
	nameOf := func(recovers time.Duration) string { return fmt.Sprintf("app%c", 'a'+(recovers-earliest)/step) }
	for _, timeout := range matrix.Sample([]time.Duration{minute, 2 * minute, 5 * minute, 4 * minute, 20 * time.Second}, 2) {
		for _, txnlog := range []string{withoutLog, "COLLECTORS_TXNLOG=true"} {
			t.Run(fmt.Sprint(timeout, " ", txnlog), func(t *testing.T) {
				t.Parallel()
				began := onsets(t, story{length: latest + aftermath, settings: []string{txnlog}, setup: func(w *world) {
					w.tick = sweepInterval
					input := w.busy("input", 1)
					for recovers := earliest; recovers <= latest; recovers += step {
						application{nameOf(recovers), timeout, true, fixed(recovers), withNewID}.reads(input, recovers)
					}
				}})
				for recovers := earliest; recovers <= latest; recovers += step {
					check(t, timeout, recovers, pagesOf(nameOf(recovers), began))
				}
			})
		}
	}
}

// pagesOf selects the pages on an application from the result of onsets.
func pagesOf(application string, began map[string][]time.Duration) map[string][]time.Duration {
	pages := make(map[string][]time.Duration)
	for key, times := range began {
		alert, subject, _ := strings.Cut(key, " ")
		critical := slices.ContainsFunc(condition.Kinds(), func(k *condition.Kind) bool { return k.Alert == alert && k.Critical })
		if critical && strings.HasPrefix(subject, application) {
			pages[alert] = append(pages[alert], times...)
		}
	}
	return pages
}

// The last transaction of the old ID times out after the recovery, and can complete the evidence for a page.
func TestNoPageFollowsARestartWithANewID(t *testing.T) {
	atOnce := func(recovers time.Duration) time.Duration { return recovers }
	eachRecovery(t, atOnce, func(t *testing.T, _, recovers time.Duration, pages map[string][]time.Duration) {
		for alert, began := range pages {
			if slices.Max(began) > recovers {
				t.Errorf("after a recovery at %v, %s began at %v", recovers, alert, began)
			}
		}
	})
}

// Another instance takes over the group's partitions, and the failing one runs on.
func TestAProducerThatFailsAfterItsGroupsRecoveryPages(t *testing.T) {
	notAtAll := func(time.Duration) time.Duration { return never }
	eachRecovery(t, notAtAll, func(t *testing.T, timeout, recovers time.Duration, pages map[string][]time.Duration) {
		thirdTimeout := breaks + 3*(timeout+sweepInterval)
		by := max(recovers+delay.Settle, thirdTimeout) + sweepInterval
		if began := pages[condition.NotCommitting.Alert]; len(began) != 1 || began[0] > by {
			t.Errorf("after a recovery at %v, want one page on the producer by %v, got %v", recovers, by, pages)
		}
	})
}

// The group's commits follow each timeout, because another instance then has its partitions for a moment.
func TestBriefStopsOfItsGroupDelayNoPageOnAProducer(t *testing.T) {
	t.Parallel()
	const timeout, cycle = 2 * minute, 2*minute + sweepInterval
	began := onsets(t, story{length: breaks + 12*minute, setup: func(w *world) {
		w.tick = sweepInterval
		w.busy("input", 1).groupNamed("app").until(breaks, func(g *group) {
			if (w.now-breaks)%cycle == 0 {
				g.read(plenty)
			}
		})
		application{"app", timeout, true, never, withOldID}.start(w)
	}})
	if pages := began[condition.NotCommitting.Alert+" app"]; len(pages) != 1 || pages[0] != breaks+4*cycle {
		t.Errorf("alerts began at %v", began)
	}
}

// Without the transaction log, the exporter sees none of the new ID's quick commits.
func TestASlowCommitAfterARecoveryIsNoFailure(t *testing.T) {
	t.Parallel()
	const fixed = breaks + 10*minute
	began := onsets(t, story{length: fixed + aftermath, setup: func(w *world) {
		w.tick = sweepInterval
		application{"app", minute, true, fixed, withNewID}.reads(w.busy("input", 1), fixed)
		slow := w.initProducerFor("app-2", 5*minute)
		w.once(fixed+5*minute, func() {
			slow.begin("app-out")
			slow.write("app-out")
		})
		w.once(fixed+6*minute, func() { slow.end(true) })
	}})
	if pages := pagesOf("app", began); len(pages) != 1 || len(pages[condition.Stopped.Alert]) != 1 {
		t.Errorf("pages began at %v", pages)
	}
}

// No page on the group has named these producers, so its recovery must not withhold theirs.
func TestARecoveryWithholdsNoPageThatItsGroupDidNotCover(t *testing.T) {
	const ends = breaks + 6*minute // before the group's page, and just after the last transaction has begun
	for name, settings := range map[string][]string{"app": {"ALERTS_ONLY_TRANSACTIONS=true"}, "app-export": nil} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			began := onsets(t, story{length: breaks + 10*minute, settings: settings, setup: func(w *world) {
				w.tick = sweepInterval
				w.busy("input", 1).consumer("app", w.unless(at(plenty), at(frozen), breaks, ends))
				application{name, minute, true, ends, withNewID}.start(w)
			}})
			if len(began[condition.NotCommitting.Alert+" "+name]) != 1 {
				t.Errorf("alerts began at %v", began)
			}
		})
	}
}
