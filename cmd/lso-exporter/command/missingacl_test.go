package command

import (
	"fmt"
	"html"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/lso-exporter/lso-exporter/test/memnet"
)

// ACLs in the notation of aclOf.
const (
	describeTopics  = "Describe --topic '*'"
	describeGroups  = "Describe --group '*'"
	describeCluster = "Describe --cluster"
	describeIDs     = "Describe --transactional-id '*'"
	readShop        = "Read --topic shop."
	readOffsets     = "Read --topic __consumer_offsets"
	readLog         = "Read --topic __transaction_state"
	topicConfigs    = "DescribeConfigs --topic '*'"
	groupConfigs    = "DescribeConfigs --group '*'"
	clusterConfigs  = "DescribeConfigs --cluster"
)

// allACLsBut returns the ACLs of monitoring without some.
func allACLsBut(withheld ...string) []string {
	all := []string{describeTopics, describeGroups, describeCluster, describeIDs, readShop, readOffsets, readLog, topicConfigs, groupConfigs, clusterConfigs}
	return slices.DeleteFunc(all, func(acl string) bool { return slices.Contains(withheld, acl) })
}

var everyCollector = []string{"--collector.txnlog", "--collector.log-dirs", "--collector.replica-offsets"}

// monitoringACLs has each row of the manual's table: what to withhold, and what the report then grants for a
// sweep's denials and for the audit's. Read implies Describe, so it is withheld too.
var monitoringACLs = map[string]struct{ withheld, forSweep, forAudit []string }{
	"Describe on topics":            {[]string{describeTopics, readShop}, nil, []string{describeTopics}},
	"Describe on groups":            {[]string{describeGroups}, []string{"Describe --group billing", "Describe --group warehouse"}, []string{describeGroups}},
	"Describe on the cluster":       {[]string{describeCluster}, []string{describeCluster}, nil},
	"Read on topics":                {[]string{readShop}, []string{"Read --topic shop.orders"}, []string{"Read --topic '*'"}},
	"Describe on transactional IDs": {[]string{describeIDs}, nil, []string{describeIDs}},
	"Describe on `__transaction_state` and `__consumer_offsets`": {[]string{describeTopics, readLog, readOffsets}, []string{readLog}, []string{describeTopics}},
	"Read on `__transaction_state`":                              {[]string{readLog}, []string{readLog}, nil},
	"DescribeConfigs on topics":                                  {[]string{topicConfigs}, nil, []string{topicConfigs}},
	"DescribeConfigs on a share group":                           {[]string{groupConfigs}, []string{"DescribeConfigs --group warehouse"}, nil},
	"DescribeConfigs on the cluster":                             {[]string{clusterConfigs}, nil, []string{clusterConfigs}},
}

// documentedACLs returns the first column of the manual's table of monitoring ACLs.
func documentedACLs(t *testing.T) (acls []string) {
	manual, err := os.ReadFile("../../../docs/reference/acls.md")
	if err != nil {
		t.Fatal(err)
	}
	_, table, _ := strings.Cut(string(manual), "| ACL | used for | without it |\n|---|---|---|\n")
	table, _, _ = strings.Cut(table, "\n\n")
	for row := range strings.Lines(table) {
		acls = append(acls, strings.TrimSpace(strings.Split(row, "|")[1]))
	}
	return acls
}

// mustGrant requires that the commands in a text grant exactly some ACLs, in any order.
func mustGrant(t *testing.T, where, text string, want ...string) {
	t.Helper()
	if got := grantsIn(text); !slices.Equal(slices.Sorted(slices.Values(got)), slices.Sorted(slices.Values(want))) {
		t.Errorf("%s grants %q, want %q:\n%s", where, got, want, text)
	}
	if len(want) > 0 && !strings.Contains(text, "Run kafka-acls.sh with an administrator's --command-config file") {
		t.Errorf("%s does not say who may run the commands", where)
	}
}

var refersToSetup = regexp.MustCompile(`diagnose\s+--setup\s+says\s+what\s+is\s+safe`)

func TestEveryMissingACLIsNamed(t *testing.T) {
	documented := documentedACLs(t)
	if tested := slices.Sorted(maps.Keys(monitoringACLs)); !slices.Equal(tested, slices.Sorted(slices.Values(documented))) {
		t.Fatalf("the manual has the ACLs %q, and this test %q", documented, tested)
	}
	for _, name := range documented {
		t.Run(name, func(t *testing.T) {
			memnet.Test(t, func(t *testing.T) {
				acl := monitoringACLs[name]
				s := newSecured(t, allACLsBut(acl.withheld...)...)
				s.produce("shop.orders", 0, 1)
				s.commit("billing", "shop.orders", 0, 1)
				go s.connect(kgo.ShareGroup("warehouse"), kgo.ConsumeTopics("shop.orders")).PollFetches(t.Context())
				s.begin(s.producer("invoicing-0", 15*time.Minute), "shop.orders", 0, 1)
				time.Sleep(10 * time.Second)
				s.serve(everyCollector...)
				time.Sleep(45 * time.Second)

				oneOff := append([]string{"--wait=5s"}, everyCollector...)
				_, statusPage := get(t, s.base+"/")
				for where, text := range map[string]string{"the status page": html.UnescapeString(statusPage), "the exporter's report": s.diagnoseExporter().stdout} {
					mustGrant(t, where, text, acl.forSweep...)
					if len(acl.forSweep) == 0 && !refersToSetup.MatchString(text) {
						t.Errorf("%s does not name the ACL:\n%s", where, text)
					}
				}
				granted := slices.Concat(acl.forSweep, acl.forAudit)
				mustGrant(t, "a one-off report", s.diagnose(oneOff...).stdout, granted...)

				s.grant(granted...)
				for _, still := range grantsIn(s.diagnose(oneOff...).stdout) {
					if slices.Contains(granted, still) {
						t.Errorf("%s is missing after its grant", still)
					}
				}
			})
		})
	}
}

// logDenials has the ACLs to withhold so that Kafka denies the txnlog collector in each way.
var logDenials = map[string][]string{"unreadable": {readLog}, "hidden": {readLog, describeTopics}}

func TestADeniedLogMakesOnlyAnApplicationUnknown(t *testing.T) {
	for name, withheld := range logDenials {
		t.Run(name, func(t *testing.T) {
			memnet.Test(t, func(t *testing.T) {
				s := newSecured(t, allACLsBut(withheld...)...)
				s.commit("billing", "shop.orders", 0, 0)
				producer := s.producer("invoicing-0", time.Minute)
				s.transact(producer, kgo.TryAbort, time.Second)
				// Without an audit, nothing else asks for Describe on all topics.
				settings := []string{"--collector.txnlog", "--no-collector.audit"}
				s.serve(settings...)
				s.transact(producer, kgo.TryAbort, 11*time.Minute)
				s.commit("billing", "shop.orders", 0, 2*34) // a record and a marker for each transaction
				time.Sleep(20 * time.Second)

				const note = `^  - single timeouts, quick aborts and fencing are not read; the txnlog collector lacks the Read ACL\s+on\s+__transaction_state`
				const harmless = note + `; this does not affect the result$`
				const acl = `^  READ on topic __transaction_state hides single timeouts, quick aborts and fencing from the txnlog\s+collector`
				application := s.diagnoseExporter("--application=invoicing")
				application.mustSay(t, 2, `^UNKNOWN: 1 ACL missing, `, note+`$`, acl)
				mustGrant(t, "the report on the application", application.stdout, readLog)
				for _, selection := range []string{"--topic=shop.orders", "--transactional-id=invoicing-0"} {
					s.diagnoseExporter(selection).mustSay(t, 0, harmless, acl)
					s.diagnose(append(settings, selection)...).mustSay(t, 0, harmless, acl)
				}
				s.diagnoseExporter().mustSay(t, 0, acl)
				s.diagnose(settings...).mustSay(t, 0, acl)
				s.diagnoseExporter("--group=billing").mustSay(t, 0)
				if s.scrape()[`lso_exporter_errors_total{kind="unauthorized"}`] == 0 {
					t.Error("no error raises the ticket")
				}

				s.grant(readLog)
				s.transact(producer, kgo.TryCommit, time.Minute)
				application = s.diagnoseExporter("--application=invoicing")
				application.mustSay(t, 2, `^UNKNOWN: the txnlog collector has had its ACL for only `)
				mustGrant(t, "the report after the grant", application.stdout)
				time.Sleep(10 * time.Minute)
				s.diagnoseExporter("--application=invoicing").mustSay(t, 0)
			})
		})
	}
}

// A stall can end before somebody reads its ticket.
func TestAnACLIsNamedAfterItsStallHasEnded(t *testing.T) {
	for name, settings := range map[string][]string{"standalone": {"--no-collector.audit"}, "sidecar": {"--scope.kind=auto", "--topics.include=shop\\.orders"}} {
		t.Run(name, func(t *testing.T) {
			memnet.Test(t, func(t *testing.T) {
				s := newSecured(t, allACLsBut(readShop)...)
				s.serve(settings...)
				producer := s.producer("invoicing-0", 15*time.Minute)
				s.begin(producer, "shop.orders", 0, 1)
				time.Sleep(time.Minute)
				s.end(producer, kgo.TryCommit)
				time.Sleep(4 * time.Minute)
				for _, d := range []commandResult{s.diagnoseExporter(), s.diagnoseExporter("--topic=shop.orders")} {
					d.mustSay(t, 0, `^  READ on topic shop\.orders hides `, refersToSetup.String())
				}
				for where, d := range map[string]commandResult{
					"a one-off report":              s.diagnose(settings...),
					"a one-off report on the topic": s.diagnose(append(settings, "--topic=shop.orders")...),
				} {
					d.mustSay(t, 0)
					mustGrant(t, where, d.stdout, "Read --topic shop.orders")
				}
				time.Sleep(7 * time.Minute)
				if report := s.diagnoseExporter().stdout; strings.Contains(report, "READ on topic") {
					t.Errorf("the report after the ticket names the ACL:\n%s", report)
				}
			})
		})
	}
}

// A sweep counts the errors of a resource together, and a sidecar has no audit that names a wildcard.
func TestEveryHiddenTopicOfAGroupIsNamed(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		s := newSecured(t, allACLsBut(describeTopics)...)
		s.create("refunds", everywhere(1))
		s.create("returns", everywhere(1))
		s.connect(kgo.ConsumerGroup("billing"), kgo.ConsumeTopics("shop.orders", "refunds", "returns"))
		time.Sleep(20 * time.Second)
		d := s.diagnose("--scope.kind=auto", "--groups.include=billing", "--wait=0s")
		mustGrant(t, "the report", d.stdout, "Describe --topic refunds", "Describe --topic returns")
	})
}

func TestManyUnreadableTopicsGetOneCommand(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		s := newSecured(t, allACLsBut(readShop)...)
		for n := range 10 {
			s.create(fmt.Sprint("shop.", n), everywhere(1))
		}
		mustGrant(t, "the report", s.diagnose().stdout, "Read --topic '*'")
		// Only the audit shows that a wildcard is safe.
		d := s.diagnose("--no-collector.audit")
		d.mustSay(t, 0, `^  READ on topics shop.0, .* and 6 more hides`, `--operation Read( --topic shop\.\w+){11}$`)
	})
}

// A one-off diagnosis reads no log directories, so its result does not depend on them.
func TestDeniedLogDirsAreHarmlessInAOneOffReport(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		s := newSecured(t, allACLsBut(describeCluster)...)
		s.diagnose("--collector.log-dirs").mustSay(t, 0, `^  DESCRIBE on the cluster hides the log directories of the log_dirs collector; this report did not\s+need it$`)
		mustGrant(t, "a report without the collector", s.diagnose().stdout)
	})
}
