package node

// State is the state of a broker's process.
type State int8

// Broker states.
const (
	Running State = iota + 1
	Paused
	Stopped // after a controlled shutdown
	Killed
)

// String returns the state's name in lower case.
func (s State) String() string {
	return [...]string{"unknown", "running", "paused", "stopped", "killed"}[s]
}
