package node

import (
	"time"

	"github.com/lso-exporter/lso-exporter/simbroker/internal/fault"
	"github.com/lso-exporter/lso-exporter/simbroker/internal/replica"
	"github.com/lso-exporter/lso-exporter/simbroker/kafka"
)

// elections loads and unloads coordinator state as the broker gains and loses
// leadership of internal partitions. Each Boot creates a new one.
type elections struct {
	*Node
	faults *fault.Set
	// changes counts the role changes per partition. A delayed load is skipped if the
	// count has changed.
	changes map[kafka.TopicPartition]int
}

func newElections(n *Node, f *fault.Set) *elections {
	return &elections{Node: n, faults: f, changes: make(map[kafka.TopicPartition]int)}
}

// changed handles a role change. Loading begins immediately unless a DelayLoading
// fault applies.
func (e *elections) changed(r replica.RoleChange) {
	tp := r.Partition
	if !kafka.IsInternal(tp.Topic) {
		return
	}
	e.changes[tp]++
	if r.Role != replica.Leader {
		e.unload(tp)
		return
	}
	unaware, loading := e.faults.Loading(e.ID, tp)
	if unaware == 0 {
		e.load(tp, r.LeaderEpoch, loading)
		return
	}
	election := e.changes[tp]
	e.Host.After(unaware, func() {
		if e.changes[tp] == election {
			e.load(tp, r.LeaderEpoch, loading)
		}
	})
}

func (e *elections) load(tp kafka.TopicPartition, epoch kafka.LeaderEpoch, duration time.Duration) {
	switch tp.Topic {
	case kafka.TransactionStateTopic:
		e.Txn.LoadWithin(tp.Partition, kafka.CoordinatorEpoch(epoch), duration)
	case kafka.ConsumerOffsetsTopic:
		e.Groups.LoadWithin(tp.Partition, epoch, duration)
	}
}

func (e *elections) unload(tp kafka.TopicPartition) {
	switch tp.Topic {
	case kafka.TransactionStateTopic:
		e.Txn.Unload(tp.Partition)
	case kafka.ConsumerOffsetsTopic:
		e.Groups.Unload(tp.Partition)
	}
}
