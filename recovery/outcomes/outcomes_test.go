package outcomes

import (
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/recovery/logread"
)

// viewOf returns a view in which a thousand partitions have a blocker with a verdict.
func viewOf(verdict lag.Verdict, at time.Time) *lag.View {
	topic := lag.TopicView{Name: "orders"}
	for n := range int32(1000) {
		topic.Partitions = append(topic.Partitions, lag.PartitionView{Number: n, LastStable: lag.KnownInt[lag.Offset](5), Blocker: &lag.Blocker{
			Verdict: verdict, Producer: lag.Known(lag.Producer{ID: 7, Start: lag.KnownInt[lag.Offset](5)}),
		}})
	}
	return &lag.View{Ended: at, Topics: []lag.TopicView{topic}}
}

func TestLastingFailuresAreRetriedRarely(t *testing.T) {
	const sweeps, interval = 80, 15 * time.Second
	for name, c := range map[string]struct {
		verdict  lag.Verdict
		failure  error
		attempts int
		reason   lag.OutcomeReason
	}{
		"no hang":     {lag.OngoingTransaction, nil, 0, lag.OutcomeNotRead},
		"missing ACL": {lag.Hanging, fmt.Errorf("%w", logread.ErrNoAccess), 2, lag.OutcomeNotAuthorized},
		"unreachable": {lag.Hanging, errors.New("refused"), 7, lag.OutcomeReadFailed},
	} {
		var f Finder
		attempts := 0
		f.Start(t.Context(), Options{Connect: func() (logread.Client, func(), error) {
			attempts++
			return nil, nil, c.failure
		}})
		var view *lag.View
		for n := range sweeps {
			view = viewOf(c.verdict, time.Unix(0, 0).Add(time.Duration(n)*interval))
			f.Attach(view)
			f.worker.Wait()
		}
		f.Stop()
		outcome, reason := view.Topics[0].Partitions[999].Blocker.Outcome()
		if attempts != c.attempts || outcome != lag.OutcomeUnknown || reason != c.reason {
			t.Errorf("%s: %d attempts and %s (%s), want %d and unknown (%s)", name, attempts, outcome, reason, c.attempts, c.reason)
		}
	}
}
