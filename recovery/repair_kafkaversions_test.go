package recovery_test

import (
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/lso-exporter/lso-exporter/simbroker"
	"github.com/lso-exporter/lso-exporter/test/harness"
)

// This file checks that repair names the Kafka release at which a limit ends.

// withAuthorizer returns the properties of a cluster whose resources are open until they have an ACL.
func withAuthorizer() map[string]string {
	return map[string]string{"authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer", "allow.everyone.if.no.acl.found": "true"}
}

// describeOnly lets the commands describe some topics, but not read them.
func describeOnly(s *harness.Site, topics ...string) {
	s.T.Helper()
	acl := kadm.NewACLs().Topics(topics...).Operations(kadm.OpDescribe, kadm.OpWrite).Allow("User:ANONYMOUS")
	_, err := s.Admin.CreateACLs(s.T.Context(), acl.ResourcePatternType(kadm.ACLPatternLiteral))
	s.Must(err)
	time.Sleep(time.Second)
}

func TestAPlanThatReliesOnAlterNamesKafka38(t *testing.T) {
	const limit = "before Kafka 3.8 need ClusterAction"
	for name, c := range map[string]struct {
		denied   []kadm.ACLOperation
		named    bool
		executed int
	}{
		"Alter":         {[]kadm.ACLOperation{kadm.OpClusterAction}, true, 0},
		"ClusterAction": {[]kadm.ACLOperation{kadm.OpAlter}, false, 0},
		"neither":       {[]kadm.ACLOperation{kadm.OpAlter, kadm.OpClusterAction}, true, 1},
		"unreported":    {[]kadm.ACLOperation{kadm.OpAlter, kadm.OpClusterAction, kadm.OpDescribe}, true, 1},
		"no ACLs":       {nil, false, 0},
	} {
		t.Run(name, func(t *testing.T) {
			harness.InDirectory(t, func(t *testing.T) {
				s := harness.NewFragileWith(t, "", withAuthorizer())
				s.Create("orders", harness.Fragile)
				s.LeaveOpen(s.Writer("app"), kgo.TryCommit, harness.Record("orders", 0, "paid"))
				if c.denied != nil {
					for _, acl := range []*kadm.ACLBuilder{
						kadm.NewACLs().Clusters().Operations(kadm.OpAll).Allow("User:ANONYMOUS"),
						kadm.NewACLs().Clusters().Operations(c.denied...).Deny("User:ANONYMOUS"),
					} {
						_, err := s.Admin.CreateACLs(t.Context(), acl.ResourcePatternType(kadm.ACLPatternLiteral))
						s.Must(err)
						time.Sleep(time.Second)
					}
				}
				if plan := s.Command(0, "repair --all"); strings.Contains(plan, limit) != c.named || strings.Contains(plan, "ClusterAction") != c.named {
					t.Errorf("want the limit named: %v, in\n%s", c.named, plan)
				}
				status, _, stderr := s.Run(t.Context(), repairAll)
				if status != c.executed || (status != 0 && !strings.Contains(stderr, limit)) {
					t.Errorf("status %d, want %d: %s", status, c.executed, stderr)
				}
			})
		})
	}
}

// Event Hubs stands for Kafka before 2.8, which the simulator does not imitate.
func TestRepairWithoutDescribeProducersNamesTheManualPath(t *testing.T) {
	harness.InDirectory(t, func(t *testing.T) {
		s := harness.NewSite(t, harness.StartCluster(t, simbroker.Config{Vendor: "event-hubs"}))
		_, err := s.Admin.CreateTopic(t.Context(), 1, 1, nil, "orders")
		s.Must(err)
		for _, flags := range []string{
			"--all", "--topic orders --execute --backup b", "--topic orders --partition 0 --save --backup b",
			"--range orders:0:0", "--transactional-id app", "--all --since 1h", "--all --accept-loss",
		} {
			s.Command(1, "repair "+flags, "DescribeProducers needs Kafka 2.8", "runbooks/hanging-transaction.md#with-kafkas-own-tools")
		}
		s.Command(0, "inspect --topic orders --partition 0")
	})
}

func TestRepairWithoutListTransactionsNamesKafka30(t *testing.T) {
	harness.InDirectory(t, func(t *testing.T) {
		s := harness.NewFragileWith(t, "kafka-2.8", withAuthorizer())
		s.Create("orders", harness.Fragile)
		s.Begin(s.Writer("app"), "orders", 0, 1)
		s.Command(0, "repair --topic orders", "api_missing", "since Kafka 3.0")
		describeOnly(s, "__transaction_state") // the log would name the ID too
		s.Command(1, "repair --transactional-id app --execute --backup b", "ListTransactions needs Kafka 3.0")
	})
}
