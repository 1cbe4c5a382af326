package groups

import (
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/lso-exporter/lso-exporter/collector/internal/broker"
	"github.com/lso-exporter/lso-exporter/collector/internal/kafka"
	"github.com/lso-exporter/lso-exporter/collector/internal/topology"
	"github.com/lso-exporter/lso-exporter/internal/shard"
	"github.com/lso-exporter/lso-exporter/lag"
)

// Options configures a Reader. Its functions are called concurrently.
type Options struct {
	// Filter selects groups by name.
	Filter func(group string) bool
	// Names lists every name that Filter accepts, if that is a fixed list. These
	// groups are read even if no broker lists them.
	Names []string
	// Shard selects among the groups that Filter accepts.
	Shard shard.Shard
	// ShardKey returns the name by which a group is assigned to a shard. Only a partial Shard needs it.
	ShardKey func(group string) string
	// Scope, unless nil, limits the reader to the partitions of some members.
	Scope *Scope
	// Probe is a group name for the ACL probe.
	Probe string
	// Watched reports whether an earlier sweep had a topic that is not known to be gone. Only a Scope needs it.
	Watched func(topic string) bool
}

// knownGroup is what the reader remembers of a group between sweeps.
type knownGroup struct {
	groupType        lag.GroupType
	protocolType     string
	coordinator      int32
	members, commits int // to estimate response sizes
	fetched          int // the last round that read its committed offsets
	denied           int // the round of an authorization failure that still applies; 0 for none
	claim            claim
}

func (k knownGroup) group(name string) lag.Group {
	return lag.Group{Name: name, Type: k.groupType, ProtocolType: k.protocolType, Coordinator: lag.BrokerID(k.coordinator)}
}

// An entry is a group as one broker describes it in one sweep.
type entry struct {
	lag.Group
	claim claim // empty without a scope

	assumed bool // requested by name; the broker did not list it
	outside bool // it has no partition in the scope
	deleted bool
	moved   bool // the broker is not, or may not be, its coordinator
	denied  int  // see knownGroup
	skipped bool // not requested, because it was denied recently
	fetched bool // an OffsetFetch response covered it
}

// exists reports whether there is evidence of the group. For an unknown group, a
// coordinator returns the state Dead and no offsets.
func (e *entry) exists() bool {
	return !e.deleted && (!e.assumed || len(e.Commits) > 0 || e.Members.IsKnown() && e.State != "Dead")
}

// A session reads the groups of one broker. It runs on its own goroutine and does
// not modify known.
type session struct {
	caller  broker.Caller
	broker  int32
	topo    *topology.Topology
	known   map[string]knownGroup
	watched func(topic string) bool // see Options

	entries  map[string]*entry
	failed   bool // the broker may coordinate groups that it did not list
	listed   int  // groups, before filtering
	foreign  bool // it listed a group of another shard
	rejected topology.Examples
	version  int16 // of its OffsetFetch responses
}

// names returns the sorted names of the entries that are to be requested and match.
func (s *session) names(match func(*entry) bool) []string {
	var names []string
	for name, e := range s.entries {
		if !e.skipped && match(e) {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}

// accept handles the error code of one group in a response. It returns the group's
// entry if there was no error.
func (s *session) accept(name string, api lag.API, code int16) *entry {
	e := s.entries[name]
	switch {
	case e == nil || code == 0:
		return e
	case code == kerr.GroupIDNotFound.Code:
		e.deleted = true
	case api == lag.APIOffsetFetch && kafka.KindOfCode(code) == lag.MissNoCoordinator:
		e.moved = true
	default:
		if code == kerr.GroupAuthorizationFailed.Code {
			e.denied = s.caller.Number
		}
		s.caller.ReportCode(lag.GroupResource(name), api, code)
	}
	return nil
}

// partitionError describes an error code for one partition of a group.
func partitionError(group, topic string, api lag.API, code int16) lag.Miss {
	m := broker.CodeError(lag.GroupResource(group), api, code)
	m.Topic, m.Detail = topic, fmt.Sprintf("%s topic=%s: %s", api, topic, kafka.CodeName(code))
	return m
}

// split cuts names into parts that weigh at most limit or hold a single name. Each
// name weighs at least 1.
func split(names []string, limit int, weight func(string) int) [][]string {
	var parts [][]string
	begin, sum := 0, 0
	for i, name := range names {
		n := max(1, weight(name))
		if sum+n > limit && i > begin {
			parts = append(parts, names[begin:i])
			begin, sum = i, 0
		}
		sum += n
	}
	if begin < len(names) {
		parts = append(parts, names[begin:])
	}
	return parts
}

// owns reports whether a group belongs to the shard.
func (o *Options) owns(group string) bool {
	return !o.Shard.Partial() || o.Shard.Owns(o.ShardKey(group))
}
