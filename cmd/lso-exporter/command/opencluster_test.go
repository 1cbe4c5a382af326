package command

import (
	"fmt"
	"html"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// newOpen returns a cluster on which a resource is open to everybody until an ACL matches it. An
// application has used shop.orders.
func newOpen(t *testing.T) secured {
	s := newSecuredWith(t, "", map[string]string{"allow.everyone.if.no.acl.found": "true"})
	s.work("shop.orders", shopGroup, shopID)
	return s
}

// work commits a transaction and an offset on a topic.
func (s secured) work(topic, group, id string) {
	producer := s.producer(id, time.Minute)
	s.begin(producer, topic, 0, 1)
	s.end(producer, kgo.TryCommit)
	s.commit(group, topic, 0, 1)
}

// ofApplication returns an ACL in the notation of aclOf for another principal than the exporter.
func ofApplication(t *testing.T, text string) kmsg.CreateACLsRequestCreation {
	acl := aclOf(t, text)
	acl.Principal = "User:app"
	return acl
}

// reserve gives another principal ACLs in the notation of aclOf.
func (s secured) reserve(acls ...string) {
	for _, text := range acls {
		s.add(ofApplication(s.t, text))
	}
}

func TestManyDeniedTopicsAreGrantedByNameOnAnOpenCluster(t *testing.T) {
	inDirectory(t, func(t *testing.T) {
		s := newOpen(t)
		const protected = 130 // more than one command takes
		for n := range protected {
			topic := fmt.Sprint("payments-", n)
			s.create(topic, everywhere(1))
			s.reserve("All --topic " + topic)
			s.grant("Describe --topic " + topic)
		}
		s.serve()
		time.Sleep(time.Minute)
		for where, text := range map[string]string{
			"the check": s.diagnose("--setup").stdout, "a one-off report": s.diagnose().stdout, "the exporter's check": s.diagnoseExporter("--setup").stdout,
		} {
			s.mustCloseNothing(where, text)
			if named := strings.Count(text, " --topic payments-"); named < protected {
				t.Errorf("%s names %d topics:\n%s", where, named, text)
			}
		}
		s.add(printedACLs(t, s.diagnose("--setup").stdout)...)
		s.diagnose("--setup", declaresAll, "--collector.txnlog").mustSay(t, 0, `^9 of 9 `, `^This cluster may allow access by default\. `)
	})
}

func TestARunningExporterPrintsNoGrantForRemovedACLs(t *testing.T) {
	inDirectory(t, func(t *testing.T) {
		s := newOpen(t)
		s.grant("Read --topic *", "Describe --cluster", "Alter --cluster")
		s.serve()
		time.Sleep(time.Minute)
		_, err := (&kmsg.DeleteACLsRequest{Filters: []kmsg.DeleteACLsRequestFilter{{
			ResourceType: kmsg.ACLResourceTypeAny, ResourcePatternType: kmsg.ACLResourcePatternTypeAny,
			Operation: kmsg.ACLOperationAny, PermissionType: kmsg.ACLPermissionTypeAny,
		}}}).RequestWith(t.Context(), s.client)
		s.must(err)
		time.Sleep(time.Minute)
		_, statusPage := get(t, s.base+"/")
		s.mustCloseNothing("the status page", html.UnescapeString(statusPage))
		s.mustCloseNothing("the exporter's report", s.diagnoseExporter().stdout)
	})
}

func TestSetupAsksForWhatThePageOnExpiringOffsetsNeeds(t *testing.T) {
	inDirectory(t, func(t *testing.T) {
		s := newOpen(t)
		s.reserve("All --cluster")
		s.grant("Describe --cluster")
		s.diagnose("--setup", "--collector.txnlog").mustSay(t, 1, `partly: not before offsets expire`, `--operation DescribeConfigs --cluster$`)
	})
}

func TestExternalAuthorizationNeedsNoListOfACLs(t *testing.T) {
	inDirectory(t, func(t *testing.T) {
		s := newOpen(t)
		s.reserve("All --cluster")
		s.diagnose("--setup").mustSay(t, 1, `cannot tell`)
		d := s.diagnose("--setup", "--kafka.authorization=external")
		d.mustSay(t, 1, `^A partition stays blocked +pages`)
		s.mustLack(d.stdout, "cannot tell")
	})
}

func TestSetupFindsAHiddenTopicThatADotSelects(t *testing.T) {
	inDirectory(t, func(t *testing.T) {
		s := newOpen(t)
		s.create("shop-orders", everywhere(1))
		s.reserve("All --topic shop-orders")
		s.diagnose("--setup", "--topics.include=shop.orders").mustSay(t, 1, `--operation Read --topic shop-orders$`)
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
			inDirectory(t, func(t *testing.T) {
				s := newOpen(t)
				s.reserve(acl)
				d := s.diagnose("--setup", "--collector.txnlog")
				d.mustSay(t, 1, `partly: .*this principal may not describe all `)
				mustGrant(t, "the check", d.stdout, want...)
				s.add(printedACLs(t, d.stdout)...)
				s.diagnose("--setup", declaresAll, "--collector.txnlog").mustSay(t, 0, `^9 of 9 `)
			})
		})
	}
}

func TestSetupAsksForNothingThatAFilterExcludes(t *testing.T) {
	inDirectory(t, func(t *testing.T) {
		s := newOpen(t)
		s.reserve("All --topic payments.", "All --topic refunds")
		s.diagnose("--setup", declaresAll, "--collector.txnlog", `--topics.exclude=payments\..+|refunds`).mustSay(t, 0, `^9 of 9 `)
		s.diagnose("--setup", declaresAll, "--collector.txnlog", `--topics.include=shop\..*|__consumer_offsets`).mustSay(t, 0, `^9 of 9 `)
		// This filter has no prefix, and can select a topic under any.
		s.diagnose("--setup", `--topics.include=.*orders`).mustSay(t, 1, `--operation Describe --topic payments\. --resource-pattern-type prefixed$`)
	})
}

func TestADeniedNameDoesNotMakeItsPrefixSafe(t *testing.T) {
	inDirectory(t, func(t *testing.T) {
		s := newOpen(t)
		s.create("billing.events", everywhere(1))
		narrower := ofApplication(t, "All --topic billing-")
		narrower.ResourcePatternType = kmsg.ACLResourcePatternTypePrefixed
		s.add(narrower)
		d := s.diagnose("--setup", "--topics.include=billing.*")
		mustGrant(t, "the check", d.stdout, "Read --topic billing- --resource-pattern-type prefixed", "DescribeConfigs --topic billing- --resource-pattern-type prefixed")

		s.reserve("Alter --cluster")
		mustGrant(t, "the check without the list of ACLs", s.diagnose("--setup", "--topics.include=billing.*").stdout, describeCluster, clusterConfigs)
	})
}

func TestSetupCannotTellWithoutTheListOfACLs(t *testing.T) {
	const cannotTell = ` +unknown: cannot tell which %s other principals' ACLs hide`
	inDirectory(t, func(t *testing.T) {
		s := newOpen(t)
		s.reserve("Alter --cluster", "All --topic payments")
		d := s.diagnose("--setup")
		d.mustSay(t, 1, `^A partition stays blocked`+fmt.Sprintf(cannotTell, "topics"))
		mustGrant(t, "the check", d.stdout, describeCluster, clusterConfigs)
		s.diagnose("--setup", `--topics.include=shop\.orders`).mustSay(t, 1, `^A partition stays blocked +pages`)

		s.grant("Read --topic '*'", topicConfigs)
		s.diagnose("--setup", declaresAll).mustSay(t, 1, `^A partition stays blocked +pages`,
			`^A transaction nears its timeout`+fmt.Sprintf(cannotTell, "transactional IDs"), `^A consumer group stops`+fmt.Sprintf(cannotTell, "groups"))
	})
}

func TestAHiddenIDIsNotBlamedOnADenyACL(t *testing.T) {
	inDirectory(t, func(t *testing.T) {
		s := newOpen(t)
		s.reserve("Write --transactional-id payments-0")
		s.begin(s.producer("payments-0", 15*time.Minute), "shop.orders", 0, 1)
		d := s.diagnose()
		d.mustSay(t, 1, `another\s+principal`, `^  DESCRIBE on some transactional ids hides `)
		s.mustLack(d.stdout, "remove the Deny ACLs")
		mustGrant(t, "the report", d.stdout)
	})
}

// kafka-acls.sh takes "*" for every group, and trims a name.
func TestANameThatMeansAnotherIsNotGranted(t *testing.T) {
	for group, prefix := range map[string]string{"*": "*", " " + shopGroup: " ", "* ": "*"} {
		inDirectory(t, func(t *testing.T) {
			s := newOpen(t)
			s.commit(group, "shop.orders", 0, 1)
			acl := ofApplication(t, "Read --group name")
			acl.ResourceName, acl.ResourcePatternType = prefix, kmsg.ACLResourcePatternTypePrefixed
			s.add(acl)
			check := s.diagnose("--setup")
			check.mustSay(t, 1, `this principal may not describe all groups`)
			s.mustCloseNothing("the check", check.stdout)
			s.mustCloseNothing("the report", s.diagnose().stdout)
		})
	}
}

func TestSetupSaysWhenAClusterDeniesByDefault(t *testing.T) {
	inDirectory(t, func(t *testing.T) {
		s := newSecured(t)
		s.work("shop.orders", shopGroup, shopID)
		d := s.diagnose("--setup", "--collector.txnlog")
		d.mustSay(t, 1, `^This cluster denies access by default\.$`, `Strimzi KafkaUser`)
		s.add(printedACLs(t, d.stdout)...)
		s.diagnose("--setup", declaresAll, "--collector.txnlog").mustSay(t, 0, `^9 of 9 `, `^This cluster denies access by default\.$`)
	})
	inDirectory(t, func(t *testing.T) {
		s := newOpen(t)
		s.reserve("Alter --cluster", "All --topic '*'", "All --group '*'")
		s.diagnose("--setup").mustSay(t, 1, `^This cluster may allow access by default\. `)
	})
}

// IAM's ReadData, unlike the Read ACL, does not reveal a topic.
func TestExternalAuthorizationIsAskedForDescribeToo(t *testing.T) {
	inDirectory(t, func(t *testing.T) {
		s := newSecured(t, allACLsBut(describeTopics, readLog)...)
		s.work("shop.orders", shopGroup, shopID)
		settings := []string{external, "--collector.txnlog", `--topics.include=shop\..*`}
		s.diagnose(append(settings, "--setup")...).mustSay(t, 1,
			`^- Allow this principal Read on the topics __transaction_state, `, `^- Allow this principal Describe on the topics __transaction_state, `)
		s.diagnose(settings...).mustSay(t, 2, `^  READ on topic __transaction_state `, `^  DESCRIBE on topic __transaction_state `)
	})
}
