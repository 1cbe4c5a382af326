package simbroker

import "github.com/lso-exporter/lso-exporter/simbroker/internal/node"

// State is what a broker's process does.
type State = node.State

// The states of a broker.
const (
	Running = node.Running
	Paused  = node.Paused
	Stopped = node.Stopped // after a controlled shutdown
	Killed  = node.Killed
)
