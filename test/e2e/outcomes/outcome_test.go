package outcomes

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/lso-exporter/lso-exporter/collector"
	"github.com/lso-exporter/lso-exporter/diagnose"
	"github.com/lso-exporter/lso-exporter/judge"
	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/recovery/evidence"
)

// histories runs check on seeded histories that end with a hanging transaction,
// and counts the labels it returns: 60 histories, or 1,000 with LSO_LONG=1.
func histories(t *testing.T, check func(*world) string) map[string]int {
	n := uint64(60)
	if os.Getenv("LSO_LONG") != "" {
		n = 1000
	}
	counts := make(map[string]int)
	for seed := range n {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			r := rand.New(rand.NewPCG(seed, 0))
			s := settings{version2: seed%2 == 0, oldBroker: seed%4 == 1, compacted: r.IntN(4) == 0, denied: r.IntN(8) == 0}
			if r.IntN(3) == 0 {
				s.skew = time.Duration(r.IntN(41)-20) * time.Second
			}
			w := newWorld(t, seed, s)
			for left := r.IntN(12); left > 0 || len(w.open) == 0; left-- {
				w.step()
			}
			if w.oneIn(5) {
				w.write(elsewhere)
			}
			counts[check(w)]++
		})
	}
	for _, label := range slices.Sorted(maps.Keys(counts)) {
		t.Logf("%4d %s", counts[label], label)
	}
	return counts
}

// sweepOptions have timeouts that a slow machine cannot reach.
func (w *world) sweepOptions() collector.Options {
	return collector.Options{Period: time.Hour, BrokerTimeout: time.Minute, LookUpAfter: time.Nanosecond, Now: w.sim.Now, Serial: true}
}

// diagnose returns the report's entry for the hanging transaction.
func (w *world) diagnose() diagnose.Transaction {
	found := w.transactions()
	if len(found) != 1 || found[0].Verdict != lag.Hanging || len(found[0].Evidence) == 0 {
		w.t.Fatalf("want one hanging transaction with evidence, got %+v", found)
	}
	return found[0]
}

func (w *world) transactions() []diagnose.Transaction {
	runner := collector.NewRunner(w, w.sweepOptions())
	watch, j := diagnose.NewWatch(diagnose.Options{}), judge.New(judge.Options{})
	for range 3 {
		runner.Sweep(w.t.Context())
		watch.See(j.Next(runner.View()))
		w.settle()
	}
	watch.Investigate(func(v *lag.View) map[*lag.Blocker]lag.Evidence {
		return evidence.ForView(w.t.Context(), w.source(), v, nil)
	})
	return slices.DeleteFunc(watch.Report().Transactions, func(t diagnose.Transaction) bool { return t.Partitions[0].Topic == elsewhere })
}

func TestOngoingTransactionOverACommittedOne(t *testing.T) {
	for _, version2 := range []bool{false, true} {
		for _, lost := range []bool{false, true} {
			w := newWorld(t, 0, settings{version2: version2})
			w.write(target)
			w.commit()
			if lost {
				w.hang(w.commit)
			}
			w.write(target)
			if !version2 || !lost { // proof makes even a young transaction a finding
				w.sim.Advance(5 * time.Minute)
			}
			got := w.transactions()[0]
			commands := strings.Join(got.Commands, "\n")
			if got.Verdict != lag.OngoingTransaction || got.Merged != (lost && version2) || strings.Contains(commands, " --save ") != lost || strings.Contains(commands, "forceTerminate") == lost {
				t.Errorf("version 2 %t, marker lost %t: %+v", version2, lost, got)
			}
			if evidence := strings.Join(got.Evidence, " "); version2 && lost && (!strings.Contains(evidence, "has Ongoing") || strings.Contains(evidence, "version 1")) {
				t.Errorf("the evidence does not cite the open transaction: %s", evidence)
			}
		}
	}
}

func TestOutcomeIsNeverWrong(t *testing.T) {
	counts := histories(t, func(w *world) string {
		got, want := w.diagnose(), w.truth()
		if got.Outcome != lag.OutcomeUnknown && got.Outcome != want {
			w.t.Errorf("outcome %s, want %s: %q", got.Outcome, want, got.Evidence)
		}
		class := "version 1"
		switch {
		case want == lag.OutcomeUnknown:
			class = "mixed records"
		case w.denied:
			class = "log denied"
		case w.compacted:
			class = "log compacted"
		case w.Protocol2:
			class = "version 2"
		}
		if got.Merged && want != lag.OutcomeUnknown {
			w.t.Errorf("reported as merged, but all records are %s: %q", want, got.Evidence)
		}
		return fmt.Sprintf("%s: %s", class, got.Outcome)
	})
	for _, label := range []string{"version 1: committed", "version 1: aborted", "version 2: committed", "version 2: aborted", "log compacted: unknown"} {
		if counts[label] == 0 {
			t.Errorf("no history had %q", label)
		}
	}
}

// hang leaves a transaction open in the target after end has decided it.
func (w *world) hang(end func()) {
	w.write(target)
	w.leaderless(end)
}

func TestOutcomes(t *testing.T) {
	const committed, aborted, unknown = lag.OutcomeCommitted, lag.OutcomeAborted, lag.OutcomeUnknown
	for name, c := range map[string]struct {
		play   func(*world)
		v1, v2 lag.Outcome
	}{
		"committed, then an abort elsewhere": {func(w *world) { w.hang(w.commit); w.write(elsewhere); w.abort() }, committed, committed},
		"committed, then a restart":          {func(w *world) { w.hang(w.commit); w.restart() }, committed, committed},
		"aborted, then restart and commit":   {func(w *world) { w.hang(w.abort); w.restart(); w.write(elsewhere); w.commit() }, aborted, aborted},
		"fenced":                             {func(w *world) { w.hang(w.restart) }, aborted, aborted},
		"timed out":                          {func(w *world) { w.hang(func() { w.sim.Advance(16 * time.Minute) }) }, aborted, aborted},
		"committed after a commit":           {func(w *world) { w.write(target); w.commit(); w.hang(w.commit) }, committed, committed},
		"aborted after a commit":             {func(w *world) { w.write(target); w.commit(); w.hang(w.abort) }, aborted, aborted},
		"committed after an abort":           {func(w *world) { w.write(target); w.abort(); w.hang(w.commit) }, unknown, committed},
		"merged":                             {func(w *world) { w.hang(w.commit); w.hang(w.abort) }, unknown, unknown},
		"log denied":                         {func(w *world) { w.write(target); w.commit(); w.hang(w.commit); w.denied = true }, unknown, unknown},
		"log denied, misleading epochs":      {func(w *world) { w.hang(w.abort); w.restart(); w.write(elsewhere); w.commit(); w.denied = true }, unknown, unknown},
	} {
		for i, want := range []lag.Outcome{c.v1, c.v2} {
			t.Run(fmt.Sprintf("%s/version %d", name, i+1), func(t *testing.T) {
				w := newWorld(t, 0, settings{version2: i == 1})
				c.play(w)
				if got := w.diagnose(); got.Outcome != want || got.Merged != (name == "merged" && w.Protocol2) {
					t.Errorf("outcome %s (merged %t), want %s: %q", got.Outcome, got.Merged, want, got.Evidence)
				}
			})
		}
	}
}
