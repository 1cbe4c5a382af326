package node

import (
	"github.com/lso-exporter/lso-exporter/simbroker/internal/fault"
	"github.com/lso-exporter/lso-exporter/simbroker/internal/group"
	"github.com/lso-exporter/lso-exporter/simbroker/internal/replica"
	"github.com/lso-exporter/lso-exporter/simbroker/internal/txn"
	"github.com/lso-exporter/lso-exporter/simbroker/kafka"
)

// markerChannel implements txn.Markers: WriteTxnMarkers between brokers.
type markerChannel struct {
	*Node
	brokers *registry
	faults  *fault.Set
}

func (b markerChannel) Leader(tp kafka.TopicPartition) (kafka.BrokerID, bool) {
	p, ok := b.agent.Image().Partition(tp)
	if !ok || p.Leader == kafka.NoBroker {
		return kafka.NoBroker, false
	}
	return p.Leader, true
}

func (b markerChannel) Write(leader kafka.BrokerID, m txn.Marker, done func([]error, error)) {
	b.faults.Markers(b.Host, m, done, func(m txn.Marker, done func([]error, error)) {
		to := b.brokers.node(leader)
		timeout := b.agent.Config().Duration("request.timeout.ms")
		b.brokers.Call(b.Port, to.Port, timeout, func(reply func(func())) {
			to.writeMarker(m, func(results []error) { reply(func() { done(results, nil) }) })
		}, func(err error) { done(nil, err) })
	})
}

// writeMarker serves a coordinator's WriteTxnMarkers request and returns one result
// per partition. Markers for __consumer_offsets go through the group coordinator,
// which applies the pending offsets (rule H6).
func (n *Node) writeMarker(m txn.Marker, done func([]error)) {
	results := make([]error, len(m.Partitions))
	left := len(m.Partitions)
	response := func(i int) func(error) {
		return func(err error) {
			results[i] = err
			left--
			if left == 0 {
				done(results)
			}
		}
	}
	timeout := n.agent.Config().Duration("request.timeout.ms")
	for i, tp := range m.Partitions {
		responded := response(i)
		switch _, hosted := n.Replicas.Status(tp); {
		case !hosted:
			responded(kafka.ErrUnknownTopicOrPartition)
		case tp.Topic == kafka.ConsumerOffsetsTopic:
			n.Groups.CompleteTransaction(tp.Partition, group.Marker{
				Producer:           m.Producer,
				Commit:             m.Commit,
				CoordinatorEpoch:   m.CoordinatorEpoch,
				TransactionVersion: m.TransactionVersion,
				Timeout:            timeout,
			}, responded)
		default:
			n.Replicas.WriteMarkers(replica.MarkersRequest{
				Producer:           m.Producer,
				CoordinatorEpoch:   m.CoordinatorEpoch,
				Commit:             m.Commit,
				TransactionVersion: int8(m.TransactionVersion),
				Timeout:            timeout,
				Partitions:         []kafka.TopicPartition{tp},
			}, func(r []replica.MarkerResult) { responded(r[0].Err) })
		}
	}
}
