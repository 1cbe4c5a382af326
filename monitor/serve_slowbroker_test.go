package monitor_test

import (
	"cmp"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/cmd/lso-exporter/cli"
	"github.com/lso-exporter/lso-exporter/internal/testutil/matrix"
	"github.com/lso-exporter/lso-exporter/simbroker"
	"github.com/lso-exporter/lso-exporter/test/harness"
	"github.com/lso-exporter/lso-exporter/test/kit"
	"github.com/lso-exporter/lso-exporter/test/memnet"
)

// The status page says that groups could not be read. It keeps their alerts, and the other groups.
func TestStatusPageWithASlowBroker(t *testing.T) {
	const notice = "groups could not be read"
	for name, c := range map[string]struct {
		slow simbroker.DelayRequests
		rows int
	}{
		"one coordinator":  {simbroker.DelayRequests{Broker: 2, APIs: []kmsg.Key{kmsg.OffsetFetch}}, 2},
		"one broker":       {simbroker.DelayRequests{Broker: 2}, 2},
		"all coordinators": {simbroker.DelayRequests{APIs: []kmsg.Key{kmsg.OffsetFetch}}, 0},
		"all brokers":      {},
	} {
		t.Run(name, func(t *testing.T) {
			if name != "one broker" {
				matrix.SkipUnlessFull(t)
			}
			memnet.Test(t, func(t *testing.T) {
				cluster, groups := harness.NewCluster(t), []string{"a", "b", "c"} // one per coordinator
				s := harness.NewSite(t, cluster, "--groups.commit-intervals=.* 10s")
				s.Create("orders", harness.Everywhere(1))
				s.Produce("orders", 0, 100)
				for offset := range int64(12) {
					for _, group := range groups {
						s.Commit(group, "orders", 0, offset)
					}
					time.Sleep(10 * time.Second)
				}
				time.Sleep(7 * time.Minute)
				check := func(when string, rows int) {
					_, page := harness.Get(t, s.URL+"/")
					_, page, _ = strings.Cut(page, "<main ")
					if strings.Contains(page, "HEALTHY") || strings.Contains(page, notice) != (rows < len(groups)) ||
						strings.Count(page, `data-label="Topic"><a`) != rows || strings.Count(page, "KafkaGroupStopped, critical") != len(groups) {
						t.Fatalf("%s: want %d groups with offsets, and all alerts:\n%s", when, rows, page)
					}
				}
				check("before", len(groups))
				c.slow.Delay = time.Minute
				remove := cluster.Install(c.slow)
				time.Sleep(30500 * time.Millisecond) // the last complete view has expired
				for range 90 {
					check("while slow", c.rows)
					time.Sleep(time.Second)
				}
				remove()
				time.Sleep(3 * time.Minute)
				check("afterwards", len(groups))
			})
		})
	}
}

// slowRole is what broker 3, the slow one, does in a cluster.
type slowRole struct{ leads, coordinates, bootstraps bool }

var slowRoles = map[string]slowRole{
	"leader":      {leads: true},
	"coordinator": {coordinates: true},
	"bootstrap":   {bootstraps: true},
	"everything":  {leads: true, coordinates: true, bootstraps: true},
}

// busySite is a cluster in which applications commit transactions and offsets on every topic and coordinator.
type busySite struct {
	*harness.Site
	role  slowRole
	ticks int64 // the HWM of the topic "clock", and the offset of a group on a healthy coordinator
}

const (
	clockHWM    = `kafka_partition_high_watermark{partition="0",topic="clock"}`
	clockOffset = `kafka_group_partition_committed_offset{group="a",partition="0",topic="clock"}`
	slowLSO     = `kafka_partition_last_stable_offset{partition="0",topic="on-3"}`
	slowOffset  = `kafka_group_partition_committed_offset{group="b",partition="0",topic="on-1"}`
	sweepsWork  = `lso_exporter_last_sweep_success{}`
)

func newBusySite(t *testing.T, role slowRole) *busySite {
	s := &busySite{Site: harness.NewUnmonitored(t, nil), role: role}
	s.Create("clock", harness.Everywhere(1))
	s.Create("on-1", harness.Everywhere(1))
	s.Commit("a", "clock", 0, 0)
	s.work("c", "on-1")
	if role.leads {
		s.Create("on-3", harness.Everywhere(3))
		s.work("d", "on-3")
	}
	if role.coordinates {
		s.work("b", "on-1")
	}
	found := s.Admin.FindGroupCoordinators(t.Context(), "a", "b", "c", "d")
	for group, c := range found {
		if (c.NodeID == 3) != (group == "b") {
			t.Fatalf("broker %d coordinates the group %s", c.NodeID, group)
		}
	}
	return s
}

// work runs an application that writes a transaction and commits an offset every five seconds, as far
// as the brokers' delays allow.
func (s *busySite) work(name, topic string) {
	writer := harness.Connect(s.T, s.Cluster, kgo.TransactionalID(name), kgo.TransactionTimeout(15*time.Minute),
		kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.RequestTimeoutOverhead(time.Minute))
	ctx := s.T.Context()
	go func() {
		for ; ctx.Err() == nil; time.Sleep(5 * time.Second) {
			record := &kgo.Record{Topic: topic, Value: []byte("v")}
			if writer.BeginTransaction() != nil || writer.ProduceSync(ctx, record).FirstErr() != nil || writer.EndTransaction(ctx, kgo.TryCommit) != nil {
				return
			}
			var offsets kadm.Offsets
			offsets.Add(kadm.Offset{Topic: topic, At: record.Offset + 1, LeaderEpoch: -1})
			if _, err := kadm.NewClient(writer).CommitOffsets(ctx, name, offsets); err != nil {
				return
			}
		}
	}()
}

// tick advances the topic "clock" and its group by one offset.
func (s *busySite) tick() {
	s.Produce("clock", 0, 1)
	s.ticks++
	// A client would sometimes ask the slow broker for the coordinator.
	commit := &kmsg.OffsetCommitRequest{Group: "a", Generation: -1, Topics: []kmsg.OffsetCommitRequestTopic{
		{Topic: "clock", Partitions: []kmsg.OffsetCommitRequestTopicPartition{{Offset: s.ticks, LeaderEpoch: -1}}},
	}}
	kit.Send(kit.Client{T: s.T, Cluster: s.Cluster, ID: "clock"}, 2, commit, 8, func(r *kmsg.OffsetCommitResponse) int16 { return r.Topics[0].Partitions[0].ErrorCode })
}

func (s *busySite) bootstrap() string {
	if s.role.bootstraps {
		return s.Cluster.Bootstrap()[2]
	}
	return s.Cluster.Bootstrap()[0]
}

func (s *busySite) serve() {
	s.URL = harness.NewSiteWith(s.T, s.Cluster, nil, "--kafka.brokers="+s.bootstrap()).URL
}

// watch scrapes every two seconds, and requires recent data of the healthy brokers, readiness, and neither
// an alert on an application nor a sign of a Kafka fault. It returns the last scrape.
func (s *busySite) watch(d time.Duration, also func(harness.Samples) string) (p harness.Samples) {
	s.T.Helper()
	s.tick()
	replaced := map[float64]time.Time{} // when each value of the clock stopped being true
	for began := time.Now(); time.Since(began) < d; time.Sleep(2 * time.Second) {
		replaced[float64(s.ticks)] = time.Now()
		s.tick()
		p = s.Scrape()
		fail := func(format string, arguments ...any) {
			s.T.Helper()
			_, ready := harness.Get(s.T, s.URL+"/readyz")
			s.T.Fatalf("after %v: %s\n%s", time.Since(began), fmt.Sprintf(format, arguments...), ready)
		}
		for _, name := range []string{clockHWM, clockOffset} {
			value, sampled := p[name]
			if !sampled {
				fail("no sample of %s", name)
			}
			if value < float64(s.ticks) && time.Since(cmp.Or(replaced[value], began)) > time.Minute {
				fail("%s is %v, which is older than a minute", name, value)
			}
		}
		if status, _ := harness.Get(s.T, s.URL+"/readyz"); status != http.StatusOK {
			fail("/readyz returns %d", status)
		}
		for name := range p {
			fault := strings.HasPrefix(name, "kafka_fault_") && !strings.HasPrefix(name, "kafka_fault_unseen_info") // that one follows failed first sweeps
			if fault || strings.HasPrefix(name, "kafka_alert_seconds") && strings.Contains(name, `due="true"`) && !strings.Contains(name, slowPage) {
				fail("exports %s", name)
			}
		}
		if problem := also(p); problem != "" {
			fail("%s", problem)
		}
	}
	return p
}

func anything(harness.Samples) string { return "" }

// readInTime requires the slow broker's data that fits into a sweep, at least in every second sweep.
func (s *busySite) readInTime(delay time.Duration) func(harness.Samples) string {
	fits := map[string]bool{slowLSO: s.role.leads && delay <= 9*time.Second, slowOffset: s.role.coordinates && delay <= 2*time.Second}
	read := map[string]time.Time{slowLSO: time.Now(), slowOffset: time.Now()}
	return func(p harness.Samples) string {
		for name, wanted := range fits {
			if _, sampled := p[name]; sampled {
				read[name] = time.Now()
			} else if wanted && time.Since(read[name]) > 70*time.Second {
				return "no sample of " + name
			}
		}
		return ""
	}
}

// forSlowBrokers runs a test for each delay and role.
func forSlowBrokers(t *testing.T, test func(s *busySite, delay time.Duration)) {
	for _, delay := range []time.Duration{2 * time.Second, 9 * time.Second, 25 * time.Second} {
		for name, role := range slowRoles {
			t.Run(fmt.Sprint(name, " ", delay), func(t *testing.T) {
				if name != "everything" {
					matrix.SkipUnlessFull(t)
				}
				memnet.Test(t, func(t *testing.T) { test(newBusySite(t, role), delay) })
			})
		}
	}
}

func TestBrokerBecomesSlowAndRecovers(t *testing.T) {
	forSlowBrokers(t, func(s *busySite, delay time.Duration) {
		s.serve()
		time.Sleep(5 * time.Second)
		s.watch(time.Minute, anything)
		remove := s.Cluster.Install(simbroker.DelayRequests{Broker: 3, Delay: delay})
		s.watch(2*time.Minute, anything)
		s.watch(6*time.Minute, s.readInTime(delay))
		remove()
		s.watch(90*time.Second, anything)
		s.watch(time.Minute, harness.Has(harness.Samples{sweepsWork: 1, `lso_exporter_sweep_interval_seconds{}`: 10}))
	})
}

func TestBrokerIsSlowFromTheStart(t *testing.T) {
	forSlowBrokers(t, func(s *busySite, delay time.Duration) {
		s.Cluster.Install(simbroker.DelayRequests{Broker: 3, Delay: delay})
		s.serve()
		// Only the bootstrap server can name the other brokers, after two requests on a new connection.
		first := 50 * time.Second
		if s.role.bootstraps {
			first += 3 * delay
		}
		for began := time.Now(); time.Since(began) < first; time.Sleep(time.Second) {
			if _, down := s.Scrape()[`kafka_fault_missing_broker_info{broker="3"}`]; down {
				s.T.Fatalf("after %v: the broker is reported as down", time.Since(began))
			}
		}
		s.watch(3*time.Minute, anything)
		s.watch(5*time.Minute, s.readInTime(delay))
	})
}

func TestDiagnoseWithASlowBroker(t *testing.T) {
	forSlowBrokers(t, func(s *busySite, delay time.Duration) {
		time.Sleep(time.Minute)
		s.Cluster.Install(simbroker.DelayRequests{Broker: 3, Delay: delay})
		d := harness.DiagnoseAt(s.bootstrap())
		report := strings.Join(strings.Fields(d.Stdout), " ")
		var want []string
		switch {
		case delay == 2*time.Second:
			want = []string{"3 brokers"}
		case delay == 9*time.Second:
			want = []string{"UNKNOWN", "3 brokers", "from broker 3 (ListGroups: the broker is slow (9s per request)"}
		case s.role.bootstraps: // the command does not wait for a first response that long
			want = []string{"UNKNOWN: no broker responded"}
		default:
			want = []string{"3 brokers", "UNCONFIRMED OR NOT READ", "broker 3"}
		}
		for _, text := range want {
			if !strings.Contains(report, text) || d.Status == cli.ExitOK && delay > 2*time.Second {
				s.T.Fatalf("status %d, want %q in:\n%s", d.Status, text, d.Stdout)
			}
		}
	})
}
