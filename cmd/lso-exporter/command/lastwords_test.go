package command

import (
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/lso-exporter/lso-exporter/recovery/result"
)

// These tests read the end of a repair as an operator does: each step that it names must be possible.

const (
	mustDecide     = "You must decide"
	restoreDeleted = "restore --include deleted"
)

var answerCommand = regexp.MustCompile(`(?m)^ +lso-exporter repair .* --(commit|abort|accept-loss)$`)

// mustBeReadable requires that a command's output asks no question without a command, and repeats no paragraph.
func (s *site) mustBeReadable(output string) {
	s.t.Helper()
	if _, after, asks := strings.Cut(output, mustDecide); asks && !answerCommand.MatchString(after) {
		s.t.Fatalf("no command settles the question in\n%s", output)
	}
	for line := range strings.Lines(output) {
		isCommand := strings.Contains(line, "lso-exporter repair")
		if end := line[max(0, len(line)-result.LongText-2):max(0, len(line)-2)]; len(end) == result.LongText && !isCommand && strings.Count(output, end) > 1 {
			s.t.Fatalf("%q is repeated in\n%s", end, output)
		}
	}
}

// readable runs a command like command, and returns both of its streams.
func (s *site) readable(status int, line string, texts ...string) string {
	s.t.Helper()
	got, stdout, stderr := s.start(s.t.Context(), line)
	output := stdout + stderr
	s.t.Logf("$ %s\n%s", line, output)
	if got != status {
		s.t.Fatalf("status %d, want %d", got, status)
	}
	for _, text := range texts {
		if !strings.Contains(output, text) {
			s.t.Fatalf("the output lacks %q", text)
		}
	}
	s.mustBeReadable(output)
	return output
}

func TestAHangOlderThanRetentionAsksNothing(t *testing.T) {
	for _, version := range []int{1, 2} {
		onHangingCommit(t, version, []string{"orders", "payments"}, func(n *numbered) {
			n.purge()
			n.deleteBefore("payments", -1)
			output := n.readable(0, repairHang, "Records saved to saved.jsonl: 0", "Not checked, because Kafka has deleted records: orders-0 at offset 0, payments-0 at offset 0")
			n.mustLack(output, restoreDeleted)
			for _, later := range []string{checkHang, repairHang, n.executing(checkHang), checkHang + " --range=payments:0:0"} {
				n.mustLack(n.readable(1, later, "have the application produce them again"), restoreDeleted)
			}
			n.command(0, "diagnose")
		})
	}
}

func TestABackupWithoutTheDeletedRecordsIsNotOffered(t *testing.T) {
	onOrders(t, func(s *site) {
		writer := s.writer("app")
		s.begin(writer, "orders", 0, 1)
		s.must(writer.ProduceSync(s.t.Context(), keyed("b", "kept")).FirstErr())
		s.endOffline(writer, kgo.TryCommit)
		s.compactStateLog()
		s.deleteBefore("orders", 1)
		s.mustLack(s.readable(1, repairHang+" --commit", "its backup may lack them"), restoreDeleted)
		s.mustLack(s.readable(1, repairHang), restoreDeleted)
		s.mustShow("orders", 0, "kept")
	})
}

func TestAnEmptyBackupIsNotOfferedAfterAFurtherDeletion(t *testing.T) {
	onHangingCommit(t, 2, []string{"orders"}, func(n *numbered) {
		n.purge()
		n.command(0, checkHang+" --save --backup=saved.jsonl", "saved.jsonl: 0")
		n.produce("orders", 0, 1)
		n.purge()
		n.mustLack(n.readable(0, repairHang, "already saved", "Wrote the ABORT marker"), restoreDeleted)
	})
}

func TestAProvenLossDoesNotAdviseAnEmptyBackup(t *testing.T) {
	onHangingCommit(t, 2, []string{"orders"}, func(n *numbered) {
		n.replaceExporter()
		n.exporter.await(has(outcomeSeries("committed", "none")))
		n.purge()
		proof := " --proof=" + n.exporter.base
		for _, line := range []string{repairHang, checkHang, repairHang} {
			n.mustLack(n.readable(1, line+proof, "have the application produce them again"), restoreDeleted)
		}
	})
}

func TestARewriteEndsWithTheCommandsForWhatItLeaves(t *testing.T) {
	for name, merge := range map[string]func(*numbered){
		"reprocessed": func(n *numbered) {
			for _, how := range []kgo.TransactionEndTry{kgo.TryCommit, kgo.TryAbort} {
				n.writeTo(map[kgo.TransactionEndTry]string{kgo.TryCommit: "hung", kgo.TryAbort: "withdrawn"}[how], withOffsets...)
				n.endOffline(n.producer, how)
			}
		},
		"unknown": func(n *numbered) {
			n.leaveOpen(n.producer, kgo.TryCommit, keyed("a", "proven"))
			n.command(0, "repair --all --save --backup=proof.jsonl")
			n.leaveOpen(n.producer, kgo.TryCommit, keyed("b", "hung"))
			n.restartProducer()
			n.compactStateLog()
		},
	} {
		t.Run(name, func(t *testing.T) {
			inDirectory(t, func(t *testing.T) {
				n := newNumbered(t, 2, fragile, "orders")
				merge(n)
				line, want := "repair --transactional-id=app --rewrite", []string{"hung"}
				if name == "unknown" {
					line, want = line+" --proof=proof.jsonl", []string{"proven", "hung"}
				}
				output := n.readable(0, n.executing(line), mustDecide)
				n.mustLack(n.readable(0, n.executing(printed(output, "--commit")[0])), mustDecide)
				n.mustShow("orders", 0, want...)
			})
		})
	}
}

func TestACommitMarkerOfUnknownOutcomeIsNoDecision(t *testing.T) {
	for part, answer := range map[string]string{"payments": " --commit", offsetsTopic: " --abort"} {
		onHangingCommit(t, 2, []string{"orders", part}, func(n *numbered) {
			if part == offsetsTopic { // the next commit does not replace it
				n.begin(n.producer, "payments", 0, 1)
				n.commitInput(n.producer, "payments", 1)
				n.end(n.producer, kgo.TryCommit)
			} else {
				n.endIn(part, kgo.TryCommit)
			}
			n.compactStateLog()
			n.readable(0, n.executing("repair --topic=orders"+answer), "Kafka cannot show whether the marker is right")
		})
	}
}

func TestARestoreSaysWhatRemainsInItsBackup(t *testing.T) {
	onOrders(t, func(s *site) {
		s.lose(keyed("a", "1"), keyed("b", "2"))
		s.readable(0, restoreAll+" --to=0", "remain in the backup: orders-0 at offset 0")
	})
}

func TestARestoreExplainsDeletedRecordsOnce(t *testing.T) {
	onHangingCommit(t, 2, []string{"orders", "payments"}, func(n *numbered) {
		n.command(0, "repair --all --save --backup=saved.jsonl")
		for _, topic := range n.topics {
			n.abortByHand(topic)
			n.deleteBefore(topic, -1)
		}
		n.readable(1, restoreAll, restoreDeleted, "Skipped 1: deleted, as above")
		n.readable(1, repairAll, restoreDeleted)
	})
}

func TestCompactedOffsetCommitsAreNoSignOfAnAbort(t *testing.T) {
	onHangingCommit(t, 2, withOffsets, func(n *numbered) {
		n.endIn(offsetsTopic, kgo.TryCommit)
		for setting, value := range map[string]string{"cleanup.policy": "compact", "segment.ms": "1000", "min.cleanable.dirty.ratio": "0", "delete.retention.ms": "1000"} {
			n.configure(offsetsTopic, setting, value)
		}
		for offset := range int64(4) {
			n.commit("billing", "orders", 0, offset)
			time.Sleep(20 * time.Second)
		}
		n.mustLack(n.readable(0, checkHang, "Compaction is usual there, and is no sign of an abort", mayDuplicate), "may have been aborted")
	})
}

func TestTheNoteOnExposedRecordsAllowsForStatus0(t *testing.T) {
	inDirectory(t, func(t *testing.T) {
		n := newNumbered(t, 2, fragile, "orders", "payments")
		n.writeTo("hung", n.topics...)
		n.endOffline(n.producer, kgo.TryAbort)
		n.endIn("payments", kgo.TryCommit)
		n.mustLack(n.readable(0, checkHang, "No command settles this"), "exits with 1")
	})
}

func TestTheQuestionOnOffsetCommitsSpeaksOfTheirGroup(t *testing.T) {
	onHangingCommit(t, 2, []string{offsetsTopic}, func(n *numbered) {
		n.compactStateLog()
		question := n.readable(0, "repair --all", "offset commits then take effect")
		for _, output := range []string{question, n.readable(0, n.only(question, "--commit")), n.readable(0, n.only(question, "--abort"))} {
			n.mustLack(strings.ReplaceAll(strings.ToLower(output), offsetsTopic, ""), "consumers")
		}
	})
}
