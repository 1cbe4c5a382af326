package monitor_test

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/lso-exporter/lso-exporter/cmd/lso-exporter/cli"
	"github.com/lso-exporter/lso-exporter/cmd/lso-exporter/command"
	"github.com/lso-exporter/lso-exporter/collector"
	"github.com/lso-exporter/lso-exporter/internal/connect/socket"
	"github.com/lso-exporter/lso-exporter/metrics"
	"github.com/lso-exporter/lso-exporter/simbroker/kafka"
	"github.com/lso-exporter/lso-exporter/test/harness"
	"github.com/lso-exporter/lso-exporter/test/kit"
	"github.com/lso-exporter/lso-exporter/test/memnet"
)

// offsets requires the four offsets of a partition. The value none requires an
// absent series.
func offsetsOf(topic string, partition int, values ...float64) harness.Samples {
	want := make(harness.Samples)
	names := []string{"log_start_offset", "last_stable_offset", "high_watermark", "log_end_offset"}
	for i, v := range values {
		want[fmt.Sprintf(`kafka_partition_%s{partition="%d",topic=%q}`, names[i], partition, topic)] = v
	}
	return want
}

// The exporter starts with all brokers offline, reports this and recovers when
// they come online.
func TestRecoversWhenBrokersStart(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		cluster := harness.NewCluster(t)
		for id := range 3 {
			if err := cluster.Kill(kafka.BrokerID(id + 1)); err != nil {
				t.Fatal(err)
			}
		}
		s := harness.NewSite(t, cluster)
		s.Await(harness.Has(harness.Samples{"lso_exporter_last_sweep_success{}": 0, `lso_exporter_sweeps_total{result="complete"}`: 0}))
		ready := func(status int, reason string) {
			t.Helper()
			kit.Await(t, harness.Patience, 2*time.Second, func() string {
				got, body := harness.Get(t, s.URL+"/readyz")
				if got == status && strings.Contains(body, reason) {
					return ""
				}
				return fmt.Sprintf("/readyz: %d %q, want %d and %q", got, body, status, reason)
			})
		}
		ready(http.StatusServiceUnavailable, "no broker reachable")
		for id := range 3 {
			if err := cluster.Start(kafka.BrokerID(id + 1)); err != nil {
				t.Fatal(err)
			}
		}
		ready(http.StatusOK, "ready")
		s.Await(harness.Has(harness.Samples{"lso_exporter_last_sweep_success{}": 1}))
	})
}

// A leaderless partition has no offsets and counts as an error. It neither affects
// other partitions nor slows scrapes.
func TestLeaderlessPartition(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		s := harness.NewSite(t, harness.NewCluster(t))
		s.Create("orders", []int32{1}, []int32{2}, []int32{3})
		for partition := range int32(3) {
			s.Produce("orders", partition, 10*int(partition+1))
			s.Commit("billing", "orders", partition, 5)
		}
		lags := harness.Samples{
			`kafka_group_partition_hwm_lag{group="billing",partition="0",topic="orders"}`: 5,
			`kafka_group_partition_hwm_lag{group="billing",partition="2",topic="orders"}`: 25,
		}
		sum := `kafka_group_topic_hwm_lag{group="billing",topic="orders"}`
		s.Await(harness.Has(harness.Samples{sum: 5 + 15 + 25}))
		s.Await(harness.Has(lags))

		if err := s.Cluster.Kill(2); err != nil {
			t.Fatal(err)
		}
		leader := `kafka_partition_leader{partition="1",topic="orders"}`
		p := s.Await(func(p harness.Samples) string {
			if _, there := p[leader]; there {
				return "no " + leader
			}
			return harness.Has(lags)(p)
		})
		// Only the existence of partition 1 is still reported.
		for name := range p {
			if strings.Contains(name, `partition="1",topic="orders"`) &&
				!strings.HasPrefix(name, "kafka_partition_replicas{") && !strings.HasPrefix(name, "kafka_partition_in_sync_replicas{") &&
				!strings.HasPrefix(name, "kafka_group_partition_committed_offset{") {
				t.Errorf("%s has a sample", name)
			}
		}
		if value, there := p[sum]; there {
			t.Errorf("the sum of the group is %v although one of its parts is unknown", value)
		}
		for _, partition := range []int{0, 2} {
			n := float64(10 * (partition + 1))
			if lacks := harness.Has(offsetsOf("orders", partition, 0, n, n, n))(p); lacks != "" {
				t.Errorf("lacks %s", lacks)
			}
		}
		s.Await(func(p harness.Samples) string {
			if p[`lso_exporter_errors_total{kind="no_leader"}`] > 0 {
				return ""
			}
			return "an error counted"
		})

		if err := s.Cluster.Start(2); err != nil {
			t.Fatal(err)
		}
		s.Await(harness.Has(harness.Samples{leader: 2, sum: 5 + 15 + 25, "lso_exporter_last_sweep_success{}": 1}))
	})
}

// A hanging broker does not slow scrapes, or delay or drop other brokers'
// samples.
func TestHungBroker(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		s := harness.NewSite(t, harness.NewCluster(t))
		s.Create("orders", []int32{1}, []int32{2})
		s.Produce("orders", 0, 10)
		s.Produce("orders", 1, 10)
		s.Await(harness.Has(offsetsOf("orders", 0, 0, 10, 10, 10)))
		if err := s.Cluster.Pause(2); err != nil {
			t.Fatal(err)
		}
		ended := "lso_exporter_last_sweep_timestamp_seconds{}"
		other := `kafka_partition_high_watermark{partition="0",topic="orders"}`
		hung := `kafka_partition_high_watermark{partition="1",topic="orders"}`
		gone, sweeps, last := false, 0, 0.0
		s.Await(func(p harness.Samples) string {
			if p[other] != 10 {
				t.Errorf("%s is %v while another broker hangs", other, p[other])
			}
			if now := float64(time.Now().UnixMilli()) / 1000; p[ended] < now-20 {
				t.Errorf("the last sweep ended %v s ago", now-p[ended])
			}
			if _, there := p[hung]; !there {
				gone = true
			}
			if p[ended] != last {
				last = p[ended]
				sweeps++
			}
			if !gone || sweeps < 4 {
				return "four sweeps, and no sample of the hung broker"
			}
			return ""
		})
		if err := s.Cluster.Resume(2); err != nil {
			t.Fatal(err)
		}
		s.Await(harness.Has(harness.Samples{other: 10, hung: 10, "lso_exporter_last_sweep_success{}": 1}))
	})
}

// Deleted topics and groups have no series after the next sweep. A group that lost its
// members keeps its lag.
func TestSeriesLiveAsLongAsTheirObject(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		s := harness.NewSite(t, harness.NewCluster(t))
		s.Create("orders", harness.Everywhere(1))
		s.Create("temporary", harness.Everywhere(2))
		s.Produce("orders", 0, 100)
		s.Produce("temporary", 0, 1)
		s.Commit("leaving", "temporary", 0, 1)

		member := harness.Connect(t, s.Cluster, kgo.ConsumerGroup("billing"), kgo.ConsumeTopics("orders"))
		for n := 0; n < 100; {
			fetched := member.PollFetches(t.Context())
			if err := fetched.Err(); err != nil {
				t.Fatal(err)
			}
			n += fetched.NumRecords()
		}
		if err := member.CommitUncommittedOffsets(t.Context()); err != nil {
			t.Fatal(err)
		}
		lag := `kafka_group_partition_hwm_lag{group="billing",partition="0",topic="orders"}`
		s.Await(harness.Has(harness.Samples{`kafka_group_members{group="billing"}`: 1, `kafka_group_state{group="billing",state="Stable"}`: 1, lag: 0}))

		member.Close()
		s.Produce("orders", 0, 500)
		s.Await(harness.Has(harness.Samples{`kafka_group_members{group="billing"}`: 0, `kafka_group_state{group="billing",state="Empty"}`: 1, lag: 500}))

		s.Await(harness.Has(harness.Samples{`kafka_group_partition_committed_offset{group="leaving",partition="0",topic="temporary"}`: 1}))
		if _, err := s.Admin.DeleteGroup(t.Context(), "leaving"); err != nil {
			t.Fatal(err)
		}
		if _, err := s.Admin.DeleteTopic(t.Context(), "temporary"); err != nil {
			t.Fatal(err)
		}
		s.Await(func(p harness.Samples) string {
			for name := range p {
				if strings.Contains(name, `"leaving"`) || strings.Contains(name, `"temporary"`) {
					return "no " + name
				}
			}
			return harness.Has(harness.Samples{lag: 500, "lso_exporter_last_sweep_success{}": 1})(p)
		})
	})
}

// Names with unusual characters reach the scrape response unchanged.
func TestOddNamesOfGroups(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		s := harness.NewSite(t, harness.NewCluster(t))
		s.Create("orders", harness.Everywhere(1))
		s.Produce("orders", 0, 10)
		want := make(harness.Samples)
		for _, group := range []string{
			`"`, `\`, `\"`, "\n", "a\nb", "a:b", "{}", "ünï界",
			"Source: Custom Source -> Sink: Unnamed-7df19f87deec5680128845fd9a6ca18d-1",
			strings.Repeat("x", metrics.MaxLabelBytes),
		} {
			s.Commit(group, "orders", 0, 4)
			want[fmt.Sprintf(`kafka_group_partition_lso_lag{group=%q,partition="0",topic="orders"}`, group)] = 6
		}
		long := strings.Repeat("y", 2000)
		s.Commit(long, "orders", 0, 3)
		s.Commit(long+"z", "orders", 0, 2)
		for group, lag := range map[string]float64{long: 7, long + "z": 8} {
			shown, _ := metrics.LabelValue(group)
			want[fmt.Sprintf(`kafka_group_partition_lso_lag{group=%q,partition="0",topic="orders"}`, shown)] = lag
		}
		want[`lso_exporter_altered_label_values{label="group"}`] = 2
		s.Await(harness.Has(want))
	})
}

// Topics and groups that are filtered out leave no trace.
func TestFilteredNames(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		s := harness.NewSite(t, harness.NewCluster(t), "--topics.exclude=__.*|secret", "--groups.include=b.*", "--cluster=blue")
		for _, topic := range []string{"orders", "secret"} {
			s.Create(topic, harness.Everywhere(1))
			s.Produce(topic, 0, 10)
			s.Commit("billing", topic, 0, 4)
			s.Commit("shadow", topic, 0, 4)
		}
		p := s.Await(harness.Has(harness.Samples{
			`kafka_group_partition_lso_lag{cluster="blue",group="billing",partition="0",topic="orders"}`: 6,
			`kafka_group_orphan_commits{cluster="blue",group="billing"}`:                                 0,
			`lso_exporter_partitions{cluster="blue"}`:                                                    1,
			`lso_exporter_groups{cluster="blue"}`:                                                        1,
		}))
		for name := range p {
			if strings.Contains(name, "secret") || strings.Contains(name, "shadow") || strings.Contains(name, "__consumer_offsets") {
				t.Errorf("%s is shown", name)
			}
		}
	})
}

// If no broker responds, the exporter still serves, reports why it is not ready
// and shuts down on request.
func TestServeWithoutKafka(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		nobody, err := socket.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		address := nobody.Addr().String()
		nobody.Close()

		stop, cancel := context.WithCancel(context.Background())
		defer cancel()
		reader, writer := io.Pipe()
		p := &cli.Process{Stop: stop, Stdout: io.Discard, Stderr: writer}
		status := make(chan int, 1)
		go func() {
			status <- command.Run(p, []string{"--kafka.brokers=" + address, "--web.listen-address=127.0.0.1:0", "--sweep.interval=500ms", "--log.format=json"})
			writer.Close()
		}()
		log := harness.NewJournal(reader)
		listening := log.Await(t, "Listening on")
		base := "http://" + listening["address"].(string)
		// The reason is logged once, however many sweeps fail.
		if reason, _ := log.Await(t, "no broker reachable")["reason"].(string); !strings.Contains(reason, "refused") {
			t.Errorf("logged the reason %q, want that the connection was refused", reason)
		}
		code, body := harness.Get(t, base+"/readyz")
		if code != http.StatusServiceUnavailable || !strings.Contains(body, "no broker reachable") || !strings.Contains(body, "refused") {
			t.Errorf("/readyz: %d %q, want 503 and the reason", code, body)
		}
		code, body = harness.Get(t, base+"/healthz")
		if code != http.StatusOK {
			t.Errorf("/healthz: %d %q", code, body)
		}
		// Once a second sweep has failed, the reason was not logged a second time.
		again := regexp.MustCompile(`lso_exporter_sweeps_total\{result="failed"\} ([2-9]|\d\d+)\n`)
		deadline := time.After(10 * time.Second)
		for poll := time.NewTicker(20 * time.Millisecond); !again.MatchString(body); {
			select {
			case <-poll.C:
			case <-deadline:
				t.Fatalf("no second sweep:\n%s", body)
			}
			code, body = harness.Get(t, base+"/metrics")
			if code != http.StatusOK || strings.Contains(body, "\nkafka_") {
				t.Fatalf("/metrics: %d\n%s", code, body)
			}
		}
		cancel()
		if n := log.Count("no broker reachable"); n != 1 {
			t.Errorf("the reason was logged %d times", n)
		}
		if got := <-status; got != cli.ExitOK {
			t.Errorf("status %d after a stop, want 0", got)
		}
	})
}

// The exporter's own metrics name results as the collector does.
func TestSweepResults(t *testing.T) {
	got := strings.Join(metrics.SweepResults, " ")
	var want []string
	for _, r := range []collector.Result{collector.Complete, collector.Partial, collector.Failed, collector.Skipped} {
		want = append(want, string(r))
	}
	if got != strings.Join(want, " ") {
		t.Errorf("metrics.SweepResults is %q, want %q", got, want)
	}
}
