package records

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"maps"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/collector/internal/broker"
	"github.com/lso-exporter/lso-exporter/collector/internal/kafka"
	"github.com/lso-exporter/lso-exporter/collector/internal/metadata"
	"github.com/lso-exporter/lso-exporter/collector/internal/topology"
	"github.com/lso-exporter/lso-exporter/internal/recordbatch"
	"github.com/lso-exporter/lso-exporter/lag"
)

const (
	// maxTailPasses limits the Fetch requests per leader and sweep.
	maxTailPasses  = 8
	tailFetchBytes = 1 << 20 // per partition
)

var stateTopic = lag.TopicResource(kafka.TransactionStateTopic)

// A Tail reads the records that are appended to __transaction_state.
type Tail struct {
	application func(id string) string
	next        map[int32]int64 // the first unread offset of each partition
	seen        bool            // Metadata has listed the topic, or denied it
	// absentAt is when the topic was last missing before it was first seen. It is then
	// read from the start. Older records show that it was only hidden, and are skipped.
	absentAt time.Time
}

// NewTail returns a tail that starts at the current end of the log.
func NewTail(application func(id string) string) *Tail {
	return &Tail{application: application, next: make(map[int32]int64)}
}

// Read returns the records appended since the last call. It catches up after an outage. After a denial it
// starts again at the end, because an ACL can be missing for days, and old records would count as new events.
//
// absent means that Kafka says that the topic does not exist. A new cluster creates it for its first
// producer, and some hosted services never show it.
func (t *Tail) Read(ctx context.Context, c broker.Caller, leaders topology.Coordinators) (records []lag.TransactionRecord, absent bool) {
	if len(leaders) == 0 {
		return nil, t.explainUnlisted(ctx, c)
	}
	if !t.seen && !t.absentAt.IsZero() {
		for n := range leaders {
			t.next[int32(n)] = 0
		}
	}
	t.seen = true
	t.findEnds(ctx, c.As(lag.APITransactionLogEnds), leaders)
	behind := slices.Sorted(maps.Keys(t.next))
	codes := make(map[int32]int16) // the last error code of each partition with a response
	for pass := 0; pass < maxTailPasses && len(behind) > 0; pass++ {
		requests := t.requests(leaders, behind)
		behind = nil
		broker.SendAll(ctx, c.As(lag.APITransactionLog), requests, func(resp *kmsg.FetchResponse, from broker.Origin) {
			if resp.ErrorCode != 0 {
				c.ReportCode(lag.BrokerResource(from.Broker), lag.APITransactionLog, resp.ErrorCode)
				return
			}
			for _, topic := range resp.Topics {
				for _, result := range topic.Partitions {
					codes[result.Partition] = result.ErrorCode
					records = append(records, t.apply(c, &result)...)
					if next, ok := t.next[result.Partition]; ok && result.ErrorCode == 0 && next < result.HighWatermark {
						behind = append(behind, result.Partition)
					}
				}
			}
		})
	}
	t.forgetDenied(codes)
	return records, false
}

// explainUnlisted finds out why Metadata has omitted the topic. A missing ACL counts as an error.
func (t *Tail) explainUnlisted(ctx context.Context, c broker.Caller) (absent bool) {
	allowed, known := metadata.MayDescribeTopic(ctx, c, c.Any(), kafka.TransactionStateTopic).Get()
	switch {
	case known && !allowed:
		c.ReportCode(stateTopic, lag.APIMetadata, kerr.TopicAuthorizationFailed.Code)
		t.seen = true
		clear(t.next)
	case !t.seen:
		t.absentAt = c.Now()
	}
	return allowed
}

// forgetDenied drops the positions that a denial has made obsolete. The ACL covers the whole topic, so
// that includes the partitions whose leader did not respond.
func (t *Tail) forgetDenied(codes map[int32]int16) {
	if !slices.ContainsFunc(slices.Collect(maps.Values(codes)), kafka.Denied) {
		return
	}
	maps.DeleteFunc(t.next, func(partition int32, _ int64) bool {
		code, responded := codes[partition]
		return !responded || code != 0
	})
}

// findEnds gives each partition without a position its HWM.
func (t *Tail) findEnds(ctx context.Context, c broker.Caller, leaders topology.Coordinators) {
	queries := make(map[int32]kafka.OffsetQuery)
	for n, term := range leaders {
		if _, known := t.next[int32(n)]; !known && term.Leader >= 0 {
			id := int32(term.Leader)
			queries[id] = queries[id].With(kafka.TransactionStateTopic, int32(n), term.Epoch, kafka.TimestampLatest)
		}
	}
	requests := make(broker.Requests)
	for id, query := range queries {
		requests.Add(id, query.Request(kafka.ReplicaConsumer, 0))
	}
	broker.SendAll(ctx, c, requests, func(resp *kmsg.ListOffsetsResponse, _ broker.Origin) {
		for _, result := range kafka.Offsets(resp) {
			if result.ErrorCode != 0 {
				c.ReportCode(stateTopic, lag.APITransactionLogEnds, result.ErrorCode)
			} else {
				t.next[result.Partition] = result.Offset
			}
		}
	})
}

func (t *Tail) requests(leaders topology.Coordinators, partitions []int32) broker.Requests {
	requests := make(broker.Requests)
	for n, term := range leaders {
		id, key := int32(term.Leader), topology.Key{Topic: kafka.TransactionStateTopic, Partition: int32(n)}
		if id < 0 || !slices.Contains(partitions, key.Partition) {
			continue
		}
		if requests[id] == nil {
			requests.Add(id, newFetch(0))
		}
		addPartition(requests[id][0].(*kmsg.FetchRequest), key, term.Epoch, t.next[key.Partition], tailFetchBytes)
	}
	return requests
}

// apply decodes one partition and advances its position. After a truncation or a
// corrupt batch, the partition starts again at its end.
func (t *Tail) apply(c broker.Caller, result *kmsg.FetchResponseTopicPartition) (records []lag.TransactionRecord) {
	from, requested := t.next[result.Partition]
	if !requested {
		return nil
	}
	if result.ErrorCode != 0 {
		if result.ErrorCode == kerr.OffsetOutOfRange.Code {
			delete(t.next, result.Partition)
		}
		c.ReportCode(stateTopic, lag.APITransactionLog, result.ErrorCode)
		return nil
	}
	report := func(err error) {
		c.Report(lag.Miss{Kind: lag.MissOther, Resource: stateTopic, API: lag.APITransactionLog, Detail: fmt.Sprintf("%s: %v", lag.APITransactionLog, err)})
	}
	for r, err := range t.advance(result, from) {
		if err != nil {
			report(err)
			delete(t.next, result.Partition)
			break
		}
		if record, err := parseRecord(r); err != nil {
			report(err)
		} else if record.ID != "" && r.Timestamp.After(t.absentAt.Add(-clockTolerance)) {
			record.Application = t.application(record.ID)
			records = append(records, record)
		}
	}
	return records
}

// advance yields a response's records from an offset on, and moves the partition's position past them.
// It stops after tailFetchBytes of decompressed records, so that a compressed response takes no more
// memory than a plain one. An error is the last element.
func (t *Tail) advance(result *kmsg.FetchResponseTopicPartition, from int64) iter.Seq2[*kgo.Record, error] {
	return func(yield func(*kgo.Record, error) bool) {
		left := tailFetchBytes
		for b, err := range batchesOf(result, lag.Offset(from)) {
			if err != nil {
				yield(nil, err)
				return
			}
			for r, err := range b.Decoded(recordbatch.SmallBuffer) {
				if err != nil {
					yield(nil, err)
					return
				}
				offset := b.FirstOffset + int64(r.OffsetDelta)
				if offset < from || b.Control() {
					continue
				}
				t.next[result.Partition] = offset + 1
				left -= int(r.Length)
				if !yield(&kgo.Record{Key: r.Key, Value: r.Value, Timestamp: time.UnixMilli(b.TimestampMs(&r))}, nil) || left <= 0 {
					return
				}
			}
			t.next[result.Partition] = int64(b.end())
		}
	}
}

// clockTolerance allows for the duration of a sweep and for a broker's clock.
const clockTolerance = time.Minute

// parseRecord decodes a record. The ID is empty for a record of another type.
func parseRecord(r *kgo.Record) (record lag.TransactionRecord, err error) {
	var key kmsg.TxnMetadataKey
	if key.ReadFrom(r.Key) != nil || key.Version != 0 {
		return record, nil
	}
	record = lag.TransactionRecord{ID: key.TransactionalID, Appended: r.Timestamp}
	if r.Value == nil {
		return record, nil
	}
	var value kmsg.TxnMetadataValue
	if value.ReadFrom(r.Value) != nil || value.Version > 1 { // kmsg accepts future versions
		return record, errors.New("unknown record format")
	}
	record.State, record.Timeout = logStates[value.State], time.Duration(value.TimeoutMillis)*time.Millisecond
	record.Start, record.LastUpdate = kafka.Time(value.StartTimestamp), kafka.Time(value.LastUpdateTimestamp)
	for _, topic := range value.Topics {
		record.Partitions += len(topic.Partitions)
	}
	if record.State == lag.PrepareAbort {
		names := make(lag.TopicNames, len(value.Topics))
		for i, topic := range value.Topics {
			names[i] = topic.Topic
		}
		record.AbortedOn = &names
	}
	return record, nil
}

var logStates = map[kmsg.TransactionState]lag.TransactionState{
	kmsg.TransactionStateEmpty: lag.Empty, kmsg.TransactionStateOngoing: lag.Ongoing,
	kmsg.TransactionStatePrepareCommit: lag.PrepareCommit, kmsg.TransactionStatePrepareAbort: lag.PrepareAbort,
	kmsg.TransactionStateCompleteCommit: lag.CompleteCommit, kmsg.TransactionStateCompleteAbort: lag.CompleteAbort,
	kmsg.TransactionStateDead: "Dead", kmsg.TransactionStatePrepareEpochFence: "PrepareEpochFence",
}
