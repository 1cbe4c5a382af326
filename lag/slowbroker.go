package lag

// SlowCycle is the number of sweeps in which every subject has had its turn on a slow broker.
const SlowCycle = 8

// SlowBroker is a broker that responds so much later than the others that a sweep has dropped some of its
// requests. Other requests come first in the next sweep.
type SlowBroker struct {
	ID BrokerID
	// Sent are the requests of which the sweep dropped none.
	Sent []API
	// Unfit are the requests that the sweep dropped although it was their turn.
	Unfit []API
}
