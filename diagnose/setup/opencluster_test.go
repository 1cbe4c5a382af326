package setup_test

import (
	"fmt"
	"html"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/test/harness"
)

// newOpen returns a cluster on which a resource is open to everybody until an ACL matches it. An
// application has used shop.orders.
func newOpen(t *testing.T) harness.Secured {
	s := harness.NewSecuredWith(t, "", map[string]string{"allow.everyone.if.no.acl.found": "true"})
	s.Work("shop.orders", harness.ShopGroup, harness.ShopID)
	return s
}

// ofApplication returns an ACL in the notation of harness.ACLOf for another principal than the exporter.
func ofApplication(t *testing.T, text string) kmsg.CreateACLsRequestCreation {
	acl := harness.ACLOf(t, text)
	acl.Principal = "User:app"
	return acl
}

// reserve gives another principal ACLs in the notation of harness.ACLOf.
func reserve(s harness.Secured, acls ...string) {
	for _, text := range acls {
		s.Add(ofApplication(s.T, text))
	}
}

func TestManyDeniedTopicsAreGrantedByNameOnAnOpenCluster(t *testing.T) {
	harness.InDirectory(t, func(t *testing.T) {
		s := newOpen(t)
		const protected = 130 // more than one command takes
		for n := range protected {
			topic := fmt.Sprint("payments-", n)
			s.Create(topic, harness.Everywhere(1))
			reserve(s, "All --topic "+topic)
			s.Grant("Describe --topic " + topic)
		}
		s.Serve()
		time.Sleep(time.Minute)
		for where, text := range map[string]string{
			"the check": s.Diagnose("--setup").Stdout, "a one-off report": s.Diagnose().Stdout, "the exporter's check": s.DiagnoseExporter("--setup").Stdout,
		} {
			mustCloseNothing(s, where, text)
			if named := strings.Count(text, " --topic payments-"); named < protected {
				t.Errorf("%s names %d topics:\n%s", where, named, text)
			}
		}
		s.Add(printedACLs(t, s.Diagnose("--setup").Stdout)...)
		s.Diagnose("--setup", harness.DeclaresAll, "--collector.txnlog").MustSay(t, 0, `^9 of 9 `, `^This cluster may allow access by default\. `)
	})
}

func TestARunningExporterPrintsNoGrantForRemovedACLs(t *testing.T) {
	harness.InDirectory(t, func(t *testing.T) {
		s := newOpen(t)
		s.Grant("Read --topic *", "Describe --cluster", "Alter --cluster")
		s.Serve()
		time.Sleep(time.Minute)
		_, err := (&kmsg.DeleteACLsRequest{Filters: []kmsg.DeleteACLsRequestFilter{{
			ResourceType: kmsg.ACLResourceTypeAny, ResourcePatternType: kmsg.ACLResourcePatternTypeAny,
			Operation: kmsg.ACLOperationAny, PermissionType: kmsg.ACLPermissionTypeAny,
		}}}).RequestWith(t.Context(), s.Client)
		s.Must(err)
		time.Sleep(time.Minute)
		_, statusPage := harness.Get(t, s.URL+"/")
		mustCloseNothing(s, "the status page", html.UnescapeString(statusPage))
		mustCloseNothing(s, "the exporter's report", s.DiagnoseExporter().Stdout)
	})
}

func TestSetupAsksForWhatThePageOnExpiringOffsetsNeeds(t *testing.T) {
	harness.InDirectory(t, func(t *testing.T) {
		s := newOpen(t)
		reserve(s, "All --cluster")
		s.Grant("Describe --cluster")
		s.Diagnose("--setup", "--collector.txnlog").MustSay(t, 1, `partly: not before offsets expire`, `--operation DescribeConfigs --cluster$`)
	})
}

func TestExternalAuthorizationNeedsNoListOfACLs(t *testing.T) {
	harness.InDirectory(t, func(t *testing.T) {
		s := newOpen(t)
		reserve(s, "All --cluster")
		s.Diagnose("--setup").MustSay(t, 1, `cannot tell`)
		d := s.Diagnose("--setup", "--kafka.authorization=external")
		d.MustSay(t, 1, `^A partition stays blocked +pages`)
		s.MustLack(d.Stdout, "cannot tell")
	})
}

func TestSetupFindsAHiddenTopicThatADotSelects(t *testing.T) {
	harness.InDirectory(t, func(t *testing.T) {
		s := newOpen(t)
		s.Create("shop-orders", harness.Everywhere(1))
		reserve(s, "All --topic shop-orders")
		s.Diagnose("--setup", "--topics.include=shop.orders").MustSay(t, 1, `--operation Read --topic shop-orders$`)
	})
}

func TestSetupFindsWhatOtherPrincipalsHide(t *testing.T) {
	for acl, want := range map[string][]string{
		"All --topic payments":                {"Read --topic payments", "DescribeConfigs --topic payments"},
		"All --topic payments.":               {"Read --topic payments. --resource-pattern-type prefixed", "DescribeConfigs --topic payments. --resource-pattern-type prefixed"},
		"Read --group ledger":                 {"Describe --group ledger"},
		"Write --transactional-id payments-0": {"Describe --transactional-id payments-0"},
	} {
		t.Run(acl, func(t *testing.T) {
			harness.InDirectory(t, func(t *testing.T) {
				s := newOpen(t)
				reserve(s, acl)
				d := s.Diagnose("--setup", "--collector.txnlog")
				d.MustSay(t, 1, `partly: .*this principal may not describe all `)
				harness.MustGrant(t, "the check", d.Stdout, want...)
				s.Add(printedACLs(t, d.Stdout)...)
				s.Diagnose("--setup", harness.DeclaresAll, "--collector.txnlog").MustSay(t, 0, `^9 of 9 `)
			})
		})
	}
}

func TestSetupAsksForNothingThatAFilterExcludes(t *testing.T) {
	harness.InDirectory(t, func(t *testing.T) {
		s := newOpen(t)
		reserve(s, "All --topic payments.", "All --topic refunds")
		s.Diagnose("--setup", harness.DeclaresAll, "--collector.txnlog", `--topics.exclude=payments\..+|refunds`).MustSay(t, 0, `^9 of 9 `)
		s.Diagnose("--setup", harness.DeclaresAll, "--collector.txnlog", `--topics.include=shop\..*|__consumer_offsets`).MustSay(t, 0, `^9 of 9 `)
		// This filter has no prefix, and can select a topic under any.
		s.Diagnose("--setup", `--topics.include=.*orders`).MustSay(t, 1, `--operation Describe --topic payments\. --resource-pattern-type prefixed$`)
	})
}

func TestADeniedNameDoesNotMakeItsPrefixSafe(t *testing.T) {
	harness.InDirectory(t, func(t *testing.T) {
		s := newOpen(t)
		s.Create("billing.events", harness.Everywhere(1))
		narrower := ofApplication(t, "All --topic billing-")
		narrower.ResourcePatternType = kmsg.ACLResourcePatternTypePrefixed
		s.Add(narrower)
		d := s.Diagnose("--setup", "--topics.include=billing.*")
		harness.MustGrant(t, "the check", d.Stdout, "Read --topic billing- --resource-pattern-type prefixed", "DescribeConfigs --topic billing- --resource-pattern-type prefixed")

		reserve(s, "Alter --cluster")
		harness.MustGrant(t, "the check without the list of ACLs", s.Diagnose("--setup", "--topics.include=billing.*").Stdout, harness.DescribeCluster, harness.ClusterConfigs)
	})
}

func TestSetupCannotTellWithoutTheListOfACLs(t *testing.T) {
	const cannotTell = ` +unknown: cannot tell which %s other principals' ACLs hide`
	harness.InDirectory(t, func(t *testing.T) {
		s := newOpen(t)
		reserve(s, "Alter --cluster", "All --topic payments")
		d := s.Diagnose("--setup")
		d.MustSay(t, 1, `^A partition stays blocked`+fmt.Sprintf(cannotTell, "topics"))
		harness.MustGrant(t, "the check", d.Stdout, harness.DescribeCluster, harness.ClusterConfigs)
		s.Diagnose("--setup", `--topics.include=shop\.orders`).MustSay(t, 1, `^A partition stays blocked +pages`)

		s.Grant("Read --topic '*'", harness.TopicConfigs)
		s.Diagnose("--setup", harness.DeclaresAll).MustSay(t, 1, `^A partition stays blocked +pages`,
			`^A transaction nears its timeout`+fmt.Sprintf(cannotTell, "transactional IDs"), `^A consumer group stops`+fmt.Sprintf(cannotTell, "groups"))
	})
}

func TestAHiddenIDIsNotBlamedOnADenyACL(t *testing.T) {
	harness.InDirectory(t, func(t *testing.T) {
		s := newOpen(t)
		reserve(s, "Write --transactional-id payments-0")
		s.Begin(s.Producer("payments-0", 15*time.Minute), "shop.orders", 0, 1)
		d := s.Diagnose()
		d.MustSay(t, 1, `another\s+principal`, `^  DESCRIBE on some transactional ids hides `)
		s.MustLack(d.Stdout, "remove the Deny ACLs")
		harness.MustGrant(t, "the report", d.Stdout)
	})
}

// kafka-acls.sh takes "*" for every group, and trims a name.
func TestANameThatMeansAnotherIsNotGranted(t *testing.T) {
	for group, prefix := range map[string]string{"*": "*", " " + harness.ShopGroup: " ", "* ": "*"} {
		harness.InDirectory(t, func(t *testing.T) {
			s := newOpen(t)
			s.Commit(group, "shop.orders", 0, 1)
			acl := ofApplication(t, "Read --group name")
			acl.ResourceName, acl.ResourcePatternType = prefix, kmsg.ACLResourcePatternTypePrefixed
			s.Add(acl)
			check := s.Diagnose("--setup")
			check.MustSay(t, 1, `this principal may not describe all groups`)
			mustCloseNothing(s, "the check", check.Stdout)
			mustCloseNothing(s, "the report", s.Diagnose().Stdout)
		})
	}
}

func TestSetupSaysWhenAClusterDeniesByDefault(t *testing.T) {
	harness.InDirectory(t, func(t *testing.T) {
		s := harness.NewSecured(t)
		s.Work("shop.orders", harness.ShopGroup, harness.ShopID)
		d := s.Diagnose("--setup", "--collector.txnlog")
		d.MustSay(t, 1, `^This cluster denies access by default\.$`, `Strimzi KafkaUser`)
		s.Add(printedACLs(t, d.Stdout)...)
		s.Diagnose("--setup", harness.DeclaresAll, "--collector.txnlog").MustSay(t, 0, `^9 of 9 `, `^This cluster denies access by default\.$`)
	})
	harness.InDirectory(t, func(t *testing.T) {
		s := newOpen(t)
		reserve(s, "Alter --cluster", "All --topic '*'", "All --group '*'")
		s.Diagnose("--setup").MustSay(t, 1, `^This cluster may allow access by default\. `)
	})
}

// IAM's ReadData, unlike the Read ACL, does not reveal a topic.
func TestExternalAuthorizationIsAskedForDescribeToo(t *testing.T) {
	harness.InDirectory(t, func(t *testing.T) {
		s := harness.NewSecured(t, harness.AllACLsBut(harness.DescribeTopics, harness.ReadLog)...)
		s.Work("shop.orders", harness.ShopGroup, harness.ShopID)
		settings := []string{harness.ExternalAuthorization, "--collector.txnlog", `--topics.include=shop\..*`}
		s.Diagnose(append(settings, "--setup")...).MustSay(t, 1,
			`^- Allow this principal Read on the topics __transaction_state, `, `^- Allow this principal Describe on the topics __transaction_state, `)
		s.Diagnose(settings...).MustSay(t, 2, `^  READ on topic __transaction_state `, `^  DESCRIBE on topic __transaction_state `)
	})
}
