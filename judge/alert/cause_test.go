package alert

import (
	"strings"
	"testing"
	"time"

	"github.com/lso-exporter/lso-exporter/judge/advice"
	"github.com/lso-exporter/lso-exporter/judge/condition"
	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/lag/outage"
)

// viewOfBroker1 returns a view in which only broker 1 is up.
func viewOfBroker1(degraded ...outage.Replication) *lag.View {
	var tracker outage.Tracker
	coordinators := map[string]int{outage.OffsetsTopic: 1, outage.TransactionTopic: 1}
	tracker.Begin(origin, &outage.Reading{Brokers: []int32{1}, Degraded: degraded, Coordinators: coordinators})
	return &lag.View{Outages: tracker.End()}
}

func TestOnlyAFailureThatAFaultCanExplainMentionsIt(t *testing.T) {
	const restore, check = "restore the brokers first", "Check Kafka too"
	key := outage.Key{Topic: "legacy"}
	offline := viewOfBroker1(outage.Replication{Key: key, Leader: -1, Replicas: []int32{2}})
	suspected := viewOfBroker1(outage.Replication{Key: key, Leader: 1, Replicas: []int32{1, 2, 3}, InSync: []int32{1}})
	for _, c := range []struct {
		view *lag.View
		kind *condition.Kind
		want string
	}{
		{offline, condition.Stopped, restore},
		{offline, condition.Stalled, restore},
		{offline, condition.NearTimeout, restore},
		{offline, condition.NotCommitting, restore},
		{suspected, condition.Stopped, check},
		{offline, condition.Fencing, ""},
		{viewOfBroker1(), condition.Stopped, ""},
	} {
		var text Text
		(&writer{view: c.view}).nameKafka(&text, &Alert{}, &condition.Condition{Kind: c.kind})
		for _, words := range []string{restore, check} {
			if strings.Contains(text.Detail, words) != (words == c.want) {
				t.Errorf("%s: got %q, want %q", c.kind.Name, text.Detail, c.want)
			}
		}
	}
}

func TestAnAlertSaysThatAFaultHasInterruptedIt(t *testing.T) {
	var text Text
	(&writer{view: viewOfBroker1()}).nameKafka(&text, &Alert{}, &condition.Condition{Kind: condition.Stopped, Interrupted: true})
	if !strings.Contains(text.Detail, "has recovered") {
		t.Errorf("got %q", text.Detail)
	}
}

func TestOnlyItsOwnEarlierMissingMarkerStopsAGroup(t *testing.T) {
	stop := &condition.Condition{For: time.Minute}
	for _, c := range []struct {
		id      string
		verdict lag.Verdict
		age     time.Duration
		want    bool
	}{
		{"billing", lag.Completing, time.Minute, true},
		{"billing-0", lag.Completing, time.Hour, true},
		{"billing-0", lag.Completing, time.Second, false},
		{"billing-0", lag.Hanging, time.Hour, false},
		{"billings", lag.Completing, time.Hour, false},
		{"shop-0", lag.Completing, time.Hour, false},
	} {
		stall := condition.Condition{Kind: condition.Stalled, For: c.age, Cause: condition.Cause{TransactionalID: c.id, Verdict: c.verdict}}
		w := newWriter(&lag.View{}, &condition.Set{All: []condition.Condition{stall}}, &options)
		if got := w.obstacle(&lag.GroupView{Name: "billing"}, stop) != nil; got != c.want {
			t.Errorf("%+v: got %t", c, got)
		}
	}
}

func TestTheStepForAMissingMarkerFollowsItsPartition(t *testing.T) {
	stall := &condition.Condition{Subject: condition.OfPartition("sessions", 0)}
	for name, c := range map[string]struct {
		partitions []lag.PartitionView
		want       string
	}{
		"no partition":    {nil, condition.Completing.NextStep},
		"no blocker":      {[]lag.PartitionView{{}}, condition.Completing.NextStep},
		"another verdict": {[]lag.PartitionView{{Blocker: &lag.Blocker{Verdict: lag.Hanging}}}, condition.Completing.NextStep},
		"completing":      {[]lag.PartitionView{{Blocker: &lag.Blocker{Verdict: lag.Completing}}}, advice.NotReplicated.Step()},
	} {
		w := &writer{view: &lag.View{Topics: []lag.TopicView{{Name: "sessions", Partitions: c.partitions}}}}
		if got := w.markerStep(stall); !strings.HasPrefix(got, c.want) {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}
