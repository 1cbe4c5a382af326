package outcomes

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"runtime"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kversion"

	"github.com/lso-exporter/lso-exporter/simbroker"
	"github.com/lso-exporter/lso-exporter/test/kit"
	"github.com/lso-exporter/lso-exporter/test/program"
)

// The load of BenchmarkSidecar. The busy producers use version 1, and have more state records
// than one scan holds. One further producer hangs in all remaining partitions.
const (
	hangs, busyProducers, earlierTransactions = 1000, 100, 200
	fillerRecords, fillerBytes                = 150, 900_000
	sidecarMiB                                = 128 // the limit in the sidecar chart
)

// BenchmarkSidecar measures the peak memory of a sidecar that reads and serves proof.
func BenchmarkSidecar(b *testing.B) {
	if runtime.GOOS != "linux" {
		b.Skip("not run: the peak memory needs Linux")
	}
	cmd := exec.Command(program.Path(b), "serve", "--sidecar", "--topics.include="+target, "--transactions.proof-directory="+b.TempDir(), "--kafka.brokers="+startHangs(b))
	sidecar := program.Serve(b, cmd)
	kit.Await(b, 10*time.Minute, 10*time.Second, func() string {
		if n := strings.Count(sidecar.Get("/metrics"), `outcome="committed"`); n < hangs {
			return fmt.Sprint(n, " outcomes are known")
		}
		return ""
	})
	if n := strings.Count(sidecar.Get("/api/v1/proofs"), "\n"); n != hangs {
		b.Errorf("%d proofs, want %d", n, hangs)
	}
	reportPeak(b, cmd, sidecarMiB)
}

// reportPeak reports the most memory that a running process has had, and fails above a limit.
func reportPeak(b *testing.B, cmd *exec.Cmd, limitMiB float64) {
	status, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", cmd.Process.Pid))
	_, peak, _ := strings.Cut(string(status), "VmHWM:")
	var kib float64
	if _, scanErr := fmt.Sscan(peak, &kib); scanErr != nil || kib/1024 > limitMiB {
		b.Errorf("the peak is %.0f MiB, want at most %.0f: %v", kib/1024, limitMiB, errors.Join(err, scanErr))
	}
	b.ReportMetric(kib/1024, "peak-MiB")
}

// startHangs returns the address of a cluster with that load.
func startHangs(b *testing.B) string {
	const leader, propagation = 2, 2 * time.Second
	must := func(err error) {
		if err != nil {
			b.Fatal(err)
		}
	}
	sim, err := simbroker.Start(simbroker.Config{Brokers: 2, ListenAddress: "127.0.0.1:0", Properties: map[string]string{"transaction.state.log.num.partitions": "1"}})
	must(err)
	b.Cleanup(func() { must(sim.Close()) })
	connect := func(options ...kgo.Opt) *kgo.Client {
		cl, err := kgo.NewClient(append(options, kgo.SeedBrokers(sim.Bootstrap()[0]), kgo.MaxVersions(kversion.V3_5_0()), kgo.DefaultProduceTopic(target),
			kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.ProducerBatchCompression(kgo.NoCompression()))...)
		must(err)
		b.Cleanup(cl.Close)
		return cl
	}
	plain := connect()
	kit.Create(b, plain, kit.Placed(stateTopic, []int32{coordinator}), kit.Placed(target, slices.Repeat([][]int32{{leader}}, hangs)...))
	producers := make([]*kgo.Client, busyProducers+1)
	for n := range producers {
		producers[n] = connect(kgo.TransactionalID(fmt.Sprintf("app-%03d", n)), kgo.TransactionTimeout(15*time.Minute))
	}
	begin := func(n int) error {
		records := []*kgo.Record{{Partition: int32(n)}}
		for partition := n + 1; n == busyProducers && partition < hangs; partition++ {
			records = append(records, &kgo.Record{Partition: int32(partition)})
		}
		return errors.Join(producers[n].BeginTransaction(), producers[n].ProduceSync(b.Context(), records...).FirstErr())
	}
	commit := func(n int) error { return producers[n].EndTransaction(b.Context(), kgo.TryCommit) }
	each := func(count int, act func(int) error) {
		failures := make([]error, count)
		var wg sync.WaitGroup
		for n := range count {
			wg.Go(func() { failures[n] = act(n) })
		}
		wg.Wait()
		must(errors.Join(failures...))
	}
	for range earlierTransactions {
		each(busyProducers, begin)
		each(busyProducers, commit)
	}
	for range fillerRecords {
		must(plain.ProduceSync(b.Context(), &kgo.Record{Value: make([]byte, fillerBytes)}).FirstErr())
	}
	each(len(producers), begin)
	must(sim.Stop(leader))
	time.Sleep(propagation)
	each(len(producers), commit)
	time.Sleep(propagation)
	must(sim.Start(leader))
	return sim.Bootstrap()[0]
}
