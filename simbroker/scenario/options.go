package scenario

import "time"

// Options control how a scenario runs.
type Options struct {
	// Namespace is a prefix for the real names of topics, transactional IDs and
	// groups. It lets several scenarios or runs share a cluster.
	Namespace string
	// Given lists the scenario's properties that the cluster was started with.
	// The others are set dynamically for all brokers and reset at the end.
	Given map[string]string
	// Features are feature levels of the cluster that override the scenario's.
	Features map[string]int16
	// Within is the timeout for an awaited output; zero means DefaultWithin.
	Within time.Duration
	// Requests limits the number of requests per step, to detect endless steps.
	// Zero means DefaultRequests.
	Requests int
	// Settle helps with writing new scenarios. An awaited command without an
	// expected output ends once its output has been unchanged for this long.
	Settle time.Duration
	// Observe, if set, is called after each step.
	Observe func(StepResult)
	// Trace, if set, is called when each request completes.
	Trace func(Exchange)
}

// DefaultWithin is the default timeout for an awaited output, on the cluster's
// clock. A step or the Options can override it.
const DefaultWithin = 30 * time.Second

// DefaultRequests is the default limit on requests per step.
const DefaultRequests = 250_000
