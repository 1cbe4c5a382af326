package collector_test

import (
	"context"
	"encoding/binary"
	"hash/crc32"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/collector"
	"github.com/lso-exporter/lso-exporter/lag"
)

const recordsPerBatch = 100

// longLog is a cluster whose transaction log has the same batch again and again, in every partition.
type longLog struct {
	inProcess
	batch   []byte
	batches int64 // in each partition

	// quota limits the bytes that a broker returns in 11 s, unless it is 0. As in Kafka, a response that would
	// exceed it is empty and does not count.
	quota               int
	served              map[int32][]servedBytes
	total               int
	fetches, throttling int
}

type servedBytes struct {
	at    time.Time
	bytes int
}

func newLongLog(t *testing.T) (*longLog, *collector.Sweeper) {
	const lengthAt, lengthEnd, checksumAt, checksumEnd = 8, 12, 17, 21
	c := simulated(t, false)
	initialize(t, c, "x", 1)
	var records []byte
	key, value := (&kmsg.TxnMetadataKey{TransactionalID: "billing"}).AppendTo(nil), (&kmsg.TxnMetadataValue{State: kmsg.TransactionStateCompleteCommit}).AppendTo(nil)
	for n := range int32(recordsPerBatch) {
		body := (&kmsg.Record{OffsetDelta: n, Key: key, Value: value}).AppendTo(nil)[1:]
		records = append(binary.AppendVarint(records, int64(len(body))), body...)
	}
	batch := (&kmsg.RecordBatch{Magic: 2, NumRecords: recordsPerBatch, LastOffsetDelta: recordsPerBatch - 1, Records: records}).AppendTo(nil)
	binary.BigEndian.PutUint32(batch[lengthAt:], uint32(len(batch)-lengthEnd))
	binary.BigEndian.PutUint32(batch[checksumAt:], crc32.Checksum(batch[checksumEnd:], crc32.MakeTable(crc32.Castagnoli)))
	l := &longLog{inProcess: inProcess{c}, batch: batch, served: make(map[int32][]servedBytes)}
	s := collector.NewSweeper(l, collector.Options{TransactionLog: true, Serial: true, Now: c.Now})
	s.Sweep(t.Context())
	return l, s
}

// Request implements collector.Client.
func (l *longLog) Request(ctx context.Context, broker int32, req kmsg.Request) (kmsg.Response, error) {
	fetch, ok := req.(*kmsg.FetchRequest)
	if !ok {
		return l.inProcess.Request(ctx, broker, req)
	}
	l.fetches++
	resp, size := &kmsg.FetchResponse{Version: 12, Topics: make([]kmsg.FetchResponseTopic, 1)}, 0
	for _, p := range fetch.Topics[0].Partitions {
		result := kmsg.FetchResponseTopicPartition{Partition: p.Partition, HighWatermark: l.batches * recordsPerBatch}
		fits := func() bool {
			return len(result.RecordBatches)+len(l.batch) <= int(p.PartitionMaxBytes) && size+len(l.batch) <= int(fetch.MaxBytes)
		}
		for n := p.FetchOffset / recordsPerBatch; n < l.batches && fits(); n++ {
			result.RecordBatches = append(binary.BigEndian.AppendUint64(result.RecordBatches, uint64(n*recordsPerBatch)), l.batch[8:]...)
			size += len(l.batch)
		}
		resp.Topics[0].Partitions = append(resp.Topics[0].Partitions, result)
	}
	now, recent := l.cluster.Now(), size
	for _, s := range l.served[broker] {
		if now.Sub(s.at) < 11*time.Second {
			recent += s.bytes
		}
	}
	if l.quota > 0 && recent > l.quota {
		l.throttling++
		return &kmsg.FetchResponse{Version: 12, ThrottleMillis: 2000}, nil
	}
	l.served[broker], l.total = append(l.served[broker], servedBytes{now, size}), l.total+size
	return resp, nil
}

// catchUp sweeps until a sweep lacks nothing, and requires every record once. Each earlier sweep must have
// one error. It returns the number of sweeps, and the most records in one.
func (l *longLog) catchUp(t *testing.T, s *collector.Sweeper, want lag.MissKind) (sweeps, most int) {
	t.Helper()
	for records := 0; sweeps < 200; sweeps++ {
		l.cluster.Advance(10 * time.Second)
		sample := s.Sweep(t.Context())
		records, most = records+len(sample.TransactionRecords), max(most, len(sample.TransactionRecords))
		if len(sample.Missed) == 0 {
			// The position in one partition is behind the record of the real ID.
			if all := len(sample.LogCoverage.Unread)*int(l.batches)*recordsPerBatch - 1; records != all || slices.Contains(sample.LogCoverage.Unread, true) {
				t.Fatalf("a complete sweep after %d of %d records, with %v unread", records, all, sample.LogCoverage.Unread)
			}
			return sweeps + 1, most
		}
		if m := sample.Missed[0]; len(sample.Missed) > 1 || m.Kind != want || !m.LogBehind() || !slices.Contains(sample.LogCoverage.Unread, true) {
			t.Fatalf("missed %+v with %v unread, want one error of the kind %s", sample.Missed, sample.LogCoverage.Unread, want)
		}
	}
	t.Fatal("it has not caught up")
	return 0, 0
}

func TestABacklogInTheTransactionLogIsReadInParts(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l, s := newLongLog(t)
		l.batches = 2000
		const limit, onePartitionMore = 150_000, 20_000
		if sweeps, most := l.catchUp(t, s, lag.MissDeadline); sweeps < 2 || most > limit+onePartitionMore {
			t.Errorf("%d sweeps read up to %d records each, want about %d", sweeps, most, limit)
		}
	})
}

func TestTheTransactionLogYieldsToAQuota(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l, s := newLongLog(t)
		const bytesPerSecond = 50_000
		l.batches, l.quota, l.fetches = 1000, 11*bytesPerSecond, 0
		sweeps, _ := l.catchUp(t, s, lag.MissThrottled)
		share := float64(l.total) / float64(len(l.served)*sweeps*10*bytesPerSecond)
		if share > 0.7 || 5*l.throttling > l.fetches {
			t.Errorf("it took %.2f of the quota, and %d of %d requests were throttled", share, l.throttling, l.fetches)
		}
	})
}
