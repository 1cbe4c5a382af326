package monitor_test

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/lso-exporter/lso-exporter/diagnose"
	"github.com/lso-exporter/lso-exporter/internal/testutil/matrix"
	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/simbroker"
	"github.com/lso-exporter/lso-exporter/simbroker/kafka"
	"github.com/lso-exporter/lso-exporter/test/harness"
	"github.com/lso-exporter/lso-exporter/test/kit"
	"github.com/lso-exporter/lso-exporter/test/memnet"
)

const slowPage = "KafkaCoordinatorOrLeaderSlow"

// slowDelay is how much later a page may come beside a broker that takes 5 s. A hang on its own partition needs one
// turn that finds the producer, which comes once in a cycle of four minutes, and then two of the coordinators' turns.
// The rest allows for a turn that is missed, because the sweeps have a random jitter.
const slowDelay = 10 * time.Minute

// A slowIncident happens while broker 3 is slow.
type slowIncident struct {
	page      string
	within    time.Duration
	unwatched string // in the page on the broker
	// prepare runs before the broker is slow, and returns the start of the incident.
	prepare func(s *busySite) (begin func())
}

// idOn returns a transactional ID of an application that a broker coordinates.
func (s *busySite) idOn(application string, broker int32) string {
	id, n := "", 0
	kit.Until(s.T, time.Minute, time.Second, "an ID on the broker", func() bool {
		id, n = fmt.Sprint(application, "-", n), n+1
		return s.Admin.FindTxnCoordinators(s.T.Context(), id)[id].NodeID == broker
	})
	return id
}

// patientWriter returns a producer that tolerates a slow broker.
func (s *busySite) patientWriter(id string) *kgo.Client {
	return harness.Connect(s.T, s.Cluster, kgo.TransactionalID(id), kgo.TransactionTimeout(15*time.Minute),
		kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.RequestTimeoutOverhead(time.Minute))
}

// stoppedGroup is a declared group that dies.
func stoppedGroup(coordinator int32, topic string) func(*busySite) func() {
	return func(s *busySite) func() {
		group := "billing-"
		for s.Admin.FindGroupCoordinators(s.T.Context(), group)[group].NodeID != coordinator {
			group += "x"
		}
		for offset := range int64(6) {
			s.Produce(topic, 0, 100)
			s.Commit(group, topic, 0, offset)
			time.Sleep(10 * time.Second)
		}
		return func() {}
	}
}

func stalledOn(topic string, also func(s *busySite, id string)) func(*busySite) func() {
	return func(s *busySite) func() {
		id := s.idOn("billing", 1)
		writer := s.patientWriter(id)
		s.Begin(writer, topic, 0, 1)
		s.End(writer, kgo.TryCommit)
		return func() {
			s.Begin(writer, topic, 0, 1)
			also(s, id)
		}
	}
}

func ownerlessOn(topic string) func(*busySite) func() {
	return stalledOn(topic, func(s *busySite, id string) { s.Cluster.Install(simbroker.ForgetTransactionalID{ID: id}) })
}

// lateOnItsOwn is a transaction that has broker 3 as its coordinator and as its leader.
func lateOnItsOwn(s *busySite) func() {
	writer := s.patientWriter(s.idOn("billing", 3))
	return func() { s.Begin(writer, "on-3", 0, 1) }
}

var slowIncidents = map[string]slowIncident{
	"an aborting application that it coordinates": {abortsPage, 18 * time.Minute, "the aborts of the producers", func(s *busySite) func() {
		writer, ctx := s.patientWriter(s.idOn("billing", 3)), s.T.Context()
		return func() {
			go func() {
				for writer.BeginTransaction() == nil && writer.ProduceSync(ctx, harness.Record("on-1", 0, "v")).FirstErr() == nil && writer.EndTransaction(ctx, kgo.TryAbort) == nil {
					time.Sleep(3 * time.Second)
				}
			}()
		}
	}},
	"a stopped group that it coordinates":       {"KafkaGroupStopped", 10 * time.Minute, "the groups that it coordinates", stoppedGroup(3, "on-1")},
	"a stopped group on its partition":          {"KafkaGroupStopped", 8 * time.Minute, "the partitions that it leads", stoppedGroup(1, "on-3")},
	"its own group on its partition":            {"KafkaGroupStopped", 10 * time.Minute, "the groups that it coordinates", stoppedGroup(3, "on-3")},
	"a stall on its partition":                  {"KafkaLSOStalled|KafkaTransactionNearTimeout", 12 * time.Minute, "the partitions that it leads", stalledOn("on-3", func(*busySite, string) {})},
	"its own late transaction":                  {"KafkaTransactionNearTimeout", 14 * time.Minute, "hangs of open transactions", lateOnItsOwn},
	"an ownerless transaction on its partition": {"KafkaTransactionOwnerless", time.Minute + slowDelay, "hangs of open transactions", ownerlessOn("on-3")},
	"an ownerless transaction elsewhere":        {"KafkaTransactionOwnerless", slowDelay, "hangs of open transactions", ownerlessOn("on-1")},
}

// pages returns the due alerts that page.
func (s *busySite) pages() []diagnose.Alert {
	return slices.DeleteFunc(s.Alerts(""), func(a diagnose.Alert) bool { return !a.Due() || a.Severity != "critical" })
}

// awaitPage returns the first page of some names.
func (s *busySite) awaitPage(names string, within time.Duration) diagnose.Alert {
	s.T.Helper()
	for began := time.Now(); time.Since(began) < within; time.Sleep(10 * time.Second) {
		for _, a := range s.pages() {
			if slices.Contains(strings.Split(names, "|"), a.Name) {
				return a
			}
		}
	}
	s.T.Fatalf("no %s within %v: %+v", names, within, s.Alerts(""))
	return diagnose.Alert{}
}

// newSlowSite returns a monitored cluster in which broker 3 has every role.
func newSlowSite(t *testing.T) *busySite {
	s := newBusySite(t, slowRoles["everything"])
	s.URL = harness.NewSite(t, s.Cluster, "--groups.commit-intervals=billing-.* 10s").URL
	time.Sleep(time.Minute)
	return s
}

func TestASlowBrokerLosesNoPage(t *testing.T) {
	for _, delay := range []time.Duration{3 * time.Second, 5 * time.Second, 15 * time.Second} {
		for name, incident := range slowIncidents {
			t.Run(fmt.Sprint(name, " ", delay), func(t *testing.T) {
				if delay == 3*time.Second {
					matrix.SkipUnlessFull(t)
				}
				memnet.Test(t, func(t *testing.T) {
					s := newSlowSite(t)
					begin := incident.prepare(s)
					s.Cluster.Install(simbroker.DelayRequests{Broker: 3, Delay: delay})
					time.Sleep(time.Minute)
					begin()
					if delay == 15*time.Second {
						page := s.awaitPage(slowPage, 6*time.Minute)
						if *page.Broker != 3 {
							t.Errorf("the page names broker %d", *page.Broker)
						}
						if !strings.Contains(page.Detail, incident.unwatched) {
							s.awaitPage(incident.page, incident.within)
						}
						return
					}
					s.awaitPage(incident.page, incident.within)
					time.Sleep(3 * time.Minute)
					s.awaitPage(incident.page, time.Second)
					if slices.ContainsFunc(s.pages(), func(a diagnose.Alert) bool { return a.Name == slowPage }) {
						t.Errorf("the pages are %+v", s.pages())
					}
				})
			})
		}
	}
}

// Broker 1 has the input and both coordinators, and broker 2 the output.
func TestEachCausePagesDespiteASlowBroker(t *testing.T) {
	for _, slow := range []kafka.BrokerID{1, 2} {
		for _, cause := range matrix.Sample(harness.Causes, 3) {
			t.Run(fmt.Sprint(cause.Name, " with broker ", slow), func(t *testing.T) {
				harness.WithInstallation(t, harness.Installation{}, func(s harness.Secured) {
					s.Cluster.Install(simbroker.DelayRequests{Broker: slow, Delay: 5 * time.Second})
					time.Sleep(time.Minute)
					if !s.Pages(cause.Later(slowDelay)) {
						t.Errorf("no %s: %+v", cause.Alert, s.Alerts(""))
					}
				})
			})
		}
	}
}

// No earlier lookup has made the sweeps keep time for one, and idle groups need further requests in each.
func TestAnOwnerlessTransactionPagesInAnyTurn(t *testing.T) {
	for turn := range time.Duration(lag.SlowCycle) {
		t.Run(fmt.Sprint(int(turn)), func(t *testing.T) {
			memnet.Test(t, func(t *testing.T) {
				s := &busySite{Site: harness.NewUnmonitored(t, nil)}
				s.Create("on-1", harness.Everywhere(1))
				s.Create("on-3", harness.Everywhere(3))
				s.Produce("on-3", 0, 10)
				for _, group := range []string{"a", "b", "c"} { // one per coordinator
					s.Commit(group, "on-3", 0, 0)
				}
				go func(ctx context.Context) {
					for ; ctx.Err() == nil; time.Sleep(2 * time.Second) {
						s.Client.ProduceSync(ctx, harness.Record("on-3", 0, "v"))
					}
				}(t.Context())
				begin := slowIncidents["an ownerless transaction elsewhere"].prepare(s)
				s.serve()
				time.Sleep(15 * time.Second)
				s.Cluster.Install(simbroker.DelayRequests{Broker: 3, Delay: 3 * time.Second})
				time.Sleep((turn + 1) * 30 * time.Second)
				begin()
				s.awaitPage("KafkaTransactionOwnerless", 4*time.Minute)
			})
		})
	}
}

// Both transactions start below the log start offset, so the LSO stays when the first one ends.
func TestACommitBelowTheLogStartIsNoHangOnASlowBroker(t *testing.T) {
	for _, delay := range []time.Duration{3 * time.Second, 5 * time.Second} {
		for _, minutes := range matrix.Sample([]time.Duration{1, 2, 3, 4}, 4) { // a cycle of turns
			t.Run(fmt.Sprint(delay, " after ", minutes*time.Minute), func(t *testing.T) {
				memnet.Test(t, func(t *testing.T) {
					s := newSlowSite(t)
					s.Create("purged", harness.Everywhere(3))
					first, second := s.patientWriter(s.idOn("first", 1)), s.patientWriter(s.idOn("second", 1))
					s.Begin(first, "purged", 0, 1)
					s.Begin(second, "purged", 0, 1)
					s.Produce("purged", 0, 5)
					_, err := s.Admin.DeleteRecords(t.Context(), kadm.OffsetsList{{Topic: "purged", At: 4}}.Offsets())
					s.Must(err)
					time.Sleep(40 * time.Second)
					s.Cluster.Install(simbroker.DelayRequests{Broker: 3, Delay: delay})
					time.Sleep(minutes * time.Minute)
					s.End(first, kgo.TryCommit)
					for began := time.Now(); time.Since(began) < 8*time.Minute; time.Sleep(10 * time.Second) {
						if slices.ContainsFunc(s.Alerts(""), func(a diagnose.Alert) bool { return a.Name == "KafkaTransactionHanging" }) {
							t.Fatalf("the alerts are %+v", s.Alerts(""))
						}
					}
				})
			})
		}
	}
}

func TestWhenASlowBrokerPages(t *testing.T) {
	const short, long = 4*time.Minute + 50*time.Second, 30 * time.Minute
	for _, c := range []struct {
		delay, lasts time.Duration
		pages        bool
	}{
		{3 * time.Second, long, false}, {5 * time.Second, long, false}, {7 * time.Second, long, true}, {15 * time.Second, long, true},
		{15 * time.Second, short, false}, {25 * time.Second, short, false},
	} {
		t.Run(fmt.Sprint(c.delay, " for ", c.lasts), func(t *testing.T) {
			memnet.Test(t, func(t *testing.T) {
				s := newSlowSite(t)
				time.AfterFunc(c.lasts, s.Cluster.Install(simbroker.DelayRequests{Broker: 3, Delay: c.delay}))
				var changes []string
				for began := time.Now(); time.Since(began) < c.lasts+2*time.Minute; time.Sleep(10 * time.Second) {
					var names []string
					for _, a := range s.pages() {
						names = append(names, a.Name)
					}
					changes = append(changes, strings.Join(names, " "))
				}
				want := []string{""}
				if c.pages {
					want = []string{"", slowPage, ""}
				}
				if changes = slices.Compact(changes); !slices.Equal(changes, want) {
					t.Errorf("the pages were %q, want %q", changes, want)
				}
			})
		})
	}
}

func TestAScopeOrAShardLosesNoPageToASlowBroker(t *testing.T) {
	for name, flags := range map[string][][]string{
		"a scope": {{"--scope.kind=auto", "--groups.include=billing-.*"}},
		"shards":  {{"--shard.count=2", "--shard.index=0"}, {"--shard.count=2", "--shard.index=1"}},
	} {
		t.Run(name, func(t *testing.T) {
			memnet.Test(t, func(t *testing.T) {
				s := newBusySite(t, slowRoles["everything"])
				var exporters []*busySite
				for _, own := range flags {
					exporters = append(exporters, &busySite{Site: harness.NewSite(t, s.Cluster, append(own, "--groups.commit-intervals=billing-.* 10s")...)})
				}
				stoppedGroup(3, "on-3")(s)
				s.Cluster.Install(simbroker.DelayRequests{Broker: 3, Delay: 5 * time.Second})
				time.Sleep(12 * time.Minute)
				var pages []string
				for _, exporter := range exporters {
					for _, a := range exporter.pages() {
						pages = append(pages, a.Name)
					}
				}
				if !slices.Equal(pages, []string{"KafkaGroupStopped"}) {
					t.Errorf("the pages are %q", pages)
				}
			})
		})
	}
}
