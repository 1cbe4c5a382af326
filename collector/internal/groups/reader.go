// Package groups reads groups from their coordinators: members, committed offsets,
// pending transactional offsets and share group offsets.
//
// Each broker lists the groups that it coordinates. FindCoordinator is needed only
// for a group that has moved, has vanished or is claimed by the wrong broker.
package groups

import (
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/lso-exporter/lso-exporter/collector/internal/broker"
	"github.com/lso-exporter/lso-exporter/collector/internal/metadata"
	"github.com/lso-exporter/lso-exporter/collector/internal/topology"
	"github.com/lso-exporter/lso-exporter/lag"
)

// A Reader remembers groups and their coordinators between sweeps.
type Reader struct {
	options   Options
	known     map[string]knownGroup
	discovery metadata.Discovery
	orphans   map[lag.TopicPartition]bool // see dropNewPartitions
	slots     slots                       // empty without a scope

	isolations map[string]isolation // of share groups
}

// NewReader returns a reader.
func NewReader(options Options) *Reader {
	options.Names = slices.DeleteFunc(slices.Clone(options.Names), func(name string) bool { return !options.owns(name) })
	return &Reader{options: options, known: make(map[string]knownGroup), slots: make(slots), isolations: make(map[string]isolation)}
}

// Read returns the groups with their members and committed offsets. It takes at most
// half of the round's remaining time. source is the broker that returned topo.
func (r *Reader) Read(ctx context.Context, round *broker.Round, topo *topology.Topology, source int32) *Result {
	v := &survey{
		caller: round.Caller(broker.Required, broker.Groups).Budgeted(true).Half(), topo: topo, options: r.options, known: r.known,
		sessions: make(map[int32]*session), groups: make(map[string]*entry), disputed: make(map[string]bool),
	}
	before := len(r.known)
	v.readBrokers(ctx, r.discovery.Due(round.Number))
	v.resolve(ctx, source)
	if r.options.Scope != nil {
		r.options.Scope.dropForeign(v.groups)
		r.slots.update(v)
	}
	r.remember(v)
	r.schedule(v, before)

	// With Describe on the cluster, ListGroups omits nothing.
	if len(v.groups) == 0 && !r.options.Scope.optional() && !v.sawOtherShards() && !round.Errors.Failed(broker.Groups) && !topo.DescribesCluster &&
		metadata.MayDescribeGroup(ctx, v.caller, round.Any(source), r.options.Probe) == lag.Known(false) {
		v.caller.Report(lag.Miss{
			Kind: lag.MissUnauthorized, Resource: lag.Resource{Type: lag.ResourceAllGroups}, API: lag.APIDescribeGroups,
			Detail: "not authorized to list groups: diagnose --setup says what to grant",
		})
	}
	result := v.result()
	result.Watches = append(result.Watches, r.slots.watches()...)
	return result
}

func (r *Reader) remember(v *survey) {
	granted := false
	for name, e := range v.groups {
		if e.outside && e.denied == 0 && r.options.Names == nil && !e.claim.member && !r.options.Scope.Named {
			delete(r.known, name)
			continue
		}
		k := r.known[name]
		granted = granted || k.denied > 0 && e.Members.IsKnown()
		k.groupType, k.protocolType, k.coordinator, k.claim, k.denied = e.Type, e.ProtocolType, int32(e.Coordinator), e.claim, e.denied
		if n, ok := e.Members.Get(); ok {
			k.members = n
		}
		if e.CommitsRead {
			k.commits, k.fetched = 0, v.caller.Number
			for _, t := range e.Commits {
				k.commits += len(t.Partitions)
			}
		}
		r.known[name] = k
	}
	if granted { // the new ACL may cover other denied groups too
		for name, k := range r.known {
			k.denied = 0
			r.known[name] = k
		}
	}
}

// schedule decides when groups are listed again. Any change or failure causes a
// listing in the next sweep.
func (r *Reader) schedule(v *survey, knownBefore int) {
	scope := r.options.Scope
	if scope == nil && r.options.Names == nil {
		return
	}
	settled := (len(r.known) > 0 || scope != nil && scope.Patient) && len(r.known) == knownBefore && !v.caller.Errors.Failed(broker.Groups)
	for name := range r.known {
		settled = settled && v.groups[name] != nil && v.groups[name].Members.IsKnown()
	}
	foreign := -len(r.known)
	for _, s := range v.sessions {
		foreign += s.listed
	}
	switch {
	case !settled:
		r.discovery = metadata.Discovery{}
	case foreign <= metadata.CheapListing: // or nothing was listed in this sweep
	case r.options.Names != nil && len(r.known) == len(r.options.Names):
		r.discovery.Finish()
	default:
		r.discovery.Postpone(v.caller.Number)
	}
}

func (v *survey) result() *Result {
	result := &Result{owned: make(map[string][]lag.TopicPartitions), versions: make(map[int32]int16)}
	var rejected, members topology.Examples
	for id, s := range v.sessions {
		result.versions[id] = s.version
		rejected.Add(s.rejected...)
	}
	for _, name := range slices.Sorted(maps.Keys(v.groups)) {
		e := v.groups[name]
		result.Watches, result.Divided = append(result.Watches, e.claim.watches(&e.Group)...), append(result.Divided, e.claim.topics...)
		if e.outside {
			result.outside = append(result.outside, name)
			for _, m := range e.MemberList {
				members.Add(m.ClientID + "@" + strings.TrimPrefix(m.Host, "/"))
			}
			continue
		}
		result.Groups = append(slices.Grow(result.Groups, len(v.groups)-len(result.outside)-len(result.Groups)), e.Group)
		if e.claim.owned != nil {
			result.owned[name] = e.claim.owned
		}
	}
	switch {
	case len(result.Groups) > 0 || v.sawOtherShards() || v.caller.Errors.Failed(broker.Groups):
	case len(v.groups) == 0 && len(rejected) > 0:
		result.Unmatched = []lag.Unmatched{{Selection: lag.SelectGroups, Examples: rejected}}
	case v.options.Scope != nil:
		result.Unmatched = []lag.Unmatched{{Selection: lag.SelectScope, Examples: members}}
	}
	return result
}

// sawOtherShards reports whether the filter accepted a group of another shard.
func (v *survey) sawOtherShards() bool {
	for _, s := range v.sessions {
		if s.foreign {
			return true
		}
	}
	return false
}
