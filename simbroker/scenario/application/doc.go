// Package application provides small model applications that keep or break
// exactly-once processing. They include consumers that commit too early or too late,
// an exactly-once pipeline, an outbox, a sink with one transactional ID per
// checkpoint, and zombie instances.
//
// An application runs from one Moment to the next. At any Moment it can be crashed, as
// by SIGKILL (Life.Crash), or paused, as by a long garbage collection. The outcome of
// each record is counted (Records, Count), so a test can assert an exact number of
// lost or duplicated records.
//
// Applications send raw requests through a Cluster, one at a time. In process they run
// in simulated time, and the same history gives the same counts. Over TCP they work
// with any Kafka cluster. They use transaction protocol 2 if the cluster supports it,
// and otherwise protocol 1 (KIP-890). Except for Streams, they use manually assigned
// partitions and join no group. Package workload provides load generators built on
// ordinary clients.
package application

import (
	"context"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// Cluster is the cluster that applications connect to. It is a subset of
// scenario.Cluster, which documents the methods.
type Cluster interface {
	Brokers() []int32
	Request(ctx context.Context, broker int32, clientID string, req kmsg.Request) (kmsg.Response, error)
	Now() time.Time
	Wait(ctx context.Context, d time.Duration) error
}

// Partition is a partition of a topic.
type Partition struct {
	Topic  string
	Number int32
}
