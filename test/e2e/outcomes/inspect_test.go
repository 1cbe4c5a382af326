package outcomes

import (
	"archive/tar"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/recovery/inspect"
	"github.com/lso-exporter/lso-exporter/simbroker"
	"github.com/lso-exporter/lso-exporter/simbroker/control"
	"github.com/lso-exporter/lso-exporter/test/kafka"
)

const firstSegment = "orders-0/00000000000000000000"

// interleave writes overlapping transactions, some of them behind an open one.
func (l *live) interleave() {
	l.create(target, []int32{1})
	compressible := strings.Repeat("secret\x1b", 100)
	a := l.begin(l.writer("a"), target, compressible, compressible) // 0-1
	b := l.begin(l.writer("b"), target, "v")                        // 2
	l.write(l.client(kgo.DisableIdempotentWrite()), target, "v")    // 3
	l.end(b, kgo.TryAbort)                                          // 4
	l.end(a, kgo.TryCommit)                                         // 5
	l.begin(a, target, "v")                                         // 6
	l.end(l.begin(b, target, "v"), kgo.TryCommit)                   // 7-8
	l.end(l.begin(b, target, "v"), kgo.TryAbort)                    // 9-10
}

// inspect requires the first letter of each offset's status, in upper case for markers.
func (l *live) inspect(want string, flags ...string) (listing inspect.Listing) {
	l.t.Helper()
	l.must(json.Unmarshal([]byte(l.run(0, "", append([]string{"inspect", "--topic=orders", "--partition=0", "--output=json"}, flags...)...)), &listing))
	got := ""
	for _, b := range listing.Batches {
		if b.Control {
			got += string(b.Marker[:1])
		} else {
			got += strings.Repeat(string(b.Status[:1]), int(b.Count))
		}
	}
	if got != want {
		l.t.Errorf("inspect %s lists %s, want %s", flags, got, want)
	}
	return listing
}

const interleaved = "ccanACocCaA"

func TestInspectCommand(t *testing.T) {
	t.Parallel()
	l, sim := onSimulator(t)
	l.interleave()
	all := l.inspect(interleaved)
	if want := (inspect.Summary{Offsets: 11, Readable: 4, Open: 1, Aborted: 2, Markers: 4, UnreadableShare: new(6.0 / 11)}); !reflect.DeepEqual(all.Summary, want) {
		t.Errorf("summary %+v, want %+v", all.Summary, want)
	}
	l.inspect("cca", "--to=2") // the markers are outside the range
	l.inspect("", "--from=11")
	if page := l.inspect("ACoc", "--max-batches=4"); !page.Truncated || page.Next != 8 {
		t.Errorf("truncated %t, next offset %d", page.Truncated, page.Next)
	}
	text := func(status int, want string, flags ...string) string {
		return l.run(status, want, append([]string{"inspect", "--topic=orders", "--partition=0"}, flags...)...)
	}
	if out := text(0, "open  <- LSO"); strings.Contains(out, "secret") || all.Batches[0].Records != nil {
		t.Errorf("record contents without --records:\n%s", out)
	}
	text(0, `offset 1: key=null value="secret\x1b`, "--records")
	text(1, "the high watermark is 11", "--from=12")
	text(2, "invalid range", "--from=5", "--to=4")
	l.run(1, "not found", "inspect", "--topic=order", "--partition=0")
	l.run(1, "no partition 1", "inspect", "--topic=orders", "--partition=1")
	l.checkExportSizes(sim, all)
}

func TestInspectCountsCompactedOffsets(t *testing.T) {
	w := newWorld(t, 0, settings{version2: true, compacted: true})
	for range 20 {
		w.write(target)
		w.commit()
	}
	listing, err := inspect.Read(t.Context(), w.partition(stateTopic), inspect.Query{From: lag.KnownInt[int64](0), MaxBatches: 100, Records: true})
	w.must(err)
	var left int64
	for _, b := range listing.Batches {
		left += int64(len(b.Records))
	}
	const written = 1 + 20*3 // the initialization, and three records per transaction
	if s := listing.Summary; left == written || s.Readable != left || s.Compacted != written-left {
		t.Errorf("summary %+v with %d records left", s, left)
	}
}

func get(sim *simbroker.Cluster, path string) *httptest.ResponseRecorder {
	response := httptest.NewRecorder()
	control.Handler(sim).ServeHTTP(response, httptest.NewRequest(http.MethodGet, path, nil))
	return response
}

// export unpacks the simulator's export into a new directory.
func (l *live) export(sim *simbroker.Cluster) string {
	dir := l.t.TempDir()
	l.must(os.Mkdir(filepath.Join(dir, "orders-0"), 0o755))
	for archive := tar.NewReader(get(sim, "/export/orders/0").Body); ; {
		header, err := archive.Next()
		if err == io.EOF {
			return dir
		}
		l.must(err)
		data, err := io.ReadAll(archive)
		l.must(err)
		l.must(os.WriteFile(filepath.Join(dir, header.Name), data, 0o644))
	}
}

func (l *live) checkExportSizes(sim *simbroker.Cluster, listing inspect.Listing) {
	dir, sizes := l.export(sim), map[string]int{".txnindex": 2 * 34}
	for _, b := range listing.Batches {
		sizes[".log"] += b.Size
	}
	for suffix, want := range sizes {
		if data, err := os.ReadFile(filepath.Join(dir, firstSegment+suffix)); len(data) != want {
			l.t.Errorf("%s has %d bytes, want %d: %v", suffix, len(data), want, err)
		}
	}
	l.must(sim.Stop(1))
	for path, want := range map[string]int{"orders/0": 409, "orders/1": 404, "order/0": 404, "orders/-1": 400} {
		if got := get(sim, "/export/"+path).Code; got != want {
			l.t.Errorf("export of %s: status %d, want %d", path, got, want)
		}
	}
}

func TestDumpLogAgreesOnKafka(t *testing.T) {
	l := onKafka(t)
	l.interleave()
	dirs, err := l.admin.DescribeBrokerLogDirs(l.ctx, 1, nil)
	l.must(err)
	l.compareWithDump(dirs.Sorted()[0].Dir)
}

func TestDumpLogReadsTheExport(t *testing.T) {
	kafka.Long(t)
	kafka.Version(t)
	l, sim := onSimulator(t)
	l.interleave()
	l.compareWithDump(l.export(sim))
}

func orMinusOne[T int16 | int32 | int64](n *T) T {
	if n == nil {
		return -1
	}
	return *n
}

// compareWithDump checks every field of every batch against kafka-dump-log.sh.
func (l *live) compareWithDump(dir string) {
	class, segment := kafka.Tools["kafka-dump-log.sh"], filepath.Join(dir, firstSegment)
	if strings.HasPrefix(kafka.Version(l.t), "3.") {
		class = "kafka.tools.DumpLogSegments"
	}
	cmd, err := kafka.Command(l.ctx, kafka.Version(l.t), class, "--deep-iteration", "--files", segment+".log,"+segment+".txnindex")
	l.must(err)
	dump, err := cmd.Output()
	l.must(err)
	batches := l.inspect(interleaved).Batches
	aborter := *batches[len(batches)-1].ProducerID
	patterns := []string{fmt.Sprintf(`producerId: %d firstOffset: 2 lastOffset: 4 lastStableOffset: 0\n.*producerId: %[1]d firstOffset: 9 lastOffset: 10 lastStableOffset: 6`, aborter)}
	for _, b := range batches {
		pattern := fmt.Sprintf(`baseOffset: %d lastOffset: %d count: %d baseSequence: %d .* producerId: %d producerEpoch: %d partitionLeaderEpoch: %d isTransactional: %t isControl: %t .* CreateTime: %d size: %d .* isvalid: true`,
			b.BaseOffset, b.LastOffset, b.Count, orMinusOne(b.BaseSequence), orMinusOne(b.ProducerID), orMinusOne(b.ProducerEpoch),
			b.LeaderEpoch, b.Status != inspect.NonTransactional, b.Control, b.TimestampMs, b.Size)
		if b.Control {
			pattern += fmt.Sprintf(`\n.* endTxnMarker: %s coordinatorEpoch: %d\n`, b.Marker, *b.CoordinatorEpoch)
		}
		patterns = append(patterns, pattern)
	}
	for _, pattern := range patterns {
		if !regexp.MustCompile(pattern).Match(dump) || strings.Count(string(dump), "baseOffset:") != len(batches) {
			l.t.Fatalf("want %d batches and %s in\n%s", len(batches), pattern, dump)
		}
	}
}
