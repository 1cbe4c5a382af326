package node

import (
	"time"

	"github.com/lso-exporter/lso-exporter/simbroker/clock"
	"github.com/lso-exporter/lso-exporter/simbroker/internal/controller"
	"github.com/lso-exporter/lso-exporter/simbroker/internal/fault"
	"github.com/lso-exporter/lso-exporter/simbroker/internal/network"
	"github.com/lso-exporter/lso-exporter/simbroker/internal/share"
	"github.com/lso-exporter/lso-exporter/simbroker/kafka"
)

// Shared is the state that all brokers of a cluster share.
type Shared struct {
	Loop        *clock.Loop
	nodes       *registry
	Controller  *controller.Controller
	shareStates *share.Store
	Faults      *fault.Set
	Random      Random
	Logf        func(format string, args ...any)
}

// NewShared returns the shared state of a cluster without a controller or brokers.
func NewShared(loop *clock.Loop, latency time.Duration, seed uint64, logf func(format string, args ...any)) *Shared {
	return &Shared{
		Loop: loop, Faults: fault.NewSet(latency), Random: newRandom(seed), Logf: logf,
		nodes: &registry{Network: network.New(loop, latency)}, shareStates: share.NewStore(),
	}
}

// Publish sends a metadata update from the controller to a broker.
func (s *Shared) Publish(to kafka.BrokerID, u *controller.Update) { s.nodes.update(to, u) }
