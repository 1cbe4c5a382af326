package simbroker

import (
	"time"

	"github.com/lso-exporter/lso-exporter/simbroker/internal/controller"
	"github.com/lso-exporter/lso-exporter/simbroker/internal/group"
	"github.com/lso-exporter/lso-exporter/simbroker/internal/txn"
	"github.com/lso-exporter/lso-exporter/simbroker/kafka"
)

// Snapshot is a cluster's internal state at one moment: the controller's metadata and
// each broker's own state.
type Snapshot struct {
	Now     time.Time     `json:"now"`
	Brokers []BrokerState `json:"brokers"`
	Topics  []TopicState  `json:"topics"`
	// Transactions and Groups include only those that a live coordinator has loaded.
	Transactions []TransactionState `json:"transactions"`
	Groups       []GroupState       `json:"groups"`
	ACLs         []string           `json:"acls"`
	// Users lists each SCRAM credential as a user name and mechanism.
	Users []string `json:"users"`
}

// BrokerState describes a broker's process and whether the controller has fenced it.
type BrokerState struct {
	ID        kafka.BrokerID    `json:"id"`
	State     string            `json:"state"`
	Fenced    bool              `json:"fenced"`
	Listeners map[string]string `json:"listeners"` // addresses by name; empty without TCP
}

// TopicState describes a topic.
type TopicState struct {
	Name       string           `json:"name"`
	Partitions []PartitionState `json:"partitions"`
}

// PartitionState describes a partition and the log of each existing replica.
type PartitionState struct {
	Partition   int32             `json:"partition"`
	Leader      kafka.BrokerID    `json:"leader"` // -1 for none
	LeaderEpoch kafka.LeaderEpoch `json:"leader_epoch"`
	Replicas    []kafka.BrokerID  `json:"replicas"`
	ISR         []kafka.BrokerID  `json:"isr"`
	Logs        []LogState        `json:"logs"`
}

// LogState holds the offsets of one replica's log.
type LogState struct {
	Broker           kafka.BrokerID `json:"broker"`
	LogStartOffset   kafka.Offset   `json:"log_start_offset"`
	LastStableOffset kafka.Offset   `json:"last_stable_offset"`
	HighWatermark    kafka.Offset   `json:"high_watermark"`
	LogEndOffset     kafka.Offset   `json:"log_end_offset"`
}

// TransactionState is a coordinator's state for a transactional ID.
type TransactionState struct {
	TransactionalID string         `json:"transactional_id"`
	Coordinator     kafka.BrokerID `json:"coordinator"`
	State           string         `json:"state"`
	ProducerID      int64          `json:"producer_id"`
	ProducerEpoch   int16          `json:"producer_epoch"`
	Partitions      []string       `json:"partitions"`
}

// GroupState is a coordinator's state for a group.
type GroupState struct {
	Group       string         `json:"group"`
	Coordinator kafka.BrokerID `json:"coordinator"`
	Type        string         `json:"type"`
	State       string         `json:"state"`
}

// Snapshot returns the cluster's current state.
func (c *Cluster) Snapshot() Snapshot {
	var s Snapshot
	c.loop.Do(func() {
		image := c.shared.Controller.Image()
		s = Snapshot{
			Now: c.loop.Now(), Brokers: []BrokerState{}, Topics: []TopicState{}, Transactions: []TransactionState{},
			Groups: []GroupState{}, ACLs: []string{}, Users: []string{},
		}
		for _, b := range c.brokers {
			s.Brokers = append(s.Brokers, b.snapshot(image))
			s.Transactions = append(s.Transactions, b.transactions()...)
			s.Groups = append(s.Groups, b.groupStates()...)
		}
		for _, t := range image.Topics() {
			topic := TopicState{Name: t.Name, Partitions: []PartitionState{}}
			for n, p := range t.Partitions {
				topic.Partitions = append(topic.Partitions, PartitionState{
					Partition: int32(n), Leader: p.Leader, LeaderEpoch: p.LeaderEpoch, Replicas: p.Replicas, ISR: p.ISR,
					Logs: c.logs(kafka.TopicPartition{Topic: t.Name, Partition: int32(n)}),
				})
			}
			s.Topics = append(s.Topics, topic)
		}
		for _, b := range image.ACLs() {
			s.ACLs = append(s.ACLs, b.String())
		}
		for _, u := range image.Credentials() {
			s.Users = append(s.Users, u.User+" "+string(u.Mechanism))
		}
	})
	return s
}

func (b *broker) snapshot(image *controller.Image) BrokerState {
	s := BrokerState{ID: b.ID, State: b.State.String(), Fenced: true, Listeners: make(map[string]string)}
	if known, ok := image.Broker(b.ID); ok {
		s.Fenced = known.Fenced
	}
	for _, l := range b.Listeners {
		if l.Address != nil {
			s.Listeners[l.Name] = l.Address.String()
		}
	}
	return s
}

func (c *Cluster) logs(tp kafka.TopicPartition) []LogState {
	logs := []LogState{}
	for _, b := range c.brokers {
		if b.Replicas == nil {
			continue
		}
		if l, ok := b.Replicas.Status(tp); ok {
			logs = append(logs, LogState{b.ID, l.LogStartOffset, l.LastStableOffset, l.HighWatermark, l.LogEndOffset})
		}
	}
	return logs
}

func (b *broker) transactions() []TransactionState {
	if !b.Alive {
		return nil
	}
	listed, err := b.Txn.List(txn.ListRequest{Duration: -1})
	if err != nil {
		return nil // a partition is still loading
	}
	var states []TransactionState
	for _, l := range listed.Transactions {
		d, err := b.Txn.Describe(l.TransactionalID)
		if err != nil {
			continue
		}
		s := TransactionState{
			TransactionalID: l.TransactionalID, Coordinator: b.ID, State: d.State.String(),
			ProducerID: int64(d.Producer.ID), ProducerEpoch: int16(d.Producer.Epoch), Partitions: []string{},
		}
		for _, tp := range d.Partitions {
			s.Partitions = append(s.Partitions, tp.String())
		}
		states = append(states, s)
	}
	return states
}

func (b *broker) groupStates() []GroupState {
	if !b.Alive {
		return nil
	}
	listed, err := b.Groups.List(group.ListRequest{})
	if err != nil {
		return nil // a partition is still loading
	}
	var states []GroupState
	for _, l := range listed {
		states = append(states, GroupState{Group: l.GroupID, Coordinator: b.ID, Type: l.Kind.String(), State: l.State.String()})
	}
	return states
}
