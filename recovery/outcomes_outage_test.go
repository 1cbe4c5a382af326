package recovery_test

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
	"github.com/lso-exporter/lso-exporter/test/harness"
)

// during takes the fragile partitions offline for a time. begin runs first in that outage.
func during(s *harness.Site, outage time.Duration, begin func()) {
	s.Must(s.Cluster.Stop(2))
	begin()
	time.Sleep(outage)
	s.Must(s.Cluster.Start(2))
	time.Sleep(2 * time.Second)
}

// transact runs a transaction with one record in "orders".
func transact(s *harness.Site, writer *kgo.Client, how kgo.TransactionEndTry) {
	s.Must(writer.BeginTransaction())
	s.Must(writer.ProduceSync(s.T.Context(), harness.Keyed("k", "next")).FirstErr())
	s.End(writer, how)
}

// onRecords returns the due alerts on the records of ended hangs, each with its detail.
func onRecords(s *harness.Site) (found []string) {
	for _, a := range reportOf(s).Alerts {
		if name := strings.TrimPrefix(a.Name, "KafkaTransaction"); a.Due() && slices.Contains([]string{"Undelivered", "Exposed", "Unchecked"}, name) {
			found = append(found, name+": "+a.Detail)
		}
	}
	return found
}

// mustReport waits a minute, and requires exactly the alerts on records that start with some texts.
func mustReport(s *harness.Site, want ...string) {
	s.T.Helper()
	time.Sleep(time.Minute)
	if got := onRecords(s); !slices.EqualFunc(got, want, strings.HasPrefix) {
		s.T.Fatalf("got the alerts %q, want %q", got, want)
	}
}

// awaitLoss requires a page on deleted records, which ends while its incident stays.
func awaitLoss(s *harness.Site, records string) {
	s.T.Helper()
	mustReport(s, "Undelivered: Kafka has deleted the undelivered records of transactional ID "+records)
	s.Command(1, "diagnose --topic orders --exporter "+s.URL, "has lost committed records")
	time.Sleep(10 * time.Minute)
	awaitEnding(s, "records_deleted")
}

// quickHang loses the marker of the record at offset 2. The producer's next transaction ends that
// hang before a sweep can confirm it.
func quickHang(s *harness.Site, writer *kgo.Client, outage time.Duration, lost, next kgo.TransactionEndTry, meanwhile func()) {
	transact(s, writer, kgo.TryCommit)
	time.Sleep(41 * time.Second)
	s.Must(writer.BeginTransaction())
	s.Must(writer.ProduceSync(s.T.Context(), harness.Keyed("a", "hung")).FirstErr())
	during(s, outage, func() {
		s.End(writer, lost)
		meanwhile()
	})
	transact(s, writer, next)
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
				harness.InDirectory(t, func(t *testing.T) {
					s := harness.NewOrders(t)
					e := harness.NewSite(t, s.Cluster)
					writer := writerOf(s, "app", c.version)
					quickHang(s, writer, outage, c.lost, c.next, func() {})
					s.Begin(writer, "orders", 0, 1) // a running producer always has a live transaction
					mustReport(e, c.want...)
					s.End(writer, abort)
					if incidents := e.AwaitText("/api/v1/incidents", `"exactly_once":{"result":"`+c.result); strings.Count(incidents, `"outage"`) != 1 {
						t.Errorf("want one outage: %s", incidents)
					}
					e.AwaitText("/", "exactly-once: "+c.result)
					if slices.Contains(c.want, undeliveredAt2) {
						s.Command(0, applying(pageCommand(e, "KafkaTransactionUndelivered")))
						mustShow(s, "orders", 0, "next", "hung")
						mustReport(e)
					}
				})
			})
		}
	}
}

func TestEveryKindOfExporterChecksAnOutage(t *testing.T) {
	harness.InDirectory(t, func(t *testing.T) {
		s := harness.NewOrders(t)
		s.Commit("billing", "orders", 0, 0)
		exporters := []*harness.Site{
			harness.NewSite(t, s.Cluster, "--scope.kind=auto", "--topics.include=orders"),
			harness.NewSite(t, s.Cluster, "--scope.kind=auto", "--groups.include=billing"),
		}
		quickHang(s, s.Writer("app"), 25*time.Second, kgo.TryAbort, kgo.TryCommit, func() {
			exporters = append(exporters, harness.NewSite(t, s.Cluster)) // it has seen no LSO before the outage
		})
		for _, e := range exporters {
			mustReport(e, exposedAt2)
		}
	})
}

func TestRecordsThatAreDeletedBeforeTheCheckAreNotIntact(t *testing.T) {
	harness.InDirectory(t, func(t *testing.T) {
		s := harness.NewOrders(t)
		e, writer := harness.NewSite(t, s.Cluster), s.Writer("app")
		quickHang(s, writer, 20*time.Second, kgo.TryCommit, kgo.TryAbort, func() {})
		time.Sleep(time.Second)
		purge(s)
		transact(s, writer, kgo.TryCommit)
		mustReport(e, "Unchecked: Not checked: orders-0 at offsets 2 to 6 (deleted).")
	})
}

func TestAnOutageWithoutTheReadACLIsOneTicket(t *testing.T) {
	for _, denied := range []string{"orders", "__transaction_state"} {
		harness.InDirectory(t, func(t *testing.T) {
			s := harness.NewFragileWith(t, "", map[string]string{
				"authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer", "allow.everyone.if.no.acl.found": "true",
			})
			s.Create("orders", harness.Fragile, harness.Fragile)
			_, err := s.Admin.CreateACLs(t.Context(), kadm.NewACLs().Topics(denied).Operations(kadm.OpWrite, kadm.OpDescribeConfigs).
				Allow("User:ANONYMOUS").ResourcePatternType(kadm.ACLPatternLiteral))
			s.Must(err)
			e, writer := harness.NewSite(t, s.Cluster), s.Writer("app")
			write := func() {
				s.Must(writer.BeginTransaction())
				s.Must(writer.ProduceSync(t.Context(), harness.Record("orders", 0, "a"), harness.Record("orders", 1, "b")).FirstErr())
			}
			time.Sleep(time.Second)
			write()
			during(s, 25*time.Second, func() { s.End(writer, kgo.TryAbort) })
			write()
			s.End(writer, kgo.TryCommit)
			mustReport(e, "Unchecked: The check needs the Read ACL")
			s.Command(1, "diagnose --topic orders --exporter "+e.URL, "1 of 2 unchecked partitions", "--range=orders:0:0-", "--range=orders:1:0-")
			time.Sleep(10 * time.Minute)
			mustReport(e)
		})
	}
}

func TestARollingRestartCostsNoFetch(t *testing.T) {
	harness.InDirectory(t, func(t *testing.T) {
		s := harness.NewFragile(t, "")
		s.Create("orders", []int32{2, 3, 1})
		s.Create("plain", harness.Fragile)
		tap := tapRequests(s)
		e, writer := harness.NewSite(t, s.Cluster, harness.WithoutLog), s.Writer("app")
		for _, stop := range []func(kafka.BrokerID) error{s.Cluster.Stop, s.Cluster.Kill} {
			for _, broker := range []kafka.BrokerID{2, 3, 1} {
				time.Sleep(27 * time.Second)
				transact(s, writer, kgo.TryCommit)
				s.Must(s.Client.ProduceSync(t.Context(), harness.Record("plain", 0, "a")).FirstErr())
				time.Sleep(time.Second)
				s.Must(stop(broker))
				time.Sleep(40 * time.Second)
				s.Must(s.Cluster.Start(broker))
			}
		}
		mustReport(e)
		if n := tap.after(0)["Fetch"]; n > 0 {
			t.Errorf("%d Fetch requests", n)
		}
	})
}

// compact rolls the segment of "orders" until the log cleaner has run.
func compact(s *harness.Site) {
	s.Configure("orders", "cleanup.policy", "compact")
	s.Configure("orders", "segment.ms", "1000")
	s.Configure("orders", "min.cleanable.dirty.ratio", "0")
	for range 3 {
		s.Must(s.Client.ProduceSync(s.T.Context(), harness.Keyed("roll", "x")).FirstErr())
		time.Sleep(20 * time.Second)
	}
}

func TestAFinalLossPages(t *testing.T) {
	for name, remove := range map[string]func(*harness.Site){"compaction": compact, "retention": purge} {
		t.Run(name+" after the page", func(t *testing.T) {
			harness.InDirectory(t, func(t *testing.T) {
				s := harness.NewOrders(t)
				e := loseAfterPage(s, 2)
				awaitUndelivered(e)
				remove(s)
				s.Command(1, repairAll+" --proof "+e.URL, "Kafka has deleted them since")
				awaitLoss(e, "app at offsets 0 to 1")
			})
		})
		for _, next := range []kgo.TransactionEndTry{kgo.TryAbort, kgo.TryCommit} {
			t.Run(fmt.Sprint(name, " before the exporter reads the marker, commit ", next), func(t *testing.T) {
				if name != "retention" {
					matrix.SkipUnlessFull(t)
				}
				harness.InDirectory(t, func(t *testing.T) {
					s := harness.NewOrders(t)
					writer := s.Writer("app")
					s.LeaveOpen(writer, kgo.TryCommit, harness.Keyed("roll", "1"))
					exporterOf(t, s.Cluster, "proofs").Await(harness.Has(outcomeSeries("committed", "none")))
					s.Must(os.CopyFS("moved", os.DirFS("proofs")))
					transact(s, writer, next)
					time.Sleep(time.Second)
					remove(s)
					if e := exporterOf(t, s.Cluster, "moved"); next == kgo.TryAbort {
						awaitLoss(e, "app at offsets 0 to 0")
					} else {
						mustReport(e)
					}
				})
			})
		}
	}
}

func TestRecordsThatAreDeletedWhileTheyHangAreLost(t *testing.T) {
	harness.InDirectory(t, func(t *testing.T) {
		s := harness.NewOrders(t)
		writer := s.Writer("app")
		s.LeaveOpen(writer, kgo.TryCommit, harness.Keyed("a", "1"))
		e := harness.NewSite(t, s.Cluster)
		e.Await(harness.Has(outcomeSeries("committed", "none")))
		purge(s)
		time.Sleep(time.Minute)
		transact(s, writer, kgo.TryCommit)
		awaitLoss(e, "app at offsets 0 to 0")
	})
}

func TestAHangOfUnknownOutcomeEndsWithATicket(t *testing.T) {
	harness.InDirectory(t, func(t *testing.T) {
		s := newCompacted(t)
		writer := s.Writer("app")
		s.LeaveOpen(writer, kgo.TryCommit, harness.Keyed("a", "1"))
		compactStateLog(s)
		e := harness.NewSite(t, s.Cluster)
		if step := e.DueAlert("KafkaTransactionHanging", "critical"); !strings.Contains(step, "use --save now") {
			t.Errorf("the step for a compacted topic is %q", step)
		}
		abortNext(s, writer)
		mustReport(e, "Unchecked: The records of transactional ID app at offsets 0 to 0 got the marker ABORT, and their outcome is unknown.")
		e.AwaitText("/api/v1/incidents", `"ending":"marker_unproven"`)
	})
}

func TestAnUnwritableProofDirectoryWarnsAtTheStart(t *testing.T) {
	harness.InDirectory(t, func(t *testing.T) {
		s := harness.NewOrders(t)
		s.Must(os.WriteFile("file", nil, 0o600))
		e := exporterOf(t, s.Cluster, "file/proofs")
		time.Sleep(time.Minute)
		if n := e.Logged("proof is kept only in memory"); n != 1 {
			t.Errorf("%d warnings, want 1", n)
		}
	})
}
