package recovery_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/simbroker"
	"github.com/lso-exporter/lso-exporter/simbroker/kafka"
	"github.com/lso-exporter/lso-exporter/test/harness"
)

// In these tests, broker 1 coordinates the transaction, broker 2 leads its partition, and broker 3 is unrelated.

const (
	hangingPage     = "KafkaTransactionHanging"
	uncheckedTicket = "KafkaTransactionUnchecked"
)

// pageForHang returns an exporter that pages for a committed hang, and the hang's producer.
func pageForHang(s *harness.Site) (*harness.Site, *kgo.Client) {
	s.Create("other", []int32{3})
	writer := harness.Connect(s.T, s.Cluster, kgo.TransactionalID("app"), kgo.TransactionTimeout(15*time.Minute),
		kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.RequestTimeoutOverhead(time.Minute))
	s.LeaveOpen(writer, kgo.TryCommit, harness.Keyed("a", "1"), harness.Keyed("b", "2"))
	e := harness.NewSite(s.T, s.Cluster)
	e.DueAlert(hangingPage, "critical")
	return e, writer
}

// alertHistory returns each distinct list of the alerts on transactions that are due within some time.
func alertHistory(e *harness.Site, within time.Duration) (history []string) {
	for began := time.Now(); time.Since(began) < within; time.Sleep(5 * time.Second) {
		var names []string
		for _, a := range e.Alerts("") {
			if a.Due() && slices.Contains([]string{hangingPage, undeliveredPage, uncheckedTicket}, a.Name) {
				names = append(names, a.Name)
			}
		}
		history = append(history, fmt.Sprint(names))
	}
	return slices.Compact(history)
}

// mustBecome requires that one alert, or none for "", replaces the page on the hang at once.
func mustBecome(e *harness.Site, within time.Duration, name string) {
	e.T.Helper()
	history := alertHistory(e, within)
	if want := "[" + name + "]"; !slices.Equal(history, []string{"[" + hangingPage + "]", want}) && !slices.Equal(history, []string{want}) {
		e.T.Fatalf("the alerts were %q, want %s after the hang's page", history, want)
	}
}

func TestUndeliveredRecordsPageDespiteABadBroker(t *testing.T) {
	slow := func(broker kafka.BrokerID, delay time.Duration) simbroker.Fault {
		return simbroker.DelayRequests{Broker: broker, Delay: delay}
	}
	for name, c := range map[string]struct {
		fault  simbroker.Fault
		within time.Duration
	}{
		"a slow unrelated broker":   {slow(3, 5*time.Second), 3 * time.Minute},
		"a silent unrelated broker": {slow(3, time.Hour), 3 * time.Minute},
		"a slow coordinator":        {slow(1, 5*time.Second), 6 * time.Minute},
		"a slow leader":             {slow(2, 5*time.Second), 10 * time.Minute},
	} {
		t.Run(name, func(t *testing.T) {
			harness.InDirectory(t, func(t *testing.T) {
				s := harness.NewOrders(t)
				e, writer := pageForHang(s)
				s.Begin(writer, "orders", 0, 1)
				s.Cluster.Install(c.fault)
				s.End(writer, kgo.TryAbort)
				mustBecome(e, c.within, undeliveredPage)
			})
		})
	}
}

// The broker is the first seed, and leads partitions of both internal topics.
func TestANewExporterPagesWithoutAnUnrelatedBroker(t *testing.T) {
	for name, fail := range map[string]func(*harness.Site, kafka.BrokerID){
		"silent": func(s *harness.Site, b kafka.BrokerID) {
			s.Cluster.Install(simbroker.DelayRequests{Broker: b, Delay: time.Hour})
		},
		"down": func(s *harness.Site, b kafka.BrokerID) { s.Must(s.Cluster.Kill(b)) },
	} {
		t.Run(name, func(t *testing.T) {
			harness.InDirectory(t, func(t *testing.T) {
				s := harness.NewUnmonitored(t, nil)
				s.Create("orders", harness.Fragile)
				s.Commit("billing", "orders", 0, 0)
				id, writer := s.Hang("orders")
				first := exporterOf(t, s.Cluster, "proofs")
				first.Await(harness.Has(outcomeSeries("committed", "none")))
				first.Stop()
				abortNext(s, writer)
				unrelated := map[int32]kafka.BrokerID{1: 3, 3: 1}[s.Admin.FindTxnCoordinators(t.Context(), id)[id].NodeID]
				seeds := s.Cluster.Bootstrap()
				fail(s, unrelated)

				e := harness.NewSite(t, s.Cluster, "--transactions.proof-directory=proofs", "--kafka.brokers="+seeds[unrelated-1]+","+seeds[1])
				if got := alertHistory(e, 3*time.Minute); !slices.Equal(got, []string{"[]", "[" + undeliveredPage + "]"}) {
					t.Errorf("the alerts were %q", got)
				}
			})
		})
	}
}

func TestACorrectMarkerGivesNoTicketBesideASilentBroker(t *testing.T) {
	harness.InDirectory(t, func(t *testing.T) {
		s := harness.NewOrders(t)
		e, writer := pageForHang(s)
		s.Begin(writer, "orders", 0, 1)
		s.Cluster.Install(simbroker.DelayRequests{Broker: 3, Delay: time.Hour})
		s.End(writer, kgo.TryCommit)
		mustBecome(e, 12*time.Minute, "")
	})
}

func TestAFailedCheckHasItsTicketWhenTheHangsPageEnds(t *testing.T) {
	harness.InDirectory(t, func(t *testing.T) {
		s := harness.NewOrders(t)
		e, writer := pageForHang(s)
		heal := s.Cluster.Install(simbroker.FailRequests{Broker: 2, APIs: []kmsg.Key{kmsg.Fetch}, Err: kafka.ErrUnknownServerError})
		abortNext(s, writer)
		mustBecome(e, 90*time.Second, uncheckedTicket)
		heal()
		time.Sleep(2 * time.Minute)
		mustHaveDue(e, undeliveredPage)
	})
}

// The silent broker coordinates the restore, so the exporter cannot tell its copies from an application's records.
func TestASilentCoordinatorOfARestoreGivesATicketAndNoPage(t *testing.T) {
	harness.InDirectory(t, func(t *testing.T) {
		s := harness.NewOrders(t)
		leaveProof(s)
		s.Command(0, "repair --all --execute --backup saved.jsonl --proof proofs", "produced again: 2")
		heal := s.Cluster.Install(simbroker.FailRequests{Broker: 1, APIs: []kmsg.Key{kmsg.ListTransactions}, Err: kafka.ErrCoordinatorLoadInProgress})
		e := exporterOf(t, s.Cluster, "proofs")
		if got := alertHistory(e, 2*time.Minute); !slices.Equal(got, []string{"[]", "[" + uncheckedTicket + "]"}) {
			t.Errorf("the alerts were %q", got)
		}
		heal()
		time.Sleep(2 * time.Minute)
		mustHaveDue(e)
	})
}

func TestNoCopyIsWrittenWhileABrokerListsNoIDs(t *testing.T) {
	harness.InDirectory(t, func(t *testing.T) {
		s := harness.NewOrders(t)
		leaveProof(s)
		s.Cluster.Install(simbroker.FailRequests{Broker: 3, APIs: []kmsg.Key{kmsg.ListTransactions}, Err: kafka.ErrCoordinatorLoadInProgress})
		s.Command(1, "diagnose --proof proofs", "has committed records that were aborted")
		s.Command(1, "repair --all --execute --backup saved.jsonl --proof proofs", "broker 3")
		mustShow(s, "orders", 0)
	})
}
