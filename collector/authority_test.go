package collector

import (
	"math"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/collector/internal/kafka"
	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/simbroker"
)

// foreign returns another cluster with the same addresses and topics.
func foreign(t *testing.T) *cluster {
	sim := startCluster(t, simbroker.Config{Brokers: 3, Seed: 1})
	sim.stateTopic()
	sim.calm("orders", 3)
	sim.group("a-foreign-group", 3).commit("orders", 0, 2)
	return sim
}

func clusterID(v *lag.View) string {
	cluster, _ := v.Cluster.Get()
	return cluster.ID
}

func TestBrokerOfAnotherClusterIsRejected(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		sim, w := troubled(t), new(wired)
		r := started(t, w.client(t, sim), Options{})
		time.Sleep(25 * time.Second)
		w.route(3, foreign(t), true)
		for range 8 {
			time.Sleep(10 * time.Second)
			v := r.View()
			if got := missed(lag.Sample{Missed: v.Missed}); got != "[broker 3: wrong_cluster 1]" || clusterID(v) != *sim.metadata().ClusterID || v.PartitionsRead() != 4 || len(v.Groups) != 1 {
				t.Fatalf("cluster %s: %s, %d groups, missed %s", clusterID(v), summary(v), len(v.Groups), got)
			}
		}
		w.route(3, sim, false)
		time.Sleep(10 * time.Second)
		holds(t, r, time.Minute, allData, true)
	})
}

func TestBootstrapAddressDefinesTheCluster(t *testing.T) {
	for name, oldClusterEnds := range map[string]bool{"replaced": true, "moved": false} {
		inBubble(t, name, func(t *testing.T) {
			w, other := new(wired), foreign(t)
			r := started(t, w.client(t, troubled(t)), Options{})
			time.Sleep(5 * time.Second)
			for id := range int32(4) {
				w.route(id, other, oldClusterEnds)
			}
			time.Sleep(10 * time.Second)
			if !oldClusterEnds {
				time.Sleep(70 * time.Second)
			}
			holds(t, r, time.Minute, allOffsets+", lag 3, -", true)
			if got := clusterID(r.View()); got != *other.metadata().ClusterID {
				t.Errorf("cluster %s", got)
			}
		})
	}
}

// A former coordinator returns old offsets without an error.
func TestOffsetsComeFromTheCurrentCoordinator(t *testing.T) {
	for _, former := range []int32{1, 3} {
		for _, listed := range []bool{true, false} {
			sim, old := newCluster(t, 3), newCluster(t, 3)
			sim.calm("orders", 1)
			old.calm("orders", 1)
			current := sim.group("g", 2).commit("orders", 0, 6)
			if !listed {
				sim.reveal(onTopics, kafka.ConsumerOffsetsTopic)
				current.unlist()
			}
			old.group("g", former).commit("orders", 0, 1)
			sim.before = func(broker int32, req kmsg.Request) (kmsg.Response, error) {
				if broker == former && slices.Contains([]string{"ListGroups", "DescribeGroups", "OffsetFetch"}, callName(req)) {
					return old.Request(t.Context(), broker, req)
				}
				return nil, nil
			}
			sample := NewSweeper(sim, Options{Serial: true}).Sweep(t.Context())
			if g := groupNamed(sample, "g"); !strings.HasSuffix(showGroup(g), "orders-0@6") || g.Coordinator != 2 || len(sample.Missed) > 0 {
				t.Errorf("former coordinator %d, listed %v: %s, missed %s", former, listed, showGroup(g), missed(sample))
			}
		}
	}
}

func TestAuditWithoutTheBootstrapBroker(t *testing.T) {
	sim := troubled(t)
	r := NewRunner(sim, Options{Serial: true})
	r.Sweep(t.Context())
	sim.dead[1] = true
	sim.before = func(broker int32, _ kmsg.Request) (kmsg.Response, error) {
		if broker < 0 {
			return nil, errRefused
		}
		return nil, nil
	}
	r.Audit(t.Context())
	r.Sweep(t.Context())
	if a := r.View().Audit; a.Failure != "" || len(a.Checks) != len(lag.CheckNames()) || a.Sight.AllTopics != lag.Known(true) {
		t.Errorf("audit %+v", a)
	}
}

func TestRedpandaLimitsAreUnknown(t *testing.T) {
	sim := newCluster(t, 1)
	sim.topic("orders", 1)
	edit(sim, func(r *kmsg.MetadataResponse) { r.ClusterID = new("redpanda.1") })
	edit(sim, func(r *kmsg.DescribeProducersResponse) {
		r.Topics[0].Partitions[0].ActiveProducers[0].CurrentTxnStartOffset = -1
	})
	r := NewRunner(sim, Options{Serial: true})
	r.Sweep(t.Context())
	if v := r.View(); v.Topics[0].Partitions[0].LogEnd.IsKnown() || blocker(v, "orders", 0) != "unknown api_missing" {
		t.Errorf("log end %v, blocker %s", v.Topics[0].Partitions[0].LogEnd, blocker(v, "orders", 0))
	}
	if p := r.auditor.Audit(t.Context()).Topics[0].Partitions[0]; p.Transactional.IsKnown() {
		t.Errorf("an idle producer without a coordinator epoch: transactional is %v", p.Transactional)
	}
}

// A two-phase commit (KIP-939) has the largest timeout and is never aborted.
func TestTwoPhaseCommitHasNoDeadline(t *testing.T) {
	w, _ := pinnedFor(t, math.MaxInt32*time.Millisecond, Options{})
	w.now = w.now.Add(30 * 24 * time.Hour)
	if v := w.sweep(); blocker(v, "orders", 0) != "ongoing none x" || v.Topics[1].Partitions[0].Blocker.Deadline.IsKnown() {
		t.Errorf("blocker %+v", v.Topics[1].Partitions[0].Blocker)
	}
}

func TestHiddenInternalTopics(t *testing.T) {
	sim := newCluster(t, 2)
	sim.hide(onTopics, "__*")
	sim.transaction("x", sim.calm("orders", 2), 0)
	sim.group("g", 2).commit("orders", 0, 3).commitPending("orders", 1)
	sample := NewSweeper(sim, Options{Serial: true, CensusPeriod: time.Minute}).Sweep(t.Context())
	if got := pendingOf(sample, "g"); got != "[{orders [1]}]" {
		t.Errorf("pending %s", got)
	}
	if ids, _ := sample.Census.IDs.Get(); !slices.Contains(ids, lag.IDCount{State: lag.Ongoing, Application: "other", Count: 1}) {
		t.Errorf("IDs %v", ids)
	}
}
