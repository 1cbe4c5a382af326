package outcomes

import (
	"context"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/lso-exporter/lso-exporter/simbroker"
	"github.com/lso-exporter/lso-exporter/simbroker/scenario"
	"github.com/lso-exporter/lso-exporter/simbroker/scenario/simulated"
	"github.com/lso-exporter/lso-exporter/test/kafka"
	"github.com/lso-exporter/lso-exporter/test/program"
)

// live is a three-broker cluster on TCP. Broker 1 coordinates all transactions.
type live struct {
	t       *testing.T
	ctx     context.Context
	brokers scenario.Faults
	seed    string
	admin   *kadm.Client
}

var liveProperties = map[string]string{"offsets.topic.num.partitions": "1", "transaction.state.log.num.partitions": "1", "broker.heartbeat.interval.ms": "100"}

func onSimulator(t *testing.T) (*live, *simbroker.Cluster) {
	kafka.Long(t) // the commands pause between sweeps on the wall clock
	sim, err := simbroker.Start(simbroker.Config{Brokers: 3, ListenAddress: "127.0.0.1:0", Properties: liveProperties})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := sim.Close(); err != nil {
			t.Error(err)
		}
	})
	return newLive(t, simulated.New(sim).Faults, sim.Bootstrap()[0]), sim
}

func onKafka(t *testing.T) *live {
	kafka.Long(t)
	cluster := kafka.StartFor(t, kafka.Config{Version: kafka.Version(t), Brokers: 3, Properties: liveProperties})
	return newLive(t, cluster, cluster.Bootstrap()[0])
}

func newLive(t *testing.T, brokers scenario.Faults, seed string) *live {
	l := &live{t: t, brokers: brokers, seed: seed}
	ctx, cancel := context.WithTimeout(t.Context(), 5*time.Minute)
	t.Cleanup(cancel)
	l.ctx, l.admin = ctx, kadm.NewClient(l.client())
	l.create(stateTopic, []int32{coordinator})
	return l
}

func (l *live) must(err error) {
	l.t.Helper()
	if err != nil {
		l.t.Fatal(err)
	}
}

func (l *live) await(what string, done func() bool) {
	l.t.Helper()
	for ; !done(); time.Sleep(50 * time.Millisecond) {
		if l.ctx.Err() != nil {
			l.t.Fatalf("timed out waiting for %s", what)
		}
	}
}

func (l *live) client(options ...kgo.Opt) *kgo.Client {
	cl, err := kgo.NewClient(append(options, kgo.SeedBrokers(l.seed), kgo.MetadataMinAge(50*time.Millisecond))...)
	l.must(err)
	l.t.Cleanup(cl.Close)
	return cl
}

func (l *live) create(topic string, replicas []int32, properties ...string) {
	resp, err := createRequest(topic, replicas, properties...).RequestWith(l.ctx, l.client())
	l.must(err)
	l.must(kerr.ErrorForCode(resp.Topics[0].ErrorCode))
	l.awaitOffsets(topic, 0, 0)
}

func (l *live) awaitOffsets(topic string, lso, minHWM int64) {
	l.await("the offsets of "+topic, func() bool {
		stable, _ := l.admin.ListCommittedOffsets(l.ctx, topic)
		ends, _ := l.admin.ListEndOffsets(l.ctx, topic)
		s, found := stable.Lookup(topic, 0)
		return found && s.Err == nil && s.Offset == lso && ends[topic][0].Offset >= minHWM
	})
}

func (l *live) writer(id string) *kgo.Client {
	return l.client(kgo.TransactionalID(id), kgo.TransactionTimeout(10*time.Minute))
}

// write produces the values and waits for their acknowledgement.
func (l *live) write(cl *kgo.Client, topic string, values ...string) {
	var records []*kgo.Record
	for _, v := range values {
		records = append(records, &kgo.Record{Topic: topic, Value: []byte(v)})
	}
	l.must(cl.ProduceSync(l.ctx, records...).FirstErr())
}

func (l *live) begin(cl *kgo.Client, topic string, values ...string) *kgo.Client {
	l.must(cl.BeginTransaction())
	l.write(cl, topic, values...)
	return cl
}

// end ends a transaction and waits until its coordinator has completed it.
func (l *live) end(cl *kgo.Client, how kgo.TransactionEndTry) {
	l.must(cl.EndTransaction(l.ctx, how))
	l.await("the transaction to complete", func() bool {
		preparing, err := l.admin.ListTransactions(l.ctx, nil, []string{"PrepareCommit", "PrepareAbort"})
		return err == nil && len(preparing) == 0
	})
}

// run runs the binary and requires an exit status and a text in its output.
func (l *live) run(status int, text string, args ...string) string {
	l.t.Helper()
	cmd := exec.CommandContext(l.ctx, program.Path(l.t), append(args, "--kafka.brokers="+l.seed)...)
	out, err := cmd.CombinedOutput()
	if cmd.ProcessState.ExitCode() != status || !strings.Contains(string(out), text) {
		l.t.Fatalf("%s: %v, want status %d and %q in\n%s", args, err, status, text, out)
	}
	return string(out)
}
