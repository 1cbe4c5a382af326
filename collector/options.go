package collector

import (
	"cmp"
	"errors"
	"fmt"
	"math/rand/v2"
	"regexp"
	"slices"
	"time"

	"github.com/rs/zerolog"

	"github.com/lso-exporter/lso-exporter/collector/internal/broker"
	"github.com/lso-exporter/lso-exporter/collector/internal/kafka"
	"github.com/lso-exporter/lso-exporter/internal/defaults"
	"github.com/lso-exporter/lso-exporter/internal/shard"
	"github.com/lso-exporter/lso-exporter/lag"
)

// DefaultConnectTimeout is the default of Options.ConnectTimeout.
const DefaultConnectTimeout = 10 * time.Second

// Options configures sweeps and audits. The zero value of a field selects its default.
type Options struct {
	// Period is the time between the starts of sweeps. A start is skipped while the
	// previous sweep runs. Default: 10 s.
	Period time.Duration

	// Jitter is the fraction of the period, up to 0.25, by which a sweep may start early
	// or late, so that sweeps do not align with commit intervals. Negative disables it.
	// Default: 0.1.
	Jitter float64

	// Deadline limits a sweep. By default it is three quarters of the period and grows
	// with the latency of the brokers.
	Deadline time.Duration

	// BrokerTimeout limits the wait for one response. By default it starts at a tenth
	// of the period, within 250 ms to 2 s and a quarter of the deadline, and grows with
	// the latency of the brokers.
	BrokerTimeout time.Duration

	// ConnectTimeout limits the dial, TLS handshake and authentication of one
	// connection. By default it starts at 10 s and grows with the latency of the brokers.
	ConnectTimeout time.Duration

	// LookUpAfter is how long an LSO must be stalled before its blocker is looked up.
	// Default: 10 s.
	LookUpAfter time.Duration

	// CensusPeriod is the least time between counts of transactional IDs. 0 disables them.
	CensusPeriod time.Duration

	// TransactionLog enables the collector of that name. It needs the Read ACL on
	// __transaction_state.
	TransactionLog bool

	// OptionalTransactionLog means that a denial of that ACL is no collection error, and is retried rarely.
	OptionalTransactionLog bool

	// LogTopics, unless nil, limits that collector to the applications that write to the topics that it selects.
	LogTopics func(topic string) bool

	// ReplicaOffsets and LogDirs enable the collectors of those names. The first needs
	// the Offsets collector, the second the Describe ACL on the cluster.
	ReplicaOffsets, LogDirs bool

	// Application returns the application of a transactional ID. It must return few
	// distinct names. Default: "other".
	Application func(transactionalID string) string

	// AuditPeriod is the time between audits. 0 disables them.
	AuditPeriod time.Duration

	// StillAfter is how long a committed offset must be unchanged before the group
	// counts as not progressing. Default: 60 s.
	StillAfter time.Duration

	// ReadUncommitted reports whether a group is known to use read_uncommitted.
	ReadUncommitted func(group string) bool

	// Policy holds the per-group and per-application thresholds.
	Policy lag.Policy

	// ExternalAuthorization reports that access is controlled outside Kafka's ACLs. No
	// transaction is then called ownerless.
	ExternalAuthorization bool

	// ReadWithheld, unless nil, reports whether the Read ACL on a topic is withheld on purpose. Such a
	// denial is no collection error. The requests are still sent, so a wrong name costs no data.
	ReadWithheld func(topic string) bool

	// NoReadableLag disables Fetch requests, which need the Read ACL. NoTimeIndex disables
	// timestamp lookups. NoPendingCommits disables requests for pending offsets.
	NoReadableLag, NoTimeIndex, NoPendingCommits bool

	// Disabled turns collectors off, and their requests unless another one needs them.
	Disabled []Collector

	// Topics and Groups select by name what is read; nil selects all. They must be
	// deterministic and safe for concurrent use.
	Topics, Groups func(name string) bool

	// TopicNames and GroupNames list every name that Topics and Groups accept, if that is
	// a fixed list. The collector then requests these by name instead of listing all.
	TopicNames, GroupNames []string

	// ACLProbeTopic and ACLProbeGroup are names that need the same ACL as the monitored ones.
	// They are probed when no topic, or no group, is visible. Default: unused names.
	ACLProbeTopic, ACLProbeGroup string
	// RequiredGroups are the names for which a conclusive sweep reports a missing ACL, even if no group has them.
	RequiredGroups []string

	// Assigned limits sweeps to the groups and partitions of the members that it accepts,
	// for a sidecar. It must be safe for concurrent use.
	Assigned func(lag.Member) bool
	// AssignedStatic, unless nil, accepts members by their instance ID. In a group in which it
	// accepts one, Assigned is ignored, because a static member's address can be stale.
	AssignedStatic func(lag.Member) bool

	// TransactionalIDs limits sweeps to the IDs that it matches in full and the partitions
	// that they write to. No groups are read. It excludes Assigned.
	TransactionalIDs *regexp.Regexp

	// Auto limits sweeps to what concerns one instance of an application. It excludes
	// Assigned and TransactionalIDs.
	Auto *AutoScope

	// ScopeIdentity differs between options whose Assigned or Auto recognize other members. A reload keeps
	// the partitions of a member that has left only if it stays the same.
	ScopeIdentity string

	// OnlyGroupTopics limits sweeps to the topics on which the selected groups have had an offset or
	// an assignment. Unlike a scope, it reads every partition of those topics. It excludes the scopes.
	OnlyGroupTopics bool
	// Conclusive adds the requests that let a single sweep prove that the selected groups have caught up.
	// They rule out stale metadata, records that an election has replaced, and an ACL that hides a group.
	Conclusive bool

	// Shard limits sweeps to the topics and groups of shard Index of Count. Samples also
	// hold the other topics that these groups consume. Only shard 0 audits, counts
	// transactional IDs, and reads the transaction log and the log directories.
	Shard shard.Shard
	// ShardKey returns the name by which a group is assigned to a shard. Default: its own.
	ShardKey func(group string) string

	// ACLProbeID is the prefix of unused IDs that need the same ACL as those in
	// TransactionalIDs. Default: a prefix that no ID has.
	ACLProbeID string

	// Observer receives events for the exporter's own metrics. Default: Unobserved.
	Observer Observer

	// OnThrottle, unless nil, receives the throttle time of each response that has one. It is
	// called like the methods of Observer.
	OnThrottle func(broker int32, throttle time.Duration)

	// Logger receives connections and requests at debug level, and failed audits and logins as
	// warnings. Default: none.
	Logger zerolog.Logger

	// Now is the clock of samples. Default: time.Now.
	Now func() time.Time

	// Random returns numbers in [0, 1) for the jitter. Default: rand.Float64.
	Random func() float64

	// Serial sends one request at a time, in the order of broker IDs, so that a sweep of
	// a cluster in the same process is reproducible.
	Serial bool
}

// Validate returns an error if the options are invalid.
func (o Options) Validate() error {
	o = o.withDefaults()
	switch {
	case o.Period <= 0:
		return fmt.Errorf("period %v is not positive", o.Period)
	case o.Jitter > 0.25:
		return fmt.Errorf("jitter %v is above 0.25", o.Jitter)
	case o.Deadline <= 0 || o.Deadline > o.Period:
		return fmt.Errorf("deadline %v is not between 0 and the period %v", o.Deadline, o.Period)
	case o.BrokerTimeout <= 0 || o.BrokerTimeout > o.Deadline:
		return fmt.Errorf("broker timeout %v is not between 0 and the deadline %v", o.BrokerTimeout, o.Deadline)
	case o.ConnectTimeout < 0:
		return fmt.Errorf("connect timeout %v is negative", o.ConnectTimeout)
	case o.LookUpAfter < 0:
		return fmt.Errorf("lookup delay %v is negative", o.LookUpAfter)
	case o.CensusPeriod < 0:
		return fmt.Errorf("census period %v is negative", o.CensusPeriod)
	case o.AuditPeriod < 0:
		return fmt.Errorf("audit period %v is negative", o.AuditPeriod)
	case o.StillAfter < 0:
		return fmt.Errorf("still after %v is negative", o.StillAfter)
	case o.Shard.Index < 0 || o.Shard.Index >= max(o.Shard.Count, 1):
		return fmt.Errorf("shard %d of %d does not exist", o.Shard.Index, o.Shard.Count)
	case o.Shard.Partial() && o.scoped():
		return errors.New("shards cannot be combined with a scope")
	case o.Assigned != nil && o.TransactionalIDs != nil:
		return errors.New("a member scope cannot be combined with a transactional ID scope")
	case o.Auto != nil && (o.Assigned != nil || o.TransactionalIDs != nil):
		return errors.New("an automatic scope cannot be combined with another scope")
	case o.OnlyGroupTopics && o.scoped():
		return errors.New("a scope cannot be limited to the topics of groups")
	}
	return nil
}

func (o Options) withDefaults() Options {
	o.Period = cmp.Or(o.Period, defaults.SweepInterval)
	o.Jitter = max(cmp.Or(o.Jitter, 0.1), 0)
	o.Deadline = cmp.Or(o.Deadline, defaults.SweepTimeout(o.Period))
	o.BrokerTimeout = cmp.Or(o.BrokerTimeout, defaults.RequestTimeout(o.Period, o.Deadline))
	o.ConnectTimeout = cmp.Or(o.ConnectTimeout, DefaultConnectTimeout)
	o.LookUpAfter = cmp.Or(o.LookUpAfter, defaults.LookUpAfter)
	o.StillAfter = cmp.Or(o.StillAfter, defaults.StillAfter)
	o.ACLProbeTopic = cmp.Or(o.ACLProbeTopic, kafka.UnusedTopic)
	o.ACLProbeGroup = cmp.Or(o.ACLProbeGroup, kafka.UnusedGroup)
	o.ACLProbeID = cmp.Or(o.ACLProbeID, kafka.UnusedID)
	if !o.Shard.OwnsCluster() {
		o.CensusPeriod, o.TransactionLog, o.LogDirs = 0, false, false
	}
	all := func(string) bool { return true }
	if o.Topics == nil {
		o.Topics = all
	}
	if o.Groups == nil {
		o.Groups = all
	}
	if o.ShardKey == nil {
		o.ShardKey = func(group string) string { return group }
	}
	if o.Application == nil {
		o.Application = func(string) string { return "other" }
	}
	if o.Observer == nil {
		o.Observer = Unobserved{}
	}
	if o.Now == nil {
		o.Now = time.Now
	}
	if o.Random == nil {
		o.Random = rand.Float64
	}
	return o
}

// resolve returns the options with defaults and the broker policy that follows from
// them. It panics if they are invalid.
func (o Options) resolve() (Options, broker.Options) {
	if err := o.Validate(); err != nil {
		panic("collector: " + err.Error())
	}
	full := o.withDefaults()
	policy := broker.Options{
		Interval:       full.Period,
		RoundTimeout:   broker.Limit{Base: full.Deadline, Adaptive: o.Deadline == 0},
		RequestTimeout: broker.Limit{Base: full.BrokerTimeout, Adaptive: o.BrokerTimeout == 0},
		ConnectTimeout: broker.Limit{Base: full.ConnectTimeout, Adaptive: o.ConnectTimeout == 0},
		Serial:         o.Serial, Now: full.Now, Logger: full.Logger,
		OnRequest: full.Observer.Request, OnErrors: full.Observer.Errors, OnThrottle: func(int32, time.Duration) {},
		ReadWithheld: o.ReadWithheld, GroupsSelect: o.narrow(), Conclusive: o.Conclusive,
	}
	if o.OnThrottle != nil {
		policy.OnThrottle = o.OnThrottle
	}
	return full, policy
}

func (o *Options) enabled(c Collector) bool {
	switch c {
	case TransactionLog:
		return o.TransactionLog
	case ReplicaOffsets:
		return o.ReplicaOffsets && o.enabled(Offsets)
	case Audits:
		return o.Shard.OwnsCluster() && !slices.Contains(o.Disabled, c)
	case LogDirs:
		return o.LogDirs
	case Groups:
		return o.TransactionalIDs == nil && !slices.Contains(o.Disabled, c)
	}
	return !slices.Contains(o.Disabled, c)
}

func (o *Options) readsOffsets() bool {
	return o.enabled(Offsets) || o.enabled(Groups) || o.enabled(Transactions)
}

// scoped reports whether samples show only some partitions.
func (o *Options) scoped() bool {
	return o.Auto != nil || o.Assigned != nil || o.TransactionalIDs != nil
}

// narrow reports whether groups or IDs determine which partitions are read.
func (o *Options) narrow() bool {
	return o.scoped() || o.OnlyGroupTopics || o.enabled(Groups) && !o.enabled(Offsets) && !o.enabled(Transactions)
}
