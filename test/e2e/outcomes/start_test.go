package outcomes

import (
	"fmt"
	"os/exec"
	"regexp"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/simbroker"
	"github.com/lso-exporter/lso-exporter/test/kit"
	"github.com/lso-exporter/lso-exporter/test/program"
)

// The cluster of BenchmarkStart. Its transaction log exceeds what a start reads.
const (
	healthyApplications, partitionsEach = 1000, 20
	transactionsEach, abortEvery        = 90, 30
	// standaloneMiB is the sizing table's limit for that many partitions.
	standaloneMiB = 352
)

var cpuSeconds = regexp.MustCompile(`(?m)^process_cpu_seconds_total (.*)$`)

// BenchmarkStart measures an exporter with default settings until it has read the past hour of the transaction
// log. It may not read the applications' topics, so its report would show any attempt. It takes about two minutes.
func BenchmarkStart(b *testing.B) {
	if runtime.GOOS != "linux" {
		b.Skip("not run: the peak memory needs Linux")
	}
	cmd := exec.Command(program.Path(b), "serve", "--kafka.brokers="+startHealthy(b))
	began, exporter := time.Now(), program.Serve(b, cmd)
	var report []byte
	kit.Until(b, 10*time.Minute, time.Second, "a healthy report", func() bool {
		report, _ = exec.Command(program.Path(b), "diagnose", "--exporter="+exporter.Address).Output()
		return strings.HasPrefix(string(report), "HEALTHY")
	})
	b.ReportMetric(time.Since(began).Seconds(), "seconds")
	cpu, err := strconv.ParseFloat(cpuSeconds.FindStringSubmatch(exporter.Get("/metrics"))[1], 64)
	if text := strings.Join(strings.Fields(string(report)), " "); err != nil || strings.Contains(text, "could not check") || !strings.Contains(text, "the limit is 256 MiB") {
		b.Errorf("%v\n%s", err, report)
	}
	b.ReportMetric(cpu, "CPU-seconds")
	reportPeak(b, cmd, standaloneMiB)
}

// startHealthy returns the address of that cluster. Its broker has restarted before the first transaction.
func startHealthy(b *testing.B) string {
	must := func(err error) {
		if err != nil {
			b.Fatal(err)
		}
	}
	sim, err := simbroker.Start(simbroker.Config{Brokers: 1, ListenAddress: "127.0.0.1:0", Properties: map[string]string{
		"authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer", "allow.everyone.if.no.acl.found": "true",
		"broker.session.timeout.ms": "600000",
	}})
	must(err)
	b.Cleanup(func() { must(sim.Close()) })
	client, err := kgo.NewClient(kgo.SeedBrokers(sim.Bootstrap()[0]))
	must(err)
	b.Cleanup(client.Close)
	kit.Create(b, client, kit.Placed(stateTopic, slices.Repeat([][]int32{{1}}, 50)...))
	for n := range healthyApplications {
		kit.Create(b, client, kit.Placed(fmt.Sprint("output-", n), slices.Repeat([][]int32{{1}}, partitionsEach)...))
	}
	_, err = kadm.NewClient(client).CreateACLs(b.Context(), kadm.NewACLs().Topics("output-").Operations(kadm.OpWrite, kadm.OpDescribeConfigs).
		Allow("User:ANONYMOUS").ResourcePatternType(kadm.ACLPatternPrefixed))
	must(err)
	must(sim.Stop(1))
	must(sim.Start(1))

	// send repeats a request while the coordinator loads its log, or completes the last transaction.
	send := func(req kmsg.Request, code func(kmsg.Response) int16) (resp kmsg.Response) {
		kit.Until(b, time.Minute, time.Millisecond, kmsg.NameForKey(req.Key()), func() bool {
			resp, err = sim.Request(b.Context(), 1, req)
			must(err)
			return kerr.ErrorForCode(code(resp)) == nil
		})
		return resp
	}
	id := func(n int) string { return fmt.Sprintf("application%d-0b7e5f0c-6f43-4c0e-9d57-3c1a9e2b7f64-1", n) }
	producers := make([]*kmsg.InitProducerIDResponse, healthyApplications)
	for n := range producers {
		req := &kmsg.InitProducerIDRequest{TransactionalID: new(id(n)), TransactionTimeoutMillis: 60_000}
		producers[n] = send(req, func(r kmsg.Response) int16 { return r.(*kmsg.InitProducerIDResponse).ErrorCode }).(*kmsg.InitProducerIDResponse)
	}
	for transaction := 1; transaction <= transactionsEach; transaction++ {
		for n, p := range producers {
			for partition := range int32(partitionsEach) {
				send(&kmsg.AddPartitionsToTxnRequest{
					TransactionalID: id(n), ProducerID: p.ProducerID, ProducerEpoch: p.ProducerEpoch,
					Topics: []kmsg.AddPartitionsToTxnRequestTopic{{Topic: fmt.Sprint("output-", n), Partitions: []int32{partition}}},
				}, func(r kmsg.Response) int16 {
					return r.(*kmsg.AddPartitionsToTxnResponse).Topics[0].Partitions[0].ErrorCode
				})
			}
			send(&kmsg.EndTxnRequest{TransactionalID: id(n), ProducerID: p.ProducerID, ProducerEpoch: p.ProducerEpoch, Commit: transaction%abortEvery > 0},
				func(r kmsg.Response) int16 { return r.(*kmsg.EndTxnResponse).ErrorCode })
		}
	}
	return sim.Bootstrap()[0]
}
