package collector

import (
	"bytes"
	"context"
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/collector/internal/records"
	"github.com/lso-exporter/lso-exporter/internal/recordbatch"
	"github.com/lso-exporter/lso-exporter/lag"
)

// TestRecordsOfAFetchResponse counts what a read_committed consumer would get, by the
// client's algorithm (rule D6).
func TestRecordsOfAFetchResponse(t *testing.T) {
	aborted := func(producer, first int64) kmsg.FetchResponseTopicPartitionAbortedTransaction {
		return kmsg.FetchResponseTopicPartitionAbortedTransaction{ProducerID: producer, FirstOffset: first}
	}
	type list = []kmsg.FetchResponseTopicPartitionAbortedTransaction
	zstd, gzip, snappy, lz4 := kgo.ZstdCompression(), kgo.GzipCompression(), kgo.SnappyCompression(), kgo.Lz4Compression()
	broken := logOf(t, batchOf{base: 0, last: 3})
	broken[len(broken)-1]++ // of the checksummed bytes
	value := make([]byte, recordbatch.MaxDecompressedBytes/2)
	huge := logOf(t, batchOf{base: 0, last: 1, codec: &zstd, value: value})
	hugeWithGap := logOf(t, batchOf{base: 0, last: 3, offsets: []int64{0, 2, 3}, codec: &snappy, value: value[:recordbatch.SmallBuffer/2]})
	for _, c := range []struct {
		reason  string
		from    lag.Offset
		lso     lag.Offset
		log     []byte
		aborted list
		want    string // committed/all until
	}{
		{reason: "plain records", from: 0, lso: 4, log: logOf(t, batchOf{base: 0, last: 3}), want: "4/4 4"},
		{reason: "from the middle of a batch", from: 2, lso: 4, log: logOf(t, batchOf{base: 0, last: 3}), want: "2/2 4"},
		{reason: "a transaction marker is not a record", from: 3, lso: 4, log: logOf(t, batchOf{base: 3, last: 3, producer: 7, control: "commit"}), want: "0/0 4"},
		{reason: "a committed transaction", from: 0, lso: 4,
			log: logOf(t, batchOf{base: 0, last: 2, producer: 7}, batchOf{base: 3, last: 3, producer: 7, control: "commit"}), want: "3/3 4"},
		{reason: "an aborted transaction", from: 0, lso: 4, aborted: list{aborted(7, 0)},
			log: logOf(t, batchOf{base: 0, last: 2, producer: 7}, batchOf{base: 3, last: 3, producer: 7, control: "abort"}), want: "0/3 4"},
		{reason: "aborted, then committed by the same producer", from: 0, lso: 8, aborted: list{aborted(7, 0)},
			log: logOf(t, batchOf{base: 0, last: 2, producer: 7}, batchOf{base: 3, last: 3, producer: 7, control: "abort"},
				batchOf{base: 4, last: 6, producer: 7}, batchOf{base: 7, last: 7, producer: 7, control: "commit"}), want: "3/6 8"},
		{reason: "two transactions of one producer, both aborted, listed out of order", from: 0, lso: 6, aborted: list{aborted(7, 3), aborted(7, 0)},
			log: logOf(t, batchOf{base: 0, last: 1, producer: 7}, batchOf{base: 2, last: 2, producer: 7, control: "abort"},
				batchOf{base: 3, last: 4, producer: 7}, batchOf{base: 5, last: 5, producer: 7, control: "abort"}), want: "0/4 6"},
		{reason: "two producers, one aborts", from: 0, lso: 6, aborted: list{aborted(7, 0)},
			log: logOf(t, batchOf{base: 0, last: 1, producer: 7}, batchOf{base: 2, last: 3, producer: 8},
				batchOf{base: 4, last: 4, producer: 7, control: "abort"}, batchOf{base: 5, last: 5, producer: 8, control: "commit"}), want: "2/4 6"},
		{reason: "an aborted transaction that began before the position", from: 2, lso: 4, aborted: list{aborted(7, 0)},
			log: logOf(t, batchOf{base: 0, last: 2, producer: 7}, batchOf{base: 3, last: 3, producer: 7, control: "abort"}), want: "0/1 4"},
		{reason: "an aborted transaction beyond the response is listed too", from: 0, lso: 4, aborted: list{aborted(7, 90)},
			log: logOf(t, batchOf{base: 0, last: 2, producer: 7}, batchOf{base: 3, last: 3, producer: 7, control: "commit"}), want: "3/3 4"},
		{reason: "non-transactional records within another producer's aborted transaction", from: 0, lso: 5, aborted: list{aborted(7, 0)},
			log: logOf(t, batchOf{base: 0, last: 1, producer: 7}, batchOf{base: 2, last: 3}, batchOf{base: 4, last: 4, producer: 7, control: "abort"}), want: "2/4 5"},
		{reason: "compaction left gaps and empty batches", from: 0, lso: 9,
			log: logOf(t, batchOf{base: 0, last: 5, offsets: []int64{1, 4}}, batchOf{base: 6, last: 8, offsets: []int64{}}), want: "2/2 9"},
		{reason: "the last stable offset has moved on meanwhile", from: 0, lso: 2, log: logOf(t, batchOf{base: 0, last: 3}), want: "2/2 4"},
		{reason: "the response ends before the LSO", from: 0, lso: 9, log: logOf(t, batchOf{base: 0, last: 3}), want: "4/4 4"},
		{reason: "the response ends within a batch", from: 0, lso: 9, log: logOf(t, batchOf{base: 0, last: 3}, batchOf{base: 4, last: 8})[:100], want: "4/4 4"},
		{reason: "the response ends within its first batch", from: 0, lso: 4, log: logOf(t, batchOf{base: 0, last: 3})[:70], want: "0/0 0 large"},
		{reason: "zstd", from: 1, lso: 4, log: logOf(t, batchOf{base: 0, last: 3, codec: &zstd}), want: "3/3 4"},
		{reason: "gzip", from: 1, lso: 4, log: logOf(t, batchOf{base: 0, last: 3, codec: &gzip}), want: "3/3 4"},
		{reason: "snappy", from: 1, lso: 4, log: logOf(t, batchOf{base: 0, last: 3, codec: &snappy}), want: "3/3 4"},
		{reason: "lz4, aborted", from: 1, lso: 5, aborted: list{aborted(7, 0)},
			log: logOf(t, batchOf{base: 0, last: 3, producer: 7, codec: &lz4, value: bytes.Repeat([]byte("x"), 999)}, batchOf{base: 4, last: 4, producer: 7, control: "abort"}), want: "0/3 5"},
		{reason: "a batch that is damaged proves nothing", from: 0, lso: 4, log: broken, want: "other"},
		{reason: "the header counts a batch that is too large to decode", from: 1, lso: 2, log: huge, want: "1/1 2"},
		{reason: "it also counts a whole compacted batch", from: 0, lso: 4, log: hugeWithGap, want: "3/3 4"},
		{reason: "it gives a lower bound for a part of that batch", from: 2, lso: 4, log: hugeWithGap, want: "other, at least 1"},
		{reason: "that part may be a gap", from: 3, lso: 4, log: hugeWithGap, want: "other"},
		{reason: "a part of a compacted batch is decoded", from: 2, lso: 9, log: logOf(t, batchOf{base: 0, last: 8, offsets: []int64{1, 4, 5}, codec: &gzip}), want: "2/2 9"},
		{reason: "message format v1", from: 0, lso: 2, log: append(messageV1(0, kgo.CodecNone), messageV1(1, kgo.CodecNone)...), want: "2/2 2"},
		{reason: "message format v1, compressed", from: 0, lso: 4, log: messageV1(3, kgo.CodecGzip), want: "other, at least 1"},
		{reason: "nothing", from: 0, lso: 4, log: nil, want: "0/0 0 large"},
	} {
		t.Run(c.reason, func(t *testing.T) {
			sim := newCluster(t, 1)
			sim.emptyTopic("orders", 1).write(batchOf{last: int64(c.lso) - 1})
			edit(sim, func(r *kmsg.FetchResponse) {
				p := &r.Topics[0].Partitions[0]
				p.RecordBatches, p.AbortedTransactions = c.log, c.aborted
			})
			s := NewSweeper(sim, Options{Serial: true})
			s.advisor = fixed{fetches: []lag.WantedFetch{{Topic: "orders", From: c.from}}}
			got := partition(t, s.Sweep(t.Context()), "orders", 0).Fetches
			if len(got) != 1 || got[0].From != c.from {
				t.Fatalf("fetches %+v", got)
			}
			if text := showFetch(got[0]); text != c.want {
				t.Errorf("%s, want %s", text, c.want)
			}
		})
	}
}

func messageV1(offset int64, codec kgo.CompressionCodecType) []byte {
	const sizeAt, checksumAt, magicAt = 8, 12, 16
	raw := (&kmsg.MessageV1{Offset: offset, Magic: 1, Attributes: int8(codec), Value: []byte("value")}).AppendTo(nil)
	binary.BigEndian.PutUint32(raw[sizeAt:], uint32(len(raw)-checksumAt))
	binary.BigEndian.PutUint32(raw[checksumAt:], crc32.ChecksumIEEE(raw[magicAt:]))
	return raw
}

// A batch that cannot be decoded makes the readable lag unknown. The group's state stays known, and
// the next position is fetched without a pause.
func TestAnUndecodableBatchCostsOnlyTheCount(t *testing.T) {
	sim := newCluster(t, 1)
	sim.emptyTopic("orders", 1).write(batchOf{last: 3}).write(batchOf{last: 1})
	g := sim.group("g", 1).commit("orders", 0, 2)
	remove := edit(sim, func(r *kmsg.FetchResponse) { r.Topics[0].Partitions[0].RecordBatches = messageV1(3, kgo.CodecGzip) })
	runner := NewRunner(sim, Options{Serial: true, Period: 30 * time.Second, Now: stepping(), NoTimeIndex: true, Disabled: noLookUps})
	require := func(readable lag.OptionalInt[lag.Count]) {
		t.Helper()
		for range 10 {
			runner.Sweep(t.Context())
		}
		row, fetches := runner.View().Groups[0].Topics[0].Partitions[0], count(sim.take())["Fetch"]
		if !row.RecordSeen || row.Readable != readable || fetches != 1 || !runner.View().Complete() {
			t.Errorf("after %d fetches: %+v", fetches, row)
		}
	}
	require(lag.OptionalInt[lag.Count]{})
	remove()
	g.commit("orders", 0, 4)
	require(lag.KnownInt[lag.Count](2))
}

// showFetch renders a Fetch result.
func showFetch(f lag.Fetch) string {
	if f.Failed != "" && f.Committed > 0 {
		return fmt.Sprintf("%s, at least %d", f.Failed, f.Committed)
	}
	if f.Failed != "" {
		return string(f.Failed)
	}
	text := fmt.Sprintf("%d/%d %d", f.Committed, f.All, f.Until)
	if f.Large {
		text += " large"
	}
	return text
}

// fixed is an advisor that always returns the same requests.
type fixed struct {
	fetches []lag.WantedFetch
	dates   func(*lag.Sample) []lag.WantedDate
}

func (f fixed) WantFetches(*lag.Sample) []lag.WantedFetch { return f.fetches }

func (f fixed) WantEndings(*lag.Sample) []lag.WantedEnding { return nil }

func (f fixed) WantConfirmations(*lag.Sample) []lag.WantedConfirmation { return nil }

func (f fixed) SearchDates(*lag.Sample) func(*lag.Sample) []lag.WantedDate { return f.wantDates }

func (f fixed) wantDates(s *lag.Sample) []lag.WantedDate {
	if f.dates == nil {
		return nil
	}
	return f.dates(s)
}

// Fetches are limited to one request per leader, each partition once and a
// total size. Partitions with large batches come first.
func TestFetchesAreBounded(t *testing.T) {
	sim := newCluster(t, 2)
	sim.topic("orders", 400)
	var wants []lag.WantedFetch
	for i := range int32(400) {
		wants = append(wants, lag.WantedFetch{Topic: "orders", Partition: i, From: 1}, lag.WantedFetch{Topic: "orders", Partition: i, From: 2})
	}
	wants = slices.Insert(wants, 10, lag.WantedFetch{Topic: "orders", Partition: 397, From: 3, Large: true})
	var requests []*kmsg.FetchRequest
	sim.before = func(_ int32, req kmsg.Request) (kmsg.Response, error) {
		if r, ok := req.(*kmsg.FetchRequest); ok {
			requests = append(requests, r)
		}
		return nil, nil
	}
	s := NewSweeper(sim, Options{Serial: true})
	s.advisor = fixed{fetches: wants}
	s.Sweep(t.Context())
	if len(requests) != 2 {
		t.Fatalf("%d requests, want one a leader", len(requests))
	}
	for i, r := range requests {
		bytes, seen := int32(0), map[int32]bool{}
		for _, topic := range r.Topics {
			for _, p := range topic.Partitions {
				bytes += p.PartitionMaxBytes
				if seen[p.Partition] {
					t.Errorf("partition %d twice", p.Partition)
				}
				seen[p.Partition] = true
			}
		}
		if bytes > records.MaxFetchBytes || r.MaxBytes != records.MaxFetchBytes || r.MaxWaitMillis != 0 || r.MinBytes != 0 || r.IsolationLevel != 1 || r.SessionEpoch != -1 {
			t.Errorf("request %d asks for %d bytes: %+v", i, bytes, r)
		}
		if first := r.Topics[0].Partitions[0]; i == 1 && (first.Partition != 397 || first.FetchOffset != 3 || first.PartitionMaxBytes != records.LargeFetchBytes) {
			t.Errorf("the first is %+v", first)
		}
	}
}

// Without the Read ACL on a topic, its records are unknown and the error is
// counted. The Fetch is not retried every sweep.
func TestReadIsMissing(t *testing.T) {
	sim := newCluster(t, 1)
	sim.topic("orders", 1)
	sim.deny(kmsg.ACLOperationRead, onTopics, "orders")
	sim.group("g", 1).commit("orders", 0, 3)
	runner := NewRunner(sim, Options{Serial: true, Period: 30 * time.Second, Now: stepping(), NoTimeIndex: true, Disabled: noLookUps})
	for range 6 {
		runner.Sweep(t.Context())
	}
	row := runner.View().Groups[0].Topics[0].Partitions[0]
	if row.State != lag.StateUndetermined || row.Readable.IsKnown() {
		t.Errorf("state %s, readable %v", row.State, row.Readable)
	}
	if n := count(sim.take())["Fetch"]; n != 1 {
		t.Errorf("%d Fetch requests in 6 sweeps, want 1", n)
	}
}

// stepping returns a clock that advances one second per reading. A sweep then
// takes about a second per request, or half a minute.
func stepping() func() time.Time {
	now := time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)
	return func() time.Time {
		now = now.Add(time.Second)
		return now
	}
}

// TestIdleGroupsAtStartup checks that idle groups do not slow the first sweeps. 300
// have nothing left below the HWM, and 60 wait at an LSO. No Fetch is sent for them, no
// sweep waits, and no age is 0.
func TestIdleGroupsAtStartup(t *testing.T) {
	sim := newCluster(t, 3)
	topic := sim.calm("orders", 360)
	g := sim.group("g", 1)
	for i := range int32(360) {
		if i >= 300 {
			topic.block(i)
			g.commit("orders", i, 5)
		} else {
			topic.deleteRecords(i, 5)
			g.commit("orders", i, 1)
		}
	}
	sim.before = func(_ int32, req kmsg.Request) (kmsg.Response, error) {
		if req.Key() == kmsg.Fetch.Int16() {
			t.Error("a Fetch")
		}
		return nil, nil
	}
	runner := NewRunner(sim, Options{Serial: true, Now: stepping(), Disabled: noLookUps})
	for sweep := range 12 {
		runner.Sweep(context.Background())
		view := runner.View()
		rows := view.Groups[0].Topics[0].Partitions
		if len(rows) != 360 || !view.Complete() {
			t.Fatalf("sweep %d: %d rows, missed %v", sweep, len(rows), view.Missed)
		}
		for _, row := range rows {
			if row.LSOLag != lag.KnownInt(lag.Count(0)) || row.LSOLagFor.IsKnown() {
				t.Fatalf("sweep %d, partition %d: LSO lag %v, age %v", sweep, row.Partition, row.LSOLag, row.LSOLagFor)
			}
			if row.Partition < 300 && row.HWMLagFor.IsKnown() {
				t.Fatalf("sweep %d, partition %d: nothing is there, age %v", sweep, row.Partition, row.HWMLagFor)
			}
		}
	}
}

// A broker that does not respond to an optional request enters backoff for that
// request only.
func TestOptionalRequestFailuresAreIsolated(t *testing.T) {
	sim := newCluster(t, 2)
	sim.topic("orders", 2)
	requested := 0
	sim.before = func(broker int32, req kmsg.Request) (kmsg.Response, error) {
		if broker == 1 && req.Key() == kmsg.Fetch.Int16() {
			requested++
			return nil, context.DeadlineExceeded
		}
		return nil, nil
	}
	s := NewSweeper(sim, Options{Serial: true})
	s.advisor = fixed{fetches: []lag.WantedFetch{{Topic: "orders", Partition: 0, From: 1}, {Topic: "orders", Partition: 1, From: 1}}}
	sweeps := map[string]int{}
	for range 20 {
		sample := s.Sweep(t.Context())
		sweeps[missed(sample)]++
		for i := range 2 {
			if got := showOffsets(partition(t, sample, "orders", i)); got != "0 5 7 7" {
				t.Fatalf("partition %d: offsets %s", i, got)
			}
		}
		if n := len(partition(t, sample, "orders", 1).Fetches); n != 1 {
			t.Errorf("%d Fetches of the other broker", n)
		}
	}
	if want := map[string]int{"[broker 1: suspended 1]": 16, "[broker 1: timeout 1]": 4}; !maps.Equal(sweeps, want) || requested != 4 {
		t.Errorf("requested %d times, missed %v, want %v", requested, sweeps, want)
	}
}
