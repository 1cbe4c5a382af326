package command

import (
	"encoding/json"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
)

// These tests cover what a repair claims of the partitions that it does not write to.

const mayDuplicate = "the COMMIT marker duplicates its output"

var withOffsets = []string{"orders", offsetsTopic}

// endIn lets the producer's next transaction end a hang in one part.
func (n *numbered) endIn(part string, how kgo.TransactionEndTry) {
	n.writeTo("next", part)
	n.end(n.producer, how)
	time.Sleep(time.Second)
}

// mustConclude requires a command's JSON to have exactly some entries, followed by "complete" if it says so.
func (s *site) mustConclude(status int, line string, want ...string) {
	s.t.Helper()
	var document struct {
		Complete   bool
		Partitions []struct{ Topic, State string }
	}
	s.must(json.Unmarshal([]byte(s.command(status, line+" --output=json")), &document))
	var got []string
	for _, p := range document.Partitions {
		got = append(got, p.Topic+" "+p.State)
	}
	if document.Complete {
		got = append(got, "complete")
	}
	if !slices.Equal(got, want) {
		s.t.Fatalf("%s concludes %q, want %q", line, got, want)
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
				n.command(0, "repair --topic=orders", mayDuplicate)
				n.mustConclude(0, n.executing("repair --topic=orders"), "orders delivered", offsetsTopic+" "+state)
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
			n.mustLack(n.command(0, checkHang), "WARNING")
			want := []string{"orders delivered", offsetsTopic + " " + state}
			if state == "delivered" { // the plan has both, in the order of their topics
				slices.Sort(want)
			}
			n.mustConclude(0, repairHang, append(want, "complete")...)
		})
	}
}

// The repair guide's way to avoid the duplicates ends as it says.
func TestAbortedOffsetsAreSettledByADecisionOnTheirOutput(t *testing.T) {
	for flag, state := range map[string]string{"--commit": "delivered", "--accept-loss": "loss_accepted"} {
		onHangingCommit(t, 2, withOffsets, func(n *numbered) {
			n.endIn(offsetsTopic, kgo.TryAbort)
			n.abortByHand("orders")
			n.mustConclude(0, n.executing(n.only(n.command(1, checkHang), flag)), "orders "+state, offsetsTopic+" settled", "complete")
		})
	}
}

func TestAbortingTheOffsetsOfDeliveredOutputIsNotComplete(t *testing.T) {
	onHangingCommit(t, 2, withOffsets, func(n *numbered) {
		n.compactStateLog()
		n.command(0, n.executing("repair --topic=orders --commit"))
		n.mustLack(n.command(0, n.executing("repair --all --abort"), "may repeat their output"), isComplete)
	})
}

func TestUnreadableOffsetsBlockNoMarker(t *testing.T) {
	onHangingCommit(t, 2, withOffsets, func(n *numbered) {
		n.endIn(offsetsTopic, kgo.TryCommit)
		n.denyRead(offsetsTopic)
		output := n.command(0, n.executing("repair --range=orders:0:0"), mayDuplicate, "Delivered: orders-0 at offset 0. Do not restore", "Not checked: __consumer_offsets-0")
		n.mustLack(output, isComplete)
	})
}

func TestKnownDamageElsewhereFailsAnExecution(t *testing.T) {
	for how, want := range map[kgo.TransactionEndTry][]string{
		kgo.TryCommit: {"orders delivered", "payments undelivered"},
		kgo.TryAbort:  {"orders aborted", "payments exposed"},
	} {
		for selection, status := range map[string]int{"--all": 1, "--topic=orders": 1, "--range=orders:0:0-0": 0} {
			inDirectory(t, func(t *testing.T) {
				n := newNumbered(t, 2, fragile, "orders", "payments")
				n.writeTo("hung", n.topics...)
				n.endOffline(n.producer, how)
				n.endIn("payments", !how)
				n.command(0, "repair "+selection)
				n.mustConclude(status, n.executing("repair "+selection), want...)
			})
		}
	}
}

func TestALaterHangDoesNotHideALossInItsPartition(t *testing.T) {
	for selection, later := range map[string]string{"--all": "payments delivered", "--topic=orders": "payments hanging"} {
		onHangingCommit(t, 2, []string{"orders", "payments"}, func(n *numbered) {
			n.endIn("payments", kgo.TryAbort)
			n.leaveOpen(n.producer, kgo.TryCommit, record("payments", 0, "later"))
			n.mustConclude(1, n.executing("repair "+selection), "orders delivered", later, "payments undelivered")
		})
	}
}

func TestAHangThatRetentionHasDeletedIsALossIfItsCommitIsProven(t *testing.T) {
	for selection, status := range map[string]int{"--all": 1, "--topic=payments --proof=saved.jsonl": 1, "--topic=payments": 0} {
		onHangingCommit(t, 2, []string{"orders", "payments"}, func(n *numbered) {
			n.command(0, "repair --all --save --backup=saved.jsonl")
			n.deleteBefore("payments", -1)
			n.mustLack(n.command(status, n.executing("repair "+selection), "no read_committed consumer has received them"), isComplete)
		})
	}
}

func TestOneDeletionIsALossForEachHangInItsPartition(t *testing.T) {
	onOrders(t, func(s *site) {
		first, second := s.writer("first"), s.writer("second")
		s.begin(first, "orders", 0, 1)
		s.leaveOpen(second, kgo.TryCommit, keyed("a", "deleted"), keyed("b", "kept"))
		s.must(first.ProduceSync(s.t.Context(), keyed("c", "kept")).FirstErr())
		s.endOffline(first, kgo.TryCommit)
		s.deleteBefore("orders", 2)
		s.mustConclude(1, repairAll, "orders undelivered", "orders undelivered")
	})
}

func TestAbortedOffsetsAreExposedUnlessTheNextCommitReplacesThem(t *testing.T) {
	for _, replaced := range []bool{true, false} {
		inDirectory(t, func(t *testing.T) {
			n := newNumbered(t, 2, fragile, "orders", "payments")
			n.writeTo("hung", withOffsets...)
			if !replaced {
				n.commitInput(n.producer, "payments", 1)
			}
			n.endOffline(n.producer, kgo.TryAbort)
			n.endIn(offsetsTopic, kgo.TryCommit)
			if replaced {
				n.mustConclude(0, repairHang, "orders aborted", offsetsTopic+" settled", "complete")
			} else {
				n.mustConclude(1, repairHang, "orders aborted", offsetsTopic+" exposed")
			}
		})
	}
}

func TestUnreadableOffsetsWarnWithoutTheCoordinatorsLog(t *testing.T) {
	onHangingCommit(t, 2, withOffsets, func(n *numbered) {
		n.compactStateLog()
		n.denyRead(offsetsTopic)
		n.command(0, "repair --range=orders:0:0 --commit", mayDuplicate)
	})
}

func TestAPurgedPartitionIsNotComplete(t *testing.T) {
	onHangingCommit(t, 2, []string{"orders", "payments"}, func(n *numbered) {
		n.endIn("payments", kgo.TryAbort)
		n.deleteBefore("payments", -1)
		n.mustConclude(0, repairHang, "orders delivered", "payments purged")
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
			n.compactStateLog()
			n.command(0, n.executing(both+" --abort"))
			return both + " --commit"
		},
	} {
		for _, version := range []int{1, 2} {
			t.Run(fmt.Sprint(name, ", version ", version), func(t *testing.T) {
				inDirectory(t, func(t *testing.T) {
					n := newNumbered(t, version, fragile, "orders", "payments")
					n.endIn("payments", kgo.TryCommit)
					n.writeTo("hung", n.topics...)
					n.endOffline(n.producer, kgo.TryCommit)
					n.restartProducer()
					n.deleteBefore("payments", 2)
					n.mustConclude(0, n.executing(prepare(n)), "orders delivered", "payments delivered", "complete")
				})
			})
		}
	}
}

func TestAHiddenOffsetsTopicIsNotComplete(t *testing.T) {
	onHangingCommit(t, 2, withOffsets, func(n *numbered) {
		_, err := n.admin.CreateACLs(n.t.Context(), kadm.NewACLs().Topics("__").
			Operations(kadm.OpRead).Allow("User:other").ResourcePatternType(kadm.ACLPatternPrefixed))
		n.must(err)
		time.Sleep(time.Second)
		n.mustLack(n.command(0, repairHang+" --commit", "Delivered: orders-0", "Not checked: any offset commits"), isComplete)
	})
}

func TestARestoreListsWhatItsBackupKnows(t *testing.T) {
	onHangingCommit(t, 2, withOffsets, func(n *numbered) {
		n.command(0, "repair --all --save --backup=saved.jsonl")
		n.abortByHand("orders")
		n.abortByHand(offsetsTopic)
		n.command(0, "restore --backup=saved.jsonl", "kafka-consumer-groups.sh --bootstrap-server")
		n.mustConclude(1, restoreAll, "orders undecided", offsetsTopic+" offsets_aborted")
		n.mustConclude(0, restoreAll+" --include=reprocessed", "orders delivered", offsetsTopic+" settled")
	})
}

func TestARestoreFailsBesideExposedRecords(t *testing.T) {
	onHangingCommit(t, 2, []string{"orders"}, func(n *numbered) {
		n.leaveOpen(n.producer, kgo.TryAbort, record("payments", 0, "withdrawn"))
		n.command(0, "repair --all --save --backup=saved.jsonl")
		n.endIn("orders", kgo.TryAbort)
		n.endIn("payments", kgo.TryCommit)
		n.mustConclude(1, restoreAll, "orders delivered", "payments exposed")
	})
}

// Kafka shows the same if consumers have read and purged the records, so the refusal prevents duplicates.
func TestACommitReceiptOutlastsItsMarker(t *testing.T) {
	inDirectory(t, func(t *testing.T) {
		n := newNumbered(t, 2, []int32{2, 3}, "orders")
		n.writeTo("hung", "orders")
		n.must(n.cluster.Stop(3))
		n.during(time.Second, func() { n.end(n.producer, kgo.TryCommit) })
		n.command(0, repairHang, "Wrote the COMMIT marker")
		n.during(time.Second, n.electUncleanly)
		n.endIn("orders", kgo.TryAbort)
		n.mustShow("orders", 0)
		n.purge()
		n.command(1, restoreAll+" --include=deleted", "already visible")
		n.create("rescued", fragile)
		n.command(0, restoreAll+" --topic=rescued")
		n.mustShow("rescued", 0, "hung")
	})
}
