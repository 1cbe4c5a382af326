package collector

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/collector/internal/kafka"
	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/lag/tracker"
	simkafka "github.com/lso-exporter/lso-exporter/simbroker/kafka"
)

// hanging returns a cluster of three brokers with 1 ms latency, each with 3
// partitions and a group. It also returns a sweeper that has swept it once.
func hanging(t *testing.T) (*cluster, *Sweeper) {
	sim := newCluster(t, 3)
	sim.latency = time.Millisecond
	sim.topic("orders", 3)
	for id := range int32(3) {
		sim.group(fmt.Sprint("g", id+1), id+1).commit("orders", id, 3)
	}
	s := NewSweeper(sim, Options{})
	if sample := s.Sweep(t.Context()); len(sample.Missed) > 0 {
		t.Fatalf("missed %s before anything hangs", missed(sample))
	}
	sim.take()
	return sim, s
}

// The sweep that detects a hanging broker is delayed by the broker timeout, and
// later sweeps only briefly. All of them include the other brokers' partitions
// and groups.
func TestHangingBrokerDelaysOneSweepOnce(t *testing.T) {
	for broker := int32(1); broker <= 3; broker++ {
		synctest.Test(t, func(t *testing.T) {
			ctx, cancel := context.WithCancel(t.Context())
			sim, s := hanging(t)
			sim.set(func() { sim.hung[broker] = true })
			for i, c := range []struct {
				longest time.Duration
				kind    string
			}{{time.Second + 70*time.Millisecond, "timeout"}, {70 * time.Millisecond, "suspended"}, {70 * time.Millisecond, "suspended"}} {
				begun := time.Now()
				sample := s.Sweep(ctx)
				if took := time.Since(begun); took > c.longest {
					t.Errorf("broker %d, sweep %d: took %v, want at most %v", broker, i, took, c.longest)
				}
				if got, want := missed(sample), fmt.Sprintf("[broker %d: %s 1]", broker, c.kind); got != want {
					t.Errorf("broker %d, sweep %d: missed %s, want %s", broker, i, got, want)
				}
				for id := range int32(3) {
					g := groupNamed(sample, fmt.Sprint("g", id+1))
					p := showOffsets(partition(t, sample, "orders", int(id)))
					if id+1 == broker {
						if p != "- - - -" || g != nil {
							t.Errorf("broker %d, sweep %d: got %s and %s of the broker that hangs", broker, i, p, showGroup(g))
						}
					} else if p != "0 5 7 7" || g == nil || !g.CommitsRead {
						t.Errorf("broker %d, sweep %d: got %s and %s of broker %d", broker, i, p, showGroup(g), id+1)
					}
				}
				time.Sleep(10*time.Second - time.Since(begun))
			}
			cancel()
			s.brokers.Wait()
		})
	}
}

// One probe per sweep checks whether a hanging broker has recovered.
func TestHangingBrokerIsProbedOncePerSweep(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithCancel(t.Context())
		sim, s := hanging(t)
		sim.set(func() { sim.hung[2] = true })
		for i := range 4 {
			sim.take()
			s.Sweep(ctx)
			n := 0
			for _, c := range sim.take() {
				if c.broker == 2 {
					n++
				}
			}
			want := 1
			if i == 0 { // it is the Metadata source, and is then retried in the committed-offset phase
				want = 2
			}
			if n != want {
				t.Errorf("sweep %d: %d requests to the broker that hangs, want %d", i, n, want)
			}
			time.Sleep(10 * time.Second)
		}
		cancel()
		s.brokers.Wait()
	})
}

// No second probe is sent while one is in flight.
func TestProbesDoNotPileUp(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithCancel(t.Context())
		sim, s := hanging(t)
		sim.set(func() { sim.hung[2] = true })
		s.Sweep(ctx)
		sim.take()
		for range 3 { // all within the broker's timeout
			if got, want := missed(s.Sweep(ctx)), "[broker 2: suspended 1]"; got != want {
				t.Errorf("missed %s, want %s", got, want)
			}
		}
		n := 0
		for _, c := range sim.take() {
			if c.broker == 2 {
				n++
			}
		}
		if n != 1 {
			t.Errorf("%d requests to the broker that hangs, want 1", n)
		}
		cancel()
		s.brokers.Wait()
	})
}

// A recovered broker joins the next sweep. If its first response arrives after
// the other brokers have finished, it joins the one after.
func TestRecoveredBrokerRejoins(t *testing.T) {
	for _, c := range []struct {
		reason string
		slow   time.Duration // of the first response
		want   []string
	}{
		{"as quickly as the others", 0, []string{"[]", "[]"}},
		{"more slowly than the others", 300 * time.Millisecond, []string{"[broker 2: suspended 1]", "[]"}},
	} {
		t.Run(c.reason, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				ctx, cancel := context.WithCancel(t.Context())
				sim, s := hanging(t)
				sim.set(func() { sim.hung[2] = true })
				s.Sweep(ctx)
				time.Sleep(9 * time.Second)
				sim.set(func() {
					sim.hung[2] = false
					sim.before = func(broker int32, _ kmsg.Request) (kmsg.Response, error) {
						if broker == 2 {
							time.Sleep(c.slow)
						}
						return nil, nil
					}
				})
				for i, want := range c.want {
					sample := s.Sweep(ctx)
					if got := missed(sample); got != want {
						t.Errorf("sweep %d: missed %s, want %s", i, got, want)
					}
					time.Sleep(9 * time.Second)
				}
				cancel()
				s.brokers.Wait()
			})
		})
	}
}

// A refused connection does not delay the sweep.
func TestDeadBrokerLosesOnlyItsOwnSamples(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		sim, s := hanging(t)
		// Without a producer to look up, the transactions collector needs no coordinator.
		edit(sim, func(r *kmsg.DescribeProducersResponse) { r.Topics[0].Partitions[0].ActiveProducers = nil })
		o := &recorder{}
		s.options.Observer = o
		sim.set(func() { sim.dead[1] = true }) // it is also the Metadata source
		for i := range 3 {
			begun := time.Now()
			sample := s.Sweep(t.Context())
			if took := time.Since(begun); took > 20*time.Millisecond {
				t.Errorf("sweep %d took %v", i, took)
			}
			if got, want := missed(sample), "[broker 1: unreachable 1]"; got != want {
				t.Errorf("sweep %d: missed %s, want %s", i, got, want)
			}
			if got := showOffsets(partition(t, sample, "orders", 1)); got != "0 5 7 7" {
				t.Errorf("sweep %d: offsets %s of a broker beside it", i, got)
			}
			for j, want := range []string{"replicas true ", "offsets false ", "transactions true ", "groups false "} {
				if got := o.collectors[4*i+j]; !strings.HasPrefix(got, want) {
					t.Errorf("sweep %d: collector %s, want %s", i, got, want)
				}
			}
		}
		sim.set(func() { sim.dead[1] = false })
		if sample := s.Sweep(t.Context()); len(sample.Missed) > 0 {
			t.Errorf("missed %s after it came back", missed(sample))
		}
		s.brokers.Wait()
	})
}

// If a broker dies during a sweep, the same sweep reads its partitions from the
// new leaders.
func TestBrokerDiesInTheSweep(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		sim, s := hanging(t)
		sim.before = func(broker int32, req kmsg.Request) (kmsg.Response, error) {
			r, ok := req.(*kmsg.ListOffsetsRequest)
			if !ok || broker != 2 || stepOf(r) != lastStable {
				return nil, nil
			}
			sim.set(func() {
				sim.dead[2] = true
				sim.topics["orders"].move(1, 3)
				sim.topics["orders"].write(batchOf{}, 1)
			})
			return nil, errRefused
		}
		sample := s.Sweep(t.Context())
		if got, want := showOffsets(partition(t, sample, "orders", 1)), "0 5 8 8"; got != want {
			t.Errorf("offsets %s, want %s", got, want)
		}
		if got, want := missed(sample), "[broker 2: unreachable 1]"; got != want {
			t.Errorf("missed %s, want %s", got, want)
		}
		s.brokers.Wait()
	})
}

// A broker that responds just within each timeout delays the others by at most
// half the deadline, and its partitions are still read.
func TestSlowBrokerIsCutAtHalfTheDeadline(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		sim, _ := hanging(t)
		s := NewSweeper(sim, Options{Deadline: 7500 * time.Millisecond, BrokerTimeout: time.Second, Disabled: noLookUps})
		sim.set(func() {
			sim.emptyGroup("n2", 2).joinConsumer("m0")
			sim.before = func(broker int32, req kmsg.Request) (kmsg.Response, error) {
				if broker == 2 && req.Key() != kmsg.Metadata.Int16() {
					time.Sleep(950 * time.Millisecond)
				}
				return nil, nil
			}
		})
		sample := s.Sweep(t.Context())
		if got, want := missed(sample), "[broker 2: deadline 1]"; got != want {
			t.Errorf("missed %s, want %s", got, want)
		}
		if g := groupNamed(sample, "g2"); g != nil && g.CommitsRead {
			t.Errorf("group %s of the slow broker was not left out", showGroup(g))
		}
		if got, want := showOffsets(partition(t, sample, "orders", 1)), "0 5 7 7"; got != want {
			t.Errorf("offsets %s of the slow broker, want %s", got, want)
		}
		if got := showOffsets(partition(t, sample, "orders", 0)); got != "0 5 7 7" {
			t.Errorf("offsets %s of a broker beside it", got)
		}
		if took := partition(t, sample, "orders", 0).HighWatermark.Within.Sent.Sub(partition(t, sample, "orders", 1).LogStart.Within.Answered); took > 3280*time.Millisecond {
			t.Errorf("the others went on after %v", took)
		}
		s.brokers.Wait()
	})
}

// A sweep ends even if every broker is slow. Reaching the deadline does not
// count as a broker failure.
func TestDeadlineEndsASweep(t *testing.T) {
	for _, serial := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			sim := newCluster(t, 3)
			sim.topic("orders", 3)
			sim.group("g", 1)
			sim.latency = 900 * time.Millisecond
			s := NewSweeper(sim, Options{Period: 4 * time.Second, Deadline: 3 * time.Second, BrokerTimeout: time.Second, Serial: serial})
			begun := time.Now()
			sample := s.Sweep(t.Context())
			if took := time.Since(begun); took > 3*time.Second {
				t.Errorf("serial %v: took %v, beyond the deadline", serial, took)
			}
			if !sample.Cluster.IsKnown() || !strings.Contains(missed(sample), "deadline") || strings.Contains(missed(sample), "timeout") {
				t.Errorf("serial %v: missed %s, cluster %v", serial, missed(sample), sample.Cluster)
			}
			s.brokers.Wait()
			synctest.Wait()
			for _, id := range sim.brokers {
				if s.brokers.Suspended(id) {
					t.Errorf("serial %v: broker %d is suspended, though it was only cut short", serial, id)
				}
			}
		})
	}
}

// The first sweep tries the seeds in order.
func TestHangingSeed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithCancel(t.Context())
		sim := newCluster(t, 2)
		sim.topic("orders", 2)
		sim.hung[1] = true
		s := NewSweeper(sim, Options{})
		sample := s.Sweep(ctx)
		if got, want := missed(sample), "[bootstrap broker: timeout 1 broker 1: timeout 1]"; got != want {
			t.Errorf("missed %s, want %s", got, want)
		}
		if got := showOffsets(partition(t, sample, "orders", 1)); got != "0 5 7 7" {
			t.Errorf("offsets %s of the broker that answers", got)
		}
		cancel()
		s.brokers.Wait()
	})
}

// While one broker is unresponsive, blockers on other brokers are still
// classified. With the default timeout, this includes the sweep that detects
// the failure. With a timeout as long as the sweep, it starts with the next
// one. Only the unresponsive broker has errors.
func TestSilentBrokerAtAShortPeriod(t *testing.T) {
	for _, timeout := range []time.Duration{0, 250 * time.Millisecond, 375 * time.Millisecond} {
		for silent := int32(1); silent <= 3; silent++ {
			t.Run(fmt.Sprintf("%v, broker %d", timeout, silent), func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					ctx, cancel := context.WithCancel(t.Context())
					sim := newCluster(t, 3)
					sim.latency = time.Millisecond
					orders := sim.calm("orders", 3)
					for i := range int32(3) {
						sim.stateTopic().move(i, i+1) // the leader is also the coordinator
						sim.transaction(fmt.Sprint("x", i), orders, i)
						sim.group(fmt.Sprint("g", i), i+1).commit("orders", i, 3)
					}
					const period = 500 * time.Millisecond
					s := NewSweeper(sim, Options{Period: period, BrokerTimeout: timeout})
					tracker := tracker.New(lag.Settings{Period: period})
					for n := range 6 {
						if n == 1 {
							sim.set(func() { sim.hung[silent] = true })
						}
						begun := time.Now()
						v := tracker.Observe(s.Sweep(ctx))
						if took := time.Since(begun); timeout == 0 && took > 117*time.Millisecond {
							t.Errorf("sweep %d took %v, for more than a quarter of the deadline", n, took)
						}
						for i := range 3 {
							want := fmt.Sprintf("ongoing none x%d", i)
							if got := blocker(v, "orders", i); int32(i+1) != silent && got != want {
								t.Errorf("sweep %d: %s, want %s; missed %v", n, got, want, v.Missed)
							}
						}
						for _, m := range v.Missed {
							kind := lag.MissSuspended
							if n == 1 {
								kind = lag.MissTimeout
							}
							if m.Resource != lag.BrokerResource(silent) || m.Kind != kind {
								t.Errorf("sweep %d: missed %+v", n, m)
							}
						}
						if n > 0 && len(v.Missed) == 0 {
							t.Errorf("sweep %d: nothing missed of a silent broker", n)
						}
						time.Sleep(period - time.Since(begun))
					}
					cancel()
					s.brokers.Wait()
				})
			})
		}
	}
}

// When brokers are queried serially, only the one that timed out enters
// backoff. Brokers that were skipped for lack of time do not.
func TestSkippedBrokerIsNotSuspended(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithCancel(t.Context())
		sim := newCluster(t, 3)
		sim.latency = time.Millisecond
		sim.topic("orders", 3)
		s := NewSweeper(sim, Options{Period: 500 * time.Millisecond, BrokerTimeout: 250 * time.Millisecond, Serial: true})
		s.Sweep(ctx)
		sim.set(func() {
			sim.before = func(broker int32, req kmsg.Request) (kmsg.Response, error) {
				if req.Key() == kmsg.Metadata.Int16() {
					sim.set(func() { sim.hung[1] = true }) // from the next request on
				}
				return nil, nil
			}
		})
		if got, want := missed(s.Sweep(ctx)), "[broker 2: deadline 1 broker 3: deadline 1 broker 1: timeout 1]"; got != want {
			t.Errorf("missed %s, want %s", got, want)
		}
		for _, id := range sim.brokers {
			if got := s.brokers.Suspended(id); got != (id == 1) {
				t.Errorf("broker %d: suspended is %v", id, got)
			}
		}
		cancel()
		s.brokers.Wait()
	})
}

// A broker that returns an error for Metadata or ListOffsets is not treated as
// unreachable.
func TestErrorResponsesDoNotMeanUnreachable(t *testing.T) {
	sim := newCluster(t, 2)
	sim.topic("orders", 2)
	s := NewSweeper(sim, Options{})
	if sample := s.Sweep(t.Context()); sample.Offsetless != "" {
		t.Errorf("offsetless: %s", sample.Offsetless)
	}
	sim.fail(0, simkafka.ErrUnknownServerError, kmsg.ListOffsets)
	text := kafka.CodeName(-1)
	if got, want := s.Sweep(t.Context()).Offsetless, "broker 1: ListOffsets: "+text+"\nbroker 2: ListOffsets: "+text; got != want {
		t.Errorf("offsetless %q, want %q", got, want)
	}
	sim.fail(0, simkafka.ErrUnknownServerError, kmsg.Metadata)
	v := tracker.New(lag.Settings{Period: s.options.Period}).Observe(s.Sweep(t.Context()))
	if got, want := v.Failure, "broker 1: Metadata: "+text+"\nbroker 2: Metadata: "+text+"\nbootstrap broker: Metadata: "+text; got != want {
		t.Errorf("failure %q, want %q", got, want)
	}
	if got, want := v.FailureTitle(), "the brokers answered Metadata with errors"; got != want {
		t.Errorf("title %q, want %q", got, want)
	}
}
