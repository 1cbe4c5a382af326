package evidence

import (
	"cmp"
	"flag"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/internal/testutil/matrix"
	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/recovery/logread"
	"github.com/lso-exporter/lso-exporter/recovery/proof"
)

var full = flag.Bool("full", false, "check the full bounds of the model")

// The events that only the coordinator's log and the producer's epochs show, and those that
// matter for leader epochs and for the matching of markers. The remaining ones belong to both.
var (
	coordinatorEvents = []string{
		"last epoch", "other protocol", "failed add", "restart", "empty abort", "failed commit", "failed Complete", "timeout or fencing restart",
		"marker lost elsewhere", "still open", "no Complete yet",
	}
	leaderEvents = []string{"election", "deposed leader keeps appending", "second write", "marker sent twice", "abort by hand", "commit by repair"}
)

// focus selects histories and their checks. Fewer kinds of events allow higher bounds.
type focus string

const (
	everything    focus = "all events and kept proof"
	onCoordinator focus = "no leader events"
	onLeader      focus = "version 1 without coordinator events"
)

func (f focus) model(events int) *model {
	omitted := map[focus][]string{onCoordinator: leaderEvents, onLeader: coordinatorEvents}[f]
	return &model{chooser: &chooser{budget: events, omitted: omitted, onlyVersion1: f == onLeader}}
}

// bound is a number of healthy and of further transactions, and the most events that a
// history of them has.
type bound struct {
	focus                         focus
	healthy, transactions, events int
}

// clock gives the time between two steps of a history, and the skew of the first leader
// against the first coordinator.
type clock struct {
	stepMs, skewMs int64
	correctedAt    int64 // the tick from which there is no skew, or 0
}

// The first clock makes timestamps useless. The others put the steps on both sides of
// the allowances for skew and drift.
var clocks = []clock{{1, 0, 0}, {7, -maxSkewMs, 0}, {7, maxSkewMs, 0}, {12_000, -maxSkewMs, 0}, {12_000, maxSkewMs, 0}, {100_000, 0, 0}}

// read returns the time on broker 0 or 1. The clock of broker 1 is off by the skew, and is
// corrected by 0.1% of each pause.
func (c clock) read(broker int32, tick int64) int64 {
	paused := tick / pause * pauseMs
	skew := c.skewMs - int64(cmp.Compare(c.skewMs, 0))*paused/1000
	if c.correctedAt > 0 && tick%pause >= c.correctedAt {
		skew = 0
	}
	return tick%pause*c.stepMs + paused + skew*int64(broker)
}

// Leaders and coordinators alternate between the two brokers.
func (c clock) ofLeader(b batch) int64 { return c.read(1-b.leader%2, b.tick) }

func (c clock) ofCoordinator(e entry, tick int64) int64 { return c.read(e.coordinator%2, tick) }

var modelPartitions = [2]logread.TopicPartition{{Topic: "target"}, {Topic: "other"}}

// view is what remains of a history after compaction and retention.
type view struct {
	moment
	id               int
	compacted        int // state records removed
	deleted          int // offsets of the target removed
	deletedElsewhere int
	clock            clock
}

func (v view) String() string {
	return fmt.Sprintf("producer %d, state records %d to %d, log starts %d and %d, clock %v", v.id, v.compacted, v.log, v.deleted, v.deletedElsewhere, v.clock)
}

// share counts the decided hangs among those whose records all have one outcome.
type share struct{ decided, all int }

func (s share) String() string {
	return fmt.Sprintf("%d of %d decided (%.1f%%)", s.decided, s.all, 100*float64(s.decided)/float64(max(1, s.all)))
}

// The classes of hangs.
const (
	intact2, intact1, intactMixed = "version 2, intact", "version 1, intact", "changed version, intact"
	compacted, withProof          = "compacted", "compacted, with proof of any age"
)

type tally struct {
	histories, decisions int
	shares               map[string]share
	focus                focus
	judged               fingerprints
}

func newTally(f focus) *tally {
	return &tally{focus: f, shares: make(map[string]share), judged: make(fingerprints)}
}

func (c *tally) report(t *testing.T) {
	t.Logf("%d histories with open records, %d decisions", c.histories, c.decisions)
	for _, class := range []string{intact2, intact1, intactMixed, compacted, withProof} {
		if s, found := c.shares[class]; found {
			t.Logf("%s: %v", class, s)
		}
	}
	if s := c.shares[intact2]; 100*s.decided < 95*s.all {
		t.Errorf("version 2 with intact logs: only %v", s)
	}
}

func TestEveryHistory(t *testing.T) {
	bounds := []bound{{everything, 0, 1, 2}, {everything, 0, 2, 1}, {everything, 0, 3, 0}, {everything, 3, 1, 0}, {onCoordinator, 0, 1, 3}}
	bounds = matrix.Sample(bounds, 3)
	if *full {
		bounds = []bound{
			{everything, 0, 1, 4}, {everything, 0, 2, 2}, {everything, 0, 3, 1}, {everything, 3, 2, 1},
			{onCoordinator, 0, 1, 6}, {onCoordinator, 0, 2, 3}, {onCoordinator, 0, 3, 2},
			{onLeader, 0, 2, 3}, {onLeader, 0, 3, 2}, {onLeader, 2, 2, 2},
		}
	}
	for _, b := range bounds {
		t.Run(fmt.Sprintf("%s/%d healthy and %d transactions, %d events", b.focus, b.healthy, b.transactions, b.events), func(t *testing.T) {
			t.Parallel()
			counts, m := newTally(b.focus), b.focus.model(b.events)
			for more := true; more; more = m.next() {
				m.run(b.healthy, b.transactions)
				if problem := counts.check(m, clocks); problem != "" {
					m.trace = []string{}
					m.run(b.healthy, b.transactions)
					t.Fatalf("%s\n%s", problem, m)
				}
			}
			counts.report(t)
		})
	}
}

// Random histories are longer than enumerated ones can be, and have any number of events.
func TestRandomHistories(t *testing.T) {
	seeds := matrix.Choose[uint64](200, 1000)
	if *full {
		seeds = 50_000
	}
	// With fewer kinds of events, each can be more frequent.
	for f, rarity := range map[focus]int{everything: 12, onLeader: 3} {
		t.Run(string(f), func(t *testing.T) {
			t.Parallel()
			counts := newTally(f)
			for seed := range seeds {
				random, m := rand.New(rand.NewPCG(seed, 0)), f.model(math.MaxInt)
				m.random, m.rarity, m.trace = random, rarity, []string{}
				m.run(random.IntN(8), 1+random.IntN(6))
				if problem := counts.check(m, []clock{m.randomClock()}); problem != "" {
					t.Fatalf("seed %d: %s\n%s", seed, problem, m)
				}
			}
			counts.report(t)
		})
	}
}

// randomClock returns a clock for a finished history. One in three is corrected in one step.
func (m *model) randomClock() clock {
	most := []int64{1000, maxSkewMs}[m.choose(2)]
	c := clock{stepMs: []int64{1, 7, 50, 1000, 12_000}[m.choose(5)], skewMs: m.random.Int64N(2*most+1) - most}
	if m.choose(3) == 0 {
		c.correctedAt = 1 + m.random.Int64N(m.tick%pause)
	}
	return c
}

// check judges a history at every point of compaction and retention, and with proof of every age.
func (c *tally) check(m *model, clocks []clock) (problem string) {
	for id := 1; id <= m.memory.id && m.assumed(); id++ {
		open, _ := m.now().open(id)
		if len(open) == 0 {
			continue
		}
		c.histories++
		v := view{moment: m.now(), id: id}
		for _, v.clock = range clocks {
			problem = c.checkCompaction(m, v)
			if problem != "" {
				return problem
			}
			if !v.timed() {
				break
			}
		}
		v.clock = clocks[len(clocks)/2]
		if c.focus == everything {
			problem = c.checkProof(m, v)
		}
		for v.deleted = 1; v.deleted <= open[len(open)-1] && problem == ""; v.deleted++ {
			problem = c.checkCompaction(m, v)
		}
		if problem != "" {
			return problem
		}
	}
	return ""
}

// checkCompaction removes one state record after another, until an equal view has been judged.
func (c *tally) checkCompaction(m *model, v view) string {
	var seen []observations
	for compacted, f := range m.fingerprints(v) {
		if !c.judged.add(f) {
			break
		}
		if seen == nil {
			seen = m.observe(v)
		}
		v.compacted = compacted
		result, problem := c.judge(m, v, seen, nil)
		if problem != "" {
			return problem
		}
		if v.deleted == 0 {
			c.count(m, v, result, "")
		}
	}
	return ""
}

// checkProof takes proof at every moment, and decides with it at the end of the history. The
// coordinator's log is then intact, or compacted to its last record. The proof goes through no
// check of the start offset, so it can also be that of an earlier hang.
func (c *tally) checkProof(m *model, v view) string {
	seen, final := m.observe(v), m.exactly(v)
	for _, at := range append(m.moments, m.now()) {
		if !c.judged.add(final.withMoment(at)) {
			continue
		}
		earlier := view{moment: at, id: v.id, clock: v.clock}
		then := m.observe(earlier)
		if len(then) == 0 {
			continue
		}
		original, _ := decideView(earlier, then, nil)
		var kept []proof.Epoch
		for _, e := range original.keep {
			kept = append(kept, trimmed(e))
		}
		for _, v.compacted = range []int{0, len(m.log) - 1} {
			result, problem := c.judge(m, v, seen, kept)
			if problem != "" {
				return fmt.Sprintf("with proof of %v: %s", earlier, problem)
			}
			if v.compacted == 0 {
				continue
			}
			c.count(m, v, result, withProof)
			if current := at.log == len(m.log) && slices.Equal(at.partitions[target], m.partitions[target]); current && result.Outcome() != original.Outcome() {
				return fmt.Sprintf("current proof gives %s instead of %s in %v", result.Outcome(), original.Outcome(), v)
			}
		}
	}
	return ""
}

// judge runs the decision and compares it with the truth. If the other partition was
// read, it repeats that for each point of its retention.
func (c *tally) judge(m *model, v view, seen []observations, kept []proof.Epoch) (Result, string) {
	c.decisions++
	result, witness := decideView(v, seen, kept)
	open, _ := v.open(v.id)
	var committed, aborted bool
	for _, offset := range open {
		r := v.partitions[target][offset]
		if offset < v.deleted {
			continue
		}
		committed = committed || m.outcomes[r.txn] == lag.OutcomeCommitted
		aborted = aborted || m.outcomes[r.txn] == lag.OutcomeAborted
		if got := result.OutcomeAt(r.epoch, int64(offset)); got != lag.OutcomeUnknown && got != m.outcomes[r.txn] {
			return result, fmt.Sprintf("a record of transaction %d is called %s in %v", r.txn, got, v)
		}
		if got := result.Outcome(); got != lag.OutcomeUnknown && got != m.outcomes[r.txn] {
			return result, fmt.Sprintf("the hang is called %s, despite transaction %d, in %v", got, r.txn, v)
		}
		if result.Ended && r.txn >= m.completed {
			return result, fmt.Sprintf("transaction %d is called complete in %v", r.txn, v)
		}
	}
	if result.Committed && !committed || result.Aborted && !aborted {
		return result, fmt.Sprintf("no record has the outcome of %+v in %v", result.Evidence, v)
	}
	if result.Reason == lag.OutcomeContradictory && kept != nil {
		if alone, _ := decideView(v, seen, nil); alone.Reason != lag.OutcomeContradictory && witness < 0 && !slices.ContainsFunc(kept, func(e proof.Epoch) bool { return e.Elsewhere != nil }) {
			return result, fmt.Sprintf("true proof is called contradictory in %v", v)
		}
	}
	if witness >= 0 { // deleting less changes nothing
		v.deletedElsewhere = witness
		if _, problem := c.judge(m, v, seen, kept); problem != "" {
			return result, problem
		}
	}
	return result, ""
}

func (c *tally) count(m *model, v view, result Result, class string) {
	open, _ := v.open(v.id)
	if slices.ContainsFunc(open, func(offset int) bool {
		txn := v.partitions[target][offset].txn
		return txn >= m.completed || m.outcomes[txn] != m.outcomes[v.partitions[target][open[0]].txn]
	}) {
		return
	}
	switch {
	case class != "":
	case v.compacted > 0:
		class = compacted
	case m.mixed:
		class = intactMixed
	case m.protocol == version2:
		class = intact2
	default:
		class = intact1
	}
	s := c.shares[class]
	s.all++
	if result.Outcome() != lag.OutcomeUnknown {
		s.decided++
	}
	c.shares[class] = s
}

// history returns the producer's state records, as a scan of the whole log would.
func (m *model) history(v view) history {
	h := make(history, 0, v.log)
	for offset, e := range m.log[:v.log] {
		if e.id != v.id && e.previousID != v.id {
			continue
		}
		r := proof.State{
			Offset: int64(offset), CoordinatorEpoch: e.coordinator, ProducerEpoch: e.epoch, State: e.state, Added: e.partitions[target],
			UpdatedMs: v.clock.ofCoordinator(e, e.computed), AppendedMs: v.clock.ofCoordinator(e, e.tick), Version2: e.version2, Rotated: e.id != v.id,
		}
		switch e.partitions {
		case [2]bool{true, true}:
			r.Partitions = modelPartitions[:]
		case [2]bool{true, false}:
			r.Partitions = modelPartitions[:1]
		case [2]bool{false, true}:
			r.Partitions = modelPartitions[1:]
		}
		h = append(h, r)
	}
	return h
}

// batchAt returns a batch of a partition as a Fetch would.
func (v view) batchAt(partition, offset int) *logread.Batch {
	b := v.partitions[partition][offset]
	read := &logread.Batch{}
	read.RecordBatch = kmsg.RecordBatch{
		FirstOffset: int64(offset), PartitionLeaderEpoch: b.leader, ProducerID: int64(b.id), ProducerEpoch: b.epoch, FirstSequence: b.sequence, MaxTimestamp: 1,
	}
	if b.marker != "" {
		const controlBit = 0x20
		read.Attributes, read.MaxTimestamp, read.CoordinatorEpoch, read.Marker = controlBit, v.clock.ofLeader(b), b.coordinator, logread.Abort
	}
	if b.marker == lag.OutcomeCommitted {
		read.Marker = logread.Commit
	}
	return read
}

// observe reads the target with the production code, for each epoch of the open records.
func (m *model) observe(v view) (seen []observations) {
	open, previous := v.open(v.id)
	if len(open) == 0 {
		return nil
	}
	last := v.batchAt(target, open[len(open)-1])
	records := openRecords{producer: logread.Producer{
		ProducerEpoch: int32(last.ProducerEpoch), LastSequence: last.LastSequence(), LastTimestamp: last.MaxTimestamp, CurrentTxnStartOffset: int64(open[0]),
	}}
	for _, offset := range open {
		if offset >= v.deleted && !records.add(v.batchAt(target, offset)) {
			break
		}
	}
	markers := proof.Markers{None: previous < 0}
	if previous >= v.deleted {
		markers.Previous = markerOf(v.batchAt(target, previous))
		t := trail{producer: int64(v.id), previous: markers.Previous}
		for offset := previous; offset >= v.deleted && t.add(v.batchAt(target, offset)); offset-- {
		}
		markers.Recent = t.recent
	}
	h := m.history(v)
	for _, r := range records.epochs {
		seen = append(seen, observations{Epoch: proof.Epoch{Records: r, Markers: markers, Verified: !m.unadded, History: h}})
	}
	return seen
}

// decideView runs the production decision. witness is the index of the marker that it
// found in the other partition, or -1.
func decideView(v view, seen []observations, kept []proof.Epoch) (result Result, witness int) {
	witness = -1
	search := &elsewhere{partition: modelPartitions[target], markerIn: func(_ logread.TopicPartition, t transaction) (*proof.Marker, error) {
		var last *batch
		for i := v.deletedElsewhere; i < len(v.partitions[other]); i++ {
			b := &v.partitions[other][i]
			if b.id != v.id {
				continue
			}
			if b.marker != "" && b.epoch == t.ProducerEpoch && last != nil && last.marker == "" && last.epoch == t.dataEpoch {
				witness = i
				return markerOf(v.batchAt(other, i)), nil
			}
			last = b
		}
		return nil, nil
	}}
	seen = slices.Clone(seen)
	for i := range seen {
		o := &seen[i]
		for len(o.History) > 0 && o.History[0].Offset < int64(v.compacted) {
			o.History = o.History[1:]
		}
		o.elsewhere = search
	}
	return conclude(seen, kept), witness
}
