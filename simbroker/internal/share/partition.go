package share

import (
	"errors"

	"github.com/lso-exporter/lso-exporter/simbroker/clock"
	"github.com/lso-exporter/lso-exporter/simbroker/kafka"
)

// partition is one share group's state for a partition, on its leader.
type partition struct {
	clk clock.Clock
	env Environment
	key Key
	// lost notifies the broker that it may no longer write the partition's state.
	lost func()
	// epoch is the leader's; stateEpoch comes from the store.
	epoch      kafka.LeaderEpoch
	stateEpoch int32
	start      kafka.Offset
	inFlight   []delivery // from start on, in a row
	waiting    []waiter   // notified when records become available
}

// waiter waits for records of a partition.
type waiter interface {
	// again makes it check for records in the next event.
	again()
	// giveUp ends its wait without records.
	giveUp()
	// waits reports whether it is still waiting.
	waits() bool
}

// delivery is a record in flight.
type delivery struct {
	Record
	batch  *batch // nil for one that was not delivered, between others that were
	member string // owner of an acquired record
	lock   *lock  // expiry of the acquisition
}

// batch is a range of records that were first delivered together, or that had
// the same persisted state. They are redelivered together until they fail too
// often.
type batch struct{ first, last kafka.Offset }

func (b *batch) size() int { return int(b.last-b.first) + 1 }

// lock is one acquisition; its records become available when it ends.
type lock struct{ timer *clock.Timer }

func (p *partition) settings() Settings { return p.env.Settings(p.key.Group) }

// next returns the first record that was never delivered.
func (p *partition) next() kafka.Offset { return p.start + kafka.Offset(len(p.inFlight)) }

// at returns a record in flight.
func (p *partition) at(offset kafka.Offset) *delivery { return &p.inFlight[offset-p.start] }

// position returns the next offset to read: the first available record.
func (p *partition) position() kafka.Offset {
	for i := range p.inFlight {
		if p.inFlight[i].State == Available {
			return p.start + kafka.Offset(i)
		}
	}
	return p.next()
}

// full reports whether no record is available and the in-flight limit is
// reached.
func (p *partition) full() bool {
	return p.position() == p.next() && len(p.inFlight) >= p.settings().MaxLocks
}

// complete counts the completed in-flight records.
func (p *partition) complete() int {
	n := 0
	for i := range p.inFlight {
		if p.inFlight[i].State.terminal() {
			n++
		}
	}
	return n
}

// restore loads the persisted state. Records that it does not mention are
// available, even if a member acquired them from the previous leader.
func (p *partition) restore(s State) {
	for o := range s.Records {
		for p.next() <= o {
			p.inFlight = append(p.inFlight, delivery{})
		}
	}
	for o, r := range s.Records {
		p.at(o).Record = r
	}
	var b *batch
	for o := p.start; o < p.next(); o++ {
		if _, known := s.Records[o]; !known {
			b = nil
			continue
		}
		if b == nil || p.at(b.first).Record != p.at(o).Record {
			b = &batch{first: o}
		}
		b.last, p.at(o).batch = o, b
	}
	p.advance()
}

// advance moves the start offset past completed records.
func (p *partition) advance() {
	n := 0
	for n < len(p.inFlight) && p.inFlight[n].State.terminal() {
		n++
	}
	p.start += kafka.Offset(n)
	p.inFlight = p.inFlight[n:]
}

// raise advances the start offset to the log start offset. As in Kafka, an
// out-of-range fetch triggers this.
func (p *partition) raise(logStart kafka.Offset) {
	if logStart <= p.start {
		return
	}
	p.inFlight = p.inFlight[min(logStart, p.next())-p.start:]
	p.start = logStart
}

// expire releases the records of an expired acquisition.
func (p *partition) expire(l *lock) {
	p.giveBack(func(d *delivery) bool { return d.lock == l })
}

// release releases all records that a member has acquired.
func (p *partition) release(member string) {
	p.giveBack(func(d *delivery) bool { return d.member == member })
}

// giveBack releases the acquired records that match.
func (p *partition) giveBack(match func(*delivery) bool) {
	var changed []kafka.Offset
	for i := range p.inFlight {
		if d := &p.inFlight[i]; d.State == Acquired && match(d) {
			p.settle(d, Available)
			changed = append(changed, p.start+kafka.Offset(i))
		}
	}
	// Release the records even if the write fails. The new leader has no record
	// of the acquisition.
	_ = p.save(changed)
}

// settle ends an acquisition. A record that was delivered too often is not made
// available again.
func (p *partition) settle(d *delivery, s RecordState) {
	if s == Available && d.Deliveries >= p.settings().DeliveryLimit {
		s = Archived
	}
	*d = delivery{Record: Record{s, d.Deliveries}, batch: d.batch}
}

// save persists the changes and then advances the start offset, so the
// persisted start offset trails. The partition is dropped if its leader may no
// longer write.
func (p *partition) save(changed []kafka.Offset) error {
	if len(changed) == 0 {
		return nil
	}
	said := State{Start: p.start, Complete: p.complete(), Epoch: p.stateEpoch, LeaderEpoch: p.epoch, Records: make(map[kafka.Offset]Record)}
	for _, o := range changed {
		said.Records[o] = p.at(o).Record
	}
	if err := p.env.Store.save(p.key, said); err != nil {
		p.lost()
		return fenced(err)
	}
	p.advance()
	p.wake()
	return nil
}

// fenced returns the error for a client whose broker is behind another one.
func fenced(err error) error {
	if errors.Is(err, kafka.ErrFencedLeaderEpoch) || errors.Is(err, kafka.ErrFencedStateEpoch) {
		return kafka.ErrNotLeaderOrFollower
	}
	return err
}

// wake notifies the waiters that records may be available.
func (p *partition) wake() {
	waiting := p.waiting
	p.waiting = nil
	for _, f := range waiting {
		f.again()
	}
}
