package evidence

import (
	"fmt"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/recovery/logread"
	"github.com/lso-exporter/lso-exporter/recovery/proof"
)

// abortedUnderVersion2 returns the evidence on one aborted batch at offset 5.
func abortedUnderVersion2() observations {
	return observations{Epoch: proof.Epoch{
		Records: proof.Records{Runs: []proof.Run{{LeaderEpoch: 3, FirstOffset: 5, LastOffset: 5}}, Last: proof.LastBatch{TimestampMs: 1}},
		Source:  "state-0",
		History: history{
			{State: kmsg.TransactionStateEmpty},
			{Offset: 1, State: kmsg.TransactionStateOngoing, Added: true, Partitions: modelPartitions[:]},
			{Offset: 2, ProducerEpoch: 1, State: kmsg.TransactionStatePrepareAbort, Added: true, Partitions: modelPartitions[:]},
			{Offset: 3, ProducerEpoch: 1, State: kmsg.TransactionStateCompleteAbort},
		},
	}}
}

func factsOf(r Result) string {
	var text strings.Builder
	for _, f := range r.facts {
		fmt.Fprintf(&text, f.format+"\n", f.values...)
	}
	return text.String()
}

// After an unclean election, the coordinator's log can end a transaction a second time.
func TestSourcesMustAgree(t *testing.T) {
	for marker, want := range map[logread.Marker]lag.Outcome{logread.Abort: lag.OutcomeAborted, logread.Commit: lag.OutcomeUnknown} {
		o := abortedUnderVersion2()
		o.elsewhere = &elsewhere{partition: modelPartitions[target], markerIn: func(logread.TopicPartition, transaction) (*proof.Marker, error) {
			return &proof.Marker{Offset: 7, ProducerEpoch: 1, Type: marker}, nil
		}}
		r := conclude([]observations{o}, nil)
		text := factsOf(r)
		if r.Outcome() != want || !strings.Contains(text, "state-0 has PrepareAbort at offset 2") || !strings.Contains(text, "other-0 has the transaction's "+string(marker)+" marker at offset 7") {
			t.Errorf("with %s in the other partition: %s, want %s:\n%s", marker, r.Outcome(), want, text)
		}
	}
}

func TestKeptProofIsCheckedAgainstTheLogs(t *testing.T) {
	compact := func(o *observations) { o.History = o.History[3:] }
	for name, c := range map[string]struct {
		change func(now *observations)
		reason lag.OutcomeReason
		fact   string
	}{
		"unchanged": {compact, "", "state-0 has PrepareAbort at offset 2"},
		"more records": {func(o *observations) {
			compact(o)
			o.Runs[0].LastOffset, o.Last.Sequence = 9, 1
		}, lag.OutcomeStale, "up to offset 5. The producer has written more since"},
		"records replaced in an election": {func(o *observations) {
			compact(o)
			o.Runs[0].LeaderEpoch++
		}, lag.OutcomeCompacted, "records of epoch 0 that the partition no longer has"},
		"another decision": {func(o *observations) {
			o.History[2].State, o.History[3].State = kmsg.TransactionStatePrepareCommit, kmsg.TransactionStateCompleteCommit
		}, lag.OutcomeContradictory, "it contradicts the other evidence"},
		"another last record": {func(o *observations) {
			compact(o)
			o.History[0].State = kmsg.TransactionStateCompleteCommit
		}, lag.OutcomeContradictory, "it contradicts the other evidence"},
	} {
		now := abortedUnderVersion2()
		c.change(&now)
		r := conclude([]observations{now}, []proof.Epoch{abortedUnderVersion2().Epoch})
		if r.Reason != c.reason || (r.Outcome() == lag.OutcomeAborted) != (c.reason == "") || !strings.Contains(factsOf(r), c.fact) {
			t.Errorf("%s: %s for the reason %q, want %q and %q in:\n%s", name, r.Outcome(), r.Reason, c.reason, c.fact, factsOf(r))
		}
	}
}
