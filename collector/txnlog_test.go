package collector_test

import (
	"context"
	"fmt"
	"io"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/collector"
	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/simbroker"
	"github.com/lso-exporter/lso-exporter/test/kit"
)

// initialize initializes a transactional ID the given number of times.
func initialize(t *testing.T, c *simbroker.Cluster, id string, times int) {
	t.Helper()
	find := kmsg.NewPtrFindCoordinatorRequest()
	find.CoordinatorType, find.CoordinatorKeys = 1, []string{id}
	node := kit.Send(kit.Client{T: t, Cluster: c}, 1, find, 4, func(r *kmsg.FindCoordinatorResponse) int16 { return r.Coordinators[0].ErrorCode }).Coordinators[0].NodeID
	for range times {
		req := kmsg.NewPtrInitProducerIDRequest()
		req.TransactionalID, req.TransactionTimeoutMillis = &id, 60_000
		kit.Send(kit.Client{T: t, Cluster: c}, node, req, 4, func(r *kmsg.InitProducerIDResponse) int16 { return r.ErrorCode })
	}
}

// narrow is a cluster whose Fetch responses have one batch per partition.
type narrow struct {
	inProcess
	fetches int
}

// Request implements collector.Client.
func (c *narrow) Request(ctx context.Context, broker int32, req kmsg.Request) (kmsg.Response, error) {
	if r, ok := req.(*kmsg.FetchRequest); ok {
		c.fetches++
		for i := range r.Topics[0].Partitions {
			r.Topics[0].Partitions[i].PartitionMaxBytes = 1
		}
	}
	return c.inProcess.Request(ctx, broker, req)
}

// A log created while the exporter runs is read from the start. A log that
// grows faster than one sweep can read is still read.
func TestTransactionLogIsReadWhole(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := simulated(t, false)
		client := &narrow{inProcess: inProcess{c}}
		s := collector.NewSweeper(client, collector.Options{TransactionLog: true, Serial: true, Now: c.Now})
		sweep := func() []lag.TransactionRecord {
			client.fetches = 0
			sample := s.Sweep(t.Context())
			c.Advance(10 * time.Second)
			if behind := len(sample.TransactionRecords) == 8; (len(sample.Missed) > 0) != behind {
				t.Errorf("missed %v", sample.Missed)
			}
			return sample.TransactionRecords
		}
		if records := sweep(); len(records) > 0 || client.fetches > 0 {
			t.Errorf("%d records of a log that does not exist, %d fetches", len(records), client.fetches)
		}
		initialize(t, c, "x", 20)
		var counts []int
		for range 4 {
			records := sweep()
			counts = append(counts, len(records))
			for _, r := range records {
				if r.ID != "x" || r.State != lag.Empty || r.Timeout != time.Minute || r.Appended.IsZero() {
					t.Errorf("record %+v", r)
				}
			}
		}
		if got, want := fmt.Sprint(counts), "[8 8 4 0]"; got != want {
			t.Errorf("records in each sweep: %s, want %s", got, want)
		}
	})
}

// Records from before the exporter started are not counted.
func TestTransactionLogBeginsAtItsEnd(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := simulated(t, false)
		initialize(t, c, "x", 3)
		s := collector.NewSweeper(inProcess{c}, collector.Options{TransactionLog: true, Serial: true, Now: c.Now})
		if records := s.Sweep(t.Context()).TransactionRecords; len(records) > 0 {
			t.Errorf("records %+v", records)
		}
		initialize(t, c, "x", 2)
		if records := s.Sweep(t.Context()).TransactionRecords; len(records) != 2 {
			t.Errorf("records %+v, want 2", records)
		}
	})
}

// omitting is a cluster whose Metadata responses can lack all topics.
type omitting struct {
	inProcess
	omit bool
}

// Request implements collector.Client.
func (c *omitting) Request(ctx context.Context, broker int32, req kmsg.Request) (kmsg.Response, error) {
	resp, err := c.inProcess.Request(ctx, broker, req)
	if m, ok := resp.(*kmsg.MetadataResponse); ok && c.omit {
		m.Topics = nil
	}
	return resp, err
}

func TestOldRecordsAreNotCountedAfterMetadataOmitsTheLog(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for omitted := range 2 {
			c := simulated(t, false)
			initialize(t, c, "x", 30)
			c.Advance(2 * time.Minute)
			client := &omitting{inProcess: inProcess{c}}
			s := collector.NewSweeper(client, collector.Options{TransactionLog: true, Serial: true, Now: c.Now})
			total := 0
			for sweep := range 4 {
				client.omit = sweep == omitted
				total += len(s.Sweep(t.Context()).TransactionRecords)
				initialize(t, c, "x", 1)
			}
			if total != 3 {
				t.Errorf("omitted in sweep %d: %d records, want 3", omitted, total)
			}
		}
	})
}

// unreachableLog is a cluster whose Fetch requests can fail.
type unreachableLog struct {
	inProcess
	down bool
}

// Request implements collector.Client.
func (c *unreachableLog) Request(ctx context.Context, broker int32, req kmsg.Request) (kmsg.Response, error) {
	if _, fetch := req.(*kmsg.FetchRequest); fetch && c.down {
		return nil, io.EOF
	}
	return c.inProcess.Request(ctx, broker, req)
}

func TestTransactionLogCatchesUpAfterAnOutage(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := simulated(t, false)
		initialize(t, c, "x", 1)
		client := &unreachableLog{inProcess: inProcess{c}}
		s := collector.NewSweeper(client, collector.Options{TransactionLog: true, Serial: true, Now: c.Now})
		total := 0
		for sweep := range 10 {
			client.down = sweep == 1 || sweep == 2
			total += len(s.Sweep(t.Context()).TransactionRecords)
			initialize(t, c, "x", 1)
			c.Advance(10 * time.Second)
		}
		if total != 9 {
			t.Errorf("%d records, want 9", total)
		}
	})
}
