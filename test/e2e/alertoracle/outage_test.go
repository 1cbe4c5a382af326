package alertoracle

import (
	"bytes"
	"flag"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/diagnose"
	"github.com/lso-exporter/lso-exporter/internal/testutil/matrix"
	"github.com/lso-exporter/lso-exporter/judge/condition"
	"github.com/lso-exporter/lso-exporter/monitor"
	incidentlog "github.com/lso-exporter/lso-exporter/web/incident"
)

var outages = flag.Int("outages", matrix.Choose(1, 3), "the number of seeded broker faults")

// breaks is when most outages begin. The exporter knows the applications by then.
const breaks = 14 * minute

// healthy adds a reader, a Streams application and a Flink job with a reader, all on replicated topics.
func (w *world) healthy(suffix string, runs func() bool) {
	events := w.replicated("events"+suffix).fed().readBy("ok-search"+suffix, runs)
	streams("ok-pricing"+suffix, events, w.replicated("prices"+suffix), runs)
	flink("ok-sessions"+suffix, events, w.replicated("sessions"+suffix).readBy("ok-billing"+suffix, runs), runs)
}

// oneKafkaPage wants one page on an outage, which resolves after the outage.
func oneKafkaPage(from, to time.Duration) wanted {
	return wanted{"one page on the outage and no ticket", func(s seen) bool {
		paged := len(s.pages) == 1 && s.pages[0].at <= from+9*minute
		return paged && len(s.tickets) == 0 && len(s.resolutions) == 1 && s.resolutions[0].at >= to
	}}
}

func twoBrokersDown(w *world) {
	w.healthy("", w.except(breaks+8*minute, breaks+10*minute)) // they take two minutes to recover
	w.down(breaks, breaks+8*minute, 2, 3)
}

var (
	onlyKafka     = map[string]time.Duration{"cluster": breaks + 8*minute}
	eightMinutes  = map[string]wanted{"cluster": oneKafkaPage(breaks, breaks+8*minute), "ok-.*|prices|sessions": nothing}
	outageStories = []*story{
		{
			name: "two of three brokers are down", length: 36 * minute, setup: twoBrokersDown, paged: onlyKafka, wanted: eightMinutes,
			says: map[string][]string{"cluster": {
				"brokers 2 and 3 are down (coordinators)", "Restore the brokers", "Too few in-sync replicas: __consumer_offsets (3 partitions), __transaction_state (3 partitions)",
				"Waiting groups: ok-billing, ok-pricing, ok-search and ok-sessions.", "Waiting producers: ok-pricing and ok-sessions.", `"ok-sessions" times out at`,
			}},
		},
		{
			name: "ACLs hide the minimum ISR", length: 36 * minute, setup: twoBrokersDown, describeOnly: true,
			paged:  map[string]time.Duration{"cluster": breaks + 8*minute, "ok-sessions": never}, // a suspicion does not hold back its deadline for long
			says:   map[string][]string{"cluster": {"brokers 2 and 3 are down", "may be unable", "Probably unavailable: __consumer_offsets", "!leave the applications"}},
			wanted: map[string]wanted{"cluster": pages(1, 1), "ok-search|ok-pricing|ok-billing|prices|sessions": nothing, "ok-sessions": onlyDeadlines},
		},
		{
			name: "only sidecars watch", length: 36 * minute, setup: twoBrokersDown, paged: onlyKafka, wanted: eightMinutes,
			exporters: [][]string{
				{"SCOPE_KIND=auto", "GROUPS_INCLUDE=ok-search"}, {"SCOPE_KIND=auto", "GROUPS_INCLUDE=ok-billing"},
				{"SCOPE_KIND=auto", "GROUPS_INCLUDE=ok-pricing", "SCOPE_TRANSACTIONAL_IDS=ok-pricing-.*"},
			},
			says: map[string][]string{"cluster": {"brokers 2 and 3 are down", "__consumer_offsets"}},
		},
		{
			name: "a stage writes to an offline partition, and another application fails", length: 46 * minute,
			setup: func(w *world) {
				events := w.replicated("events").fed().readBy("frozen", w.except(breaks+minute, never))
				streams("ok-scorer", events, w.fragile("scores").readBy("ok-reader", always), always)
				w.down(breaks, breaks+18*minute, 3)
			},
			exporters: [][]string{nil, {withoutLog}},
			paged:     map[string]time.Duration{"cluster": breaks + 6*minute, "frozen": breaks + 8*minute, "scores": never},
			says:      map[string][]string{"cluster": {"broker 3 is down", "No leader: scores-1.", "Waiting groups: ok-reader and ok-scorer."}},
			wanted:    map[string]wanted{"cluster": oneKafkaPage(breaks, breaks+18*minute), "ok-.*": nothing, "frozen": onePage(breaks, breaks+10*minute)},
		},
		{
			// With transaction version 2, the leader begins the transaction. The blocked stage therefore has none.
			name: "the first record of a transaction is for an offline partition", length: 36 * minute,
			setup: func(w *world) {
				events, scores := w.replicated("events").fed(), w.fragile("scores")
				sparse("ok-scorer", events, scores, w.except(breaks, breaks+12*minute))
				sparse("failed", events, w.replicated("prices"), w.except(breaks, never))
				w.down(breaks, breaks+12*minute, 3)
			},
			paged:  map[string]time.Duration{"cluster": breaks + 8*minute, "failed": breaks + 8*minute},
			says:   map[string][]string{"cluster": {"broker 3 is down", "No leader: scores-1.", "Waiting groups: ok-scorer."}},
			wanted: map[string]wanted{"cluster": oneKafkaPage(breaks, breaks+12*minute), "ok-.*": nothing, "failed": onePage(breaks, breaks+10*minute)},
		},
		{
			name: "all brokers are down, and one job does not return", length: 44 * minute,
			setup: func(w *world) {
				w.healthy("", w.except(breaks, breaks+13*minute))
				flink("gone", w.replicated("clicks").fed(), w.replicated("visits"), w.except(breaks, never))
				w.down(breaks, breaks+12*minute, allBrokers...)
			},
			paged:  map[string]time.Duration{"gone": breaks + 23*minute},
			wanted: map[string]wanted{"cluster": oneKafkaPage(breaks, breaks+12*minute), "ok-.*": nothing, "gone": notifiedBy("GroupStopped", breaks+25*minute)},
		},
		{
			name: "a rolling restart, and offline partitions that nobody waits for", length: 34 * minute,
			setup: func(w *world) {
				w.healthy("", always)
				w.fragile("unread").fed()
				w.fragile("idle").readBy("ok-idle", always)
				w.down(breaks, breaks+minute, 1)
				w.down(breaks+2*minute, breaks+3*minute, 2)
				w.down(breaks+4*minute, breaks+16*minute, 3)
			},
			paged:  map[string]time.Duration{},
			wanted: map[string]wanted{".*": nothing},
		},
		{
			name: "an earlier page stays open, although the exporter is replaced", length: 62 * minute,
			setup: func(w *world) {
				w.replicated("events").fed().readBy("frozen", w.except(breaks, never)).readBy("ok-search", always)
				w.down(24*minute, 50*minute, 2, 3)
				w.restarts = func() bool { return w.now == 32*minute }
			},
			paged:  map[string]time.Duration{"frozen": breaks + 7*minute, "cluster": 30 * minute},
			wanted: map[string]wanted{"frozen": onePage(breaks, 24*minute), "ok-.*": nothing, "cluster": oneKafkaPage(24*minute, 50*minute)},
		},
		{
			name: "a broker keeps restarting", length: 50 * minute,
			setup: func(w *world) {
				w.placed("events", []int32{3}).fed().readBy("frozen", w.except(breaks, never)).readBy("ok-search", always)
				for at := breaks; at < 50*minute; at += 3 * minute {
					w.down(at, at+minute, 3)
				}
			},
			paged:  map[string]time.Duration{"frozen": breaks + 28*minute, "cluster": breaks + 25*minute},
			wanted: map[string]wanted{"frozen": onePage(breaks, breaks+32*minute), "ok-.*": nothing, "cluster": pages(1, 1)},
		},
	}
)

func TestOutageStories(t *testing.T) {
	for _, s := range matrix.Sample(outageStories, 3) {
		s.cluster = threeReplicas
		t.Run(s.name, s.check)
	}
}

func TestAKafkaFaultPagesWithTheReleasedRules(t *testing.T) {
	rules, err := os.ReadFile(released)
	must(t, err)
	(&story{cluster: threeReplicas, length: 32 * minute, setup: twoBrokersDown, rules: rules, wanted: eightMinutes}).check(t)
}

func TestAnOutageIsNeitherAWaitNorLearned(t *testing.T) {
	t.Parallel()
	const from, to = 5 * minute, 14 * minute // the outage is most of what the exporter has seen
	s := &story{cluster: threeReplicas, length: 20 * minute, setup: func(w *world) {
		w.fragile("legacy").fed().readBy("reader", w.except(to, to+minute))
		flink("sink", w.replicated("events").fed(), w.replicated("sessions"), always)
		w.down(from, to, 2, 3)
		w.swept = func(p *monitor.Pipeline) {
			for _, g := range p.View().Groups {
				for _, topic := range g.Topics {
					if longest := max(topic.Expectation.Usual, topic.Partitions[len(topic.Partitions)-1].WaitingFor); longest > 2*minute {
						t.Fatalf("at %v, %s waits or is expected to wait for %v", w.now, g.Name, longest)
					}
				}
			}
			for _, topic := range p.View().Topics {
				if usual, _ := topic.Partitions[0].UsualTransaction.Get(); usual > 2*minute {
					t.Fatalf("at %v, transactions on %s usually take %v", w.now, topic.Name, usual)
				}
			}
		}
	}}
	if due := s.run(t); !slices.Equal(slices.Collect(maps.Keys(due)), []string{"cluster"}) {
		t.Errorf("due: %v", due)
	}
}

func TestReportsDuringAnOutageNameKafka(t *testing.T) {
	t.Parallel()
	const length = 18 * minute // the deadline of the sink is near
	blame := regexp.MustCompile(`(?i)restart|forceTerminate|transaction\.timeout\.ms|thread dump|repair|may be stopped`)
	var reports reporter
	s := &story{cluster: threeReplicas, length: length, setup: func(w *world) {
		w.healthy("", always)
		w.down(5*minute, never, 2, 3)
		w.swept = reports.follow
	}}
	s.run(t)
	for _, selection := range []diagnose.Selection{{}, {Groups: []string{"ok-search"}}, {Topics: []string{"sessions"}}, {Applications: []string{"ok-pricing"}}} {
		var text bytes.Buffer
		report := reports.watch.ReportOn(selection)
		must(t, report.Text(&text, false))
		if !strings.HasPrefix(text.String(), "HELD BACK: Kafka cannot serve its applications: brokers 2 and 3 are down") || blame.Match(text.Bytes()) {
			t.Errorf("%+v:\n%s", selection, &text)
		}
		for _, a := range report.Alerts {
			if !strings.Contains(a.NextStep, "Restore the brokers") {
				t.Errorf("%s: %s", a.Name, a.NextStep)
			}
		}
	}
}

func TestAReportSaysWhoWaitsIfNoBrokerResponds(t *testing.T) {
	t.Parallel()
	var reports reporter
	(&story{cluster: threeReplicas, length: 4 * minute, setup: func(w *world) {
		w.healthy("", always)
		w.down(170*time.Second, never, allBrokers...) // after the lookup of the transaction
		w.swept = reports.follow
	}}).run(t)
	if r := reports.watch.Report(); r.Status != diagnose.Unknown || !strings.Contains(r.Summary, `"ok-sessions" times out at 00:17 UTC. Waiting groups: ok-billing`) {
		t.Errorf("%s: %s", r.Status, r.Summary)
	}
}

func TestAKafkaFaultIsOneIncident(t *testing.T) {
	t.Parallel()
	var incidents incidentlog.History
	(&story{cluster: threeReplicas, length: 26 * minute, setup: func(w *world) {
		twoBrokersDown(w)
		w.swept = func(p *monitor.Pipeline) { incidents.Observe(p.Last(), minute) }
	}}).run(t)
	list := incidents.List()
	if len(list) != 1 || list[0].Ending != incidentlog.KafkaRecovered || !slices.Equal(list[0].Outage.Brokers, []int32{2, 3}) || len(list[0].Groups) != 4 {
		t.Errorf("incidents: %+v", list)
	}
}

// A fault adds DescribeConfigs and the listing of open transactions. Both must end with the fault.
func TestOnlyAFaultCostsRequests(t *testing.T) {
	t.Parallel()
	minutes := make(map[kmsg.Key][]int)
	(&story{cluster: threeReplicas, length: 10 * minute, exporters: [][]string{{"TRANSACTIONS_CENSUS_INTERVAL=1h"}}, setup: func(w *world) {
		w.replicated("events")
		w.down(4*minute, 6*minute+20*time.Second, 2, 3)
		w.once(minute, func() { // after the census
			w.requested = func(key int16) { minutes[kmsg.Key(key)] = append(minutes[kmsg.Key(key)], int(w.now/minute)) }
		})
	}}).run(t)
	for _, key := range []kmsg.Key{kmsg.DescribeConfigs, kmsg.ListTransactions} {
		if got := slices.Compact(minutes[key]); !slices.Equal(got, []int{4, 5, 6}) {
			t.Errorf("%s was sent in the minutes %v", key.Name(), got)
		}
	}
}

// randomOutage returns a series of broker faults beside some copies of the healthy applications. The
// faults depend only on the seed.
func randomOutage(seed, copies int, failed bool) *story {
	random := rand.New(rand.NewPCG(uint64(seed), 0))
	between := func(least, most time.Duration) time.Duration {
		return (least + time.Duration(random.Int64N(int64(most-least)))).Truncate(10 * time.Second)
	}
	type brokerFault struct {
		from, to time.Duration
		brokers  []int32
	}
	var faults []brokerFault
	end := breaks
	for range 1 + random.IntN(3) {
		f := brokerFault{from: end + between(30*time.Second, 4*minute)}
		f.to = f.from + between(20*time.Second, 12*minute)
		for _, n := range random.Perm(len(allBrokers))[:1+random.IntN(len(allBrokers))] {
			f.brokers = append(f.brokers, allBrokers[n])
		}
		faults, end = append(faults, f), f.to
	}
	recovery, fails := between(0, 3*minute), between(breaks, end)
	s := &story{cluster: threeReplicas, length: end.Truncate(minute) + 14*minute, paged: map[string]time.Duration{"cluster": never}}
	s.setup = func(w *world) {
		for n := range copies {
			w.healthy(fmt.Sprint("-", string(rune('a'+n))), w.except(end, end+recovery))
		}
		w.fragile("legacy").fed().readBy("ok-legacy", always)
		if failed {
			w.replicated("orders").fed().readBy("failed", w.except(fails, never))
		}
		for _, f := range faults {
			w.down(f.from, f.to, f.brokers...)
		}
	}
	s.wanted = map[string]wanted{"cluster": allOf(pages(0, len(faults)), silentFrom(end+3*minute)), "ok-.*": onlyDeadlines}
	if failed {
		s.paged["failed"] = end + 10*minute
		s.wanted["failed"] = pages(1, 1)
	}
	return s
}

var onlyDeadlines = wanted{"only notifications on deadlines", func(s seen) bool {
	return !slices.ContainsFunc(s.alerts, func(a *alert) bool {
		return a.labels["alertname"] != condition.NearTimeout.Alert && a.labels["alertname"] != condition.TimedOut.Alert
	})
}}

// Healthy applications get no notification, so the number of notifications cannot grow with theirs.
func TestRandomBrokerFaults(t *testing.T) {
	for seed := range *outages {
		copies, failed := 1+seed%3, seed%2 == 1
		t.Run(fmt.Sprint("seed ", seed), randomOutage(seed, copies, failed).check)
	}
}
