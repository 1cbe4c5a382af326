package command

import (
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/lso-exporter/lso-exporter/diagnose"
	"github.com/lso-exporter/lso-exporter/recovery/logread"
	"github.com/lso-exporter/lso-exporter/simbroker/kafka"
)

const undeliveredAlert = "KafkaTransactionUndelivered"

// watching runs a test with an exporter, on topics with a single replica.
func watching(t *testing.T, version int, topics []string, test func(*numbered)) {
	inDirectory(t, func(t *testing.T) {
		n := newNumbered(t, version, fragile, topics...)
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
			n.command(0, n.executing("repair --range=orders:0:3-6 --commit"), "produced again: 4", "offsets 7 to 11 got the marker ABORT")
			n.exporter.mustReport("Undelivered: The records of transactional ID app at offsets 7 to 11")
			n.command(0, n.executing("repair --range=orders:0:3-11 --commit"), "produced again: 5")
			n.command(0, page, "Nothing to repair")
		}, 0, "records_delivered"},
		"restored": {func(n *numbered, _ string) {
			n.command(0, "restore --backup=undelivered.jsonl --include=unknown --execute", "Records restored: 9")
		}, 0, "records_delivered"},
		"given up": {func(n *numbered, page string) { n.command(0, page+" --accept-loss") }, 9, "loss_accepted"},
		"deleted": {func(n *numbered, page string) {
			n.purge()
			n.command(1, dryRunOf(page))
			time.Sleep(11 * time.Minute)
		}, 0, "marker_unproven"},
	} {
		t.Run(name, func(t *testing.T) {
			watching(t, 1, onlyOrders, func(n *numbered) {
				n.loseCommit(41*time.Second, 10)
				n.exporter.mustReport(undeliveredAt2 + " Those at offsets 3 to 11 may be committed too")
				page := applying(n.exporter.pageCommand(undeliveredAlert))
				n.command(1, page, "produced again: 1", "Skipped 3: the transaction was aborted", "--range=orders:0:3-11 --commit")
				n.exporter.mustReport("Undelivered: The records of transactional ID app at offsets 3 to 11")
				n.exporter.awaitText("/api/v1/incidents", `"ending":"records_undelivered"`)
				c.decide(n, page)
				if d := n.damage(); len(d.undelivered) != c.undelivered || len(d.exposed)+len(d.duplicated) > 0 {
					n.t.Fatalf("%+v", d)
				}
				n.exporter.awaitEnding(c.ending)
				if c.ending == "records_delivered" {
					n.exporter.awaitText("/api/v1/incidents", `"first_offset":2,"last_offset":11,"count":10`)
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
		"gone":               {func(n *numbered) { n.exporter.stop() }, 0, "produced again: 3"},
		"evidence compacted": {(*numbered).compactStateLog, 1, "offsets 2 to 4 got the marker ABORT, and their outcome is unknown (compacted)"},
		"evidence denied":    {func(n *numbered) { n.denyRead("__transaction_state") }, 1, "First pass --credentials"},
		"records deleted":    {(*numbered).purge, 1, "cannot be judged"},
	} {
		t.Run(name, func(t *testing.T) {
			watching(t, 2, onlyOrders, func(n *numbered) {
				n.loseCommit(time.Second, 3)
				page := n.exporter.pageCommand(undeliveredAlert)
				n.exporter.awaitText("/api/v1/alerts", "does not mean delivered")
				n.replaceExporter()
				c.meanwhile(n)
				n.command(c.status, page)
				output := n.command(c.status, applying(page), c.text)
				n.stateOutcomes(output)
				if d := n.damage(); strings.Contains(output, "Nothing to repair") || len(d.undelivered)+len(d.exposed) > 0 {
					n.t.Errorf("%+v after\n%s", d, output)
				}
			})
		})
	}
}

func TestAHangsCommandFollowsItPastItsMarker(t *testing.T) {
	watching(t, 2, []string{"orders", "payments"}, func(n *numbered) {
		n.write(2)
		n.during(15*time.Second, func() { n.finish(kgo.TryCommit) })
		page := n.executing(n.exporter.pageCommand("KafkaTransactionHanging"))
		n.write(1)
		n.command(1, page, "is still open")
		n.finish(kgo.TryAbort)
		n.replaceExporter()
		n.command(0, "repair --all", "Ended transactions were not checked")
		n.command(0, page)
		n.mustBeWhole()
	})
}

func TestOneShardsCommandDeliversTheWholeTransaction(t *testing.T) {
	inDirectory(t, func(t *testing.T) {
		n := newNumbered(t, 2, fragile, "orders", "payments", "ledger", "invoices", "audit")
		n.replaceExporter("--shard.count=2", "--shard.index=0")
		other := newSite(t, n.cluster, "--shard.count=2", "--shard.index=1")
		n.loseCommit(12*time.Second, 2)
		for _, page := range []string{n.exporter.pageCommand(undeliveredAlert), other.pageCommand(undeliveredAlert)} {
			n.command(0, n.executing(page))
			n.mustBeWhole()
		}
		other.awaitEnding("records_delivered")
	})
}

func TestATicketLeadsToItsRecords(t *testing.T) {
	const atStart = "repair --topic=orders --partition=0 --start-offset=2"
	for name, deliver := range map[string]func(n *numbered, plan string){
		"the printed steps": (*numbered).stateOutcomes,
		"the start offset":  func(n *numbered, _ string) { n.command(0, n.executing(atStart+" --commit")) },
		"a restore": func(n *numbered, _ string) {
			n.command(0, atStart+" --save --backup=saved.jsonl")
			n.command(0, restoreAll+" --include=unknown")
		},
	} {
		t.Run(name, func(t *testing.T) {
			watching(t, 1, onlyOrders, func(n *numbered) {
				n.loseCommit(time.Second, 3)
				n.exporter.mustReport("Unchecked: Not checked: orders-0 at offsets 2 to 4 (ambiguous)")
				ticket := n.exporter.alertCommands()[0]
				plan := n.command(1, ticket)
				n.command(0, regexp.MustCompile(`lso-exporter inspect .*`).FindString(plan), "orders-4")
				deliver(n, plan)
				n.mustBeWhole()
				n.command(0, ticket, "Nothing to repair")
			})
		})
	}
}

func TestASelectionThatExcludesTheRangeIsNoSuccess(t *testing.T) {
	watching(t, 1, onlyOrders, func(n *numbered) {
		n.loseCommit(41*time.Second, 3)
		for _, flags := range []string{"2 --producer-id=77", "2-4 --producer-id=77", "2 --topic=__transaction_state"} {
			n.command(1, "repair --range=orders:0:"+flags, "exclude its transaction")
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
			n.command(1, n.executing("repair --range="+flags), text)
		}
		for _, flags := range []string{"--range=orders", "--range=orders:0:5-4", "--range=orders:0:1 --all", "--all --since=yesterday", "--all --since=2999-01-01T00:00:00Z", "--all --since=2000-01-01T00:00:00Z --commit"} {
			n.command(2, "repair "+flags)
		}
		n.mustShow("orders", 0, "orders-1")
	})
}

func TestAStatementAppliesToOneProducer(t *testing.T) {
	watching(t, 2, onlyOrders, func(n *numbered) {
		n.denyRead("__transaction_state")
		n.write(1)
		other := n.live(keyed("a", "of another producer"))
		n.must(n.producer.ProduceSync(n.t.Context(), keyed("a", "last")).FirstErr())
		n.during(15*time.Second, func() {
			n.finish(kgo.TryCommit)
			n.end(other, kgo.TryAbort)
		})
		n.abortNext(n.producer)
		n.abortNext(other)
		n.command(1, n.executing("repair --range=orders:0:0-2 --commit"), "add --producer-id")
		n.command(0, n.executing("repair --range=orders:0:0-0 --producer-id=0 --commit"))
		n.command(0, n.executing("repair --range=orders:0:2-2 --producer-id=0 --commit"))
		n.command(0, n.executing("repair --range=orders:0:0-2 --transactional-id=live --abort"), "Recorded the stated outcome")
		n.command(0, "repair --range=orders:0:0-2", "Nothing to repair")
		n.mustShow("orders", 0, "orders-1", "last")
	})
}

func TestATicketOnManyPartitionsChecksThemAll(t *testing.T) {
	watching(t, 2, strings.Fields("orders payments ledger invoices audit returns stock"), func(n *numbered) {
		grant := n.denyRead("__transaction_state")
		n.loseCommit(time.Minute, 2)
		n.exporter.awaitText("/api/v1/alerts", "is 1 of 7 unchecked partitions")
		grant()
		ticket := n.exporter.alertCommands()[0]
		if !strings.Contains(ticket, "--since=") {
			n.t.Errorf("the command lists every range: %s", ticket)
		}
		n.command(0, n.executing(ticket))
		n.mustBeWhole()
	})
}

func TestATransactionBeyondTheReadLimit(t *testing.T) {
	const batches = 100 // of about 80 bytes
	limitScans(t, 3000)
	t.Run("is lost", func(t *testing.T) {
		watching(t, 2, onlyOrders, func(n *numbered) {
			n.loseCommit(time.Second, batches)
			n.command(0, applying(n.exporter.pageCommand(undeliveredAlert)))
			n.mustBeWhole()
			n.exporter.awaitEnding("records_delivered")
		})
	})
	t.Run("hangs", func(t *testing.T) {
		watching(t, 2, onlyOrders, func(n *numbered) {
			n.write(batches)
			n.during(15*time.Second, func() { n.finish(kgo.TryCommit) })
			page := n.exporter.pageCommand("KafkaTransactionHanging")
			n.exporter.awaitText("/", "markers waits for an open transaction")
			n.command(0, n.executing(page))
			n.mustBeWhole()
			n.exporter.awaitEnding("marker_written")
		})
	})
	t.Run("survives", func(t *testing.T) {
		watching(t, 2, onlyOrders, func(n *numbered) {
			n.write(batches)
			n.during(15*time.Second, func() {})
			n.exporter.mustReport()
			if r := n.exporter.report(); r.Status == diagnose.Healthy {
				n.t.Errorf("healthy during the check: %s", r.Summary)
			}
			n.finish(kgo.TryCommit)
			n.exporter.mustReport()
			n.command(0, "diagnose --exporter "+n.exporter.base, "outage: intact")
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
			inDirectory(t, func(t *testing.T) {
				n := newNumbered(t, 2, []int32{2, 3}, "orders")
				n.must(n.cluster.Stop(3))
				n.replaceExporter()
				n.write(2)
				n.finish(kgo.TryCommit)
				time.Sleep(c.beforeOutage)
				n.must(n.cluster.Stop(2))
				time.Sleep(c.outage)
				n.electUncleanly()
				n.must(n.cluster.Start(2))
				n.produce("orders", 0, 10) // the high watermark passes its old value
				title := "orders-0 " + c.title + " records in an unclean election"
				n.exporter.mustReport("Unchecked: " + c.detail)
				n.exporter.awaitText("/api/v1/incidents", `"exactly_once":{"result":"`+c.result)
				texts := n.exporter.awaitText("/api/v1/alerts", title) + n.command(1, "diagnose --exporter "+n.exporter.base, title, c.detail)
				if strings.Contains(texts, "lso-exporter inspect") {
					t.Errorf("a command lists the new records in place of the lost ones:\n%s", texts)
				}
			})
		})
	}
}

func TestARollingRestartWithoutTheReadACLStaysHealthy(t *testing.T) {
	inDirectory(t, func(t *testing.T) {
		n := newNumbered(t, 2, []int32{2, 3, 1}, "orders")
		n.denyRead("orders")
		n.denyRead("__transaction_state")
		n.replaceExporter("--topics.include=orders")
		for _, broker := range []kafka.BrokerID{2, 3, 2} {
			n.must(n.cluster.Stop(broker))
			n.write(1)
			n.finish(kgo.TryCommit)
			time.Sleep(27 * time.Second)
			n.must(n.cluster.Start(broker))
			time.Sleep(3 * time.Second)
		}
		n.exporter.mustReport()
		n.command(0, "diagnose --exporter "+n.exporter.base, "HEALTHY")
	})
}

func TestTheChecksRequestsAreCounted(t *testing.T) {
	watching(t, 2, onlyOrders, func(n *numbered) {
		n.loseCommit(time.Second, 1)
		n.exporter.awaitText("/metrics", `lso_exporter_requests_total{api="Fetch"`)
	})
}

func TestAHangWithHiddenEvidenceLetsAnotherExporterPageFirst(t *testing.T) {
	watching(t, 2, onlyOrders, func(n *numbered) {
		n.denyRead("__transaction_state")
		n.write(1)
		n.during(time.Second, func() { n.finish(kgo.TryCommit) })
		n.exporter.await(has(outcomeSeries("unknown", "not_authorized")))
		time.Sleep(30 * time.Second) // a usual scrape interval
		if due := n.exporter.alertCommands(); len(due) > 0 {
			n.t.Errorf("already due: %q", due)
		}
		n.exporter.dueAlert("KafkaTransactionHanging", "critical")
	})
}

func TestARestoreFailsWhileRecordsAreInDoubt(t *testing.T) {
	watching(t, 1, onlyOrders, func(n *numbered) {
		n.write(3)
		n.during(15*time.Second, func() { n.finish(kgo.TryCommit) })
		n.write(3)
		n.command(0, "repair --all --save --backup=saved.jsonl")
		n.finish(kgo.TryAbort)
		time.Sleep(time.Second)
		n.command(1, restoreAll, "Records restored: 1", "2 records for orders-0 were skipped as unknown")
		n.command(0, restoreAll+" --include=unknown", "Records restored: 2")
		n.mustBeWhole()
	})
}

// The exporter learns of the first batch from its intent, and knows nothing else.
func TestAnIntentOnOneBatchProvesNoDelivery(t *testing.T) {
	for limit, ending := range map[logread.Budget]string{1 << 20: "records_undelivered", 1000: "marker_unproven"} {
		limitScans(t, limit)
		inDirectory(t, func(t *testing.T) {
			n := newNumbered(t, 1, fragile, "orders")
			n.loseCommit(41*time.Second, 30)
			time.Sleep(time.Second)
			command := n.executing("repair --range=orders:0:2")
			n.interrupt(command, atCommit(), func(kill func()) { kill() })
			n.replaceExporter()
			n.exporter.awaitUndelivered()
			n.command(1, command, "offsets 3 to 31")
			time.Sleep(2 * time.Minute)
			n.exporter.awaitText("/api/v1/incidents", `"result":"`+ending+`"`)
		})
	}
}

func TestLaterEvidenceCompletesAStatement(t *testing.T) {
	watching(t, 2, onlyOrders, func(n *numbered) {
		n.denyRead("__consumer_offsets")
		grant := n.denyRead("__transaction_state")
		n.loseCommit(time.Second, 3)
		time.Sleep(time.Second)
		n.command(0, n.executing("repair --range=orders:0:3-3 --commit"))
		grant()
		n.command(0, n.executing("repair --range=orders:0:2"))
		n.mustBeWhole()
	})
}

func TestAReplacedPodPrintsTheStepsForDoubtfulRecords(t *testing.T) {
	inDirectory(t, func(t *testing.T) {
		n := newNumbered(t, 1, fragile, "orders")
		e, pod := sidecarOf(n.site)
		n.loseCommit(41*time.Second, 3)
		page := e.pageCommand(undeliveredAlert)
		e.stop()
		apply := func(status int, command string) (output string) {
			plan, _ := n.exec(status, pod, command, "")
			steps := kubectlExec.FindAllString(plan, -1)
			saved, _ := n.exec(0, pod, steps[0], "")
			output, _ = n.exec(status, pod, steps[1], saved)
			return output
		}
		apply(0, regexp.MustCompile(`kubectl .* --commit`).FindString(apply(1, page)))
		n.mustBeWhole()
	})
}
