package evidence

import (
	"encoding/json"
	"slices"
	"testing"

	"github.com/lso-exporter/lso-exporter/lag"
)

// eachHistory visits the version 1 histories that have open records and only some events.
func eachHistory(healthy, transactions, events int, allowed []string, visit func(*model)) {
	m := onLeader.model(events)
	m.omitted = slices.Concat(coordinatorEvents, leaderEvents, []string{"no write", "write without add", "late write", "late marker", "failover"})
	m.omitted = slices.DeleteFunc(m.omitted, func(event string) bool { return slices.Contains(allowed, event) })
	for more := true; more; more = m.next() {
		m.trace = []string{}
		m.run(healthy, transactions)
		if open, _ := m.now().open(m.memory.id); len(open) > 0 && m.assumed() {
			visit(m)
		}
	}
}

// It is tempting to give all open records of the previous marker's leader epoch to the next
// transaction. In each pair of histories here, they have that leader epoch and the evidence is
// equal, but the second has an aborted record. No rule can therefore call the first committed.
func TestEqualEvidenceWithDifferentOutcomes(t *testing.T) {
	const committed, aborted = lag.OutcomeCommitted, lag.OutcomeAborted
	for name, c := range map[string]struct {
		transactions   []lag.Outcome
		ordinary, twin []string
	}{
		"a commit after an abort": {[]lag.Outcome{aborted, committed}, []string{"second write"}, []string{"late write"}},
		"an abort after a commit": {[]lag.Outcome{committed, aborted}, []string{"second write", "no write"}, []string{"deposed leader keeps appending"}},
	} {
		// results returns the outcomes by evidence. The clock stands still, because a record has
		// no broker timestamp that would show when it arrived.
		results := func(events []string, truth ...lag.Outcome) map[string]lag.Outcome {
			found := make(map[string]lag.Outcome)
			eachHistory(1, len(c.transactions), len(events), events, func(m *model) {
				v := view{moment: m.now(), id: m.memory.id}
				open, previous := v.open(v.id)
				log := v.partitions[target]
				if !slices.Equal(m.outcomes[1:], c.transactions) || !slices.Equal(m.trace, events) || !slices.EqualFunc(open, truth, func(offset int, o lag.Outcome) bool {
					return m.outcomes[log[offset].txn] == o && log[offset].leader == log[previous].leader
				}) {
					return
				}
				seen := m.observe(v)
				evidence, err := json.Marshal(seen[0].Epoch)
				if err != nil {
					t.Fatal(err)
				}
				result, _ := decideView(v, seen, nil)
				found[string(evidence)] = result.Outcome()
			})
			return found
		}
		twins, pairs := results(c.twin, c.transactions...), 0
		for evidence, outcome := range results(c.ordinary, committed, committed) {
			if _, found := twins[evidence]; !found {
				continue
			}
			pairs++
			if outcome != lag.OutcomeUnknown {
				t.Errorf("%s is called %s: %s", name, outcome, evidence)
			}
		}
		if pairs == 0 {
			t.Errorf("%s: no two histories have equal evidence", name)
		}
	}
}

// Such a marker must not be taken for that of the hanging commit, or a later abort would appear
// to own the records. These histories are beyond the default bounds.
func TestMarkersWithoutATransactionOfTheirOwn(t *testing.T) {
	for _, events := range [][]string{{"marker sent twice", "second write"}, {"abort by hand", "deposed leader keeps appending"}} {
		counts := newTally(onLeader)
		eachHistory(0, 3, len(events), events, func(m *model) {
			if problem := counts.checkCompaction(m, view{moment: m.now(), id: m.memory.id, clock: clocks[0]}); problem != "" {
				t.Fatalf("%s\n%s", problem, m)
			}
		})
	}
}
