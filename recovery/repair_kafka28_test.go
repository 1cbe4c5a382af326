package recovery_test

import (
	"os/exec"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/lso-exporter/lso-exporter/test/harness"
)

// untilTheStallPages is the default of alerts.stalled.
const untilTheStallPages = 10 * time.Minute

// Before Kafka 3.0, a live transaction of a sink that is down looks like a hang. Waiting would lose its records.
func TestAFrozenSinkOnAnOldBrokerIsRestoredBeforeAnyWait(t *testing.T) {
	harness.InDirectory(t, func(t *testing.T) {
		s := harness.NewFragile(t, "kafka-2.8")
		s.Create("orders", harness.Fragile)
		s.Begin(s.Writer("flink-0"), "orders", 0, 1)
		e := harness.NewSite(t, s.Cluster, harness.AtFixedPort)
		time.Sleep(untilTheStallPages)
		step, command, _ := strings.Cut(e.DueAlert("KafkaLSOStalled", "critical"), " Run: ")
		if !strings.HasPrefix(step, "If the producer is a two-phase sink") {
			t.Errorf("the page says: %s", step)
		}
		report := strings.Join(strings.Fields(s.Command(1, command)), " ")
		if !regexp.MustCompile(`1\. If the producer is a two-phase sink .* transaction.max.timeout.ms .* abort --topic .* \(ListTransactions\); it came with Kafka 3.0`).MatchString(report) {
			t.Errorf("the report says: %s", report)
		}
	})
}

func TestThePagesReportHasAnAbortThatKafkasToolAccepts(t *testing.T) {
	harness.InDirectory(t, func(t *testing.T) {
		s := harness.NewFragile(t, "kafka-2.8")
		s.Create("orders", harness.Fragile)
		s.LeaveOpen(s.Writer("app"), kgo.TryAbort, harness.Record("orders", 0, "v"))
		e := harness.NewSite(t, s.Cluster, harness.AtFixedPort)
		time.Sleep(untilTheStallPages)
		report := s.Command(1, pageCommand(e, "KafkaLSOStalled"))
		line := regexp.MustCompile(`(?m)^ +(lso-exporter repair .* --proof=\S+) && test .* && kafka-transactions.sh --bootstrap-server \S+ abort ` +
			`--topic orders --partition 0 --producer-id \d+ --producer-epoch 0 --coordinator-epoch 0$`).FindStringSubmatch(report)
		if line == nil || strings.Count(line[0], "--proof") != 1 {
			t.Fatal(report)
		}
		s.Command(0, line[1], "Records saved to open-e52ffdee-0-0-0.jsonl: 1")
	})
}

// splitAbortLine returns the commands of a report's line that ends in Kafka's abort.
func splitAbortLine(t *testing.T, line string) (save, check, abort string) {
	t.Helper()
	commands := strings.Split(line, " && ")
	if len(commands) != 3 {
		t.Fatalf("want a save, a check and an abort: %s", line)
	}
	return commands[0], commands[1], commands[2]
}

// withoutOutcomes makes an exporter's report on Kafka 2.8 offer the abort for every outcome, as a missing ACL does.
const withoutOutcomes = "--transactions.outcomes=false"

func TestThePagesStepsOnKafka28StopAtAProvenCommit(t *testing.T) {
	if _, err := exec.LookPath("sh"); err != nil {
		t.Skip("not run: needs a POSIX shell")
	}
	const warning = "Committed records are open"
	hang := func(n *numbered, end kgo.TransactionEndTry) {
		n.LeaveOpen(n.producer, end, harness.Record("orders", 0, "v"))
	}
	for name, c := range map[string]struct {
		prepare   func(*numbered)
		committed bool
	}{
		"committed": {func(n *numbered) { hang(n, kgo.TryCommit) }, true},
		"merged":    {func(n *numbered) { hang(n, kgo.TryCommit); n.restartProducer(); hang(n, kgo.TryAbort) }, true},
		"aborted":   {func(n *numbered) { hang(n, kgo.TryAbort) }, false},
		"live":      {func(n *numbered) { n.Begin(n.producer, "orders", 0, 1) }, false},
	} {
		t.Run(name, func(t *testing.T) {
			harness.InDirectory(t, func(t *testing.T) {
				n := onVendor(t, "kafka-2.8", 1, "orders")
				c.prepare(n)
				e := harness.NewSite(t, n.Cluster, harness.AtFixedPort, withoutOutcomes)
				time.Sleep(untilTheStallPages)
				report := n.Command(1, pageCommand(e, "KafkaLSOStalled"), "If its plan shows the outcome (committed, aborted or merged), stop here",
					"A missing ACL is no reason to continue: add --credentials", "If the command warns of committed records, stop here", "an administrator's --command-config file")
				commands := regexp.MustCompile(`(?m)lso-exporter repair .*`).FindAllString(report, -1)
				if len(commands) != 3 {
					t.Fatalf("want a plan, a save and an abort:\n%s", report)
				}
				save, check, _ := splitAbortLine(t, commands[2])
				if exec.Command("sh", "-c", check).Run() == nil {
					t.Error("the abort runs without a backup")
				}
				for _, command := range []string{commands[1], save} {
					if output := n.Command(0, command); strings.Contains(output, warning) != c.committed {
						t.Errorf("want a warning only for committed records:\n%s", output)
					}
				}
				if err := exec.Command("sh", "-c", check).Run(); (err != nil) != c.committed {
					t.Errorf("%s: got the error %v, want one only for committed records", check, err)
				}
			})
		})
	}
}

// A transaction's timeout keeps running while Kafka cannot serve it.
func TestAKafkaFaultKeepsTheStepForASink(t *testing.T) {
	harness.InDirectory(t, func(t *testing.T) {
		s := harness.NewFragile(t, "kafka-2.8")
		s.Create("orders", []int32{3})
		s.Begin(s.Writer("flink-0"), "orders", 0, 1)
		e := harness.NewSite(t, s.Cluster, harness.AtFixedPort)
		time.Sleep(time.Minute)
		s.Must(s.Cluster.Stop(1)) // the coordinator
		time.Sleep(2 * time.Minute)
		alerts := e.Alerts("?topic=orders&q=KafkaLSOStalled")
		if len(alerts) != 1 {
			t.Fatalf("the alerts are %+v", alerts)
		}
		sinkThenBrokers := regexp.MustCompile(`^If the producer is a two-phase sink .* Restore the brokers`)
		for _, steps := range []string{alerts[0].NextStep, strings.Join(reportOf(e).Transactions[0].Remedy, " ")} {
			if !sinkThenBrokers.MatchString(steps) {
				t.Errorf("the steps are: %s", steps)
			}
		}
	})
}

// The abort runs only after a successful save, so the save must not depend on other topics, nor
// find the file of another line.
func TestAHiddenTopicDoesNotBlockTheAbortOnKafka28(t *testing.T) {
	harness.InDirectory(t, func(t *testing.T) {
		s := harness.NewFragileWith(t, "kafka-2.8", withAuthorizer())
		for _, topic := range []string{"orders", "payments", "audit"} {
			s.Create(topic, harness.Fragile)
		}
		s.LeaveOpen(s.Writer("app"), kgo.TryAbort, harness.Record("orders", 0, "a"), harness.Record("payments", 0, "b"), harness.Record("audit", 0, "c"))
		describeOnly(s, "audit")
		time.Sleep(time.Minute)
		lines := regexp.MustCompile(`(?m)^ +(lso-exporter repair .*) && test .* && kafka-transactions.sh `).FindAllStringSubmatch(s.Command(1, "diagnose --topic=orders --topic=payments"), -1)
		if len(lines) != 2 {
			t.Fatalf("want a line for each partition, got %q", lines)
		}
		s.Command(0, lines[0][1], "Records saved to open-e52ffdee-0-0-0.jsonl: 1")
		s.Command(0, lines[1][1], "Records saved to open-65d29b32-0-0-0.jsonl: 1")
	})
}

func TestASaveOnKafka28DoesNotCallALiveTransactionHanging(t *testing.T) {
	harness.InDirectory(t, func(t *testing.T) {
		n := onVendor(t, "kafka-2.8", 1, "orders", "payments")
		n.writeTo("live", "orders", "payments")
		saved := n.Command(0, "repair --topic=orders --partition=0 --save --backup=open.jsonl", "Also open outside the selection: payments-0")
		n.MustLack(saved, "Still hanging", "select only")
	})
}

// The first abort destroys the evidence that the other partition's record was committed.
func TestTheReportOnKafka28SavesEveryPartitionBeforeTheFirstAbort(t *testing.T) {
	for _, topics := range [][]string{{"orders"}, {"orders", "payments"}} {
		harness.InDirectory(t, func(t *testing.T) {
			n := onVendor(t, "kafka-2.8", 1, "orders", "payments")
			n.LeaveOpen(n.producer, kgo.TryCommit, harness.Record("orders", 0, "a"), harness.Record("payments", 0, "b"))
			harness.NewSite(t, n.Cluster, harness.AtFixedPort, withoutOutcomes)
			time.Sleep(untilTheStallPages)
			report := n.Command(1, "diagnose --exporter=127.0.0.1:10308 --topic="+strings.Join(topics, " --topic="))
			saves := regexp.MustCompile(`(?m)^ +(lso-exporter repair .* --save --backup=(\S+) --proof=\S+)`).FindAllStringSubmatch(report, -1)
			if len(saves) != 1+len(topics) {
				t.Fatalf("want a save for the transaction, and one for each abort:\n%s", report)
			}
			n.Command(0, saves[0][1])
			for i, topic := range topics {
				n.Command(0, saves[1+i][1])
				abortByHand(n.Site, topic)
			}
			if len(topics) == 1 {
				n.endIn("payments", kgo.TryAbort)
			}
			n.Command(0, "restore --execute --backup="+saves[0][2])
			n.Command(1, "restore --execute --backup="+saves[1][2], "a second copy would be a duplicate")
			mustShow(n.Site, "orders", 0, "a")
			mustShow(n.Site, "payments", 0, "b")
		})
	}
}
