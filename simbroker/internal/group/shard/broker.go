package shard

import (
	"github.com/lso-exporter/lso-exporter/simbroker/clock"
	"github.com/lso-exporter/lso-exporter/simbroker/internal/group"
	"github.com/lso-exporter/lso-exporter/simbroker/kafka"
)

// Broker holds the state shared by all __consumer_offsets partitions that one
// broker leads.
type Broker struct {
	ID     kafka.BrokerID
	Clock  clock.Clock
	Config group.Config
	Env    group.Environment
	// TopicsCreatedAt is the metadata version at which topics were last created.
	TopicsCreatedAt int64
}

// Now returns the current time as a record timestamp.
func (b *Broker) Now() int64 { return b.Clock.Now().UnixMilli() }
