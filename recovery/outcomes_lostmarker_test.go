package recovery_test

import (
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/lso-exporter/lso-exporter/diagnose"
	"github.com/lso-exporter/lso-exporter/recovery/logread"
	"github.com/lso-exporter/lso-exporter/simbroker/kafka"
	"github.com/lso-exporter/lso-exporter/test/harness"
)

const undeliveredAlert = "KafkaTransactionUndelivered"

// watching runs a test with an exporter, on topics with a single replica.
func watching(t *testing.T, version int, topics []string, test func(*numbered)) {
	harness.InDirectory(t, func(t *testing.T) {
		n := newNumbered(t, version, harness.Fragile, topics...)
		n.replaceExporter()
		test(n)
	})
}

var onlyOrders = []string{"orders"}

func TestDoubtfulRecordsKeepThePage(t *testing.T) {
	for name, c := range map[string]struct {
		decide      func(n *numbered, page string)
		undelivered int
		ending      string
	}{
		"stated": {func(n *numbered, page string) {
			n.Command(0, n.executing("repair --range=orders:0:3-6 --commit"), "produced again: 4", "offsets 7 to 11 got the marker ABORT")
			mustReport(n.exporter, "Undelivered: The records of transactional ID app at offsets 7 to 11")
			n.Command(0, n.executing("repair --range=orders:0:3-11 --commit"), "produced again: 5")
			n.Command(0, page, "Nothing to repair")
		}, 0, "records_delivered"},
		"restored": {func(n *numbered, _ string) {
			n.Command(0, "restore --backup=undelivered.jsonl --include=unknown --execute", "Records restored: 9")
		}, 0, "records_delivered"},
		"given up": {func(n *numbered, page string) { n.Command(0, page+" --accept-loss") }, 9, "loss_accepted"},
		"deleted": {func(n *numbered, page string) {
			purge(n.Site)
			n.Command(1, dryRunOf(page))
			time.Sleep(11 * time.Minute)
		}, 0, "marker_unproven"},
	} {
		t.Run(name, func(t *testing.T) {
			watching(t, 1, onlyOrders, func(n *numbered) {
				n.loseCommit(41*time.Second, 10)
				mustReport(n.exporter, undeliveredAt2+" Those at offsets 3 to 11 may be committed too")
				page := applying(pageCommand(n.exporter, undeliveredAlert))
				n.Command(1, page, "produced again: 1", "Skipped 3: the transaction was aborted", "--range=orders:0:3-11 --commit")
				mustReport(n.exporter, "Undelivered: The records of transactional ID app at offsets 3 to 11")
				n.exporter.AwaitText("/api/v1/incidents", `"ending":"records_undelivered"`)
				c.decide(n, page)
				if d := n.damage(); len(d.undelivered) != c.undelivered || len(d.exposed)+len(d.duplicated) > 0 {
					n.T.Fatalf("%+v", d)
				}
				awaitEnding(n.exporter, c.ending)
				if c.ending == "records_delivered" {
					n.exporter.AwaitText("/api/v1/incidents", `"first_offset":2,"last_offset":11,"count":10`)
				}
			})
		})
	}
}

func TestAPagesCommandNeedsNoExporter(t *testing.T) {
	for name, c := range map[string]struct {
		meanwhile func(*numbered)
		status    int
		text      string
	}{
		"replaced":           {func(*numbered) {}, 0, "produced again: 3"},
		"gone":               {func(n *numbered) { n.exporter.Stop() }, 0, "produced again: 3"},
		"evidence compacted": {func(n *numbered) { compactStateLog(n.Site) }, 1, "offsets 2 to 4 got the marker ABORT, and their outcome is unknown (compacted)"},
		"evidence denied":    {func(n *numbered) { n.denyRead("__transaction_state") }, 1, "First pass --credentials"},
		"records deleted":    {func(n *numbered) { purge(n.Site) }, 1, "cannot be judged"},
	} {
		t.Run(name, func(t *testing.T) {
			watching(t, 2, onlyOrders, func(n *numbered) {
				n.loseCommit(time.Second, 3)
				page := pageCommand(n.exporter, undeliveredAlert)
				n.exporter.AwaitText("/api/v1/alerts", "does not mean delivered")
				n.replaceExporter(harness.WithoutLog) // otherwise it finds the proof again
				c.meanwhile(n)
				n.Command(c.status, page)
				output := n.Command(c.status, applying(page), c.text)
				n.stateOutcomes(output)
				if d := n.damage(); strings.Contains(output, "Nothing to repair") || len(d.undelivered)+len(d.exposed) > 0 {
					n.T.Errorf("%+v after\n%s", d, output)
				}
			})
		})
	}
}

func TestAHangsCommandFollowsItPastItsMarker(t *testing.T) {
	watching(t, 2, []string{"orders", "payments"}, func(n *numbered) {
		n.write(2)
		during(n.Site, 15*time.Second, func() { n.finish(kgo.TryCommit) })
		page := n.executing(pageCommand(n.exporter, "KafkaTransactionHanging"))
		n.write(1)
		n.Command(1, page, "is still open")
		n.finish(kgo.TryAbort)
		n.replaceExporter()
		n.Command(0, "repair --topic=orders", "Ended transactions were not checked")
		n.Command(0, page)
		n.mustBeWhole()
	})
}

func TestOneShardsCommandDeliversTheWholeTransaction(t *testing.T) {
	harness.InDirectory(t, func(t *testing.T) {
		n := newNumbered(t, 2, harness.Fragile, "orders", "payments", "ledger", "invoices", "audit")
		n.replaceExporter("--shard.count=2", "--shard.index=0")
		other := harness.NewSite(t, n.Cluster, "--shard.count=2", "--shard.index=1")
		n.loseCommit(12*time.Second, 2)
		for _, page := range []string{pageCommand(n.exporter, undeliveredAlert), pageCommand(other, undeliveredAlert)} {
			n.Command(0, n.executing(page))
			n.mustBeWhole()
		}
		awaitEnding(other, "records_delivered")
	})
}

func TestATicketLeadsToItsRecords(t *testing.T) {
	const atStart = "repair --topic=orders --partition=0 --start-offset=2"
	for name, deliver := range map[string]func(n *numbered, plan string){
		"the printed steps": (*numbered).stateOutcomes,
		"the start offset":  func(n *numbered, _ string) { n.Command(0, n.executing(atStart+" --commit")) },
		"a restore": func(n *numbered, _ string) {
			n.Command(0, atStart+" --save --backup=saved.jsonl")
			n.Command(0, restoreAll+" --include=unknown")
		},
	} {
		t.Run(name, func(t *testing.T) {
			watching(t, 1, onlyOrders, func(n *numbered) {
				n.loseCommit(time.Second, 3)
				mustReport(n.exporter, "Unchecked: Not checked: orders-0 at offsets 2 to 4 (ambiguous)")
				ticket := alertCommands(n.exporter)[0]
				plan := n.Command(1, ticket)
				n.Command(0, regexp.MustCompile(`lso-exporter inspect .*`).FindString(plan), "orders-4")
				deliver(n, plan)
				n.mustBeWhole()
				n.Command(0, ticket, "Nothing to repair")
			})
		})
	}
}

func TestASelectionThatExcludesTheRangeIsNoSuccess(t *testing.T) {
	watching(t, 1, onlyOrders, func(n *numbered) {
		n.loseCommit(41*time.Second, 3)
		for _, flags := range []string{"2 --producer-id=77", "2-4 --producer-id=77", "2 --topic=__transaction_state"} {
			n.Command(1, "repair --range=orders:0:"+flags, "exclude its transaction")
		}
	})
}

func TestAWrongRangeWritesNothing(t *testing.T) {
	watching(t, 1, onlyOrders, func(n *numbered) {
		n.loseCommit(41*time.Second, 3)
		for flags, text := range map[string]string{
			"orders:0:3-5 --commit":  "at offsets 5 to 7 are aborted",
			"orders:0:2-4 --abort":   "at offsets 2 to 2 are committed",
			"orders:0:0-0 --commit":  "the range has no record",
			"orders:0:3-99 --commit": "the log ends before",
			"orders:0:3":             "no transaction starts there",
			"orders:7:3":             "has no partition 7",
		} {
			n.Command(1, n.executing("repair --range="+flags), text)
		}
		for _, flags := range []string{"--range=orders", "--range=orders:0:5-4", "--range=orders:0:1 --all", "--all --since=yesterday", "--all --since=2999-01-01T00:00:00Z", "--all --since=2000-01-01T00:00:00Z --commit"} {
			n.Command(2, "repair "+flags)
		}
		mustShow(n.Site, "orders", 0, "orders-1")
	})
}

func TestAStatementAppliesToOneProducer(t *testing.T) {
	watching(t, 2, onlyOrders, func(n *numbered) {
		n.denyRead("__transaction_state")
		n.write(1)
		other := liveWriter(n.Site, harness.Keyed("a", "of another producer"))
		n.Must(n.producer.ProduceSync(n.T.Context(), harness.Keyed("a", "last")).FirstErr())
		during(n.Site, 15*time.Second, func() {
			n.finish(kgo.TryCommit)
			n.End(other, kgo.TryAbort)
		})
		abortNext(n.Site, n.producer)
		abortNext(n.Site, other)
		n.Command(1, n.executing("repair --range=orders:0:0-2 --commit"), "add --producer-id")
		n.Command(0, n.executing("repair --range=orders:0:0-0 --producer-id=0 --commit"))
		n.Command(0, n.executing("repair --range=orders:0:2-2 --producer-id=0 --commit"))
		n.Command(0, n.executing("repair --range=orders:0:0-2 --transactional-id=live --abort"), "Recorded the stated outcome")
		n.Command(0, "repair --range=orders:0:0-2", "Nothing to repair")
		mustShow(n.Site, "orders", 0, "orders-1", "last")
	})
}

func TestATicketOnManyPartitionsChecksThemAll(t *testing.T) {
	watching(t, 2, strings.Fields("orders payments ledger invoices audit returns stock"), func(n *numbered) {
		grant := n.denyRead("__transaction_state")
		n.loseCommit(time.Minute, 2)
		n.exporter.AwaitText("/api/v1/alerts", "is 1 of 7 unchecked partitions")
		grant()
		ticket := alertCommands(n.exporter)[0]
		if !strings.Contains(ticket, "--since=") {
			n.T.Errorf("the command lists every range: %s", ticket)
		}
		n.Command(0, n.executing(ticket))
		n.mustBeWhole()
	})
}

func TestATransactionBeyondTheReadLimit(t *testing.T) {
	const batches = 100 // of about 80 bytes
	limitScans(t, 3000)
	t.Run("is lost", func(t *testing.T) {
		watching(t, 2, onlyOrders, func(n *numbered) {
			n.loseCommit(time.Second, batches)
			n.Command(0, applying(pageCommand(n.exporter, undeliveredAlert)))
			n.mustBeWhole()
			awaitEnding(n.exporter, "records_delivered")
		})
	})
	t.Run("hangs", func(t *testing.T) {
		watching(t, 2, onlyOrders, func(n *numbered) {
			n.write(batches)
			during(n.Site, 15*time.Second, func() { n.finish(kgo.TryCommit) })
			page := pageCommand(n.exporter, "KafkaTransactionHanging")
			n.exporter.AwaitText("/", "markers waits for an open transaction")
			n.Command(0, n.executing(page))
			n.mustBeWhole()
			awaitEnding(n.exporter, "marker_written")
		})
	})
	t.Run("survives", func(t *testing.T) {
		watching(t, 2, onlyOrders, func(n *numbered) {
			n.write(batches)
			during(n.Site, 15*time.Second, func() {})
			mustReport(n.exporter)
			if r := reportOf(n.exporter); r.Status == diagnose.Healthy {
				n.T.Errorf("healthy during the check: %s", r.Summary)
			}
			n.finish(kgo.TryCommit)
			mustReport(n.exporter)
			n.Command(0, "diagnose --exporter "+n.exporter.URL, "outage: intact")
		})
	})
}

func TestAnUncleanElectionIsNotIntact(t *testing.T) {
	const removed = "The election removed offsets 0 to 2 of orders-0."
	for name, c := range map[string]struct {
		beforeOutage, outage  time.Duration
		title, detail, result string
	}{
		"after an outage":                   {20 * time.Second, 20 * time.Second, "has lost", removed, "damaged"},
		"between two sweeps":                {20 * time.Second, 0, "has lost", removed, "damaged"},
		"of records that no sweep has seen": {time.Second, 20 * time.Second, "may have lost", "Not checked: orders-0 at offsets 0 to", "unchecked"},
	} {
		t.Run(name, func(t *testing.T) {
			harness.InDirectory(t, func(t *testing.T) {
				n := newNumbered(t, 2, []int32{2, 3}, "orders")
				n.Must(n.Cluster.Stop(3))
				n.replaceExporter()
				n.write(2)
				n.finish(kgo.TryCommit)
				time.Sleep(c.beforeOutage)
				n.Must(n.Cluster.Stop(2))
				time.Sleep(c.outage)
				n.electUncleanly()
				n.Must(n.Cluster.Start(2))
				n.Produce("orders", 0, 10) // the high watermark passes its old value
				title := "orders-0 " + c.title + " records in an unclean election"
				mustReport(n.exporter, "Unchecked: "+c.detail)
				n.exporter.AwaitText("/api/v1/incidents", `"exactly_once":{"result":"`+c.result)
				texts := n.exporter.AwaitText("/api/v1/alerts", title) + n.Command(1, "diagnose --exporter "+n.exporter.URL, title, c.detail)
				if strings.Contains(texts, "lso-exporter inspect") {
					t.Errorf("a command lists the new records in place of the lost ones:\n%s", texts)
				}
			})
		})
	}
}

func TestARollingRestartWithoutTheReadACLStaysHealthy(t *testing.T) {
	harness.InDirectory(t, func(t *testing.T) {
		n := newNumbered(t, 2, []int32{2, 3, 1}, "orders")
		n.denyRead("orders")
		n.denyRead("__transaction_state")
		n.replaceExporter("--topics.include=orders")
		for _, broker := range []kafka.BrokerID{2, 3, 2} {
			n.Must(n.Cluster.Stop(broker))
			n.write(1)
			n.finish(kgo.TryCommit)
			time.Sleep(27 * time.Second)
			n.Must(n.Cluster.Start(broker))
			time.Sleep(3 * time.Second)
		}
		mustReport(n.exporter)
		n.Command(0, "diagnose --exporter "+n.exporter.URL, "HEALTHY")
	})
}

func TestTheChecksRequestsAreCounted(t *testing.T) {
	watching(t, 2, onlyOrders, func(n *numbered) {
		n.loseCommit(time.Second, 1)
		n.exporter.AwaitText("/metrics", `lso_exporter_requests_total{api="Fetch"`)
	})
}

func TestAHangWithHiddenEvidenceLetsAnotherExporterPageFirst(t *testing.T) {
	watching(t, 2, onlyOrders, func(n *numbered) {
		n.denyRead("__transaction_state")
		n.write(1)
		during(n.Site, time.Second, func() { n.finish(kgo.TryCommit) })
		n.exporter.Await(harness.Has(outcomeSeries("unknown", "not_authorized")))
		time.Sleep(30 * time.Second) // a usual scrape interval
		if due := alertCommands(n.exporter); len(due) > 0 {
			n.T.Errorf("already due: %q", due)
		}
		n.exporter.DueAlert("KafkaTransactionHanging", "critical")
	})
}

func TestARestoreFailsWhileRecordsAreInDoubt(t *testing.T) {
	watching(t, 1, onlyOrders, func(n *numbered) {
		n.write(3)
		during(n.Site, 15*time.Second, func() { n.finish(kgo.TryCommit) })
		n.write(3)
		n.Command(0, "repair --all --save --backup=saved.jsonl")
		n.finish(kgo.TryAbort)
		time.Sleep(time.Second)
		n.Command(1, restoreAll, "Records restored: 1", "2 records for orders-0 were skipped as unknown")
		n.Command(0, restoreAll+" --include=unknown", "Records restored: 2")
		n.mustBeWhole()
	})
}

// The exporter learns of the first batch from its intent, and knows nothing else.
func TestAnIntentOnOneBatchProvesNoDelivery(t *testing.T) {
	for limit, ending := range map[logread.Budget]string{1 << 20: "records_undelivered", 1000: "marker_unproven"} {
		limitScans(t, limit)
		harness.InDirectory(t, func(t *testing.T) {
			n := newNumbered(t, 1, harness.Fragile, "orders")
			n.loseCommit(41*time.Second, 30)
			time.Sleep(time.Second)
			command := n.executing("repair --range=orders:0:2")
			interrupt(n.Site, command, atCommit(), func(kill func()) { kill() })
			n.replaceExporter()
			awaitUndelivered(n.exporter)
			n.Command(1, command, "offsets 3 to 31")
			time.Sleep(2 * time.Minute)
			n.exporter.AwaitText("/api/v1/incidents", `"result":"`+ending+`"`)
		})
	}
}

func TestLaterEvidenceCompletesAStatement(t *testing.T) {
	watching(t, 2, onlyOrders, func(n *numbered) {
		n.denyRead("__consumer_offsets")
		grant := n.denyRead("__transaction_state")
		n.loseCommit(time.Second, 3)
		time.Sleep(time.Second)
		n.Command(0, n.executing("repair --range=orders:0:3-3 --commit"))
		grant()
		n.Command(0, n.executing("repair --range=orders:0:2"))
		n.mustBeWhole()
	})
}

func TestAReplacedPodPrintsTheStepsForDoubtfulRecords(t *testing.T) {
	harness.InDirectory(t, func(t *testing.T) {
		n := newNumbered(t, 1, harness.Fragile, "orders")
		e, pod := sidecarOf(n.Site)
		n.loseCommit(41*time.Second, 3)
		page := pageCommand(e, undeliveredAlert)
		e.Stop()
		apply := func(status int, command string) (output string) {
			plan, _ := execInPod(n.Site, status, pod, command, "")
			steps := kubectlExec.FindAllString(plan, -1)
			saved, _ := execInPod(n.Site, 0, pod, steps[0], "")
			output, _ = execInPod(n.Site, status, pod, steps[1], saved)
			return output
		}
		apply(0, regexp.MustCompile(`kubectl .* --commit`).FindString(apply(1, page)))
		n.mustBeWhole()
	})
}
