package alertoracle

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"testing"
	"testing/synctest"
	"time"

	"github.com/lso-exporter/lso-exporter/internal/testutil/matrix"
	"github.com/lso-exporter/lso-exporter/judge/condition"
	"github.com/lso-exporter/lso-exporter/judge/delay"
	"github.com/lso-exporter/lso-exporter/lag"
)

var retentionCount = flag.Int("retention", matrix.Choose(2, 5), "number of histories with retention; five cover every workload")

// conduct is how a consumer of a topic with a short retention behaves.
type conduct string

const (
	keepsUp   conduct = "keeps up"
	trails    conduct = "keeps a constant distance"
	recovers  conduct = "pauses and catches up"
	replays   conduct = "replays the log"
	purges    conduct = "deletes what it has committed"
	halts     conduct = "stops until records are deleted"
	crawls    conduct = "is too slow"
	isBlocked conduct = "waits for a hanging transaction"
	backfills conduct = "stops during a backfill"
	isCut     conduct = "is slow and overtaken by DeleteRecords"
)

var (
	harmless = []conduct{keepsUp, trails, recovers, replays, purges}
	harmful  = []conduct{halts, crawls, isBlocked, backfills, isCut}
)

// reader is a producer and a consumer on partition 0 of a topic, and the record of what really
// happens to them.
type reader struct {
	*group
	conduct   conduct
	retention time.Duration
	from      time.Duration // when the conduct begins
	commits   rhythm
	batch     int64 // records per step
	latest    bool  // auto.offset.reset
	speed     int64 // records per step while the reader catches up

	hung, position           int64
	missed, unsaved          loss            // as of the last commit, and since then
	overtaken, warned, paged time.Duration   // when that first happened
	commitOvertaken          time.Duration   // when the log start first passed its committed offset, which trails its position
	skips                    []time.Duration // the commits from below the log start
	ages                     []time.Duration // of the next record by the commit, in each step
	promises                 map[int64]time.Duration
	estimates                map[time.Duration]time.Duration
}

// loss counts the records that a reader never read.
type loss struct {
	deleted int64
	reset   int64 // still in the log when the reader jumped to the end
}

func newReader(w *world, name string, h conduct, random *rand.Rand) *reader {
	r := &reader{
		conduct: h, retention: between(random, 30*time.Minute, 45*time.Minute),
		from: between(random, 10*time.Minute, 15*time.Minute), batch: 10 + random.Int64N(20), latest: random.IntN(2) == 0,
		promises: make(map[int64]time.Duration), estimates: make(map[time.Duration]time.Duration),
	}
	r.speed, r.commits.cycle = r.batch*(15+random.Int64N(15))/10, []time.Duration{0, 30 * time.Second, time.Minute, 3 * time.Minute}[random.IntN(4)]
	topicName := name
	switch h {
	case keepsUp:
		r.commits.cycle = cycles[random.IntN(len(cycles))]
	case replays:
		r.from, r.speed = 50*time.Minute, 5*r.batch
	case purges:
		topicName = name + []string{"-repartition", "-queue"}[random.IntN(2)]
	case crawls, isCut:
		r.commits.cycle, r.speed = 0, r.batch/5
	}
	segment := between(random, 10*time.Second, 4*time.Minute)
	input := w.topic(topicName, partitions, "retention.ms", fmt.Sprint(r.retention.Milliseconds()), "segment.ms", fmt.Sprint(segment.Milliseconds()))
	r.group = input.groupNamed(name)
	r.attendInPods(true)
	w.each(func() {
		r.write()
		r.checkPromises()
		r.consume()
		r.ages = append(r.ages, r.age())
	})
	return r
}

func (r *reader) String() string {
	return fmt.Sprintf("%s from %v (retention %v, commits every %v, latest %t)", r.conduct, r.from, r.retention, r.commits.cycle, r.latest)
}

func (r *reader) end() int64       { return r.input.end[0] }
func (r *reader) committed() int64 { return r.at[0] }

// backfillAge is how old the timestamps of a backfill are.
const backfillAge = 10 * time.Minute

// age returns the age of the record at the committed offset, by its timestamp.
func (r *reader) age() time.Duration {
	age := time.Duration((r.end()-r.committed())/r.batch) * sweepInterval
	if r.conduct == backfills {
		age += backfillAge
	}
	return age
}

func (r *reader) write() {
	switch {
	case r.conduct == backfills:
		r.input.age = backfillAge
	case r.conduct == isBlocked && r.now >= r.from && r.hung == 0:
		// Unlike the hang of topic.hang, this hang ends when retention deletes its record.
		r.hung = r.initProducer("zombie").writeTo(r.input.name, 0) - 1
	case r.conduct == isCut && r.now >= r.from+10*time.Minute && r.overtaken == 0:
		r.input.deleteBefore((r.position + r.end()) / 2)
	}
	r.input.writeTo(0, int(r.batch))
}

// checkPromises checks that retention deletes no record before the deadline that the exporter gave.
func (r *reader) checkPromises() {
	start := r.input.logStart()
	for offset, until := range r.promises {
		if offset >= start {
			continue
		}
		if r.now < until && r.conduct != isCut && r.conduct != purges {
			r.t.Errorf("%v: offset %d is deleted at %v, before its deadline %v", r, offset, r.now, until)
		}
		delete(r.promises, offset)
	}
}

// paused reports whether the reader's conduct keeps the reader from reading now.
func (r *reader) paused() bool {
	switch r.conduct {
	case halts, backfills:
		resumed := r.overtaken > 0 && r.now >= r.overtaken+2*time.Minute
		return r.now >= r.from && !resumed
	case recovers:
		return r.within(r.from, r.from+10*time.Minute)
	case replays:
		return r.now < r.from
	}
	return false
}

func (r *reader) consume() {
	start, target := r.input.logStart(), r.end()
	if r.position < start && r.overtaken == 0 && r.conduct != replays {
		r.overtaken = r.now
	}
	if r.committed() < start && r.commitOvertaken == 0 {
		r.commitOvertaken = r.now
	}
	switch {
	case r.paused():
		return
	case r.conduct == replays && r.committed() == 0:
		target = start + r.speed
	case r.conduct == trails:
		target = max(0, r.end()-30*r.batch)
	case r.conduct == isBlocked && r.hung >= start && r.hung > 0:
		target = r.hung
	case r.position < start && r.latest:
		r.unsaved.deleted += start - r.position
		r.unsaved.reset += r.end() - start
	case r.position < start:
		r.unsaved.deleted += start - r.position
		target = start + r.speed
	case r.now >= r.from && r.conduct != keepsUp:
		target = r.position + r.speed
	}
	r.position = min(r.end(), target)
	if r.position == r.committed() || !r.commits.due(r.now) {
		return
	}
	if r.committed() < start {
		r.skips = append(r.skips, r.now)
	}
	r.seek(0, r.position)
	r.missed.deleted += r.unsaved.deleted
	r.missed.reset += r.unsaved.reset
	r.unsaved = loss{}
	if r.conduct == purges {
		r.input.deleteBefore(r.committed())
	}
}

// judge compares a sweep's results with what is known so far.
func (r *reader) judge(set *condition.Set) {
	holds := func(kind *condition.Kind) bool {
		c := set.Find(kind, condition.Subject{Group: r.name, Topic: r.input.name})
		return c != nil && c.Holds() && !c.Delays.Has(delay.TimeLeft)
	}
	for _, kind := range []*condition.Kind{condition.Skipped, condition.RetentionNear, condition.RetentionImminent, condition.FallingBehind} {
		skipWithoutLoss := kind == condition.Skipped && r.missed.deleted == 0
		// A replay begins near the deadline, and only a second wait shows that its commits are merely rare.
		unmeasured := r.conduct == replays && r.within(r.from+r.commits.cycle, r.from+2*r.commits.cycle)
		ofDeadline := kind == condition.RetentionNear || kind == condition.RetentionImminent
		if holds(kind) && !(unmeasured && ofDeadline) && (r.name == "healthy" || r.now < r.from || skipWithoutLoss) {
			r.t.Fatalf("%v: %s at %v", r, kind.Name, r.now)
		}
	}
	if r.warned == 0 && holds(condition.RetentionNear) {
		r.warned = r.now
	}
	if r.paged == 0 && holds(condition.RetentionImminent) {
		r.paged = r.now
	}
	f := set.Forecasts.Of(r.name, r.input.name)
	if f == nil {
		return
	}
	if left, known := f.Headroom.Get(); known && left > 0 && r.committed() >= r.input.logStart() {
		r.promises[r.committed()] = max(r.promises[r.committed()], r.now+left)
	}
	if left, known := f.CatchUp.Get(); known && r.conduct == recovers {
		steps := time.Duration(r.end()-r.position) * sweepInterval / time.Duration(r.speed-r.batch)
		r.estimates[left] = steps
	}
}

// conclude checks a finished history.
func (r *reader) conclude(set *condition.Set) {
	var deleted, reset lag.Count
	if f := set.Forecasts.Of(r.name, r.input.name); f != nil {
		deleted, reset = f.Deleted, f.Reset
	}
	// Sweeps see only commits. A range includes what was read since the previous one, and a
	// loss within one commit's progress looks like reading.
	slack := lag.Count(r.speed * int64(r.commits.cycle/sweepInterval+1) * 2)
	total := lag.Count(r.missed.deleted + r.missed.reset)
	unnoticed := r.missed.deleted > 0 && deleted == 0
	tooFew := deleted < lag.Count(r.missed.deleted)-slack || deleted+reset < total-slack
	tooMany := deleted+reset > total*11/10+slack
	if unnoticed || tooFew || tooMany {
		r.t.Errorf("%v: counted %d deleted and %d reset, want %d and %d", r, deleted, reset, r.missed.deleted, r.missed.reset)
	}
	if r.name == "failing" && r.missed.deleted == 0 {
		r.t.Errorf("%v: nothing was lost", r)
	}
	if r.overtaken > 0 && r.conduct != isCut && (r.paged == 0 || r.overtaken-r.paged < 5*time.Minute || r.warned > r.paged) {
		r.t.Errorf("%v: overtaken at %v, warned at %v, paged at %v", r, r.overtaken, r.warned, r.paged)
	}
	for estimate, actual := range r.estimates {
		// The sampling errors of the rate and of the backlog add up.
		if (estimate - actual).Abs() > actual/5+2*sweepInterval {
			r.t.Errorf("%v: catches up in %v, estimated %v", r, actual, estimate)
		}
	}
	if r.conduct == recovers && r.commits.cycle < time.Minute && len(r.estimates) == 0 {
		r.t.Errorf("%v: no time to catch up", r)
	}
}

// Losses are announced and counted, deadlines are never late, and healthy groups raise nothing.
func TestRetentionHistories(t *testing.T) {
	for seed := *first; seed < *first+*retentionCount; seed++ {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) { synctest.Test(t, func(t *testing.T) { runRetention(t, seed, nil) }) })
	}
}

// runRetention runs the history of a seed. Without a database, one exporter's conditions and
// counters are checked. With a database, the exporter restarts, and its scrapes are stored.
func runRetention(t *testing.T, seed int, db *database) *history {
	h := newHistory(t, sweepInterval, seed, 1)
	h.readers = []*reader{
		newReader(h.world, "healthy", harmless[seed%len(harmless)], h.random),
		newReader(h.world, "failing", harmful[(seed+seed/len(harmless))%len(harmful)], h.random),
	}
	gaps, e, restart := 0.05*h.random.Float64(), h.newExporter(""), 2*length
	if db != nil {
		restart = between(h.random, 5*time.Minute, 70*time.Minute).Truncate(sweepInterval)
	}
	for now := range h.ticks(length) {
		h.gaps = gaps
		if now == length {
			h.gaps = 0
		}
		if now == restart {
			h.restarts = append(h.restarts, now)
			e = h.newExporter("")
			h.noteExporterStart()
		}
		e.sweep()
		h.checkFloor(db, e)
		switch {
		case db == nil:
			for _, r := range h.readers {
				r.judge(e.Last().Conditions)
				if now == length {
					r.conclude(e.Last().Conditions)
				}
			}
		case h.every(scrapeInterval):
			e.scrape(db)
			e.report(db)
		}
	}
	return h
}
