package collector

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/collector/internal/broker"
	"github.com/lso-exporter/lso-exporter/collector/internal/kafka"
	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/lag/tracker"
	"github.com/lso-exporter/lso-exporter/simbroker"
	simkafka "github.com/lso-exporter/lso-exporter/simbroker/kafka"
)

// watch combines a sweeper of a cluster, a tracker and their own clock.
type watch struct {
	*cluster
	sweeper *Sweeper
	tracker *tracker.Tracker
	now     time.Time
}

// newWatch returns a watch of a cluster with one __transaction_state partition
// per broker and no open transactions.
func newWatch(t *testing.T, brokers int, options Options) *watch {
	w := &watch{cluster: newCluster(t, brokers)}
	w.stateTopic()
	w.now = w.simulator.Now()
	options.Serial = true
	options.Now = func() time.Time { return w.now }
	w.sweeper = NewSweeper(w.cluster, options)
	w.tracker = tracker.New(lag.Settings{Period: 10 * time.Second})
	w.sweeper.follow(w.tracker)
	return w
}

// sweep sweeps once, 10 s after the sweep before.
func (w *watch) sweep() *lag.View {
	w.take()
	w.now = w.now.Add(10 * time.Second)
	return w.tracker.Observe(w.sweeper.Sweep(w.t.Context()))
}

// lookUps returns the last sweep's requests, excluding other collectors'
// requests and the three offset steps.
func (w *watch) lookUps() string {
	var list []string
	ended := map[int32]bool{}
	for _, c := range w.take() {
		switch c.name {
		case "log end offset":
			ended[c.broker] = true
		case "DescribeProducers", "ListTransactions", "DescribeTransactions", "DescribeConfigs", "DescribeACLs":
			list = append(list, fmt.Sprintf("%d %s", c.broker, c.name))
		case "last stable offset":
			if ended[c.broker] {
				list = append(list, fmt.Sprintf("%d again", c.broker))
			}
		}
	}
	return strings.Join(list, ", ")
}

// blocker renders a partition's blocker: verdict, reason and transactional ID.
func blocker(v *lag.View, topic string, number int) string {
	for i := range v.Topics {
		if v.Topics[i].Name != topic {
			continue
		}
		b := v.Topics[i].Partitions[number].Blocker
		if b == nil {
			return "-"
		}
		return strings.TrimSpace(fmt.Sprintf("%s %s %s", b.Verdict, b.Reason, b.TransactionalID))
	}
	return "no topic " + topic
}

// pinned returns a watch where transaction x blocks orders-0 at
// offset 5. Broker 1 is the leader and broker 2 the coordinator.
func pinned(t *testing.T, options Options) (*watch, *testProducer) {
	return pinnedFor(t, time.Minute, options)
}

// pinnedFor is like pinned, with the given transaction timeout.
func pinnedFor(t *testing.T, timeout time.Duration, options Options) (*watch, *testProducer) {
	w := newWatch(t, 3, options)
	orders := w.calm("orders", 3)
	x := w.producer("x", timeout).add(orders, 0).write(orders, 0)
	w.now = w.simulator.Now().Truncate(time.Millisecond) // the transaction's start time
	return w, x
}

func TestLookupOrder(t *testing.T) {
	w, x := pinned(t, Options{})
	v := w.sweep()
	if got, want := w.lookUps(), "1 DescribeProducers, 1 ListTransactions, 2 ListTransactions, 3 ListTransactions, 2 DescribeTransactions, 1 again"; got != want {
		t.Errorf("requested %s, want %s", got, want)
	}
	b := v.Topics[1].Partitions[0].Blocker
	if got, want := blocker(v, "orders", 0), "ongoing none x"; got != want {
		t.Fatalf("%s, want %s", got, want)
	}
	if deadline, _ := b.Deadline.Get(); b.Age != 10*time.Second || b.AgeSource != lag.AgeByCoordinator || !deadline.Equal(w.now.Add(50*time.Second)) {
		t.Errorf("age %v by %s, deadline %v", b.Age, b.AgeSource, deadline)
	}
	if p, _ := b.Producer.Get(); int64(p.ID) != x.producerID || b.Coordinator != 2 {
		t.Errorf("producer %+v, coordinator %d", p, b.Coordinator)
	}
	if len(v.Missed) > 0 {
		t.Errorf("missed %v", v.Missed)
	}
}

// On the first read of a broker, every partition with LSO < HWM is looked up at
// once. Later, only stalled partitions are.
func TestLookupTrigger(t *testing.T) {
	for _, c := range []struct {
		reason string
		after  time.Duration
		lsos   []int64 // of orders-0 in each sweep; the high watermark is 7
		looked string  // in which sweeps
	}{
		{"the LSO equals the HWM", 10 * time.Second, []int64{7, 7, 7}, "---"},
		{"a busy topic, after the first sweep", 10 * time.Second, []int64{1, 2, 3, 4, 5}, "x----"},
		{"it is stalled from the second sweep on", 10 * time.Second, []int64{7, 5, 5, 5}, "--xx"},
		{"a longer wait is configured", 25 * time.Second, []int64{7, 5, 5, 5, 5, 5}, "----xx"},
		{"it moves after it was looked up", 10 * time.Second, []int64{5, 5, 6, 6, 7}, "xx-x-"},
		{"a partition looked up at startup is looked up until its LSO moves", 25 * time.Second, []int64{5, 5, 5, 5, 6, 6}, "xxxx--"},
		{"it is not below in between", 10 * time.Second, []int64{7, 5, 7, 5, 5}, "----x"},
	} {
		t.Run(c.reason, func(t *testing.T) {
			w := newWatch(t, 1, Options{LookUpAfter: c.after})
			orders := w.topic("orders", 1)
			looked := ""
			for _, lso := range c.lsos {
				orders.reportOffset(0, lso, lastStable)
				w.sweep()
				if w.lookUps() == "" {
					looked += "-"
				} else {
					looked += "x"
				}
			}
			if looked != c.looked {
				t.Errorf("looked up in %s, want %s", looked, c.looked)
			}
		})
	}
}

// A broker that is offline at startup gets an immediate lookup when it appears.
// A broker that returns does not.
func TestLookUpAtOnceAfterStartIsPerBroker(t *testing.T) {
	w := newWatch(t, 2, Options{})
	orders := w.calm("orders", 2)
	w.dead[2] = true
	w.sweep()
	w.transaction("y", orders, 0)
	w.transaction("x", orders, 1)
	w.dead[2] = false
	w.sweep()
	if got, want := w.lookUps(), "2 DescribeProducers, 1 ListTransactions, 2 ListTransactions, 2 DescribeTransactions, 2 again"; got != want {
		t.Errorf("requested %s, want %s", got, want)
	}
}

// The sweeper's stall state matches package lag's, even for a recreated topic
// or an unread partition.
func TestStallStateMatchesViews(t *testing.T) {
	w := newWatch(t, 1, Options{LookUpAfter: 20 * time.Second})
	topic := w.calm("orders", 1)
	w.sweep()
	topic.block()
	var restore func()
	for i, step := range []struct {
		do     func()
		looked bool
	}{
		{func() {}, false},
		{func() { restore = topic.failOffsets(0, kerr.OffsetNotAvailable, lastStable) }, false}, // not read
		{func() { restore() }, true},
		{func() {
			topic.delete()
			topic = w.topic("orders", 1)
		}, false},
		{func() {}, false},
		{func() { topic.deleteRecords(0, 6) }, true}, // retention moves it along
	} {
		step.do()
		v := w.sweep()
		stalled := v.Topics[1].Partitions[0].StalledFor
		if looked := strings.Contains(w.lookUps(), "DescribeProducers"); looked != step.looked || looked != (stalled >= 20*time.Second) {
			t.Errorf("step %d: looked up %t, want %t, after a stall of %v", i, looked, step.looked, stalled)
		}
	}
}

// With 1,000 stalled partitions on 3 brokers, each broker gets four requests
// per sweep, the same as with one stalled partition each.
func TestLookUpRequestsDoNotGrow(t *testing.T) {
	for _, partitions := range []int{3, 1000} {
		t.Run(fmt.Sprint(partitions), func(t *testing.T) {
			w := newWatch(t, 3, Options{})
			orders := w.calm("orders", partitions)
			for i := range int32(partitions) {
				w.transaction(fmt.Sprint("x", i), orders, i)
			}
			for n := range 3 {
				v := w.sweep()
				calls := make(map[int32]map[string]int)
				for _, c := range w.take() {
					if calls[c.broker] == nil {
						calls[c.broker] = make(map[string]int)
					}
					calls[c.broker][c.name]++
				}
				for _, id := range w.brokers {
					want := map[string]int{"ListGroups": 1, "log start offset": 1, "high watermark": 1, "last stable offset": 2, "log end offset": 1,
						"DescribeProducers": 1, "ListTransactions": 1, "DescribeTransactions": 1}
					if n == 0 && partitions > 3*kafka.FirstProducerBatch { // the size of the response is still unknown
						want["DescribeProducers"] = 2
					}
					if n > 0 && id == w.sweeper.metadata.Source() { // the first is asked as a seed
						want["Metadata"] = 1
					}
					if got := calls[id]; !maps.Equal(got, want) {
						t.Errorf("sweep %d: broker %d was asked %v, want %v", n, id, got, want)
					}
				}
				for i := range orders.leaders {
					if got, want := blocker(v, "orders", i), fmt.Sprint("ongoing none x", i); got != want {
						t.Fatalf("orders-%d: %s, want %s", i, got, want)
					}
				}
			}
		})
	}
}

// Missing data has a reason and never leads to a hanging or ownerless verdict.
func TestReasons(t *testing.T) {
	refuse := func(api kmsg.Key, err error) func(*watch, *testProducer) {
		return func(w *watch, _ *testProducer) {
			w.before = func(_ int32, req kmsg.Request) (kmsg.Response, error) {
				if req.Key() == api.Int16() {
					return nil, err
				}
				return nil, nil
			}
		}
	}
	producersError := func(err simkafka.Error) func(*watch, *testProducer) {
		return func(w *watch, _ *testProducer) { w.fail(1, err, kmsg.DescribeProducers) }
	}
	// lost adds a fault to a cluster in which no coordinator knows the producer.
	lost := func(fault func(*watch)) func(*watch, *testProducer) {
		return func(w *watch, x *testProducer) {
			x.forget()
			fault(w)
		}
	}
	for _, c := range []struct {
		reason string
		fault  func(*watch, *testProducer)
		want   string // from the third sweep on
		missed string
	}{
		{"no Read ACL on the topic", func(w *watch, _ *testProducer) { w.deny(kmsg.ACLOperationRead, onTopics, "orders") }, "unknown no_read_on_topic x", "[{unauthorized topic orders 1 DescribeProducers: TOPIC_AUTHORIZATION_FAILED}]"},
		{"the leader does not lead any more", producersError(simkafka.ErrNotLeaderOrFollower), "unknown leader_changed", "[{leader_changed topic orders 1 DescribeProducers: NOT_LEADER_FOR_PARTITION}]"},
		{"the topic is gone", producersError(simkafka.ErrUnknownTopicOrPartition), "unknown leader_changed", "[{topic_gone topic orders 1 DescribeProducers: UNKNOWN_TOPIC_OR_PARTITION}]"},
		{"another error", producersError(simkafka.ErrUnknownServerError), "unknown error", "[{other topic orders 1 DescribeProducers: UNKNOWN_SERVER_ERROR}]"},
		{"no DescribeProducers", refuse(kmsg.DescribeProducers, ErrAPIMissing), "unknown api_missing x", "[{api_missing broker 1 1 DescribeProducers}]"},
		{"no ListTransactions", refuse(kmsg.ListTransactions, ErrAPIMissing), "unknown api_missing",
			"[{api_missing broker 1 1 ListTransactions} {api_missing broker 2 1 ListTransactions} {api_missing broker 3 1 ListTransactions}]"},
		{"no DescribeTransactions", refuse(kmsg.DescribeTransactions, ErrAPIMissing), "unknown api_missing x", "[{api_missing broker 2 1 DescribeTransactions}]"},
		{"the leader breaks the connection", refuse(kmsg.DescribeProducers, errRefused), "unknown leader_unreachable", "[{unreachable broker 1 1 DescribeProducers: connection refused}]"},
		{"the coordinator breaks the connection", refuse(kmsg.DescribeTransactions, errRefused), "unknown coordinator_unreachable x", "[{unreachable broker 2 1 DescribeTransactions: connection refused}]"},
		{"the leader times out", refuse(kmsg.DescribeProducers, context.DeadlineExceeded), "unknown budget", "[{timeout broker 1 1 DescribeProducers: no response within 1s (kafka.request_timeout)}]"},
		{"one coordinator loads", lost(func(w *watch) { w.failCoordinator(3, simkafka.ErrCoordinatorLoadInProgress) }),
			"unknown coordinator_loading", "[{no_coordinator broker 3 1 ListTransactions: COORDINATOR_LOAD_IN_PROGRESS}]"},
		{"one coordinator is not available", lost(func(w *watch) { w.failCoordinator(3, simkafka.ErrCoordinatorNotAvailable) }),
			"unknown coordinator_unavailable", "[{no_coordinator broker 3 1 ListTransactions: COORDINATOR_NOT_AVAILABLE}]"},
		{"one coordinator has not learned of its election", lost(func(w *watch) { w.unaware(3) }),
			"unknown coordinator_unavailable", "[{no_coordinator broker 3 1 DescribeTransactions: NOT_COORDINATOR}]"},
		{"a coordinator is elected during the request", lost(func(w *watch) {
			edit(w.cluster, func(*kmsg.DescribeTransactionsResponse) { w.stateTopic().reelect(1) })
		}), "unknown coordinator_unavailable", "[]"},
		{"a coordinator was not one yet when the offsets were read", lost(func(w *watch) {
			w.stateTopic().failOffsets(1, kerr.OffsetNotAvailable, highWatermark)
		}), "unknown coordinator_unavailable", "[{offset_not_available topic __transaction_state 1 ListOffsets: OFFSET_NOT_AVAILABLE}]"},
		{"an id is denied", func(w *watch, _ *testProducer) { w.hide(onIDs, "x") },
			"unknown no_describe_on_transactional_id", "[{unauthorized transactional ids 1 DescribeTransactions: TRANSACTIONAL_ID_AUTHORIZATION_FAILED}]"},
		{"ids that begin with it are denied", lost(func(w *watch) { w.hide(onIDs, "secret-*") }),
			"unknown no_describe_on_transactional_id", "[{unauthorized transactional ids 1 DescribeTransactions: TRANSACTIONAL_ID_AUTHORIZATION_FAILED}]"},
		{"ACLs may not be described", lost(func(w *watch) { w.hide(onCluster, "*") }),
			"unknown no_describe_on_cluster", "[{unauthorized cluster 1 DescribeACLs: CLUSTER_AUTHORIZATION_FAILED}]"},
		{"there is no authorizer", lost(func(w *watch) { w.fail(0, simkafka.ErrSecurityDisabled, kmsg.DescribeACLs) }), "ownerless none", "[]"},
		{"no DescribeAcls", lost(func(w *watch) { refuse(kmsg.DescribeACLs, ErrAPIMissing)(w, nil) }),
			"unknown api_missing", "[{api_missing broker 1 1 DescribeACLs}]"},
		{"a partition of __transaction_state has no leader", lost(func(w *watch) { w.stateTopic().reportLeader(1, -1) }),
			"unknown coordinator_unavailable", "[{no_leader topic __transaction_state 1 }]"},
		{"a partition of __transaction_state is led by a broker that is gone", lost(func(w *watch) { w.stateTopic().reportLeader(1, 9) }),
			"unknown coordinator_unreachable", "[{unreachable broker 9 1 not among the brokers in Metadata}]"},
		{"__transaction_state is not listed", lost(func(w *watch) { w.hide(onTopics, kafka.TransactionStateTopic) }),
			"unknown no_describe_on_transaction_state", "[]"},
		{"__transaction_state cannot be described", lost(func(w *watch) {
			w.stateTopic().editMetadata(func(topic *kmsg.MetadataResponseTopic) { topic.ErrorCode = kerr.LeaderNotAvailable.Code })
		}),
			"unknown no_describe_on_transaction_state", "[{leader_changed topic __transaction_state 1 Metadata: LEADER_NOT_AVAILABLE}]"},
		{"ids are hidden", func(w *watch, _ *testProducer) { w.hide(onIDs, "*") },
			"unknown no_describe_on_transactional_id", "[{unauthorized transactional ids 1 DescribeTransactions: TRANSACTIONAL_ID_AUTHORIZATION_FAILED}]"},
		{"the ID's coordinator moves between responses", func(w *watch, _ *testProducer) {
			w.fail(2, simkafka.ErrNotCoordinator, kmsg.DescribeTransactions)
		}, "unknown coordinator_unavailable x", "[{no_coordinator broker 2 1 DescribeTransactions: NOT_COORDINATOR}]"},
		{"the ID disappears between responses", func(w *watch, _ *testProducer) {
			w.fail(2, simkafka.ErrTransactionalIDNotFound, kmsg.DescribeTransactions)
		}, "unknown not_yet_confirmed x", "[]"},
		{"all coordinators were queried and none knows the producer", lost(func(*watch) {}), "ownerless none", "[]"},
		{"the coordinator contradicts", func(w *watch, _ *testProducer) { w.loseMarkers() }, "hanging none x", "[]"},
		{"another broker than leads the id's partition of __transaction_state contradicts", func(w *watch, _ *testProducer) {
			w.stateTopic().move(0, 1)
			former, _ := pinned(t, Options{})
			former.loseMarkers()
			w.before = func(broker int32, req kmsg.Request) (kmsg.Response, error) {
				if strings.HasSuffix(callName(req), "Transactions") {
					return former.Request(t.Context(), broker, req)
				}
				return nil, nil
			}
		}, "unknown coordinator_unavailable x", "[]"},
		{"it is reported late", func(w *watch, _ *testProducer) {
			w.before = func(_ int32, req kmsg.Request) (kmsg.Response, error) {
				if req.Key() == kmsg.ListTransactions.Int16() {
					w.topics["orders"].reportOffset(0, 7, lastStable)
				} else if req.Key() == kmsg.Metadata.Int16() {
					w.topics["orders"].reportOffset(0, 5, lastStable)
				}
				return nil, nil
			}
		}, "-", "[]"},
	} {
		t.Run(c.reason, func(t *testing.T) {
			w, x := pinned(t, Options{})
			c.fault(w, x)
			var v *lag.View
			for range 3 {
				w.resetBrokers()
				v = w.sweep()
			}
			if got := blocker(v, "orders", 0); got != c.want {
				t.Errorf("%s, want %s", got, c.want)
			}
			if got := showMisses(v.Missed); got != c.missed {
				t.Errorf("missed %s, want %s", got, c.missed)
			}
		})
	}
}

// The LSO is read again from the same leader in the same epoch. A response from
// another leader proves nothing.
func TestLeaderChangesBeforeTheOffsetIsReadAgain(t *testing.T) {
	w, _ := pinned(t, Options{})
	edit(w.cluster, func(*kmsg.ListTransactionsResponse) { w.topics["orders"].reelect(0) })
	v := w.sweep()
	if got, want := blocker(v, "orders", 0), "unknown leader_changed"; got != want {
		t.Errorf("%s, want %s", got, want)
	}
}

// A broker whose lookups fail is in backoff for 1, 3, 7 … sweeps and keeps its
// reason. Lookups on other brokers continue.
func TestBackOff(t *testing.T) {
	w, _ := pinned(t, Options{})
	w.transaction("y", w.topics["orders"], 1)
	failing := true
	w.before = func(broker int32, req kmsg.Request) (kmsg.Response, error) {
		if broker == 1 && failing && req.Key() == kmsg.DescribeProducers.Int16() {
			return nil, errRefused
		}
		return nil, nil
	}
	var requested []int
	for n := range 18 {
		v := w.sweep()
		if strings.Contains(w.lookUps(), "1 DescribeProducers") {
			requested = append(requested, n)
		}
		if got, want := blocker(v, "orders", 0), "unknown leader_unreachable"; got != want {
			t.Errorf("sweep %d: %s, want %s", n, got, want)
		}
		if got := blocker(v, "orders", 1); n > 0 && !strings.HasSuffix(got, " y") {
			t.Errorf("sweep %d: %s of another leader's partition", n, got)
		}
		want := "[{suspended broker 1 1 DescribeProducers: in backoff after a failure (unreachable)}]"
		if slices.Contains(requested, n) {
			want = "[{unreachable broker 1 1 DescribeProducers: connection refused}]"
		}
		if got := showMisses(v.Missed); got != want {
			t.Errorf("sweep %d: missed %s, want %s", n, got, want)
		}
		if v.Complete() || v.Topics[1].Partitions[0].HighWatermark != lag.KnownInt(lag.Offset(7)) {
			t.Errorf("sweep %d: missed %v, and the offsets of the broker are not there", n, v.Missed)
		}
	}
	if want := []int{0, 2, 6, 14}; !slices.Equal(requested, want) {
		t.Errorf("requested in sweeps %v, want %v", requested, want)
	}
	failing = false
	for range 32 {
		w.sweep()
	}
	if v := w.sweep(); !v.Complete() {
		t.Errorf("a healthy broker is in backoff: %v", v.Missed)
	}
	if got, want := blocker(w.sweep(), "orders", 0), "overdue none x"; got != want {
		t.Errorf("%s, want %s", got, want)
	}
}

// A broker that hangs in a lookup delays one sweep and does not affect other
// brokers' partitions.
func TestHangingCoordinatorCostsItsTimeoutOnce(t *testing.T) {
	w, x := pinned(t, Options{BrokerTimeout: 20 * time.Millisecond})
	hang := true
	w.before = func(broker int32, req kmsg.Request) (kmsg.Response, error) {
		if broker == 3 && hang && req.Key() == kmsg.ListTransactions.Int16() {
			return nil, fmt.Errorf("no response: %w", context.DeadlineExceeded)
		}
		return nil, nil
	}
	v := w.sweep()
	if got, want := blocker(v, "orders", 0), "ongoing none x"; got != want {
		t.Errorf("%s, want %s: its coordinator is well", got, want)
	}
	if got, want := w.lookUps(), "1 DescribeProducers, 1 ListTransactions, 2 ListTransactions, 3 ListTransactions, 2 DescribeTransactions, 1 again"; got != want {
		t.Errorf("requested %s, want %s", got, want)
	}
	x.forget()
	w.sweep()
	if got := w.lookUps(); strings.Contains(got, "3 ListTransactions") {
		t.Errorf("the broker that hung was asked: %s", got)
	}
	v = w.sweep()
	if got, want := blocker(v, "orders", 0), "unknown budget x"; got != want {
		t.Errorf("%s, want %s: it may coordinate the unlisted producer", got, want)
	}
}

// The scan period is requested from a coordinator with a transaction past its
// deadline. It is not requested again for an hour, even if access is denied.
func TestScanPeriod(t *testing.T) {
	for _, c := range []struct {
		reason  string
		period  string
		overdue int // the sweep, 10 s each, in which a timeout of 60 s is overdue
	}{
		{"it may be read", "1000", 7},
		{"it may not: Kafka's default", "", 8},
		{"a long one", "60000", 13},
	} {
		t.Run(c.reason, func(t *testing.T) {
			w, _ := pinned(t, Options{})
			w.reportConfig(onCluster, "transaction.abort.timed.out.transaction.cleanup.interval.ms", c.period)
			requested := 0
			for n := 1; n <= 14; n++ {
				v := w.sweep()
				requested += strings.Count(w.lookUps(), "2 DescribeConfigs")
				want := "ongoing none x"
				if n >= c.overdue {
					want = "overdue none x"
				}
				if got := blocker(v, "orders", 0); got != want {
					t.Errorf("after %d s: %s, want %s", n*10, got, want)
				}
				if n < 6 && requested > 0 {
					t.Errorf("requested after %d s, before the deadline", n*10)
				}
				if len(v.Missed) > 0 {
					t.Errorf("missed %v", v.Missed)
				}
			}
			if requested != 1 {
				t.Errorf("requested %d times, want once", requested)
			}
			w.now = w.now.Add(time.Hour)
			w.sweep()
			if got := w.lookUps(); strings.Count(got, "DescribeConfigs") != 1 {
				t.Errorf("an hour later: %s", got)
			}
		})
	}
}

// After a restart of the exporter in the middle of a stall the first view has
// the transaction with its age and deadline.
func TestRestartInTheMiddleOfAStall(t *testing.T) {
	w, _ := pinnedFor(t, time.Hour, Options{})
	w.now = w.now.Add(1190 * time.Second)
	v := w.sweep()
	p := v.Topics[1].Partitions[0]
	deadline, _ := p.Blocker.Deadline.Get()
	if p.Blocker.Age != 1200*time.Second || deadline.Sub(w.now) != 2400*time.Second || p.StalledFor != 0 {
		t.Errorf("age %v, %v left, stalled for %v", p.Blocker.Age, deadline.Sub(w.now), p.StalledFor)
	}
}

// Excluded topics and groups do not affect coverage, and excluded topics get no
// lookup.
func TestLookUpAndFilters(t *testing.T) {
	w, x := pinned(t, Options{Topics: func(name string) bool { return name == "orders" }})
	x.forget()
	w.sweep()
	if got, want := blocker(w.sweep(), "orders", 0), "ownerless none"; got != want {
		t.Errorf("without __transaction_state: %s, want %s", got, want)
	}
	w, _ = pinned(t, Options{Topics: func(name string) bool { return name != "orders" }})
	w.sweep()
	if got := w.lookUps(); got != "" {
		t.Errorf("a topic that is left out: requested %s", got)
	}
}

// With a transaction marker above the HWM, the candidates are the producers
// whose transactions ended last. IDs that are not in Prepare* are not
// described.
func TestMarkerAboveTheHighWatermark(t *testing.T) {
	w := newWatch(t, 3, Options{})
	orders := w.placed("orders", []int32{1, 2})
	for i := range 1000 + 10 {
		w.transaction(fmt.Sprint("old", i), orders, 0).end(kgo.TryCommit)
	}
	w.simulator.Advance(10 * time.Millisecond)
	x := w.transaction("x", orders, 0)
	w.transaction("y", orders, 0)
	w.simulator.Install(simbroker.HoldFetches{Topic: "orders"})
	x.end(kgo.TryCommit)
	v := w.sweep()
	if got, want := blocker(v, "orders", 0), "completing none x"; got != want {
		t.Errorf("%s, want %s", got, want)
	}
	if got, want := w.lookUps(), "1 DescribeProducers, 1 ListTransactions, 2 ListTransactions, 3 ListTransactions, 2 DescribeTransactions, 1 again"; got != want {
		t.Errorf("requested %s, want %s", got, want)
	}
	if n, _ := v.Topics[1].Partitions[0].Blocker.OpenTransactions.Get(); n != 1 {
		t.Errorf("%d open transactions, want y alone", n)
	}
	w.loseMarkers()
	if got, want := blocker(w.sweep(), "orders", 0), "completing none"; got != want {
		t.Errorf("%s, want %s", got, want)
	}
}

// Nothing is classified after the sweep's deadline.
func TestLookUpWithinTheDeadline(t *testing.T) {
	w, _ := pinned(t, Options{})
	ctx, cancel := context.WithCancelCause(t.Context())
	w.before = func(_ int32, req kmsg.Request) (kmsg.Response, error) {
		if req.Key() == kmsg.DescribeProducers.Int16() {
			cancel(errors.New("over"))
		}
		return nil, nil
	}
	v := w.tracker.Observe(w.sweeper.Sweep(ctx))
	if got, want := blocker(v, "orders", 0), "unknown budget"; got != want {
		t.Errorf("%s, want %s", got, want)
	}
	if v := w.sweep(); !v.Complete() {
		t.Errorf("the sweep's deadline put a broker's lookups in backoff: %v", v.Missed)
	}
}

// An unsupported API fails no collector. A rejected or unanswered request fails
// only its own collector.
func TestTransactionsCollectorSucceeds(t *testing.T) {
	for _, c := range []struct {
		reason string
		err    error
		want   string
	}{
		{"every request succeeds", nil, "transactions true 0s"},
		{"the API is missing", ErrAPIMissing, "transactions true 0s"},
		{"no response", errRefused, "transactions false 0s"},
	} {
		t.Run(c.reason, func(t *testing.T) {
			o := &recorder{}
			w, _ := pinned(t, Options{Observer: o})
			w.before = func(_ int32, req kmsg.Request) (kmsg.Response, error) {
				if req.Key() == kmsg.DescribeProducers.Int16() {
					return nil, c.err
				}
				return nil, nil
			}
			w.sweep()
			if !slices.Contains(o.collectors, c.want) {
				t.Errorf("collectors %v, want %s", o.collectors, c.want)
			}
			for _, other := range o.collectors {
				if !strings.HasPrefix(other, "transactions") && !strings.Contains(other, " true ") {
					t.Errorf("another collector fails with it: %s", other)
				}
			}
		})
	}
}

func TestTransactionsSwitchedOff(t *testing.T) {
	w, _ := pinned(t, Options{Disabled: []Collector{Transactions}})
	v := w.sweep()
	if got := w.lookUps(); got != "" || blocker(v, "orders", 0) != "-" {
		t.Errorf("requested %q, %s", got, blocker(v, "orders", 0))
	}
}

// census renders a view's transactional ID counts: nonzero counts by state and
// application, and the completing duration per coordinator.
func census(v *lag.View) string {
	counts, known := v.TransactionalIDs.Get()
	if !known {
		return fmt.Sprint("unknown ", v.Completing)
	}
	var list []string
	for _, c := range counts {
		if c.Count > 0 {
			list = append(list, fmt.Sprintf("%d %s %s", c.Count, c.State, c.Application))
		}
	}
	return fmt.Sprint(strings.Join(list, ", "), " ", v.Completing)
}

func TestCensus(t *testing.T) {
	w := newWatch(t, 3, Options{CensusPeriod: time.Minute, Application: func(id string) string { return id[:1] }})
	orders := w.calm("orders", 3)
	w.producer("a1", time.Minute).add(orders, 0)                    // on broker 1
	w.producer("b2", time.Minute).add(orders, 0).end(kgo.TryCommit) // on broker 3
	prepare := func(p *testProducer, partition int32) (complete func()) {
		complete = w.simulator.Install(simbroker.HoldMarkers{Topic: "orders", Partitions: []int32{partition}})
		p.add(orders, partition).end(kgo.TryCommit)
		return complete
	}
	a, b := w.producer("a2", time.Minute), w.producer("b1", time.Minute) // on broker 2
	completeA, completeB := prepare(a, 1), prepare(b, 2)
	var restore func()
	refusing := func(api kmsg.Key, broker int32) func(int32, kmsg.Request) (kmsg.Response, error) {
		return func(id int32, req kmsg.Request) (kmsg.Response, error) {
			if id == broker && req.Key() == api.Int16() {
				return nil, errRefused
			}
			return nil, nil
		}
	}
	const all = "1 ListTransactions, 2 ListTransactions, 3 ListTransactions, 1 DescribeTransactions, 2 DescribeTransactions, 3 DescribeTransactions"
	for _, step := range []struct {
		reason    string
		do        func()
		want      string
		requested string
	}{
		{"the first", func() {}, "1 CompleteCommit b, 1 Ongoing a, 1 PrepareCommit a, 1 PrepareCommit b [{2 0s}]", "1 DescribeTransactions, " + all},
		{"one completes, and another has started again", func() {
			completeA()
			completeB()
			w.simulator.Advance(9 * time.Millisecond)
			prepare(b, 2)
		},
			"1 CompleteCommit a, 1 CompleteCommit b, 1 Ongoing a, 1 PrepareCommit b [{2 0s}]", all},
		{"one completes for long", func() {}, "1 CompleteCommit a, 1 CompleteCommit b, 1 Ongoing a, 1 PrepareCommit b [{2 1m0s}]", all},
		{"a coordinator has not learned of its election", func() { restore = w.unaware(3) }, "unknown [{2 2m0s}]", all},
		{"a coordinator loads", func() {
			restore()
			restore = w.failCoordinator(2, simkafka.ErrCoordinatorLoadInProgress)
		}, "unknown []", all},
		{"it has loaded", func() { restore() }, "1 CompleteCommit a, 1 CompleteCommit b, 1 Ongoing a, 1 PrepareCommit b [{2 4m0s}]", all},
		{"a broker does not list", func() { w.before = refusing(kmsg.ListTransactions, 1) }, "unknown [{2 5m0s}]", all},
		{"a broker does not describe", func() { w.before = refusing(kmsg.DescribeTransactions, 1) }, "unknown [{2 6m0s}]", all},
		{"ids are hidden", func() {
			w.before = nil
			w.hide(onIDs, "*")
		}, "unknown []", all},
		{"hidden ids are not listed again", func() {}, "unknown []", "1 DescribeTransactions"},
	} {
		step.do()
		w.resetBrokers()
		v := w.sweep()
		if got := w.lookUps(); got != step.requested {
			t.Errorf("%s: requested %s, want %s", step.reason, got, step.requested)
		}
		for range 5 {
			if got := census(v); got != step.want {
				t.Errorf("%s: %s, want %s", step.reason, got, step.want)
			}
			before := w.before
			w.before = nil
			w.resetBrokers()
			v = w.sweep()
			if got := w.lookUps(); got != "" {
				t.Errorf("%s: within the minute, requested %s", step.reason, got)
			}
			w.before = before
		}
	}
}

// An ownerless verdict costs at most four requests per broker, plus one for the
// ACLs.
func TestRequestsOfAnOwnerlessVerdict(t *testing.T) {
	w, x := pinned(t, Options{})
	x.forget()
	w.sweep()
	v := w.sweep()
	if got, want := w.lookUps(), "1 DescribeProducers, 1 ListTransactions, 2 ListTransactions, 3 ListTransactions, 1 DescribeACLs, "+
		"1 DescribeTransactions, 2 DescribeTransactions, 3 DescribeTransactions, 1 again, 2 again, 3 again"; got != want {
		t.Errorf("requested %s, want %s", got, want)
	}
	if got, want := blocker(v, "orders", 0), "ownerless none"; got != want {
		t.Errorf("%s, want %s", got, want)
	}
	w.stateTopic().reportOffset(0, 0, lastStable) // a transaction marker stalls this partition too
	if got, want := blocker(w.sweep(), "orders", 0), "ownerless none"; got != want {
		t.Errorf("%s, want %s", got, want)
	}
}

// A coordinator elected between two lookups may still have been loading when
// the second one listed its transactions.
func TestEvidenceNeedsOneLeaderEpoch(t *testing.T) {
	w, x := pinned(t, Options{})
	x.forget()
	w.sweep()
	w.stateTopic().reelect(1)
	if got, want := blocker(w.sweep(), "orders", 0), "unknown not_yet_confirmed"; got != want {
		t.Errorf("%s, want %s", got, want)
	}
	if got, want := blocker(w.sweep(), "orders", 0), "ownerless none"; got != want {
		t.Errorf("%s, want %s", got, want)
	}
}

// With brokers queried in parallel, each lookup step starts after all brokers
// have responded to the previous one.
func TestLookUpStepsNeverOverlap(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		sim := newCluster(t, 3)
		sim.stateTopic()
		orders := sim.calm("orders", 3)
		for i := range int32(3) {
			sim.transaction(fmt.Sprint("x", i), orders, i)
		}
		steps := []string{"log end offset", "DescribeProducers", "ListTransactions", "DescribeTransactions", "last stable offset"}
		var mu sync.Mutex
		begun, ended := make(map[string]time.Time), make(map[string]time.Time)
		sim.latency = time.Millisecond
		sim.before = func(broker int32, req kmsg.Request) (kmsg.Response, error) {
			name := callName(req)
			mu.Lock()
			defer mu.Unlock()
			if _, again := begun[name]; !again || name == "last stable offset" && ended["DescribeTransactions"] != (time.Time{}) && begun[name].Before(ended["DescribeTransactions"]) {
				begun[name] = time.Now()
			}
			mu.Unlock()
			time.Sleep(time.Duration(broker) * 5 * time.Millisecond)
			mu.Lock()
			ended[name] = time.Now()
			return nil, nil
		}
		v := tracker.New(lag.Settings{Period: 10 * time.Second}).Observe(NewSweeper(sim, Options{}).Sweep(t.Context()))
		for i := 1; i < len(steps); i++ {
			if begun[steps[i]].Before(ended[steps[i-1]]) {
				t.Errorf("%s began %v before %s ended", steps[i], ended[steps[i-1]].Sub(begun[steps[i]]), steps[i-1])
			}
		}
		for i := range orders.leaders {
			if got, want := blocker(v, "orders", i), fmt.Sprint("ongoing none x", i); got != want {
				t.Errorf("orders-%d: %s, want %s", i, got, want)
			}
		}
		if len(v.Missed) > 0 {
			t.Errorf("missed %v", v.Missed)
		}
	})
}

// A broker that hangs in DescribeProducers delays that sweep by at most its
// timeout, and is suspended like any hanging broker.
func TestBrokerHangsInALookUp(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		sim := newCluster(t, 3)
		sim.stateTopic()
		orders := sim.calm("orders", 3)
		sim.transaction("y", orders, 0)
		sim.transaction("x1", orders, 1) // broker 3 coordinates both
		s := NewSweeper(sim, Options{})
		tracker := tracker.New(lag.Settings{Period: 10 * time.Second})
		sim.before = func(broker int32, req kmsg.Request) (kmsg.Response, error) {
			if broker == 1 && callName(req) == logEnd.String() {
				sim.set(func() { sim.hung[1] = true }) // from the next request on
			}
			return nil, nil
		}
		for n := range 3 {
			begun := time.Now()
			v := tracker.Observe(s.Sweep(t.Context()))
			took := time.Since(begun)
			if want := []time.Duration{1050 * time.Millisecond, 50 * time.Millisecond, 50 * time.Millisecond}[n]; took > want {
				t.Errorf("sweep %d took %v, above %v", n, took, want)
			}
			if got, want := blocker(v, "orders", 1), "ongoing none x1"; got != want {
				t.Errorf("sweep %d: %s, want %s", n, got, want)
			}
			if got := blocker(v, "orders", 0); n == 0 && got != "unknown leader_unreachable" || n > 0 && got != "-" {
				t.Errorf("sweep %d: %s of the broker that hangs", n, got)
			}
			time.Sleep(10 * time.Second)
		}
		s.brokers.Wait()
	})
}

// resetBrokers ends every suspension and backoff.
func (w *watch) resetBrokers() {
	_, policy := w.sweeper.options.resolve()
	w.sweeper.brokers = broker.NewPool(w.cluster, policy)
}

// showMisses renders errors with their details.
func showMisses(missed []lag.Miss) string {
	var list []string
	for _, m := range missed {
		list = append(list, fmt.Sprintf("{%s %s %d %s}", m.Kind, m.Subject, m.Count, m.Detail))
	}
	return fmt.Sprint(list)
}
