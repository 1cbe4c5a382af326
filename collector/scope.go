package collector

import (
	"slices"

	"github.com/lso-exporter/lso-exporter/collector/internal/groups"
	"github.com/lso-exporter/lso-exporter/collector/internal/topology"
)

// selectPartitions returns the partitions that a sample shows and those whose offsets
// it needs.
func (o *Options) selectPartitions(topo *topology.Topology, committed *groups.Result, scope []topology.Key) (shown, needed topology.Selection) {
	if !o.narrow() {
		return nil, nil
	}
	if o.scoped() {
		shown = topo.Select(scope)
	}
	keys := slices.AppendSeq(scope, committed.Committed)
	if !o.NoPendingCommits {
		keys = append(keys, committed.OffsetsPartitions(topo)...)
	}
	return shown, topo.Select(keys)
}

// topicsOf returns the sorted topics whose metadata a scope needs. It is never nil.
func topicsOf(committed *groups.Result, scope []topology.Key) []string {
	names := append([]string{}, committed.Topics()...)
	for _, key := range scope {
		names = append(names, key.Topic)
	}
	slices.Sort(names)
	return slices.Compact(names)
}
