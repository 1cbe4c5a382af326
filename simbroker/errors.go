package simbroker

import "errors"

// Errors returned by broker operations and requests.
var (
	// ErrUnknownBroker means that no broker has the given ID.
	ErrUnknownBroker = errors.New("no such broker")
	// ErrState means that the broker's state does not allow the operation, such as
	// resuming a broker that is not paused.
	ErrState = errors.New("not allowed in the broker's current state")
	// ErrConnectionRefused means that the broker is down or went down before it responded.
	ErrConnectionRefused = errors.New("connection refused")
	// ErrTimeout means that a request or operation did not complete in time, for example
	// because the broker is paused.
	ErrTimeout = errors.New("timed out")
	// ErrNoAnswer means that the broker sends no response. This happens for Produce with
	// acks=0, and when the broker would close the connection.
	ErrNoAnswer = errors.New("no response")
	// ErrClosed is returned after Close.
	ErrClosed = errors.New("cluster is closed")
)
