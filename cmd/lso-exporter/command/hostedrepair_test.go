package command

import (
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/lso-exporter/lso-exporter/simbroker"
)

func TestAHangThatCannotBeProvenHasAWayOut(t *testing.T) {
	for name, hidden := range map[string]bool{"external authorization": false, "a hidden log": true} {
		t.Run(name, func(t *testing.T) {
			inDirectory(t, func(t *testing.T) {
				s := newHosted(t, "")
				s.leaveOwnerless()
				if hidden {
					hideLog(t, s.cluster)
				}
				report := s.command(1, "diagnose --topic=shop.orders "+external)
				plan := s.command(0, "repair --topic=shop.orders "+external, "only a confirmed hanging or ownerless")
				s.mustLack(report+plan, "older than", "only since Kafka", "MISSING ACLS", "Grant the missing")
				steps := regexp.MustCompile(`Confirm that it hangs.* needs the Alter permission.* WARNING: .* (lso-exporter repair \S.*) && test .* && kafka-transactions.sh .* abort --topic shop.orders --partition 0 --start-offset 2`)
				found := steps.FindStringSubmatch(strings.Join(strings.Fields(report), " "))
				if found == nil {
					t.Fatalf("want the warnings, and then an abort:\n%s", report)
				}
				s.command(0, found[1], "Records saved to")
				s.abortByHand("shop.orders")
				s.command(0, "diagnose --topic=shop.orders "+external)
			})
		})
	}
}

// The coordinator's log proves the commit, so no step may lead to an abort.
func TestExternalAuthorizationStillOffersARepairThatWorks(t *testing.T) {
	onOrders(t, func(s *site) {
		s.leaveOpen(s.writer("app"), kgo.TryCommit, keyed("a", "1"))
		s.cluster.Install(simbroker.ForgetTransactionalID{ID: "app"})
		s.mustLack(s.command(1, "diagnose "+external, "Try the repair command"), "kafka-transactions.sh")
		s.command(0, repairAll+" --producer-stopped "+external)
		s.mustShow("orders", 0, "1")
	})
}

func TestRepairRefusesBrokersWithoutMarkers(t *testing.T) {
	inDirectory(t, func(t *testing.T) {
		s := newHosted(t, "redpanda")
		s.leaveOwnerless()
		s.command(0, "repair --topic=shop.orders --abort", "do not support WriteTxnMarkers", "Refused: 1")
		s.mustLack(s.command(1, "repair --topic=shop.orders --abort --execute --producer-stopped --backup=saved.jsonl", "do not support WriteTxnMarkers"), "may or may not")
		s.command(0, "repair --topic=shop.orders --save --backup=open.jsonl", "open.jsonl: 1")
	})
}

// leaveOwnerless leaves a transaction open that no coordinator knows.
func (s secured) leaveOwnerless() {
	s.begin(s.producer("invoicing-0", 15*time.Minute), "shop.orders", 0, 1)
	s.cluster.Install(simbroker.ForgetTransactionalID{ID: "invoicing-0"})
	time.Sleep(time.Minute)
}
