package groups

import (
	"context"
	"maps"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/collector/internal/broker"
	"github.com/lso-exporter/lso-exporter/lag"
)

// resolve looks up the coordinators of disputed groups and takes the offsets from
// those. A group that stays unresolved has no offsets in this sweep.
func (v *survey) resolve(ctx context.Context, source int32) {
	if len(v.disputed) == 0 {
		return
	}
	retries := make(map[int32]*session)
	for _, c := range v.findCoordinators(ctx, v.caller.Any(source)) {
		if e := v.settle(c); e != nil {
			if retries[c.NodeID] == nil {
				retries[c.NodeID] = v.newSession(c.NodeID)
			}
			retries[c.NodeID].entries[c.Key] = e
		}
	}
	for _, s := range broker.Each(v.caller.Round, broker.IDs(retries), func(id int32) *session {
		retries[id].applyScope(v.options.Scope)
		retries[id].fetchCommitted(ctx)
		return retries[id]
	}) {
		v.mergeRetry(s)
	}
	for name, expected := range v.disputed {
		if e := v.groups[name]; e != nil {
			e.CommitsRead, e.Commits = false, nil
		}
		if group := lag.GroupResource(name); expected && !v.caller.Errors.Has(lag.MissNoCoordinator, group) {
			v.caller.Report(lag.Miss{Kind: lag.MissNoCoordinator, Resource: group})
		}
	}
}

func (v *survey) findCoordinators(ctx context.Context, id int32) (found []kmsg.FindCoordinatorResponseCoordinator) {
	request := func(names ...string) kmsg.Request {
		return &kmsg.FindCoordinatorRequest{CoordinatorKeys: names, CoordinatorKey: names[0]}
	}
	batched := true
	apply := func(resp *kmsg.FindCoordinatorResponse, from broker.Origin) {
		found = append(found, resp.Coordinators...)
		batched = resp.Version >= batchedFindVersion
		if !batched {
			key := from.Request.(*kmsg.FindCoordinatorRequest).CoordinatorKey
			found = append(found, kmsg.FindCoordinatorResponseCoordinator{Key: key, NodeID: resp.NodeID, ErrorCode: resp.ErrorCode})
		}
	}
	names := slices.Sorted(maps.Keys(v.disputed))
	if broker.Send(ctx, v.caller, id, request(names...), apply) == lag.MissAPIMissing {
		for _, name := range names {
			v.forget(name)
		}
	}
	if !batched {
		done := sendUnbatched(ctx, v.caller, id, lag.APIFindCoordinator, names[1:], MaxUnbatched-1, request, apply)
		for _, name := range names[1+done:] {
			v.disputed[name] = false // already counted
		}
	}
	return found
}

// settle applies one FindCoordinator result. It returns the entry to request from the
// coordinator if that broker has not yet been asked for the group.
func (v *survey) settle(c kmsg.FindCoordinatorResponseCoordinator) *entry {
	if c.ErrorCode == kerr.GroupAuthorizationFailed.Code {
		v.forget(c.Key)
	}
	if _, disputed := v.disputed[c.Key]; !disputed || c.ErrorCode != 0 || !v.caller.Usable(c.NodeID) {
		return nil
	}
	if e := v.sessions[c.NodeID].entries[c.Key]; e != nil && (e.moved || e.CommitsRead && !e.deleted) {
		v.adopt(e)
		return nil
	}
	retry := &entry{Group: v.known[c.Key].group(c.Key), assumed: true}
	if listed := v.groups[c.Key]; listed != nil {
		retry = &entry{Group: listed.Group}
		if listed.CommitsRead { // then its members are as stale as its offsets
			retry.Group = lag.Group{Name: c.Key, Type: listed.Type, ProtocolType: listed.ProtocolType}
		}
	}
	retry.Coordinator = lag.BrokerID(c.NodeID)
	return retry
}

func (v *survey) mergeRetry(s *session) {
	first := v.sessions[s.broker]
	first.version = max(first.version, s.version)
	for _, e := range s.entries {
		v.adopt(e)
	}
}

// adopt ends a dispute with the coordinator's entry, if that is conclusive.
func (v *survey) adopt(e *entry) {
	switch {
	case e.deleted, e.CommitsRead && !e.exists():
		v.forget(e.Name)
		delete(v.groups, e.Name)
	case e.CommitsRead:
		v.groups[e.Name] = e
		delete(v.disputed, e.Name)
	}
}

func (v *survey) forget(name string) {
	delete(v.disputed, name)
	delete(v.known, name)
}
