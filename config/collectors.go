package config

import "time"

// Collectors says which parts of a sweep are made.
type Collectors struct {
	// Offsets reads the four offsets of each partition.
	Offsets bool
	// Groups reads groups, their members and their committed offsets.
	Groups bool
	// Transactions looks up what holds last stable offsets that stand still.
	Transactions bool
	// Audit reads how the cluster is set up.
	Audit bool
	// Replicas reads leader, replicas and in-sync replicas of each partition.
	Replicas bool
	// TransactionLog reads the records of __transaction_state.
	TransactionLog bool
}

// Audit is the rhythm in which it is read how the cluster is set up.
type Audit struct {
	// Interval is the time from one audit to the next.
	Interval time.Duration
}

var collectorSettings = []setting{
	boolean("collectors.offsets", "collector.offsets", "Read the log start offset, last stable offset, high watermark and log end offset of each partition. Lags need them.",
		func(c *Config) *bool { return &c.Collectors.Offsets }),
	boolean("collectors.groups", "collector.groups", "Read consumer groups, their members and committed offsets.",
		func(c *Config) *bool { return &c.Collectors.Groups }),
	boolean("collectors.transactions", "collector.transactions", "Look up which transaction holds the last stable offset of a partition on which it stands still. Sends no request while none does.",
		func(c *Config) *bool { return &c.Collectors.Transactions }),
	boolean("collectors.replicas", "collector.replicas", "Export leader, replicas and in-sync replicas of each partition.",
		func(c *Config) *bool { return &c.Collectors.Replicas }),

	boolean("collectors.txnlog", "collector.txnlog", "Read the records of `__transaction_state` as they are appended: how many transactions end how, how long they take, and how often producers initialize. Needs the right to read that topic, and costs a Fetch a broker and sweep, eight where much is appended.",
		func(c *Config) *bool { return &c.Collectors.TransactionLog }),
	boolean("collectors.audit", "collector.audit", "Read how the cluster is set up: what makes exactly-once weaker than its users think.",
		func(c *Config) *bool { return &c.Collectors.Audit }),
}

var auditSettings = []setting{
	duration("audit.interval", "audit.interval", "Time from one look at how the cluster is set up to the next. It costs up to 6 requests, and 3 a broker.",
		func(c *Config) *time.Duration { return &c.Audit.Interval }, 10*time.Second, 24*time.Hour),
}

func defaultCollectors() Collectors {
	return Collectors{Offsets: true, Groups: true, Transactions: true, Replicas: true, Audit: true}
}

func defaultAudit() Audit {
	return Audit{Interval: 10 * time.Minute}
}
