package kafka

import (
	"context"
	"slices"
	"sync"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// Before Kafka 2.8, a broker creates a missing internal topic for any Metadata request that names it,
// even if the request forbids that. Kafka 2.8 is also the first to offer this version of Metadata.
const firstHarmlessMetadata = 10

// A metadataGuard sends the Metadata requests of one connection, so that none creates an internal topic.
type metadataGuard struct {
	// existing has the internal topics that the broker has shown to exist. Kafka never deletes them.
	existing sync.Map
}

// request sends req. An old broker is asked for an internal topic only once that is known to exist.
func (g *metadataGuard) request(ctx context.Context, peer kmsg.Requestor, req *kmsg.MetadataRequest) (*kmsg.MetadataResponse, error) {
	if !slices.ContainsFunc(req.Topics, g.mayCreate) {
		return req.RequestWith(ctx, peer)
	}
	untyped, err := peer.Request(ctx, guardedRequest{req, g})
	if err != nil {
		return nil, err
	}
	resp := untyped.(*kmsg.MetadataResponse)
	if resp.Version >= firstHarmlessMetadata {
		return resp, nil
	}
	harmless := func(t kmsg.MetadataRequestTopic) bool { return !g.mayCreate(t) }
	omitted := slices.DeleteFunc(slices.Clone(req.Topics), harmless)
	unavailable, err := g.lookUp(ctx, peer, omitted)
	switch {
	case err != nil:
		return nil, err
	case slices.ContainsFunc(omitted, harmless): // the lookup has found one to exist
		return g.request(ctx, peer, req)
	}
	resp.Topics = append(resp.Topics, unavailable...)
	return resp, nil
}

// mayCreate reports whether naming a topic could create it.
func (g *metadataGuard) mayCreate(t kmsg.MetadataRequestTopic) bool {
	name := String(t.Topic)
	_, exists := g.existing.Load(name)
	return !exists && (name == TransactionStateTopic || name == ConsumerOffsetsTopic)
}

// lookUp records which of some topics exist, and returns Metadata's results for those that are missing
// or denied. ListOffsets tells these apart on any broker, and creates nothing.
func (g *metadataGuard) lookUp(ctx context.Context, peer kmsg.Requestor, topics []kmsg.MetadataRequestTopic) (unavailable []kmsg.MetadataResponseTopic, err error) {
	const anyEpoch = -1
	var query OffsetQuery
	for _, t := range topics {
		query = query.With(String(t.Topic), 0, anyEpoch, TimestampLatest)
	}
	resp, err := query.Request(ReplicaConsumer, 0).RequestWith(ctx, peer)
	if err != nil {
		return nil, err
	}
	for name, result := range Offsets(resp) {
		if result.ErrorCode != kerr.UnknownTopicOrPartition.Code && !Denied(result.ErrorCode) {
			g.existing.Store(name, true)
			continue
		}
		topic := kmsg.NewMetadataResponseTopic()
		topic.Topic, topic.ErrorCode, topic.IsInternal = &name, result.ErrorCode, true
		unavailable = append(unavailable, topic)
	}
	return unavailable, nil
}

// A guardedRequest omits the topics that an old broker could create. The first request of a connection
// gets its version only when it is encoded, so the choice is made then.
type guardedRequest struct {
	*kmsg.MetadataRequest
	guard *metadataGuard
}

// AppendTo implements kmsg.Request.
func (r guardedRequest) AppendTo(dst []byte) []byte {
	sent := *r.MetadataRequest
	if sent.Version < firstHarmlessMetadata {
		sent.Topics = slices.DeleteFunc(slices.Clone(sent.Topics), r.guard.mayCreate)
	}
	return sent.AppendTo(dst)
}
