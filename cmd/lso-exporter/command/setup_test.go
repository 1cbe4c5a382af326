package command

import (
	"html"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/judge/advice"
	"github.com/lso-exporter/lso-exporter/simbroker"
	"github.com/lso-exporter/lso-exporter/simbroker/kafka"
)

// withInstallation runs a test on an installation whose application works.
func withInstallation(t *testing.T, i installation, test func(secured)) {
	inDirectory(t, func(t *testing.T) { test(i.start(t)) })
}

func TestSetupPrintsOneScreen(t *testing.T) {
	withInstallation(t, installation{acls: allACLsBut(describeIDs), settings: withoutLog}, func(s secured) {
		s.commit("reports", shopInput, 0, 1)
		time.Sleep(20 * time.Second)
		want := `4 of 9 incidents page here.

A partition stays blocked         pages after 10 m
A transaction hangs               partly: only as a stall; this principal may not describe transactional IDs
A transaction nears its timeout   no page: this principal may not describe transactional IDs
Transactions keep timing out      no page: this principal may not describe transactional IDs
An application aborts everything  off: collectors.txnlog is false
An offset commit stays open       pages after 10 m
Committed records get aborted     partly: only after a broker outage; this principal may not describe transactional IDs
A consumer group stops            pages 5 m after its commit is late (1 of 2 groups declared)
Retention nears unread records    pages before retention.ms deletes them

This checks the exporter only. The test notification checks Prometheus and Alertmanager.
This cluster denies access by default.

To get the other pages:
- Set collectors.txnlog to true.
- ` + advice.AsAdministrator + `
    kafka-acls.sh --bootstrap-server ` + strings.Join(s.cluster.Bootstrap(), ",") + ` --add --allow-principal User:ANONYMOUS --operation Describe --transactional-id '*'
`
		if d := s.diagnoseExporter("--setup"); d.stdout != want || d.status != 1 {
			s.t.Errorf("status %d and\n%s\nwant\n%s", d.status, d.stdout, want)
		}
		_, page := get(s.t, s.base+"/?view=setup")
		for _, text := range []string{"4 of 9 incidents page here.", "no page: this principal may not describe transactional IDs", "--transactional-id '*'"} {
			if !strings.Contains(html.UnescapeString(page), text) {
				s.t.Errorf("the status page lacks %q", text)
			}
		}
		_, overview := get(s.t, s.base+"/")
		s.mustLack(overview+s.diagnoseExporter().stdout+s.diagnose("--wait=0s").stdout, "incidents page")
	})
}

func TestARunningExporterShowsAGrantAtOnce(t *testing.T) {
	withInstallation(t, installation{acls: []string{describeTopics, describeGroups}}, func(s secured) {
		d := s.diagnoseExporter("--setup")
		mustGrant(s.t, "the first check", d.stdout, "Read --topic '*'", describeIDs, describeCluster, topicConfigs, clusterConfigs)
		s.grant(grantsIn(d.stdout)...)
		time.Sleep(15 * time.Second) // the txnlog collector needs a sweep
		s.diagnoseExporter("--setup").mustSay(s.t, 0, `^9 of 9 incidents page here\.$`)
	})
}

func TestSetupAsksATeamOnlyForItsOwnNames(t *testing.T) {
	i := installation{acls: []string{"Describe --topic shop.", "Describe --group shop."}, settings: withoutLog + ` --topics.include=shop\..*|refunds --groups.include=shop.billing`}
	withInstallation(t, i, func(s secured) {
		s.diagnoseExporter("--setup").mustSay(s.t, 1, `^A partition stays blocked +partly: this principal may not describe all topics$`,
			`--operation Read --topic refunds --topic __transaction_state$`, `--operation Read --topic shop\. --resource-pattern-type prefixed$`, `^A consumer group stops +partly: `)
	})
}

func TestSetupAsksForNoReadOnExcludedTopics(t *testing.T) {
	for _, setting := range []string{"--topics.exclude=customers", "--topics.include=.*orders|.*invoices|__consumer_offsets", "--topics.without-read=customers"} {
		withInstallation(t, installation{acls: allACLsBut(readShop), settings: setting}, func(s secured) {
			s.create("customers", everywhere(1))
			time.Sleep(20 * time.Second)
			mustGrant(s.t, setting, s.diagnoseExporter("--setup").stdout, "Read --topic shop.invoices --topic shop.orders")
		})
	}
}

// deny adds a Deny ACL in the notation of aclOf, and waits for a sweep.
func (s secured) deny(text string) {
	acl := aclOf(s.t, text)
	acl.PermissionType = kmsg.ACLPermissionTypeDeny
	s.add(acl)
	time.Sleep(20 * time.Second)
}

// An external authorizer lists no ACLs, so only the sweep shows that one group is denied.
func TestSetupNoticesADeniedGroupWithoutItsACL(t *testing.T) {
	withInstallation(t, installation{acls: allACLsBut()}, func(s secured) {
		for broker := range kafka.BrokerID(3) {
			s.cluster.Install(simbroker.FailRequests{Broker: broker + 1, APIs: []kmsg.Key{kmsg.DescribeACLs}, Err: kafka.ErrUnknownServerError})
		}
		s.deny("Describe --group " + shopGroup)
		s.diagnoseExporter("--setup").mustSay(s.t, 1, `^A consumer group stops +partly: this principal may not describe all groups`)
	})
}

// An unused name meets only the grant on all names.
func TestSetupNoticesADenyACL(t *testing.T) {
	withInstallation(t, installation{acls: allACLsBut()}, func(s secured) {
		s.deny("Describe --transactional-id payroll.")
		s.diagnoseExporter("--setup").mustSay(s.t, 1, `^A transaction nears its timeout +partly: this principal may not describe all transactional IDs$`, `Deny ACLs`)
	})
}

func TestSetupNeedsEvidenceForAPage(t *testing.T) {
	t.Run("a new cluster", func(t *testing.T) {
		inDirectory(t, func(t *testing.T) {
			s := newSite(t, newCluster(t))
			s.diagnose("--setup", declaresAll).mustSay(t, 2, `^It is unknown which incidents page here`)
			s.create("orders", everywhere(1))
			s.commit("billing", "orders", 0, 0)
			s.diagnose("--setup", declaresAll).mustSay(t, 2, `^4 of 9 .* The result is unknown for \d\.$`, `^A transaction hangs +unknown: no broker lists a transactional ID yet$`)
		})
	})
	for _, api := range []kmsg.Key{kmsg.DescribeProducers, kmsg.ListTransactions, kmsg.DescribeTransactions} {
		t.Run("an error from "+api.Name(), func(t *testing.T) {
			withInstallation(t, installation{}, func(s secured) {
				for broker := range kafka.BrokerID(3) {
					s.cluster.Install(simbroker.FailRequests{Broker: broker + 1, APIs: []kmsg.Key{api}, Err: kafka.ErrUnknownServerError})
				}
				s.diagnoseExporter("--setup").mustSay(s.t, 2, `^A transaction hangs +unknown: `+api.Name()+` returned UNKNOWN_SERVER_ERROR$`)
			})
		})
	}
	t.Run("a broker that is down", func(t *testing.T) {
		withInstallation(t, installation{}, func(s secured) {
			s.must(s.cluster.Kill(2))
			time.Sleep(30 * time.Second)
			s.diagnoseExporter("--setup").mustSay(s.t, 2, `^A partition stays blocked +unknown: the last sweep could not read 1 partition$`)
		})
	})
	t.Run("no broker", func(t *testing.T) {
		withInstallation(t, installation{}, func(s secured) {
			for broker := range kafka.BrokerID(3) {
				s.must(s.cluster.Kill(broker + 1))
			}
			time.Sleep(30 * time.Second)
			for _, d := range []commandResult{s.diagnoseExporter("--setup"), s.diagnose("--setup")} {
				d.mustSay(s.t, 2, `^It is unknown which incidents page here\.$`, `^Kafka could not be read: `)
			}
		})
	})
}

func TestSetupNamesThePermissionsOfExternalAuthorization(t *testing.T) {
	withInstallation(t, installation{acls: allACLsBut(topicConfigs), settings: "--kafka.authorization=external"}, func(s secured) {
		d := s.diagnoseExporter("--setup")
		d.mustSay(s.t, 1, `^- Allow this principal DescribeConfigs on all topics, in the service that manages access to this cluster\.$`)
		s.mustLack(d.stdout, "kafka-acls.sh")
	})
}

// The pod's environment alone describes a standalone exporter, which has more pages.
func TestSetupInASidecarsPodAnswersForTheSidecar(t *testing.T) {
	withInstallation(t, installation{}, func(s secured) {
		pod := []string{"POD_NAMESPACE=shop", "POD_CONTAINER=lso-exporter", "LSO_EXPORTER_GROUPS_INCLUDE=" + shopGroup, "LSO_EXPORTER_WEB_LISTEN_ADDRESS=127.0.0.1:10308"}
		if d := s.diagnoseInPod(pod, "--setup"); d.status != 2 || d.stdout != "" {
			s.t.Errorf("without its sidecar: %+v", d)
		}
		newSidecar(s.t, s.cluster, "app-0", "--groups.include="+shopGroup, atFixedPort)
		time.Sleep(time.Minute)
		s.diagnoseInPod(pod, "--setup").mustSay(s.t, 1, `within this exporter's scope`, `partly: only a ticket; a sidecar does not watch __consumer_offsets`)
		s.diagnoseInPod(pod, "--setup", declaresAll, "--collector.txnlog").mustSay(s.t, 0, `^9 of 9 `)
	})
}

func TestSetupRefusesASelection(t *testing.T) {
	for _, flag := range []string{"--topic=orders", "--group=billing", "--wait=5s"} {
		if d := diagnoseAt("127.0.0.1:1", "--setup", flag); d.status != 2 || !regexp.MustCompile(`--setup answers for everything .* remove`).MatchString(d.stderr) {
			t.Errorf("%s: %+v", flag, d)
		}
	}
}
