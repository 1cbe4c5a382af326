package outcomes

import (
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/recovery/inspect"
	"github.com/lso-exporter/lso-exporter/recovery/repair"
	"github.com/lso-exporter/lso-exporter/simbroker/commitlog"
	"github.com/lso-exporter/lso-exporter/simbroker/kafka"
	testkafka "github.com/lso-exporter/lso-exporter/test/kafka"
)

// plain writes batches of one record without a transaction.
func (w *world) plain(batches, bytes int) {
	for range batches {
		batch := commitlog.Build(commitlog.Producing{Producer: kafka.Producer{ID: kafka.NoProducerID, Epoch: kafka.NoProducerEpoch}, BaseSequence: -1},
			[]commitlog.Record{{TimestampMs: w.sim.Now().UnixMilli(), Value: make([]byte, bytes)}})
		resp := w.send(w.leader(target), &kmsg.ProduceRequest{Version: 11, Acks: -1, TimeoutMillis: 10_000,
			Topics: []kmsg.ProduceRequestTopic{{Topic: target, Partitions: []kmsg.ProduceRequestTopicPartition{{Records: batch.Raw}}}}})
		w.must(kerr.ErrorForCode(resp.(*kmsg.ProduceResponse).Topics[0].Partitions[0].ErrorCode))
	}
}

func fetchResult(err *kerr.Error) *kmsg.FetchResponse {
	var p kmsg.FetchResponseTopicPartition
	if err != nil {
		p.ErrorCode = err.Code
	}
	return &kmsg.FetchResponse{Topics: []kmsg.FetchResponseTopic{{Partitions: []kmsg.FetchResponseTopicPartition{p}}}}
}

// Each disturbance hits two of every three Fetch requests.
func TestReadsOnAProductionCluster(t *testing.T) {
	for name, disturb := range map[string]func(*world) *kmsg.FetchResponse{
		"throttled":               func(*world) *kmsg.FetchResponse { return &kmsg.FetchResponse{ThrottleMillis: 15_000} },
		"slow remote read":        func(*world) *kmsg.FetchResponse { return fetchResult(nil) },
		"remote reader pool full": func(*world) *kmsg.FetchResponse { return fetchResult(kerr.UnknownServerError) },
		"leader change":           func(w *world) *kmsg.FetchResponse { w.bounce(w.leader(target)); return nil },
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t, 0, settings{version2: true})
			w.write(elsewhere)
			w.hang(w.commit)
			fetches, began := 0, w.sim.Now()
			w.onFetch = func(*kmsg.FetchRequest) *kmsg.FetchResponse {
				fetches++
				if fetches%3 == 0 {
					return nil
				}
				return disturb(w)
			}
			if got := w.diagnose(); got.Outcome != lag.OutcomeCommitted || !strings.Contains(strings.Join(got.Evidence, " "), "elsewhere-0 has the transaction's COMMIT marker at offset 1") {
				t.Errorf("outcome %s: %q", got.Outcome, got.Evidence)
			}
			if waited := w.sim.Now().Sub(began); name == "throttled" && waited < time.Duration(fetches/3)*30*time.Second {
				t.Errorf("%d requests within %v ignore the throttle time", fetches, waited)
			}
			if l, err := inspect.Read(t.Context(), w.partition(target), inspect.Query{MaxBatches: 10}); err != nil || l.Summary.Open != 1 {
				t.Errorf("inspect: %+v, %v", l, err)
			}
			if _, err := w.repair(t.Context(), repair.Request{}, func() {}); err != nil || len(w.open) > 0 {
				t.Errorf("repair left %d records open: %v", len(w.open), err)
			}
		})
	}
}

func TestRepairReadsNoFurtherThanTheOpenRecords(t *testing.T) {
	w := newWorld(t, 0, settings{version2: true})
	w.hang(w.commit)
	w.plain(5, 900_000)
	const marker = 6 // which repair reads back
	w.onFetch = func(req *kmsg.FetchRequest) *kmsg.FetchResponse {
		if offset := req.Topics[0].Partitions[0].FetchOffset; req.Topics[0].Topic == target && offset > 0 && offset < marker {
			t.Errorf("a Fetch at offset %d", offset)
		}
		return nil
	}
	_, err := w.repair(t.Context(), repair.Request{}, func() {})
	w.must(err)
}

func TestInspectSurvivesRetention(t *testing.T) {
	w := newWorld(t, 0, settings{version2: true})
	w.plain(4, 900_000)
	p := w.partition(target)
	w.send(w.leader(target), &kmsg.DeleteRecordsRequest{Version: 1, TimeoutMillis: 10_000, Topics: []kmsg.DeleteRecordsRequestTopic{
		{Topic: target, Partitions: []kmsg.DeleteRecordsRequestTopicPartition{{Offset: 3}}}}})
	l, err := inspect.Read(t.Context(), p, inspect.Query{From: lag.KnownInt[int64](0), MaxBatches: 10})
	if err != nil || len(l.Batches) != 1 || l.LogStart != 3 || l.From != 3 || l.Summary.Compacted != 0 {
		t.Errorf("%+v, %v", l, err)
	}
}

func TestInspectFoldsAndFilters(t *testing.T) {
	w := newWorld(t, 0, settings{version2: true})
	w.write(target)
	w.plain(150, 1)
	w.commit()
	w.plain(1, 1)
	folded, err := inspect.Read(t.Context(), w.partition(target), inspect.Query{From: lag.KnownInt[int64](0), MaxBatches: 4, Fold: true})
	w.must(err)
	if text := strings.Join(strings.Fields(folded.Text()), " "); folded.Truncated || !strings.Contains(text, " 1-150 150 batches 150 ") || folded.Summary.Readable != 152 {
		t.Error(folded.Text())
	}
	own, err := inspect.Read(t.Context(), w.partition(target), inspect.Query{MaxBatches: 4, Producer: lag.KnownInt(w.ID)})
	w.must(err)
	if s := own.Summary; own.Truncated || len(own.Batches) != 2 || own.Batches[0].Status != inspect.Committed || s.Filtered != 151 || s.Compacted != 0 {
		t.Error(own.Text())
	}
}

func TestUnknownOutcomeNamesTheOtherPartitions(t *testing.T) {
	w := newWorld(t, 0, settings{version2: true, denied: true})
	w.write(elsewhere)
	w.add(target)
	w.produceAt(target, w.current, w.sim.Now()) // the search for a hint starts at this timestamp
	w.leaderless(w.commit)
	got := w.diagnose()
	if evidence := strings.Join(got.Evidence, " "); got.Outcome != lag.OutcomeUnknown || !strings.Contains(evidence, "also wrote to elsewhere-0") || !strings.Contains(evidence, "Not proof: elsewhere-0 has a COMMIT marker at offset 1") {
		t.Errorf("outcome %s: %s", got.Outcome, evidence)
	}
}

// The ID's producer ID is replaced by a later transaction, or by the hanging one itself. More state
// records follow a hang in epoch 0 than diagnose reads, so only repair proves its outcome.
func TestOutcomeAfterProducerIDRotation(t *testing.T) {
	testkafka.Long(t)
	for hangsAt, diagnosed := range map[int16]lag.Outcome{0: lag.OutcomeUnknown, 32000: lag.OutcomeCommitted, 32766: lag.OutcomeCommitted} {
		w := newWorld(t, 0, settings{version2: true})
		advance := func(done func() bool) {
			for !done() {
				w.must(w.exchange(coordinator, w.Init(transactionTimeout)))
			}
		}
		advance(func() bool { return w.Epoch == hangsAt })
		w.hang(w.commit)
		advance(func() bool { return w.Epoch == 0 })
		if got := w.transactions()[0]; got.Verdict != lag.Ownerless || got.Outcome != diagnosed {
			t.Errorf("epoch %d: %+v", hangsAt, got)
		}
		if _, err := w.repair(t.Context(), repair.Request{Marker: "ABORT", ProducerStopped: true}, func() {}); err == nil {
			t.Errorf("epoch %d: --abort was accepted", hangsAt)
		}
		_, err := w.repair(t.Context(), repair.Request{}, func() {})
		w.must(err)
	}
}
