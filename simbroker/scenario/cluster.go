package scenario

import (
	"context"
	"errors"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// Cluster is the target of a scenario. Its methods are called from one
// goroutine.
type Cluster interface {
	// Brokers returns the node IDs in ascending order. Scenarios call them A, B,
	// C and so on.
	Brokers() []int32
	// Request sends one request to a broker with the given client ID and the
	// version set in the request. It waits for the response with a generous
	// timeout. It must not retry or modify the request. An error means that no
	// response arrived.
	Request(ctx context.Context, broker int32, clientID string, req kmsg.Request) (kmsg.Response, error)
	// Now returns the time used for deadlines and record timestamps.
	Now() time.Time
	// Wait returns after d has passed on the cluster's clock.
	Wait(ctx context.Context, d time.Duration) error

	Faults
}

// Vendored is an optional interface of a Cluster's Faults. It identifies the
// product that the brokers imitate.
type Vendored interface {
	// Vendor returns a value of "lso-exporter sim --vendor", or "" for the Kafka
	// version that this project targets.
	Vendor() string
}

// facet returns the cluster, or its process controller, as the optional
// interface T.
func facet[T any](c Cluster) (T, bool) {
	var of any = c
	if n, over := c.(interface{ processes() Faults }); over {
		of = n.processes()
	}
	f, ok := of.(T)
	return f, ok
}

// Faults controls broker processes. Each method returns when the action is
// complete; Start returns when the broker serves requests again.
type Faults interface {
	Pause(ctx context.Context, broker int32) error  // as SIGSTOP
	Resume(ctx context.Context, broker int32) error // as SIGCONT
	Kill(ctx context.Context, broker int32) error   // as SIGKILL
	Stop(ctx context.Context, broker int32) error   // as SIGTERM: a controlled shutdown
	Start(ctx context.Context, broker int32) error  // after Kill or Stop
}

// Users is a Cluster that can send requests as a given user. All other requests
// run as a super user.
type Users interface {
	// RequestAs is like Request for a user who has a SCRAM-SHA-256 credential
	// with the password that Password returns.
	RequestAs(ctx context.Context, broker int32, user, clientID string, req kmsg.Request) (kmsg.Response, error)
}

// Password returns the password of a scenario's user.
func Password(user string) string { return "password-of-" + user }

// ErrNoAnswer is wrapped by the error of a request that received no response.
var ErrNoAnswer = errors.New("no answer")

const noResponse = "no answer"

// ErrNotOffered is wrapped by the error from Run if the cluster does not meet a
// requirement of the scenario. The error names the requirement.
var ErrNotOffered = errors.New("not offered by this cluster")
