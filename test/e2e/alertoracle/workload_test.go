package alertoracle

import (
	"math/rand/v2"
	"time"
)

// runs is a job with a member for two minutes of each period, until a time.
func (w *world) runs(period, last time.Duration) func() bool {
	return func() bool { return w.now%period < 2*minute && w.now < last }
}

// burst gives ten records per tick, and more for ten minutes.
func (w *world) burst(from time.Duration, records int) func() int {
	return func() int {
		if w.within(from, from+10*minute) {
			return records
		}
		return 10
	}
}

// trickle gives ten records per tick, but for some time only one in each interval.
func (w *world) trickle(from, to, interval time.Duration) func() int {
	return func() int {
		switch {
		case !w.within(from, to):
			return 10
		case w.now%interval == interval-2*minute:
			return 1
		}
		return 0
	}
}

// sparse gives ten records per tick, but for some time only single ones at random.
func (w *world) sparse(seed int, from, to, meanGap time.Duration) func() int {
	random := rand.New(rand.NewPCG(uint64(seed), 0))
	return func() int {
		switch {
		case !w.within(from, to):
			return 10
		case random.Float64() < float64(w.tick)/float64(meanGap):
			return 1
		}
		return 0
	}
}

// backfill returns a busy topic whose timestamps have used six of seven days of retention.
func (w *world) backfill(name string) *topic {
	t := w.busy(name, 1)
	t.age = 6 * day
	return t
}

// moves makes a service change its topic at the time fault.
func (w *world) moves(from *topic, up func() bool) {
	next := w.busy(from.name+"-next", 1)
	g := from.group().serves(plenty, func() bool { return w.now != fault && up() })
	w.each(func() {
		if w.now == fault {
			g.input, g.at = next, []int64{0}
		}
	})
}

// inTurn reads some records per tick, and finishes what it has fetched of one partition before
// the next, as librdkafka does.
func inTurn(perTick int64) func(*group) {
	var fetched []int64
	return func(g *group) {
		budget := perTick
		if fetched == nil {
			fetched = append(fetched, g.input.end...)
		}
		for p := range g.at {
			if n := min(budget, fetched[p]-g.at[p]); n > 0 {
				g.seek(p, g.at[p]+n)
				budget -= n
			}
		}
		if budget > 0 {
			fetched = nil
		}
	}
}

// checkpoints commits everything at an interval, as a Flink source does.
func (g *group) checkpoints(interval time.Duration) { g.each(func() { commitsEvery(interval)(g) }) }

func commitsEvery(interval time.Duration) func(*group) {
	return polls(interval, func(g *group) { g.read(plenty) })
}

// crashLoop is a pod that starts at an interval, commits one record of one partition, and ends.
func crashLoop(interval time.Duration) func(*group) {
	return func(g *group) {
		g.attend(g.now%interval < 20*time.Second)
		if g.now%interval == 10*time.Second {
			p := int(g.now/interval) % len(g.at)
			g.seek(p, g.at[p]+1)
		}
	}
}

// scalesToZero starts a pod a minute after the lag reaches a threshold, and ends it after five
// idle minutes.
func scalesToZero(threshold int64) func(*group) {
	wakes, busy := never, time.Duration(0)
	return func(g *group) {
		if g.input.end[0]-g.at[0] >= threshold {
			wakes, busy = min(wakes, g.now+minute), g.now
		}
		lingers := g.hasMembers() && g.now-busy <= 5*minute
		running := g.now >= wakes || lingers
		g.attend(running)
		if running {
			wakes = never
			g.read(plenty)
		}
	}
}

// sink is a Flink sink with a reader. A transaction begins with the first record after a checkpoint.
func (w *world) sink(name string, cycle, timeout time.Duration, records func() int) {
	output, p := w.topic(name, partitions), w.initProducerFor(name+"-0-0", timeout)
	output.groupNamed(name+"-reader").serves(plenty, always)
	w.each(func() {
		switch {
		case w.every(cycle) && p.inTransaction():
			p.end(true)
		case records() > 0:
			p.begin(name)
			p.write(name)
		}
	})
}

// transactional returns a topic that gets a committed transaction in each tick that has records.
// Its readers do not commit the offset after the marker.
func (w *world) transactional(name string, records func() int) *topic {
	t, p := w.topic(name, partitions), w.initProducerFor(name+"-0", minute)
	w.each(func() {
		if records() > 0 {
			p.transact(name)
			w.sim.Advance(time.Second) // the marker is written
		}
	})
	return t
}

// bulk returns a busy topic whose six partitions get 5,000 more records at the time fault.
func (w *world) bulk(name string) *topic {
	t := w.busy(name, 6)
	w.once(fault, func() { t.write(5000) })
	return t
}

// polls reads only at an interval.
func polls(interval time.Duration, read func(*group)) func(*group) {
	return func(g *group) {
		if g.every(interval) {
			read(g)
		}
	}
}

// creeps makes each commit cycle a fifth longer than the one before, up to 19 minutes.
func creeps(dies time.Duration) func(*group) {
	cycle, next := 5*time.Second, time.Duration(0)
	return func(g *group) {
		if g.now >= next && g.now < dies {
			g.read(plenty)
			cycle = min(cycle*6/5, 19*minute)
			next = g.now + cycle
		}
	}
}

// recreated is a service whose topic is deleted and created again.
func (w *world) recreated(name string, at time.Duration) {
	g := w.busy(name, 1).group().serves(plenty, w.except(at, at+minute))
	w.once(at, func() {
		g.input.delete()
		w.sim.Advance(time.Second)
		w.topic(name, 1)
		clear(g.at)
	})
}

// restartsWithoutCommitting is a producer that hangs from the time fault on. A restart aborts its
// transaction every 12 minutes.
func (w *world) restartsWithoutCommitting(name string) {
	w.topic(name, partitions)
	p := w.initProducerFor(name+"-0", hour)
	w.each(func() {
		p.begin(name)
		p.write(name)
		switch {
		case w.now <= fault:
			p.end(true)
		case (w.now-fault)%(12*minute) == 0:
			p = w.initProducerFor(name+"-0", hour)
		}
	})
}

// pausesBeforeAMarker is a reader that is away for 100 s while its producer commits for the last
// time. It then reads everything but the marker.
func (w *world) pausesBeforeAMarker(name string) {
	t, p := w.topic(name, partitions+1), w.initProducer(name+"-0")
	t.write(1) // the reader starts behind this, and never commits on the last partition
	t.end = t.end[:partitions]
	w.each(func() {
		if w.now <= fault {
			p.transact(name)
			w.sim.Advance(time.Second)
		}
	})
	t.group().serves(plenty, w.except(fault, fault+100*time.Second))
}

// exactlyOnce reads a topic and commits a transaction in each tick, until the application
// freezes inside a transaction.
func (t *topic) exactlyOnce(name string, timeout, freezes time.Duration) {
	output, p := t.world.topic(name+"-out", partitions), t.initProducerFor(name+"-0", timeout)
	t.consumer(name, t.unless(at(plenty), at(frozen), freezes, never))
	output.consumer(name+"-reader", at(plenty))
	t.each(func() {
		if t.now > freezes {
			return
		}
		p.begin(output.name)
		p.write(output.name)
		if t.now < freezes {
			p.end(true)
		}
	})
}
