package e2e

import (
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/test/internal/rawclient"
	"github.com/lso-exporter/lso-exporter/test/kit"
)

// The tests' own client. Each method sends one request, which must succeed.

// createTopic creates a topic with the given replicas of each partition.
func (w *world) createTopic(name string, replicas ...[]int32) {
	w.t.Helper()
	resp := do[*kmsg.CreateTopicsResponse](w, w.Brokers()[0], kit.CreateTopics(kit.Placed(name, replicas...)))
	if err := kit.Created(resp, nil); err != nil {
		w.t.Fatal(err)
	}
	w.wait(100 * time.Millisecond)
}

// produce appends a batch at a leader, in or outside a transaction, and returns
// the error code.
func (w *world) produce(leader int32, topic string, partition int32, records int, acks int16, in *producer) int16 {
	w.t.Helper()
	batch := rawclient.Records(records, w.Now())
	if in == nil {
		req := rawclient.Produce(batch, topic, partition)
		req.Acks = acks
		return do[*kmsg.ProduceResponse](w, leader, req).Topics[0].Partitions[0].ErrorCode
	}
	req := in.Produce(batch, topic, partition)
	req.Acks = acks
	return in.Apply(do[kmsg.Response](w, leader, req))
}

// mustProduce produces non-transactional records and requires success.
func (w *world) mustProduce(leader int32, topic string, partition int32, records int) {
	w.t.Helper()
	if code := w.produce(leader, topic, partition, records, -1, nil); code != 0 {
		w.t.Fatalf("produce to %s-%d: %v", topic, partition, kerr.ErrorForCode(code))
	}
}

// producer is a transactional producer.
type producer struct {
	rawclient.Producer
	coordinator int32
}

// newProducer gets a producer ID for a transactional ID.
func (w *world) newProducer(transactionalID string, timeout time.Duration) *producer {
	w.t.Helper()
	p := &producer{rawclient.Producer{TransactionalID: transactionalID, Protocol2: true}, w.coordinator(1, transactionalID)}
	for range 1000 {
		if p.Apply(do[kmsg.Response](w, p.coordinator, p.Init(timeout))) == 0 {
			return p
		}
		w.wait(10 * time.Millisecond)
	}
	w.t.Fatalf("no producer id for %s", transactionalID)
	return nil
}

// end ends the transaction (TV2) and returns the error code.
func (w *world) end(p *producer, commit bool) int16 {
	w.t.Helper()
	return p.Apply(do[kmsg.Response](w, p.coordinator, p.End(commit)))
}

// coordinator finds the coordinator of a group (kind 0) or id (kind 1).
func (w *world) coordinator(kind int8, key string) int32 {
	w.t.Helper()
	req := kmsg.NewPtrFindCoordinatorRequest()
	req.Version, req.CoordinatorType, req.CoordinatorKeys = 4, kind, []string{key}
	for range 1000 {
		resp := do[*kmsg.FindCoordinatorResponse](w, w.Brokers()[0], req)
		if c := resp.Coordinators[0]; c.ErrorCode == 0 {
			return c.NodeID
		}
		w.wait(10 * time.Millisecond)
	}
	w.t.Fatalf("no coordinator of %s", key)
	return 0
}

// commit commits an offset for a group that has no members.
func (w *world) commit(coordinator int32, group, topic string, partition int32, offset int64) int16 {
	w.t.Helper()
	req := kmsg.NewPtrOffsetCommitRequest()
	req.Version, req.Group, req.Generation = 8, group, -1
	t := kmsg.NewOffsetCommitRequestTopic()
	t.Topic = topic
	p := kmsg.NewOffsetCommitRequestTopicPartition()
	p.Partition, p.Offset = partition, offset
	t.Partitions = append(t.Partitions, p)
	req.Topics = append(req.Topics, t)
	return do[*kmsg.OffsetCommitResponse](w, coordinator, req).Topics[0].Partitions[0].ErrorCode
}

// mustCommit commits an offset, retrying until the coordinator is ready.
func (w *world) mustCommit(group, topic string, partition int32, offset int64) {
	w.t.Helper()
	coordinator := w.coordinator(0, group)
	for range 1000 {
		code := w.commit(coordinator, group, topic, partition, offset)
		if code == 0 {
			return
		}
		if !kerr.IsRetriable(kerr.ErrorForCode(code)) {
			w.t.Fatalf("commit of group %q: %v", group, kerr.ErrorForCode(code))
		}
		w.wait(10 * time.Millisecond)
	}
	w.t.Fatalf("group %q cannot commit", group)
}

// latest returns the end offset of a partition as a consumer sees it.
func (w *world) latest(leader int32, topic string, partition int32, committed bool) int64 {
	w.t.Helper()
	req := kmsg.NewPtrListOffsetsRequest()
	req.Version, req.ReplicaID = 7, -1
	if committed {
		req.IsolationLevel = 1
	}
	t := kmsg.NewListOffsetsRequestTopic()
	t.Topic = topic
	p := kmsg.NewListOffsetsRequestTopicPartition()
	p.Partition, p.Timestamp, p.CurrentLeaderEpoch = partition, -1, -1
	t.Partitions = append(t.Partitions, p)
	req.Topics = append(req.Topics, t)
	return do[*kmsg.ListOffsetsResponse](w, leader, req).Topics[0].Partitions[0].Offset
}

// value returns the only sample of a metric with the given labels (name, value,
// …).
func value(t testing.TB, p page, metric string, labels ...string) float64 {
	t.Helper()
	pick := selection{labels: map[string]string{}}
	for i := 0; i < len(labels); i += 2 {
		pick.labels[labels[i]] = labels[i+1]
	}
	found := 0
	for _, m := range p[metric] {
		if pick.matches(m) {
			found++
		}
	}
	if found != 1 {
		t.Fatalf("%d samples of %s with %q, want one", found, metric, labels)
	}
	return p.total(metric, pick)
}
