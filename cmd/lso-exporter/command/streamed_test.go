package command

import (
	"fmt"
	"os"
	"reflect"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/lso-exporter/lso-exporter/recovery/backup"
)

const saveToStream, applyFromStream = "repair --all --backup=-", "repair --all --backup=- --execute"

// withoutScratch makes every backup too large for a temporary copy, as a large one is in a sidecar.
func withoutScratch(t *testing.T) {
	t.Setenv("TMPDIR", os.DevNull)
	usual := backup.SharedMemoryBytes
	backup.SharedMemoryBytes = 0
	t.Cleanup(func() { backup.SharedMemoryBytes = usual })
}

// mustRefuse requires that a command fails with a text, and writes to no partition.
func (s *site) mustRefuse(line, stdin, text string) {
	s.t.Helper()
	ends := func() kadm.Offsets {
		listed, err := s.admin.ListEndOffsets(s.t.Context())
		s.must(err)
		return listed.Offsets()
	}
	before := ends()
	status, stdout, stderr := s.startWith(s.t.Context(), line, stdin)
	if after := ends(); status != 1 || !strings.Contains(stderr, text) || strings.Contains(stdout, "Nothing to repair") || !reflect.DeepEqual(before, after) {
		s.t.Fatalf("%s: status %d, offsets from %v to %v, want %q in\n%s%s", line, status, before, after, text, stdout, stderr)
	}
}

// mustRefuseDamage passes a command copies of a backup that are cut short, or whose last record is altered.
func (s *site) mustRefuseDamage(line, saved string) {
	s.t.Helper()
	s.t.Log("damaged backups on standard input")
	lastLine := strings.LastIndex(saved, `{"type":"end"`)
	for _, length := range []int{0, lastLine - 10, lastLine} {
		s.mustRefuse(line, saved[:length], "incomplete")
	}
	const value = `"value":"`
	at := strings.LastIndex(saved, value) + len(value)
	altered := saved[:at] + "AAAA" + saved[at:]
	s.mustRefuse(line, altered, "checksum does not match")
	// Version 3 has no checksums, so only Kafka's records reveal the change.
	unchecked := regexp.MustCompile(`(?m),"crc32c":"\w+"}$`).ReplaceAllString(strings.ReplaceAll(altered, `"version":4`, `"version":3`), "}")
	s.mustRefuse(line, unchecked, "the backup differs from")
}

func TestARewriteOfSeveralBlocksNeedsNoFile(t *testing.T) {
	inDirectory(t, func(t *testing.T) {
		withoutScratch(t)
		backup.SharedMemoryBytes = 200_000 // the copy is given up within a line
		s := newOrders(t)
		var records []*kgo.Record
		var values []string
		for n := range 20 {
			values = append(values, fmt.Sprintf("%090000d", n))
			records = append(records, keyed("a", values[n]))
		}
		records[1].Key, records[2].Key, records[3].Headers = nil, []byte{}, []kgo.RecordHeader{{Key: "\xff"}, {Value: []byte{}}}
		s.merge("app", records...)
		s.stdin = s.command(0, saveToStream)
		s.command(0, "restore --verify --backup=-", "complete")
		s.mustRefuseDamage(applyFromStream, s.stdin)
		s.command(0, applyFromStream, "produced again: 20")
		s.command(0, applyFromStream, "Nothing to repair")
		s.mustShow("orders", 0, values...)
	})
}

func TestWhatNeedsAFileFailsBeforeItWrites(t *testing.T) {
	const restore = "restore --execute --backup=-"
	onOrders(t, func(s *site) {
		withoutScratch(s.t)
		s.create("audit", fragile)
		s.leaveOpen(s.writer("app"), kgo.TryCommit, record("audit", 0, "retained"), keyed("a", "1"))
		s.stdin = s.command(0, saveToStream)
		s.abortByHand("audit")
		s.abortByHand("orders")
		s.deleteBefore("orders", 1)
		s.mustRefuse(restore, s.stdin, "standalone exporter's pod")
		s.command(0, restore+" --source-topic=audit")
		s.t.Setenv("TMPDIR", ".")
		s.command(0, restore)
		s.mustShow("audit", 0, "retained")
		s.mustShow("orders", 0, "1")
	})
}

func TestAChangelogNeedsNoFile(t *testing.T) {
	const save = "repair --transactional-id=app --range=output:0:0 --backup=-"
	onOrders(t, func(s *site) {
		withoutScratch(s.t)
		s.create("output", fragile)
		s.configure("orders", "cleanup.policy", "compact")
		s.leaveOpen(s.writer("app"), kgo.TryCommit, record("output", 0, "result"), keyed("a", "1"))
		s.abortByHand("output")
		s.abortByHand("orders")
		s.stdin = s.command(0, save)
		s.mustRefuseDamage(save+" --execute", s.stdin)
		s.command(0, save+" --execute")
		s.mustShow("output", 0, "result")
		s.mustShow("orders", 0, "1")
	})
}

func TestAPurgedOrCompactedPartitionStopsNoOtherMarker(t *testing.T) {
	for _, remove := range []func(*site){(*site).purge, (*site).compact} {
		onOrders(t, func(s *site) {
			withoutScratch(s.t)
			s.create("output", fragile)
			writer := s.writer("app")
			s.leaveOpen(writer, kgo.TryCommit, record("output", 0, "result"), keyed("roll", "1"))
			s.stdin = s.command(0, saveToStream)
			s.transact(writer, kgo.TryCommit)
			time.Sleep(time.Second)
			remove(s)
			s.mustLack(s.command(0, applyFromStream, "Wrote the COMMIT marker", "deleted the saved records of orders-0"), isComplete)
			s.mustShow("output", 0, "result")
		})
	}
}
