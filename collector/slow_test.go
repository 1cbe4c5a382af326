package collector

import (
	"bytes"
	"cmp"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rs/zerolog"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/internal/testutil/matrix"
	"github.com/lso-exporter/lso-exporter/lag"
)

// troubled returns three brokers with a lagging group and a hanging transaction.
func troubled(t *testing.T) *cluster {
	sim := newCluster(t, 3)
	sim.hangingTransaction("y", sim.calm("orders", 3), 0)
	sim.group("g", 2).commit("orders", 1, 1)
	return sim
}

const (
	allOffsets = "6 partitions"
	allData    = allOffsets + ", lag 4, hanging none y"
)

// summary renders what a scrape of troubled would show now.
func summary(v *lag.View) string {
	if v == nil || v.Expired(time.Now()) {
		return "no view"
	}
	behind := "unknown"
	if len(v.Groups) > 0 && len(v.Groups[0].Topics) > 0 {
		if n, ok := v.Groups[0].Topics[0].Partitions[0].HWMLag.Get(); ok {
			behind = fmt.Sprint(n)
		}
	}
	return fmt.Sprintf("%d partitions, lag %s, %s", v.PartitionsRead(), behind, blocker(v, "orders", 0))
}

// started runs a runner until the test ends.
func started(t *testing.T, client Client, options Options) *Runner {
	options.CensusPeriod, options.Jitter = time.Minute, -1
	r := NewRunner(client, options)
	go r.Run(t.Context())
	return r
}

// holds checks every second for a while that the summary begins with want.
func holds(t *testing.T, r *Runner, d time.Duration, want string, complete bool) {
	t.Helper()
	for began := time.Now(); time.Since(began) < d; time.Sleep(time.Second) {
		if v := r.View(); !strings.HasPrefix(summary(v), want) || complete && !v.Complete() {
			t.Fatalf("after %v: %s, want %s; missed %s", time.Since(began), summary(v), want, showMisses(cmp.Or(v, &lag.View{}).Missed))
		}
	}
}

// delay slows down the requests that match.
func (c *cluster) delay(d time.Duration, match func(broker int32, req kmsg.Request) bool) {
	c.set(func() {
		c.before = func(broker int32, req kmsg.Request) (kmsg.Response, error) {
			if match(broker, req) {
				time.Sleep(d)
			}
			return nil, nil
		}
	})
}

func isAPI(key kmsg.Key) func(int32, kmsg.Request) bool {
	return func(_ int32, req kmsg.Request) bool { return req.Key() == key.Int16() }
}

// inBubble runs a subtest on a simulated clock.
func inBubble(t *testing.T, name string, f func(*testing.T)) {
	t.Run(name, func(t *testing.T) { synctest.Test(t, f) })
}

func TestSlowClusterGivesCompleteDataLessOften(t *testing.T) {
	for _, latency := range matrix.Sample([]time.Duration{550 * time.Millisecond, 600 * time.Millisecond, 1200 * time.Millisecond, 3 * time.Second}, 3) {
		for _, healthyFor := range []time.Duration{0, 5 * time.Second} {
			inBubble(t, fmt.Sprint(latency, " after ", healthyFor), func(t *testing.T) {
				sim, slowFrom := troubled(t), time.Now().Add(healthyFor)
				sim.delay(latency, func(int32, kmsg.Request) bool { return !time.Now().Before(slowFrom) })
				r := started(t, new(wired).client(t, sim), Options{})
				time.Sleep(healthyFor + 2*time.Minute)
				holds(t, r, 4*time.Minute, allData, true)
				if v := r.View(); v.Period < v.Ended.Sub(v.Started) {
					t.Errorf("the interval %v is shorter than a sweep", v.Period)
				}
				sim.set(func() { sim.before = nil })
				holds(t, r, 2*time.Minute, allData, true)
				if got := r.View().Period; got != 10*time.Second {
					t.Errorf("the interval is %v after recovery", got)
				}
			})
		}
	}
}

// Connecting takes several requests, so it is the first limit that a slow broker exceeds.
func TestSlowConnectionsGiveCompleteData(t *testing.T) {
	for _, c := range []struct{ latency, authentication time.Duration }{
		{3 * time.Second, 9 * time.Second}, {6 * time.Second, 0}, {6 * time.Second, 18 * time.Second}, {0, 25 * time.Second},
	} {
		inBubble(t, fmt.Sprint(c), func(t *testing.T) {
			sim := troubled(t)
			sim.latency = c.latency
			r := started(t, (&wired{dialTime: c.latency + c.authentication}).client(t, sim), Options{})
			time.Sleep(6 * time.Minute)
			holds(t, r, 4*time.Minute, allData, true)
		})
	}
}

func TestSuspendedBrokerKeepsNamingTheLimit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		sim := troubled(t)
		sim.delay(5*time.Second, func(broker int32, _ kmsg.Request) bool { return broker == 2 })
		r := started(t, new(wired).client(t, sim), Options{ConnectTimeout: 2 * time.Second})
		time.Sleep(time.Minute)
		if missed := showMisses(r.View().Missed); !strings.Contains(missed, "kafka.connect_timeout") || strings.Contains(missed, "kafka.request_timeout") {
			t.Errorf("missed %s", missed)
		}
	})
}

func TestOneExplicitLimitLeavesTheOthersAdaptive(t *testing.T) {
	for name, options := range map[string]Options{"interval": {Period: time.Minute}, "request timeout": {BrokerTimeout: 5 * time.Second}} {
		inBubble(t, name, func(t *testing.T) {
			sim := troubled(t)
			sim.latency = 1200 * time.Millisecond
			r := started(t, new(wired).client(t, sim), options)
			time.Sleep(2 * time.Minute)
			holds(t, r, 2*time.Minute, allData, true)
		})
	}
}

func TestExplicitLimitsHoldAndAreNamed(t *testing.T) {
	for setting, options := range map[string]Options{
		"kafka.request_timeout": {BrokerTimeout: time.Second},
		"sweep.timeout":         {Deadline: 5 * time.Second},
		"kafka.connect_timeout": {ConnectTimeout: time.Second},
	} {
		inBubble(t, setting, func(t *testing.T) {
			sim := troubled(t)
			sim.latency = 1200 * time.Millisecond
			r := started(t, new(wired).client(t, sim), options)
			time.Sleep(time.Minute)
			if v := r.View(); !strings.Contains(showMisses(v.Missed), setting) || v.Ended.Sub(v.Started) > 5*time.Second || v.Period != 10*time.Second {
				t.Errorf("took %v of %v, missed %s", v.Ended.Sub(v.Started), v.Period, showMisses(v.Missed))
			}
		})
	}
}

func TestLimitsAboveTenSeconds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		sim := troubled(t)
		sim.delay(20*time.Second, isAPI(kmsg.ListGroups))
		sample := NewSweeper(new(wired).client(t, sim), Options{Period: 2 * time.Minute, BrokerTimeout: 30 * time.Second}).Sweep(t.Context())
		if len(sample.Missed) > 0 || len(sample.Groups) != 1 {
			t.Errorf("%d groups, missed %s", len(sample.Groups), showMisses(sample.Missed))
		}
	})
}

func TestConnectingHasItsOwnLimit(t *testing.T) {
	for _, dialTime := range []time.Duration{1500 * time.Millisecond, 8 * time.Second} {
		inBubble(t, dialTime.String(), func(t *testing.T) {
			sim := troubled(t)
			sim.latency = 300 * time.Millisecond
			r := NewRunner((&wired{dialTime: dialTime}).client(t, sim), Options{BrokerTimeout: time.Second})
			r.Sweep(t.Context())
			if !r.View().Complete() || r.View().PartitionsRead() != 6 {
				t.Errorf("first sweep: %s, missed %s", summary(r.View()), showMisses(r.View().Missed))
			}
		})
	}
}

func TestSlowAPICostsOnlyItsOwnData(t *testing.T) {
	for _, c := range []struct {
		api     kmsg.Key
		without string // the summary if it never responds
	}{
		{kmsg.ListGroups, allOffsets + ", lag unknown, hanging none y"},
		{kmsg.DescribeGroups, allData},
		{kmsg.OffsetFetch, allOffsets + ", lag unknown, hanging none y"},
		{kmsg.DescribeProducers, allOffsets + ", lag 4, unknown budget"},
		{kmsg.ListTransactions, allOffsets + ", lag 4, unknown budget"},
		{kmsg.Fetch, allData},
	} {
		for delay, want := range map[time.Duration]string{1200 * time.Millisecond: allData, 5 * time.Second: allData, time.Hour: c.without} {
			inBubble(t, fmt.Sprint(c.api.Name(), " ", delay), func(t *testing.T) {
				sim := troubled(t)
				sim.delay(delay, isAPI(c.api))
				r := started(t, new(wired).client(t, sim), Options{})
				time.Sleep(5 * time.Second)
				holds(t, r, 90*time.Second, allOffsets, false)
				holds(t, r, time.Minute, want, delay < time.Hour)
			})
		}
	}
}

func TestOneSlowBroker(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		sim := troubled(t)
		r := started(t, new(wired).client(t, sim), Options{})
		time.Sleep(15 * time.Second)
		sim.delay(2*time.Second, func(broker int32, _ kmsg.Request) bool { return broker == 2 })
		time.Sleep(2 * time.Minute)
		holds(t, r, 3*time.Minute, allData, true)

		sim.set(func() { sim.hung[2] = true })
		for range 180 {
			time.Sleep(time.Second)
			if v := r.View(); v.Expired(time.Now()) || v.PartitionsRead() < 4 {
				t.Fatalf("while it hangs: %s", summary(v))
			}
		}
		if v := r.View(); v.Ended.Sub(v.Started) > time.Second {
			t.Errorf("a sweep still takes %v", v.Ended.Sub(v.Started))
		}
	})
}

// throttles sums the reported throttle time.
type throttles struct {
	recorder
	total atomic.Int64
}

func (o *throttles) Throttle(_ int32, d time.Duration) { o.total.Add(int64(d)) }

func TestThrottling(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		sim, w, o := troubled(t), &wired{throttle: time.Second}, &throttles{}
		sim.latency = time.Millisecond
		r := started(t, w.client(t, sim), Options{Observer: o, OnThrottle: o.Throttle})
		time.Sleep(20 * time.Second)
		holds(t, r, time.Minute, allOffsets+", lag 4", false)
		holds(t, r, 3*time.Minute, allData, false)
		o.mu.Lock()
		defer o.mu.Unlock()
		if len(o.errors) == 0 || slices.ContainsFunc(o.errors, func(e string) bool { return !strings.HasPrefix(e, "throttled ") }) {
			t.Errorf("errors %v, want only postponed lookups", o.errors)
		}
		if fetches := count(sim.take())["Fetch"]; w.early.Load() > 0 || time.Duration(o.total.Load()) < time.Minute || fetches == 0 {
			t.Errorf("%d early requests, %v reported, %d Fetch requests", w.early.Load(), time.Duration(o.total.Load()), fetches)
		}
	})
}

func TestIdleConnectionIsRetried(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := started(t, (&wired{idleTimeout: 5 * time.Second}).client(t, troubled(t)), Options{})
		time.Sleep(15 * time.Second)
		holds(t, r, 2*time.Minute, allData, true)
	})
}

func TestOversizedRequestsAreSplit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		sim := newCluster(t, 1)
		sim.stateTopic()
		sim.calm("other", 200)
		orders := sim.calm("orders", 60)
		for i := range 50 { // idle producers enlarge the DescribeProducers response
			sim.producer(fmt.Sprint("idle", i), time.Minute).add(orders).write(orders).end(kgo.TryCommit)
		}
		for i := range int32(60) {
			sim.transaction(fmt.Sprint("x", i), orders, i)
		}
		client := (&wired{maxRequest: 2000}).client(t, sim, kgo.FetchMaxBytes(20_000), kgo.BrokerMaxReadBytes(20_000))
		r := NewRunner(client, Options{})
		for sweep := range 2 {
			sim.take()
			r.Sweep(t.Context())
			if v := r.View(); !v.Complete() || v.PartitionsRead() != 261 || blocker(v, "orders", 59) != "ongoing none x59" {
				t.Errorf("sweep %d: %s, missed %s", sweep, summary(v), showMisses(v.Missed))
			}
		}
		if n := count(sim.take())["ApiVersions"]; n > 0 {
			t.Errorf("the second sweep lost %d connections, although it knew the sizes", n)
		}
	})
}

func TestDebugLog(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		sim := troubled(t)
		sim.latency = 5 * time.Millisecond
		var out bytes.Buffer
		logger := zerolog.New(zerolog.SyncWriter(&out))
		NewSweeper(new(wired).client(t, sim), Options{Logger: logger}).Sweep(t.Context())
		for _, want := range []string{
			`{"level":"debug","broker":"2","address":"broker-2:9092","took":"10ms","message":"connected"}`,
			`"broker":"2","address":"broker-2:9092","api":"OffsetFetch","took":"5ms","timeout":"1s","version":9,"throttle":"0s","message":"request completed"}`,
		} {
			if !strings.Contains(out.String(), want) {
				t.Errorf("the log lacks %s:\n%s", want, &out)
			}
		}
	})
}

func TestAPanicInASweepEndsRun(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := NewRunner(newCluster(t, 1), Options{AuditPeriod: time.Hour})
		r.Subscribe(func(*lag.View) { panic("a bug") })
		ended := make(chan bool, 1)
		go func() {
			defer func() { ended <- recover() != nil }()
			r.Run(t.Context())
		}()
		select {
		case panicked := <-ended:
			if !panicked {
				t.Error("Run swallowed the panic")
			}
		case <-time.After(time.Minute):
			t.Error("Run still waits")
		}
	})
}
