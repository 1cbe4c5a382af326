package verdict_test

import (
	"testing"
	"time"

	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/lag/tracker"
	"github.com/lso-exporter/lso-exporter/test/lagtest"
)

// The partition has been stalled for two minutes.
func TestTheProbableBlockerWithoutDescribeProducers(t *testing.T) {
	ongoing := func(id string, producer lag.ProducerID, partition int32, began time.Duration) lag.Transaction {
		return lag.Transaction{
			ID: id, Producer: producer, Described: producer, Undescribed: lag.ReasonNone, State: lag.Ongoing, Timeout: time.Hour,
			Start: lag.Known(lagtest.Start.Add(began)), Topics: []lag.TopicPartitions{{Topic: "t", Partitions: []int32{partition}}},
		}
	}
	for reason, c := range map[string]struct {
		failed lag.Reason
		found  []lag.Transaction
		want   string
	}{
		"the oldest":            {lag.ReasonNoReadOnTopic, []lag.Transaction{ongoing("a", 1, 0, -lagtest.Tick), ongoing("b", 2, 0, -time.Minute)}, "b"},
		"without the API":       {lag.ReasonAPIMissing, []lag.Transaction{ongoing("a", 1, 0, -lagtest.Tick)}, "a"},
		"on another partition":  {lag.ReasonNoReadOnTopic, []lag.Transaction{ongoing("a", 1, 1, -lagtest.Tick)}, ""},
		"behind an older hang":  {lag.ReasonNoReadOnTopic, []lag.Transaction{ongoing("a", 1, 0, time.Minute)}, ""},
		"after a passing error": {lag.ReasonLeaderChanged, []lag.Transaction{ongoing("a", 1, 0, -lagtest.Tick)}, ""},
	} {
		views := tracker.New(lag.Settings{Period: lagtest.Tick})
		var b *lag.Blocker
		for now := 0.0; now <= 120; now += 10 {
			s := lagtest.Sample(now, lagtest.Topic(1, lagtest.Read(now, 0, 0, 1, 5, 5)))
			p := &s.Topics[0].Partitions[0]
			p.Lookup = &lag.Lookup{ProducersFailed: c.failed, LastStable: p.LastStable, LastStableFailed: lag.ReasonNone}
			s.Transactions = &lag.Transactions{Found: c.found, Uncovered: lag.ReasonNone}
			b = views.Observe(s).Topics[0].Partitions[0].Blocker
		}
		if b.Verdict != lag.Unknown || b.Reason != c.failed || b.TransactionalID != c.want || b.Deadline.IsKnown() != (c.want != "") {
			t.Errorf("%s: %+v, want the ID %q", reason, b, c.want)
		}
	}
}
