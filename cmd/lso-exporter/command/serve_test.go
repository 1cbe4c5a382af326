package command

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/lso-exporter/lso-exporter/collector"

	dto "github.com/prometheus/client_model/go"
	"github.com/prometheus/common/expfmt"
	"github.com/prometheus/common/model"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/lso-exporter/lso-exporter/cmd/lso-exporter/cli"
	"github.com/lso-exporter/lso-exporter/internal/connect/socket"
	"github.com/lso-exporter/lso-exporter/metrics"
	"github.com/lso-exporter/lso-exporter/simbroker"
	"github.com/lso-exporter/lso-exporter/simbroker/kafka"
	"github.com/lso-exporter/lso-exporter/test/kit"
	"github.com/lso-exporter/lso-exporter/test/memnet"
)

// site is a simulated cluster of three brokers, with a client and a running exporter.
type site struct {
	t       *testing.T
	cluster *simbroker.Cluster
	client  *kgo.Client
	admin   *kadm.Client
	base    string // of the exporter's pages
	log     *journal
	stop    func() // ends the exporter before the test does
	stdin   string // of its commands
}

// startCluster starts a cluster that closes with the test.
func startCluster(t *testing.T, config simbroker.Config) *simbroker.Cluster {
	t.Helper()
	config.ListenAddress, config.Listen = "127.0.0.1:0", socket.Listen
	cluster, err := simbroker.Start(config)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := cluster.Close(); err != nil {
			t.Error(err)
		}
	})
	return cluster
}

// newCluster starts three brokers.
func newCluster(t *testing.T) *simbroker.Cluster {
	return startCluster(t, simbroker.Config{Brokers: 3, Properties: map[string]string{"offsets.topic.num.partitions": "3"}})
}

// connect returns a client that closes with the test.
func connect(t *testing.T, cluster *simbroker.Cluster, options ...kgo.Opt) *kgo.Client {
	t.Helper()
	client, err := kgo.NewClient(append(options, kgo.SeedBrokers(cluster.Bootstrap()...), kgo.Dialer(socket.Dial))...)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(client.Close)
	return client
}

// newSite starts the exporter with default settings. Everything stops with the test.
func newSite(t *testing.T, cluster *simbroker.Cluster, arguments ...string) *site {
	t.Helper()
	return newSiteWith(t, cluster, nil, arguments...)
}

// newSiteWith is newSite with environment variables.
func newSiteWith(t *testing.T, cluster *simbroker.Cluster, environment []string, arguments ...string) *site {
	t.Helper()
	if !strings.Contains(strings.Join(arguments, " "), "--kafka.brokers") {
		arguments = append(arguments, "--kafka.brokers="+strings.Join(cluster.Bootstrap(), ","))
	}
	s := siteOf(t, cluster)
	s.startExporter(&cli.Process{Environment: environment}, arguments...)
	return s
}

// siteOf returns a site without an exporter.
func siteOf(t *testing.T, cluster *simbroker.Cluster) *site {
	t.Helper()
	client := connect(t, cluster, kgo.RecordPartitioner(kgo.ManualPartitioner()))
	return &site{t: t, cluster: cluster, client: client, admin: kadm.NewClient(client)}
}

// startExporter runs serve as the process p, and waits until it listens. It stops with the test, and
// must then exit with 0.
func (s *site) startExporter(p *cli.Process, flags ...string) {
	s.t.Helper()
	arguments := append([]string{"serve", "--log.format=json"}, flags...)
	if !strings.Contains(strings.Join(flags, " "), "--web.listen-address") {
		arguments = append(arguments, "--web.listen-address=127.0.0.1:0")
	}
	stop, cancel := context.WithCancel(context.Background())
	reader, writer := io.Pipe()
	p.Stop, p.Stdout, p.Stderr = stop, io.Discard, writer
	done := make(chan int, 1)
	go func() {
		done <- Run(p, arguments)
		writer.Close()
	}()
	s.log = newJournal(reader)
	s.stop = sync.OnceFunc(func() {
		cancel()
		s.log.count("")
		if status := <-done; status != cli.ExitOK {
			s.t.Errorf("serve ended with status %d", status)
		}
	})
	s.t.Cleanup(s.stop)
	s.base = "http://" + s.log.await(s.t, "Listening on")["address"].(string)
}

// logged counts the log lines so far that contain a text.
func (s *site) logged(text string) (n int) {
	for len(s.log.lines) > 0 {
		s.log.seen = append(s.log.seen, <-s.log.lines)
	}
	for _, line := range s.log.seen {
		if strings.Contains(fmt.Sprint(line), text) {
			n++
		}
	}
	return n
}

// page is a scrape response: values by series, in PromQL notation.
type page map[string]float64

func (s *site) scrape() page {
	s.t.Helper()
	status, body := get(s.t, s.base+"/metrics")
	if status != http.StatusOK {
		s.t.Fatalf("a scrape returned status %d", status)
	}
	parser := expfmt.NewTextParser(model.UTF8Validation)
	families, err := parser.TextToMetricFamilies(strings.NewReader(body))
	if err != nil {
		s.t.Fatalf("a page that cannot be parsed: %v", err)
	}
	values := make(page)
	for name, family := range families {
		for _, m := range family.GetMetric() {
			values[series(name, m)] = m.GetGauge().GetValue() + m.GetCounter().GetValue()
		}
	}
	return values
}

func series(name string, m *dto.Metric) string {
	labels := make([]string, len(m.GetLabel()))
	for i, pair := range m.GetLabel() {
		labels[i] = fmt.Sprintf("%s=%q", pair.GetName(), pair.GetValue())
	}
	slices.Sort(labels)
	return name + "{" + strings.Join(labels, ",") + "}"
}

// patience is the simulated time that a test waits for a condition.
const patience = 5 * time.Minute

// await scrapes until want accepts the response, and returns it. want returns a
// description of the mismatch, or "".
func (s *site) await(want func(page) string) page {
	s.t.Helper()
	var p page
	kit.Await(s.t, patience, 2*time.Second, func() string {
		p = s.scrape()
		return want(p)
	})
	return p
}

// has requires the given values.
func has(want page) func(page) string {
	return func(p page) string {
		for name, value := range want {
			if got, ok := p[name]; !ok || got != value {
				return fmt.Sprintf("%s %v (last: %v, there: %v)", name, value, got, ok)
			}
		}
		return ""
	}
}

// offsets requires the four offsets of a partition. The value none requires an
// absent series.
func offsetsOf(topic string, partition int, values ...float64) page {
	want := make(page)
	names := []string{"log_start_offset", "last_stable_offset", "high_watermark", "log_end_offset"}
	for i, v := range values {
		want[fmt.Sprintf(`kafka_partition_%s{partition="%d",topic=%q}`, names[i], partition, topic)] = v
	}
	return want
}

// create creates a topic of which partition i is on the brokers replicas[i].
func (s *site) create(topic string, replicas ...[]int32) {
	s.t.Helper()
	kit.Create(s.t, s.client, kit.Placed(topic, replicas...))
}

// produce writes n records to a partition.
func (s *site) produce(topic string, partition int32, n int) {
	s.t.Helper()
	records := make([]*kgo.Record, n)
	for i := range records {
		records[i] = &kgo.Record{Topic: topic, Partition: partition, Value: []byte("v")}
	}
	if err := s.client.ProduceSync(s.t.Context(), records...).FirstErr(); err != nil {
		s.t.Fatal(err)
	}
}

// commit commits an offset of a group without members.
func (s *site) commit(group, topic string, partition int32, offset int64) {
	s.t.Helper()
	var o kadm.Offsets
	o.Add(kadm.Offset{Topic: topic, Partition: partition, At: offset, LeaderEpoch: -1})
	committed, err := s.admin.CommitOffsets(s.t.Context(), group, o)
	if err == nil {
		err = committed.Error()
	}
	if err != nil {
		s.t.Fatalf("commit for %q: %v", group, err)
	}
}

// everywhere is an assignment of one partition to all brokers, led by the first.
func everywhere(first int32) []int32 {
	return []int32{first, first%3 + 1, (first+1)%3 + 1}
}

// The exporter starts with all brokers offline, reports this and recovers when
// they come online.
func TestRecoversWhenBrokersStart(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		cluster := newCluster(t)
		for id := range 3 {
			if err := cluster.Kill(kafka.BrokerID(id + 1)); err != nil {
				t.Fatal(err)
			}
		}
		s := newSite(t, cluster)
		s.await(has(page{"lso_exporter_last_sweep_success{}": 0, `lso_exporter_sweeps_total{result="complete"}`: 0}))
		ready := func(status int, reason string) {
			t.Helper()
			kit.Await(t, patience, 2*time.Second, func() string {
				got, body := get(t, s.base+"/readyz")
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
		s.await(has(page{"lso_exporter_last_sweep_success{}": 1}))
	})
}

// A leaderless partition has no offsets and counts as an error. It neither affects
// other partitions nor slows scrapes.
func TestLeaderlessPartition(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		s := newSite(t, newCluster(t))
		s.create("orders", []int32{1}, []int32{2}, []int32{3})
		for partition := range int32(3) {
			s.produce("orders", partition, 10*int(partition+1))
			s.commit("billing", "orders", partition, 5)
		}
		lags := page{
			`kafka_group_partition_hwm_lag{group="billing",partition="0",topic="orders"}`: 5,
			`kafka_group_partition_hwm_lag{group="billing",partition="2",topic="orders"}`: 25,
		}
		sum := `kafka_group_topic_hwm_lag{group="billing",topic="orders"}`
		s.await(has(page{sum: 5 + 15 + 25}))
		s.await(has(lags))

		if err := s.cluster.Kill(2); err != nil {
			t.Fatal(err)
		}
		leader := `kafka_partition_leader{partition="1",topic="orders"}`
		p := s.await(func(p page) string {
			if _, there := p[leader]; there {
				return "no " + leader
			}
			return has(lags)(p)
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
			if lacks := has(offsetsOf("orders", partition, 0, n, n, n))(p); lacks != "" {
				t.Errorf("lacks %s", lacks)
			}
		}
		s.await(func(p page) string {
			if p[`lso_exporter_errors_total{kind="no_leader"}`] > 0 {
				return ""
			}
			return "an error counted"
		})

		if err := s.cluster.Start(2); err != nil {
			t.Fatal(err)
		}
		s.await(has(page{leader: 2, sum: 5 + 15 + 25, "lso_exporter_last_sweep_success{}": 1}))
	})
}

// A hanging broker does not slow scrapes, or delay or drop other brokers'
// samples.
func TestHungBroker(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		s := newSite(t, newCluster(t))
		s.create("orders", []int32{1}, []int32{2})
		s.produce("orders", 0, 10)
		s.produce("orders", 1, 10)
		s.await(has(offsetsOf("orders", 0, 0, 10, 10, 10)))
		if err := s.cluster.Pause(2); err != nil {
			t.Fatal(err)
		}
		ended := "lso_exporter_last_sweep_timestamp_seconds{}"
		other := `kafka_partition_high_watermark{partition="0",topic="orders"}`
		hung := `kafka_partition_high_watermark{partition="1",topic="orders"}`
		gone, sweeps, last := false, 0, 0.0
		s.await(func(p page) string {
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
		if err := s.cluster.Resume(2); err != nil {
			t.Fatal(err)
		}
		s.await(has(page{other: 10, hung: 10, "lso_exporter_last_sweep_success{}": 1}))
	})
}

// Deleted topics and groups have no series after the next sweep. A group that lost its
// members keeps its lag.
func TestSeriesLiveAsLongAsTheirObject(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		s := newSite(t, newCluster(t))
		s.create("orders", everywhere(1))
		s.create("temporary", everywhere(2))
		s.produce("orders", 0, 100)
		s.produce("temporary", 0, 1)
		s.commit("leaving", "temporary", 0, 1)

		member := connect(t, s.cluster, kgo.ConsumerGroup("billing"), kgo.ConsumeTopics("orders"))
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
		s.await(has(page{`kafka_group_members{group="billing"}`: 1, `kafka_group_state{group="billing",state="Stable"}`: 1, lag: 0}))

		member.Close()
		s.produce("orders", 0, 500)
		s.await(has(page{`kafka_group_members{group="billing"}`: 0, `kafka_group_state{group="billing",state="Empty"}`: 1, lag: 500}))

		s.await(has(page{`kafka_group_partition_committed_offset{group="leaving",partition="0",topic="temporary"}`: 1}))
		if _, err := s.admin.DeleteGroup(t.Context(), "leaving"); err != nil {
			t.Fatal(err)
		}
		if _, err := s.admin.DeleteTopic(t.Context(), "temporary"); err != nil {
			t.Fatal(err)
		}
		s.await(func(p page) string {
			for name := range p {
				if strings.Contains(name, `"leaving"`) || strings.Contains(name, `"temporary"`) {
					return "no " + name
				}
			}
			return has(page{lag: 500, "lso_exporter_last_sweep_success{}": 1})(p)
		})
	})
}

// Names with unusual characters reach the scrape response unchanged.
func TestOddNamesOfGroups(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		s := newSite(t, newCluster(t))
		s.create("orders", everywhere(1))
		s.produce("orders", 0, 10)
		want := make(page)
		for _, group := range []string{
			`"`, `\`, `\"`, "\n", "a\nb", "a:b", "{}", "ünï界",
			"Source: Custom Source -> Sink: Unnamed-7df19f87deec5680128845fd9a6ca18d-1",
			strings.Repeat("x", metrics.MaxLabelBytes),
		} {
			s.commit(group, "orders", 0, 4)
			want[fmt.Sprintf(`kafka_group_partition_lso_lag{group=%q,partition="0",topic="orders"}`, group)] = 6
		}
		long := strings.Repeat("y", 2000)
		s.commit(long, "orders", 0, 3)
		s.commit(long+"z", "orders", 0, 2)
		for group, lag := range map[string]float64{long: 7, long + "z": 8} {
			shown, _ := metrics.LabelValue(group)
			want[fmt.Sprintf(`kafka_group_partition_lso_lag{group=%q,partition="0",topic="orders"}`, shown)] = lag
		}
		want[`lso_exporter_altered_label_values{label="group"}`] = 2
		s.await(has(want))
	})
}

// Topics and groups that are filtered out leave no trace.
func TestFilteredNames(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		s := newSite(t, newCluster(t), "--topics.exclude=__.*|secret", "--groups.include=b.*", "--cluster=blue")
		for _, topic := range []string{"orders", "secret"} {
			s.create(topic, everywhere(1))
			s.produce(topic, 0, 10)
			s.commit("billing", topic, 0, 4)
			s.commit("shadow", topic, 0, 4)
		}
		p := s.await(has(page{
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
			status <- Run(p, []string{"--kafka.brokers=" + address, "--web.listen-address=127.0.0.1:0", "--sweep.interval=500ms", "--log.format=json"})
			writer.Close()
		}()
		log := newJournal(reader)
		listening := log.await(t, "Listening on")
		base := "http://" + listening["address"].(string)
		// The reason is logged once, however many sweeps fail.
		if reason, _ := log.await(t, "no broker reachable")["reason"].(string); !strings.Contains(reason, "refused") {
			t.Errorf("logged the reason %q, want that the connection was refused", reason)
		}
		code, body := get(t, base+"/readyz")
		if code != http.StatusServiceUnavailable || !strings.Contains(body, "no broker reachable") || !strings.Contains(body, "refused") {
			t.Errorf("/readyz: %d %q, want 503 and the reason", code, body)
		}
		code, body = get(t, base+"/healthz")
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
			code, body = get(t, base+"/metrics")
			if code != http.StatusOK || strings.Contains(body, "\nkafka_") {
				t.Fatalf("/metrics: %d\n%s", code, body)
			}
		}
		cancel()
		if n := log.count("no broker reachable"); n != 1 {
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
