package replica

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/lso-exporter/lso-exporter/simbroker/clock"
	"github.com/lso-exporter/lso-exporter/simbroker/commitlog"
	"github.com/lso-exporter/lso-exporter/simbroker/kafka"
)

// Broker is one broker's replica manager.
type Broker struct {
	*partitions
	fetches  fetches
	sessions sessions
	fetchers fetchers
	tasks    []*clock.Timer // the periodic tasks' next runs
}

// New returns a running broker that hosts nothing.
func New(id kafka.BrokerID, cfg Config, deps Deps) *Broker {
	h := &host{process: &process{id: id, cfg: cfg, deps: deps}}
	ps := newPartitions(h)
	b := &Broker{
		partitions: ps,
		fetches:    fetches{partitions: ps},
		sessions:   sessions{partitions: ps},
		fetchers:   fetchers{partitions: ps},
	}
	h.follow, h.unfollow, h.apply = b.fetchers.follow, b.fetchers.unfollow, b.Apply
	b.boot()
	return b
}

// boot initializes the in-memory state of a new process.
func (b *Broker) boot() {
	b.process.boot()
	b.unsaved, b.behind = nil, nil
	b.fetches.ofFollowers = map[kafka.BrokerID]*fetch{}
	b.sessions.ofFollowers = map[kafka.BrokerID]*followerSession{}
	b.fetchers.ofLeaders = map[kafka.BrokerID]*fetcher{}
	b.schedule()
}

// Configure changes the broker's properties. Periodic tasks use the new
// intervals immediately.
func (b *Broker) Configure(cfg Config) {
	b.cfg = cfg
	b.schedule()
}

func (b *Broker) schedule() {
	for _, t := range b.tasks {
		t.Stop()
	}
	b.tasks = make([]*clock.Timer, 6)
	// Kafka checks for lagging followers twice per replica.lag.time.max.ms (rule
	// F4).
	b.regularly(0, b.cfg.ReplicaLagTimeMax/2, b.shrinkISRs)
	b.regularly(1, b.cfg.HighWatermarkCheckpoint, b.checkpoint)
	b.every(2, b.cfg.LogRetentionCheckInterval, func(p *partition) { p.retain() })
	b.every(3, b.cfg.ProducerIDExpirationCheck, func(p *partition) { p.log.ExpireProducers(b.nowMs()) })
	b.every(4, b.cfg.LogCleanerBackoff, func(p *partition) { p.compact() })
	b.every(5, b.cfg.LogStartCheckpoint, func(p *partition) { p.log.CheckpointStart() })
}

// every periodically visits all partitions in order. A visit must not add or
// remove partitions.
func (b *Broker) every(task int, interval time.Duration, visit func(*partition)) {
	b.regularly(task, interval, func() {
		for _, p := range b.order {
			visit(p)
		}
	})
}

// regularly runs f periodically. An interval of zero or less disables it.
func (b *Broker) regularly(task int, interval time.Duration, f func()) {
	if interval <= 0 {
		return
	}
	b.tasks[task] = b.deps.Clock.After(interval, func() {
		f()
		b.regularly(task, interval, f)
	})
}

// Apply applies a partition's published state. The broker creates the log if
// necessary and becomes leader or follower. It deletes the log if it is no
// longer a replica or the topic ID has changed. A state with an outdated
// partition epoch changes only the configuration.
func (b *Broker) Apply(state PartitionState) {
	state.Config = b.shared(state.Config)
	p := b.get(state.Partition)
	if p != nil && p.state.TopicID != state.TopicID {
		b.Delete(state.Partition)
		p = nil
	}
	if !slices.Contains(state.Replicas, b.id) {
		b.Delete(state.Partition)
		return
	}
	if p == nil {
		p = b.add(state)
		b.sessions.meet(p)
	}
	p.apply(state)
}

// FetchAnew restarts all fetch sessions with leaders, for example after the set
// of fetchable partitions has changed.
func (b *Broker) FetchAnew() {
	b.fetchers.restart()
}

// Delete removes a partition and its log, as when its topic is deleted. Pending
// requests for it fail with NOT_LEADER_OR_FOLLOWER.
func (b *Broker) Delete(tp kafka.TopicPartition) {
	if p := b.get(tp); p != nil {
		b.remove(tp)
		p.leave()
	}
}

// Restart simulates a new process on the same disk (rule C12). Logs, leader
// epochs, checkpoints and producer snapshots survive. Pending requests are
// dropped, and no partition has a role until the next Apply. Only a clean
// shutdown writes final checkpoints and snapshots. Call Restart after the
// broker's clock was killed, because it restarts the periodic tasks.
func (b *Broker) Restart(clean bool) {
	b.boot()
	for _, p := range b.order {
		p.restart(clean)
	}
}

// Fetch reads records, waiting up to MaxWait for MinBytes (section D, rule F3).
// The wait ends early on an error, on log divergence, if a partition's bound is
// in a later segment, or on a newer fetch from the same follower. A high
// watermark change alone does not end it; the follower learns of the change in
// its next response.
func (b *Broker) Fetch(req FetchRequest, done func(FetchResult)) {
	if req.Session != nil {
		b.sessions.fetch(req, done)
	} else {
		b.fetches.fetch(req, done)
	}
}

// Log returns the local log of a hosted partition, or nil. The caller must not
// modify it.
func (b *Broker) Log(tp kafka.TopicPartition) *commitlog.Log {
	if p := b.get(tp); p != nil {
		return p.log
	}
	return nil
}

// Status describes a hosted partition.
func (b *Broker) Status(tp kafka.TopicPartition) (PartitionStatus, bool) {
	p := b.get(tp)
	if p == nil {
		return PartitionStatus{}, false
	}
	return PartitionStatus{
		State: p.state, Role: p.role,
		LogStartOffset: p.log.LogStartOffset(), LastStableOffset: p.log.LastStableOffset(),
		HighWatermark: p.log.HighWatermark(), LogEndOffset: p.log.LogEndOffset(),
		SizeBytes: p.log.Size(),
	}, true
}

// Partitions lists the hosted partitions in order.
func (b *Broker) Partitions() []kafka.TopicPartition {
	tps := make([]kafka.TopicPartition, len(b.order))
	for i, p := range b.order {
		tps[i] = p.state.Partition
	}
	return tps
}

// Check returns an error if any log violates an invariant.
func (b *Broker) Check() error {
	for _, p := range b.order {
		if err := p.log.Check(); err != nil {
			return fmt.Errorf("broker %d, %v: %w", b.id, p.state.Partition, err)
		}
	}
	return nil
}

// String formats every hosted partition, sorted, on one line.
func (b *Broker) String() string {
	s := make([]string, len(b.order))
	for i, p := range b.order {
		s[i] = p.String()
	}
	return fmt.Sprintf("broker %d: %s", b.id, strings.Join(s, "; "))
}
