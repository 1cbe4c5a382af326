package evidence

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/lag"
)

// This file is a model of one transactional ID, its coordinator and two partitions. It
// follows Kafka's TransactionCoordinator, TransactionMetadata and ProducerAppendInfo, and
// shares no logic with the code under test or with the simulator.

const (
	target, other = 0, 1
	lastEpoch     = math.MaxInt16 - 1 // the last that a client can have
)

// pause is a number of ticks that stands for Kafka's default request timeout, at any pace.
const pause, pauseMs = 1 << 20, 30_000

// protocol is what the cluster and the client speak.
type protocol int

const (
	version1  protocol = iota
	oldClient          // a version 1 client; the cluster fences with version 2
	version2
)

// entry is a record of __transaction_state, or the coordinator's state in memory.
type entry struct {
	id, previousID, nextID int
	epoch                  int16
	state                  kmsg.TransactionState
	partitions             [2]bool
	version2               bool
	// computed and tick are when the coordinator computed and appended it.
	computed, tick int64
	coordinator    int32 // its leader epoch
}

// batch is a record or a marker in a partition.
type batch struct {
	id          int
	epoch       int16
	marker      lag.Outcome // empty for a record
	txn         int         // of a record
	sequence    int32       // of a record
	tick        int64
	leader      int32 // the leader epoch
	coordinator int32 // the coordinator epoch of a marker
}

// chooser enumerates every sequence of choices with at most a number of events.
type chooser struct {
	path   []struct{ taken, of int }
	at     int
	budget int
	left   int
	trace  []string // the events, if not nil
	// random, if set, draws the choices instead.
	random *rand.Rand
	rarity int // of an event in a random history
	// omitted are events that do not occur, each with its alternatives.
	omitted []string
	// onlyVersion1 starts every history with that protocol.
	onlyVersion1 bool
}

func (c *chooser) choose(n int) int {
	if c.random != nil {
		return c.random.IntN(n)
	}
	if c.at == len(c.path) {
		c.path = append(c.path, struct{ taken, of int }{0, n})
	}
	c.at++
	return c.path[c.at-1].taken
}

// event returns one of the events, or "". Each costs one from the budget.
func (c *chooser) event(names ...string) string {
	if c.left == 0 || c.random != nil && c.random.IntN(c.rarity) != 0 || slices.Contains(c.omitted, names[0]) {
		return ""
	}
	i := c.choose(len(names) + 1)
	if i == 0 {
		return ""
	}
	c.left--
	if c.trace != nil {
		c.trace = append(c.trace, names[i-1])
	}
	return names[i-1]
}

// next advances to the next sequence, and reports whether there is one.
func (c *chooser) next() bool {
	for n := len(c.path); n > 0; n-- {
		if last := &c.path[n-1]; last.taken+1 < last.of {
			last.taken++
			c.path = c.path[:n]
			return true
		}
	}
	return false
}

type model struct {
	*chooser
	protocol protocol
	mixed    bool // the protocol has changed
	tick     int64

	log         []entry
	memory      entry
	failedFence bool
	fenced      bool // the client must initialize again

	coordinator int32

	partitions [2][]batch
	sent       []batch       // the records for the target
	markerLost bool          // the target's last one
	inFlight   []batch       // late writes and markers for the target
	outcomes   []lag.Outcome // of each transaction; unknown until the coordinator has applied one
	completed  int           // the number of transactions with a Complete record

	leader  int32 // the epoch in which the target's leader appends
	deposed bool  // the controller has ended that epoch, and the leader does not know
	// unwritten reports a commit that added the target without a write, and stale a marker that
	// was lost without a visible leader change.
	unwritten, stale bool
	unadded          bool // a broker has accepted a write without AddPartitionsToTxn

	healthy bool     // no event occurs and no marker is lost
	moments []moment // at which proof can be taken
}

// moment is the state of the logs at an earlier time.
type moment struct {
	log        int // the number of state records
	partitions [2][]batch
	leader     int32
}

func (m *model) now() moment { return moment{len(m.log), m.partitions, m.leader} }

// run plays the current sequence of choices. The producer first completes some healthy
// transactions, as a long-running one has.
func (m *model) run(healthy, transactions int) {
	m.at, m.left = 0, m.budget
	*m = model{
		chooser: m.chooser, log: m.log[:0], outcomes: m.outcomes[:0], moments: m.moments[:0], sent: m.sent[:0],
		partitions: [2][]batch{m.partitions[target][:0], m.partitions[other][:0]},
	}
	if !m.onlyVersion1 {
		m.protocol = protocol(m.choose(3))
	}
	first := entry{id: 1}
	switch m.event("last epoch", "second last epoch") {
	case "last epoch":
		first.epoch = lastEpoch
	case "second last epoch":
		first.epoch = lastEpoch - 1
	}
	m.memory.id = first.id
	m.append(first, true)
	left := m.left
	m.left, m.healthy = 0, true
	for i := range healthy {
		m.transaction(i, false)
	}
	m.left, m.healthy = left, false
	for i := range transactions {
		m.transaction(healthy+i, i == transactions-1)
	}
}

// advance lets time pass. It is even in an enumerated history, which makes the transactions
// as hard to tell apart as they can be.
func (m *model) advance() int64 {
	m.tick++
	if m.random != nil && m.random.IntN(4) == 0 {
		m.tick += m.random.Int64N(12)
	}
	return m.tick
}

// append writes a state record. One whose append times out stays in the log unapplied.
func (m *model) append(e entry, applied bool) {
	e.tick, e.previousID, e.coordinator = m.advance(), m.memory.id, m.coordinator
	if e.state != kmsg.TransactionStateCompleteAbort && e.state != kmsg.TransactionStateCompleteCommit {
		e.computed = e.tick // a Complete record is computed before the markers are sent
	}
	m.log = append(m.log, e)
	if applied {
		m.memory = e
	}
}

// failOver loads the last record, whether or not it had been applied.
func (m *model) failOver() {
	m.memory, m.failedFence = m.log[len(m.log)-1], false
	m.coordinator++
	m.memory.computed = m.advance()
}

// elect starts the target's next leader epoch.
func (m *model) elect() { m.leader, m.deposed = m.leader+1, false }

// elections lets the target's leader change. An unclean election removes the end of its log.
func (m *model) elections() {
	switch m.event("election", "unclean election") {
	case "election":
		m.elect()
	case "unclean election":
		log := m.partitions[target]
		keep := m.choose(len(log) + 1)
		m.markerLost = m.markerLost || slices.ContainsFunc(log[keep:], func(b batch) bool { return b.marker != "" })
		m.partitions[target] = slices.Clone(log[:keep])
		m.elect()
	}
}

// write returns the client's next batch for the target.
func (m *model) write(record batch) batch {
	for _, earlier := range m.sent {
		if earlier.id == record.id && earlier.epoch == record.epoch {
			record.sequence++
		}
	}
	m.sent = append(m.sent, record)
	return record
}

func (m *model) initialize(applied bool) {
	e := entry{id: m.memory.id, epoch: m.memory.epoch + 1, version2: m.memory.version2}
	if m.memory.epoch >= lastEpoch {
		e.id, e.epoch = m.memory.id+1, 0
	}
	m.append(e, applied)
	m.fenced = m.fenced && !applied
}

func (m *model) add(partition int, applied bool) {
	e := m.memory
	e.state, e.partitions[partition], e.version2 = kmsg.TransactionStateOngoing, true, m.protocol == version2
	m.append(e, applied)
}

// deliver appends a batch unless the leader has seen a higher epoch.
func (m *model) deliver(partition int, b batch) {
	for _, earlier := range m.partitions[partition] {
		if earlier.id == b.id && earlier.epoch > b.epoch {
			return
		}
	}
	b.tick, b.leader = m.advance(), m.leader
	m.partitions[partition] = append(m.partitions[partition], b)
	if partition == target && b.marker == lag.OutcomeCommitted {
		// The documented assumption: no late write outlasts a COMMIT marker.
		kept := []batch{}
		for _, late := range m.inFlight {
			if late.marker != "" {
				kept = append(kept, late)
			}
		}
		m.inFlight = kept
	}
}

// arrivals lets the oldest request in flight arrive, or not yet.
func (m *model) arrivals() {
	if len(m.inFlight) > 0 && m.choose(2) == 1 {
		b := m.inFlight[0]
		m.inFlight = m.inFlight[1:]
		m.deliver(target, b)
	}
}

// open returns a producer's records in the target that have no marker.
// It returns offsets, and -1 if there is no previous marker.
func (at moment) open(id int) (records []int, previous int) {
	previous = -1
	for i, b := range at.partitions[target] {
		switch {
		case b.id != id:
		case b.marker != "":
			records, previous = records[:0], i
		default:
			records = append(records, i)
		}
	}
	return records, previous
}

// abortByHand ends the open records as kafka-transactions.sh does, whatever their outcome.
func (m *model) abortByHand() {
	if m.left == 0 {
		return
	}
	if open, _ := m.now().open(m.memory.id); len(open) > 0 && m.event("abort by hand") != "" {
		last := m.partitions[target][open[len(open)-1]]
		m.deliver(target, batch{id: last.id, epoch: last.epoch, marker: lag.OutcomeAborted, coordinator: m.coordinator})
	}
}

// commitByRepair writes the COMMIT marker that repair would, if all open records are committed.
// Like repair, it uses the epochs that the partition already has. It reports whether the producer
// still has that epoch.
func (m *model) commitByRepair() (unfenced bool) {
	if m.left == 0 {
		return false
	}
	log := m.partitions[target]
	open, previous := m.now().open(m.memory.id)
	uncommitted := func(offset int) bool { return m.outcomes[log[offset].txn] != lag.OutcomeCommitted }
	if len(open) == 0 || slices.ContainsFunc(open, uncommitted) {
		return false
	}
	last := log[open[len(open)-1]]
	live := m.memory.state == kmsg.TransactionStateOngoing && m.memory.partitions[target]
	if live && last.epoch == m.memory.epoch || m.event("commit by repair") == "" {
		return false
	}
	marker := batch{id: last.id, epoch: last.epoch, marker: lag.OutcomeCommitted}
	if previous >= 0 {
		marker.coordinator = log[previous].coordinator
	}
	m.deliver(target, marker)
	return last.epoch == m.memory.epoch
}

func (m *model) between() {
	const idleOneIn = 6
	if m.random != nil && m.random.IntN(idleOneIn) == 0 {
		m.tick += pause
	}
	m.abortByHand()
	// The documented assumption: a producer that is not fenced is stopped for the repair.
	if m.commitByRepair() {
		m.fenced = true
	}
	if m.fenced {
		m.initialize(true)
	}
	switch m.event("other protocol", "third protocol") {
	case "other protocol":
		m.protocol, m.mixed = (m.protocol+1)%3, true
	case "third protocol":
		m.protocol, m.mixed = (m.protocol+2)%3, true
	}
	if m.event("failed add") != "" {
		m.add(target, false)
		if m.event("failover") != "" {
			m.failOver()
			return
		}
	}
	switch m.event("restart", "failed restart") {
	case "restart":
		m.initialize(true)
	case "failed restart": // the old client carries on
		m.initialize(false)
		if m.event("failover") != "" {
			m.failOver()
			m.initialize(true)
		}
	}
	if m.protocol == version2 && m.event("empty abort") != "" {
		m.prepare(lag.OutcomeAborted, true, true)
		m.finish()
	}
}

func (m *model) transaction(txn int, last bool) {
	m.between()
	m.outcomes = append(m.outcomes, lag.OutcomeUnknown)
	record := batch{id: m.memory.id, epoch: m.memory.epoch, txn: txn}
	shape := 1 << target
	if !m.healthy || m.random != nil {
		shape = 1 + m.choose(3)
	}
	written := false
	for partition := range 2 {
		if shape&(1<<partition) == 0 {
			continue
		}
		m.add(partition, true)
		if partition == other {
			if m.event("no write") == "" {
				m.deliver(other, record)
			}
			continue
		}
		m.commitByRepair() // beneath a live transaction of a later epoch
		m.arrivals()
		if m.event("no write") == "" {
			written = true
			m.deliver(target, m.write(record))
		}
		m.elections()
		if written && m.event("second write") != "" {
			m.arrivals()
			m.deliver(target, m.write(record))
		}
	}
	// The documented assumption: no such write follows a lost marker or extends a hang.
	if open, _ := m.now().open(record.id); !m.memory.partitions[target] && len(open) == 0 && !m.markerLost && m.protocol != version2 && m.event("write without add") != "" {
		m.deliver(target, m.write(record))
		m.unadded = true
	}
	m.moments = append(m.moments, m.now())
	if !m.decide(last) {
		return
	}
	m.outcomes[txn] = outcomeIn(m.memory.state)
	if m.outcomes[txn] == lag.OutcomeAborted && m.memory.partitions[target] && m.event("late write") != "" {
		m.inFlight = append(m.inFlight, m.write(record))
	}
	m.unwritten = m.unwritten || m.outcomes[txn] == lag.OutcomeCommitted && m.memory.partitions[target] && !written
	m.writeMarkers()
	if last && m.event("no Complete yet") != "" {
		return
	}
	if m.event("failover") != "" {
		m.failOver()
		m.writeMarkers()
	}
	m.finish()
	m.completed++
	m.arrivals()
	m.moments = append(m.moments, m.now())
	m.elections()
}

// decide runs the attempts to end the transaction, and reports whether one was applied.
func (m *model) decide(last bool) bool {
	for {
		attempt := m.event("failed commit", "failed abort", "failed fence")
		switch {
		case attempt == "":
		case attempt == "failed fence" || m.failedFence:
			m.fence(false)
		case attempt == "failed commit":
			m.prepare(lag.OutcomeCommitted, m.protocol == version2, false)
		default:
			m.prepare(lag.OutcomeAborted, m.protocol == version2, false)
		}
		if attempt == "" {
			break
		}
		if m.event("failover") != "" {
			m.failOver()
			m.fenced = attempt == "failed fence" || m.memory.epoch > lastEpoch && m.memory.nextID == 0
			return true
		}
		if !m.failedFence && !m.memory.partitions[other] && m.event("another add") != "" {
			m.add(other, true)
		}
	}
	if last && m.event("still open") != "" {
		return false
	}
	switch {
	case m.failedFence:
		m.fence(true)
	case m.choose(2) == 0:
		m.prepare(lag.OutcomeCommitted, m.protocol == version2, true)
	case m.event("timeout or fencing restart") != "":
		m.fence(true)
	default:
		m.prepare(lag.OutcomeAborted, m.protocol == version2, true)
	}
	return true
}

// fence aborts with the cluster's version. Version 1 raises the epoch in memory first.
func (m *model) fence(applied bool) {
	if m.protocol == version1 {
		if !m.failedFence {
			m.memory.epoch++
		}
		m.failedFence = !applied
	}
	m.prepare(lag.OutcomeAborted, m.protocol != version1, applied)
	m.fenced = applied && m.protocol != version2
}

func (m *model) prepare(outcome lag.Outcome, bump, applied bool) {
	e := m.memory
	e.state, e.version2 = kmsg.TransactionStatePrepareAbort, bump
	if outcome == lag.OutcomeCommitted {
		e.state = kmsg.TransactionStatePrepareCommit
	}
	if bump {
		if e.epoch == lastEpoch {
			e.nextID = e.id + 1
		}
		e.epoch++
	}
	m.append(e, applied)
}

func outcomeIn(prepared kmsg.TransactionState) lag.Outcome {
	if prepared == kmsg.TransactionStatePrepareCommit {
		return lag.OutcomeCommitted
	}
	return lag.OutcomeAborted
}

func (m *model) writeMarkers() {
	marker := batch{id: m.memory.id, epoch: m.memory.epoch, marker: outcomeIn(m.memory.state), coordinator: m.coordinator}
	switch {
	case !m.memory.partitions[target]:
	case m.healthy || m.choose(2) == 0:
		m.reachLeader()
		m.markerLost = false
		if m.event("marker sent twice") != "" { // the request times out, but the leader still has it queued
			m.tick += pause
			m.inFlight = append(m.inFlight, marker)
		}
		m.deliver(target, marker)
	default:
		m.loseMarker(marker)
	}
	if m.memory.partitions[other] && m.event("marker lost elsewhere") == "" {
		m.deliver(other, marker)
	}
}

// reachLeader precedes a marker that the coordinator sends: it has found a current leader.
func (m *model) reachLeader() {
	if m.deposed {
		m.elect()
	}
	// The documented assumption: a late marker arrives before the next one, if at all.
	m.inFlight = slices.DeleteFunc(m.inFlight, func(b batch) bool { return b.marker != "" })
}

// loseMarker skips the target, because the coordinator sees no leader for it.
func (m *model) loseMarker(marker batch) {
	m.markerLost = true
	late := m.event("late marker") != "" // a paused broker applies it when it resumes
	if late {
		m.reachLeader()
		m.inFlight = append(m.inFlight, marker)
	}
	switch m.event("deposed leader keeps appending", "stale coordinator") {
	case "deposed leader keeps appending":
		m.deposed, m.stale = true, true
	case "stale coordinator": // the partition has had a leader all along
		m.deposed, m.stale = m.deposed || late, true
	default:
		m.elect()
	}
}

// assumed reports whether the history meets the documented assumption that a commit without a
// write does not coincide with a stale leader or coordinator.
func (m *model) assumed() bool { return !m.unwritten || !m.stale }

func (m *model) finish() {
	e := m.memory
	e.state, e.partitions = kmsg.TransactionStateCompleteAbort, [2]bool{}
	if m.memory.state == kmsg.TransactionStatePrepareCommit {
		e.state = kmsg.TransactionStateCompleteCommit
	}
	if e.nextID != 0 {
		e.id, e.epoch, e.nextID = e.nextID, 0, 0
	}
	if m.event("failed Complete") != "" {
		m.append(e, false)
	}
	m.append(e, true)
}

func (m *model) String() string {
	return fmt.Sprintf("events %q\nstate log %+v\ntarget %+v\nother %+v\noutcomes %v", m.trace, m.log, m.partitions[target], m.partitions[other], m.outcomes)
}
