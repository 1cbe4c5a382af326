package evidence

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/internal/recordbatch"
	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/recovery/logread"
	"github.com/lso-exporter/lso-exporter/recovery/proof"
)

func TestOnlyABrokersTimestampEndsAWindow(t *testing.T) {
	for marker, want := range map[logread.Marker]bool{logread.Commit: true, "": false} {
		if (Window{UntilMs: 5}).endsAt(&logread.Batch{Batch: recordbatch.Batch{RecordBatch: kmsg.RecordBatch{MaxTimestamp: 6}}, Marker: marker}) != want {
			t.Errorf("marker %q: want %t", marker, want)
		}
	}
}

func TestOnlyTransactionalRecordsStartAStretch(t *testing.T) {
	const transactional, control = 0x10, 0x20
	for attributes, want := range map[int16]bool{0: false, transactional: true, transactional | control: false} {
		if (Window{Until: 1}).starts(&logread.Batch{Batch: recordbatch.Batch{RecordBatch: kmsg.RecordBatch{Attributes: attributes}}}) != want {
			t.Errorf("attributes %#x: want %t", attributes, want)
		}
	}
}

// A producer that changes to version 2 within an epoch can have earlier transactions in it.
func TestABumpingCommitOwnsOnlyAWholeEpoch(t *testing.T) {
	for _, c := range []struct {
		sequence int32
		marker   logread.Marker
		epoch    int16
		doubtful int
	}{{0, logread.Commit, 1, 0}, {5, logread.Commit, 1, 1}, {0, logread.Abort, 1, 1}, {0, logread.Commit, 0, 1}} {
		var first logread.Batch
		first.FirstSequence = c.sequence
		s := newStretch(&logread.Partition{}, &first, Limits{})
		s.end(&proof.Marker{Type: c.marker, ProducerEpoch: c.epoch, LeaderEpoch: 1}, false)
		if len(s.doubtful) != c.doubtful {
			t.Errorf("%+v: %d epochs are doubtful", c, len(s.doubtful))
		}
	}
}

func TestATraceLeadsOnlyToItsProducerAndEpochs(t *testing.T) {
	trace := Trace{ProducerID: 7, epochs: []int16{3}}
	for n, b := range []kmsg.RecordBatch{{ProducerID: 7, ProducerEpoch: 3}, {ProducerID: 8, ProducerEpoch: 3}, {ProducerID: 7, ProducerEpoch: 4}} {
		if got := trace.Leads(newStretch(&logread.Partition{}, &logread.Batch{Batch: recordbatch.Batch{RecordBatch: b}}, Limits{})); got != (n == 0) {
			t.Errorf("producer %d, epoch %d: %t", b.ProducerID, b.ProducerEpoch, got)
		}
	}
}

func TestAnyWriteChangesAProducer(t *testing.T) {
	for _, later := range []logread.Producer{{CurrentTxnStartOffset: 1}, {ProducerEpoch: 1}, {LastSequence: 1}, {LastTimestamp: 1}} {
		if Unchanged(logread.Producer{}, later) {
			t.Errorf("%+v counts as unchanged", later)
		}
	}
}

func TestOnlyAnEndedTransactionHangs(t *testing.T) {
	tracking := func(state lag.TransactionState, epoch lag.ProducerEpoch) *lag.Transaction {
		return &lag.Transaction{State: state, Epoch: epoch, Topics: []lag.TopicPartitions{{Topic: "orders", Partitions: []int32{0}}}}
	}
	for name, c := range map[string]struct {
		owner     *lag.Transaction
		result    Result
		confirmed bool
		want      lag.Verdict
	}{
		"live":                      {tracking(lag.Ongoing, 0), Result{}, true, lag.OngoingTransaction},
		"continued":                 {tracking(lag.Ongoing, 1), Result{}, true, lag.Hanging},
		"continued by live records": {tracking(lag.Ongoing, 1), Result{Live: true}, true, lag.OngoingTransaction},
		"its marker is on the way":  {tracking(lag.PrepareCommit, 1), Result{}, true, lag.Completing},
		"unconfirmed":               {&lag.Transaction{}, Result{Ended: true}, false, lag.Unknown},
		"unlisted":                  {nil, Result{}, true, lag.Unknown},
		"unlisted and ended":        {nil, Result{Ended: true}, true, lag.Hanging},
		"unlisted and fenced":       {nil, Result{Bumped: true}, true, lag.Hanging},
	} {
		o := &Open{Subject: Subject{Partition: logread.TopicPartition{Topic: "orders"}, Result: c.result}, Owner: c.owner, confirmed: c.confirmed}
		if got := o.Verdict(); got != c.want {
			t.Errorf("%s: got %s, want %s", name, got, c.want)
		}
	}
}

func TestRangesAreJoinedOnlyOnEvidence(t *testing.T) {
	one, two := []int64{10}, []int64{10, 20}
	for name, c := range map[string]struct {
		a, b Authors
		want bool
	}{
		"nothing is known":            {Authors{}, Authors{}, false},
		"one epoch of version 2":      {Authors{alone: true}, Authors{alone: true}, true},
		"two epochs":                  {Authors{alone: true}, Authors{alone: true, epoch: 1}, false},
		"two producers":               {Authors{alone: true}, Authors{alone: true, producerID: 1}, false},
		"one candidate":               {Authors{candidates: one}, Authors{candidates: one, markedMs: 9000}, true},
		"other candidates":            {Authors{candidates: one}, Authors{candidates: two}, false},
		"two candidates, one marker":  {Authors{candidates: two}, Authors{candidates: two, markedMs: 5}, true},
		"two candidates, two markers": {Authors{candidates: two}, Authors{candidates: two, markedMs: 9000}, false},
	} {
		if c.a.Same(c.b) != c.want || c.b.Same(c.a) != c.want {
			t.Errorf("%s: want %t", name, c.want)
		}
	}
}

// A transaction that has not ended can still add the topic.
func TestOnlyAnEndedTransactionExcludesATopic(t *testing.T) {
	state := &proof.State{Version2: true}
	for name, c := range map[string]struct {
		ends []*proof.State
		want bool
	}{
		"it has ended":             {[]*proof.State{state}, true},
		"it is open":               {[]*proof.State{nil}, false},
		"the first of two is open": {[]*proof.State{nil, state}, false},
	} {
		f := finding{allOwners: true}
		for _, end := range c.ends {
			f.owners = append(f.owners, transaction{State: state, addition: state, end: end})
		}
		if got := reachOf(f).Excludes("payments", logread.Verification{}); got != c.want {
			t.Errorf("%s: got %t, want %t", name, got, c.want)
		}
	}
}
