package outcomes

import (
	"fmt"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/lag"
)

// runLong runs transactions until the start of the epoch is beyond what the evidence reads.
// Every third one, including the last, has the given outcome. The others commit.
func (w *world) runLong(third lag.Outcome) {
	const rounds, longestPauseMs = 8, 16_000
	for range rounds {
		for _, outcome := range []lag.Outcome{lag.OutcomeCommitted, lag.OutcomeCommitted, third} {
			w.sim.Advance(time.Duration(w.random.IntN(longestPauseMs)) * time.Millisecond)
			w.write(target)
			w.end(outcome)
		}
	}
}

func TestLongRunningProducerUnderVersion1(t *testing.T) {
	both := []lag.Outcome{lag.OutcomeCommitted, lag.OutcomeAborted}
	for name, then := range map[string]func(*world){
		"stops":    func(*world) {},
		"restarts": (*world).restart,
		"tries again": func(w *world) {
			w.add(target)
			w.restart()
		},
		"works elsewhere": func(w *world) {
			for _, outcome := range both {
				w.write(elsewhere)
				w.end(outcome)
			}
		},
	} {
		for _, previous := range both {
			for _, outcome := range both {
				t.Run(fmt.Sprintf("%s after %s, and %s", outcome, previous, name), func(t *testing.T) {
					w := newWorld(t, 0, settings{})
					w.runLong(previous)
					w.hang(func() {
						w.end(outcome)
						then(w)
					})
					want := outcome
					if previous == lag.OutcomeAborted && outcome == lag.OutcomeCommitted {
						want = lag.OutcomeUnknown // as after a late write
					}
					if got := w.diagnose(); got.Outcome != want {
						t.Errorf("outcome %s, want %s: %q", got.Outcome, want, got.Evidence)
					}
				})
			}
		}
	}
}

func (w *world) enableVerification() {
	resp := w.send(coordinator, &kmsg.IncrementalAlterConfigsRequest{Resources: []kmsg.IncrementalAlterConfigsRequestResource{{
		ResourceType: kmsg.ConfigResourceTypeBroker,
		Configs:      []kmsg.IncrementalAlterConfigsRequestResourceConfig{{Name: "transaction.partition.verification.enable", Value: new("true")}},
	}}})
	w.must(kerr.ErrorForCode(resp.(*kmsg.IncrementalAlterConfigsResponse).Resources[0].ErrorCode))
	w.settle()
}

// The audit advises verification, so an operator may turn it on between a hang and its repair.
func TestVerificationAfterTheHangProvesNothing(t *testing.T) {
	w := newWorld(t, 0, settings{})
	w.write(elsewhere)
	w.produce(target, w.current)
	w.commit()
	w.hang(w.abort)
	w.enableVerification()
	if got := w.diagnose(); got.Outcome != lag.OutcomeUnknown {
		t.Errorf("a committed and an aborted record are called %s: %q", got.Outcome, got.Evidence)
	}
}

// Verification accepts a late write once the next transaction has added the partition.
func TestLateWriteDespiteVerification(t *testing.T) {
	w := newWorld(t, 0, settings{})
	w.enableVerification()
	w.write(target)
	aborted := w.current
	w.abort()
	w.add(target)
	w.produce(target, aborted)
	w.hang(w.commit)
	if got := w.diagnose(); got.Outcome != lag.OutcomeUnknown {
		t.Errorf("an aborted and a committed record are called %s: %q", got.Outcome, got.Evidence)
	}
}
