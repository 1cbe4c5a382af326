package recovery_test

import (
	"encoding/json"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/lso-exporter/lso-exporter/test/harness"
)

// These tests cover what a repair claims of the partitions that it does not write to.

const mayDuplicate = "the COMMIT marker duplicates its output"

var withOffsets = []string{"orders", offsetsTopic}

// endIn lets the producer's next transaction end a hang in one part.
func (n *numbered) endIn(part string, how kgo.TransactionEndTry) {
	n.writeTo("next", part)
	n.End(n.producer, how)
	time.Sleep(time.Second)
}

// mustConclude requires a command's JSON to have exactly some entries, followed by "complete" if it says so.
func mustConclude(s *harness.Site, status int, line string, want ...string) {
	s.T.Helper()
	var document struct {
		Complete   bool
		Partitions []struct{ Topic, State string }
	}
	s.Must(json.Unmarshal([]byte(s.Command(status, line+" --output=json")), &document))
	var got []string
	for _, p := range document.Partitions {
		got = append(got, p.Topic+" "+p.State)
	}
	if document.Complete {
		got = append(got, "complete")
	}
	if !slices.Equal(got, want) {
		s.T.Fatalf("%s concludes %q, want %q", line, got, want)
	}
}

func TestOffsetCommitsArePartOfTheResult(t *testing.T) {
	for state, event := range map[string]func(*numbered){
		"offsets_aborted": func(n *numbered) { n.endIn(offsetsTopic, kgo.TryAbort) },
		"open":            func(n *numbered) { n.writeTo("next", offsetsTopic) },
		"hanging":         func(*numbered) {},
	} {
		for _, version := range []int{1, 2} {
			onHangingCommit(t, version, withOffsets, func(n *numbered) {
				event(n)
				n.Command(0, "repair --topic=orders", mayDuplicate)
				mustConclude(n.Site, 0, n.executing("repair --topic=orders"), "orders delivered", offsetsTopic+" "+state)
			})
		}
	}
}

func TestCommittedOffsetsNeedNoWarning(t *testing.T) {
	for state, event := range map[string]func(*numbered){
		"settled":   func(n *numbered) { n.endIn(offsetsTopic, kgo.TryCommit) },
		"delivered": func(*numbered) {},
	} {
		onHangingCommit(t, 2, withOffsets, func(n *numbered) {
			event(n)
			n.MustLack(n.Command(0, checkHang), "WARNING")
			want := []string{"orders delivered", offsetsTopic + " " + state}
			if state == "delivered" { // the plan has both, in the order of their topics
				slices.Sort(want)
			}
			mustConclude(n.Site, 0, repairHang, append(want, "complete")...)
		})
	}
}

// The repair guide's way to avoid the duplicates ends as it says.
func TestAbortedOffsetsAreSettledByADecisionOnTheirOutput(t *testing.T) {
	for flag, state := range map[string]string{"--commit": "delivered", "--accept-loss": "loss_accepted"} {
		onHangingCommit(t, 2, withOffsets, func(n *numbered) {
			n.endIn(offsetsTopic, kgo.TryAbort)
			abortByHand(n.Site, "orders")
			mustConclude(n.Site, 0, n.executing(only(n.Site, n.Command(1, checkHang), flag)), "orders "+state, offsetsTopic+" settled", "complete")
		})
	}
}

func TestAbortingTheOffsetsOfDeliveredOutputIsNotComplete(t *testing.T) {
	onHangingCommit(t, 2, withOffsets, func(n *numbered) {
		compactStateLog(n.Site)
		n.Command(0, n.executing("repair --topic=orders --commit"))
		n.MustLack(n.Command(0, n.executing("repair --all --abort"), "may repeat their output"), isComplete)
	})
}

func TestUnreadableOffsetsBlockNoMarker(t *testing.T) {
	onHangingCommit(t, 2, withOffsets, func(n *numbered) {
		n.endIn(offsetsTopic, kgo.TryCommit)
		n.denyRead(offsetsTopic)
		output := n.Command(0, n.executing("repair --range=orders:0:0"), mayDuplicate, "Delivered: orders-0 at offset 0. Do not restore", "Not checked: __consumer_offsets-0")
		n.MustLack(output, isComplete)
	})
}

func TestKnownDamageElsewhereFailsAnExecution(t *testing.T) {
	for how, want := range map[kgo.TransactionEndTry][]string{
		kgo.TryCommit: {"orders delivered", "payments undelivered"},
		kgo.TryAbort:  {"orders aborted", "payments exposed"},
	} {
		for selection, status := range map[string]int{"--all": 1, "--topic=orders": 1, "--range=orders:0:0-0": 0} {
			harness.InDirectory(t, func(t *testing.T) {
				n := newNumbered(t, 2, harness.Fragile, "orders", "payments")
				n.writeTo("hung", n.topics...)
				n.EndOffline(n.producer, how)
				n.endIn("payments", !how)
				n.Command(map[string]int{"--all": 1}[selection], "repair "+selection) // only --all looks back
				mustConclude(n.Site, status, n.executing("repair "+selection), want...)
			})
		}
	}
}

func TestALaterHangDoesNotHideALossInItsPartition(t *testing.T) {
	for selection, later := range map[string]string{"--all": "payments delivered", "--topic=orders": "payments hanging"} {
		onHangingCommit(t, 2, []string{"orders", "payments"}, func(n *numbered) {
			n.endIn("payments", kgo.TryAbort)
			n.LeaveOpen(n.producer, kgo.TryCommit, harness.Record("payments", 0, "later"))
			mustConclude(n.Site, 1, n.executing("repair "+selection), "orders delivered", later, "payments undelivered")
		})
	}
}

func TestAHangThatRetentionHasDeletedIsALossIfItsCommitIsProven(t *testing.T) {
	for selection, status := range map[string]int{"--all": 1, "--topic=payments --proof=saved.jsonl": 1, "--topic=payments": 0} {
		onHangingCommit(t, 2, []string{"orders", "payments"}, func(n *numbered) {
			n.Command(0, "repair --all --save --backup=saved.jsonl")
			deleteBefore(n.Site, "payments", -1)
			n.MustLack(n.Command(status, n.executing("repair "+selection), "no read_committed consumer has received them"), isComplete)
		})
	}
}

func TestOneDeletionIsALossForEachHangInItsPartition(t *testing.T) {
	onOrders(t, func(s *harness.Site) {
		first, second := s.Writer("first"), s.Writer("second")
		s.Begin(first, "orders", 0, 1)
		s.LeaveOpen(second, kgo.TryCommit, harness.Keyed("a", "deleted"), harness.Keyed("b", "kept"))
		s.Must(first.ProduceSync(s.T.Context(), harness.Keyed("c", "kept")).FirstErr())
		s.EndOffline(first, kgo.TryCommit)
		deleteBefore(s, "orders", 2)
		mustConclude(s, 1, repairAll, "orders undelivered", "orders undelivered")
	})
}

func TestAbortedOffsetsAreExposedUnlessTheNextCommitReplacesThem(t *testing.T) {
	for _, replaced := range []bool{true, false} {
		harness.InDirectory(t, func(t *testing.T) {
			n := newNumbered(t, 2, harness.Fragile, "orders", "payments")
			n.writeTo("hung", withOffsets...)
			if !replaced {
				commitInput(n.Site, n.producer, "payments", 1)
			}
			n.EndOffline(n.producer, kgo.TryAbort)
			n.endIn(offsetsTopic, kgo.TryCommit)
			if replaced {
				mustConclude(n.Site, 0, repairHang, "orders aborted", offsetsTopic+" settled", "complete")
			} else {
				mustConclude(n.Site, 1, repairHang, "orders aborted", offsetsTopic+" exposed")
			}
		})
	}
}

func TestUnreadableOffsetsWarnWithoutTheCoordinatorsLog(t *testing.T) {
	onHangingCommit(t, 2, withOffsets, func(n *numbered) {
		compactStateLog(n.Site)
		n.denyRead(offsetsTopic)
		n.Command(0, "repair --range=orders:0:0 --commit", mayDuplicate)
	})
}

func TestAPurgedPartitionIsNotComplete(t *testing.T) {
	onHangingCommit(t, 2, []string{"orders", "payments"}, func(n *numbered) {
		n.endIn("payments", kgo.TryAbort)
		deleteBefore(n.Site, "payments", -1)
		mustConclude(n.Site, 0, repairHang, "orders delivered", "payments purged")
	})
}

// Kafka Streams purges a repartition topic up to the hang.
func TestAPurgeBeforeAHangLeavesItsRepairComplete(t *testing.T) {
	const both = "repair --range=orders:0:0 --range=payments:0:2"
	for name, prepare := range map[string]func(*numbered) (command string){
		"markers": func(*numbered) string { return checkHang },
		"copies": func(n *numbered) string {
			n.endIn("payments", kgo.TryAbort)
			return checkHang
		},
		"a correction": func(n *numbered) string {
			compactStateLog(n.Site)
			n.Command(0, n.executing(both+" --abort"))
			return both + " --commit"
		},
	} {
		for _, version := range []int{1, 2} {
			t.Run(fmt.Sprint(name, ", version ", version), func(t *testing.T) {
				harness.InDirectory(t, func(t *testing.T) {
					n := newNumbered(t, version, harness.Fragile, "orders", "payments")
					n.endIn("payments", kgo.TryCommit)
					n.writeTo("hung", n.topics...)
					n.EndOffline(n.producer, kgo.TryCommit)
					n.restartProducer()
					deleteBefore(n.Site, "payments", 2)
					mustConclude(n.Site, 0, n.executing(prepare(n)), "orders delivered", "payments delivered", "complete")
				})
			})
		}
	}
}

func TestAHiddenOffsetsTopicIsNotComplete(t *testing.T) {
	onHangingCommit(t, 2, withOffsets, func(n *numbered) {
		_, err := n.Admin.CreateACLs(n.T.Context(), kadm.NewACLs().Topics("__").
			Operations(kadm.OpRead).Allow("User:other").ResourcePatternType(kadm.ACLPatternPrefixed))
		n.Must(err)
		time.Sleep(time.Second)
		n.MustLack(n.Command(0, repairHang+" --commit", "Delivered: orders-0", "Not checked: any offset commits"), isComplete)
	})
}

func TestARestoreListsWhatItsBackupKnows(t *testing.T) {
	onHangingCommit(t, 2, withOffsets, func(n *numbered) {
		n.Command(0, "repair --all --save --backup=saved.jsonl")
		abortByHand(n.Site, "orders")
		abortByHand(n.Site, offsetsTopic)
		n.Command(0, "restore --backup=saved.jsonl", "kafka-consumer-groups.sh --bootstrap-server")
		mustConclude(n.Site, 1, restoreAll, "orders undecided", offsetsTopic+" offsets_aborted")
		mustConclude(n.Site, 0, restoreAll+" --include=reprocessed", "orders delivered", offsetsTopic+" settled")
	})
}

func TestARestoreFailsBesideExposedRecords(t *testing.T) {
	onHangingCommit(t, 2, []string{"orders"}, func(n *numbered) {
		n.LeaveOpen(n.producer, kgo.TryAbort, harness.Record("payments", 0, "withdrawn"))
		n.Command(0, "repair --all --save --backup=saved.jsonl")
		n.endIn("orders", kgo.TryAbort)
		n.endIn("payments", kgo.TryCommit)
		mustConclude(n.Site, 1, restoreAll, "orders delivered", "payments exposed")
	})
}

// Kafka shows the same if consumers have read and purged the records, so the refusal prevents duplicates.
func TestACommitReceiptOutlastsItsMarker(t *testing.T) {
	harness.InDirectory(t, func(t *testing.T) {
		n := newNumbered(t, 2, []int32{2, 3}, "orders")
		n.writeTo("hung", "orders")
		n.Must(n.Cluster.Stop(3))
		during(n.Site, time.Second, func() { n.End(n.producer, kgo.TryCommit) })
		n.Command(0, repairHang, "Wrote the COMMIT marker")
		during(n.Site, time.Second, n.electUncleanly)
		n.endIn("orders", kgo.TryAbort)
		mustShow(n.Site, "orders", 0)
		purge(n.Site)
		n.Command(1, restoreAll+" --include=deleted", "already visible")
		n.Create("rescued", harness.Fragile)
		n.Command(0, restoreAll+" --topic=rescued")
		mustShow(n.Site, "rescued", 0, "hung")
	})
}
