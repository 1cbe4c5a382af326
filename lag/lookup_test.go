package lag

import (
	"testing"
	"time"
)

// The partition has been stalled for two minutes.
func TestTheProbableBlockerWithoutDescribeProducers(t *testing.T) {
	ongoing := func(id string, producer ProducerID, partition int32, began time.Duration) Transaction {
		return Transaction{
			ID: id, Producer: producer, Described: producer, Undescribed: ReasonNone, State: Ongoing, Timeout: hour,
			Start: Known(start.Add(began)), Topics: []TopicPartitions{{"t", []int32{partition}}},
		}
	}
	for reason, c := range map[string]struct {
		failed Reason
		found  []Transaction
		want   string
	}{
		"the oldest":            {ReasonNoReadOnTopic, []Transaction{ongoing("a", 1, 0, -tick), ongoing("b", 2, 0, -minute)}, "b"},
		"without the API":       {ReasonAPIMissing, []Transaction{ongoing("a", 1, 0, -tick)}, "a"},
		"on another partition":  {ReasonNoReadOnTopic, []Transaction{ongoing("a", 1, 1, -tick)}, ""},
		"behind an older hang":  {ReasonNoReadOnTopic, []Transaction{ongoing("a", 1, 0, minute)}, ""},
		"after a passing error": {ReasonLeaderChanged, []Transaction{ongoing("a", 1, 0, -tick)}, ""},
	} {
		tracker := NewTracker(Settings{Period: tick})
		var b *Blocker
		for now := 0.0; now <= 120; now += 10 {
			s := sampled(now, topic(1, four(now, 0, 0, 1, 5, 5)))
			p := &s.Topics[0].Partitions[0]
			p.Lookup = &Lookup{ProducersFailed: c.failed, LastStable: p.LastStable, LastStableFailed: ReasonNone}
			s.Transactions = &Transactions{Found: c.found, Uncovered: ReasonNone}
			b = tracker.Observe(s).Topics[0].Partitions[0].Blocker
		}
		if b.Verdict != Unknown || b.Reason != c.failed || b.TransactionalID != c.want || b.Deadline.IsKnown() != (c.want != "") {
			t.Errorf("%s: %+v, want the ID %q", reason, b, c.want)
		}
	}
}
