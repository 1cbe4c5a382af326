package readable

import "github.com/lso-exporter/lso-exporter/lag"

// steadyInput is in how many sweeps a lag must grow to imply a record. One aborted transaction makes
// the lag grow once or twice.
const steadyInput = 3

// inputEnded is after how many sweeps without growth a steady input has ended. A producer that
// writes every few seconds misses single sweeps.
const inputEnded = 6

// arrivals is what offsets alone show about the lag after one committed offset. It stands in for a
// Fetch, which needs the Read ACL. A lag without records consists of transaction markers and aborted
// records, which some clients never commit.
type arrivals struct {
	grew       uint8 // the sweeps in which the lag has grown, up to steadyInput
	paused     uint8 // the sweeps since the lag last grew, up to inputEnded
	stalled    bool  // a long transaction was open meanwhile, and may have timed out
	wasAtEnd   bool  // this committed offset was the high watermark
	reachesEnd bool  // the same held for an earlier commit
	// endsInRecord means that the LSO last advanced by one offset. A marker becomes stable together
	// with the records of its transaction.
	endsInRecord bool
	// lastInput is by how much the LSO last advanced, up to one more than MostMarkers. It is 0 once counted
	// in shortStops, the inputs whose end the group left unread while nothing more arrived.
	lastInput, shortStops uint8
}

// afterCommit returns the state for the next committed offset.
func (a arrivals) afterCommit() arrivals {
	return arrivals{reachesEnd: a.reachesEnd, endsInRecord: a.endsInRecord, lastInput: a.lastInput, shortStops: a.shortStops}
}

// habitualStops is how many short stops show a habit. One may be a consumer that froze within a batch.
const habitualStops = 2

// stopsShort is GroupPartitionView.StopsShort.
func (a arrivals) stopsShort() bool { return a.shortStops == habitualStops && !a.reachesEnd }

// steady reports whether more records are likely to arrive soon.
func (a arrivals) steady() bool { return a.grew == steadyInput && a.paused < inputEnded }

// growth is one sweep of a partition, from a group's position.
type growth struct {
	position, highWatermark lag.Offset
	before, lastStable      lag.Offset // the LSO in the previous sweep, or 0, and in this sweep
	stalled                 bool
}

// observe applies a sweep, and reports whether the lag implies a record.
func (a *arrivals) observe(g growth) bool {
	// The end of an open transaction does not count, because its marker is still to come.
	if g.position > 0 && g.position == g.highWatermark && g.lastStable == g.highWatermark {
		*a = arrivals{wasAtEnd: true, reachesEnd: true}
	}
	a.paused = min(a.paused+1, inputEnded)
	if g.before > 0 && g.lastStable > max(g.before, g.position) {
		a.grew = min(a.grew+1, steadyInput)
		a.paused = 0
	}
	if g.before > 0 && g.lastStable != g.before {
		a.endsInRecord = g.lastStable == g.before+1
		a.lastInput = uint8(min(max(0, g.lastStable-g.before), lag.MostMarkers+1))
	} else if left := g.lastStable - g.position; left > 0 && left < lag.Offset(a.lastInput) {
		a.shortStops = min(a.shortStops+1, habitualStops)
		a.lastInput = 0
	}
	a.stalled = a.stalled || g.stalled
	if g.lastStable-g.position <= 1 || a.stalled {
		return false // the lag may be one marker, or a transaction that has timed out
	}
	// A group at the very end either reads no transactions, or commits past their markers.
	return a.wasAtEnd || a.grew == steadyInput
}
