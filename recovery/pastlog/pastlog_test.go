package pastlog_test

import (
	"context"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/collector"
	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/recovery/logread"
	"github.com/lso-exporter/lso-exporter/recovery/pastlog"
	"github.com/lso-exporter/lso-exporter/test/harness"
)

// A start is a reader beside a cluster with a timeout that is 50 minutes old, and one that has just happened.
// Between them lies a transaction every ten seconds.
type start struct {
	*harness.Site
	reader   pastlog.Reader
	options  pastlog.Options
	warnings []string
	timedOut []string
	last     lag.PastLog
}

func newStart(t *testing.T, wrap func(logread.Client) logread.Client) *start {
	s := &start{Site: harness.NewOrders(t)}
	timeOut := func(id string) {
		s.Begin(harness.Connect(t, s.Cluster, kgo.TransactionalID(id), kgo.TransactionTimeout(time.Second), kgo.RecordPartitioner(kgo.ManualPartitioner())), "orders", 0, 1)
		time.Sleep(15 * time.Second)
	}
	timeOut("old")
	writer := s.Writer("healthy")
	for range 300 {
		s.Begin(writer, "orders", 0, 1)
		s.End(writer, kgo.TryCommit)
		time.Sleep(10 * time.Second)
	}
	timeOut("new")
	s.options = pastlog.Options{
		Connect: func() (logread.Client, func(), error) {
			client, err := collector.NewKafka(kgo.SeedBrokers(s.Cluster.Bootstrap()...))
			return wrap(client), client.Close, err
		},
		Application: func(id string) string { return id },
		Warn:        func(message string) { s.warnings = append(s.warnings, message) },
	}
	s.reader.Start(t.Context(), s.options)
	t.Cleanup(s.reader.Stop)
	return s
}

func unchanged(c logread.Client) logread.Client { return c }

func view() *lag.View {
	return &lag.View{
		Ended: time.Now(), Cluster: lag.Known(lag.Cluster{ID: "a"}),
		Coverage: lag.Coverage{TransactionLog: true}, LogCoverage: lag.LogCoverage{Unread: []bool{false}},
	}
}

// sweep attaches a view every ten seconds.
func (s *start) sweep(lasting time.Duration) {
	for range lasting / (10 * time.Second) {
		v := view()
		s.reader.Attach(v)
		for _, e := range v.PastLog.TimedOut {
			s.timedOut = append(s.timedOut, e.ID)
		}
		s.last = v.PastLog
		time.Sleep(10 * time.Second)
	}
}

// mustHave requires a finished search. Its shortfall has some texts, and is logged once.
func (s *start) mustHave(timedOut []string, shortfall ...string) {
	s.T.Helper()
	lacks := func(text string) bool { return !strings.Contains(s.last.Shortfall, text) }
	wrongShortfall := slices.ContainsFunc(shortfall, lacks) || len(s.warnings) != min(len(shortfall), 1)
	if s.last.State != lag.PastLogExamined || !slices.Equal(s.timedOut, timedOut) || wrongShortfall {
		s.T.Errorf("the timeouts are %q, the warnings %q, and the last view has %+v", s.timedOut, s.warnings, s.last)
	}
}

func TestAReloadContinuesTheRead(t *testing.T) {
	harness.InDirectory(t, func(t *testing.T) {
		s := newStart(t, unchanged)
		first := view()
		if s.reader.Attach(first); first.PastLog.State != lag.PastLogReading {
			t.Errorf("the first view has %+v", first.PastLog)
		}
		s.reader.Stop()
		s.reader.Start(t.Context(), s.options)
		s.sweep(time.Minute)
		s.reader.Stop()
		s.reader.Start(t.Context(), s.options)
		s.sweep(time.Minute)
		s.mustHave([]string{"old", "new"})
	})
}

func TestAReloadThatTurnsOutcomesOnReadsAgain(t *testing.T) {
	harness.InDirectory(t, func(t *testing.T) {
		s := newStart(t, unchanged)
		onlyTimeouts := s.options
		onlyTimeouts.OnlyTimeouts = true
		for _, options := range []pastlog.Options{onlyTimeouts, s.options} {
			s.reader.Stop()
			s.reader.Start(t.Context(), options)
			s.sweep(time.Minute)
		}
		s.mustHave([]string{"old", "new", "old", "new"})
	})
}

func TestTheBudgetGoesToTheNewestRecords(t *testing.T) {
	harness.InDirectory(t, func(t *testing.T) {
		s := newStart(t, unchanged)
		s.reader.LimitTo(20<<10, view())
		s.sweep(time.Minute)
		s.mustHave([]string{"new"}, "has read the transaction log for only the last 4 m", "the limit is 256 MiB")
		if s.sweep(time.Hour); s.last.Shortfall != "" {
			t.Errorf("after an hour: %s", s.last.Shortfall)
		}
	})
}

// changed is a client whose Fetch responses are changed.
type changed struct {
	logread.Client
	change func(*kmsg.FetchResponse)
}

func (c changed) Request(ctx context.Context, broker int32, req kmsg.Request) (kmsg.Response, error) {
	resp, err := c.Client.Request(ctx, broker, req)
	if fetch, ok := resp.(*kmsg.FetchResponse); ok && err == nil {
		c.change(fetch)
	}
	return resp, err
}

func TestAQuotaEndsTheRead(t *testing.T) {
	for name, change := range map[string]func(*kmsg.FetchResponse){
		"slowed":    func(r *kmsg.FetchResponse) { r.ThrottleMillis = 500 },
		"exhausted": func(r *kmsg.FetchResponse) { r.ThrottleMillis, r.Topics = 500, nil },
	} {
		t.Run(name, func(t *testing.T) {
			harness.InDirectory(t, func(t *testing.T) {
				s := newStart(t, func(client logread.Client) logread.Client { return changed{client, change} })
				s.sweep(6 * time.Minute)
				s.mustHave(nil, "a broker throttles Fetch")
			})
		})
	}
}

func TestAPartitionThatKeepsFailingIsGivenUp(t *testing.T) {
	harness.InDirectory(t, func(t *testing.T) {
		s := newStart(t, unchanged)
		s.Must(s.Cluster.Stop(1))
		if s.sweep(14 * time.Minute); s.last.State != lag.PastLogReading {
			t.Errorf("while it is retried: %+v", s.last)
		}
		s.sweep(4 * time.Minute)
		s.mustHave(nil, "for only the last 0 s", "__transaction_state-0 has no leader")
	})
}

func TestTheViewsKeepTheIDsThatCommittedOffsets(t *testing.T) {
	harness.InDirectory(t, func(t *testing.T) {
		s := newStart(t, unchanged)
		for id, ending := range map[string]kgo.TransactionEndTry{"committed": kgo.TryCommit, "aborted": kgo.TryAbort} {
			writer := s.Writer(id)
			s.Begin(writer, "orders", 0, 1)
			producer, epoch, err := writer.ProducerID(t.Context())
			if err != nil {
				t.Fatal(err)
			}
			add := kmsg.AddOffsetsToTxnRequest{TransactionalID: id, ProducerID: producer, ProducerEpoch: epoch, Group: "billing"}
			if resp, err := add.RequestWith(t.Context(), writer); err != nil || resp.ErrorCode != 0 {
				t.Fatal(resp, err)
			}
			s.End(writer, ending)
		}
		s.sweep(5 * time.Minute)
		if ids := s.last.CommittedOffsets; len(ids) != 1 || !ids["committed"] || s.last.LastCommits["committed"].IsZero() || !s.last.LastCommits["aborted"].IsZero() {
			t.Errorf("the last view has %v", ids)
		}
	})
}
