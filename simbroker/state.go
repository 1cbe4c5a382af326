package simbroker

import "github.com/lso-exporter/lso-exporter/simbroker/internal/node"

// State is the state of a broker's process. Its String method returns the name in
// lower case.
type State = node.State

// Broker states.
const (
	Running = node.Running
	Paused  = node.Paused
	Stopped = node.Stopped // after a controlled shutdown
	Killed  = node.Killed
)
