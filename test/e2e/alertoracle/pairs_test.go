package alertoracle

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/simbroker"
	"github.com/lso-exporter/lso-exporter/simbroker/commitlog"
	"github.com/lso-exporter/lso-exporter/test/promtool"
)

var pairSeeds = flag.Int("pairs", 0, "the number of seeds for every pair of a failure and a second event; 0 runs a sample")

// A failure lasts from breaks until repaired. Its pages then have until pairLength to resolve.
const (
	repaired   = breaks + 26*minute
	pairLength = repaired + aftermath
	// tolerance is how much later a second event may make a page.
	tolerance = 10 * minute
)

// A failure must page for its subject. setup gets a topic with steady input.
type failure struct {
	name, subject string
	setup         func(input *topic)
}

var pagingFailures = []failure{
	{"a consumer dies", "app", func(t *topic) { t.consumer("app", t.unless(at(plenty), at(gone), breaks, repaired)) }},
	{"a consumer freezes", "app", func(t *topic) { t.consumer("app", t.unless(at(plenty), at(frozen), breaks, repaired)) }},
	{"a consumer is stuck on one partition", "app", func(t *topic) {
		g := t.consumer("app", at(plenty))
		t.once(breaks, func() { g.stuck = 1 })
		t.once(repaired, func() { g.stuck = 0 })
	}},
	{"a job stops its checkpoints", "app", func(t *topic) {
		g := t.groupNamed("app")
		t.each(func() {
			if !t.within(breaks, repaired) {
				commitsEvery(minute)(g)
			}
		})
	}},
	{"a consumer is in a crash loop", "app", func(t *topic) {
		loop := crashLoop(3 * minute)
		t.groupNamed("app").until(breaks, func(g *group) {
			if t.now < repaired {
				loop(g)
				return
			}
			g.attend(true)
			g.read(plenty)
		})
	}},
	{"a transaction stays open", "app", func(t *topic) { t.stalls("app-0", "output", breaks, repaired) }},
	{"an unnamed producer's transaction stays open", "other", func(t *topic) { t.stalls("s3-export", "output", breaks, repaired) }},
	{"a commit lacks its marker", "app", func(t *topic) { t.losesMarkers("app-0", breaks, repaired) }},
	{"every transaction times out", "app", func(t *topic) {
		t.world.topic("output", partitions)
		t.each(func() {
			if t.every(90 * time.Second) {
				p := t.initProducerFor("app-0", minute)
				p.begin("output")
				p.write("output")
				if !t.within(breaks, repaired) {
					p.end(true)
				}
			}
		})
	}},
	{"a partition goes offline", "cluster", func(t *topic) {
		t.placed("single", []int32{5}).fed().readBy("ok-reader", always)
		t.down(breaks, repaired, 5)
	}},
}

// A secondEvent happens at some time around the failure. Its effects last to the end.
type secondEvent struct {
	name     string
	settings []string
	setups   []func(input *topic, at time.Duration)
}

func event(name string, setups ...func(*topic, time.Duration)) secondEvent {
	return secondEvent{name: name, setups: setups}
}

func (e secondEvent) withoutKeepFiring() secondEvent {
	return secondEvent{e.name + " without keep_firing", []string{"ALERTS_KEEP_FIRING=0s"}, e.setups}
}

var secondEvents = []secondEvent{
	event("an offline partition", offlinePartition),
	event("an offline partition of the input", func(t *topic, at time.Duration) {
		t.commit("app", noMember, t.name, partitions, 0)
		t.down(at, never, 4)
	}),
	event("missing brokers and hidden internal topics", func(t *topic, at time.Duration) { t.losesZone(at) }),
	event("other open pages", func(t *topic, at time.Duration) {
		t.consumer("neighbour", t.lives(0, min(at, breaks-7*minute)))
		t.stalls("neighbour-0", "elsewhere", min(at, breaks-7*minute), never)
	}),
	event("a large aborted transaction", func(t *topic, _ time.Duration) {
		t.once(breaks-sweepInterval, func() { t.aborts(4 << 20) }) // just after the last commit
	}),
	event("a restart", restart),
	event("nothing").withoutKeepFiring(),
	event("a restart", restart).withoutKeepFiring(),
	event("an offline partition and a restart", func(t *topic, _ time.Duration) { offlinePartition(t, 6*minute) }, restart),
}

func restart(t *topic, at time.Duration) { t.restarts = func() bool { return t.now == at } }

func offlinePartition(t *topic, at time.Duration) {
	t.placed("legacy", []int32{2}).fed().readBy("ok-archive", always)
	t.down(at, never, 2)
}

// losesZone stops two spare brokers. Every used partition works on, but ACLs hide that of the internal topics.
func (w *world) losesZone(at time.Duration) {
	w.describeOnly()
	w.addACL(kmsg.ACLPermissionTypeAllow, kmsg.ACLOperationAll, kmsg.ACLResourceTypeTopic, "*")
	for _, internal := range []string{"__consumer_offsets", "__transaction_state"} {
		w.addACL(kmsg.ACLPermissionTypeDeny, kmsg.ACLOperationAll, kmsg.ACLResourceTypeTopic, internal)
	}
	w.placed("zoned", []int32{1, 3}, []int32{1, 4})
	w.down(at, never, 3, 4)
}

// stalls keeps a transaction open on a new topic for a time, and then commits it.
func (w *world) stalls(id, topic string, from, to time.Duration) {
	w.topic(topic, partitions)
	p := w.initProducerFor(id, hour)
	w.once(from, func() {
		p.begin(topic)
		p.write(topic)
	})
	w.once(to, func() { p.end(true) })
}

// losesMarkers keeps a transaction in PrepareCommit for a time.
func (w *world) losesMarkers(id string, from, to time.Duration) {
	var deliver func()
	w.once(from, func() { deliver = w.sim.Install(simbroker.DropMarkers{Topic: "output"}) })
	w.stalls(id, "output", from, from)
	w.once(to, func() { deliver() })
}

// aborts writes some bytes to each partition in one transaction, and aborts it.
func (t *topic) aborts(bytes int) {
	const recordBytes, recordsPerBatch = 1 << 10, 16 // the default batch.size
	batch := slices.Repeat([]commitlog.Record{{TimestampMs: t.sim.Now().UnixMilli(), Value: make([]byte, recordBytes)}}, recordsPerBatch)
	p := t.initProducer("loader-0")
	p.begin(t.name)
	for range bytes / (recordBytes * recordsPerBatch) {
		p.send(p.session.Produce(batch, t.name, 0, 1))
	}
	p.end(false)
}

// notifications returns what on-call sees of a failure beside an event.
func (f failure) notifications(t *testing.T, e secondEvent, when time.Duration, bystander bool) seen {
	db := play(t, &story{cluster: spareBrokers, length: pairLength, scrape: minute, settings: e.settings, setup: func(w *world) {
		w.placed("input", []int32{1}, []int32{1}, []int32{4}) // the last partition gets no records
		input := (&topic{world: w, name: "input", end: make([]int64, partitions)}).fed(func() int { return 10 })
		if bystander {
			input.consumer("ok-bystander", at(plenty))
		}
		f.setup(input)
		for _, setup := range e.setups {
			setup(input, when)
		}
	}})
	db.verdicts.from = never // nothing that the exporter says about itself counts here
	alerts := db.alerts(t)
	sent := notify(t, alerts, pairLength)
	if healthy := seenOf("ok-.*", alerts, sent); len(healthy.pages) > 0 {
		t.Errorf("a healthy group pages: %v", healthy)
	}
	return seenOf(f.subject, alerts, sent)
}

// The expected time of each page comes from the same failure without the event.
func TestASecondEventHidesNoPage(t *testing.T) {
	promtool.Require(t)
	t.Parallel()
	for i, f := range pagingFailures {
		t.Run(f.name, func(t *testing.T) {
			t.Parallel()
			alone := f.notifications(t, secondEvent{}, never, false)
			if want := endsCleanly(repaired); !want.holds(alone) {
				t.Fatalf("by itself, want %s, got %v", want.text, alone)
			}
			for j, e := range secondEvents {
				seeds := *pairSeeds
				if sampled := (i+3)%len(secondEvents) == j; sampled { // each failure and each event once
					seeds = max(1, seeds)
				}
				if f.subject == "cluster" && strings.HasPrefix(e.name, "an offline partition") {
					continue // both are one fault, as docs/concepts/paging.md says
				}
				for seed := range seeds {
					t.Run(fmt.Sprint(e.name, ", seed ", seed), func(t *testing.T) {
						f.checkBeside(t, e, rand.New(rand.NewPCG(uint64(seed), uint64(i*len(secondEvents)+j))), alone.pages[0].at)
					})
				}
			}
		})
	}
}

func (f failure) checkBeside(t *testing.T, e secondEvent, random *rand.Rand, usual time.Duration) {
	const earliest, latest = breaks - 3*minute, breaks + 16*minute
	when := (earliest + time.Duration(random.Int64N(int64(latest-earliest)))).Truncate(sweepInterval)
	bystander := random.IntN(2) == 0
	got := f.notifications(t, e, when, bystander)
	var wrong string
	switch {
	case len(got.pages) == 0 || got.pages[0].at > usual+tolerance:
		wrong = fmt.Sprint("no page by ", usual+tolerance)
	case len(got.resolutions) == 0 || !quietFrom(pairLength).holds(got):
		wrong = "the page does not resolve"
	case got.resolutions[0].at < repaired:
		wrong = "the page resolves during the failure"
	default:
		return
	}
	t.Errorf("with the event at %v and bystander %t, %s: %v", when, bystander, wrong, got)
}
