package recovery_test

import (
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/lso-exporter/lso-exporter/simbroker"
	"github.com/lso-exporter/lso-exporter/test/harness"
)

func TestAHangThatCannotBeProvenHasAWayOut(t *testing.T) {
	for name, hidden := range map[string]bool{"external authorization": false, "a hidden log": true} {
		t.Run(name, func(t *testing.T) {
			harness.InDirectory(t, func(t *testing.T) {
				s := harness.NewHosted(t, "")
				leaveOwnerless(s)
				if hidden {
					harness.HideLog(t, s.Cluster)
				}
				report := s.Command(1, "diagnose --topic=shop.orders "+harness.ExternalAuthorization)
				plan := s.Command(0, "repair --topic=shop.orders "+harness.ExternalAuthorization, "only a confirmed hanging or ownerless")
				s.MustLack(report+plan, "older than", "only since Kafka", "MISSING ACLS", "Grant the missing")
				steps := regexp.MustCompile(`Confirm that it hangs.* needs the Alter permission.* WARNING: .* (lso-exporter repair \S.*) && test .* && kafka-transactions.sh .* abort --topic shop.orders --partition 0 --start-offset 2`)
				found := steps.FindStringSubmatch(strings.Join(strings.Fields(report), " "))
				if found == nil {
					t.Fatalf("want the warnings, and then an abort:\n%s", report)
				}
				s.Command(0, found[1], "Records saved to")
				abortByHand(s.Site, "shop.orders")
				s.Command(0, "diagnose --topic=shop.orders "+harness.ExternalAuthorization)
			})
		})
	}
}

// The coordinator's log proves the commit, so no step may lead to an abort.
func TestExternalAuthorizationStillOffersARepairThatWorks(t *testing.T) {
	onOrders(t, func(s *harness.Site) {
		s.LeaveOpen(s.Writer("app"), kgo.TryCommit, harness.Keyed("a", "1"))
		s.Cluster.Install(simbroker.ForgetTransactionalID{ID: "app"})
		s.MustLack(s.Command(1, "diagnose "+harness.ExternalAuthorization, "Try the repair command"), "kafka-transactions.sh")
		s.Command(0, repairAll+" --producer-stopped "+harness.ExternalAuthorization)
		mustShow(s, "orders", 0, "1")
	})
}

func TestRepairRefusesBrokersWithoutMarkers(t *testing.T) {
	harness.InDirectory(t, func(t *testing.T) {
		s := harness.NewHosted(t, "redpanda")
		leaveOwnerless(s)
		s.Command(0, "repair --topic=shop.orders --abort", "do not support WriteTxnMarkers", "Refused: 1")
		s.MustLack(s.Command(1, "repair --topic=shop.orders --abort --execute --producer-stopped --backup=saved.jsonl", "do not support WriteTxnMarkers"), "may or may not")
		s.Command(0, "repair --topic=shop.orders --save --backup=open.jsonl", "open.jsonl: 1")
	})
}

// leaveOwnerless leaves a transaction open that no coordinator knows.
func leaveOwnerless(s harness.Secured) {
	s.Begin(s.Producer("invoicing-0", 15*time.Minute), "shop.orders", 0, 1)
	s.Cluster.Install(simbroker.ForgetTransactionalID{ID: "invoicing-0"})
	time.Sleep(time.Minute)
}
