//go:build linux

package frameworks

import (
	"context"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/lso-exporter/lso-exporter/test/kafka"
	"github.com/lso-exporter/lso-exporter/test/kit"
)

const unavailable = "KafkaCoordinatorOrPartitionDown"

// A rolling restart pages nobody. An offline partition is one page, and a consumer that fails meanwhile
// has its own.
func TestLiveFaultsOfOneBroker(t *testing.T) {
	l, pager := onThreeBrokers(t, "clients", "flink")
	l.healthyApplications()
	l.at(5, l.rollingRestart)
	l.brokersDown(10, 18, 3)
	l.consumer("frozen", "input").from(0).killed(11)
	l.play(30)
	checkOutagePages(t, pager.received(),
		page{subject: "cluster", alert: unavailable, from: 10, to: 18},
		page{subject: "frozen", alert: "KafkaGroupStopped", from: 17, to: 21})
}

// The faults are far enough apart for the first page to resolve.
func TestLiveFaultsOfMostBrokers(t *testing.T) {
	l, pager := onThreeBrokers(t, "clients", "flink")
	l.healthyApplications()
	l.brokersDown(5, 12, 2, 3)
	l.brokersDown(21, 33, 1, 2, 3)
	l.play(45)
	checkOutagePages(t, pager.received(),
		page{subject: "cluster", alert: unavailable, from: 10, to: 14},
		page{subject: "cluster", alert: "LSOExporterBlind", from: 26, to: 31})
}

// After a rolling restart, one of two Spring listeners stops, and in another service one hangs. Then the
// controller stops, so nobody can fence the broker that dies next.
func TestLiveListenersAndALostQuorum(t *testing.T) {
	l, pager := onThreeBrokers(t, "clients")
	l.topic(kit.Sized("orders", 3, 3), 3*time.Second, 0)
	l.topic(kit.Sized("refunds", 3, 3), 3*time.Second, 0)
	l.clients("services", "service-healthy", "service-stops", "service-hangs")
	l.at(2, l.rollingRestart)
	l.at(9, func() { l.write("fault", "") })
	l.at(24, func() { l.must(l.cluster.KillController()) })
	l.at(26, func() { l.must(l.cluster.Kill(t.Context(), 3)) })
	l.play(36)
	checkOutagePages(t, pager.received(),
		page{subject: "service-hangs", alert: "KafkaGroupStopped", from: 15, to: 19},
		page{subject: "service-stops", alert: "KafkaGroupMayBeStopped", from: 24, to: 28},
		page{subject: "cluster", alert: unavailable, from: 31, to: 36})
}

// onThreeBrokers returns a schedule with monitoring, for the applications of some Maven modules.
func onThreeBrokers(t *testing.T, modules ...string) (*live, *pager) {
	l := &live{site: newSiteOn(t, kafka.Config{Brokers: 3, Properties: map[string]string{
		"offsets.topic.replication.factor": "3", "transaction.state.log.replication.factor": "3", "transaction.state.log.min.isr": "2",
		"default.replication.factor": "3", "min.insync.replicas": "2", "offsets.topic.num.partitions": "6", "transaction.state.log.num.partitions": "6",
	}}, modules...)}
	t.Parallel()
	l.producer = l.client(kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.MaxBufferedRecords(1<<20), kgo.DisableIdempotentWrite())
	pager, _, _ := l.monitorWith(1)
	return l, pager
}

// checkOutagePages requires each wanted page once. Any other notification must be on real damage.
func checkOutagePages(t *testing.T, notices []notice, wanted ...page) {
	for _, n := range notices {
		i := slices.IndexFunc(wanted, func(p page) bool {
			return p.subject == n.subject && p.alert == n.alert && n.at >= p.from.duration() && n.at <= p.to.duration()
		})
		switch {
		case n.status == "resolved" && (n.subject == "frozen" || strings.HasPrefix(n.subject, "service-")):
			t.Errorf("an outage has resolved an earlier page: %+v", n)
		case n.status == "resolved", slices.Contains(ofDamage, n.alert):
		case i < 0:
			t.Errorf("unwanted: %+v", n)
		default:
			wanted = slices.Delete(wanted, i, i+1)
		}
	}
	if len(wanted) > 0 {
		t.Errorf("missing: %+v", wanted)
	}
}

// ofDamage are the alerts on what an outage can really cost: a marker, or a transaction at its deadline.
var ofDamage = []string{
	"KafkaTransactionHanging", "KafkaTransactionExposed", "KafkaTransactionUndelivered", "KafkaTransactionUnchecked",
	"KafkaTransactionNearTimeout", "KafkaTransactionTimedOut",
}

// healthyApplications runs exactly-once copies with their readers. Two of them write to a topic with one
// replica, and so need every broker.
func (l *live) healthyApplications() {
	l.topic(kit.Sized("input", 3, 3), time.Second, 0)
	for _, topic := range []kit.Topic{
		kit.Sized("flink-copy", 3, 3), kit.Sized("streams-resilient-a", 3, 3), kit.Placed("scores", []int32{1}, []int32{2}, []int32{3}),
		kit.Placed("streams-resilient-b", []int32{1}, []int32{2}, []int32{3}),
	} {
		kit.Create(l.t, l.producer, topic)
		l.consumer(topic.Topic+"-reader", topic.Topic).from(0)
	}
	l.consumer("scorer", "input", "--output=scores", "--timeout=60").supervised().from(0)
	l.flink("flink", "flink-copy,input,30,900,HEALTHY")
	l.clients("streams", "streams-resilient-a", "streams-resilient-b")
}

// supervised makes a process start again whenever it exits, as Kubernetes does.
func (p *process) supervised() *process {
	p.command = append([]string{"sh", "-c", `while :; do setpriv --pdeathsig KILL "$@"; sleep 10; done`, "sh"}, p.command...)
	return p
}

func (l *live) rollingRestart() {
	const catchUp = 15 * time.Second // of the replicas, before the next broker stops
	for id := int32(1); id <= 3; id++ {
		l.must(l.cluster.Stop(l.t.Context(), id))
		l.must(l.cluster.Start(l.t.Context(), id))
		time.Sleep(catchUp)
	}
}

// brokersDown kills some brokers for a time.
func (l *live) brokersDown(from, to minutes, ids ...int32) {
	together := func(action func(context.Context, int32) error) func() {
		return func() {
			var running sync.WaitGroup
			for _, id := range ids {
				running.Go(func() {
					if err := action(l.t.Context(), id); err != nil {
						l.t.Error(err)
					}
				})
			}
			running.Wait()
		}
	}
	l.at(from, together(l.cluster.Kill))
	l.at(to, together(l.cluster.Start))
}
