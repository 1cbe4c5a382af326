package setup

import (
	"fmt"
	"slices"
	"time"

	"github.com/lso-exporter/lso-exporter/config"
	"github.com/lso-exporter/lso-exporter/internal/text"
	"github.com/lso-exporter/lso-exporter/lag"
)

// The needs that are settings.
var (
	lookups        = setting("collectors.transactions", func(c *config.Config) bool { return c.Collectors.Transactions })
	outcomes       = setting("transactions.outcomes", func(c *config.Config) bool { return c.Transactions.Outcomes })
	readableLag    = setting("groups.readable_lag", func(c *config.Config) bool { return c.GroupStates.ReadableLag })
	timeIndex      = setting("groups.time_index", func(c *config.Config) bool { return c.GroupStates.TimeIndex })
	pendingCommits = setting("groups.pending_commits", func(c *config.Config) bool { return c.GroupStates.PendingCommits })
)

// setting returns the need for a key to be true.
func setting(key string, on func(*config.Config) bool) *need {
	return &need{"`" + key + "`", func(f *Facts) gap {
		if on(&f.Config) {
			return met
		}
		return turnedOff(key)
	}}
}

func turnedOff(key string) gap { return lack(Off, key+" is false", "Set "+key+" to true.") }

var consumerAlerts = &need{"`alerts.only_transactions` off", func(f *Facts) gap {
	if f.Config.Alerts.OnlyTransactions {
		return lack(Off, "alerts.only_transactions is true", "Set alerts.only_transactions to false, unless another tool watches your consumers.")
	}
	return met
}}

// defaultTimeout is Kafka's default of transaction.timeout.ms. A slower exporter misses such transactions.
const defaultTimeout = time.Minute

var promptLookups = &need{"", func(f *Facts) gap {
	key, wait := "transactions.look_up_after", f.Config.Transactions.LookUpAfter
	if f.Config.Sweep.Interval > wait {
		key, wait = "sweep.interval", f.Config.Sweep.Interval
	}
	if wait <= defaultTimeout {
		return met
	}
	return lack(Partly, fmt.Sprintf("late or never, because %s is %s", key, text.Span(wait)), "Set "+key+" to at most 1m.")
}}

var writableProof = &need{"", func(f *Facts) gap {
	if f.UnwritableProof == nil {
		return met
	}
	return lack(Partly, fmt.Sprintf("the proof directory %q is not writable: %v", f.Config.Transactions.ProofDirectory, f.UnwritableProof),
		"Let the exporter's user write to the proof directory, free space there, or set transactions.proof_directory to another one.")
}}

var lastingGroups = &need{"", func(f *Facts) gap {
	if len(f.View.Groups) > 0 && !slices.ContainsFunc(f.View.Groups, func(g lag.GroupView) bool { return !g.Ephemeral }) {
		return lack(Off, "alerts.ephemeral_groups matches every group", "Limit alerts.ephemeral_groups to groups that may leave for good.")
	}
	return met
}}

var expectedGroups = &need{"", func(f *Facts) gap {
	if c := &f.Config; c.Alerts.GroupSeen <= c.GroupStates.StillAfter+c.Alerts.GroupStopped {
		return lack(Off, "alerts.group_seen ends before the page of an undeclared group", "Raise alerts.group_seen.")
	}
	return met
}}

var everyPartition = &need{"", func(f *Facts) gap {
	switch on := f.Config.Collectors; {
	case on.Offsets || on.Transactions:
		return met
	case on.Groups:
		return lack(Partly, "only on partitions that groups read; collectors.offsets is false", "Set collectors.offsets to true.")
	}
	return turnedOff("collectors.offsets")
}}
