package main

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

	"github.com/lso-exporter/lso-exporter/internal/recovery/backup"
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
	compact := func(s *site) { s.configure("orders", "cleanup.policy", "compact") }
	for name, c := range map[string]struct {
		line   string
		change func(*site)
	}{
		"a rewrite in a compacted topic": {applyFromStream, compact},
		"a restore in a compacted topic": {restore, func(s *site) {
			s.abortByHand("orders")
			compact(s)
		}},
		"deleted originals": {restore, func(s *site) {
			s.abortByHand("orders")
			_, err := s.admin.DeleteRecords(s.t.Context(), kadm.OffsetsList{{Topic: "orders", At: 1}}.Offsets())
			s.must(err)
		}},
	} {
		t.Run(name, func(t *testing.T) {
			inDirectory(t, func(t *testing.T) {
				withoutScratch(t)
				s := newOrders(t)
				s.create("audit", fragile)
				s.leaveOpen(s.writer("other"), kgo.TryCommit, record("audit", 0, "needs only a marker"))
				s.merge("app", keyed("a", "1"))
				s.stdin = s.command(0, saveToStream)
				c.change(s)
				time.Sleep(time.Second)
				s.mustRefuse(c.line, s.stdin, "standalone exporter's pod")
				t.Setenv("TMPDIR", ".")
				s.start(t.Context(), c.line)
				s.mustShow("orders", 0, "1")
			})
		})
	}
}
