package recovery_test

import (
	"encoding/json"
	"flag"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/lso-exporter/lso-exporter/diagnose"
	"github.com/lso-exporter/lso-exporter/internal/testutil/matrix"
	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/recovery/evidence"
	"github.com/lso-exporter/lso-exporter/recovery/logread"
	"github.com/lso-exporter/lso-exporter/test/harness"
	"github.com/lso-exporter/lso-exporter/web/incident"
)

var outageSeeds = flag.Int("outage-seeds", matrix.Choose(4, 17), "the number of histories in TestNoReassuringResultIsFalse")

// outageHistory is one seeded history. Its exporter can be replaced between any two events.
type outageHistory struct {
	*numbered
	random *rand.Rand
	// untilRestart counts the events before the replacement.
	untilRestart int
	// returned means that an outage has ended, and forgotten that the exporter has started since.
	returned, forgotten bool
	// streamed means that the operator repairs in a pod without room for a backup.
	streamed bool
}

func (h *outageHistory) oneIn(n int) bool { return h.random.IntN(n) == 0 }

func (h *outageHistory) event(format string, a ...any) {
	if h.untilRestart == 0 {
		h.T.Log("the exporter is replaced")
		h.replaceExporter()
		h.forgotten = h.returned
	}
	h.untilRestart--
	h.T.Logf(format, a...)
}

// pause lets at least one sweep pass, and sometimes the allowance for clock skew.
func (h *outageHistory) pause() { time.Sleep(time.Duration(12+h.random.IntN(35)) * time.Second) }

// loseMarker ends a transaction in an outage, or before an unclean election removes its marker.
func (h *outageHistory) loseMarker(unclean bool) {
	how, batches := kgo.TransactionEndTry(!h.oneIn(4)), 2+h.random.IntN(2)
	h.event("%d batches, commit %v, unclean election %v", batches, how, unclean)
	h.write(batches)
	if unclean {
		h.Must(h.Cluster.Stop(3))
		h.finish(how)
		if h.oneIn(2) {
			h.event("a commit on the last replica")
			h.write(1)
			h.finish(kgo.TryCommit)
		}
		h.pause()
	}
	h.event("the outage begins")
	h.Must(h.Cluster.Stop(2))
	if !unclean {
		h.finish(how)
	}
	h.pause()
	h.event("the outage ends")
	if unclean {
		h.electUncleanly()
	}
	h.Must(h.Cluster.Start(2))
	h.returned = true
	time.Sleep(2 * time.Second)
	if h.oneIn(3) {
		h.event("the transaction hangs")
		time.Sleep(time.Minute)
	}
	if unclean || h.oneIn(4) { // a truncation breaks its sequence numbers
		h.event("the producer restarts")
		h.restartProducer()
	}
}

func (h *outageHistory) play(unclean bool) {
	for range h.random.IntN(3) {
		h.write(1)
		h.finish(kgo.TransactionEndTry(!h.oneIn(5)))
		h.pause()
	}
	h.loseMarker(unclean)
	if !unclean && h.oneIn(3) {
		h.loseMarker(false)
	}
	h.write(2)
	switch h.random.IntN(4) {
	case 0:
		h.event("the next transaction commits")
		h.finish(kgo.TryCommit)
	case 1:
		h.event("a restart aborts the next transaction")
		h.restartProducer()
	default:
		h.event("the next transaction aborts")
		h.finish(kgo.TryAbort)
	}
	time.Sleep(time.Duration(h.random.IntN(15)) * time.Second)
	h.event("the check runs")
	time.Sleep(2 * time.Minute)
}

// checkIncidents requires that the incidents admit the damage.
func (h *outageHistory) checkIncidents(d damage) {
	h.T.Helper()
	var incidents struct{ Items []incident.Incident }
	_, body := harness.Get(h.T, h.exporter.URL+"/api/v1/incidents")
	h.Must(json.Unmarshal([]byte(body), &incidents))
	var results []lag.OutageResult
	for _, i := range incidents.Items {
		if i.Outage != nil && i.Outage.ExactlyOnce.Result != "" {
			results = append(results, i.Outage.ExactlyOnce.Result)
		}
		for _, r := range i.Records {
			inTopic := func(value string) bool { return strings.HasPrefix(value, r.Topic) }
			if r.Result == lag.HangDelivered && slices.ContainsFunc(d.undelivered, inTopic) {
				h.T.Fatalf("records_delivered despite %+v: %s", d, body)
			}
		}
	}
	if slices.Equal(slices.Compact(results), []lag.OutageResult{lag.OutageIntact}) && !d.none() {
		h.T.Fatalf("intact despite %+v: %s", d, body)
	}
}

// checkStatus allows HEALTHY beside damage only in an exporter that says what it cannot know.
func (h *outageHistory) checkStatus(damaged bool) {
	h.T.Helper()
	r := reportOf(h.exporter)
	if admitted := h.forgotten && strings.Contains(r.Summary, "before the exporter's start are unknown"); damaged && r.Status == diagnose.Healthy && !admitted {
		h.T.Fatalf("HEALTHY despite damage: %s", r.Summary)
	}
}

// apply executes an alert's command. In a pod, it first offers damaged copies of the backup.
func (h *outageHistory) apply(command string) (status int, stdout, stderr string) {
	ctx := h.T.Context()
	if h.streamed {
		withoutScratch(h.T)
		save := command + " --backup=-"
		if status, saved, _ := h.Run(ctx, save); status == 0 { // otherwise the plan has no records
			mustRefuseDamage(h.numbered.Site, save+" --execute", saved)
			return h.RunWith(ctx, save+" --execute", saved)
		}
	}
	return h.Run(ctx, h.executing(command))
}

// follow runs an alert's command and the steps that it prints.
func (h *outageHistory) follow(command string, before damage) {
	h.event("%s", command)
	status, stdout, stderr := h.apply(command)
	h.T.Log(stdout, stderr)
	time.Sleep(40 * time.Second)
	d := h.damage()
	if (status == 0 || strings.Contains(stdout, "Nothing to repair")) && len(d.undelivered) > 0 {
		h.T.Fatalf("success despite %+v", d)
	}
	h.checkIncidents(d)
	h.checkStatus(len(d.undelivered) > 0)
	h.event("the operator states outcomes")
	h.stateOutcomes(stdout)
	if d = h.damage(); len(d.undelivered)+len(d.duplicated) > 0 || len(d.exposed) > len(before.exposed) {
		h.T.Fatalf("the steps have turned %+v into %+v", before, d)
	}
}

func TestNoReassuringResultIsFalse(t *testing.T) {
	for seed := range *outageSeeds {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			h := &outageHistory{random: rand.New(rand.NewPCG(uint64(seed), 0)), streamed: seed%4 >= 2}
			if h.oneIn(3) {
				t.Log("a low read limit")
				limitScans(t, logread.Budget(100+h.random.IntN(1000)))
			}
			harness.InDirectory(t, func(t *testing.T) { h.run(t, 1+seed%2) })
		})
	}
	for _, seed := range deletionSeeds() {
		t.Run(fmt.Sprint("deletions ", seed), func(t *testing.T) {
			harness.InDirectory(t, func(t *testing.T) { newDeletionHistory(t, seed).run() })
		})
	}
	const answersPerOutage = 8 // they need no exporter, so they are quick
	for seed := range answersPerOutage * *outageSeeds {
		t.Run(fmt.Sprint("answers ", seed), func(t *testing.T) {
			harness.InDirectory(t, func(t *testing.T) { newAnswerHistory(t, seed).run() })
		})
	}
	const hiddenPerOutage = 12 // they need no exporter either
	for seed := range hiddenPerOutage * *outageSeeds {
		t.Run(fmt.Sprint("hidden topic ", seed), func(t *testing.T) {
			harness.InDirectory(t, func(t *testing.T) { newHiddenHistory(t, seed).run() })
		})
	}
}

// limitScans lowers the exporter's read limit for a test.
func limitScans(t *testing.T, limit logread.Budget) {
	usual := evidence.Bounded
	evidence.Bounded.Scan = limit
	t.Cleanup(func() { evidence.Bounded = usual })
}

func (h *outageHistory) run(t *testing.T, version int) {
	const mostEvents = 14
	unclean, replicas := h.oneIn(4), harness.Fragile
	if unclean {
		replicas = []int32{2, 3}
	}
	h.numbered = newNumbered(t, version, replicas, "orders", "payments")
	h.untilRestart = h.random.IntN(mostEvents)
	grant := func() {}
	switch h.random.IntN(8) {
	case 0:
		t.Log("only the operator may read orders")
		grant = h.denyRead("orders")
	case 1:
		t.Log("only the operator may read the coordinators' log")
		grant = h.denyRead("__transaction_state")
	case 2:
		t.Log("nobody may read the coordinators' log")
		h.denyRead("__transaction_state")
	}
	h.replaceExporter()
	h.play(unclean)
	commands := alertCommands(h.exporter)
	grant()
	before := h.damage()
	h.checkIncidents(before)
	h.checkStatus(!before.none())
	for _, command := range commands {
		if strings.HasPrefix(command, "lso-exporter repair") {
			h.follow(command, before)
		}
	}
	time.Sleep(time.Minute)
	if d := h.damage(); len(d.undelivered) > 0 && !h.forgotten {
		t.Fatalf("%q leave %+v", commands, d)
	}
	if left := onRecords(h.exporter); slices.ContainsFunc(left, func(alert string) bool { return strings.HasPrefix(alert, "Undelivered") }) {
		t.Fatalf("the steps have not ended the page: %q", left)
	}
}
