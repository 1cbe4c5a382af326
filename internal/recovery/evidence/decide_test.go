package evidence

import (
	"fmt"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/internal/recovery/logread"
	"github.com/lso-exporter/lso-exporter/lag"
)

// After an unclean election, the coordinator's log can end a transaction a second time.
func TestSourcesMustAgree(t *testing.T) {
	for elsewhere, want := range map[lag.Outcome]lag.Outcome{lag.OutcomeAborted: lag.OutcomeAborted, lag.OutcomeCommitted: lag.OutcomeUnknown} {
		var facts []string
		o := observations{
			partition: modelPartitions[target], epochs: []int16{0}, previous: lag.Known(noMarker), source: "state-0",
			history: history{
				{state: kmsg.TransactionStateEmpty},
				{offset: 1, state: kmsg.TransactionStateOngoing, partitions: modelPartitions[:]},
				{offset: 2, epoch: 1, state: kmsg.TransactionStatePrepareAbort, partitions: modelPartitions[:]},
				{offset: 3, epoch: 1, state: kmsg.TransactionStateCompleteAbort},
			},
			markerIn: func(logread.TopicPartition, transaction) (marker, error) {
				return marker{offset: 7, epoch: 1, outcome: elsewhere}, nil
			},
			note: func(format string, a ...any) { facts = append(facts, fmt.Sprintf(format, a...)) },
		}
		got, text := o.decide().Outcome(), strings.Join(facts, "\n")
		if got != want || !strings.Contains(text, "state-0 has PrepareAbort at offset 2") || !strings.Contains(text, "other-0 has the transaction's "+string(markerType(elsewhere))+" marker at offset 7") {
			t.Errorf("with the other partition %s: %s, want %s:\n%s", elsewhere, got, want, text)
		}
	}
}
