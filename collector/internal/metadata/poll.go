package metadata

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/collector/internal/broker"
	"github.com/lso-exporter/lso-exporter/collector/internal/topology"
	"github.com/lso-exporter/lso-exporter/lag"
)

// A response is the topology that one broker has returned.
type response struct {
	source int32
	topo   *topology.Topology
}

// doubts reports whether the rotation cannot vouch for a topology: it is the first, it is older than the last,
// or it comes from a seed that the last did not list.
func (r *Reader) doubts(topo *topology.Topology) bool {
	return r.last == nil || topo.OlderThan(r.last) || !lists(r.last, r.source)
}

// poll asks every broker of a doubtful topology, and returns the newest response.
//
// It fails unless most brokers respond, because the others may be on the controller's side of a network
// partition. Dead brokers cause that only until the controller fences them, which removes them from Metadata.
func (r *Reader) poll(ctx context.Context, round *broker.Round, doubtful *topology.Topology) (*topology.Topology, error) {
	round.SetCluster(doubtful.Cluster)
	asked := round.Brokers()
	if len(asked) <= 1 {
		return doubtful, nil
	}
	requests := make(broker.Requests)
	for _, id := range asked {
		requests.Add(id, new(r.query.request(round.Number)))
	}
	var responses []response
	failures := broker.SendAll(ctx, round.Caller(broker.Required).Half(), requests, func(resp *kmsg.MetadataResponse, from broker.Origin) {
		r.query.dropMissing(resp, round.Number)
		responses = append(responses, response{from.Broker, topology.NewPartial(resp, r.filter, r.Needed)})
	})
	if len(responses) == 0 {
		return nil, tooFew(round, responses)
	}
	slices.SortFunc(responses, func(a, b response) int { return cmp.Compare(a.source, b.source) })
	newest := responses[0]
	for _, other := range responses[1:] {
		if other.supersedes(newest) {
			newest = other
		}
	}
	silent := slices.DeleteFunc(broker.IDs(failures), func(id int32) bool { return !lists(newest.topo, id) })
	if len(silent) >= len(responses) {
		return nil, tooFew(round, responses)
	}
	r.source = newest.source
	return newest.topo, nil
}

// tooFew returns the error of a poll, with a line for each broker that has failed.
func tooFew(round *broker.Round, responses []response) error {
	lines := []string{fmt.Sprintf("only %d of %d brokers responded, too few to confirm that the metadata is current", len(responses), len(round.Brokers()))}
	for _, m := range round.Errors.List() {
		lines = append(lines, m.String())
	}
	return errors.New(strings.Join(lines, "\n"))
}

// supersedes reports whether a response is newer than another. An ACL can hide the partitions whose leader
// epochs would show that, but it hides no broker: one that is missing from the list has been fenced.
func (r response) supersedes(other response) bool {
	if r.topo.OlderThan(other.topo) {
		return false
	}
	return other.topo.OlderThan(r.topo) || !lists(r.topo, other.source)
}

func lists(topo *topology.Topology, id int32) bool {
	return slices.ContainsFunc(topo.Cluster.Brokers, func(b lag.Broker) bool { return int32(b.ID) == id })
}
