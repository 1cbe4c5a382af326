package alertoracle

import (
	"fmt"
	"math/rand/v2"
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

// rhythm is a recurring event, with the number of complete cycles that exporters observed.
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
// application share the pipeline's name.
type pipeline struct {
	*group
	commits, checkpoints rhythm // no checkpoint cycle: the producer is not transactional
	pooling              bool   // the producer alternates between two transactional IDs, as Flink does

	incident incident
	from, to time.Duration // of the incident
	learned  time.Duration // when two cycles had been seen

	producer *producer // nil while the producer is dead
	sessions int
	opened   time.Duration // when the last transaction before the incident began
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
	w.each(p.step)
	return p
}

// between returns a random whole number of seconds.
func between(random *rand.Rand, least, most time.Duration) time.Duration {
	return least + time.Duration(random.Int64N(int64(most-least))).Truncate(time.Second)
}

func (p *pipeline) String() string {
	return fmt.Sprintf("%s: commits every %v, members %t, checkpoints every %v, learned at %.0f s; %s from %.0f s to %.0f s",
		p.name, p.commits.cycle, p.hasMembers(), p.checkpoints.cycle, p.learned.Seconds(), p.incident, p.from.Seconds(), p.to.Seconds())
}

func (p *pipeline) step() {
	current := healthy
	if p.within(p.from, p.to) {
		current = p.incident
	}
	transactional := p.checkpoints.cycle > 0
	// The consumer goes first: the markers of this second's commit are not written yet.
	if p.commits.due(p.now) && current != consumerStops {
		p.consume(current)
	}
	switch {
	case transactional:
		p.transact(current)
	case p.every(writeInterval):
		p.input.write(1)
	}
	if p.commits.seen < 2 || (transactional && p.checkpoints.seen < 2) {
		p.learned = p.now
	}
	if p.unwatched() {
		p.commits.watched = false
		p.checkpoints.watched = false
	}
}

func (p *pipeline) transact(current incident) {
	switch {
	case current == producerKilled && (p.producer == nil || p.producer.inTransaction()):
		p.producer = nil
		return
	case current == lateWrite && p.input.hung == 0:
		p.input.hang("zombie-" + p.name)
	case p.producer == nil:
		p.newSession()
	}
	if p.checkpoints.due(p.now) && p.producer.inTransaction() {
		p.checkpoint(current)
	}
	if !p.every(writeInterval) {
		return
	}
	if !p.producer.inTransaction() {
		p.producer.begin(p.name)
		if p.now < p.to {
			p.opened = p.now
		}
	}
	p.producer.write(p.name)
}

func (p *pipeline) newSession() {
	if p.pooling {
		p.sessions++
	}
	p.producer = p.initProducer(fmt.Sprintf("%s-0-%d", p.name, p.sessions%2))
}

func (p *pipeline) checkpoint(current incident) {
	previous := p.producer
	if p.pooling {
		p.newSession()
	}
	previous.end(current != abortLoop)
	if current == twinProducers {
		p.newSession()
	}
	p.checkpoints.complete()
}

// consume commits the offset after the last readable record, so a marker stays unread.
func (p *pipeline) consume(current incident) {
	for n, before := range p.at {
		offset := p.input.end[n]
		switch {
		case offset == before, current == partitionStuck && n == 1:
			continue
		case current == consumerSlow: // the consumer reads a sixth, and each partition delays the next commit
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
