package evidence

import (
	"flag"
	"fmt"
	"slices"
	"testing"

	"github.com/lso-exporter/lso-exporter/internal/recovery/logread"
	"github.com/lso-exporter/lso-exporter/lag"
)

var full = flag.Bool("full", false, "check the full bounds of the model")

// bound is a number of transactions, and the most events that a history of them has.
type bound struct{ transactions, events int }

// clock gives the time between two steps of a history, and the leader's skew.
type clock struct{ stepMs, skewMs int64 }

// The first clock makes timestamps useless. The others put the steps on both sides of
// the allowance for skew.
var clocks = []clock{{1, 0}, {1, -maxSkewMs}, {1, maxSkewMs}, {12_000, -maxSkewMs}, {12_000, maxSkewMs}, {100_000, 0}}

var modelPartitions = [2]logread.TopicPartition{{Topic: "target"}, {Topic: "other"}}

// view is what remains of a history after compaction and retention.
type view struct {
	id        int
	compacted int     // state records removed
	records   []batch // the retained open records
	previous  *batch  // nil if there is none
	forgotten bool    // retention has deleted the previous marker
	elsewhere []batch // the other partition
	clock     clock
}

// share counts the decided hangs among those whose records all have one outcome.
type share struct{ decided, all int }

func (s share) String() string {
	return fmt.Sprintf("%d of %d decided (%.1f%%)", s.decided, s.all, 100*float64(s.decided)/float64(max(1, s.all)))
}

type tally struct {
	histories, decisions int
	shares               map[string]*share
}

func TestEveryHistory(t *testing.T) {
	bounds := []bound{{1, 3}, {2, 1}, {3, 0}}
	if *full {
		bounds = []bound{{1, 6}, {2, 3}, {3, 2}}
	}
	for _, b := range bounds {
		t.Run(fmt.Sprintf("%d transactions, %d events", b.transactions, b.events), func(t *testing.T) {
			t.Parallel()
			counts := tally{shares: make(map[string]*share)}
			m := &model{chooser: &chooser{budget: b.events}}
			for more := true; more; more = m.next() {
				m.run(b.transactions)
				if problem := counts.check(m); problem != "" {
					m.trace = []string{}
					m.run(b.transactions)
					t.Fatalf("%s\n%s", problem, m)
				}
			}
			t.Logf("%d histories with open records, %d decisions", counts.histories, counts.decisions)
			for _, class := range []string{"version 2, intact", "version 1, intact", "changed version, intact", "compacted"} {
				t.Logf("%s: %v", class, counts.shares[class])
			}
			if s := counts.shares["version 2, intact"]; 100*s.decided < 95*s.all {
				t.Errorf("version 2 with intact logs: only %v", s)
			}
		})
	}
}

// check judges a history at every point of compaction and retention.
func (c *tally) check(m *model) (problem string) {
	for id := 1; id <= m.memory.id; id++ {
		open, previous := m.open(id)
		if len(open) == 0 {
			continue
		}
		c.histories++
		relevant := clocks
		if previous == nil {
			relevant = clocks[:1] // only a previous marker has a time to compare
		}
		for i, clock := range relevant {
			v := view{id: id, records: open, previous: previous, elsewhere: m.partitions[other], clock: clock}
			h := m.history(v)
			for v.compacted = range len(m.log) + 1 {
				if problem = c.checkRetention(m, v, h, i == 0); problem != "" {
					return problem
				}
			}
		}
	}
	return ""
}

func (c *tally) checkRetention(m *model, v view, h history, first bool) string {
	result, problem := c.judge(m, v, h)
	if problem != "" || !first {
		return problem
	}
	c.count(m, v, result)
	open := v.records
	v.forgotten = v.previous != nil // the time no longer matters
	for deleted := range open {
		if v.records = open[deleted:]; deleted > 0 || v.forgotten {
			if _, problem := c.judge(m, v, h); problem != "" {
				return problem
			}
		}
	}
	return ""
}

// judge runs the decision and compares it with the truth. If the other partition was
// read, it repeats that for each point of its retention.
func (c *tally) judge(m *model, v view, h history) (Result, string) {
	c.decisions++
	result, witness := decideView(v, h)
	for _, r := range v.records {
		if got := result.Epochs[r.epoch]; got != lag.OutcomeUnknown && got != m.outcomes[r.txn] {
			return result, fmt.Sprintf("a record of transaction %d is called %s in %+v", r.txn, got, v)
		}
		if result.Ended && r.txn >= m.completed {
			return result, fmt.Sprintf("transaction %d is called complete in %+v", r.txn, v)
		}
	}
	has := func(o lag.Outcome) bool {
		return slices.ContainsFunc(v.records, func(r batch) bool { return m.outcomes[r.txn] == o })
	}
	if result.Merged() && !(has(lag.OutcomeCommitted) && has(lag.OutcomeAborted)) {
		return result, fmt.Sprintf("the records are called merged in %+v", v)
	}
	if witness >= 0 { // deleting less changes nothing
		v.elsewhere = v.elsewhere[witness:]
		if _, problem := c.judge(m, v, h); problem != "" {
			return result, problem
		}
	}
	return result, ""
}

func (c *tally) count(m *model, v view, result Result) {
	if slices.ContainsFunc(v.records, func(r batch) bool {
		return r.txn >= m.completed || m.outcomes[r.txn] != m.outcomes[v.records[0].txn]
	}) {
		return
	}
	class := "version 1, intact"
	switch {
	case v.compacted > 0:
		class = "compacted"
	case m.mixed:
		class = "changed version, intact"
	case m.protocol == version2:
		class = "version 2, intact"
	}
	if c.shares[class] == nil {
		c.shares[class] = &share{}
	}
	if c.shares[class].all++; result.Outcome() != lag.OutcomeUnknown {
		c.shares[class].decided++
	}
}

// history returns the producer's state records, as a scan of the whole log would.
func (m *model) history(v view) history {
	h := make(history, 0, len(m.log))
	for offset, e := range m.log {
		if e.id != v.id && e.previousID != v.id {
			continue
		}
		r := stateRecord{offset: int64(offset), epoch: e.epoch, state: e.state, updatedMs: e.tick * v.clock.stepMs, version2: e.version2, rotated: e.id != v.id}
		switch e.partitions {
		case [2]bool{true, true}:
			r.partitions = modelPartitions[:]
		case [2]bool{true, false}:
			r.partitions = modelPartitions[:1]
		case [2]bool{false, true}:
			r.partitions = modelPartitions[1:]
		}
		h = append(h, r)
	}
	return h
}

// decideView runs the production decision. witness is the index of the marker that it
// found in the other partition, or -1.
func decideView(v view, h history) (result Result, witness int) {
	for len(h) > 0 && h[0].offset < int64(v.compacted) {
		h = h[1:]
	}
	witness = -1
	o := observations{partition: modelPartitions[target], history: h, previous: lag.Known(noMarker), note: func(string, ...any) {}}
	for _, r := range v.records {
		o.epochs = slices.Compact(append(o.epochs, r.epoch))
	}
	if v.forgotten {
		o.previous = lag.Optional[marker]{}
	} else if b := v.previous; b != nil {
		o.previous = lag.Known(marker{epoch: b.epoch, outcome: b.marker, writtenMs: b.tick*v.clock.stepMs + v.clock.skewMs})
	}
	o.markerIn = func(_ logread.TopicPartition, t transaction) (marker, error) {
		var last *batch
		for i, b := range v.elsewhere {
			if b.id != v.id {
				continue
			}
			if b.marker != "" && b.epoch == t.epoch && last != nil && last.marker == "" && last.epoch == t.dataEpoch {
				witness = i
				return marker{offset: int64(i), epoch: b.epoch, outcome: b.marker}, nil
			}
			last = &v.elsewhere[i]
		}
		return noMarker, nil
	}
	return o.decide(), witness
}
