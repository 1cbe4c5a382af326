// Package restore measures the memory and CPU time of the restore and repair commands, as
// processes beside a simulated cluster. recovery/README.md has the results.
package restore

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/simbroker"
	"github.com/lso-exporter/lso-exporter/test/program"
)

const (
	topic               = "orders"
	coordinator, leader = 1, 2
)

// site is a cluster with one partition and one transactional producer.
type site struct {
	b        *testing.B
	cluster  *simbroker.Cluster
	producer *kgo.Client
	dir      string
}

func (s *site) must(err error) {
	s.b.Helper()
	if err != nil {
		s.b.Fatal(err)
	}
}

// with runs a measurement in a new cluster.
func with(b *testing.B, policy string, measure func(*site)) {
	s := &site{b: b, dir: b.TempDir()}
	var err error
	s.cluster, err = simbroker.Start(simbroker.Config{Brokers: 2, ListenAddress: "127.0.0.1:0", Properties: map[string]string{
		"transaction.state.log.num.partitions": "1", "transaction.state.log.min.isr": "1",
	}})
	s.must(err)
	defer s.cluster.Close()
	s.producer, err = kgo.NewClient(kgo.SeedBrokers(s.cluster.Bootstrap()...), kgo.TransactionalID("app"), kgo.TransactionTimeout(15*time.Minute),
		kgo.DefaultProduceTopic(topic), kgo.MetadataMinAge(100*time.Millisecond), kgo.ProducerBatchCompression(kgo.NoCompression()))
	s.must(err)
	defer s.producer.Close()
	s.create("__transaction_state", "compact", coordinator)
	s.create(topic, policy, leader)
	measure(s)
}

func (s *site) create(name, policy string, broker int32) {
	resp, err := (&kmsg.CreateTopicsRequest{TimeoutMillis: 10_000, Topics: []kmsg.CreateTopicsRequestTopic{{
		Topic: name, NumPartitions: -1, ReplicationFactor: -1, Configs: []kmsg.CreateTopicsRequestTopicConfig{{Name: "cleanup.policy", Value: &policy}},
		ReplicaAssignment: []kmsg.CreateTopicsRequestTopicReplicaAssignment{{Replicas: []int32{broker}}},
	}}}).RequestWith(s.b.Context(), s.producer)
	s.must(err)
	s.must(kerr.ErrorForCode(resp.Topics[0].ErrorCode))
}

// write begins a transaction with some records.
func (s *site) write(count int, next func(n int) *kgo.Record) {
	ctx := s.b.Context()
	s.must(s.producer.BeginTransaction())
	promise := kgo.AbortingFirstErrPromise(s.producer)
	for n := range count {
		s.producer.Produce(ctx, next(n), promise.Promise())
	}
	s.must(promise.Err())
}

// end waits until the coordinator has completed the transaction.
func (s *site) end(how kgo.TransactionEndTry) {
	ctx := s.b.Context()
	s.must(s.producer.EndTransaction(ctx, how))
	for state := ""; !strings.HasPrefix(state, "Complete"); time.Sleep(10 * time.Millisecond) {
		described, err := kadm.NewClient(s.producer).DescribeTransactions(ctx, "app")
		s.must(err)
		state = described["app"].State
	}
}

func withdrawn(int) *kgo.Record { return kgo.KeyStringRecord("withdrawn", "x") }

// merge leaves committed records open together with an aborted one.
func (s *site) merge(count int, next func(n int) *kgo.Record) {
	s.write(count, next)
	s.endOffline(kgo.TryCommit)
	s.write(1, withdrawn)
	s.endOffline(kgo.TryAbort)
}

// endOffline ends the transaction while its partition has no leader, which loses the marker.
func (s *site) endOffline(how kgo.TransactionEndTry) {
	const propagation = time.Second
	s.must(s.cluster.Stop(leader))
	time.Sleep(propagation)
	s.end(how)
	s.must(s.cluster.Start(leader))
	time.Sleep(propagation)
}

// lose saves committed records and aborts them.
func (s *site) lose(count int, next func(n int) *kgo.Record) {
	s.merge(count, next)
	s.run("repair --all --save", "Records saved")
	s.write(1, withdrawn)
	s.end(kgo.TryAbort)
}

// command returns a command of the exporter for the site's cluster.
func (s *site) command(line string) *exec.Cmd {
	cmd := exec.Command(program.Path(s.b), append(strings.Fields(line), "--kafka.brokers="+s.cluster.Bootstrap()[0])...)
	cmd.Dir = s.dir
	return cmd
}

// run measures a command whose backup is a file.
func (s *site) run(line, want string) (peakMiB float64, cpu time.Duration) {
	return s.measure(s.command(line+" --backup=saved.jsonl"), want)
}

// measure returns a command's peak resident memory and its CPU time. It polls the peak, because
// the one in the child's resource usage starts at the parent's.
func (s *site) measure(cmd *exec.Cmd, want string) (peakMiB float64, cpu time.Duration) {
	var out bytes.Buffer
	cmd.Stderr = &out
	if cmd.Stdout == nil {
		cmd.Stdout = &out
	}
	s.must(cmd.Start())
	ended := make(chan error, 1)
	go func() { ended <- cmd.Wait() }()
	for len(ended) == 0 {
		time.Sleep(5 * time.Millisecond)
		status, _ := os.ReadFile(fmt.Sprintf("/proc/%d/status", cmd.Process.Pid)) // it may just have ended
		_, rest, _ := strings.Cut(string(status), "VmHWM:")
		var kib float64
		if _, err := fmt.Sscan(rest, &kib); err == nil {
			peakMiB = max(peakMiB, kib/1024)
		}
	}
	if err := <-ended; err != nil || !strings.Contains(out.String(), want) {
		s.b.Fatalf("%s: %v, want %q in\n%s", cmd, err, want, &out)
	}
	if peakMiB == 0 {
		s.b.Skip("not run: the peak memory needs Linux")
	}
	return peakMiB, cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime()
}

func (s *site) report(peakMiB float64, cpu time.Duration) {
	s.b.ReportMetric(peakMiB, "peak-MiB")
	s.b.ReportMetric(cpu.Seconds(), "CPU-s")
}

func BenchmarkRewriteAMillionRecords(b *testing.B) {
	for _, policy := range []string{"delete", "compact"} {
		b.Run(policy, func(b *testing.B) {
			for b.Loop() {
				with(b, policy, func(s *site) {
					s.merge(1_000_000, func(n int) *kgo.Record { return kgo.KeyStringRecord(fmt.Sprint(n), fmt.Sprintf("%020d", n)) })
					s.report(s.run("repair --all --execute", "produced again: 1000000"))
				})
			}
		})
	}
}

func BenchmarkRestore300MB(b *testing.B) {
	random := rand.NewChaCha8([32]byte{})
	for b.Loop() {
		with(b, "delete", func(s *site) {
			s.lose(30_000, func(int) *kgo.Record {
				value := make([]byte, 10_000)
				_, _ = random.Read(value)
				return kgo.SliceRecord(value)
			})
			s.report(s.run("restore --execute", "Records restored: 30000"))
		})
	}
}

// growth reports the ratio of the CPU times for 200,000 and for 20,000 records.
func growth(b *testing.B, policy string, measure func(s *site, count int) time.Duration) {
	for b.Loop() {
		var small, large time.Duration
		with(b, policy, func(s *site) { small = measure(s, 20_000) })
		with(b, policy, func(s *site) { large = measure(s, 200_000) })
		b.ReportMetric(large.Seconds()/small.Seconds(), "times-the-CPU")
	}
}

// The second run compares the records with their copies.
func BenchmarkTenTimesTheEqualRecords(b *testing.B) {
	now := time.Now()
	growth(b, "delete", func(s *site, count int) time.Duration {
		s.lose(count, func(int) *kgo.Record { return &kgo.Record{Key: []byte("k"), Value: []byte("v"), Timestamp: now} })
		_, first := s.run("restore --execute", fmt.Sprint("Records restored: ", count))
		_, second := s.run("restore", fmt.Sprintf("Skipped %d: already visible", count))
		return first + second
	})
}

func BenchmarkTenTimesTheUpdatesOfOneKey(b *testing.B) {
	update := func(n int) *kgo.Record { return kgo.KeyStringRecord("k", fmt.Sprint(n)) }
	growth(b, "compact", func(s *site, count int) time.Duration {
		s.lose(count, update)
		s.write(5*count, update)
		s.end(kgo.TryCommit)
		_, cpu := s.run("restore", fmt.Sprintf("Skipped %d: the key has a newer value", count))
		return cpu
	})
}
