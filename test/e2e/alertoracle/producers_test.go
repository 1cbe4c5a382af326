package alertoracle

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/lso-exporter/lso-exporter/diagnose"
	decision "github.com/lso-exporter/lso-exporter/judge/alert"
	"github.com/lso-exporter/lso-exporter/judge/condition"
	"github.com/lso-exporter/lso-exporter/monitor"
)

// A span is a time in which an alert was due. to is never if it still is.
type span struct{ from, to time.Duration }

// dueSpans returns when the alerts on applications were due, by "ALERT application topic".
func dueSpans(t *testing.T, s story) map[string][]span {
	spans, setup := make(map[string][]span), s.setup
	s.setup = func(w *world) {
		setup(w)
		check := w.swept
		w.swept = func(p *monitor.Pipeline) {
			check(p)
			due := make(map[string]bool)
			for _, a := range p.Last().Alerts.All {
				if a.State == decision.Due && a.Kind.Level == condition.Application {
					due[strings.TrimSpace(a.Name+" "+a.Application()+" "+a.Topic)] = true
				}
			}
			for key, all := range spans {
				if last := &all[len(all)-1]; last.to == never {
					if !due[key] {
						last.to = w.now
					}
					delete(due, key)
				}
			}
			for key := range due {
				spans[key] = append(spans[key], span{w.now, never})
			}
		}
	}
	s.run(t)
	return spans
}

// stillPaging returns the subjects whose page on failing producers is due at the end, sorted.
func stillPaging(spans map[string][]span) (subjects []string) {
	for key, all := range spans {
		if subject, pages := strings.CutPrefix(key, condition.NotCommitting.Alert+" "); pages && all[len(all)-1].to == never {
			subjects = append(subjects, subject)
		}
	}
	slices.Sort(subjects)
	return subjects
}

// failsFrom commits in every tick. From a time on, each of its transactions times out. id returns the
// transactional ID of each start.
func (w *world) failsFrom(from time.Duration, id func(start int) string, topics ...string) {
	for _, topic := range topics {
		if w.topics[topic] == nil {
			w.topic(topic, partitions)
		}
	}
	const restartsEvery = 80 * time.Second
	p, starts := w.initProducerFor(id(0), minute), 0
	w.each(func() {
		if w.now > from {
			if (w.now-from)%restartsEvery != 0 {
				return
			}
			starts++
			p = w.initProducerFor(id(starts), minute)
		}
		for _, topic := range topics {
			p.begin(topic)
			p.write(topic)
		}
		if w.now < from {
			p.end(true)
		}
	})
}

func bareUUID(service, start int) string {
	return fmt.Sprintf("0b9c3f2e-51d4-4c7a-9e36-%06d%06d", service, start)
}
func oneUUID(service int) func(int) string { return func(int) string { return bareUUID(service, 0) } }
func newUUIDs(service int) func(int) string {
	return func(start int) string { return bareUUID(service, start) }
}
func subtask(prefix int) func(int) string {
	return func(checkpoint int) string { return fmt.Sprintf("SeaTunnel%04d-%d", prefix, checkpoint) }
}

func TestProducersWithOneLabelPageByTheirTopics(t *testing.T) {
	const first, second, length = minute, 10 * minute, 20 * minute
	for name, c := range map[string]struct {
		setup    func(*world)
		want     []string
		needsLog bool // a Fetch shows one topic at a time
	}{
		"two services": {want: []string{"other mails", "other orders"}, setup: func(w *world) {
			w.failsFrom(first, oneUUID(1), "orders")
			w.failsFrom(second, oneUUID(2), "mails")
		}},
		"new IDs beside a healthy service": {want: []string{"other orders"}, setup: func(w *world) {
			w.failsFrom(first, newUUIDs(1), "orders")
			w.failsFrom(never, oneUUID(2), "mails")
		}},
		"two instances with two topics": {want: []string{"other audit"}, setup: func(w *world) {
			w.failsFrom(first, newUUIDs(1), "orders", "audit")
			w.failsFrom(second, newUUIDs(2), "orders", "audit")
		}},
		"two services that share a topic": {want: []string{"other audit", "other mails"}, needsLog: true, setup: func(w *world) {
			w.failsFrom(first, oneUUID(1), "audit", "orders")
			w.failsFrom(second, oneUUID(2), "audit", "mails")
		}},
		"three jobs of SeaTunnel": {want: []string{"SeaTunnel lake", "SeaTunnel marts"}, setup: func(w *world) {
			w.failsFrom(first, subtask(123), "lake")
			w.failsFrom(first, subtask(4567), "lake")
			w.failsFrom(second, subtask(8901), "marts")
			w.failsFrom(never, subtask(2345), "archive")
		}},
	} {
		for _, setting := range []string{withoutLog, "COLLECTORS_TXNLOG=true"} {
			if c.needsLog && setting == withoutLog {
				continue
			}
			t.Run(name+" with "+setting, func(t *testing.T) {
				t.Parallel()
				spans := dueSpans(t, story{length: length, settings: []string{setting}, setup: c.setup})
				if !slices.Equal(stillPaging(spans), c.want) {
					t.Errorf("want pages on %q, got %v", c.want, spans)
				}
			})
		}
	}
}

// writesWhen begins a transaction in some ticks, with the ID and the topic of that run, and passes it to then.
func (w *world) writesWhen(now func() bool, id, topic func(run int) string, then func(*producer)) {
	runs := 0
	w.each(func() {
		if !now() {
			return
		}
		runs++
		if w.topics[topic(runs)] == nil {
			w.topic(topic(runs), partitions)
		}
		p := w.initProducerFor(id(runs), minute)
		p.begin(topic(runs))
		p.write(topic(runs))
		then(p)
	})
}

func TestAProducerThatKeepsFailingKeepsOnePage(t *testing.T) {
	const restartsEvery = 80 * time.Second
	always := func(name string) func(int) string { return func(int) string { return name } }
	commits, aborts, timesOut := func(p *producer) { p.end(true) }, func(p *producer) { p.end(false) }, func(*producer) {}
	for name, c := range map[string]struct {
		subject string
		story
	}{
		"on another topic at each start": {"other", story{setup: func(w *world) {
			tenant := func(run int) string { return fmt.Sprint("tenant", run%8) }
			w.writesWhen(func() bool { return w.every(restartsEvery) }, newUUIDs(1), tenant, timesOut)
		}}},
		"beside a healthy job on its topic": {"SeaTunnel lake", story{setup: func(w *world) {
			w.writesWhen(func() bool { return w.every(minute) }, subtask(123), always("lake"), aborts)
			w.writesWhen(func() bool { return true }, subtask(4567), always("lake"), commits)
		}}},
		"more slowly, beside a healthy instance": {"billing", story{setup: func(w *world) {
			w.writesWhen(func() bool { return w.now < 14*minute || w.every(2*minute) }, always("billing-0"), always("bills"), aborts)
			w.writesWhen(func() bool { return true }, always("billing-1"), always("bills"), commits)
		}}},
		"through a fault of the coordinators": {"SeaTunnel lake", story{cluster: spareBrokers, setup: func(w *world) {
			const down, up = 13*minute + 30*time.Second, 30 * minute
			w.down(down, up, 1)
			w.writesWhen(func() bool { return w.every(restartsEvery) && !w.within(down, up+minute) }, subtask(123), always("lake"), timesOut)
		}}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c.length = 40 * minute
			spans := dueSpans(t, c.story)
			if page := spans[condition.NotCommitting.Alert+" "+c.subject]; len(page) != 1 || !slices.Equal(stillPaging(spans), []string{c.subject}) {
				t.Errorf("want one page on %s that stays, got %v", c.subject, spans)
			}
		})
	}
}

func TestAnUnnamedServiceThatCommitsWithOtherIDsDoesNotPage(t *testing.T) {
	t.Parallel()
	spans := dueSpans(t, story{length: 20 * minute, setup: func(w *world) {
		w.topic("orders", partitions)
		w.each(func() {
			p := w.initProducerFor(bareUUID(1, int(w.now.Seconds())), minute)
			p.begin("orders")
			p.write("orders")
			p.end(!w.every(minute))
		})
	}})
	if len(stillPaging(spans)) > 0 {
		t.Errorf("want no page, got %v", spans)
	}
}

// notifiedOn wants one page for each of some topics, which has no other topic and does not resolve.
func notifiedOn(topics ...string) wanted {
	return wanted{fmt.Sprintf("one page each on %q that stays", topics), func(s seen) bool {
		var got []string
		for _, n := range s.pages {
			var names []string
			for _, a := range n.alerts {
				names = append(names, a.labels["topic"])
			}
			got = append(got, slices.Compact(names)...)
		}
		return slices.Equal(got, topics) && len(s.pages) == len(topics) && len(s.resolutions) == 0
	}}
}

func TestStoriesOfProducersWithOneLabel(t *testing.T) {
	releasedRules, err := os.ReadFile(released)
	if err != nil {
		t.Fatal(err)
	}
	twoServices := func(w *world) {
		w.failsFrom(minute, oneUUID(1), "orders")
		w.failsFrom(15*minute, oneUUID(2), "mails")
	}
	for _, s := range []story{
		{name: "a second unnamed producer fails", length: 30 * minute, setup: twoServices, wanted: map[string]wanted{"other": notifiedOn("orders", "mails")}},
		{name: "their exporter is replaced", length: 50 * minute, wanted: map[string]wanted{"other": notifiedOn("orders", "mails")}, setup: func(w *world) {
			twoServices(w)
			w.replacedAt(28 * minute)
		}},
		{name: "the released rules send one page", length: 30 * minute, rules: releasedRules, setup: twoServices, wanted: map[string]wanted{"other": onePage(5*minute, 11*minute)}},
		{name: "a page on one hides no ticket on another", length: 30 * minute, wanted: map[string]wanted{"other": notifiedBy("TimedOut", 28*minute)}, setup: func(w *world) {
			w.failsFrom(minute, oneUUID(1), "orders")
			w.topic("mails", partitions)
			w.initProducerFor(bareUUID(2, 0), minute).opensAt(15*minute, "mails")
		}},
		{name: "both labels fail on one topic", length: 15 * minute, wanted: map[string]wanted{"other": notifiedOn("lake"), "SeaTunnel": notifiedOn("lake")}, setup: func(w *world) {
			w.failsFrom(minute, oneUUID(1), "lake")
			w.failsFrom(minute, subtask(123), "lake")
		}},
		{name: "two jobs of SeaTunnel freeze", length: 15 * minute, wanted: map[string]wanted{"SeaTunnel.*": pages(2, 2)}, setup: func(w *world) {
			for job, topic := range []string{"lake", "marts"} {
				w.topic(topic, partitions)
				for n := range int32(partitions) {
					p := w.initProducerFor(subtask(10*job+int(n))(5), hour)
					w.once(minute, func() {
						p.send(p.session.AddPartitions(topic, n))
						p.writeTo(topic, int(n))
					})
				}
			}
		}},
	} {
		t.Run(s.name, s.check)
	}
}

func TestTheSubtasksOfSeaTunnelShareALabel(t *testing.T) {
	t.Parallel()
	began := onsets(t, story{length: 15 * minute, setup: func(w *world) {
		for n, topic := range []string{"lake", "marts"} {
			w.topic(topic, partitions)
			w.initProducerFor(subtask(n)(5), hour).opensAt(time.Second, topic)
		}
	}})
	if len(began) != 1 || began[condition.Stalled.Alert+" SeaTunnel"] == nil {
		t.Errorf("alerts began at %v", began)
	}
}

const streamsThread = "enricher-72e2fac8-b406-4850-b888-3e343b4817af-"

// abortsWhen aborts a transaction of an ID in some ticks.
func (w *world) abortsWhen(id string, now func() bool) {
	w.each(func() {
		if now() {
			p := w.initProducerFor(id, minute)
			p.begin("enriched")
			p.write("enriched")
			p.end(false)
		}
	})
}

func TestAPageEndsSoonAfterAnotherIDHasTakenOver(t *testing.T) {
	const fixed, length = 12 * minute, 30 * minute
	takesTurns := func(w *world) {
		w.abortsWhen(streamsThread+"1", func() bool { return w.now < fixed && w.every(2*w.tick) })
		w.abortsWhen(streamsThread+"2", func() bool { return w.now < fixed && !w.every(2*w.tick) })
	}
	commitsFrom := func(w *world, from time.Duration, id string) {
		w.each(func() {
			if w.now >= from {
				w.initProducerFor(id, minute).transact("enriched")
			}
		})
	}
	for name, c := range map[string]struct {
		setup      func(*world)
		from, till time.Duration // the end of the page
	}{
		"one of two threads commits": {from: fixed, till: fixed + minute, setup: func(w *world) {
			takesTurns(w)
			commitsFrom(w, fixed, streamsThread+"1")
		}},
		"nothing commits": {from: fixed + 6*minute, till: fixed + 8*minute, setup: takesTurns},
		"another application commits": {from: fixed + 6*minute, till: fixed + 8*minute, setup: func(w *world) {
			takesTurns(w)
			commitsFrom(w, fixed, "billing-1")
		}},
		"an ID keeps failing with a growing backoff": {from: never, till: never, setup: func(w *world) {
			next, pause := time.Duration(0), w.tick
			w.abortsWhen(streamsThread+"2", func() bool {
				if w.now < next {
					return false
				}
				if next += pause; w.now >= fixed {
					pause = min(2*pause, 5*minute)
				}
				return true
			})
			commitsFrom(w, 0, streamsThread+"1")
		}},
		"a new pod replaces one that timed out": {from: fixed, till: fixed + 4*minute, setup: func(w *world) {
			w.each(func() {
				if w.now < fixed && w.every(80*time.Second) {
					p := w.initProducerFor(streamsThread+"2", minute)
					p.begin("enriched")
					p.write("enriched")
				}
			})
			commitsFrom(w, fixed, streamsThread+"1")
		}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			spans := dueSpans(t, story{length: length, setup: func(w *world) {
				w.topic("enriched", partitions)
				c.setup(w)
			}})
			if page := spans[condition.NotCommitting.Alert+" enricher"]; len(page) != 1 || page[0].to < c.from || page[0].to > c.till {
				t.Errorf("want one page that ends from %v to %v, got %v", c.from, c.till, spans)
			}
		})
	}
}

func TestTheRecoveryOfItsGroupEndsTheSeriesOfAnIdleID(t *testing.T) {
	const begins, fixed = 15 * minute, 30 * minute
	for name, c := range map[string]struct {
		recovers time.Duration
		want     bool
	}{"the group recovers": {fixed, false}, "the group stays stopped": {never, true}} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			v := verdictsOf(t, fixed+2*minute, nil, func(w *world) {
				w.topic("enriched", partitions)
				w.busy("orders", partitions).consumer("enricher", w.unless(at(plenty), at(frozen), begins, c.recovers))
				w.abortsWhen(streamsThread+"2", func() bool { return w.within(begins, fixed) && w.every(3*minute) })
				w.each(func() {
					if w.now >= fixed {
						w.initProducerFor(streamsThread+"1", minute).transact("enriched")
					}
				})
			})
			if got := v.last.Find(condition.NotCommitting, condition.Subject{Application: "enricher"}); (got != nil) != c.want {
				t.Errorf("two minutes after the first commit, the condition is %+v", got)
			}
		})
	}
}

// The pods of these tests are killed at killed, and their transactions have timed out by timedOut.
const killed, timedOut = 5 * minute, killed + minute + 20*time.Second

// A killedPod commits a transaction in every tick of its life, and then leaves one open.
type killedPod struct {
	id         string
	from, till time.Duration
	offsets    bool
}

func runPods(pods ...killedPod) func(*world) {
	return func(w *world) {
		g := w.topic("orders", partitions).groupNamed("billing")
		w.topic("invoices", partitions)
		for _, pod := range pods {
			var p *producer
			w.each(func() {
				if w.now == pod.from {
					p = w.initProducerFor(pod.id, minute)
				}
				if w.now < pod.from || w.now > pod.till {
					return
				}
				p.begin("invoices")
				p.write("invoices")
				if w.now == pod.till {
					return
				}
				if pod.offsets {
					p.sendOffsets(g)
				}
				p.end(true)
			})
		}
	}
}

func TestATimeoutHasATicketUnlessNothingIsLost(t *testing.T) {
	const wait, again = 150 * time.Second, killed + 3*minute
	first := killedPod{"billing-0", 0, killed, true}
	successor := func(from time.Duration) killedPod { return killedPod{"billing-1", from, never, true} }
	for name, c := range map[string]struct {
		pods []killedPod
		due  time.Duration // the latest start of the ticket, or never
	}{
		"a sibling commits":                {[]killedPod{first, successor(0)}, never},
		"a successor commits in 2 minutes": {[]killedPod{first, successor(killed + 3*minute)}, never},
		"each pod is killed in turn":       {[]killedPod{first, {"billing-2", 0, again, true}, successor(0)}, never},
		"nothing commits":                  {[]killedPod{first}, timedOut + wait},
		"only earlier commits":             {[]killedPod{first, {"billing-1", 0, killed + 40*time.Second, true}}, timedOut + wait},
		"another application commits":      {[]killedPod{first, {"mailing-0", 0, never, true}}, timedOut + wait},
		"the ID times out again":           {[]killedPod{first, {"billing-0", killed + 2*minute, again, true}, successor(0)}, timedOut + 3*minute},
		"only another ID commits offsets":  {[]killedPod{{"billing-0", 0, killed, false}, successor(0)}, timedOut},
		"a harmless timeout follows":       {[]killedPod{{"billing-0", 0, killed, false}, {"billing-2", 0, again, true}, successor(0)}, timedOut},
		"the producers have no name":       {[]killedPod{{bareUUID(1, 0), 0, killed, true}, {bareUUID(1, 1), 0, never, true}}, timedOut},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			var reports reporter
			spans := dueSpans(t, story{length: timedOut + 7*minute, setup: func(w *world) {
				runPods(c.pods...)(w)
				w.swept = func(p *monitor.Pipeline) {
					if reports.follow(p); w.now >= timedOut {
						checkPhrases(t, w.now, reports.watch.ReportOn(diagnose.Selection{}), []string{"timed out after 1m"})
					}
				}
			}})
			ticket := slices.Concat(spans[condition.TimedOut.Alert+" billing"], spans[condition.TimedOut.Alert+" other invoices"])
			switch {
			case c.due == never && len(spans) > 0:
				t.Errorf("want no alert, got %v", spans)
			case c.due != never && (len(ticket) != 1 || ticket[0].from > c.due || ticket[0].from < c.due-30*time.Second || ticket[0].to != never):
				t.Errorf("want a ticket from %v on, got %v", c.due, spans)
			}
		})
	}
}

func TestStoriesOfOneTimeout(t *testing.T) {
	first := killedPod{"billing-0", 0, killed, true}
	silent := wanted{"no alert at all", func(s seen) bool { return len(s.alerts) == 0 }}
	for _, s := range []story{
		{name: "a successor commits", length: 25 * minute, setup: runPods(first, killedPod{"billing-1", killed + 2*minute, never, true}), wanted: map[string]wanted{"billing": silent}},
		{name: "nothing commits", length: 25 * minute, setup: runPods(first), wanted: map[string]wanted{"billing": notifiedBy("TimedOut", timedOut+14*minute)}},
	} {
		t.Run(s.name, s.check)
	}
}
