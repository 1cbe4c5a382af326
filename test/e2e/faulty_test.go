package e2e

import (
	"context"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/collector"
	"github.com/lso-exporter/lso-exporter/metrics"
	"github.com/lso-exporter/lso-exporter/test/kafka"
	"github.com/lso-exporter/lso-exporter/test/oracle"
)

// faultyClient is a collector.Client that makes an exporter read wrong values.
type faultyClient struct {
	collector.Client
	request func(ctx context.Context, broker int32, req kmsg.Request) (kmsg.Response, error)
}

func (c *faultyClient) Request(ctx context.Context, broker int32, req kmsg.Request) (kmsg.Response, error) {
	return c.request(ctx, broker, req)
}

// isLatest reports whether a request asks for the latest offsets at the given
// isolation level.
func isLatest(req kmsg.Request, isolation int8) bool {
	r, is := req.(*kmsg.ListOffsetsRequest)
	return is && r.ReplicaID == -1 && r.IsolationLevel == isolation && r.Topics[0].Partitions[0].Timestamp == -1
}

// The oracle detects an exporter that reads wrong values. Each fault exists or
// existed in another exporter.
func TestOracleFindsFaultyExporters(t *testing.T) {
	kafka.Long(t)
	tests := []struct {
		name  string
		rules []string // the oracle must report some of these
		twist func(client collector.Client) collector.Client
	}{
		{"right", nil, func(c collector.Client) collector.Client { return c }},
		{"the last stable offset is read before the high watermark", []string{"wrong last stable offset", "time below though no transaction was open"},
			func(c collector.Client) collector.Client {
				early := map[int32]kmsg.Response{}
				return &faultyClient{c, func(ctx context.Context, broker int32, req kmsg.Request) (kmsg.Response, error) {
					if isLatest(req, 0) {
						stable := *req.(*kmsg.ListOffsetsRequest)
						stable.IsolationLevel = 1
						resp, err := c.Request(ctx, broker, &stable)
						if err != nil {
							return nil, err
						}
						early[broker] = resp
					}
					if isLatest(req, 1) && early[broker] != nil {
						return early[broker], nil
					}
					return c.Request(ctx, broker, req)
				}}
			}},
		{"isolation is ignored", []string{"wrong last stable offset", "time below is missing though a transaction was open all the time"},
			func(c collector.Client) collector.Client {
				return &faultyClient{c, func(ctx context.Context, broker int32, req kmsg.Request) (kmsg.Response, error) {
					if isLatest(req, 1) {
						requested := *req.(*kmsg.ListOffsetsRequest)
						requested.IsolationLevel = 0
						req = &requested
					}
					return c.Request(ctx, broker, req)
				}}
			}},
		{"high watermarks are those of the sweep before", []string{"wrong high watermark"},
			func(c collector.Client) collector.Client {
				last := map[int32]kmsg.Response{}
				return &faultyClient{c, func(ctx context.Context, broker int32, req kmsg.Request) (kmsg.Response, error) {
					resp, err := c.Request(ctx, broker, req)
					if isLatest(req, 0) && err == nil {
						resp, last[broker] = last[broker], resp
						if resp == nil {
							resp = last[broker]
						}
					}
					return resp, err
				}}
			}},
		{"commits are those of the sweep before", []string{"wrong committed offset"},
			func(c collector.Client) collector.Client {
				last := map[int32]kmsg.Response{}
				return &faultyClient{c, func(ctx context.Context, broker int32, req kmsg.Request) (kmsg.Response, error) {
					resp, err := c.Request(ctx, broker, req)
					if _, is := req.(*kmsg.OffsetFetchRequest); is && err == nil {
						resp, last[broker] = last[broker], resp
						if resp == nil {
							resp = last[broker]
						}
					}
					return resp, err
				}}
			}},
		{"a broker is forgotten", []string{"a partition that can be read lacks a sample"},
			func(c collector.Client) collector.Client {
				return &faultyClient{c, func(ctx context.Context, broker int32, req kmsg.Request) (kmsg.Response, error) {
					if _, is := req.(*kmsg.ListOffsetsRequest); is && broker == 2 {
						return nil, context.DeadlineExceeded
					}
					return c.Request(ctx, broker, req)
				}}
			}},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				l := newLoad(t, 3)
				client := newInProcess(l.sim)
				client.before = l.between
				e := newExporter(t, t.Name(), tt.twist(client), l.sim.Now,
					collector.Options{Period: time.Minute, Deadline: time.Minute, BrokerTimeout: time.Minute, Serial: true}, metrics.Options{})
				for range 150 {
					e.sweep()
					l.between()
					l.wait(time.Duration(l.rnd.IntN(2000)) * time.Millisecond)
				}
				truth, err := oracle.Learn(l.witness.Acts())
				if err != nil {
					t.Fatal(err)
				}
				judge := oracle.NewJudge(truth)
				found := map[string]int{}
				for _, sc := range e.scrapes {
					for _, v := range judge.Judge(sc) {
						found[v.Rule]++
					}
				}
				if len(tt.rules) == 0 && len(found) > 0 {
					t.Errorf("found %v", found)
				}
				for _, rule := range tt.rules {
					if found[rule] > 0 {
						return
					}
				}
				if len(tt.rules) > 0 {
					t.Errorf("found %v, want %s", found, strings.Join(tt.rules, " or "))
				}
			})
		})
	}
}

// Reporting the HWM as the LEO is correct in most sweeps, because replication
// is faster than a sweep. A paused follower exposes it.
func TestOracleFindsHighWatermarkAsLogEnd(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, 2, nil)
		w.createTopic("t", []int32{1, 2})
		w.mustProduce(1, "t", 0, 5)
		if err := w.Pause(context.Background(), 2); err != nil {
			t.Fatal(err)
		}
		w.wait(time.Millisecond)
		if code := w.produce(1, "t", 0, 7, 1, nil); code != 0 {
			t.Fatalf("produce: error %d", code)
		}
		w.wait(time.Millisecond)
		client := newInProcess(w.sim)
		asConsumer := &faultyClient{client, func(ctx context.Context, broker int32, req kmsg.Request) (kmsg.Response, error) {
			if r, is := req.(*kmsg.ListOffsetsRequest); is && r.ReplicaID == -2 {
				requested := *r
				requested.ReplicaID, requested.IsolationLevel = -1, 0
				req = &requested
			}
			return client.Request(ctx, broker, req)
		}}
		truth, err := oracle.Learn(w.witness.Acts())
		if err != nil {
			t.Fatal(err)
		}
		for _, tt := range []struct {
			client collector.Client
			want   bool
		}{{client, false}, {asConsumer, true}} {
			e := newExporter(t, t.Name(), tt.client, w.sim.Now, collector.Options{Serial: true}, metrics.Options{})
			e.sweep()
			found := false
			for _, v := range oracle.NewJudge(truth).Judge(e.scrapes[0]) {
				found = found || v.Rule == "wrong log end offset"
			}
			if found != tt.want {
				t.Errorf("found out: %v, want %v", found, tt.want)
			}
		}
	})
}
