package groups

import (
	"context"

	"github.com/lso-exporter/lso-exporter/collector/internal/broker"
	"github.com/lso-exporter/lso-exporter/collector/internal/topology"
	"github.com/lso-exporter/lso-exporter/lag"
)

// A survey combines what all brokers return about groups in one sweep.
type survey struct {
	caller  broker.Caller
	topo    *topology.Topology
	options Options
	known   map[string]knownGroup

	sessions map[int32]*session
	groups   map[string]*entry // the best entry of each group
	// disputed holds the groups whose coordinator must be looked up. The value is false
	// for a group that is only configured, and need not exist.
	disputed map[string]bool
}

func (v *survey) newSession(id int32) *session {
	return &session{caller: v.caller, broker: id, topo: v.topo, known: v.known, watched: v.options.Watched, entries: make(map[string]*entry)}
}

// readBrokers reads the groups that each broker lists, or without list those that it
// coordinated before.
func (v *survey) readBrokers(ctx context.Context, list bool) {
	for _, s := range broker.Each(v.caller.Round, v.caller.Brokers(), func(id int32) *session {
		s := v.newSession(id)
		if list {
			s.list(ctx, v.options)
		}
		if !list || s.failed {
			s.assumeKnown()
		}
		s.skipDenied()
		s.describe(ctx)
		s.applyScope(v.options.Scope)
		s.fetchCommitted(ctx)
		return s
	}) {
		v.merge(s)
	}
	v.disputeMissing()
}

// merge adds a broker's groups. A former coordinator can return old offsets without an
// error, so a group is disputed if two brokers return it or Metadata names another.
// Brokers without batching are exempt from the second check: Redpanda maps groups to
// partitions differently, and the check would cost it a request per group.
func (v *survey) merge(s *session) {
	v.sessions[s.broker] = s
	for name, e := range s.entries {
		other := v.groups[name]
		switch {
		case other != nil && other.CommitsRead:
			if e.CommitsRead && e.exists() {
				v.disputed[name] = true
			}
			continue
		case e.moved, e.CommitsRead && s.version >= batchedFetchVersion && v.topo.ConsumerOffsets.Excludes(s.broker, name):
			v.disputed[name] = true
		case e.CommitsRead && e.exists():
			delete(v.disputed, name)
		}
		if e.exists() && (other == nil || e.CommitsRead) {
			v.groups[name] = e
		}
	}
}

// disputeMissing adds the expected groups that no broker returned. During a coordinator
// failover no broker lists a group, and none returns an error.
func (v *survey) disputeMissing() {
	for name, k := range v.known {
		switch s := v.sessions[k.coordinator]; {
		case v.groups[name] != nil, s != nil && (s.failed || !v.caller.Usable(s.broker)):
		case k.groupType == lag.ShareGroup, v.options.Scope != nil && k.claim.empty():
			delete(v.known, name) // no offsets could show that it exists
		default:
			v.disputed[name] = true
		}
	}
	for _, name := range v.options.Names {
		if _, known := v.known[name]; !known && v.groups[name] == nil && (v.options.Scope == nil || v.options.Scope.Named) {
			v.disputed[name] = false
		}
	}
}
