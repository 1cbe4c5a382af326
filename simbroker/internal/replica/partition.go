package replica

import (
	"fmt"
	"slices"
	"time"

	"github.com/lso-exporter/lso-exporter/simbroker/kafka"
)

// host holds the state that a broker's partitions share.
type host struct {
	*process
	unsaved []*partition // whose high watermark has moved since the last checkpoint
	behind  []*partition // led here, with followers that may not be at the log end

	// Callbacks into the broker: start fetching a partition from its leader, stop
	// fetching it, and apply the controller's response.
	follow   func(*partition)
	unfollow func(*partition)
	apply    func(PartitionState)
}

// partition is one hosted replica in its role.
type partition struct {
	replica
	// Periodic tasks read every partition's role and configuration. The fields
	// are adjacent, which matters with hundreds of thousands of partitions.
	role       Role           // NotHosted after a restart until metadata comes
	isUnsaved  bool           // listed in the host's unsaved
	isBehind   bool           // listed in the host's behind
	follows    kafka.BrokerID // the broker it is fetched from, or NoBroker
	retryAtMs  int64          // when a follower retries after an error
	host       *host
	leadership *leadership // of leaders

	readers  []reader
	watchers []watcher
	acks     waits // for the high watermark
	deletes  waits // for the low watermark
}

// reader is a fetch that waits for more data in the partition at one of its
// indexes.
type reader struct {
	fetch interface {
		over() bool // it has completed
		changed(index int)
	}
	index int
}

// watcher is the session of a follower that follows the partition.
type watcher interface {
	changed() // the readable range changed
	ledAnew() // with other replicas, another ISR, or in another epoch
	left()    // the partition is no longer hosted
}

// apply moves to a state that names this broker among the replicas.
func (p *partition) apply(state PartitionState) {
	p.log.Configure(&state.Config.Log)
	if p.role != NotHosted && state.PartitionEpoch < p.state.PartitionEpoch {
		p.state.Config = state.Config
		return
	}
	old, oldRole := p.state, p.role
	p.state = state
	if state.Leader == p.id {
		p.lead(old, oldRole)
	} else {
		p.followLeader(old, oldRole)
	}
	if p.role != oldRole || state.LeaderEpoch != old.LeaderEpoch {
		p.tellRole()
	}
}

func (p *partition) tellRole() {
	if reported := p.deps.RoleChanged; reported != nil {
		reported(RoleChange{p.state.Partition, p.role, p.state.LeaderEpoch})
	}
}

// lead becomes the leader, or remains it with new replicas or a new ISR (rule
// F5).
func (p *partition) lead(old PartitionState, oldRole Role) {
	p.stopFetching()
	p.role = Leader
	switch {
	case oldRole != Leader:
		p.leadership = newLeadership(&p.replica)
	case p.state.LeaderEpoch > old.LeaderEpoch:
		p.leadership.renew()
	default:
		p.leadership.keepReplicas()
	}
	if p.state.PartitionEpoch > old.PartitionEpoch {
		p.leadership.proposed = nil
	}
	for _, w := range p.watchers {
		w.ledAnew()
	}
	p.mayBeBehind()
	p.advanceHighWatermark()
	p.wakeAll()
}

// followLeader becomes a follower, even if there is no leader.
func (p *partition) followLeader(old PartitionState, oldRole Role) {
	p.role = Follower
	p.leadership = nil
	same := oldRole == Follower && p.state.Leader == old.Leader && p.state.LeaderEpoch == old.LeaderEpoch
	if !same {
		p.stopFetching()
		p.retryAtMs = 0
		if p.state.Leader != kafka.NoBroker {
			p.host.follow(p)
		}
	}
	p.wakeAll()
}

// leave stops hosting the partition.
func (p *partition) leave() {
	p.stopFetching()
	reported := p.role != NotHosted
	p.role, p.leadership = NotHosted, nil
	p.wakeAll()
	for _, w := range slices.Clone(p.watchers) {
		w.left()
	}
	if reported {
		p.tellRole()
	}
}

// restart discards the in-memory state.
func (p *partition) restart(clean bool) {
	p.role, p.leadership, p.follows, p.retryAtMs = NotHosted, nil, kafka.NoBroker, 0
	p.isUnsaved, p.isBehind = false, false
	p.readers, p.watchers, p.acks, p.deletes = nil, nil, nil, nil
	p.log.Recover(clean, p.nowMs())
}

func (p *partition) stopFetching() {
	if p.follows != kafka.NoBroker {
		p.host.unfollow(p)
	}
}

// settle must be called before the leader's log end changes.
func (p *partition) settle() {
	if p.leadership != nil {
		p.leadership.settle()
	}
}

// appended runs after an append by the leader. If the leader is alone in the
// ISR, the high watermark advances too.
func (p *partition) appended() {
	p.mayBeBehind()
	p.advanceHighWatermark()
	p.wakeReaders()
}

// retain applies retention. Each replica does this independently.
func (p *partition) retain() {
	if p.role != NotHosted && p.log.DeleteOldSegments(p.nowMs()) > 0 {
		p.wakeDeletes()
		p.wakeWatchers()
	}
}

// compact compacts the log of a compacted topic. Each replica does this
// independently.
func (p *partition) compact() {
	if p.role != NotHosted && p.state.Config.Log.Compact {
		p.log.Compact(p.nowMs())
	}
}

// advanceHighWatermark updates the leader's high watermark from the ISR's
// positions.
func (p *partition) advanceHighWatermark() {
	if to, ok := p.leadership.highWatermark(); ok && p.log.AdvanceHighWatermark(to) {
		p.watermarkMoved()
		p.wakeAcks()
		p.wakeReaders()
	}
}

// watermarkMoved marks the high watermark for the next checkpoint.
func (p *partition) watermarkMoved() {
	if !p.isUnsaved {
		p.isUnsaved = true
		p.host.unsaved = append(p.host.unsaved, p)
	}
}

// checkpoint writes the high watermarks that have moved since the last time.
func (h *host) checkpoint() {
	for _, p := range h.unsaved {
		p.log.Checkpoint()
		p.isUnsaved = false
	}
	clear(h.unsaved)
	h.unsaved = h.unsaved[:0]
}

// followerFetched records a follower's fetch offset and log start offset.
func (p *partition) followerFetched(id kafka.BrokerID, offset, logStart, leaderEnd kafka.Offset) {
	f := p.leadership.follower(id)
	f.settle(leaderEnd)
	moved, raised := offset != f.logEnd, logStart != f.logStart
	f.fetched(offset, logStart, leaderEnd, p.nowMs())
	if offset != leaderEnd {
		p.mayBeBehind()
	}
	if isr := p.leadership.with(f); isr != nil {
		p.propose(isr)
	}
	if moved {
		p.advanceHighWatermark()
	}
	if raised {
		p.wakeDeletes()
	}
}

// mayBeBehind schedules periodic ISR checks until all its followers are at the
// log end offset, where none can lag.
func (p *partition) mayBeBehind() {
	if !p.isBehind && len(p.leadership.followers) > 0 {
		p.isBehind = true
		p.host.behind = append(p.host.behind, p)
	}
}

// shrinkISRs checks the marked partitions for lagging followers, in order.
func (h *host) shrinkISRs() {
	slices.SortFunc(h.behind, func(p, q *partition) int { return p.state.Partition.Compare(q.state.Partition) })
	h.behind = slices.DeleteFunc(h.behind, func(p *partition) bool {
		p.isBehind = p.role == Leader && p.shrinkISR()
		return !p.isBehind
	})
}

// shrinkISR proposes removing lagging followers. It reports whether any ISR
// member is short of the log end offset.
func (p *partition) shrinkISR() (behind bool) {
	isr, behind := p.leadership.withoutLaggards()
	if isr != nil {
		p.propose(isr)
	}
	return behind
}

// propose requests a new ISR from the controller. A rejection changes nothing;
// the next fetch or check proposes again.
func (p *partition) propose(isr []kafka.BrokerID) {
	l := p.leadership
	l.proposed = isr
	change := ISRChange{
		Partition: p.state.Partition, Leader: p.id, LeaderEpoch: p.state.LeaderEpoch,
		PartitionEpoch: p.state.PartitionEpoch, ISR: isr,
	}
	p.deps.Peers.AlterPartition(change, func(state PartitionState, err error) {
		if p.leadership != l || p.state.PartitionEpoch != change.PartitionEpoch {
			return // a newer metadata update arrived first
		}
		l.proposed = nil
		if err == nil {
			state.Config = p.state.Config
			p.host.apply(state)
			return
		}
		p.advanceHighWatermark()
		p.wakeAcks()
	})
}

// awaitAck calls done when the high watermark reaches the offset, at once or
// later, or with REQUEST_TIMED_OUT after the timeout, which may be forever.
func (p *partition) awaitAck(required kafka.Offset, timeout time.Duration, done func(reached kafka.Offset, err error)) {
	if high := p.log.HighWatermark(); p.role == Leader && high >= required {
		done(high, p.ackError())
		return
	}
	p.acks.add(p.process, required, p.log.HighWatermark(), timeout, done)
}

// ackError returns the error for an acknowledged append if the ISR has since
// fallen below the minimum.
func (p *partition) ackError() error {
	if p.minISR() > len(p.leadership.maximalISR()) {
		return kafka.ErrNotEnoughReplicasAfterAppend
	}
	return nil
}

// awaitLowWatermark calls done, possibly immediately, when all live replicas
// have deleted the records before the offset. After the timeout it calls done
// with REQUEST_TIMED_OUT.
func (p *partition) awaitLowWatermark(required kafka.Offset, timeout time.Duration, done func(low kafka.Offset, err error)) {
	low := p.leadership.lowWatermark()
	if low >= required {
		done(low, nil)
		return
	}
	p.deletes.add(p.process, required, low, timeout, done)
}

// wakeAcks completes the appends that the high watermark has passed, or all of
// them if this broker is no longer the leader.
func (p *partition) wakeAcks() {
	switch {
	case len(p.acks) == 0:
	case p.role != Leader:
		p.acks.wake(p.process, kafka.NoOffset, true, kafka.ErrNotLeaderOrFollower)
	default:
		p.acks.wake(p.process, p.log.HighWatermark(), false, p.ackError())
	}
}

// wakeDeletes completes the deletions that all replicas have applied, or all of
// them if this broker is no longer the leader.
func (p *partition) wakeDeletes() {
	switch {
	case len(p.deletes) == 0:
	case p.role != Leader:
		p.deletes.wake(p.process, kafka.NoOffset, true, kafka.ErrNotLeaderOrFollower)
	default:
		p.deletes.wake(p.process, p.leadership.lowWatermark(), false, nil)
	}
}

// wakeReaders completes the delayed fetches that now have enough data.
func (p *partition) wakeReaders() {
	p.wakeWatchers()
	for _, r := range p.readers {
		r.fetch.changed(r.index)
	}
}

// wakeWatchers notifies the followers' sessions of a change.
func (p *partition) wakeWatchers() {
	for _, w := range p.watchers {
		w.changed()
	}
}

// wakeAll rechecks all pending operations.
func (p *partition) wakeAll() {
	p.wakeAcks()
	p.wakeReaders()
	p.wakeDeletes()
}

// String formats role, epochs, ISR and offsets on one line.
func (p *partition) String() string {
	s := fmt.Sprintf("%v %v leader %d epoch %d/%d ISR %v", p.state.Partition, p.role, p.state.Leader, p.state.LeaderEpoch, p.state.PartitionEpoch, p.state.ISR)
	if p.leadership != nil {
		s += " " + p.leadership.String()
	}
	return s + fmt.Sprintf(" log %v", p.log)
}
