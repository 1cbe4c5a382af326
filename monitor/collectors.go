package monitor

import (
	"github.com/lso-exporter/lso-exporter/collector"
	"github.com/lso-exporter/lso-exporter/config"
)

// A registration connects a collector to its setting.
type registration struct {
	name    collector.Collector
	enabled bool
	inScope bool
	// optIn is the option that turns it on, or nil if it runs unless it is disabled.
	optIn *bool
}

// registrations lists all collectors. A scoped exporter leaves cluster-wide data to a
// standalone one.
func registrations(c config.Config, o *collector.Options) []registration {
	on, whole := c.Collectors, c.Scope.Kind == config.ScopeAll
	return []registration{
		{collector.Offsets, on.Offsets, true, nil},
		{collector.Groups, on.Groups, c.Scope.Kind != config.ScopeTransactionalID, nil},
		{collector.Transactions, on.Transactions, true, nil},
		{collector.Replicas, on.Replicas, true, nil},
		{collector.Audits, on.Audit, whole, nil},
		{collector.TransactionLog, c.TransactionLog() != config.LogOff, whole, &o.TransactionLog},
		{collector.ReplicaOffsets, on.ReplicaOffsets, whole, &o.ReplicaOffsets},
		{collector.LogDirs, on.LogDirs, whole, &o.LogDirs},
	}
}

// registerCollectors sets the options of all collectors, and returns the names of those
// that are off.
func registerCollectors(c config.Config, o *collector.Options) (off []string) {
	for _, r := range registrations(c, o) {
		runs := r.enabled && r.inScope
		if r.optIn != nil {
			*r.optIn = runs
		} else if !runs {
			o.Disabled = append(o.Disabled, r.name)
		}
		if !runs {
			off = append(off, string(r.name))
		}
	}
	return off
}

// whyLogIsOff names the setting that turns the txnlog collector off as a side effect, or returns "".
func whyLogIsOff(c config.Config) string {
	switch {
	case c.Collectors.TransactionLogSet || c.TransactionLog() != config.LogOff:
		return ""
	case c.Scope.Kind != config.ScopeAll:
		return "a scope leaves that log to a standalone exporter"
	}
	return "groups.include does not tell which producers are yours; set collectors.txnlog to true to cover all"
}
