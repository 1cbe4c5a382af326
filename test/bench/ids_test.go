package bench

import (
	"context"
	"fmt"
	"net/http/httptest"
	"runtime"
	"runtime/debug"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/collector"
	"github.com/lso-exporter/lso-exporter/judge"
	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/metrics"
	"github.com/lso-exporter/lso-exporter/simbroker"
	"github.com/lso-exporter/lso-exporter/test/internal/inprocess"
	"github.com/lso-exporter/lso-exporter/test/internal/rawclient"
	"github.com/lso-exporter/lso-exporter/test/kit"
)

const (
	// knownIDs is the number of transactional IDs in the cluster. A sink can create thousands per
	// hour.
	knownIDs = 200_000

	// statePartitions is how many partitions __transaction_state has.
	statePartitions = 6

	// warmUp is the number of IDs that block a partition before the first heap measurement.
	warmUp = 200
)

// idOf returns the nth transactional ID, modulo knownIDs.
func idOf(n int) string {
	n %= knownIDs
	return fmt.Sprintf("Source: Custom Source -> Sink: Unnamed-%032d-%d", n, n%7)
}

// application returns the part of such an ID before its number.
func application(id string) string { return id[:strings.IndexByte(id, '-')] }

// known is a collector.Client of a simulated cluster with knownIDs transactional IDs.
type known struct {
	inprocess.Client
	b      *testing.B
	nodes  map[int]int32 // coordinators, by partition of __transaction_state
	groups []int32       // the coordinators of groups, by number
	listed bool          // all IDs were listed
}

// newKnown starts the cluster and initializes all IDs. Its two groups use different partitions of
// __consumer_offsets.
func newKnown(b *testing.B) *known {
	sim, err := simbroker.Start(simbroker.Config{
		Brokers: brokers, Seed: 1, Clock: simbroker.Simulated(time.Unix(1_800_000_000, 0)),
		Properties: map[string]string{
			"transaction.state.log.num.partitions": fmt.Sprint(statePartitions), "transaction.state.log.replication.factor": "1",
			"transaction.state.log.min.isr": "1", "offsets.topic.num.partitions": "6", "offsets.topic.replication.factor": "1",
		},
	})
	must(b, err)
	b.Cleanup(func() { sim.Close() })
	k := &known{Client: inprocess.Client{Cluster: sim, Bootstrap: []int32{1}}, b: b, nodes: make(map[int]int32)}
	for i := 0; len(k.nodes) < statePartitions; i++ {
		if p := int(lag.CoordinatorPartition(idOf(i), statePartitions)); k.nodes[p] == 0 {
			k.nodes[p] = k.coordinator(1, idOf(i))
		}
	}
	k.groups = []int32{k.coordinator(0, groupOf(0)), k.coordinator(0, groupOf(1))}
	for i := range knownIDs {
		k.initialize(idOf(i))
	}
	k.sender().Create(kit.Sized("t", 1, 1))
	return k
}

func (k *known) sender() kit.Client { return kit.Client{T: k.b, Cluster: k.Cluster} }

// groupOf returns one of the two groups.
func groupOf(n int) string { return "g" + string(rune('0'+n%2)) }

func (k *known) coordinator(kind int8, key string) int32 {
	req := kmsg.NewPtrFindCoordinatorRequest()
	req.CoordinatorType, req.CoordinatorKeys = kind, []string{key}
	return kit.Send(k.sender(), 1, req, 4, func(r *kmsg.FindCoordinatorResponse) int16 { return r.Coordinators[0].ErrorCode }).Coordinators[0].NodeID
}

func (k *known) of(id string) int32 {
	return k.nodes[int(lag.CoordinatorPartition(id, statePartitions))]
}

func (k *known) initialize(id string) *rawclient.Producer {
	p := &rawclient.Producer{TransactionalID: id, Protocol2: true}
	req := p.Init(10 * time.Minute)
	kit.Send(k.sender(), k.of(id), req, req.Version, p.Apply)
	return p
}

// hold opens a transaction of the nth ID, which blocks its group's partition of
// __consumer_offsets. It returns a function that aborts the transaction.
func (k *known) hold(n int) (end func()) {
	id := idOf(n)
	producer := k.initialize(id)
	req := kmsg.NewPtrTxnOffsetCommitRequest()
	req.TransactionalID, req.Group, req.ProducerID, req.ProducerEpoch, req.Generation = id, groupOf(n), producer.ID, producer.Epoch, -1
	p := kmsg.NewTxnOffsetCommitRequestTopicPartition()
	p.Offset = 1
	req.Topics = []kmsg.TxnOffsetCommitRequestTopic{{Topic: "t", Partitions: []kmsg.TxnOffsetCommitRequestTopicPartition{p}}}
	kit.Send(k.sender(), k.groups[n%2], req, 5, func(r *kmsg.TxnOffsetCommitResponse) int16 { return r.Topics[0].Partitions[0].ErrorCode })
	return func() {
		req := producer.End(false)
		kit.Send(k.sender(), k.of(id), req, req.Version, producer.Apply)
		k.Cluster.Advance(50 * time.Millisecond) // its marker is written
	}
}

// Request implements collector.Client.
func (k *known) Request(ctx context.Context, broker int32, req kmsg.Request) (kmsg.Response, error) {
	if r, ok := req.(*kmsg.ListTransactionsRequest); ok && len(r.ProducerIDFilters) == 0 {
		k.listed = true
	}
	return k.Client.Request(ctx, broker, req)
}

// heldExporter monitors partitions that successive transactions block.
type heldExporter struct {
	k          *known
	runner     *collector.Runner
	exposition *metrics.Exposition
	end        func() // ends the latest transaction

	sweeping, censuses time.Duration // total time of the sweeps without and with an ID count
	counted            int           // sweeps with an ID count
}

func newHeldExporter(k *known) *heldExporter {
	e := &heldExporter{k: k, end: k.hold(0)}
	e.runner = collector.NewRunner(k, collector.Options{
		LookUpAfter: time.Nanosecond, Now: k.Cluster.Now, Serial: true, CensusPeriod: 30 * time.Minute, Application: application,
	})
	e.exposition = metrics.NewExposition(metrics.Options{Now: k.Cluster.Now})
	j := judge.New(judge.Options{})
	e.runner.Subscribe(func(view *lag.View) { e.exposition.Publish(j.Next(view)) })
	e.sweep() // the next sweep then finds the LSO stalled
	return e
}

func (e *heldExporter) sweep() {
	e.k.listed = false
	begun := time.Now()
	e.runner.Sweep(context.Background())
	took := time.Since(begun)
	if view := e.runner.View(); !view.Complete() {
		e.k.b.Fatalf("the sweep missed %v", view.Missed)
	}
	if e.k.listed {
		e.censuses += took
		e.counted++
	} else {
		e.sweeping += took
	}
	e.k.Cluster.Advance(10 * time.Second)
}

// next begins the transaction of the n-th ID in the free partition, sweeps and scrapes. The
// previous ID has held the other partition for one sweep, so it must be the only blocker.
func (e *heldExporter) next(n int) {
	end := e.k.hold(n)
	e.sweep()
	if got, want := blockingIDs(e.runner.View()), []string{idOf(n - 1)}; !slices.Equal(got, want) {
		e.k.b.Fatalf("blockers %q, want %q", got, want)
	}
	w := httptest.NewRecorder()
	e.exposition.ServeHTTP(w, httptest.NewRequest("GET", "/metrics", nil))
	// After the first transaction in each partition, they are ordinary.
	if n > len(e.k.groups) && strings.Contains(w.Body.String(), idOf(n-1)) {
		e.k.b.Fatalf("the ordinary transaction of %s has a series", idOf(n-1))
	}
	e.end()
	e.end = end
}

func blockingIDs(view *lag.View) (ids []string) {
	for _, topic := range view.Topics {
		for _, p := range topic.Partitions {
			if p.Blocker != nil {
				ids = append(ids, p.Blocker.TransactionalID)
			}
		}
	}
	return ids
}

// size releases an exporter and returns the heap that this frees.
func size(e **heldExporter) float64 {
	(*e).end()
	with := heap()
	runtime.KeepAlive(*e)
	*e = nil
	return with - heap()
}

// heap returns the live heap after pools are cleared.
func heap() float64 {
	for range 3 {
		runtime.GC()
	}
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	return float64(m.HeapAlloc)
}

// BenchmarkTransactionalIDs measures a sweep and a scrape of a cluster with 200,000 transactional
// IDs. In each sweep, a new ID blocks a partition and the previous one is looked up. Every 180th
// sweep counts all IDs. Ordinary transactions get no series. The exporter's final heap must match
// its heap after warmUp IDs. -benchtime 200000x uses every ID.
func BenchmarkTransactionalIDs(b *testing.B) {
	defer debug.SetGCPercent(debug.SetGCPercent(400)) // the simulator owns most of the live heap
	begun := time.Now()
	k := newKnown(b)
	b.Logf("%d producers initialized in %v", knownIDs, time.Since(begun).Round(time.Millisecond))
	short := newHeldExporter(k)
	for n := 1; n <= warmUp; n++ {
		short.next(n)
	}
	before := size(&short)
	long := newHeldExporter(k)
	n := 0
	for b.Loop() {
		n++
		long.next(n)
	}
	for ; n < warmUp; n++ {
		long.next(n + 1)
	}
	b.ReportMetric(float64(long.sweeping.Microseconds())/float64(n+1-long.counted)/1000, "sweep-ms")
	b.ReportMetric(float64(long.censuses.Microseconds())/float64(long.counted)/1000, "census-ms")
	after := size(&long)
	b.ReportMetric(before/1024, "KiB-before")
	b.ReportMetric(after/1024, "KiB-after")
	if grown := after - before; grown > 1<<20 {
		b.Errorf("after %d ids %.0f bytes more live on the heap than after %d", n, grown, warmUp)
	}
}
