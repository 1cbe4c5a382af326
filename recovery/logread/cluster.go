// Package logread reads record batches, producer state and coordinator state over
// the Kafka protocol. It serves one-off commands: every scan has a byte budget.
// Reads honour quotas, follow leader changes and skip what retention deletes.
package logread

import (
	"cmp"
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"maps"
	"net"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/collector"
	"github.com/lso-exporter/lso-exporter/internal/recordbatch"
)

// Client sends one request to one broker. A collector.Client satisfies it.
type Client interface {
	Seeds() []int32
	Request(ctx context.Context, broker int32, req kmsg.Request) (kmsg.Response, error)
}

// Source is a cluster to read from.
type Source struct {
	Client Client
	// Sleep replaces the wall clock, if set.
	Sleep func(time.Duration)
	// Progress, if set, receives a description of each read.
	Progress func(text string)
	// DecodeBuffer limits the bytes that are decompressed at once. The default is that of a whole batch.
	DecodeBuffer int

	// silent, unless nil, has the error of each broker that has timed out. Such a broker is asked again only
	// as the leader of a partition that is read, so that it costs the others' data one timeout.
	silent map[int32]error
	// Only limits the metadata to some topics, unless it is empty.
	Only []string
}

// Frugal returns a source for a running exporter, whose memory must not depend on the records.
//
// It cannot read the keys of a batch that needs a larger buffer. Undelivered records of a compacted topic then
// stay unchecked. The commands have only the limit on a whole batch.
func Frugal(client Client) Source {
	return Source{Client: client, DecodeBuffer: recordbatch.SmallBuffer, silent: make(map[int32]error)}
}

const (
	// responseTimeout limits the wait for each response of a broker.
	responseTimeout = 10 * time.Second
	// requestTimeout also covers a new connection: ApiVersions, three steps of SCRAM and the cluster check.
	requestTimeout = 6 * responseTimeout
)

// ErrNoAccess marks a topic that does not exist or that an ACL protects. Kafka
// does not always distinguish the two.
var ErrNoAccess = errors.New("cannot access topic")

// DeniedError is the ErrNoAccess of a request that a broker has denied.
type DeniedError struct{ Topic string }

// Error implements error.
func (e DeniedError) Error() string {
	return fmt.Sprintf("%v %q: not authorized; grant the Read ACL on the topic", ErrNoAccess, e.Topic)
}

// Unwrap returns ErrNoAccess.
func (DeniedError) Unwrap() error { return ErrNoAccess }

var errMalformed = errors.New("the response does not match the request")

// TopicPartition names a partition.
type TopicPartition struct {
	Topic  string
	Number int32
}

// String returns the partition's name in Kafka's notation.
func (tp TopicPartition) String() string { return fmt.Sprintf("%s-%d", tp.Topic, tp.Number) }

// Compare orders partitions by topic, then by number.
func (tp TopicPartition) Compare(other TopicPartition) int {
	return cmp.Or(strings.Compare(tp.Topic, other.Topic), cmp.Compare(tp.Number, other.Number))
}

// leadership is a partition's leader, or -1, and its leader epoch.
type leadership struct{ leader, epoch int32 }

// Cluster is a source with the cluster's latest known metadata. It is not safe
// for concurrent use.
type Cluster struct {
	Source
	// ID is the cluster ID, or empty if the broker reports none.
	ID string

	brokers []int32
	topics  map[string][]leadership // by partition number
	ids     map[string][16]byte
	turn    int // selects the broker of the next refresh
}

// Connect reads metadata from the first bootstrap server that responds.
func (s Source) Connect(ctx context.Context) (*Cluster, error) {
	c := &Cluster{Source: s}
	return c, c.readMetadata(ctx, s.Client.Seeds())
}

// Wait pauses until d has passed or ctx is done.
func (s Source) Wait(ctx context.Context, d time.Duration) error {
	if s.Sleep != nil {
		s.Sleep(d)
		return ctx.Err()
	}
	select {
	case <-time.After(d):
	case <-ctx.Done():
	}
	return ctx.Err()
}

// Report passes a description of the current step to Progress.
func (s Source) Report(format string, a ...any) {
	if s.Progress != nil {
		s.Progress(fmt.Sprintf(format, a...))
	}
}

// refresh asks the brokers in turn, because any one of them may be stale.
func (c *Cluster) refresh(ctx context.Context) error {
	c.turn++
	at := c.turn % max(1, len(c.brokers))
	return c.readMetadata(ctx, slices.Concat(c.brokers[at:], c.brokers[:at], c.Client.Seeds()))
}

func (c *Cluster) readMetadata(ctx context.Context, brokers []int32) error {
	var topics []kmsg.MetadataRequestTopic // nil requests all
	for _, topic := range c.Only {
		topics = append(topics, kmsg.MetadataRequestTopic{Topic: &topic})
	}
	var failures []error
	for _, broker := range brokers {
		resp, err := Request[*kmsg.MetadataResponse](ctx, c.Source, broker, &kmsg.MetadataRequest{Version: 12, Topics: topics})
		if err != nil {
			failures = append(failures, err)
			continue
		}
		if resp.ClusterID != nil {
			c.ID = *resp.ClusterID
		}
		c.brokers, c.topics, c.ids = nil, leaderships(resp), topicIDs(resp)
		for _, b := range resp.Brokers {
			c.brokers = append(c.brokers, b.NodeID)
		}
		slices.Sort(c.brokers)
		return nil
	}
	return fmt.Errorf("read metadata: %w", errors.Join(failures...))
}

func leaderships(resp *kmsg.MetadataResponse) map[string][]leadership {
	topics := make(map[string][]leadership)
	for _, t := range resp.Topics {
		if t.Topic == nil || len(t.Partitions) == 0 {
			continue
		}
		list := slices.Repeat([]leadership{{-1, -1}}, len(t.Partitions))
		for _, p := range t.Partitions {
			if p.Partition >= 0 && int(p.Partition) < len(list) {
				list[p.Partition] = leadership{p.Leader, p.LeaderEpoch}
			}
		}
		topics[*t.Topic] = list
	}
	return topics
}

func topicIDs(resp *kmsg.MetadataResponse) map[string][16]byte {
	ids := make(map[string][16]byte)
	for _, t := range resp.Topics {
		if t.Topic != nil && t.TopicID != [16]byte{} {
			ids[*t.Topic] = t.TopicID
		}
	}
	return ids
}

// TopicID returns a topic's ID in Kafka's notation, or "" if the brokers report none.
func (c *Cluster) TopicID(topic string) string {
	id, known := c.ids[topic]
	if !known {
		return ""
	}
	return base64.RawURLEncoding.EncodeToString(id[:])
}

// Absent reports whether a topic does not exist, as opposed to being hidden by an ACL.
func (c *Cluster) Absent(ctx context.Context, topic string) bool {
	at := slices.IndexFunc(c.brokers, func(broker int32) bool { return c.silent[broker] == nil })
	if c.topics[topic] != nil || at < 0 {
		return false
	}
	resp, err := Request[*kmsg.MetadataResponse](ctx, c.Source, c.brokers[at], &kmsg.MetadataRequest{Version: 12, Topics: []kmsg.MetadataRequestTopic{{Topic: &topic}}})
	return err == nil && len(resp.Topics) == 1 && resp.Topics[0].ErrorCode == kerr.UnknownTopicOrPartition.Code
}

// Deleted reports whether the topic with a name and an ID no longer exists.
func (c *Cluster) Deleted(ctx context.Context, topic, id string) bool {
	current := c.TopicID(topic)
	recreated := current != "" && current != id
	return recreated || c.Absent(ctx, topic)
}

// Brokers returns the IDs of the live brokers.
func (c *Cluster) Brokers() []int32 { return c.brokers }

// Leader returns a partition's leader, according to the metadata.
func (c *Cluster) Leader(tp TopicPartition) (int32, error) {
	l, err := c.leadership(tp)
	return l.leader, err
}

// Confirm asks every broker about some topics. The result reports whether a majority
// agrees on a partition's leader and no broker knows a newer one. A broker that is
// partitioned from the controller keeps serving stale state.
func (c *Cluster) Confirm(ctx context.Context, topics []string) func(TopicPartition) bool {
	req := &kmsg.MetadataRequest{Version: 12, Topics: []kmsg.MetadataRequestTopic{}}
	for _, topic := range slices.Compact(slices.Sorted(slices.Values(topics))) {
		if c.topics[topic] != nil {
			req.Topics = append(req.Topics, kmsg.MetadataRequestTopic{Topic: &topic})
		}
	}
	var views []map[string][]leadership
	for _, broker := range c.brokers {
		if resp, err := Request[*kmsg.MetadataResponse](ctx, c.Source, broker, req); err == nil {
			views = append(views, leaderships(resp))
		}
	}
	used, brokers := c.topics, len(c.brokers)
	return func(tp TopicPartition) bool {
		agreed := 0
		for _, view := range views {
			if int(tp.Number) >= min(len(view[tp.Topic]), len(used[tp.Topic])) {
				continue
			}
			switch theirs, ours := view[tp.Topic][tp.Number], used[tp.Topic][tp.Number]; {
			case theirs.epoch > ours.epoch:
				return false
			case theirs == ours:
				agreed++
			}
		}
		return 2*agreed > brokers
	}
}

// Topics returns the names of all visible topics, sorted.
func (c *Cluster) Topics() []string { return slices.Sorted(maps.Keys(c.topics)) }

// Partitions returns the partitions of a topic, in order.
func (c *Cluster) Partitions(topic string) ([]TopicPartition, error) {
	if len(c.topics[topic]) == 0 {
		return nil, fmt.Errorf("%w %q: not found; check the name and the Read ACL on the topic", ErrNoAccess, topic)
	}
	list := make([]TopicPartition, len(c.topics[topic]))
	for i := range list {
		list[i] = TopicPartition{topic, int32(i)}
	}
	return list, nil
}

func (c *Cluster) leadership(tp TopicPartition) (leadership, error) {
	list := c.topics[tp.Topic]
	switch {
	case len(list) == 0:
		_, err := c.Partitions(tp.Topic)
		return leadership{}, err
	case tp.Number < 0 || int(tp.Number) >= len(list):
		return leadership{}, fmt.Errorf("topic %q has no partition %d: choose one from 0 to %d", tp.Topic, tp.Number, len(list)-1)
	case list[tp.Number].leader < 0:
		return leadership{}, fmt.Errorf("%s has no leader: bring a replica back online", tp)
	}
	return list[tp.Number], nil
}

// Request is like Client.Request, but has a timeout and waits for the throttle time of the response. Waiting
// here keeps that time out of the next request's timeout.
func Request[R kmsg.Response](ctx context.Context, s Source, broker int32, req kmsg.Request) (R, error) {
	if err := s.silent[broker]; err != nil {
		return *new(R), err
	}
	limited, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	resp, err := s.Client.Request(collector.WithPatience(limited, responseTimeout), broker, req)
	if s.silent != nil && ctx.Err() == nil && timedOut(err) {
		s.silent[broker] = err
	}
	if throttled, ok := resp.(kmsg.ThrottleResponse); ok && err == nil {
		if ms, _ := throttled.Throttle(); ms > 0 {
			pause := time.Duration(ms) * time.Millisecond
			s.Report("waiting %v for the client quota of broker %d", pause, broker)
			err = s.Wait(ctx, pause)
		}
	}
	typed, _ := resp.(R)
	return typed, explainMissing(kmsg.Key(req.Key()), err)
}

func timedOut(err error) bool {
	timeout, ofNetwork := errors.AsType[net.Error](err)
	return errors.Is(err, context.DeadlineExceeded) || ofNetwork && timeout.Timeout()
}
