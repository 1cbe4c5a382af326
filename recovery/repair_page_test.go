package recovery_test

import (
	"os"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/lso-exporter/lso-exporter/test/harness"
)

// pageCommand waits for a page, and returns its command.
func pageCommand(s *harness.Site, alert string) string {
	s.T.Helper()
	_, command, _ := strings.Cut(s.DueAlert(alert, "critical"), " Run: ")
	return command
}

// applying returns the command that applies the plan of a page.
func applying(page string) string { return page + " --execute --backup=undelivered.jsonl" }

func TestThePageOnUndeliveredRecordsOnlyPrintsAPlan(t *testing.T) {
	const changelog = "counter-totals-changelog"
	harness.InDirectory(t, func(t *testing.T) {
		s := harness.NewOrders(t)
		s.Create(changelog, harness.Fragile)
		s.LeaveOpen(s.Writer("counter"), kgo.TryCommit, harness.Record(changelog, 0, "state"))
		e := harness.NewSite(t, s.Cluster, harness.AtFixedPort)
		e.DueAlert("KafkaTransactionHanging", "critical")
		abortByHand(s, changelog)
		for _, command := range []string{pageCommand(e, undeliveredAlert), awaitUndelivered(e).Commands[0]} {
			s.Command(0, command, "Keep the application stopped", "To apply the plan, add --execute")
			mustShow(s, changelog, 0)
		}
	})
}

// hangInTwoTopics leaves a committed transaction open in "orders" and "payments".
func hangInTwoTopics(s *harness.Site, writer *kgo.Client) {
	s.Create("payments", harness.Fragile)
	s.LeaveOpen(writer, kgo.TryCommit, harness.Record("orders", 0, "order"), harness.Record("payments", 0, "payment"))
}

func TestAPagesCommandRepairsItsWholeTransaction(t *testing.T) {
	for _, id := range []string{"app", "<app>", strings.Repeat("long", 150)} {
		harness.InDirectory(t, func(t *testing.T) {
			s := harness.NewOrders(t)
			hangInTwoTopics(s, s.Writer(id))
			s.LeaveOpen(s.Writer("other"), kgo.TryCommit, harness.Record("orders", 0, "of another producer"))
			e := harness.NewSite(t, s.Cluster, harness.AtFixedPort)
			s.Command(0, pageCommand(e, "KafkaTransactionHanging")+" --execute --backup saved.jsonl")
			mustShow(s, "orders", 0, "order")
			mustShow(s, "payments", 0, "payment")
		})
	}
}

func TestAPartialRepairSaysWhatStillHangs(t *testing.T) {
	harness.InDirectory(t, func(t *testing.T) {
		s := harness.NewOrders(t)
		hangInTwoTopics(s, s.Writer("app"))
		s.Command(0, "repair --topic orders --output json", `"still_hanging": [ { "topic": "payments"`)
		s.Command(0, "repair --topic orders --partition 0 --execute --backup saved.jsonl", "Still hanging outside the selection: payments-0 at offset 0")
		if plan := s.Command(0, "repair --topic payments"); strings.Contains(plan, "Still hanging") {
			t.Error(plan)
		}
	})
}

func TestUnreachableProofMattersOnlyIfKafkaProvesNothing(t *testing.T) {
	const gone = " --proof 127.0.0.1:10308"
	harness.InDirectory(t, func(t *testing.T) {
		s := harness.NewOrders(t)
		s.LeaveOpen(s.Writer("app"), kgo.TryCommit, harness.Keyed("a", "1"))
		s.Command(1, "diagnose"+gone, "proof is not used", "Outcome: committed")
		s.Command(0, repairAll+gone, "proof is not used", "Wrote the COMMIT marker")
		s.Command(1, "repair --all"+gone, "the result depends on the proof")
		s.Command(2, "diagnose"+gone, "the result depends on the proof")

		s.LeaveOpen(s.Writer("app"), kgo.TryCommit, harness.Keyed("b", "2"))
		compactStateLog(s)
		s.Command(1, "repair --all --abort --execute --backup second.jsonl"+gone, "--proof could not be read")
		s.Command(0, "repair --all", "Verdict: hanging")
	})
}

func TestDeliveryWithTheNamesOfKafkaStreams(t *testing.T) {
	const application = "prod-payments-settlement-service"
	const changelog = application + "-KSTREAM-AGGREGATE-STATE-STORE-0000000003-changelog"
	harness.InDirectory(t, func(t *testing.T) {
		s := harness.NewOrders(t)
		s.Create(changelog, harness.Fragile)
		writer := s.Writer(application + "-5a0310ce-04c5-4b62-b4e4-efd7d709a451-1")
		s.LeaveOpen(writer, kgo.TryCommit, harness.Record(changelog, 0, "state"), harness.Record("orders", 0, "order"))
		properties := strings.Repeat("p", 60) + ".properties"
		s.Must(os.WriteFile(properties, []byte("security.protocol=PLAINTEXT\n"), 0o600))
		e := harness.NewSite(t, s.Cluster, harness.AtFixedPort, "--cluster=production", "--command-config="+properties)
		e.DueAlert("KafkaTransactionHanging", "critical")
		abortByHand(s, changelog)
		abortByHand(s, "orders")

		step, command, _ := strings.Cut(e.DueAlert("KafkaTransactionUndelivered", "critical"), " Run: ")
		if !strings.HasPrefix(step, "Deliver them.") || strings.Contains(step, "--accept-loss") {
			t.Errorf("the step is %q", step)
		}
		s.Command(1, "repair --topic orders --accept-loss --execute --backup lost.jsonl --proof "+e.URL, "Accepted the loss")
		s.Command(0, applying(command))
		mustShow(s, changelog, 0, "state")
		mustShow(s, "orders", 0)
		s.Command(0, command, "Nothing to repair")
	})
}
