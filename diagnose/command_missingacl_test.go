package diagnose_test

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

	"github.com/lso-exporter/lso-exporter/test/harness"
	"github.com/lso-exporter/lso-exporter/test/memnet"
)

var everyCollector = []string{"--collector.txnlog", "--collector.log-dirs", "--collector.replica-offsets"}

// monitoringACLs has each row of the manual's table: what to withhold, and what the report then grants for a
// sweep's denials and for the audit's. Read implies Describe, so it is withheld too.
var monitoringACLs = map[string]struct{ withheld, forSweep, forAudit []string }{
	"Describe on topics":            {[]string{harness.DescribeTopics, harness.ReadShop}, nil, []string{harness.DescribeTopics}},
	"Describe on groups":            {[]string{harness.DescribeGroups}, []string{"Describe --group billing", "Describe --group warehouse"}, []string{harness.DescribeGroups}},
	"Describe on the cluster":       {[]string{harness.DescribeCluster}, []string{harness.DescribeCluster}, nil},
	"Read on topics":                {[]string{harness.ReadShop}, []string{"Read --topic shop.orders"}, []string{"Read --topic '*'"}},
	"Describe on transactional IDs": {[]string{harness.DescribeIDs}, nil, []string{harness.DescribeIDs}},
	"Describe on `__transaction_state` and `__consumer_offsets`": {[]string{harness.DescribeTopics, harness.ReadLog, harness.ReadOffsets}, []string{harness.ReadLog}, []string{harness.DescribeTopics}},
	"Read on `__transaction_state`":                              {[]string{harness.ReadLog}, []string{harness.ReadLog}, nil},
	"DescribeConfigs on topics":                                  {[]string{harness.TopicConfigs}, nil, []string{harness.TopicConfigs}},
	"DescribeConfigs on a share group":                           {[]string{harness.GroupConfigs}, []string{"DescribeConfigs --group warehouse"}, nil},
	"DescribeConfigs on the cluster":                             {[]string{harness.ClusterConfigs}, nil, []string{harness.ClusterConfigs}},
}

// documentedACLs returns the first column of the manual's table of monitoring ACLs.
func documentedACLs(t *testing.T) (acls []string) {
	manual, err := os.ReadFile("../docs/reference/acls.md")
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
				s := harness.NewSecured(t, harness.AllACLsBut(acl.withheld...)...)
				s.Produce("shop.orders", 0, 1)
				s.Commit("billing", "shop.orders", 0, 1)
				go s.Connect(kgo.ShareGroup("warehouse"), kgo.ConsumeTopics("shop.orders")).PollFetches(t.Context())
				s.Begin(s.Producer("invoicing-0", 15*time.Minute), "shop.orders", 0, 1)
				time.Sleep(10 * time.Second)
				s.Serve(everyCollector...)
				time.Sleep(45 * time.Second)

				oneOff := append([]string{"--wait=5s"}, everyCollector...)
				_, statusPage := harness.Get(t, s.URL+"/")
				for where, text := range map[string]string{"the status page": html.UnescapeString(statusPage), "the exporter's report": s.DiagnoseExporter().Stdout} {
					harness.MustGrant(t, where, text, acl.forSweep...)
					if len(acl.forSweep) == 0 && !refersToSetup.MatchString(text) {
						t.Errorf("%s does not name the ACL:\n%s", where, text)
					}
				}
				granted := slices.Concat(acl.forSweep, acl.forAudit)
				harness.MustGrant(t, "a one-off report", s.Diagnose(oneOff...).Stdout, granted...)

				s.Grant(granted...)
				for _, still := range harness.GrantsIn(s.Diagnose(oneOff...).Stdout) {
					if slices.Contains(granted, still) {
						t.Errorf("%s is missing after its grant", still)
					}
				}
			})
		})
	}
}

func TestADeniedLogMakesOnlyAnApplicationUnknown(t *testing.T) {
	for name, withheld := range harness.LogDenials {
		t.Run(name, func(t *testing.T) {
			memnet.Test(t, func(t *testing.T) {
				s := harness.NewSecured(t, harness.AllACLsBut(withheld...)...)
				s.Commit("billing", "shop.orders", 0, 0)
				producer := s.Producer("invoicing-0", time.Minute)
				s.Transact(producer, kgo.TryAbort, time.Second)
				// Without an audit, nothing else asks for Describe on all topics.
				settings := []string{"--collector.txnlog", "--no-collector.audit"}
				s.Serve(settings...)
				s.Transact(producer, kgo.TryAbort, 11*time.Minute)
				s.Commit("billing", "shop.orders", 0, 2*34) // a record and a marker for each transaction
				time.Sleep(20 * time.Second)

				const note = `^  - single timeouts, quick aborts and fencing are not read; the txnlog collector lacks the Read ACL\s+on\s+__transaction_state`
				const harmless = note + `; this does not affect the result$`
				const acl = `^  READ on topic __transaction_state hides single timeouts, quick aborts and fencing from the txnlog\s+collector`
				application := s.DiagnoseExporter("--application=invoicing")
				application.MustSay(t, 2, `^UNKNOWN: 1 ACL missing, `, note+`$`, acl)
				harness.MustGrant(t, "the report on the application", application.Stdout, harness.ReadLog)
				for _, selection := range []string{"--topic=shop.orders", "--transactional-id=invoicing-0"} {
					s.DiagnoseExporter(selection).MustSay(t, 0, harmless, acl)
					s.Diagnose(append(settings, selection)...).MustSay(t, 0, harmless, acl)
				}
				s.DiagnoseExporter().MustSay(t, 0, acl)
				s.Diagnose(settings...).MustSay(t, 0, acl)
				s.DiagnoseExporter("--group=billing").MustSay(t, 0)
				if s.Scrape()[`lso_exporter_errors_total{kind="unauthorized"}`] == 0 {
					t.Error("no error raises the ticket")
				}

				s.Grant(harness.ReadLog)
				s.Transact(producer, kgo.TryCommit, time.Minute)
				application = s.DiagnoseExporter("--application=invoicing")
				application.MustSay(t, 2, `^UNKNOWN: the txnlog collector has had its ACL for only `)
				harness.MustGrant(t, "the report after the grant", application.Stdout)
				time.Sleep(10 * time.Minute)
				s.DiagnoseExporter("--application=invoicing").MustSay(t, 0)
			})
		})
	}
}

// A stall can end before somebody reads its ticket.
func TestAnACLIsNamedAfterItsStallHasEnded(t *testing.T) {
	for name, settings := range map[string][]string{"standalone": {"--no-collector.audit"}, "sidecar": {"--scope.kind=auto", "--topics.include=shop\\.orders"}} {
		t.Run(name, func(t *testing.T) {
			memnet.Test(t, func(t *testing.T) {
				s := harness.NewSecured(t, harness.AllACLsBut(harness.ReadShop)...)
				s.Serve(settings...)
				producer := s.Producer("invoicing-0", 15*time.Minute)
				s.Begin(producer, "shop.orders", 0, 1)
				time.Sleep(time.Minute)
				s.End(producer, kgo.TryCommit)
				time.Sleep(4 * time.Minute)
				for _, d := range []harness.Result{s.DiagnoseExporter(), s.DiagnoseExporter("--topic=shop.orders")} {
					d.MustSay(t, 0, `^  READ on topic shop\.orders hides `, refersToSetup.String())
				}
				for where, d := range map[string]harness.Result{
					"a one-off report":              s.Diagnose(settings...),
					"a one-off report on the topic": s.Diagnose(append(settings, "--topic=shop.orders")...),
				} {
					d.MustSay(t, 0)
					harness.MustGrant(t, where, d.Stdout, "Read --topic shop.orders")
				}
				time.Sleep(7 * time.Minute)
				if report := s.DiagnoseExporter().Stdout; strings.Contains(report, "READ on topic") {
					t.Errorf("the report after the ticket names the ACL:\n%s", report)
				}
			})
		})
	}
}

// A sweep counts the errors of a resource together, and a sidecar has no audit that names a wildcard.
func TestEveryHiddenTopicOfAGroupIsNamed(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		s := harness.NewSecured(t, harness.AllACLsBut(harness.DescribeTopics)...)
		s.Create("refunds", harness.Everywhere(1))
		s.Create("returns", harness.Everywhere(1))
		s.Connect(kgo.ConsumerGroup("billing"), kgo.ConsumeTopics("shop.orders", "refunds", "returns"))
		time.Sleep(20 * time.Second)
		d := s.Diagnose("--scope.kind=auto", "--groups.include=billing", "--wait=0s")
		harness.MustGrant(t, "the report", d.Stdout, "Describe --topic refunds", "Describe --topic returns")
	})
}

func TestManyUnreadableTopicsGetOneCommand(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		s := harness.NewSecured(t, harness.AllACLsBut(harness.ReadShop)...)
		for n := range 10 {
			s.Create(fmt.Sprint("shop.", n), harness.Everywhere(1))
		}
		harness.MustGrant(t, "the report", s.Diagnose().Stdout, "Read --topic '*'")
		// Only the audit shows that a wildcard is safe.
		d := s.Diagnose("--no-collector.audit")
		d.MustSay(t, 0, `^  READ on topics shop.0, .* and 6 more hides`, `--operation Read( --topic shop\.\w+){11}$`)
	})
}

// A one-off diagnosis reads no log directories, so its result does not depend on them.
func TestDeniedLogDirsAreHarmlessInAOneOffReport(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		s := harness.NewSecured(t, harness.AllACLsBut(harness.DescribeCluster)...)
		s.Diagnose("--collector.log-dirs").MustSay(t, 0, `^  DESCRIBE on the cluster hides the log directories of the log_dirs collector; this report did not\s+need it$`)
		harness.MustGrant(t, "a report without the collector", s.Diagnose().Stdout)
	})
}
