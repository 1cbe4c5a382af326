package diagnose_test

import (
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/lso-exporter/lso-exporter/simbroker/kafka"
	"github.com/lso-exporter/lso-exporter/test/harness"
	"github.com/lso-exporter/lso-exporter/test/memnet"
)

// The names of the groups and producers do not resemble those of their applications.
const declared = "--applications=[" +
	"{name: billing, team: payments, groups: cg-7|cg-8, transactional_ids: tx-.*, commit_interval: 10s}," +
	"{name: mailer, team: messages, groups: smtp-.*}," +
	"{name: misspelled, team: messages, groups: stmp-.*}," +
	"{name: planned, transactional_ids: future-.*}]"

// services creates the groups and the producer of billing and mailer, with nothing to read.
func services(t *testing.T) *harness.Site {
	s := harness.NewUnmonitored(t, nil)
	for _, topic := range []string{"orders", "invoices", "emails"} {
		s.Create(topic, harness.Everywhere(1))
	}
	commitOnce(s, "tx-0", "invoices")
	s.Commit("cg-7", "orders", 0, 0)
	s.Commit("smtp-1", "emails", 0, 0)
	return s
}

// bothWays runs diagnose against Kafka and against the exporter, which must agree.
func bothWays(s *harness.Site, settings, selection string, status int, expressions ...string) {
	s.T.Helper()
	s.Diagnose(append(strings.Fields(selection), settings)...).MustSay(s.T, status, expressions...)
	s.DiagnoseExporter(strings.Fields(selection)...).MustSay(s.T, status, expressions...)
}

func TestAnApplicationSelectsItsGroupsAndProducers(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		s := harness.NewSite(t, services(t).Cluster, declared)
		time.Sleep(11 * time.Minute)
		bothWays(s, declared, "--application=billing", 0, `^HEALTHY`, `cg-7 on orders-0`)
		bothWays(s, declared, "--application=billing --application=misspelled", 2, `no group of application misspelled`)
		bothWays(s, declared, "--application=planned", 2, `no producer of application planned`)

		writer := s.Writer("tx-0")
		s.Begin(writer, "invoices", 0, 1)
		time.Sleep(3 * time.Minute)
		bothWays(s, declared, "--application=billing", 1, `^HELD BACK`, `tx-0`)
		bothWays(s, declared, "--application=mailer", 0, `^HEALTHY`)
		s.End(writer, kgo.TryCommit)

		s.Produce("orders", 0, 5)
		time.Sleep(15 * time.Minute)
		bothWays(s, declared, "--application=billing", 1, `^Group cg-7 on orders-0 is stopped`)
		bothWays(s, declared, "--application=billing --group=smtp-1 --topic=emails", 1, `^Group cg-7 on orders-0 is stopped`)
		bothWays(s, declared, "--application=billing --output=json", 1, `"application": "billing",\s+"team": "payments"`)
		bothWays(s, declared, "--application=mailer", 0, `^HEALTHY`)
		if alerts := s.Alerts("?team=payments"); len(alerts) == 0 || alerts[0].Team != "payments" || alerts[0].Application != "billing" {
			t.Errorf("the team has the alerts %+v", alerts)
		}
		s.MustServe("/api/v1/incidents?team=payments", `"group":"cg-7"`, `"team":"payments"`)
		s.MustServe("/?team=payments", "HELD BACK", "Recent lag")
		s.MustServe("/api/v1/incidents?team=messages", `"total":0`)
	})
}

// Only an application with producers needs the transaction log.
func TestAnApplicationWithoutTheTransactionLog(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		s := harness.NewSite(t, services(t).Cluster, declared, "--no-collector.txnlog")
		time.Sleep(11 * time.Minute)
		s.DiagnoseExporter("--application=billing").MustSay(t, 2, `fencing are not read`)
		s.DiagnoseExporter("--application=mailer").MustSay(t, 0, `^HEALTHY`)
		commitOnce(s, "mailer-0", "invoices") // its derived name is the entry's
		time.Sleep(2 * time.Minute)
		s.DiagnoseExporter("--application=mailer").MustSay(t, 2, `fencing are not read`)
	})
}

func TestAnExporterThatMayMissAGroupCallsNoApplicationHealthy(t *testing.T) {
	const entries = "--applications=[{name: mailer, groups: smtp-.*}, {name: billing, groups: cg-7}]"
	memnet.Test(t, func(t *testing.T) {
		cluster := services(t).Cluster
		sidecar := harness.NewSidecar(t, cluster, "mailer-0", entries, "--groups.include=smtp-1")
		shards := []*harness.Site{
			harness.NewSite(t, cluster, entries, "--shard.count=2", "--shard.index=0"),
			harness.NewSite(t, cluster, entries, "--shard.count=2", "--shard.index=1"),
		}
		time.Sleep(11 * time.Minute)
		sidecar.DiagnoseExporter("--application=mailer").MustSay(t, 2, `may have groups that this exporter does not watch`)
		sidecar.DiagnoseExporter("--application=billing").MustSay(t, 2, `scope hides it`)
		healthy := 0
		for _, shard := range shards {
			shard.DiagnoseExporter("--application=mailer").MustSay(t, 2)
			if shard.DiagnoseExporter("--application=billing").Status == 0 {
				healthy++
			}
		}
		if healthy != 1 {
			t.Errorf("%d shards call an application with one group healthy", healthy)
		}
	})
}

// Kafka does not list a group without a coordinator.
func TestAnOutageConcernsTheApplicationOfAWaitingGroup(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		s := harness.NewSite(t, harness.NewUnmonitored(t, map[string]string{"offsets.topic.replication.factor": "1", "offsets.topic.num.partitions": "3"}).Cluster, declared)
		s.Create("emails", harness.Everywhere(1))
		for n := range int64(10) {
			s.Produce("emails", 0, 1)
			s.Commit("smtp-1", "emails", 0, n+1)
			time.Sleep(20 * time.Second)
		}
		s.Must(s.Cluster.Stop(kafka.BrokerID(s.Admin.FindGroupCoordinators(t.Context(), "smtp-1")["smtp-1"].NodeID)))
		time.Sleep(10 * time.Minute)
		s.DiagnoseExporter("--application=mailer").MustSay(t, 1, `^KAFKA`)
		for _, list := range []string{"alerts", "incidents"} {
			s.MustServe("/api/v1/"+list+"?application=mailer", `"alert":"KafkaCoordinatorOrPartitionDown"`)
			s.MustServe("/api/v1/"+list+"?application=billing", `"total":0`)
		}
	})
}

func TestAGroupThatWaitsForItsTurnIsNoProblem(t *testing.T) {
	const colours = "--applications=[{name: billing, groups: billing-.*, take_turns: true, commit_interval: 10s}]"
	memnet.Test(t, func(t *testing.T) {
		s := harness.NewSite(t, harness.NewCluster(t), colours)
		s.Create("orders", harness.Everywhere(1))
		s.Commit("billing-blue", "orders", 0, 0)
		s.KeepReading(kgo.ConsumerGroup("billing-green"), kgo.ConsumeTopics("orders"), kgo.Balancers(kgo.RangeBalancer()))
		s.Produce("orders", 0, 5)
		time.Sleep(11 * time.Minute)
		for _, selection := range []string{"--application=billing", "--group=billing-blue", "--group=billing-blue --topic=orders"} {
			bothWays(s, colours, selection, 0, `^Group billing-blue on orders-0 is idle: it is the turn of billing-green$`)
		}
		bothWays(s, colours, "", 0, `^HEALTHY: nothing is blocked$`)
		s.MustServe("/api/v1/groups?application=billing", `"relieved_by":"billing-green"`)
		s.MustServe("/?application=billing", "idle, turn of")
	})
}

func TestAFilterThatCanHideAPartOfAnApplication(t *testing.T) {
	for filter, want := range map[string]string{
		"--topics.include=orders|emails": `the topic filter can hide partitions that application billing blocks`,
		"--groups.include=cg-7":          `the group filter can hide groups of application billing`,
		"--groups.include=cg-.*":         "",
	} {
		memnet.Test(t, func(t *testing.T) {
			s := harness.NewSite(t, services(t).Cluster, declared, filter, "--collector.txnlog")
			time.Sleep(11 * time.Minute)
			for _, r := range []harness.Result{s.Diagnose(declared, filter, "--application=billing"), s.DiagnoseExporter("--application=billing")} {
				if want == "" {
					r.MustSay(t, 0, `^HEALTHY`)
				} else {
					r.MustSay(t, 2, want)
				}
			}
		})
	}
}

func TestNoShardCallsAProducerHealthy(t *testing.T) {
	const entry = "--applications=[{name: billing, transactional_ids: tx-.*}]"
	memnet.Test(t, func(t *testing.T) {
		s := harness.NewSite(t, services(t).Cluster, entry, "--shard.count=2", "--shard.index=0")
		time.Sleep(11 * time.Minute)
		s.DiagnoseExporter("--application=billing").MustSay(t, 2, `may write to partitions that another shard watches`)
	})
}

func TestAnApplicationNeedsAnACLOnlyOnItsPossibleGroups(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		s := harness.NewSecured(t, "Describe --group cg-7", "Read --topic '*'", "Describe --transactional-id '*'", "DescribeConfigs --topic '*'")
		s.Create("input", harness.Everywhere(1))
		s.Commit("cg-7", "input", 0, 0)
		for groups, status := range map[string]int{"cg-7": 0, "cg-7|cg-8": 2, "cg-.*": 2} {
			s.Diagnose("--applications=[{name: billing, groups: "+groups+"}]", "--application=billing").MustSay(t, status)
		}
	})
}

// Aborts show only in the transaction log, which a single diagnosis does not read.
func TestASingleDiagnosisSaysThatItSeesNoAborts(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		s := services(t)
		writer := s.Writer("tx-0")
		for range 5 {
			s.Begin(writer, "invoices", 0, 1)
			s.End(writer, kgo.TryAbort)
			time.Sleep(10 * time.Second)
		}
		for _, selection := range []string{"--application=billing", "--transactional-id=tx-0"} {
			s.Diagnose(declared, selection).MustSay(t, 0, `^HEALTHY`, `quick aborts and fencing are not read`)
		}
	})
}

func TestTheTurnOfAGroupWithoutMembers(t *testing.T) {
	const colours = "--applications=[{name: billing, groups: billing-.*, take_turns: true}]"
	memnet.Test(t, func(t *testing.T) {
		s := harness.NewUnmonitored(t, nil)
		s.Create("orders", harness.Everywhere(1))
		s.Produce("orders", 0, 5)
		s.Commit("billing-blue", "orders", 0, 0)
		s.Commit("billing-green", "orders", 0, 5)
		s.Diagnose(colours, "--group=billing-blue").MustSay(t, 0, `it is the turn of billing-green, which has no members$`)
	})
}
