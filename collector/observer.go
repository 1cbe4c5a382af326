package collector

import (
	"time"

	"github.com/lso-exporter/lso-exporter/lag"
)

// Observer receives events for the exporter's own metrics. Its methods are called
// concurrently. They must be quick and must not call the collector.
type Observer interface {
	// Request reports a request that was sent. A seed has a negative ID. failure is empty
	// if a response arrived in time.
	Request(api string, broker int32, took time.Duration, failure lag.MissKind)

	// AuditRequest reports that a request belongs to an audit.
	AuditRequest()

	// ReadGap reports the time between a broker's HWM and LSO responses.
	ReadGap(took time.Duration)

	// Collector reports the result of one collector in a sweep.
	Collector(name Collector, success bool, took time.Duration)

	// Sweep reports a finished sweep, or a skipped one with duration 0.
	Sweep(result Result, took time.Duration)

	// Errors reports n collection errors of one kind.
	Errors(kind lag.MissKind, n int)

	// Skew reports n record timestamps that are ahead of the exporter's clock.
	Skew(n int)
}

// Collector names a part of the collection that can be turned on or off.
type Collector string

// The collectors.
const (
	Offsets        Collector = "offsets"         // the four offsets of partitions
	Groups         Collector = "groups"          // members and committed offsets
	Transactions   Collector = "transactions"    // the blockers of stalled partitions
	TransactionLog Collector = "txnlog"          // the records of __transaction_state
	Replicas       Collector = "replicas"        // leader, replicas and in-sync replicas
	ReplicaOffsets Collector = "replica_offsets" // the log end offset of every replica
	LogDirs        Collector = "log_dirs"        // the sizes of log directories
	Audits         Collector = "audit"           // the cluster's configuration; not part of a sweep
)

var sweepCollectors = []Collector{Replicas, Offsets, Transactions, TransactionLog, Groups, ReplicaOffsets, LogDirs}

// Result is how a sweep ended.
type Result string

// The results of a sweep.
const (
	Complete Result = "complete" // everything was read
	Partial  Result = "partial"  // something is missing
	Failed   Result = "failed"   // nothing could be read
	Skipped  Result = "skipped"  // the previous sweep was still running
)

// Unobserved is an Observer that ignores all events.
type Unobserved struct{}

// Request implements Observer.
func (Unobserved) Request(string, int32, time.Duration, lag.MissKind) {}

// AuditRequest implements Observer.
func (Unobserved) AuditRequest() {}

// ReadGap implements Observer.
func (Unobserved) ReadGap(time.Duration) {}

// Collector implements Observer.
func (Unobserved) Collector(Collector, bool, time.Duration) {}

// Sweep implements Observer.
func (Unobserved) Sweep(Result, time.Duration) {}

// Errors implements Observer.
func (Unobserved) Errors(lag.MissKind, int) {}

// Skew implements Observer.
func (Unobserved) Skew(int) {}
