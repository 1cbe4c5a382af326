package e2e

import (
	"context"
	"fmt"
	"net"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/lso-exporter/lso-exporter/collector"
	"github.com/lso-exporter/lso-exporter/judge/alert"
	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/metrics"
	"github.com/lso-exporter/lso-exporter/simbroker"
	"github.com/lso-exporter/lso-exporter/test/kafka"
	"github.com/lso-exporter/lso-exporter/test/kit"
	"github.com/lso-exporter/lso-exporter/test/litmus"
)

// Three consumers share a group, each with an exporter scoped to its
// assignment. Together they export the same series as a cluster-wide exporter,
// without duplicates, before, during and after a rebalance.
func TestScopeOnSimulator(t *testing.T) {
	t.Parallel()
	sim, err := simbroker.Start(simbroker.Config{Brokers: 3, Properties: litmus.Properties(), ListenAddress: "127.0.0.1:0"})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { sim.Close() })
	tellScope(t, sim.Bootstrap())
}

func TestScopeOnKafka(t *testing.T) {
	kafka.Long(t)
	cluster := kafka.StartFor(t, kafka.Config{Version: kafka.Version(t), Brokers: 3, Properties: litmus.Properties()})
	tellScope(t, cluster.Bootstrap())
}

// scopeStory is a group with some running members, and its exporters.
type scopeStory struct {
	t         *testing.T
	bootstrap []string
	admin     *kadm.Client
	members   map[string]*kgo.Client // by host
	sidecars  map[string]*exporter
	whole     *exporter
	// rejoin, by host, keeps a member from rejoining while it is locked.
	rejoin map[string]*sync.Mutex
}

const (
	scopeTopic, scopeGroup = "scope-orders", "scope-billing"
	scopePartitions        = 6
)

func tellScope(t *testing.T, bootstrap []string) {
	s := &scopeStory{t: t, bootstrap: bootstrap, members: map[string]*kgo.Client{}, sidecars: map[string]*exporter{}, rejoin: map[string]*sync.Mutex{}}
	s.prepare()
	s.whole = s.exporter("whole", collector.Options{}, metrics.Options{})
	hosts := []string{"127.0.0.2", "127.0.0.3", "127.0.0.4"}
	for _, host := range hosts {
		ours := func(m lag.Member) bool { return m.Host == "/"+host }
		s.sidecars[host] = s.exporter(host, collector.Options{Assigned: ours}, metrics.Options{Scoped: true})
	}
	s.join(hosts[0])
	s.join(hosts[1])
	s.await("Stable", 2)
	s.compare("before", map[string]int{hosts[0]: 3, hosts[1]: 3, hosts[2]: 0})

	s.duringRebalance(hosts[1], func() {
		s.join(hosts[2])
		s.await("PreparingRebalance", 0)
		s.compare("while one joins", map[string]int{hosts[0]: 3, hosts[1]: 3, hosts[2]: 0})
	})
	s.await("Stable", 3)
	s.compare("after", map[string]int{hosts[0]: 2, hosts[1]: 2, hosts[2]: 2})

	s.duringRebalance(hosts[1], func() {
		s.members[hosts[0]].Close()
		s.await("PreparingRebalance", 0)
		s.compare("while one leaves", map[string]int{hosts[0]: 2, hosts[1]: 2, hosts[2]: 2})
	})
	s.await("Stable", 2)
	s.compare("in the end", map[string]int{hosts[0]: 0, hosts[1]: 3, hosts[2]: 3})
}

// duringRebalance keeps a member from rejoining, so that no rebalance ends while f runs.
func (s *scopeStory) duringRebalance(host string, f func()) {
	s.rejoin[host].Lock()
	defer s.rejoin[host].Unlock()
	f()
}

// prepare creates a topic with records and committed offsets on each partition.
func (s *scopeStory) prepare() {
	client := s.client("127.0.0.1", kgo.RecordPartitioner(kgo.ManualPartitioner()))
	s.admin = kadm.NewClient(client)
	ctx := s.t.Context()
	if _, err := s.admin.CreateTopic(ctx, scopePartitions, 1, nil, scopeTopic); err != nil {
		s.t.Fatal(err)
	}
	commits := kadm.Offsets{}
	for p := range int32(scopePartitions) {
		for range 10 + p {
			if err := client.ProduceSync(ctx, &kgo.Record{Topic: scopeTopic, Partition: p, Value: []byte("v")}).FirstErr(); err != nil {
				s.t.Fatal(err)
			}
		}
		commits.AddOffset(scopeTopic, p, int64(p), -1)
	}
	if err := s.admin.CommitAllOffsets(ctx, scopeGroup, commits); err != nil {
		s.t.Fatal(err)
	}
}

// client returns a client that connects from the given address.
func (s *scopeStory) client(host string, options ...kgo.Opt) *kgo.Client {
	dialer := &net.Dialer{LocalAddr: &net.TCPAddr{IP: net.ParseIP(host)}}
	client, err := kgo.NewClient(append(options, kgo.SeedBrokers(s.bootstrap...), kgo.Dialer(dialer.DialContext))...)
	if err != nil {
		s.t.Fatal(err)
	}
	s.t.Cleanup(client.Close)
	return client
}

// join starts a member, which reads nothing.
func (s *scopeStory) join(host string) {
	rejoin := new(sync.Mutex)
	s.rejoin[host] = rejoin
	revoked := func(context.Context, *kgo.Client, map[string][]int32) { rejoin.Lock(); defer rejoin.Unlock() }
	s.members[host] = s.client(host, kgo.ConsumerGroup(scopeGroup), kgo.ConsumeTopics(scopeTopic), kgo.DisableAutoCommit(),
		kgo.Balancers(kgo.RangeBalancer()), kgo.HeartbeatInterval(200*time.Millisecond), kgo.FetchMaxWait(200*time.Millisecond), kgo.OnPartitionsRevoked(revoked))
}

// exporter starts an exporter of the cluster.
func (s *scopeStory) exporter(name string, options collector.Options, page metrics.Options) *exporter {
	client, err := collector.NewKafka(kgo.SeedBrokers(s.bootstrap...))
	if err != nil {
		s.t.Fatal(err)
	}
	s.t.Cleanup(client.Close)
	options.Period, options.BrokerTimeout = time.Minute, 20*time.Second // for a busy machine
	return newExporter(s.t, name, client, time.Now, options, page)
}

// state describes the group.
func (s *scopeStory) state() kadm.DescribedGroup {
	groups, err := s.admin.DescribeGroups(s.t.Context(), scopeGroup)
	if err != nil {
		s.t.Fatal(err)
	}
	return groups[scopeGroup]
}

// await waits for the given state and member count.
func (s *scopeStory) await(state string, members int) {
	kit.Await(s.t, 30*time.Second, 20*time.Millisecond, func() string {
		if g := s.state(); g.State != state || members != 0 && len(g.Members) != members {
			return fmt.Sprintf("the group is %s with %d members, want %s with %d", g.State, len(g.Members), state, members)
		}
		return ""
	})
}

// compare sweeps with all exporters and compares the sidecars' series with
// those of the cluster-wide exporter. partitions is the expected count per
// sidecar.
func (s *scopeStory) compare(when string, partitions map[string]int) {
	s.t.Helper()
	whole := parsePage(s.whole.sweep())
	shown := map[string]float64{}
	for host, e := range s.sidecars {
		p := parsePage(e.sweep())
		if n := len(p["kafka_group_partition_hwm_lag"]); n != partitions[host] {
			s.t.Errorf("%s: %s shows %d partitions, want %d", when, host, n, partitions[host])
		}
		if missed := e.runner.View().Missed; len(missed) > 0 {
			s.t.Errorf("%s: %s missed %v", when, host, missed)
		}
		for name, samples := range p {
			// Every sidecar of a group says whether it runs. The rules remove these duplicates.
			if !strings.HasPrefix(name, "kafka_") || name == "kafka_group_running" {
				continue
			}
			for _, m := range samples {
				if labelsOf(m)["id"] == alert.CanaryID { // every exporter has it
					continue
				}
				series := fmt.Sprint(name, labelsOf(m))
				if _, twice := shown[series]; twice {
					s.t.Errorf("%s: %s is shown twice", when, series)
				}
				shown[series] = valueOf(m)
			}
		}
	}
	for _, name := range []string{
		"kafka_group_partition_committed_offset", "kafka_group_partition_hwm_lag", "kafka_group_partition_lso_lag",
		"kafka_partition_log_start_offset", "kafka_partition_last_stable_offset", "kafka_partition_high_watermark", "kafka_partition_log_end_offset", "kafka_partition_leader",
	} {
		n, sum, parts := 0, 0.0, 0.0
		for _, m := range whole[name] {
			if labelsOf(m)["topic"] != scopeTopic {
				continue // no sidecar exports the internal topics
			}
			n++
			sum += valueOf(m)
			series := fmt.Sprint(name, labelsOf(m))
			v, ok := shown[series]
			if !ok || v != valueOf(m) {
				s.t.Errorf("%s: %s is %v in part (%v), %v in all", when, series, v, ok, valueOf(m))
			}
			parts += v
		}
		if parts != sum {
			s.t.Errorf("%s: %s adds up to %v in parts, %v in all", when, name, parts, sum)
		}
		if n != scopePartitions {
			s.t.Errorf("%s: the exporter of all shows %d series of %s", when, n, name)
		}
	}
}
