package recovery_test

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
	"github.com/lso-exporter/lso-exporter/test/harness"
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
func mustRefuse(s *harness.Site, line, stdin, text string) {
	s.T.Helper()
	ends := func() kadm.Offsets {
		listed, err := s.Admin.ListEndOffsets(s.T.Context())
		s.Must(err)
		return listed.Offsets()
	}
	before := ends()
	status, stdout, stderr := s.RunWith(s.T.Context(), line, stdin)
	if after := ends(); status != 1 || !strings.Contains(stderr, text) || strings.Contains(stdout, "Nothing to repair") || !reflect.DeepEqual(before, after) {
		s.T.Fatalf("%s: status %d, offsets from %v to %v, want %q in\n%s%s", line, status, before, after, text, stdout, stderr)
	}
}

// mustRefuseDamage passes a command copies of a backup that are cut short, or whose last record is altered.
func mustRefuseDamage(s *harness.Site, line, saved string) {
	s.T.Helper()
	s.T.Log("damaged backups on standard input")
	lastLine := strings.LastIndex(saved, `{"type":"end"`)
	for _, length := range []int{0, lastLine - 10, lastLine} {
		mustRefuse(s, line, saved[:length], "incomplete")
	}
	const value = `"value":"`
	at := strings.LastIndex(saved, value) + len(value)
	altered := saved[:at] + "AAAA" + saved[at:]
	mustRefuse(s, line, altered, "checksum does not match")
	// Version 3 has no checksums, so only Kafka's records reveal the change.
	unchecked := regexp.MustCompile(`(?m),"crc32c":"\w+"}$`).ReplaceAllString(strings.ReplaceAll(altered, `"version":4`, `"version":3`), "}")
	mustRefuse(s, line, unchecked, "the backup differs from")
}

func TestARewriteOfSeveralBlocksNeedsNoFile(t *testing.T) {
	harness.InDirectory(t, func(t *testing.T) {
		withoutScratch(t)
		backup.SharedMemoryBytes = 200_000 // the copy is given up within a line
		s := harness.NewOrders(t)
		var records []*kgo.Record
		var values []string
		for n := range 20 {
			values = append(values, fmt.Sprintf("%090000d", n))
			records = append(records, harness.Keyed("a", values[n]))
		}
		records[1].Key, records[2].Key, records[3].Headers = nil, []byte{}, []kgo.RecordHeader{{Key: "\xff"}, {Value: []byte{}}}
		merge(s, "app", records...)
		s.Stdin = s.Command(0, saveToStream)
		s.Command(0, "restore --verify --backup=-", "complete")
		mustRefuseDamage(s, applyFromStream, s.Stdin)
		s.Command(0, applyFromStream, "produced again: 20")
		s.Command(0, applyFromStream, "Nothing to repair")
		mustShow(s, "orders", 0, values...)
	})
}

func TestWhatNeedsAFileFailsBeforeItWrites(t *testing.T) {
	const restore = "restore --execute --backup=-"
	onOrders(t, func(s *harness.Site) {
		withoutScratch(s.T)
		s.Create("audit", harness.Fragile)
		s.LeaveOpen(s.Writer("app"), kgo.TryCommit, harness.Record("audit", 0, "retained"), harness.Keyed("a", "1"))
		s.Stdin = s.Command(0, saveToStream)
		abortByHand(s, "audit")
		abortByHand(s, "orders")
		deleteBefore(s, "orders", 1)
		mustRefuse(s, restore, s.Stdin, "standalone exporter's pod")
		s.Command(0, restore+" --source-topic=audit")
		s.T.Setenv("TMPDIR", ".")
		s.Command(0, restore)
		mustShow(s, "audit", 0, "retained")
		mustShow(s, "orders", 0, "1")
	})
}

func TestAChangelogNeedsNoFile(t *testing.T) {
	const save = "repair --transactional-id=app --range=output:0:0 --backup=-"
	onOrders(t, func(s *harness.Site) {
		withoutScratch(s.T)
		s.Create("output", harness.Fragile)
		s.Configure("orders", "cleanup.policy", "compact")
		s.LeaveOpen(s.Writer("app"), kgo.TryCommit, harness.Record("output", 0, "result"), harness.Keyed("a", "1"))
		abortByHand(s, "output")
		abortByHand(s, "orders")
		s.Stdin = s.Command(0, save)
		mustRefuseDamage(s, save+" --execute", s.Stdin)
		s.Command(0, save+" --execute")
		mustShow(s, "output", 0, "result")
		mustShow(s, "orders", 0, "1")
	})
}

func TestAPurgedOrCompactedPartitionStopsNoOtherMarker(t *testing.T) {
	for _, remove := range []func(*harness.Site){purge, compact} {
		onOrders(t, func(s *harness.Site) {
			withoutScratch(s.T)
			s.Create("output", harness.Fragile)
			writer := s.Writer("app")
			s.LeaveOpen(writer, kgo.TryCommit, harness.Record("output", 0, "result"), harness.Keyed("roll", "1"))
			s.Stdin = s.Command(0, saveToStream)
			transact(s, writer, kgo.TryCommit)
			time.Sleep(time.Second)
			remove(s)
			s.MustLack(s.Command(0, applyFromStream, "Wrote the COMMIT marker", "deleted the saved records of orders-0"), isComplete)
			mustShow(s, "output", 0, "result")
		})
	}
}
