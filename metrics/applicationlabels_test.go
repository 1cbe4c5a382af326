package metrics

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/lso-exporter/lso-exporter/config"
	"github.com/lso-exporter/lso-exporter/lag"
)

// producers publishes the commits of transactional IDs, under the names that the default patterns give them.
type producers struct {
	t        *testing.T
	e        *Exposition
	patterns *config.NamingPatterns
	now      time.Time
	names    map[string]bool // Kafka keeps an ID for a week
	declared []lag.Application
}

func newProducers(t *testing.T) *producers {
	p := &producers{t: t, patterns: config.Salvage(t.Context(), config.Sources{}).Transactions.Applications, now: sweepEnd, names: map[string]bool{"first": true}}
	p.e = NewExposition(Options{Now: func() time.Time { return p.now }})
	p.sweep(0)
	return p
}

// sweep publishes a view after some time, in which each ID has committed once.
func (p *producers) sweep(after time.Duration, ids ...string) {
	p.now = p.now.Add(after)
	log := &lag.TransactionLog{}
	for _, id := range ids {
		name := p.patterns.Of(id)
		p.names[name] = true
		log.Applications = append(log.Applications, name)
		log.Ended = append(log.Ended, lag.EndedTransaction{Application: name, Result: lag.Committed, Duration: duration(1), Completion: duration(1)})
	}
	var counts []lag.IDCount
	for _, name := range slices.Sorted(maps.Keys(p.names)) {
		counts = append(counts, lag.IDCount{State: lag.CompleteCommit, Application: name, Count: 1})
	}
	slices.Sort(log.Applications)
	log.Applications = slices.Compact(log.Applications)
	view := aView()
	view.Ended, view.TransactionLog, view.TransactionalIDs, view.Applications = p.now, log, lag.Known(counts), p.declared
	p.e.Publish(judged(view))
}

// commits returns the counters by label.
func (p *producers) commits() map[string]float64 {
	families, err := p.e.Self.log.registry.Gather()
	if err != nil {
		p.t.Fatal(err)
	}
	commits := make(map[string]float64)
	for _, f := range families {
		for _, m := range f.GetMetric() {
			if f.GetName() == transactionsCompleted.Name {
				commits[m.GetLabel()[0].GetValue()] += m.GetCounter().GetValue()
			}
		}
	}
	return commits
}

// randomIDs returns generators of IDs that the default patterns do not cover.
func randomIDs() map[string]func() string {
	const hex, base36 = "0123456789abcdef", "0123456789abcdefghijklmnopqrstuvwxyz"
	chance := rand.New(rand.NewPCG(1, 2))
	some := func(prefix, alphabet string, length int) func() string {
		return func() string {
			id := []byte(prefix)
			for range length {
				id = append(id, alphabet[chance.IntN(len(alphabet))])
			}
			return string(id)
		}
	}
	return map[string]func() string{
		"8 hex digits": some("", hex, 8), "tx and 8 hex digits": some("tx", hex, 8), "12 hex digits": some("", hex, 12),
		"base 36": some("", base36, 11), "short NanoIDs": some("", base36+"ABCDEFGHIJKLMNOPQRSTUVWXYZ-_", 10),
		"a shared prefix": some("prod-sink-", base36, 6),
	}
}

func several(n int, id func() string) (ids []string) {
	for range n {
		ids = append(ids, id())
	}
	return ids
}

func TestBriefIDsTakeFewLabels(t *testing.T) {
	for family, id := range randomIDs() {
		p := newProducers(t)
		for range 10 {
			p.sweep(time.Minute, several(500, id)...)
		}
		for range 5 {
			p.sweep(time.Minute, append(several(500, id), "billing-1", "prod-billing-1")...)
		}
		if got := p.commits(); got["billing"] == 0 || got["prod-billing"] == 0 || len(got) > 50 { // those on trial, and short names such as txa, which recur
			t.Errorf("%s: %d labels; billing has %v commits, and prod-billing %v", family, len(got), got["billing"], got["prod-billing"])
		}
	}
}

func TestLastingIDsGiveUpTheirLabels(t *testing.T) {
	const step, life = 10 * time.Minute, 2 * time.Hour
	id := randomIDs()["a shared prefix"]
	p := newProducers(t)
	p.declared = []lag.Application{{Name: "declared"}}
	p.sweep(step, "declared-0")
	before, moved := p.commits(), 0
	for generation := range 4 {
		ids := append(several(800, id), "steady-0") // more names than labels
		if generation > 0 {
			ids = append(ids, "prod-billing-0")
		}
		for range life / step {
			p.sweep(step, ids...)
			after, added := p.commits(), 0.0
			for name, n := range after {
				if n < before[name] {
					t.Fatalf("the counter of %s went down", name)
				}
				added += n - before[name]
			}
			for name := range before {
				if _, kept := after[name]; !kept {
					moved++
				}
			}
			if int(added) != len(ids) || len(after) > maxApplications+2 {
				t.Fatalf("%v of %d commits are counted, under %d labels", added, len(ids), len(after))
			}
			before = after
		}
	}
	for _, name := range []string{"declared", "steady", "prod-billing"} {
		if before[name] == 0 {
			t.Errorf("%s has no label", name)
		}
	}
	if moved > 3*maxApplications+1 {
		t.Errorf("%d labels have moved", moved)
	}
}

func TestAFleetHasItsLabelsFromTheStart(t *testing.T) {
	p := newProducers(t)
	p.e = NewExposition(Options{Now: func() time.Time { return p.now }})
	var ids []string
	for n := range maxApplications - 1 {
		ids = append(ids, fmt.Sprintf("prod-%s-job-0-1", strings.ToUpper(strconv.FormatInt(int64(n), 36))))
	}
	p.sweep(time.Minute, ids...)
	if got := p.commits(); got[otherApplication] > 0 {
		t.Errorf("%v applications count as other", got[otherApplication])
	}
}
