package monitor

import (
	"github.com/lso-exporter/lso-exporter/collector"
	"github.com/lso-exporter/lso-exporter/config"
)

// A registration connects a collector to its setting.
type registration struct {
	name    collector.Collector
	enabled bool
	// optIn is the option that turns it on, or nil if it runs unless it is disabled.
	optIn *bool
}

// registerCollectors sets the options of all collectors, and returns the names of those
// that are off. A scoped exporter leaves cluster-wide data to a standalone one.
func registerCollectors(c config.Config, o *collector.Options) (off []string) {
	on, whole := c.Collectors, c.Scope.Kind == config.ScopeAll
	for _, r := range []registration{
		{collector.Offsets, on.Offsets, nil},
		{collector.Groups, on.Groups && c.Scope.Kind != config.ScopeTransactionalID, nil},
		{collector.Transactions, on.Transactions, nil},
		{collector.Replicas, on.Replicas, nil},
		{collector.Audits, on.Audit && whole, nil},
		{collector.TransactionLog, on.TransactionLog && whole, &o.TransactionLog},
		{collector.ReplicaOffsets, on.ReplicaOffsets && whole, &o.ReplicaOffsets},
		{collector.LogDirs, on.LogDirs && whole, &o.LogDirs},
	} {
		if r.optIn != nil {
			*r.optIn = r.enabled
		} else if !r.enabled {
			o.Disabled = append(o.Disabled, r.name)
		}
		if !r.enabled {
			off = append(off, string(r.name))
		}
	}
	return off
}
