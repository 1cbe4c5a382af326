package alert

import (
	"fmt"
	"maps"
	"strings"
	"testing"
	"time"

	"github.com/lso-exporter/lso-exporter/judge/condition"
	"github.com/lso-exporter/lso-exporter/lag"
)

// stuck is a transaction with a timeout of 15 minutes, which holds every partition of its own topic.
type stuck struct {
	topic      string
	partitions int
	verdict    lag.Verdict
	from, to   time.Duration
}

func (s stuck) viewAt(now time.Duration) lag.TopicView {
	const timeout = 15 * time.Minute
	topic := lag.TopicView{Name: s.topic}
	for n := range int32(s.partitions) {
		p := lag.PartitionView{Number: n, LastStable: lag.KnownInt[lag.Offset](9), HighWatermark: lag.KnownInt[lag.Offset](9)}
		if s.from <= now && now < s.to {
			p.LastStable, p.Below, p.StalledFor, p.Application = lag.KnownInt[lag.Offset](7), true, now-s.from, s.topic
			p.Blocker = &lag.Blocker{Verdict: s.verdict, TransactionalID: s.topic + "-0", Age: now - s.from, AgeSource: lag.AgeByCoordinator}
			if s.verdict == lag.OngoingTransaction {
				p.Blocker.Timeout, p.Blocker.Deadline = lag.KnownInt(timeout), lag.Known(origin.Add(s.from+timeout))
			}
		}
		topic.Partitions = append(topic.Partitions, p)
	}
	return topic
}

func TestPartitionsOfAWideIncidentShareAlerts(t *testing.T) {
	const end = 14 * time.Minute
	open := func(topic string, partitions int) stuck {
		return stuck{topic, partitions, lag.OngoingTransaction, 0, time.Hour}
	}
	for name, c := range map[string]struct {
		stuck   []stuck
		started time.Duration
		want    map[string]int // the forwarded alerts other than stalls
	}{
		"a small incident": {stuck: []stuck{open("a", 50), open("b", 50)}, want: map[string]int{"a due": 50, "b due": 50}},
		"each transaction keeps an alert": {
			stuck: []stuck{open("a", 101), open("b", 20), open("c", 1)},
			want:  map[string]int{"a due": 99, "a due shared": 1, "b due shared": 1, "c due": 1},
		},
		"due alerts continue as it grows": {
			stuck: []stuck{{"a", 100, lag.OngoingTransaction, 4 * time.Minute, time.Hour}, open("b", 20)},
			want:  map[string]int{"a due": 79, "a due shared": 1, "b due": 20},
		},
		"none begins as it shrinks": {
			stuck: []stuck{{"a", 100, lag.OngoingTransaction, 0, 11 * time.Minute}, open("b", 20)},
			want:  map[string]int{"b due shared": 1},
		},
		"an earlier exporter may have raised all": {
			stuck: []stuck{open("a", 100), open("b", 20)}, started: 9 * time.Minute,
			want: map[string]int{"a due": 100, "b due shared": 1, "b superseded": 19},
		},
		"an earlier exporter has raised none": {
			stuck: []stuck{open("a", 100), open("b", 20)}, started: 7 * time.Minute,
			want: map[string]int{"a due": 100, "b due shared": 1},
		},
		"each hang needs its repair": {stuck: []stuck{{"a", 120, lag.Hanging, 0, time.Hour}}, want: map[string]int{"a due": 120}},
	} {
		conditions, alerts := condition.NewTracker(condition.Policy{}), NewTracker(Options{})
		var set *Set
		for now := c.started; now <= end; now += time.Minute {
			view := &lag.View{Ended: origin.Add(now), Period: time.Minute}
			for _, s := range c.stuck {
				view.Topics = append(view.Topics, s.viewAt(now))
			}
			set = alerts.Decide(view, conditions.Judge(view))
		}
		got := make(map[string]int)
		for _, a := range set.All {
			if a.Kind == condition.Stalled && a.State == Due {
				t.Fatalf("%s: a stall pages beside a more specific alert: %+v", name, a.Key)
			}
			if a.Forwarded() && a.Kind != condition.Stalled {
				got[fmt.Sprint(a.Topic, " ", a.State, strings.Repeat(" shared", strings.Count(a.Detail, sharedAlert)))]++
			}
		}
		if !maps.Equal(got, c.want) {
			t.Errorf("%s: %v, want %v", name, got, c.want)
		}
	}
}

func TestTransactionsOnOneTopicShareNoAlert(t *testing.T) {
	const age, partitions = 10 * time.Minute, wideIncident + 10
	topic := stuck{"a", partitions, lag.OngoingTransaction, 0, time.Hour}.viewAt(age)
	topic.Partitions[partitions-1].Blocker.TransactionalID = "a-1"
	view := &lag.View{Ended: origin.Add(age), Period: time.Minute, Topics: []lag.TopicView{topic}}
	due := make(map[string]int)
	for _, a := range NewTracker(Options{}).Decide(view, condition.NewTracker(condition.Policy{}).Judge(view)).All {
		if a.State == Due {
			due[a.Transaction.TransactionalID]++
		}
	}
	if want := map[string]int{"a-0": wideIncident, "a-1": 1}; !maps.Equal(due, want) {
		t.Errorf("due alerts: %v, want %v", due, want)
	}
}
