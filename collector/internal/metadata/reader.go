// Package metadata reads the topology of the cluster.
//
// A broker partitioned from the controller keeps returning stale metadata without
// an error. Consecutive sweeps therefore ask different brokers, and a response with
// an older leader epoch than one already seen is rejected. The bootstrap addresses
// define the cluster: no other broker can change the cluster ID.
package metadata

import (
	"context"
	"net"
	"slices"
	"strconv"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/collector/internal/broker"
	"github.com/lso-exporter/lso-exporter/collector/internal/topology"
	"github.com/lso-exporter/lso-exporter/lag"
)

// seedCheckInterval is how often the cluster ID of the seeds is checked.
// If they lead to another cluster, as after a DNS change, the reader follows them.
const seedCheckInterval = time.Minute

// A Reader reads the topology in each sweep.
type Reader struct {
	// Needed, unless nil, selects the topics to index. Reindex must then follow each Read.
	Needed func(topic string) bool
	// Polls makes Read ask every broker when one broker's response may be stale. That is for a command which
	// a single sweep can end. Without it, the next sweep corrects such a response.
	Polls  bool
	filter func(topic string) bool

	last   *topology.Topology
	source int32 // the broker that returned last; negative for an unidentified seed
	ahead  int32 // a broker that has returned newer leader epochs since; -1 for none
	query  query

	seedsChecked time.Time
	seedsMoved   atomic.Bool

	hidden  map[string]bool    // see Hidden
	seesAll lag.Optional[bool] // see SeesAll
}

// NewReader returns a reader of the topics that filter accepts.
func NewReader(filter func(topic string) bool) *Reader {
	return &Reader{filter: filter, source: -1, ahead: -1, query: query{retry: make(map[string]int)}, hidden: make(map[string]bool)}
}

// Tail makes every Read request an internal topic, even after a denial, so that its reader
// resumes as soon as the ACL is granted.
func (r *Reader) Tail(topic string) { r.query.tailed = topic }

// Last returns the topology of the last successful Read, or nil.
func (r *Reader) Last() *topology.Topology { return r.last }

// Reindex applies a change of Needed to the last topology, without a request.
func (r *Reader) Reindex(changed bool) { r.last = r.last.Reindex(r.Needed, changed) }

// Source returns the broker whose response was last accepted.
func (r *Reader) Source() int32 { return r.source }

// Prefer makes the next Read begin with a broker that has newer metadata.
func (r *Reader) Prefer(id int32) { r.ahead = id }

// Read returns the topology and sets the round's cluster. It requests the named
// topics and the internal ones, or all topics if names is nil.
func (r *Reader) Read(ctx context.Context, round *broker.Round, names []string) (*topology.Topology, error) {
	r.query.names = names
	if r.seedsMoved.Swap(false) {
		r.last = nil
	}
	topo, err := r.read(ctx, round)
	if err != nil && slices.ContainsFunc(round.Pool.Seeds(), func(id int32) bool { return round.Down(id) == lag.MissWrongCluster }) {
		round.ForgetCluster()
		r.last = nil
		topo, err = r.read(ctx, round)
	}
	if err == nil && r.Polls && r.doubts(topo) {
		topo, err = r.poll(ctx, round, topo)
	}
	if err != nil {
		return nil, err
	}
	round.SetCluster(topo.Cluster)
	switch now := round.Now(); {
	case r.last == nil:
		r.seedsChecked = now
	case now.Sub(r.seedsChecked) >= seedCheckInterval:
		r.seedsChecked = now
		round.CheckSeeds(func() { r.seedsMoved.Store(true) })
	}
	r.last = topo
	return topo, nil
}

func (r *Reader) read(ctx context.Context, round *broker.Round) (*topology.Topology, error) {
	c := round.Caller(broker.Required)
	if r.last == nil {
		return r.fetch(ctx, c, round.Pool.Seeds(), nil, false)
	}
	round.SetCluster(r.last.Cluster)
	// An unidentified seed may be the very broker that is asked next.
	twice := r.source < 0 && len(round.Brokers()) > 1
	topo, err := r.fetch(ctx, c, r.order(round), r.last, twice)
	if err != nil || topo.SameTopics(r.last) {
		return topo, err
	}
	return r.secondOpinion(ctx, c, topo), nil
}

// secondOpinion lets the next broker decide when the set of topics has changed.
// Leader epochs do not reveal a broker that has missed the creation or deletion of a
// topic, and the topic would come and go with that broker's turns.
//
// A new topic can thus appear one sweep late. The check copes with one stale broker. With several, a topic can
// still come and go, or stay absent. The first sweep has nothing to compare with, and trusts any broker.
func (r *Reader) secondOpinion(ctx context.Context, c broker.Caller, first *topology.Topology) *topology.Topology {
	order, source := r.order(c.Round), r.source
	if len(order) == 0 || order[0] < 0 || order[0] == source || c.Pool.Suspended(order[0]) {
		return first
	}
	second, err := r.fetch(ctx, c, []int32{order[0], source}, first, false)
	if err != nil || second.OlderThan(first) {
		r.source = source
		return first
	}
	return second
}

// Refresh reads the topology again during a sweep, preferably from another broker.
// It returns nil if that fails or yields older metadata.
func (r *Reader) Refresh(ctx context.Context, round *broker.Round) *topology.Topology {
	topo, err := r.fetch(ctx, round.Caller(broker.Required).Half(), r.order(round), r.last, false)
	if err != nil || topo.OlderThan(r.last) {
		return nil
	}
	return topo
}

// Extend returns a topology that also covers the named topics, or all topics if names
// is nil. It reads again only if the last Read did not request them.
func (r *Reader) Extend(ctx context.Context, round *broker.Round, names []string) *topology.Topology {
	if r.query.covers(names) {
		return r.last
	}
	r.query.names = names
	if topo := r.Refresh(ctx, round); topo != nil {
		r.last = topo
	} else {
		round.Errors.Add(lag.Miss{Kind: lag.MissOther, Resource: lag.Resource{Type: lag.ResourceCluster}, API: lag.APIMetadata, Detail: "Metadata: no current response for newly selected topics"}, broker.Offsets)
	}
	return r.last
}

// order returns the brokers to ask: the healthy ones, starting after the last source,
// then the seeds, then the slow and the suspended ones.
func (r *Reader) order(round *broker.Round) []int32 {
	var healthy, seeds, troubled []int32
	for _, id := range round.Brokers() {
		if round.Pool.Suspended(id) || round.Pool.Slow(id) {
			troubled = append(troubled, id)
		} else {
			healthy = append(healthy, id)
		}
	}
	for _, id := range round.Pool.Seeds() {
		if !slices.Contains(round.Brokers(), id) {
			seeds = append(seeds, id)
		}
	}
	first := slices.Index(healthy, r.ahead)
	if first < 0 {
		first, _ = slices.BinarySearch(healthy, r.source+1)
	}
	order := slices.Concat(healthy[first:], healthy[:first], seeds, troubled)
	return slices.DeleteFunc(order, func(id int32) bool { return round.Down(id) != "" })
}

// fetch returns the first response that is not older than known, or with twice the
// newer of the first two. If all are older, as after a restore, it returns the first.
func (r *Reader) fetch(ctx context.Context, c broker.Caller, order []int32, known *topology.Topology, twice bool) (*topology.Topology, error) {
	var best *topology.Topology
	err := c.Race(ctx, order, r.query.request(c.Number), func(id int32, resp *kmsg.MetadataResponse) bool {
		r.query.dropMissing(resp, c.Number)
		topo := topology.NewPartial(resp, r.filter, r.Needed)
		stale := known != nil && topo.OlderThan(known)
		if best == nil || !stale && best.OlderThan(topo) {
			best, r.source, r.ahead = topo, identify(c.Pool, id, topo.Cluster), -1
		}
		enough := !stale && !twice
		twice = twice && stale
		return enough
	})
	if best == nil {
		return nil, err
	}
	return best, nil
}

// identify returns the ID of the broker at a seed's address, or else id itself.
func identify(pool *broker.Pool, id int32, cluster lag.Cluster) int32 {
	for _, b := range cluster.Brokers {
		if id < 0 && pool.Address(id) == net.JoinHostPort(b.Host, strconv.Itoa(int(b.Port))) {
			return int32(b.ID)
		}
	}
	return id
}
