package advice

// MissingMarker is why a committed or aborted transaction still holds a partition.
type MissingMarker int

// The causes, from the least certain to the most.
const (
	// NotSent: every replica is in sync, so nothing shows that the leader refuses the marker.
	NotSent MissingMarker = iota
	// Refused: the partition lacks in-sync replicas.
	Refused
	// NotReplicated: the leader has the marker.
	NotReplicated
)

// MissingMarkerOf returns the cause on one partition. open means that its leader still has the transaction open.
func MissingMarkerOf(open bool, inSync, replicas int) MissingMarker {
	switch {
	case !open:
		return NotReplicated
	case inSync < replicas:
		return Refused
	}
	return NotSent
}

// Step returns the first thing to do.
func (m MissingMarker) Step() string {
	switch m {
	case NotReplicated:
		return "Check the follower brokers: the marker is written but not replicated, so they may not be fetching. The LSO advances once they have the marker, or once they leave the ISR and enough replicas remain."
	case Refused:
		return "Bring the replicas back: the leader accepts the marker only with min.insync.replicas in sync, and the coordinator keeps retrying."
	}
	return "All replicas are in sync, so look for WriteTxnMarkers errors in the log of the coordinator's broker. A restart of that broker sends the marker again."
}
