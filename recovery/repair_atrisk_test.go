package recovery_test

import (
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/lso-exporter/lso-exporter/simbroker/kafka"
	"github.com/lso-exporter/lso-exporter/test/harness"
)

// This file is about the records that repair reports although its flags do not select them for a write.

const (
	nothingToRepair = "Nothing to repair"
	coversPastHour  = "Period: the transactions that have ended in the past hour, since "
)

var printedRepair = regexp.MustCompile(`lso-exporter repair .*`)

func inBothVersions(t *testing.T, replicas []int32, topics []string, test func(*numbered)) {
	for _, version := range []int{1, 2} {
		t.Run(fmt.Sprint("version ", version), func(t *testing.T) {
			harness.InDirectory(t, func(t *testing.T) { test(newNumbered(t, version, replicas, topics...)) })
		})
	}
}

// mustWriteNothing executes a command that must fail, and requires that it has sent no request that writes.
func (n *numbered) mustWriteNothing(line string, texts ...string) string {
	n.T.Helper()
	tap := tapRequests(n.Site)
	out := n.Command(1, n.executing(line), texts...)
	sent := tap.after(0)
	if writes := sent["Produce"] + sent["WriteTxnMarkers"] + sent["InitProducerID"] + sent["AddPartitionsToTxn"]; writes > 0 || sent["Fetch"] == 0 {
		n.T.Fatalf("%s has sent %v", line, sent)
	}
	n.MustLack(out, nothingToRepair)
	return out
}

func TestRepairNamesCommittedRecordsBelowALiveTransaction(t *testing.T) {
	inBothVersions(t, harness.Fragile, []string{"orders", "payments"}, func(n *numbered) {
		n.write(1)
		n.finish(kgo.TryCommit)
		time.Sleep(41 * time.Second)
		n.Begin(n.Writer("other"), "orders", 0, 1)
		n.write(1)
		during(n.Site, 25*time.Second, func() { n.finish(kgo.TryCommit) })
		n.write(1)
		const inOrders, inPayments = `At risk: orders-0 at offset 3: "app"`, `At risk: payments-0 at offset 2: "app"`
		for _, selection := range []string{"--transactional-id=app", "--topic=orders", "--all --since=1h"} {
			n.MustLack(n.Command(1, "repair "+selection, inOrders, "were committed"), nothingToRepair)
		}
		n.Command(1, "repair --all --output=json", `"state": "open"`, `"at_risk": true`)
		n.Command(0, "repair --transactional-id=other", nothingToRepair)
		out := n.mustWriteNothing("repair --all", inOrders, inPayments, "Left alone because they are live: 1.")
		n.Command(0, printedRepair.FindString(out), "Committed records are open", "Records saved")
	})
}

func TestRepairOfAllReportsThePastHourWithoutWriting(t *testing.T) {
	inBothVersions(t, harness.Fragile, []string{"orders", "payments"}, func(n *numbered) {
		n.coverCommit(25 * time.Second)
		n.restartProducer()
		time.Sleep(50 * time.Minute)
		n.MustLack(n.Command(1, "repair --all", "orders-0 at offset 2 are committed", "payments-0 at offset 2", coversPastHour), nothingToRepair)
		var document struct {
			CheckedSince time.Time `json:"checked_since"`
		}
		n.Must(json.Unmarshal([]byte(n.Command(1, "repair --all --output=json", `"state": "undelivered"`)), &document))
		if period := time.Since(document.CheckedSince); period.Round(time.Minute) != time.Hour {
			n.T.Errorf("the period is %v", period)
		}
		for _, flags := range []string{" --accept-loss", " --commit", " --rewrite"} {
			n.mustWriteNothing("repair --all" + flags)
		}
		n.Command(0, n.executing(printedRepair.FindString(n.mustWriteNothing("repair --all"))))
		n.mustBeWhole()
		n.Command(0, "repair --all", nothingToRepair, coversPastHour)
	})
}

func TestThePastHourAddsNoWriteToTheRepairOfAHang(t *testing.T) {
	harness.InDirectory(t, func(t *testing.T) {
		n := newNumbered(t, 2, harness.Fragile, "orders")
		n.Create("ledger", harness.Fragile)
		n.loseCommit(41*time.Second, 1)
		n.LeaveOpen(n.Writer("other"), kgo.TryCommit, harness.Record("ledger", 0, "hung"))
		n.Command(0, "repair --all --backup=-") // a pod's first step must keep its backup
		tap := tapRequests(n.Site)
		n.Command(1, n.executing("repair --all"), "Delivered: ledger-0", "Undelivered: the records of producer 0 in orders-0", `start the producer "other"`)
		if sent := tap.after(0); sent["WriteTxnMarkers"] != 1 || sent["Produce"] > 0 {
			t.Errorf("the command has sent %v", sent)
		}
	})
}

func TestThePastHourGoesByTheMarker(t *testing.T) {
	harness.InDirectory(t, func(t *testing.T) {
		n := newNumbered(t, 2, harness.Fragile, "orders")
		n.write(1)
		during(n.Site, 25*time.Second, func() { n.finish(kgo.TryCommit) })
		time.Sleep(3 * time.Hour)
		n.write(1)
		n.finish(kgo.TryAbort)
		n.Command(1, "repair --all", "orders-0 at offset 0 are committed")
		time.Sleep(65 * time.Minute)
		n.Command(0, "repair --all", coversPastHour)
		n.Command(0, "repair --all --since=2h", "Deliver the records", "Period: the transactions that have ended since ")
	})
}

func TestThePastHourDoubtsAnOutageWithoutEvidence(t *testing.T) {
	harness.InDirectory(t, func(t *testing.T) {
		n := newNumbered(t, 1, harness.Fragile, "orders")
		n.denyRead("__transaction_state")
		n.coverCommit(25 * time.Second)
		n.mustWriteNothing("repair --all", "At risk: orders-0 at offset 2", "not_authorized")
		n.restartProducer()
		n.mustWriteNothing("repair --all", "Unresolved: the records of producer 0 in orders-0", "--commit")
	})
}

func TestThePastHourReportsOnlyOffsetCommitsThatSkipInput(t *testing.T) {
	for name, c := range map[string]struct {
		next      kgo.TransactionEndTry
		nextInput string
		compacted bool
		status    int
		want      string
	}{
		"exposed":               {kgo.TryCommit, "elsewhere", false, 1, "are aborted, but got a COMMIT marker"},
		"exposed and replaced":  {kgo.TryCommit, "orders", false, 0, coversPastHour},
		"aborted without proof": {kgo.TryAbort, "orders", true, 0, coversPastHour},
	} {
		t.Run(name, func(t *testing.T) {
			harness.InDirectory(t, func(t *testing.T) {
				n := newNumbered(t, 2, harness.Fragile, "orders")
				n.writeTo("hung", offsetsTopic)
				n.EndOffline(n.producer, kgo.TryAbort)
				n.restartProducer()
				n.write(1)
				commitInput(n.Site, n.producer, c.nextInput, 2)
				n.finish(c.next)
				time.Sleep(time.Second)
				if c.compacted {
					compactStateLog(n.Site)
				}
				n.Command(c.status, "repair --all", c.want)
			})
		})
	}
}

// roll restarts each broker during a transaction, and aborts two of the three.
func (n *numbered) roll() {
	for _, broker := range []kafka.BrokerID{2, 3, 2} {
		n.write(1)
		n.finish(kgo.TryCommit)
		n.write(1)
		n.Must(n.Cluster.Stop(broker))
		time.Sleep(5 * time.Second)
		n.Must(n.Cluster.Start(broker))
		time.Sleep(20 * time.Second)
		n.finish(broker == 3)
	}
}

func TestRepairOfAllIsQuietAfterARollingRestart(t *testing.T) {
	for name, c := range map[string]struct {
		replicas []int32
		then     func(*numbered)
	}{
		"with replicas":      {[]int32{2, 3}, func(*numbered) {}},
		"without replicas":   {harness.Fragile, func(*numbered) {}},
		"with compaction":    {[]int32{2, 3}, func(n *numbered) { compactStateLog(n.Site) }},
		"without the log":    {[]int32{2, 3}, func(n *numbered) { n.denyRead("__transaction_state") }},
		"with one still due": {harness.Fragile, func(n *numbered) { n.write(1); during(n.Site, time.Second, func() {}) }},
	} {
		t.Run(name, func(t *testing.T) {
			inBothVersions(t, c.replicas, onlyOrders, func(n *numbered) {
				n.roll()
				c.then(n)
				n.MustLack(n.Command(0, "repair --all", nothingToRepair+": ", coversPastHour), "WARNING", "orders")
			})
		})
	}
}

func TestThePastHourReadsNoMoreThanItsElections(t *testing.T) {
	const megabytes, mostRequests = 20, 24
	harness.InDirectory(t, func(t *testing.T) {
		n := newNumbered(t, 2, []int32{2, 3}, "orders")
		n.Create("calm", slices.Repeat([][]int32{{1}}, 50)...)
		n.transactIn("calm", 50)
		n.write(1)
		n.finish(kgo.TryCommit)
		bulk := harness.Connect(t, n.Cluster, kgo.ProducerBatchCompression(kgo.NoCompression()))
		for range 2 * megabytes {
			n.Must(bulk.ProduceSync(t.Context(), harness.Record("orders", 0, strings.Repeat("x", 500_000))).FirstErr())
		}
		n.roll()
		tap := tapRequests(n.Site)
		n.Command(0, "repair --all", nothingToRepair)
		if sent := tap.after(0); sent["Fetch"] > mostRequests || sent["ListOffsets"] > mostRequests {
			t.Errorf("the command has sent %v", sent)
		}
	})
}

// transactIn commits a record in the first partitions of a topic.
func (n *numbered) transactIn(topic string, partitions int32) {
	n.Must(n.producer.BeginTransaction())
	for partition := range partitions {
		n.Must(n.producer.ProduceSync(n.T.Context(), harness.Record(topic, partition, "a")).FirstErr())
	}
	n.End(n.producer, kgo.TryCommit)
}
