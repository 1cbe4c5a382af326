package simbroker

import (
	"errors"
	"fmt"

	"github.com/lso-exporter/lso-exporter/simbroker/internal/fault"
)

// Fault is a failure that lasts while it is installed. Faults are printable values and
// can be combined. Only the types in this package implement Fault.
//
// The fields Broker, Topic, Partitions and APIs select what a fault affects. A zero or
// empty value matches everything.
type Fault = fault.Fault

// HoldMarkers holds back transaction markers for Topic and Partitions between the
// coordinator and the leader. Removing the fault delivers them in order, including
// those that the coordinator has abandoned.
type HoldMarkers = fault.HoldMarkers

// DropMarkers drops transaction markers for Topic and Partitions. The coordinator
// retries until the fault is removed.
type DropMarkers = fault.DropMarkers

// HoldFetches stops the follower Broker from fetching Topic and Partitions, like a
// stalled fetcher thread. The log end offset advances. The high watermark stalls until
// the follower leaves the ISR after replica.lag.time.max.ms.
type HoldFetches = fault.HoldFetches

// DelayRequests makes Broker wait for Delay before it processes a client request to
// one of APIs.
type DelayRequests = fault.DelayRequests

// FailRequests makes Broker reject client requests to APIs with Err, without
// processing them. Times limits the number of failures; 0 means no limit.
type FailRequests = fault.FailRequests

// LoseRequests makes Broker drop client requests to APIs. The connection stays open
// and silent, like a half-open connection, even after the fault is removed. It closes
// after being idle for connections.max.idle.ms.
type LoseRequests = fault.LoseRequests

// TrickleAnswers makes Broker send responses to APIs slowly: Bytes at a time, at
// intervals of Every.
type TrickleAnswers = fault.TrickleAnswers

// CutAnswers makes Broker close the connection after the first Bytes of a response to
// one of APIs. Times limits the number of truncated responses; 0 means no limit.
type CutAnswers = fault.CutAnswers

// SkewClock shifts the clock of Broker by the duration By, which may be negative. It
// affects the timestamps that the broker assigns and the deadlines that it compares
// with other brokers' times.
type SkewClock = fault.SkewClock

// CutOff partitions Broker from the controller. Clients and other brokers can still
// reach it. The controller fences the broker after its session timeout and elects new
// leaders. The broker keeps acting as leader and coordinator and returns stale
// metadata. Removing the fault delivers the held messages in order.
type CutOff = fault.CutOff

// DelayLoading slows coordinator failover. It applies when Broker becomes the leader
// of one of Partitions of Topic (__transaction_state or __consumer_offsets). For the
// duration Unaware, the broker returns NOT_COORDINATOR and lists nothing from the
// partition. For the duration Loading, it then returns COORDINATOR_LOAD_IN_PROGRESS
// (rule G18). Only elections after the installation are affected.
type DelayLoading = fault.DelayLoading

// ForgetTransactionalID deletes the coordinator's state for the transactional ID in
// the field ID, as if the log had lost it (litmus test 29). It takes effect on
// installation. Removing the fault does not restore the state.
type ForgetTransactionalID = fault.ForgetTransactionalID

// ErrFaultDocument is wrapped by every error from ParseFault.
var ErrFaultDocument = errors.New("invalid fault")

// ParseFault decodes and validates a fault in JSON form. docs/simulator/overview.md
// lists the kinds. For example:
//
//	{"fault": "hold_markers", "topic": "orders", "partitions": [0]}
//
// Errors wrap ErrFaultDocument.
func ParseFault(document []byte) (Fault, error) {
	f, err := fault.Parse(document)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrFaultDocument, err)
	}
	return f, nil
}

// Document encodes a fault as the JSON that ParseFault accepts.
func Document(f Fault) ([]byte, error) { return fault.Marshal(f) }
