package witness_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/test/oracle"
	"github.com/lso-exporter/lso-exporter/test/witness"
)

// TestAbortOfUnacknowledgedTransaction checks that InitProducerId may abort a
// transaction that was opened by an AddPartitionsToTxn without a response. The abort
// writes a marker, which the oracle must allow in that case only.
func TestAbortOfUnacknowledgedTransaction(t *testing.T) {
	at := func(second int) time.Time { return time.Date(2026, 1, 1, 0, 0, second, 0, time.UTC) }
	type step func(*witness.Witness)
	exchange := func(second int, req kmsg.Request, resp kmsg.Response) step {
		return func(w *witness.Witness) { w.Exchange(at(second), at(second).Add(time.Millisecond), req, resp) }
	}
	initRequest := &kmsg.InitProducerIDRequest{TransactionalID: new("id"), TransactionTimeoutMillis: 600_000}
	initialized := &kmsg.InitProducerIDResponse{ProducerID: 7}
	addRequest := &kmsg.AddPartitionsToTxnRequest{Version: 3, ProducerID: 7,
		Topics: []kmsg.AddPartitionsToTxnRequestTopic{{Topic: "t", Partitions: []int32{0}}}}
	var (
		added = exchange(2, addRequest, &kmsg.AddPartitionsToTxnResponse{Topics: []kmsg.AddPartitionsToTxnResponseTopic{
			{Topic: "t", Partitions: []kmsg.AddPartitionsToTxnResponseTopicPartition{{}}}}})
		committed    = exchange(3, &kmsg.EndTxnRequest{ProducerID: 7, Commit: true}, &kmsg.EndTxnResponse{})
		addTimedOut  = exchange(4, addRequest, nil)
		initRejected = exchange(5, initRequest, &kmsg.InitProducerIDResponse{ErrorCode: kerr.ConcurrentTransactions.Code})
		initTimedOut = exchange(5, initRequest, nil)
		initRetried  = exchange(6, initRequest, initialized)
	)
	for _, tt := range []struct {
		name  string
		steps []step
		want  []int // the possible log end offsets
	}{
		{"first transaction", []step{addTimedOut, initRejected, initRetried}, []int{0, 1}},
		{"later transaction", []step{added, committed, addTimedOut, initRejected, initRetried}, []int{0, 1, 2}},
		{"no response to InitProducerId", []step{addTimedOut, initTimedOut, initRetried}, []int{0, 1}},
		{"AddPartitionsToTxn times out after the abort", []step{initRejected, initRetried, addTimedOut}, []int{0, 1}},
		{"no InitProducerId", []step{addTimedOut}, []int{0}},
		{"no transaction", []step{initRejected, initRetried}, []int{0}},
		{"committed transaction", []step{added, committed, initRejected, initRetried}, []int{1}},
	} {
		w := witness.New([]int32{1}, oracle.Timing{}, at(0))
		w.Add(oracle.Act{Kind: oracle.CreateTopic, Sent: at(0), Answered: at(0), Topic: "t", Replicas: [][]int32{{1}}})
		exchange(1, initRequest, initialized)(w)
		for _, do := range tt.steps {
			do(w)
		}
		truth, err := oracle.Learn(w.Acts())
		if err != nil {
			t.Fatal(err)
		}
		var got []int
		for end := range 4 {
			text := fmt.Appendf(nil, "kafka_partition_log_end_offset{topic=\"t\",partition=\"0\"} %d\n", end)
			found := oracle.NewJudge(truth).Judge(oracle.Scrape{Exporter: "e", Start: at(10), End: at(11), At: at(11), Text: text})
			if !slices.ContainsFunc(found, func(v oracle.Violation) bool { return v.Rule == "wrong log end offset" }) {
				got = append(got, end)
			}
		}
		if !slices.Equal(got, tt.want) {
			t.Errorf("%s: the oracle allows the log end offsets %v, want %v", tt.name, got, tt.want)
		}
	}
}
