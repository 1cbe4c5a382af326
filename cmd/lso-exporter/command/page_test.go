package command

import (
	"os"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"
)

// atFixedPort is on the in-memory network.
const atFixedPort = "--web.listen-address=127.0.0.1:10308"

// pageCommand waits for a page, and returns its command.
func (s *site) pageCommand(alert string) string {
	s.t.Helper()
	_, command, _ := strings.Cut(s.dueAlert(alert, "critical"), " Run: ")
	return command
}

// applying returns the command that applies the plan of a page.
func applying(page string) string { return page + " --execute --backup=undelivered.jsonl" }

func TestThePageOnUndeliveredRecordsOnlyPrintsAPlan(t *testing.T) {
	const changelog = "counter-totals-changelog"
	inDirectory(t, func(t *testing.T) {
		s := newOrders(t)
		s.create(changelog, fragile)
		s.leaveOpen(s.writer("counter"), kgo.TryCommit, record(changelog, 0, "state"))
		e := newSite(t, s.cluster, atFixedPort)
		e.dueAlert("KafkaTransactionHanging", "critical")
		s.abortByHand(changelog)
		for _, command := range []string{e.pageCommand(undeliveredAlert), e.awaitUndelivered().Commands[0]} {
			s.command(0, command, "Keep the application stopped", "To apply the plan, add --execute")
			s.mustShow(changelog, 0)
		}
	})
}

// hangInTwoTopics leaves a committed transaction open in "orders" and "payments".
func (s *site) hangInTwoTopics(writer *kgo.Client) {
	s.create("payments", fragile)
	s.leaveOpen(writer, kgo.TryCommit, record("orders", 0, "order"), record("payments", 0, "payment"))
}

func TestAPagesCommandRepairsItsWholeTransaction(t *testing.T) {
	for _, id := range []string{"app", "<app>", strings.Repeat("long", 150)} {
		inDirectory(t, func(t *testing.T) {
			s := newOrders(t)
			s.hangInTwoTopics(s.writer(id))
			s.leaveOpen(s.writer("other"), kgo.TryCommit, record("orders", 0, "of another producer"))
			e := newSite(t, s.cluster, atFixedPort)
			s.command(0, e.pageCommand("KafkaTransactionHanging")+" --execute --backup saved.jsonl")
			s.mustShow("orders", 0, "order")
			s.mustShow("payments", 0, "payment")
		})
	}
}

func TestAPartialRepairSaysWhatStillHangs(t *testing.T) {
	inDirectory(t, func(t *testing.T) {
		s := newOrders(t)
		s.hangInTwoTopics(s.writer("app"))
		s.command(0, "repair --topic orders --output json", `"still_hanging": [ { "topic": "payments"`)
		s.command(0, "repair --topic orders --partition 0 --execute --backup saved.jsonl", "Still hanging outside the selection: payments-0 at offset 0")
		if plan := s.command(0, "repair --topic payments"); strings.Contains(plan, "Still hanging") {
			t.Error(plan)
		}
	})
}

func TestUnreachableProofMattersOnlyIfKafkaProvesNothing(t *testing.T) {
	const gone = " --proof 127.0.0.1:10308"
	inDirectory(t, func(t *testing.T) {
		s := newOrders(t)
		s.leaveOpen(s.writer("app"), kgo.TryCommit, keyed("a", "1"))
		s.command(1, "diagnose"+gone, "proof is not used", "Outcome: committed")
		s.command(0, repairAll+gone, "proof is not used", "Wrote the COMMIT marker")
		s.command(1, "repair --all"+gone, "the result depends on the proof")
		s.command(2, "diagnose"+gone, "the result depends on the proof")

		s.leaveOpen(s.writer("app"), kgo.TryCommit, keyed("b", "2"))
		s.compactStateLog()
		s.command(1, "repair --all --abort --execute --backup second.jsonl"+gone, "--proof could not be read")
		s.command(0, "repair --all", "Verdict: hanging")
	})
}

func TestDeliveryWithTheNamesOfKafkaStreams(t *testing.T) {
	const application = "prod-payments-settlement-service"
	const changelog = application + "-KSTREAM-AGGREGATE-STATE-STORE-0000000003-changelog"
	inDirectory(t, func(t *testing.T) {
		s := newOrders(t)
		s.create(changelog, fragile)
		writer := s.writer(application + "-5a0310ce-04c5-4b62-b4e4-efd7d709a451-1")
		s.leaveOpen(writer, kgo.TryCommit, record(changelog, 0, "state"), record("orders", 0, "order"))
		properties := strings.Repeat("p", 60) + ".properties"
		s.must(os.WriteFile(properties, []byte("security.protocol=PLAINTEXT\n"), 0o600))
		e := newSite(t, s.cluster, atFixedPort, "--cluster=production", "--command-config="+properties)
		e.dueAlert("KafkaTransactionHanging", "critical")
		s.abortByHand(changelog)
		s.abortByHand("orders")

		step, command, _ := strings.Cut(e.dueAlert("KafkaTransactionUndelivered", "critical"), " Run: ")
		if !strings.HasPrefix(step, "Deliver them.") || strings.Contains(step, "--accept-loss") {
			t.Errorf("the step is %q", step)
		}
		s.command(1, "repair --topic orders --accept-loss --execute --backup lost.jsonl --proof "+e.base, "Accepted the loss")
		s.command(0, applying(command))
		s.mustShow(changelog, 0, "state")
		s.mustShow("orders", 0)
		s.command(0, command, "Nothing to repair")
	})
}
