package command

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/lso-exporter/lso-exporter/internal/testutil/matrix"
	"github.com/lso-exporter/lso-exporter/simbroker/kafka"
)

// during takes the fragile partitions offline for a time. begin runs first in that outage.
func (s *site) during(outage time.Duration, begin func()) {
	s.must(s.cluster.Stop(2))
	begin()
	time.Sleep(outage)
	s.must(s.cluster.Start(2))
	time.Sleep(2 * time.Second)
}

// transact runs a transaction with one record in "orders".
func (s *site) transact(writer *kgo.Client, how kgo.TransactionEndTry) {
	s.must(writer.BeginTransaction())
	s.must(writer.ProduceSync(s.t.Context(), keyed("k", "next")).FirstErr())
	s.end(writer, how)
}

// onRecords returns the due alerts on the records of ended hangs, each with its detail.
func (s *site) onRecords() (found []string) {
	for _, a := range s.report().Alerts {
		if name := strings.TrimPrefix(a.Name, "KafkaTransaction"); a.Due() && slices.Contains([]string{"Undelivered", "Exposed", "Unchecked"}, name) {
			found = append(found, name+": "+a.Detail)
		}
	}
	return found
}

// mustReport waits a minute, and requires exactly the alerts on records that start with some texts.
func (s *site) mustReport(want ...string) {
	s.t.Helper()
	time.Sleep(time.Minute)
	if got := s.onRecords(); !slices.EqualFunc(got, want, strings.HasPrefix) {
		s.t.Fatalf("got the alerts %q, want %q", got, want)
	}
}

// awaitLoss requires a page on deleted records, which ends while its incident stays.
func (s *site) awaitLoss(records string) {
	s.t.Helper()
	s.mustReport("Undelivered: Kafka has deleted the undelivered records of transactional ID " + records)
	s.command(1, "diagnose --topic orders --exporter "+s.base, "has lost committed records")
	time.Sleep(10 * time.Minute)
	s.awaitEnding("records_deleted")
}

// quickHang loses the marker of the record at offset 2. The producer's next transaction ends that
// hang before a sweep can confirm it.
func (s *site) quickHang(writer *kgo.Client, outage time.Duration, lost, next kgo.TransactionEndTry, meanwhile func()) {
	s.transact(writer, kgo.TryCommit)
	time.Sleep(41 * time.Second)
	s.must(writer.BeginTransaction())
	s.must(writer.ProduceSync(s.t.Context(), keyed("a", "hung")).FirstErr())
	s.during(outage, func() {
		s.end(writer, lost)
		meanwhile()
	})
	s.transact(writer, next)
}

const (
	exposedAt2     = "Exposed: They are the records of transactional ID app at offsets 2 to 2."
	undeliveredAt2 = "Undelivered: Undelivered records of transactional ID app: 1, at offsets 2 to 2."
)

func TestARunningProducersLostMarker(t *testing.T) {
	const commit, abort = kgo.TryCommit, kgo.TryAbort
	outages := []time.Duration{time.Second, 75 * time.Second} // between two sweeps, and a fault with an incident
	for i, c := range []struct {
		version    int
		lost, next kgo.TransactionEndTry
		result     string
		want       []string
	}{
		{2, abort, commit, "damaged", []string{exposedAt2}},
		{2, commit, abort, "damaged", []string{undeliveredAt2}},
		{2, commit, commit, "intact", nil},
		{2, abort, abort, "intact", nil},
		{1, abort, commit, "unchecked", []string{"Unchecked: Not checked: orders-0 at offsets 2 to 2 (ambiguous)."}},
		{1, commit, abort, "damaged", []string{undeliveredAt2}},
		{1, commit, commit, "intact", nil},
		{1, abort, abort, "intact", nil},
	} {
		for _, outage := range matrix.Choose([]time.Duration{outages[i%len(outages)]}, outages) {
			t.Run(fmt.Sprintf("version %d, commits %v then %v, %v", c.version, c.lost, c.next, outage), func(t *testing.T) {
				inDirectory(t, func(t *testing.T) {
					s := newOrders(t)
					e := newSite(t, s.cluster)
					writer := s.writerOf("app", c.version)
					s.quickHang(writer, outage, c.lost, c.next, func() {})
					s.begin(writer, "orders", 0, 1) // a running producer always has a live transaction
					e.mustReport(c.want...)
					s.end(writer, abort)
					if incidents := e.awaitText("/api/v1/incidents", `"exactly_once":{"result":"`+c.result); strings.Count(incidents, `"outage"`) != 1 {
						t.Errorf("want one outage: %s", incidents)
					}
					e.awaitText("/", "exactly-once: "+c.result)
					if slices.Contains(c.want, undeliveredAt2) {
						s.command(0, applying(e.pageCommand("KafkaTransactionUndelivered")))
						s.mustShow("orders", 0, "next", "hung")
						e.mustReport()
					}
				})
			})
		}
	}
}

func TestEveryKindOfExporterChecksAnOutage(t *testing.T) {
	inDirectory(t, func(t *testing.T) {
		s := newOrders(t)
		s.commit("billing", "orders", 0, 0)
		exporters := []*site{
			newSite(t, s.cluster, "--scope.kind=auto", "--topics.include=orders"),
			newSite(t, s.cluster, "--scope.kind=auto", "--groups.include=billing"),
		}
		s.quickHang(s.writer("app"), 25*time.Second, kgo.TryAbort, kgo.TryCommit, func() {
			exporters = append(exporters, newSite(t, s.cluster)) // it has seen no LSO before the outage
		})
		for _, e := range exporters {
			e.mustReport(exposedAt2)
		}
	})
}

func TestRecordsThatAreDeletedBeforeTheCheckAreNotIntact(t *testing.T) {
	inDirectory(t, func(t *testing.T) {
		s := newOrders(t)
		e, writer := newSite(t, s.cluster), s.writer("app")
		s.quickHang(writer, 20*time.Second, kgo.TryCommit, kgo.TryAbort, func() {})
		time.Sleep(time.Second)
		s.purge()
		s.transact(writer, kgo.TryCommit)
		e.mustReport("Unchecked: Not checked: orders-0 at offsets 2 to 6 (deleted).")
	})
}

func TestAnOutageWithoutTheReadACLIsOneTicket(t *testing.T) {
	for _, denied := range []string{"orders", "__transaction_state"} {
		inDirectory(t, func(t *testing.T) {
			s := newFragileWith(t, "", map[string]string{
				"authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer", "allow.everyone.if.no.acl.found": "true",
			})
			s.create("orders", fragile, fragile)
			_, err := s.admin.CreateACLs(t.Context(), kadm.NewACLs().Topics(denied).Operations(kadm.OpWrite, kadm.OpDescribeConfigs).
				Allow("User:ANONYMOUS").ResourcePatternType(kadm.ACLPatternLiteral))
			s.must(err)
			e, writer := newSite(t, s.cluster), s.writer("app")
			write := func() {
				s.must(writer.BeginTransaction())
				s.must(writer.ProduceSync(t.Context(), record("orders", 0, "a"), record("orders", 1, "b")).FirstErr())
			}
			time.Sleep(time.Second)
			write()
			s.during(25*time.Second, func() { s.end(writer, kgo.TryAbort) })
			write()
			s.end(writer, kgo.TryCommit)
			e.mustReport("Unchecked: The check needs the Read ACL")
			s.command(1, "diagnose --topic orders --exporter "+e.base, "1 of 2 unchecked partitions", "--range=orders:0:0-", "--range=orders:1:0-")
			time.Sleep(10 * time.Minute)
			e.mustReport()
		})
	}
}

func TestARollingRestartCostsNoFetch(t *testing.T) {
	inDirectory(t, func(t *testing.T) {
		s := newFragile(t, "")
		s.create("orders", []int32{2, 3, 1})
		s.create("plain", fragile)
		tap := s.tap()
		e, writer := newSite(t, s.cluster, withoutLog), s.writer("app")
		for _, stop := range []func(kafka.BrokerID) error{s.cluster.Stop, s.cluster.Kill} {
			for _, broker := range []kafka.BrokerID{2, 3, 1} {
				time.Sleep(27 * time.Second)
				s.transact(writer, kgo.TryCommit)
				s.must(s.client.ProduceSync(t.Context(), record("plain", 0, "a")).FirstErr())
				time.Sleep(time.Second)
				s.must(stop(broker))
				time.Sleep(40 * time.Second)
				s.must(s.cluster.Start(broker))
			}
		}
		e.mustReport()
		if n := tap.after(0)["Fetch"]; n > 0 {
			t.Errorf("%d Fetch requests", n)
		}
	})
}

// compact rolls the segment of "orders" until the log cleaner has run.
func (s *site) compact() {
	s.configure("orders", "cleanup.policy", "compact")
	s.configure("orders", "segment.ms", "1000")
	s.configure("orders", "min.cleanable.dirty.ratio", "0")
	for range 3 {
		s.must(s.client.ProduceSync(s.t.Context(), keyed("roll", "x")).FirstErr())
		time.Sleep(20 * time.Second)
	}
}

func TestAFinalLossPages(t *testing.T) {
	for name, remove := range map[string]func(*site){"compaction": (*site).compact, "retention": (*site).purge} {
		t.Run(name+" after the page", func(t *testing.T) {
			inDirectory(t, func(t *testing.T) {
				s := newOrders(t)
				e := s.loseAfterPage(2)
				e.awaitUndelivered()
				remove(s)
				s.command(1, repairAll+" --proof "+e.base, "Kafka has deleted them since")
				e.awaitLoss("app at offsets 0 to 1")
			})
		})
		for _, next := range []kgo.TransactionEndTry{kgo.TryAbort, kgo.TryCommit} {
			t.Run(fmt.Sprint(name, " before the exporter reads the marker, commit ", next), func(t *testing.T) {
				if name != "retention" {
					matrix.SkipUnlessFull(t)
				}
				inDirectory(t, func(t *testing.T) {
					s := newOrders(t)
					writer := s.writer("app")
					s.leaveOpen(writer, kgo.TryCommit, keyed("roll", "1"))
					exporterOf(t, s.cluster, "proofs").await(has(outcomeSeries("committed", "none")))
					s.must(os.CopyFS("moved", os.DirFS("proofs")))
					s.transact(writer, next)
					time.Sleep(time.Second)
					remove(s)
					if e := exporterOf(t, s.cluster, "moved"); next == kgo.TryAbort {
						e.awaitLoss("app at offsets 0 to 0")
					} else {
						e.mustReport()
					}
				})
			})
		}
	}
}

func TestRecordsThatAreDeletedWhileTheyHangAreLost(t *testing.T) {
	inDirectory(t, func(t *testing.T) {
		s := newOrders(t)
		writer := s.writer("app")
		s.leaveOpen(writer, kgo.TryCommit, keyed("a", "1"))
		e := newSite(t, s.cluster)
		e.await(has(outcomeSeries("committed", "none")))
		s.purge()
		time.Sleep(time.Minute)
		s.transact(writer, kgo.TryCommit)
		e.awaitLoss("app at offsets 0 to 0")
	})
}

func TestAHangOfUnknownOutcomeEndsWithATicket(t *testing.T) {
	inDirectory(t, func(t *testing.T) {
		s := newCompacted(t)
		writer := s.writer("app")
		s.leaveOpen(writer, kgo.TryCommit, keyed("a", "1"))
		s.compactStateLog()
		e := newSite(t, s.cluster)
		if step := e.dueAlert("KafkaTransactionHanging", "critical"); !strings.Contains(step, "use --save now") {
			t.Errorf("the step for a compacted topic is %q", step)
		}
		s.abortNext(writer)
		e.mustReport("Unchecked: The records of transactional ID app at offsets 0 to 0 got the marker ABORT, and their outcome is unknown.")
		e.awaitText("/api/v1/incidents", `"ending":"marker_unproven"`)
	})
}

func TestAnUnwritableProofDirectoryWarnsAtTheStart(t *testing.T) {
	inDirectory(t, func(t *testing.T) {
		s := newOrders(t)
		s.must(os.WriteFile("file", nil, 0o600))
		e := exporterOf(t, s.cluster, "file/proofs")
		time.Sleep(time.Minute)
		if n := e.logged("proof is kept only in memory"); n != 1 {
			t.Errorf("%d warnings, want 1", n)
		}
	})
}
