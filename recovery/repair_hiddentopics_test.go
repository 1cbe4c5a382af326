package recovery_test

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/test/harness"
	"github.com/lso-exporter/lso-exporter/test/histories/check"
)

// These tests cover the topics that the operator may describe, but not read.

const didNotWriteThere = "did not write"

// onVendor returns a cluster with ACLs whose application has not written yet.
func onVendor(t *testing.T, vendor string, version int, topics ...string) *numbered {
	s := harness.NewFragileWith(t, vendor, withAuthorizer())
	for _, topic := range topics {
		s.Create(topic, harness.Fragile)
	}
	return &numbered{Site: s, version: version, producer: writerOf(s, "app", version), topics: topics, committed: make(map[string]bool)}
}

// hangBesideHidden leaves a commit hanging in "orders" alone, and hides "audit".
func hangBesideHidden(t *testing.T, version int) *numbered {
	n := onVendor(t, "", version, "orders", "audit")
	n.LeaveOpen(n.producer, kgo.TryCommit, harness.Record("orders", 0, "hung"))
	n.restartProducer()
	describeOnly(n.Site, "audit")
	return n
}

// writeWithoutAdding appends a record to the producer's transaction, as a client does that omits AddPartitionsToTxn.
func (n *numbered) writeWithoutAdding(topic, value string) {
	id, epoch, err := n.producer.ProducerID(n.T.Context())
	n.Must(err)
	batch := check.Batch(check.Producer{ID: id, Epoch: epoch}, 0, true, time.Now().UnixMilli(), value)
	req := kmsg.NewPtrProduceRequest()
	req.TransactionID, req.Acks, req.TimeoutMillis = new("app"), -1, 5000
	req.Topics = []kmsg.ProduceRequestTopic{{Topic: topic, Partitions: []kmsg.ProduceRequestTopicPartition{{Records: batch}}}}
	resp, err := req.RequestWith(n.T.Context(), n.producer.Broker(int(harness.Fragile[0])))
	n.Must(err)
	if code := resp.Topics[0].Partitions[0].ErrorCode; code != 0 {
		n.T.Fatalf("the write got the error %d", code)
	}
}

func TestAHiddenTopicFailsNoRepairOfATransactionThatDidNotWriteThere(t *testing.T) {
	for _, version := range []int{1, 2} {
		for _, selection := range []string{checkHang, "repair --producer-id=0 --range=orders:0:0", "repair --transactional-id=app --range=orders:0:0-0"} {
			harness.InDirectory(t, func(t *testing.T) {
				n := hangBesideHidden(t, version)
				describeOnly(n.Site, offsetsTopic)
				n.Command(0, selection+" --save --backup=early.jsonl")
				n.MustLack(n.Command(0, n.executing(selection), `Not searched: cannot access 2 topics ("__consumer_offsets", "audit")`, didNotWriteThere), isComplete)
				mustShow(n.Site, "orders", 0, "hung")
				n.Command(0, n.executing(checkHang), "Nothing to repair in the topics that this principal may read")
			})
		}
	}
}

func TestAHiddenTopicFailsNoDeliveryOfCopies(t *testing.T) {
	harness.InDirectory(t, func(t *testing.T) {
		n := hangBesideHidden(t, 2)
		n.endIn("orders", kgo.TryAbort)
		mustConclude(n.Site, 0, repairHang, "orders delivered", " unread")
	})
}

func TestAnotherTeamsProofInAHiddenTopicFailsNoRepair(t *testing.T) {
	harness.InDirectory(t, func(t *testing.T) {
		n := onVendor(t, "", 2, "orders", "audit")
		n.LeaveOpen(n.Writer("auditor"), kgo.TryCommit, harness.Record("audit", 0, "theirs"))
		n.LeaveOpen(n.producer, kgo.TryCommit, harness.Record("orders", 0, "hung"))
		n.Command(0, "repair --all --save --backup=proof.jsonl")
		describeOnly(n.Site, "audit")
		n.MustLack(n.Command(0, repairHang+" --proof=proof.jsonl", didNotWriteThere), "audit-0")
	})
}

func TestAKnownHangOfTheSameProducerInAHiddenTopicIsNamed(t *testing.T) {
	for _, source := range []string{"--backup=all.jsonl", "--proof=all.jsonl --backup=new.jsonl"} {
		harness.InDirectory(t, func(t *testing.T) {
			n := onVendor(t, "", 2, "orders", "audit")
			n.LeaveOpen(n.producer, kgo.TryCommit, harness.Record("audit", 0, "earlier"))
			n.LeaveOpen(n.producer, kgo.TryCommit, harness.Record("orders", 0, "hung"))
			n.Command(0, "repair --all --save --backup=all.jsonl")
			describeOnly(n.Site, "audit")
			for range 2 {
				n.MustLack(n.Command(0, checkHang+" --execute "+source, "Producer 0 has a transaction in audit-0 at offset 0"), isComplete)
			}
		})
	}
}

func TestAHiddenTopicDoesNotVouchForAPurgedOne(t *testing.T) {
	harness.InDirectory(t, func(t *testing.T) {
		n := onVendor(t, "", 2, "orders", "payments", "audit")
		n.LeaveOpen(n.producer, kgo.TryCommit, harness.Record("orders", 0, "hung"), harness.Record("payments", 0, "lost"))
		n.endIn("payments", kgo.TryAbort)
		deleteBefore(n.Site, "payments", -1)
		describeOnly(n.Site, "audit")
		n.Command(0, repairHang)
		n.Command(0, checkHang, "Nothing to repair among the records that were checked")
	})
}

func TestOtherSelectionsStillFailForAHiddenTopic(t *testing.T) {
	for _, selection := range []string{
		"--all", "--transactional-id=app", "--topic=orders --topic=audit", "--topic=orders --topic=audit --range=orders:0:0",
		"--transactional-id=app --range=orders:0:0 --since=1h", "--producer-id=0 --producer-id=1 --range=orders:0:0",
		"--transactional-id=app --range=orders:0:0 --range=audit:0:0",
	} {
		harness.InDirectory(t, func(t *testing.T) {
			n := hangBesideHidden(t, 2)
			n.MustLack(n.Command(1, n.executing("repair "+selection), "Wrote the COMMIT marker", `"audit"`), didNotWriteThere)
		})
	}
}

func TestAPartitionWithoutALeaderStillFailsBesideAHiddenTopic(t *testing.T) {
	harness.InDirectory(t, func(t *testing.T) {
		n := hangBesideHidden(t, 2)
		n.Create("offline", []int32{3})
		n.Must(n.Cluster.Stop(3))
		time.Sleep(10 * time.Second)
		output := n.Command(1, repairHang, "Wrote the COMMIT marker", "lso-exporter: offline-0 has no leader", didNotWriteThere)
		for line := range strings.Lines(output) {
			if strings.Contains(line, didNotWriteThere) && !strings.Contains(line, `"audit"`) {
				t.Errorf("this can be read as a claim about offline-0: %s", line)
			}
		}
	})
}

// An operator's marker can look like that of the first of two merged transactions.
func TestARepeatedRepairStillFailsForTheHiddenHangOfAMergedTransaction(t *testing.T) {
	for flag, order := range map[string][2]kgo.TransactionEndTry{"--abort": {kgo.TryAbort, kgo.TryCommit}, "--commit": {kgo.TryCommit, kgo.TryAbort}} {
		harness.InDirectory(t, func(t *testing.T) {
			n := onVendor(t, "", 1, "orders", "audit")
			n.LeaveOpen(n.producer, order[0], harness.Record("orders", 0, "first"))
			n.LeaveOpen(n.producer, order[1], harness.Record("orders", 0, "second"), harness.Record("audit", 0, "hung"))
			n.restartProducer()
			describeOnly(n.Site, "audit")
			n.Command(1, n.executing(checkHang+" "+flag), "Wrote the")
			n.MustLack(n.Command(1, n.executing(checkHang), `"audit"`), didNotWriteThere)
		})
	}
}

func TestAHiddenTopicFailsARepairWithoutProof(t *testing.T) {
	for name, c := range map[string]struct {
		vendor  string
		version int
		hidden  string
		prepare func(*numbered) (flags string)
	}{
		"the transaction wrote there": {"", 2, "audit", func(n *numbered) string { n.hangIn(kgo.TryCommit, "orders", "audit"); return "" }},
		"it committed offsets":        {"", 2, offsetsTopic, func(n *numbered) string { n.hangIn(kgo.TryCommit, withOffsets...); return "" }},
		"a merged transaction committed offsets": {"", 2, offsetsTopic, func(n *numbered) string {
			n.hangIn(kgo.TryCommit, "orders")
			n.hangIn(kgo.TryCommit, withOffsets...)
			return ""
		}},
		"it wrote without adding the partition": {"kafka-3.5", 1, "audit", func(n *numbered) string {
			n.writeTo("hung", "orders")
			n.writeWithoutAdding("audit", "hung")
			n.EndOffline(n.producer, kgo.TryCommit)
			return ""
		}},
		"Kafka 3.6.0 does not verify offset commits": {"kafka-3.6", 1, offsetsTopic, func(n *numbered) string { n.hangIn(kgo.TryCommit, "orders"); return "" }},
		"the brokers' settings are hidden too": {"", 1, "audit", func(n *numbered) string {
			n.hangIn(kgo.TryCommit, "orders")
			acl := kadm.NewACLs().Clusters().Operations(kadm.OpAlter).Allow("User:ANONYMOUS")
			_, err := n.Admin.CreateACLs(n.T.Context(), acl.ResourcePatternType(kadm.ACLPatternLiteral))
			n.Must(err)
			return ""
		}},
		"the operator states the outcome": {"", 2, "audit", func(n *numbered) string {
			n.hangIn(kgo.TryCommit, "orders")
			compactStateLog(n.Site)
			return " --commit"
		}},
		"only kept proof has the outcome": {"", 2, "audit", func(n *numbered) string {
			n.hangIn(kgo.TryCommit, "orders")
			n.Command(0, "repair --all --save --backup=proof.jsonl")
			compactStateLog(n.Site)
			return " --proof=proof.jsonl"
		}},
		"retention has deleted an earlier transaction's records": {"", 2, "audit", func(n *numbered) string {
			n.LeaveOpen(n.producer, kgo.TryAbort, harness.Record("orders", 0, "deleted"), harness.Record("audit", 0, "hung"))
			n.LeaveOpen(n.producer, kgo.TryAbort, harness.Record("orders", 0, "kept"))
			deleteBefore(n.Site, "orders", 1)
			return ""
		}},
	} {
		t.Run(name, func(t *testing.T) {
			harness.InDirectory(t, func(t *testing.T) {
				n := onVendor(t, c.vendor, c.version, "orders", "audit")
				flags := c.prepare(n)
				describeOnly(n.Site, c.hidden)
				n.MustLack(n.Command(1, repairHang+" --producer-stopped"+flags, "Wrote the", c.hidden), didNotWriteThere)
			})
		})
	}
}

func TestHiddenTopicsTakeOneLine(t *testing.T) {
	const count, summary = 20, `cannot access 20 topics ("team-00", "team-01", "team-02" and 17 more)`
	for selection, status := range map[string]int{
		"--transactional-id=app --range=orders:0:0": 0, "--range=orders:0:0": 0, "--topic=orders": 0, "--all": 1, "--all --since=1h": 1,
	} {
		for _, output := range []string{"text", "json"} {
			harness.InDirectory(t, func(t *testing.T) {
				n := onVendor(t, "", 2, "orders")
				var hidden []string
				for i := range count {
					hidden = append(hidden, fmt.Sprintf("team-%02d", i))
					n.Create(hidden[i], harness.Fragile, harness.Fragile)
					n.Produce(hidden[i], 0, 1)
				}
				n.LeaveOpen(n.producer, kgo.TryCommit, harness.Record("orders", 0, "hung"))
				describeOnly(n.Site, hidden...)
				got, stdout, stderr := n.Run(t.Context(), n.executing("repair "+selection+" --output="+output))
				if got != status || (status == 1 && stderr != "" && !strings.HasSuffix(stderr, "lso-exporter: "+summary+": not authorized; grant the Read ACL on them\n")) {
					t.Fatalf("%s: status %d, want %d: %s", selection, got, status, stderr)
				}
				if output == "json" {
					mustListUnread(t, stdout, hidden, strings.Contains(selection, "app") || status == 1)
				} else if strings.Count(stdout, summary) != 2 || strings.Count(stdout, "team-") != 2*3 {
					t.Errorf("%s: want the topics in one line of the plan, and one of the result:\n%s", selection, stdout)
				}
			})
		}
	}
}

// mustListUnread requires an entry for each topic. The field unread repeats those within the selection.
func mustListUnread(t *testing.T, output string, topics []string, selected bool) {
	t.Helper()
	var document struct {
		Complete   bool
		Unread     []string
		Partitions []struct{ State, Detail string }
	}
	if err := json.Unmarshal([]byte(output), &document); err != nil {
		t.Fatal(err)
	}
	for _, topic := range topics {
		detail := fmt.Sprintf("cannot access topic %q: not authorized; grant the Read ACL on the topic", topic)
		listed := slices.Contains(document.Partitions, struct{ State, Detail string }{"unread", detail})
		if document.Complete || !listed || slices.Contains(document.Unread, detail) != selected {
			t.Fatalf("%s is not listed as unread in\n%s", topic, output)
		}
	}
}
