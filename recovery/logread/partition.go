package logread

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// Protocol constants of ListOffsets and Fetch.
const (
	latest, earliest               = -1, -2
	readUncommitted, readCommitted = 0, 1
)

// fetchBytes is small for a sidecar's sake: parsed, small batches take three times their size.
const fetchBytes = 512 << 10

// probeBytes is for a Fetch that only asks which aborted transactions span an offset. The leader returns the first
// batch whatever its size.
const probeBytes = 4 << 10

// Retries of a failed read. The pauses add up to more than a broker's default
// session timeout, after which its partitions have new leaders.
const (
	maxAttempts = 8
	retryPause  = 500 * time.Millisecond // grows with each attempt
)

// Partition is a partition with its offsets at the time it was located. LogStart
// advances if retention overtakes a scan.
type Partition struct {
	TopicPartition
	Leader int32

	LogStart, LastStable, HighWatermark int64

	cluster *Cluster
}

// Partition locates a partition's leader and reads its offsets.
func (c *Cluster) Partition(ctx context.Context, tp TopicPartition) (*Partition, error) {
	l, err := c.leadership(tp)
	if err != nil {
		return nil, err
	}
	p := &Partition{TopicPartition: tp, Leader: l.leader, cluster: c}
	if p.LogStart, err = p.listOffset(ctx, earliest, readUncommitted); err != nil {
		return nil, err
	}
	if p.LastStable, err = p.listOffset(ctx, latest, readCommitted); err != nil {
		return nil, err
	}
	p.HighWatermark, err = p.listOffset(ctx, latest, readUncommitted)
	return p, err
}

// StablePart returns a partition up to an offset that its LSO has reached, without a request. A scan
// finds the log start offset when it needs to.
func (c *Cluster) StablePart(tp TopicPartition, end int64) (*Partition, error) {
	l, err := c.leadership(tp)
	return &Partition{TopicPartition: tp, Leader: l.leader, LastStable: end, HighWatermark: end, cluster: c}, err
}

// Update reads the high watermark again.
func (p *Partition) Update(ctx context.Context) error {
	offset, err := p.listOffset(ctx, latest, readUncommitted)
	if err == nil {
		p.HighWatermark = offset
	}
	return err
}

// OffsetAt returns the first offset with a timestamp of at least ms, or the high
// watermark. If the leader cannot search the log, it returns the log start offset.
func (p *Partition) OffsetAt(ctx context.Context, ms int64) (int64, error) {
	offset, err := p.listOffset(ctx, max(ms, 0), readUncommitted)
	if err != nil || offset >= 0 {
		return offset, err
	}
	// The leader searches only the first segment with such a timestamp. After DeleteRecords, that one
	// can lie below the log start offset until retention removes it. Not even the time 0 is found then.
	if p.LogStart > 0 {
		if oldest, err := p.listOffset(ctx, 0, readUncommitted); err != nil || oldest < 0 {
			return p.LogStart, err
		}
	}
	return p.HighWatermark, nil
}

func (p *Partition) listOffset(ctx context.Context, timestamp int64, isolation int8) (offset int64, err error) {
	err = p.atLeader(ctx, func(l leadership) error {
		req := kmsg.NewPtrListOffsetsRequest()
		req.Version, req.IsolationLevel = 6, isolation
		req.Topics = []kmsg.ListOffsetsRequestTopic{{Topic: p.Topic, Partitions: []kmsg.ListOffsetsRequestTopicPartition{
			{Partition: p.Number, CurrentLeaderEpoch: l.epoch, Timestamp: timestamp},
		}}}
		resp, err := Request[*kmsg.ListOffsetsResponse](ctx, p.cluster.Source, l.leader, req)
		if err != nil {
			return err
		}
		if len(resp.Topics) != 1 || len(resp.Topics[0].Partitions) != 1 {
			return errMalformed
		}
		offset = resp.Topics[0].Partitions[0].Offset
		return kerr.ErrorForCode(resp.Topics[0].Partitions[0].ErrorCode)
	})
	return offset, err
}

// fetch returns record data that starts at or before an offset.
func (p *Partition) fetch(ctx context.Context, offset int64) ([]byte, error) {
	result, err := p.fetchAs(ctx, offset, readUncommitted, fetchBytes)
	return result.RecordBatches, err
}

// abortedAt returns the aborted transactions that span an offset below the LSO, and perhaps some later ones.
func (p *Partition) abortedAt(ctx context.Context, offset int64) ([]kmsg.FetchResponseTopicPartitionAbortedTransaction, error) {
	result, err := p.fetchAs(ctx, offset, readCommitted, probeBytes)
	return result.AbortedTransactions, err
}

func (p *Partition) fetchAs(ctx context.Context, offset int64, isolation int8, maxBytes int32) (result kmsg.FetchResponseTopicPartition, err error) {
	err = p.atLeader(ctx, func(l leadership) error {
		wanted := kmsg.NewFetchRequestTopicPartition()
		wanted.Partition, wanted.CurrentLeaderEpoch = p.Number, l.epoch
		wanted.FetchOffset, wanted.PartitionMaxBytes = offset, maxBytes
		req := kmsg.NewPtrFetchRequest()
		req.Version, req.MaxBytes, req.IsolationLevel = 12, maxBytes, isolation
		req.MinBytes, req.MaxWaitMillis = 1, 2000 // time for a read from tiered storage
		req.Topics = []kmsg.FetchRequestTopic{{Topic: p.Topic, Partitions: []kmsg.FetchRequestTopicPartition{wanted}}}
		for {
			resp, err := Request[*kmsg.FetchResponse](ctx, p.cluster.Source, l.leader, req)
			switch {
			case err != nil:
				return err
			case resp.ErrorCode != 0:
				return kerr.ErrorForCode(resp.ErrorCode)
			case len(resp.Topics) == 0 && resp.ThrottleMillis > 0:
				continue // a throttled response has no topics
			case len(resp.Topics) != 1 || len(resp.Topics[0].Partitions) != 1:
				return errMalformed
			}
			result = resp.Topics[0].Partitions[0]
			if result.ErrorCode == 0 && len(result.RecordBatches) == 0 {
				// A slow remote read, or a new leader whose high watermark lags.
				return fmt.Errorf("the leader returned no batch at offset %d", offset)
			}
			return kerr.ErrorForCode(result.ErrorCode)
		}
	})
	return result, err
}

// atLeader runs a read, and repeats it with fresh metadata after a transient error.
func (p *Partition) atLeader(ctx context.Context, read func(leadership) error) error {
	return readError(p.TopicPartition, p.cluster.Retry(ctx, func() error {
		l, err := p.cluster.leadership(p.TopicPartition)
		if err != nil {
			return err
		}
		p.Leader = l.leader
		delete(p.cluster.silent, l.leader)
		return read(l)
	}))
}

// Retry runs a request, and repeats it with fresh metadata after a transient error.
func (c *Cluster) Retry(ctx context.Context, send func() error) error {
	for attempt := 1; ; attempt++ {
		err := send()
		if err == nil || attempt == maxAttempts || !transient(err) {
			return err
		}
		c.Report("retrying: %v", err)
		if c.Wait(ctx, time.Duration(attempt)*retryPause) != nil {
			return ctx.Err()
		}
		_ = c.refresh(ctx) // after a failure, the next attempt uses the old leader
	}
}

// transient reports whether another attempt may succeed. Tiered storage reports a
// full reader pool as UNKNOWN_SERVER_ERROR.
func transient(err error) bool {
	if code, ok := errors.AsType[*kerr.Error](err); ok {
		return code.Retriable || code == kerr.UnknownServerError || code == kerr.FencedLeaderEpoch || code == kerr.ConcurrentTransactions
	}
	return !errors.Is(err, ErrNoAccess) && !errors.Is(err, errMalformed)
}

// readError adds the partition to an error, and names the ACL if one is missing.
func readError(tp TopicPartition, err error) error {
	switch {
	case err == nil:
		return nil
	case errors.Is(err, kerr.TopicAuthorizationFailed):
		return DeniedError{tp.Topic}
	}
	return fmt.Errorf("read %s: %w", tp, err)
}
