package setup_test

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
	"github.com/lso-exporter/lso-exporter/test/harness"
)

func TestSetupPrintsOneScreen(t *testing.T) {
	harness.WithInstallation(t, harness.Installation{ACLs: harness.AllACLsBut(harness.DescribeIDs), Settings: harness.WithoutLog}, func(s harness.Secured) {
		s.Commit("reports", harness.ShopInput, 0, 1)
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
    kafka-acls.sh --bootstrap-server ` + strings.Join(s.Cluster.Bootstrap(), ",") + ` --add --allow-principal User:ANONYMOUS --operation Describe --transactional-id '*'
`
		if d := s.DiagnoseExporter("--setup"); d.Stdout != want || d.Status != 1 {
			s.T.Errorf("status %d and\n%s\nwant\n%s", d.Status, d.Stdout, want)
		}
		_, page := harness.Get(s.T, s.URL+"/?view=setup")
		for _, text := range []string{"4 of 9 incidents page here.", "no page: this principal may not describe transactional IDs", "--transactional-id '*'"} {
			if !strings.Contains(html.UnescapeString(page), text) {
				s.T.Errorf("the status page lacks %q", text)
			}
		}
		_, overview := harness.Get(s.T, s.URL+"/")
		s.MustLack(overview+s.DiagnoseExporter().Stdout+s.Diagnose("--wait=0s").Stdout, "incidents page")
	})
}

func TestARunningExporterShowsAGrantAtOnce(t *testing.T) {
	harness.WithInstallation(t, harness.Installation{ACLs: []string{harness.DescribeTopics, harness.DescribeGroups}}, func(s harness.Secured) {
		d := s.DiagnoseExporter("--setup")
		harness.MustGrant(s.T, "the first check", d.Stdout, "Read --topic '*'", harness.DescribeIDs, harness.DescribeCluster, harness.TopicConfigs, harness.ClusterConfigs)
		s.Grant(harness.GrantsIn(d.Stdout)...)
		time.Sleep(15 * time.Second) // the txnlog collector needs a sweep
		s.DiagnoseExporter("--setup").MustSay(s.T, 0, `^9 of 9 incidents page here\.$`)
	})
}

func TestSetupAsksATeamOnlyForItsOwnNames(t *testing.T) {
	i := harness.Installation{ACLs: []string{"Describe --topic shop.", "Describe --group shop."}, Settings: harness.WithoutLog + ` --topics.include=shop\..*|refunds --groups.include=shop.billing`}
	harness.WithInstallation(t, i, func(s harness.Secured) {
		s.DiagnoseExporter("--setup").MustSay(s.T, 1, `^A partition stays blocked +partly: this principal may not describe all topics$`,
			`--operation Read --topic refunds --topic __transaction_state$`, `--operation Read --topic shop\. --resource-pattern-type prefixed$`, `^A consumer group stops +partly: `)
	})
}

func TestSetupAsksForNoReadOnExcludedTopics(t *testing.T) {
	for _, setting := range []string{"--topics.exclude=customers", "--topics.include=.*orders|.*invoices|__consumer_offsets", "--topics.without-read=customers"} {
		harness.WithInstallation(t, harness.Installation{ACLs: harness.AllACLsBut(harness.ReadShop), Settings: setting}, func(s harness.Secured) {
			s.Create("customers", harness.Everywhere(1))
			time.Sleep(20 * time.Second)
			harness.MustGrant(s.T, setting, s.DiagnoseExporter("--setup").Stdout, "Read --topic shop.invoices --topic shop.orders")
		})
	}
}

// deny adds a Deny ACL in the notation of harness.ACLOf, and waits for a sweep.
func deny(s harness.Secured, text string) {
	acl := harness.ACLOf(s.T, text)
	acl.PermissionType = kmsg.ACLPermissionTypeDeny
	s.Add(acl)
	time.Sleep(20 * time.Second)
}

// An external authorizer lists no ACLs, so only the sweep shows that one group is denied.
func TestSetupNoticesADeniedGroupWithoutItsACL(t *testing.T) {
	harness.WithInstallation(t, harness.Installation{ACLs: harness.AllACLsBut()}, func(s harness.Secured) {
		for broker := range kafka.BrokerID(3) {
			s.Cluster.Install(simbroker.FailRequests{Broker: broker + 1, APIs: []kmsg.Key{kmsg.DescribeACLs}, Err: kafka.ErrUnknownServerError})
		}
		deny(s, "Describe --group "+harness.ShopGroup)
		s.DiagnoseExporter("--setup").MustSay(s.T, 1, `^A consumer group stops +partly: this principal may not describe all groups`)
	})
}

// An unused name meets only the grant on all names.
func TestSetupNoticesADenyACL(t *testing.T) {
	harness.WithInstallation(t, harness.Installation{ACLs: harness.AllACLsBut()}, func(s harness.Secured) {
		deny(s, "Describe --transactional-id payroll.")
		s.DiagnoseExporter("--setup").MustSay(s.T, 1, `^A transaction nears its timeout +partly: this principal may not describe all transactional IDs$`, `Deny ACLs`)
	})
}

func TestSetupNeedsEvidenceForAPage(t *testing.T) {
	t.Run("a new cluster", func(t *testing.T) {
		harness.InDirectory(t, func(t *testing.T) {
			s := harness.NewSite(t, harness.NewCluster(t))
			s.Diagnose("--setup", harness.DeclaresAll).MustSay(t, 2, `^It is unknown which incidents page here`)
			s.Create("orders", harness.Everywhere(1))
			s.Commit("billing", "orders", 0, 0)
			s.Diagnose("--setup", harness.DeclaresAll).MustSay(t, 2, `^4 of 9 .* The result is unknown for \d\.$`, `^A transaction hangs +unknown: no broker lists a transactional ID yet$`)
		})
	})
	for _, api := range []kmsg.Key{kmsg.DescribeProducers, kmsg.ListTransactions, kmsg.DescribeTransactions} {
		t.Run("an error from "+api.Name(), func(t *testing.T) {
			harness.WithInstallation(t, harness.Installation{}, func(s harness.Secured) {
				for broker := range kafka.BrokerID(3) {
					s.Cluster.Install(simbroker.FailRequests{Broker: broker + 1, APIs: []kmsg.Key{api}, Err: kafka.ErrUnknownServerError})
				}
				s.DiagnoseExporter("--setup").MustSay(s.T, 2, `^A transaction hangs +unknown: `+api.Name()+` returned UNKNOWN_SERVER_ERROR$`)
			})
		})
	}
	t.Run("a broker that is down", func(t *testing.T) {
		harness.WithInstallation(t, harness.Installation{}, func(s harness.Secured) {
			s.Must(s.Cluster.Kill(2))
			time.Sleep(30 * time.Second)
			s.DiagnoseExporter("--setup").MustSay(s.T, 2, `^A partition stays blocked +unknown: the last sweep could not read 1 partition$`)
		})
	})
	t.Run("no broker", func(t *testing.T) {
		harness.WithInstallation(t, harness.Installation{}, func(s harness.Secured) {
			for broker := range kafka.BrokerID(3) {
				s.Must(s.Cluster.Kill(broker + 1))
			}
			time.Sleep(30 * time.Second)
			for _, d := range []harness.Result{s.DiagnoseExporter("--setup"), s.Diagnose("--setup")} {
				d.MustSay(s.T, 2, `^It is unknown which incidents page here\.$`, `^Kafka could not be read: `)
			}
		})
	})
}

func TestSetupNamesThePermissionsOfExternalAuthorization(t *testing.T) {
	harness.WithInstallation(t, harness.Installation{ACLs: harness.AllACLsBut(harness.TopicConfigs), Settings: "--kafka.authorization=external"}, func(s harness.Secured) {
		d := s.DiagnoseExporter("--setup")
		d.MustSay(s.T, 1, `^- Allow this principal DescribeConfigs on all topics, in the service that manages access to this cluster\.$`)
		s.MustLack(d.Stdout, "kafka-acls.sh")
	})
}

// The pod's environment alone describes a standalone exporter, which has more pages.
func TestSetupInASidecarsPodAnswersForTheSidecar(t *testing.T) {
	harness.WithInstallation(t, harness.Installation{}, func(s harness.Secured) {
		pod := []string{"POD_NAMESPACE=shop", "POD_CONTAINER=lso-exporter", "LSO_EXPORTER_GROUPS_INCLUDE=" + harness.ShopGroup, "LSO_EXPORTER_WEB_LISTEN_ADDRESS=127.0.0.1:10308"}
		if d := s.DiagnoseInPod(pod, "--setup"); d.Status != 2 || d.Stdout != "" {
			s.T.Errorf("without its sidecar: %+v", d)
		}
		harness.NewSidecar(s.T, s.Cluster, "app-0", "--groups.include="+harness.ShopGroup, harness.AtFixedPort)
		time.Sleep(time.Minute)
		s.DiagnoseInPod(pod, "--setup").MustSay(s.T, 1, `within this exporter's scope`, `partly: only a ticket; a sidecar does not watch __consumer_offsets`)
		s.DiagnoseInPod(pod, "--setup", harness.DeclaresAll, "--collector.txnlog").MustSay(s.T, 0, `^9 of 9 `)
	})
}

func TestSetupRefusesASelection(t *testing.T) {
	for _, flag := range []string{"--topic=orders", "--group=billing", "--wait=5s"} {
		if d := harness.DiagnoseAt("127.0.0.1:1", "--setup", flag); d.Status != 2 || !regexp.MustCompile(`--setup answers for everything .* remove`).MatchString(d.Stderr) {
			t.Errorf("%s: %+v", flag, d)
		}
	}
}
