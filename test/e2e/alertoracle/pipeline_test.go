package alertoracle

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"
)

// incident is a failure in a pipeline.
type incident string

const (
	healthy        incident = "healthy"
	consumerStops  incident = "consumer stops"
	partitionStuck incident = "one partition is stuck"
	consumerSlow   incident = "consumer is slow"
	producerKilled incident = "producer is killed"
	lateWrite      incident = "a late write hangs"
	abortLoop      incident = "every transaction aborts"
	twinProducers  incident = "two producers share an ID"
)

var incidents = []incident{consumerStops, partitionStuck, consumerSlow, producerKilled, lateWrite, abortLoop, twinProducers}

var cycles = []time.Duration{
	time.Second, 5 * time.Second, 30 * time.Second, time.Minute, 3 * time.Minute, 6 * time.Minute, 8 * time.Minute, 10 * time.Minute,
}

const writeInterval = 5 * time.Second

// rhythm is a recurring event. It counts the complete cycles that exporters
// observed.
type rhythm struct {
	cycle, next time.Duration
	watched     bool // the current cycle began while the exporters ran
	seen        int
}

func (r *rhythm) due(now time.Duration) bool {
	if now < r.next {
		return false
	}
	r.next = now + r.cycle
	return true
}

func (r *rhythm) complete() {
	if r.watched {
		r.seen++
	}
	r.watched = true
}

// pipeline is a producer and a consumer group on one topic. Topic, group and
// application share its name.
type pipeline struct {
	*group
	commits, checkpoints rhythm // no checkpoint cycle: the producer is not transactional
	pooling              bool   // it alternates between two transactional IDs, as Flink does

	incident incident
	from, to time.Duration // of the incident
	learned  time.Duration // when two cycles had been seen

	producer *producer // nil while it is dead
	sessions int
	open     bool
	hung     int64         // offset of the hanging transaction; 0 for none
	opened   time.Duration // when the last transaction before the incident began
	written  int64         // the end of the topic, including records that are not readable

	diagnosis *diagnosis // nil unless the command runs
}

func newPipeline(w *world, name string, what incident, random *rand.Rand) *pipeline {
	pick := func(from []time.Duration) rhythm {
		cycle := from[random.IntN(len(from))]
		return rhythm{cycle: cycle, next: between(random, 0, cycle)}
	}
	p := &pipeline{group: w.topic(name, partitions).group(), incident: what, commits: pick(cycles), checkpoints: pick(cycles)}
	switch what {
	case consumerSlow:
		p.checkpoints = rhythm{}
	case abortLoop, twinProducers:
		p.checkpoints = pick(cycles[:2])
	case producerKilled, lateWrite:
	default:
		if random.IntN(2) == 0 {
			p.checkpoints = rhythm{}
		}
	}
	p.pooling = what != abortLoop && what != twinProducers && random.IntN(2) == 0
	p.from = between(random, 50*time.Minute, 60*time.Minute)
	p.to = p.from + between(random, 35*time.Minute, 45*time.Minute)
	if random.IntN(3) > 0 {
		p.attendInPods(true)
	} else { // a group that appears after the exporter's start must work for two hours before it pages
		p.seekAll(0)
	}
	return p
}

// between returns a random whole number of seconds.
func between(random *rand.Rand, least, most time.Duration) time.Duration {
	return least + time.Duration(random.Int64N(int64(most-least))).Truncate(time.Second)
}

func (p *pipeline) String() string {
	return fmt.Sprintf("%s: commits every %v, members %t, checkpoints every %v, learned at %.0f s; %s from %.0f s to %.0f s",
		p.name, p.commits.cycle, p.member != noMember, p.checkpoints.cycle, p.learned.Seconds(), p.incident, p.from.Seconds(), p.to.Seconds())
}

// step runs one second.
func (p *pipeline) step(now time.Duration) {
	fault := healthy
	if now >= p.from && now < p.to {
		fault = p.incident
	}
	// The consumer goes first: the markers of this second's commit are not written yet.
	if p.commits.due(now) && fault != consumerStops {
		p.consume(fault)
	}
	switch {
	case p.checkpoints.cycle > 0:
		p.transact(now, fault)
	case now%writeInterval == 0:
		p.input.write(1)
	}
	if p.commits.seen < 2 || p.checkpoints.cycle > 0 && p.checkpoints.seen < 2 {
		p.learned = now
	}
}

func (p *pipeline) transact(now time.Duration, fault incident) {
	switch {
	case fault == producerKilled && (p.open || p.producer == nil):
		p.producer, p.open = nil, false
		return
	case fault == lateWrite && p.hung == 0:
		p.hung = p.initProducer("zombie-"+p.name).write(p.name) - 1
	case p.producer == nil:
		p.newSession()
	}
	if p.checkpoints.due(now) && p.open {
		p.checkpoint(fault)
	}
	if now%writeInterval != 0 {
		return
	}
	if !p.open {
		p.producer.begin(p.name)
		p.open = true
		if now < p.to {
			p.opened = now
		}
	}
	p.written = p.producer.write(p.name)
}

func (p *pipeline) newSession() {
	if p.pooling {
		p.sessions++
	}
	p.producer = p.initProducer(fmt.Sprintf("%s-0-%d", p.name, p.sessions%2))
}

func (p *pipeline) checkpoint(fault incident) {
	previous := p.producer
	if p.pooling {
		p.newSession()
	}
	previous.end(fault != abortLoop)
	if fault != abortLoop {
		readable := min(p.written, cmp.Or(p.hung, p.written))
		p.input.end = slices.Repeat([]int64{readable}, partitions)
	}
	if fault == twinProducers {
		p.newSession()
	}
	p.open = false
	p.checkpoints.complete()
}

// consume commits the offset after the last readable record, so a marker stays unread.
func (p *pipeline) consume(fault incident) {
	for n, before := range p.at {
		offset := p.input.end[n]
		switch {
		case offset == before, fault == partitionStuck && n == 1:
			continue
		case fault == consumerSlow: // it reads a sixth, and each partition delays the next commit
			const delay = 15 * time.Second
			offset = before + int64((p.commits.cycle+partitions*delay)/writeInterval/6)
			p.commits.next += delay
		}
		p.seek(n, offset)
		if n == 0 {
			p.commits.complete()
		}
	}
}
