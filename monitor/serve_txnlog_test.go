package monitor_test

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/diagnose"
	"github.com/lso-exporter/lso-exporter/simbroker"
	"github.com/lso-exporter/lso-exporter/simbroker/kafka"
	"github.com/lso-exporter/lso-exporter/test/harness"
	"github.com/lso-exporter/lso-exporter/test/memnet"
)

// The tests here are about an exporter in which collectors.txnlog is not set.

const (
	abortsPage       = "KafkaProducersNotCommitting"
	abortsTicket     = "KafkaTransactionsAborting"
	timeoutTicket    = "KafkaTransactionTimedOut"
	invoicingCommits = `kafka_transactions_completed_total{application="invoicing",result="committed"}`
)

// newDefaultLog starts an exporter beside an application that has committed, and withholds some ACLs.
func newDefaultLog(t *testing.T, withheld []string, flags ...string) (harness.Secured, *harness.Site) {
	s := harness.NewSecured(t, harness.AllACLsBut(withheld...)...)
	s.Transact(s.Producer("invoicing-0", time.Minute), kgo.TryCommit, time.Second)
	exporter := harness.NewSite(t, s.Cluster, flags...)
	s.URL = exporter.URL
	time.Sleep(15 * time.Second)
	return s, exporter
}

func TestWhoPagesForAProducerThatAbortsEverything(t *testing.T) {
	for flags, want := range map[string][]string{
		"":                                              {abortsPage, abortsTicket},
		harness.WithoutLog:                              nil,
		"--topics.include=shop\\..*":                    {abortsPage, abortsTicket},
		"--topics.include=shop\\.orders":                {abortsPage, abortsTicket},
		"--topics.exclude=test-.*":                      {abortsPage, abortsTicket},
		"--topics.include=refunds.*":                    nil,
		"--topics.exclude=shop\\..*":                    nil,
		"--groups.include=refunds.*":                    nil,
		"--groups.exclude=invoicing":                    {abortsPage, abortsTicket},
		"--scope.kind=auto --scope.client-id=refunds":   nil,
		"--topics.include=refunds.* --collector.txnlog": {abortsPage, abortsTicket},
	} {
		t.Run(flags, func(t *testing.T) {
			memnet.Test(t, func(t *testing.T) {
				s, _ := newDefaultLog(t, nil, strings.Fields(flags)...)
				s.Transact(s.Producer("invoicing-0", time.Minute), kgo.TryAbort, 11*time.Minute)
				mustBeDue(s, "after 11 minutes of aborts", want...)
			})
		})
	}
}

func TestAReportOnAnIDHasItsOwnFailures(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		s, _ := newDefaultLog(t, nil)
		s.Transact(s.Producer("invoicing-1", time.Minute), kgo.TryAbort, 11*time.Minute)
		s.DiagnoseExporter("--transactional-id=invoicing-1").MustSay(t, 1, `Transactional ID invoicing-1 keeps failing`, abortsPage)
		s.DiagnoseExporter("--transactional-id=invoicing-0").MustSay(t, 0, `^HEALTHY`)
	})
}

func TestASingleTimeoutNamesItsID(t *testing.T) {
	const sentence = `Transactional ID invoicing-1 timed out after 1m.`
	for name, c := range map[string]struct{ withheld, due []string }{
		"with the log":   {due: []string{timeoutTicket}},
		"without an ACL": {withheld: []string{harness.ReadLog}},
	} {
		t.Run(name, func(t *testing.T) {
			memnet.Test(t, func(t *testing.T) {
				s, _ := newDefaultLog(t, c.withheld)
				time.Sleep(11 * time.Minute)
				timeOut(s, "invoicing-1", time.Minute)
				time.Sleep(time.Minute)
				mustBeDue(s, "after the timeout", c.due...)
				namesID := func(a diagnose.Alert) bool { return a.Name == timeoutTicket && strings.Contains(a.Detail, sentence) }
				if alerts := s.Alerts(""); slices.ContainsFunc(alerts, namesID) != (c.due != nil) {
					t.Errorf("want %q only in a ticket that is due: %+v", sentence, alerts)
				}
				for _, selection := range []string{"--transactional-id=invoicing-1", "--topic=shop.orders"} {
					s.DiagnoseExporter(selection).MustSay(t, 1, strings.ReplaceAll(sentence, " ", `\s+`))
				}
				s.DiagnoseExporter("--transactional-id=invoicing-0").MustSay(t, 0)
				time.Sleep(10 * time.Minute)
				s.DiagnoseExporter("--transactional-id=invoicing-1").MustSay(t, 0)
			})
		})
	}
}

func TestADeniedDefaultLogIsNoError(t *testing.T) {
	for name, withheld := range harness.LogDenials {
		t.Run(name, func(t *testing.T) {
			memnet.Test(t, func(t *testing.T) {
				s, exporter := newDefaultLog(t, withheld)
				time.Sleep(time.Hour)
				p := s.Await(harness.Has(harness.Samples{harness.TxnLogSuccess: 0, harness.SweepSuccess: 1, harness.DeniedErrors: 0, `lso_exporter_sweeps_total{result="partial"}`: 0}))
				if _, found := p[invoicingCommits]; found {
					t.Errorf("%s has a sample", invoicingCommits)
				}
				if warned, incomplete := exporter.Logged("lacks the Read ACL on __transaction_state"), exporter.Logged("sweep incomplete"); warned != 1 || incomplete != 0 {
					t.Errorf("the log has %d warnings and %d incomplete sweeps, want 1 and 0", warned, incomplete)
				}
				s.DiagnoseExporter("--application=invoicing").MustSay(t, 2, `^UNKNOWN: `, `lacks\s+the\s+Read\s+ACL`)
				s.DiagnoseExporter("--topic=shop.orders").MustSay(t, 0)
				s.DiagnoseExporter("--setup").MustSay(t, 1, `An application aborts everything +no page: this principal may not`, `--operation Read --topic __transaction_state`)

				timeOut(s, "payments-0", 3*time.Second)
				s.Grant(harness.ReadLog)
				time.Sleep(11 * time.Minute) // the retry comes in the first sweep after ten minutes
				mustBeDue(s, "after the grant")
				s.Transact(s.Producer("invoicing-0", time.Minute), kgo.TryCommit, time.Second)
				s.Await(harness.Has(harness.Samples{harness.TxnLogSuccess: 1, invoicingCommits: 1}))

				s.Revoke(harness.ReadLog)
				time.Sleep(time.Minute)
				if _, found := s.Await(harness.Has(harness.Samples{harness.TxnLogSuccess: 0, harness.DeniedErrors: 0}))[invoicingCommits]; found {
					t.Errorf("%s keeps its old value", invoicingCommits)
				}
			})
		})
	}
}

// Brokers log each denied request. An hour has 360 sweeps.
func TestARefusedDefaultLogIsRetriedRarely(t *testing.T) {
	const attempts, brokers = 6, 3
	for name, c := range map[string]struct {
		withheld []string
		hidden   bool
		api      string
		want     float64
	}{
		"unreadable": {withheld: harness.LogDenials["unreadable"], api: "Fetch", want: attempts * brokers},
		"unlisted":   {withheld: harness.LogDenials["hidden"], api: "Metadata", want: attempts},
		"hidden":     {hidden: true, api: "Metadata", want: attempts},
	} {
		t.Run(name, func(t *testing.T) {
			harness.InDirectory(t, func(t *testing.T) {
				s := harness.NewSecured(t, harness.AllACLsBut(c.withheld...)...)
				s.Transact(s.Producer("invoicing-0", time.Minute), kgo.TryCommit, time.Second)
				if c.hidden {
					harness.HideLog(t, s.Cluster)
				}
				byDefault, without := harness.NewSite(t, s.Cluster), harness.NewSite(t, s.Cluster, harness.WithoutLog)
				time.Sleep(59*time.Minute + 5*time.Second) // between two sweeps
				sent := func(exporter *harness.Site) (n float64) {
					for series, value := range exporter.Await(harness.Has(harness.Samples{harness.SweepSuccess: 1})) {
						if strings.HasPrefix(series, `lso_exporter_requests_total{api="`+c.api) {
							n += value
						}
					}
					return n
				}
				const jitter = 2 // by which the two exporters' numbers of sweeps can differ
				if further := sent(byDefault) - sent(without); math.Abs(further-c.want) > jitter {
					t.Errorf("the collector sent %v %s requests, want about %v", further, c.api, c.want)
				}
			})
		})
	}
}

// The tickets on an exporter follow from its errors and its incomplete sweeps.
func TestTheDefaultLogAddsNoErrorOnHostedServices(t *testing.T) {
	for _, vendor := range simbroker.Vendors() {
		for log, hidden := range map[string]bool{"visible": false, "hidden": true} {
			t.Run(vendor+" "+log, func(t *testing.T) {
				harness.InDirectory(t, func(t *testing.T) {
					s := harness.NewSecuredWith(t, vendor, map[string]string{"allow.everyone.if.no.acl.found": "true"})
					if hidden {
						harness.HideLog(t, s.Cluster)
					}
					byDefault, without := harness.NewSite(t, s.Cluster), harness.NewSite(t, s.Cluster, harness.WithoutLog)
					if vendor != "event-hubs" { // it has no transactions
						s.Transact(s.Producer("invoicing-0", time.Minute), kgo.TryCommit, time.Minute)
					}
					time.Sleep(time.Minute)
					got := byDefault.Await(harness.Has(harness.Samples{harness.SweepSuccess: 1}))
					for series, want := range without.Await(harness.Has(harness.Samples{harness.SweepSuccess: 1})) {
						ofErrors := strings.HasPrefix(series, "lso_exporter_errors_total") || series == `lso_exporter_sweeps_total{result="partial"}`
						if ofErrors && want == 0 && got[series] != 0 {
							t.Errorf("%s is %v", series, got[series])
						}
					}
					if alerts := byDefault.Alerts(""); len(alerts) > 0 {
						t.Errorf("it has the alerts %+v", alerts)
					}
				})
			})
		}
	}
}

func TestAnExporterOfSomeGroupsSaysOnceThatTheLogIsOff(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		s, exporter := newDefaultLog(t, nil, "--groups.include=billing")
		time.Sleep(5 * time.Minute)
		s.DiagnoseExporter("--setup").MustSay(t, 1, `An application aborts everything +off: groups.include`, `Set\s+collectors.txnlog\s+to\s+true`)
		if n := exporter.Logged("the transaction log is not read"); n != 1 {
			t.Errorf("the log says so %d times, want once", n)
		}
	})
}

// Both applications abort everything and write to __consumer_offsets, which the filter selects too.
func TestATopicFilterLimitsTheLogToItsWriters(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		const filter = reloadedOnSignal + "topics: {include: '%s|__consumer_offsets'}"
		r := harness.NewReloading(t, harness.NewCluster(t), fmt.Sprintf(filter, "invoices"))
		r.Create("invoices", harness.Everywhere(1))
		r.Create("refunds", harness.Everywhere(2))
		r.Commit("billing", "invoices", 0, 0)
		ours, theirs := r.Writer("invoicing-0"), r.Writer("refunding-0")
		abortFor := func(d time.Duration) {
			for range d / (20 * time.Second) {
				for id, topic := range map[*kgo.Client]string{ours: "invoices", theirs: "refunds"} {
					r.Begin(id, topic, 0, 1)
					addOffsets(r.Site, id)
					r.End(id, kgo.TryAbort)
				}
				time.Sleep(20 * time.Second)
			}
		}
		mustPageFor := func(application string) {
			t.Helper()
			var paged []string
			for _, a := range r.Alerts("") {
				if a.Name == abortsPage && a.Due() {
					paged = append(paged, a.Application)
				}
			}
			if !slices.Equal(paged, []string{application}) {
				t.Errorf("it pages for %q, want only %s", paged, application)
			}
		}
		abortFor(12 * time.Minute)
		mustPageFor("invoicing")
		for series := range r.Scrape() {
			if strings.HasPrefix(series, "kafka_transactions_completed_total") && strings.Contains(series, "refunding") {
				t.Errorf("it exports %s", series)
			}
		}
		r.DiagnoseExporter("--application=refunding").MustSay(t, 2, `only\s+for\s+the\s+applications`)

		r.Reload(fmt.Sprintf(filter, "refunds"), harness.Reloaded)
		abortFor(12 * time.Minute)
		mustPageFor("refunding")
	})
}

// addOffsets adds a partition of __consumer_offsets to a producer's open transaction.
func addOffsets(s *harness.Site, producer *kgo.Client) {
	id, epoch, err := producer.ProducerID(s.T.Context())
	s.Must(err)
	req := &kmsg.AddOffsetsToTxnRequest{TransactionalID: producer.OptValue(kgo.TransactionalID).(string), ProducerID: id, ProducerEpoch: epoch, Group: "billing"}
	resp, err := req.RequestWith(s.T.Context(), producer)
	s.Must(err)
	s.Must(kerr.ErrorForCode(resp.ErrorCode))
}

func TestAThrottledLogIsIncomplete(t *testing.T) {
	harness.InDirectory(t, func(t *testing.T) {
		s, _ := newDefaultLog(t, nil)
		lift := harness.ThrottleFetches(t)
		exporter := harness.NewSite(t, s.Cluster)
		time.Sleep(time.Minute)
		exporter.Await(harness.Has(harness.Samples{harness.TxnLogSuccess: 0, harness.SweepSuccess: 0}))
		exporter.DiagnoseExporter().MustSay(t, 2, `^UNKNOWN: the txnlog collector is behind`, `throttles\s+Fetch`)
		exporter.DiagnoseExporter("--setup").MustSay(t, 1, `An application aborts everything +unknown: the txnlog collector is behind`)
		lift()
		exporter.Await(harness.Has(harness.Samples{harness.TxnLogSuccess: 1, harness.SweepSuccess: 1}))
	})
}

func TestAnUnreadLogAccusesNobody(t *testing.T) {
	for name, whileUnread := range map[string]func(abort func()){
		"a last abort, and a pause": func(abort func()) { abort(); time.Sleep(12 * time.Minute) },
		"a pause, and one abort":    func(abort func()) { time.Sleep(12 * time.Minute); abort() },
	} {
		t.Run(name, func(t *testing.T) {
			memnet.Test(t, func(t *testing.T) {
				s, _ := newDefaultLog(t, nil)
				job, mixed := s.Producer("job-0", time.Minute), s.Producer("mixed-0", time.Minute)
				abort := func() { s.Transact(job, kgo.TryAbort, time.Second) }
				for range 3 {
					s.Transact(mixed, kgo.TryCommit, time.Second)
					s.Transact(mixed, kgo.TryAbort, time.Second)
				}
				abort()
				abort()
				show := s.Cluster.Install(simbroker.FailRequests{APIs: []kmsg.Key{kmsg.Fetch}, Err: kafka.ErrNotLeaderOrFollower})
				whileUnread(abort)
				s.DiagnoseExporter("--application=mixed").MustSay(t, 2, `^UNKNOWN`)
				show()
				for range 12 {
					time.Sleep(10 * time.Second)
					mustBeDue(s, "after the log was read")
				}
			})
		})
	}
}

func TestAnUnreadLogResolvesNoAlert(t *testing.T) {
	for name, hide := range map[string]func(harness.Secured) (show func()){
		"failing": func(s harness.Secured) func() {
			return s.Cluster.Install(simbroker.FailRequests{APIs: []kmsg.Key{kmsg.Fetch}, Err: kafka.ErrNotLeaderOrFollower})
		},
		"denied": func(s harness.Secured) func() {
			s.Revoke(harness.ReadLog)
			return func() { s.Grant(harness.ReadLog) }
		},
	} {
		t.Run(name, func(t *testing.T) {
			memnet.Test(t, func(t *testing.T) {
				s, _ := newDefaultLog(t, nil, "--collector.txnlog")
				producer := s.Producer("invoicing-0", time.Minute)
				s.Transact(producer, kgo.TryAbort, 11*time.Minute)
				show := hide(s)
				s.Transact(producer, kgo.TryAbort, 30*time.Minute)
				mustBeDue(s, "while the log is unread", abortsPage, abortsTicket)
				show()
				for range 6 {
					s.Transact(producer, kgo.TryAbort, 10*time.Second)
					if !slices.ContainsFunc(s.Alerts(""), func(a diagnose.Alert) bool { return a.Name == abortsPage && a.Due() }) {
						t.Fatal("the page ends when the log is read again")
					}
				}
				s.Transact(producer, kgo.TryCommit, time.Minute)
				mustBeDue(s, "after a commit")
			})
		})
	}
}

// A command sees a few seconds of the log, so it must not claim to have checked the producers.
func TestADiagnosisLeavesTheDefaultLogOff(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		s, _ := newDefaultLog(t, nil)
		s.Diagnose("--topic=shop.orders").MustSay(t, 0, `quick\s+aborts\s+and\s+fencing\s+are\s+not\s+read`)
	})
}

func TestAReloadMakesTheLogRequired(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		s := harness.NewSecured(t, harness.AllACLsBut(harness.ReadLog)...)
		s.Transact(s.Producer("invoicing-0", time.Minute), kgo.TryCommit, time.Second)
		r := harness.NewReloading(t, s.Cluster, harness.ReloadBase)
		r.Await(harness.Has(harness.Samples{harness.TxnLogSuccess: 0, harness.SweepSuccess: 1}))
		r.Reload(harness.ReloadBase+"collectors: {txnlog: true}", harness.Reloaded)
		r.Await(harness.Has(harness.Samples{harness.TxnLogSuccess: 0, harness.SweepSuccess: 0}))
		r.Reload(harness.ReloadBase, harness.Reloaded)
		r.Await(harness.Has(harness.Samples{harness.TxnLogSuccess: 0, harness.SweepSuccess: 1}))
	})
}

func TestAReloadLosesNoneOfTheLog(t *testing.T) {
	const off = "collectors: {txnlog: false}"
	for name, c := range map[string]struct {
		before, after []string // the reloads before and after three commits, which no sweep sees in between
		want          float64
	}{
		"an objective": {after: []string{"alerts: {group_lag: [billing - 30s]}"}, want: 3},
		"two reloads":  {after: []string{"groups: {still_after: 2m}", "groups: {still_after: 3m}"}, want: 3},
		// Records from the time without the collector may be days old.
		"but none is read late": {before: []string{off}, after: []string{""}, want: 0},
	} {
		t.Run(name, func(t *testing.T) {
			memnet.Test(t, func(t *testing.T) {
				const settings = reloadedOnSignal
				r := harness.NewReloading(t, harness.NewCluster(t), settings)
				r.Create("orders", harness.Everywhere(1))
				producer := r.Writer("invoicing-0")
				commit := func() { r.Begin(producer, "orders", 0, 1); r.End(producer, kgo.TryCommit) }
				commit()
				time.Sleep(time.Minute + betweenSweeps)
				earlier := r.Scrape()[invoicingCommits]
				for _, change := range c.before {
					r.Reload(settings+change, harness.Reloaded)
				}
				for range 3 {
					commit()
				}
				time.Sleep(time.Second) // the coordinator completes the last one
				for _, change := range c.after {
					r.Reload(settings+change, harness.Reloaded)
				}
				time.Sleep(time.Minute)
				if got := r.Scrape()[invoicingCommits] - earlier; got != c.want {
					t.Errorf("got %v commits, want %v", got, c.want)
				}
			})
		})
	}
}
