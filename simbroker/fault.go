package simbroker

import (
	"errors"
	"fmt"

	"github.com/lso-exporter/lso-exporter/simbroker/internal/fault"
)

// Fault is something that goes wrong while it is installed. Faults are values:
// they compose, and print themselves. The types of this package are all there
// are.
type Fault = fault.Fault

// HoldMarkers keeps end-of-transaction markers of the matching partitions on
// their way from coordinator to leader. Removing it lets them arrive, in order,
// also those that their coordinator has given up meanwhile.
type HoldMarkers = fault.HoldMarkers

// DropMarkers loses end-of-transaction markers of the matching partitions; the
// coordinator sends them again and again until it is removed.
type DropMarkers = fault.DropMarkers

// HoldFetches keeps followers from fetching the matching partitions, as a
// fetcher thread that has stopped does: the log end goes on, the high watermark
// stands still, until replica.lag.time.max.ms has put them out of the ISR.
type HoldFetches = fault.HoldFetches

// DelayRequests makes a broker start on a client's request only after Delay.
type DelayRequests = fault.DelayRequests

// FailRequests answers clients' requests with an error without having done
// anything.
type FailRequests = fault.FailRequests

// LoseRequests loses clients' requests: there is no answer, and the connection
// stays open and silent, also when the fault is removed, as one of which the other
// end is gone without a word (a half-open connection), until it has been idle for
// connections.max.idle.ms.
type LoseRequests = fault.LoseRequests

// TrickleAnswers sends answers to clients a few bytes at a time.
type TrickleAnswers = fault.TrickleAnswers

// CutAnswers closes a client's connection amid an answer, of which Bytes have been
// sent.
type CutAnswers = fault.CutAnswers

// SkewClock sets a broker's clock ahead, or back if By is negative: timestamps that
// it gives, and deadlines that it compares with those of others.
type SkewClock = fault.SkewClock

// CutOff keeps a broker and the controller from hearing of each other; clients and
// other brokers reach it. The controller fences it after its session timeout and
// elects others in its place, and the broker, which does not learn of that, goes on
// leading, coordinating and telling what it knew. When the fault is removed, what was
// on its way arrives, in order.
type CutOff = fault.CutOff

// DelayLoading makes coordinators take their time after an election: a broker
// that has come to lead a partition of __transaction_state or
// __consumer_offsets answers NOT_COORDINATOR for as long as it is Unaware, and
// lists nothing of it, and then COORDINATOR_LOAD_IN_PROGRESS while it is
// Loading (rule G18). It is about elections that come after it.
type DelayLoading = fault.DelayLoading

// ForgetTransactionalID makes the coordinator lose what it knows of a
// transactional id, as if its log had lost it (litmus test 29). It happens when
// it is installed; removing it brings nothing back.
type ForgetTransactionalID = fault.ForgetTransactionalID

// ErrFaultDocument is wrapped by what ParseFault returns.
var ErrFaultDocument = errors.New("not the description of a fault")

// ParseFault reads a fault from JSON; docs/simulator/overview.md lists the kinds:
//
//	{"fault": "hold_markers", "topic": "orders", "partitions": [0]}
//
// The error says what is wrong and wraps ErrFaultDocument.
func ParseFault(document []byte) (Fault, error) {
	f, err := fault.Parse(document)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrFaultDocument, err)
	}
	return f, nil
}

// Document is a fault as ParseFault reads it.
func Document(f Fault) ([]byte, error) { return fault.Marshal(f) }
