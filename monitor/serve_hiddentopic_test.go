package monitor_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/simbroker"
	"github.com/lso-exporter/lso-exporter/test/harness"
	"github.com/lso-exporter/lso-exporter/test/memnet"
)

const (
	hiddenPayments = `lso_exporter_hidden_topic_info{topic="payments"}`
	stoppedLedger  = "KafkaGroupStopped ledger payments"
	stalledPayment = "KafkaLSOStalled  payments"
)

// warmUp is how long an exporter must run before a report on a group can be healthy.
const warmUp = 11 * time.Minute

// declaresLedger lets the group ledger page soon after its stop.
const declaresLedger = "--groups.commit-intervals=ledger 10s"

// newPayments returns a cluster that allows access by default. The group ledger has read shop.orders and
// payments, and the group billing only shop.orders.
func newPayments(t *testing.T) harness.Secured {
	s := harness.NewSecuredWith(t, "", map[string]string{"allow.everyone.if.no.acl.found": "true", "transaction.max.timeout.ms": "3600000"})
	s.Produce("shop.orders", 0, 2)
	s.Create("payments", harness.Everywhere(2))
	s.Commit("billing", "shop.orders", 0, 2)
	s.Commit("ledger", "shop.orders", 0, 2)
	s.Commit("ledger", "payments", 0, 0)
	return s
}

// breakPayments stops ledger on payments, blocks that topic, and waits for both pages.
func breakPayments(s harness.Secured) {
	for offset := range int64(3) {
		s.Produce("payments", 0, 1)
		s.Commit("ledger", "payments", 0, offset+1)
		time.Sleep(10 * time.Second)
	}
	s.Produce("payments", 0, 5)
	s.Begin(s.Producer("checkout-0", time.Hour), "payments", 0, 1)
	time.Sleep(12 * time.Minute)
}

// reserve gives a topic an ACL of another principal, which hides it from the exporter. It returns the function
// that removes the ACL.
func reserve(s harness.Secured, topic string) (release func()) {
	acl := harness.ACLOf(s.T, "All --topic "+topic)
	acl.Principal = "User:app"
	s.Add(acl)
	return func() {
		_, err := (&kmsg.DeleteACLsRequest{Filters: []kmsg.DeleteACLsRequestFilter{{
			ResourceType: acl.ResourceType, ResourceName: &acl.ResourceName, ResourcePatternType: acl.ResourcePatternType,
			Operation: acl.Operation, PermissionType: acl.PermissionType,
		}}}).RequestWith(s.T.Context(), s.Client)
		s.Must(err)
	}
}

func deleteTopic(s harness.Secured, topic string) {
	_, err := s.Admin.DeleteTopic(s.T.Context(), topic)
	s.Must(err)
}

// mustPage requires exactly some due pages, each as its name, group and topic.
func mustPage(s *harness.Site, when string, want ...string) {
	s.T.Helper()
	var due []string
	for _, a := range s.Alerts("") {
		if a.Due() && a.Severity == "critical" {
			due = append(due, a.Name+" "+a.Group+" "+a.Topic)
		}
	}
	if slices.Sort(due); !slices.Equal(due, want) {
		s.T.Errorf("%s: the due pages are %q, want %q", when, due, want)
	}
}

// mustTicket checks the two series behind the ticket on payments. It watches them for half a minute.
func mustTicket(s *harness.Site, when string, want bool) {
	s.T.Helper()
	before := s.Scrape()
	time.Sleep(30 * time.Second)
	after := s.Scrape()
	denied, named := after[harness.DeniedErrors] > before[harness.DeniedErrors], after[hiddenPayments] == 1
	if denied != want || named != want {
		s.T.Errorf("%s: denials are counted: %t, the topic is named: %t, want both %t", when, denied, named, want)
	}
}

func TestAHiddenTopicKeepsItsAlerts(t *testing.T) {
	for name, flags := range map[string][]string{
		"standalone":           nil,
		"with literal names":   {`--topics.include=payments|shop[.]orders`},
		"sidecar of its group": {"--scope.kind=auto", "--groups.include=ledger"},
		"sidecar of the topic": {"--scope.kind=auto", "--groups.include=ledger", "--topics.include=pay.*"},
	} {
		t.Run(name, func(t *testing.T) {
			memnet.Test(t, func(t *testing.T) {
				s := newPayments(t)
				s.Serve(append(flags, declaresLedger)...)
				breakPayments(s)
				mustPage(s.Site, "before the ACL", stoppedLedger, stalledPayment)

				release := reserve(s, "payments")
				time.Sleep(20 * time.Second)
				mustTicket(s.Site, "while it is hidden", true)
				mustPage(s.Site, "while it is hidden", stoppedLedger, stalledPayment)

				release()
				for range 6 {
					time.Sleep(5 * time.Second)
					mustPage(s.Site, "when it is visible again", stoppedLedger, stalledPayment)
				}
				mustTicket(s.Site, "when it is visible again", false)
			})
		})
	}
}

// Only the group's committed offsets show that a topic without a member belongs to a sidecar.
func TestASidecarKeepsAHiddenTopicThatHasLostItsMember(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		s := newPayments(t)
		s.Connect(kgo.ClientID("ledger-app"), kgo.ConsumerGroup("ledger"), kgo.ConsumeTopics("shop.orders"), kgo.DisableAutoCommit())
		time.Sleep(20 * time.Second)
		s.Serve("--scope.kind=auto", "--groups.include=ledger", "--scope.client-id=ledger-app")
		watchesPayments := harness.Has(harness.Samples{`lso_exporter_scope_partitions{reason="group"}`: 1})
		s.Await(watchesPayments)
		release := reserve(s, "payments")
		time.Sleep(20 * time.Second)
		mustTicket(s.Site, "while it is hidden", true)
		release()
		s.Await(watchesPayments)
	})
}

// An ACL that comes after a sweep's Metadata response already hides the committed offsets from that sweep.
func TestATopicThatIsHiddenDuringASweepKeepsItsAlerts(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		s := newPayments(t)
		s.Serve(declaresLedger)
		breakPayments(s)
		s.Cluster.Install(simbroker.DelayRequests{APIs: []kmsg.Key{kmsg.ListGroups}, Delay: 500 * time.Millisecond})
		for requests := listings(s); listings(s) == requests; {
			time.Sleep(100 * time.Millisecond)
		}
		release := reserve(s, "payments")
		time.Sleep(time.Minute)
		release()
		for range 12 {
			time.Sleep(5 * time.Second)
			mustPage(s.Site, "when it is visible again", stoppedLedger, stalledPayment)
		}
	})
}

// listings counts the exporter's Metadata requests, with which its sweeps begin.
func listings(s harness.Secured) (n float64) {
	for series, value := range s.Scrape() {
		if strings.HasPrefix(series, `lso_exporter_requests_total{api="Metadata"`) {
			n += value
		}
	}
	return n
}

func TestAGroupThatIsAssignedAHiddenTopicCostsNoOtherReport(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		s := newPayments(t)
		s.Connect(kgo.ConsumerGroup("fraud"), kgo.ConsumeTopics("payments"))
		reserve(s, "payments")
		s.Serve()
		time.Sleep(warmUp)
		for _, diagnose := range []func(...string) harness.Result{s.Diagnose, s.DiagnoseExporter} {
			diagnose("--group=fraud").MustSay(t, 2, `DESCRIBE on topic payments hides `)
			diagnose("--topic=shop.orders").MustSay(t, 0)
		}
	})
}

func TestAScopeOfIDsKeepsAHangOnAHiddenTopic(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		const hang = "KafkaTransactionHanging  " + harness.ShopOutput
		s := harness.Installation{Settings: harness.WithoutLog + ` --scope.kind=transactional-id --scope.transactional-ids=shop\..*`}.Start(t)
		s.LoseMarker()
		time.Sleep(5 * time.Minute)
		mustPage(s.Site, "before the ACL", hang)
		release := reserve(s, harness.ShopOutput)
		time.Sleep(2 * time.Minute)
		mustPage(s.Site, "while it is hidden", hang)
		release()
		time.Sleep(time.Minute)
		mustPage(s.Site, "when it is visible again", hang)
	})
}

// Without the transaction log, only its partitions show that a producer's transactions time out.
func TestAHiddenTopicKeepsThePageOnItsProducer(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		const page = "KafkaProducersNotCommitting  "
		s := newPayments(t)
		s.Serve(harness.WithoutLog)
		for range 10 {
			s.Begin(s.Producer("checkout-0", time.Minute), "payments", 0, 1)
			time.Sleep(80 * time.Second)
		}
		mustPage(s.Site, "before the ACL", page)
		release := reserve(s, "payments")
		time.Sleep(20 * time.Minute)
		mustPage(s.Site, "while it is hidden", page)
		release()
		time.Sleep(20 * time.Minute)
		mustPage(s.Site, "when the topic shows no more timeouts")
	})
}

// The shard of a group also reads the topics that other shards own.
func TestEachShardKeepsItsAlertsOnAHiddenTopic(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		s := newPayments(t)
		var shards []*harness.Site
		for index := range 3 {
			shards = append(shards, harness.NewSite(t, s.Cluster, declaresLedger, "--shard.count=3", fmt.Sprint("--shard.index=", index)))
		}
		due := func() (all []string) {
			for index, shard := range shards {
				for _, a := range shard.Alerts("") {
					if a.Due() {
						all = append(all, fmt.Sprint(index, a.Name))
					}
				}
			}
			return all
		}
		breakPayments(s)
		before := due()
		reserve(s, "payments")
		time.Sleep(time.Minute)
		if after := due(); len(before) < 2 || !slices.Equal(after, before) {
			t.Errorf("the alerts are %q, and were %q", after, before)
		}
	})
}

func TestNoReportOnAHiddenTopicIsHealthy(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		s := newPayments(t)
		exporter := harness.NewSite(t, s.Cluster)
		time.Sleep(warmUp)
		exporter.DiagnoseExporter().MustSay(t, 0)
		reserve(s, "payments")
		time.Sleep(20 * time.Second)

		for _, covering := range [][]string{nil, {"--topic=payments"}, {"--group=ledger"}, {"--group=ledger", "--topic=payments"}} {
			d := exporter.DiagnoseExporter(covering...)
			d.MustSay(t, 2, `^UNKNOWN`, `DESCRIBE on topic payments hides `, `at\s+most\s+a\s+day,\s+or\s+until\s+topics\.exclude\s+names\s+it`)
			harness.MustGrant(t, "the report", d.Stdout, "Describe --topic payments")
		}
		for _, visible := range [][]string{{"--topic=shop.orders"}, {"--group=billing"}, {"--group=ledger", "--topic=shop.orders"}} {
			d := exporter.DiagnoseExporter(visible...)
			d.MustSay(t, 0)
			s.MustLack(d.Stdout, "DESCRIBE")
		}
		if exporter.Logged("until topics.exclude names it") != 1 {
			t.Error("want one line in the log")
		}
	})
}

func TestADeletedTopicEndsItsAlerts(t *testing.T) {
	for name, besideHidden := range map[string]bool{"alone": false, "beside a hidden topic": true} {
		t.Run(name, func(t *testing.T) {
			memnet.Test(t, func(t *testing.T) {
				s := newPayments(t)
				s.Serve(declaresLedger)
				breakPayments(s)
				if besideHidden {
					reserve(s, "shop.orders")
				}
				deleteTopic(s, "payments")
				time.Sleep(30 * time.Second)
				mustPage(s.Site, "after the deletion")
				if !besideHidden {
					mustTicket(s.Site, "after the deletion", false)
				}
			})
		})
	}
}

// Kafka denies the name of a hidden topic after its deletion too.
func TestATopicIsHiddenForADayAtMost(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		s := harness.NewHosted(t, "")
		s.Create("payments", harness.Everywhere(2))
		s.Serve("--sweep.interval=5m", "--groups.still-after=10m")
		time.Sleep(time.Minute)
		s.Begin(s.Producer("checkout-0", 15*time.Minute), "payments", 0, 1)
		time.Sleep(14*time.Minute + 45*time.Second)
		before := s.Alerts("")
		reserve(s, "payments")
		deleteTopic(s, "payments")

		time.Sleep(23*time.Hour + 55*time.Minute)
		if after := s.Alerts(""); len(before) == 0 || len(after) == 0 || after[0].Name != before[0].Name || !after[0].Due() || s.Scrape()[hiddenPayments] != 1 {
			t.Errorf("before the end of the day, the alerts are %+v, and were %+v", after, before)
		}
		time.Sleep(20 * time.Minute)
		mustPage(s.Site, "after a day")
		denials := s.Scrape()[harness.DeniedErrors]
		time.Sleep(20 * time.Minute)
		if p := s.Scrape(); p[harness.DeniedErrors] != denials || p[hiddenPayments] != 0 {
			t.Error("the ticket continues after a day")
		}
		s.DiagnoseExporter().MustSay(t, 0, `DESCRIBE on topic payments hides `)
	})
}

func TestOnlyAReloadThatExcludesAHiddenTopicEndsItsAlerts(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		const base = "kafka: {brokers: BROKERS}\nreload: {interval: 0s}\ngroups: {commit_intervals: [ledger 10s]}\n"
		s := newPayments(t)
		exporter := harness.NewReloading(t, s.Cluster, base)
		breakPayments(s)
		reserve(s, "payments")
		for _, other := range []string{"topics: {exclude: test-.*}", "sweep: {interval: 5s}"} { // the first precedes the next sweep
			exporter.Reload(base+other, harness.Reloaded)
			mustTicket(exporter.Site, other, true)
			mustPage(exporter.Site, other, stoppedLedger, stalledPayment)
		}
		exporter.Reload(base+"topics: {exclude: payments}", harness.Reloaded)
		time.Sleep(15 * time.Second)
		mustTicket(exporter.Site, "once it is excluded", false)
		mustPage(exporter.Site, "once it is excluded")
		exporter.DiagnoseExporter().MustSay(t, 0)
	})
}

func TestATopicThatIsHiddenFromTheStartOpensNoTicket(t *testing.T) {
	for _, pattern := range []string{"payments", "payments."} {
		t.Run(pattern, func(t *testing.T) {
			memnet.Test(t, func(t *testing.T) {
				s := harness.NewHosted(t, "")
				topic := strings.Replace(pattern, ".", ".cards", 1)
				s.Create(topic, harness.Everywhere(2))
				s.Commit("billing", "shop.orders", 0, 2)
				s.Begin(s.Producer("checkout-0", 15*time.Minute), topic, 0, 1)
				release := reserve(s, pattern)
				s.Serve()
				time.Sleep(warmUp)
				if lacks := harness.Has(harness.Samples{harness.DeniedErrors: 0, harness.SweepSuccess: 1})(s.Scrape()); lacks != "" {
					t.Errorf("want %s", lacks)
				}
				for _, diagnose := range []func(...string) harness.Result{s.Diagnose, s.DiagnoseExporter} {
					diagnose().MustSay(t, 2, `^UNKNOWN: 1 ACL missing`, `DESCRIBE on topics? (with the prefix )?payments`)
					diagnose("--topic="+topic).MustSay(t, 2)
					diagnose("--topic=shop.orders").MustSay(t, 0)
					diagnose("--group=billing").MustSay(t, 0)
				}
				s.Diagnose("--no-collector.audit").MustSay(t, 2)
				s.Diagnose(`--topics.exclude=payments.*`).MustSay(t, 0)
				s.Diagnose(`--topics.include=shop\..*`).MustSay(t, 0)

				release()
				time.Sleep(10 * time.Minute)
				s.MustLack(s.DiagnoseExporter().Stdout, "DESCRIBE on topic")
			})
		})
	}
}

// Without the list of ACLs, only the names in the filter can be tried.
func TestDiagnoseFindsAHiddenTopicThatItsFilterNames(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		s := newPayments(t)
		reserve(s, "payments")
		cluster := harness.ACLOf(t, "All --cluster")
		cluster.Principal = "User:app"
		s.Add(cluster)
		d := s.Diagnose(`--topics.include=payments|shop[.]orders`)
		d.MustSay(t, 2, `--operation Describe --topic payments$`)
	})
}
