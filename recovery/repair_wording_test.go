package recovery_test

import (
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/lso-exporter/lso-exporter/recovery/result"
	"github.com/lso-exporter/lso-exporter/test/harness"
)

// These tests read the end of a repair as an operator does: each step that it names must be possible.

const (
	mustDecide     = "You must decide"
	restoreDeleted = "restore --include deleted"
)

var answerCommand = regexp.MustCompile(`(?m)^ +lso-exporter repair .* --(commit|abort|accept-loss)$`)

// mustBeReadable requires that a command's output asks no question without a command, and repeats no paragraph.
func mustBeReadable(s *harness.Site, output string) {
	s.T.Helper()
	if _, after, asks := strings.Cut(output, mustDecide); asks && !answerCommand.MatchString(after) {
		s.T.Fatalf("no command settles the question in\n%s", output)
	}
	for line := range strings.Lines(output) {
		isCommand := strings.Contains(line, "lso-exporter repair")
		if end := line[max(0, len(line)-result.LongText-2):max(0, len(line)-2)]; len(end) == result.LongText && !isCommand && strings.Count(output, end) > 1 {
			s.T.Fatalf("%q is repeated in\n%s", end, output)
		}
	}
}

// readable runs a command like command, and returns both of its streams.
func readable(s *harness.Site, status int, line string, texts ...string) string {
	s.T.Helper()
	got, stdout, stderr := s.Run(s.T.Context(), line)
	output := stdout + stderr
	s.T.Logf("$ %s\n%s", line, output)
	if got != status {
		s.T.Fatalf("status %d, want %d", got, status)
	}
	for _, text := range texts {
		if !strings.Contains(output, text) {
			s.T.Fatalf("the output lacks %q", text)
		}
	}
	mustBeReadable(s, output)
	return output
}

func TestAHangOlderThanRetentionAsksNothing(t *testing.T) {
	for _, version := range []int{1, 2} {
		onHangingCommit(t, version, []string{"orders", "payments"}, func(n *numbered) {
			purge(n.Site)
			deleteBefore(n.Site, "payments", -1)
			output := readable(n.Site, 0, repairHang, "Records saved to saved.jsonl: 0", "Not checked, because Kafka has deleted records: orders-0 at offset 0, payments-0 at offset 0")
			n.MustLack(output, restoreDeleted)
			for _, later := range []string{checkHang, repairHang, n.executing(checkHang), checkHang + " --range=payments:0:0"} {
				n.MustLack(readable(n.Site, 1, later, "have the application produce them again"), restoreDeleted)
			}
			n.Command(0, "diagnose")
		})
	}
}

func TestABackupWithoutTheDeletedRecordsIsNotOffered(t *testing.T) {
	onOrders(t, func(s *harness.Site) {
		writer := s.Writer("app")
		s.Begin(writer, "orders", 0, 1)
		s.Must(writer.ProduceSync(s.T.Context(), harness.Keyed("b", "kept")).FirstErr())
		s.EndOffline(writer, kgo.TryCommit)
		compactStateLog(s)
		deleteBefore(s, "orders", 1)
		s.MustLack(readable(s, 1, repairHang+" --commit", "its backup may lack them"), restoreDeleted)
		s.MustLack(readable(s, 1, repairHang), restoreDeleted)
		mustShow(s, "orders", 0, "kept")
	})
}

func TestAnEmptyBackupIsNotOfferedAfterAFurtherDeletion(t *testing.T) {
	onHangingCommit(t, 2, []string{"orders"}, func(n *numbered) {
		purge(n.Site)
		n.Command(0, checkHang+" --save --backup=saved.jsonl", "saved.jsonl: 0")
		n.Produce("orders", 0, 1)
		purge(n.Site)
		n.MustLack(readable(n.Site, 0, repairHang, "already saved", "Wrote the ABORT marker"), restoreDeleted)
	})
}

func TestAProvenLossDoesNotAdviseAnEmptyBackup(t *testing.T) {
	onHangingCommit(t, 2, []string{"orders"}, func(n *numbered) {
		n.replaceExporter()
		n.exporter.Await(harness.Has(outcomeSeries("committed", "none")))
		purge(n.Site)
		proof := " --proof=" + n.exporter.URL
		for _, line := range []string{repairHang, checkHang, repairHang} {
			n.MustLack(readable(n.Site, 1, line+proof, "have the application produce them again"), restoreDeleted)
		}
	})
}

func TestARewriteEndsWithTheCommandsForWhatItLeaves(t *testing.T) {
	for name, merge := range map[string]func(*numbered){
		"reprocessed": func(n *numbered) {
			for _, how := range []kgo.TransactionEndTry{kgo.TryCommit, kgo.TryAbort} {
				n.writeTo(map[kgo.TransactionEndTry]string{kgo.TryCommit: "hung", kgo.TryAbort: "withdrawn"}[how], withOffsets...)
				n.EndOffline(n.producer, how)
			}
		},
		"unknown": func(n *numbered) {
			n.LeaveOpen(n.producer, kgo.TryCommit, harness.Keyed("a", "proven"))
			n.Command(0, "repair --all --save --backup=proof.jsonl")
			n.LeaveOpen(n.producer, kgo.TryCommit, harness.Keyed("b", "hung"))
			n.restartProducer()
			compactStateLog(n.Site)
		},
	} {
		t.Run(name, func(t *testing.T) {
			harness.InDirectory(t, func(t *testing.T) {
				n := newNumbered(t, 2, harness.Fragile, "orders")
				merge(n)
				line, want := "repair --transactional-id=app --rewrite", []string{"hung"}
				if name == "unknown" {
					line, want = line+" --proof=proof.jsonl", []string{"proven", "hung"}
				}
				output := readable(n.Site, 0, n.executing(line), mustDecide)
				n.MustLack(readable(n.Site, 0, n.executing(printed(output, "--commit")[0])), mustDecide)
				mustShow(n.Site, "orders", 0, want...)
			})
		})
	}
}

func TestACommitMarkerOfUnknownOutcomeIsNoDecision(t *testing.T) {
	for part, answer := range map[string]string{"payments": " --commit", offsetsTopic: " --abort"} {
		onHangingCommit(t, 2, []string{"orders", part}, func(n *numbered) {
			if part == offsetsTopic { // the next commit does not replace it
				n.Begin(n.producer, "payments", 0, 1)
				commitInput(n.Site, n.producer, "payments", 1)
				n.End(n.producer, kgo.TryCommit)
			} else {
				n.endIn(part, kgo.TryCommit)
			}
			compactStateLog(n.Site)
			readable(n.Site, 0, n.executing("repair --topic=orders"+answer), "Kafka cannot show whether the marker is right")
		})
	}
}

func TestARestoreSaysWhatRemainsInItsBackup(t *testing.T) {
	onOrders(t, func(s *harness.Site) {
		lose(s, harness.Keyed("a", "1"), harness.Keyed("b", "2"))
		readable(s, 0, restoreAll+" --to=0", "remain in the backup: orders-0 at offset 0")
	})
}

func TestARestoreExplainsDeletedRecordsOnce(t *testing.T) {
	onHangingCommit(t, 2, []string{"orders", "payments"}, func(n *numbered) {
		n.Command(0, "repair --all --save --backup=saved.jsonl")
		for _, topic := range n.topics {
			abortByHand(n.Site, topic)
			deleteBefore(n.Site, topic, -1)
		}
		readable(n.Site, 1, restoreAll, restoreDeleted, "Skipped 1: deleted, as above")
		readable(n.Site, 1, repairAll, restoreDeleted)
	})
}

func TestCompactedOffsetCommitsAreNoSignOfAnAbort(t *testing.T) {
	onHangingCommit(t, 2, withOffsets, func(n *numbered) {
		n.endIn(offsetsTopic, kgo.TryCommit)
		for setting, value := range map[string]string{"cleanup.policy": "compact", "segment.ms": "1000", "min.cleanable.dirty.ratio": "0", "delete.retention.ms": "1000"} {
			n.Configure(offsetsTopic, setting, value)
		}
		for offset := range int64(4) {
			n.Commit("billing", "orders", 0, offset)
			time.Sleep(20 * time.Second)
		}
		n.MustLack(readable(n.Site, 0, checkHang, "Compaction is usual there, and is no sign of an abort", mayDuplicate), "may have been aborted")
	})
}

func TestTheNoteOnExposedRecordsAllowsForStatus0(t *testing.T) {
	harness.InDirectory(t, func(t *testing.T) {
		n := newNumbered(t, 2, harness.Fragile, "orders", "payments")
		n.writeTo("hung", n.topics...)
		n.EndOffline(n.producer, kgo.TryAbort)
		n.endIn("payments", kgo.TryCommit)
		n.MustLack(readable(n.Site, 0, checkHang, "No command settles this"), "exits with 1")
	})
}

func TestTheQuestionOnOffsetCommitsSpeaksOfTheirGroup(t *testing.T) {
	onHangingCommit(t, 2, []string{offsetsTopic}, func(n *numbered) {
		compactStateLog(n.Site)
		question := readable(n.Site, 0, "repair --all", "offset commits then take effect")
		for _, output := range []string{question, readable(n.Site, 0, only(n.Site, question, "--commit")), readable(n.Site, 0, only(n.Site, question, "--abort"))} {
			n.MustLack(strings.ReplaceAll(strings.ToLower(output), offsetsTopic, ""), "consumers")
		}
	})
}
