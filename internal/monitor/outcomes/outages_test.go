package outcomes

import (
	"slices"
	"testing"
	"time"

	"github.com/lso-exporter/lso-exporter/lag"
)

// viewAt returns a view of one topic, some seconds after the first.
func viewAt(seconds int, partitions ...lag.PartitionView) *lag.View {
	view := &lag.View{Ended: time.Unix(int64(seconds), 0), Failure: "no broker reachable"}
	for i := range partitions {
		partitions[i].Number = int32(i)
		view.Cluster, view.Failure = lag.Known(lag.Cluster{ID: "c"}), ""
		view.Topics = []lag.TopicView{{Name: "orders", Partitions: partitions}}
	}
	return view
}

func readable(epoch lag.LeaderEpoch, end lag.Offset) lag.PartitionView {
	return lag.PartitionView{Leader: 1, Replicas: 3, InSync: 3, LeaderEpoch: epoch, LastStable: lag.Known(end), HighWatermark: lag.Known(end)}
}

var offline = lag.PartitionView{Leader: lag.NoBroker, Replicas: 3}

func TestWhichAbsencesAreRead(t *testing.T) {
	unread := lag.PartitionView{Leader: 1, Replicas: 3, InSync: 3}
	for name, c := range map[string]struct {
		during []*lag.View
		after  lag.PartitionView
		reads  int
	}{
		"a failover":                    {[]*lag.View{viewAt(10, unread), viewAt(20, unread)}, readable(2, 9), 0},
		"too long for a failover":       {[]*lag.View{viewAt(10, unread), viewAt(40, unread)}, readable(2, 9), 1},
		"no leader":                     {[]*lag.View{viewAt(10, offline), viewAt(20, unread)}, readable(3, 9), 1},
		"no leader, and no new record":  {[]*lag.View{viewAt(10, offline)}, readable(3, 5), 0},
		"the whole cluster was down":    {[]*lag.View{viewAt(10)}, readable(3, 9), 1},
		"only the exporter was cut off": {[]*lag.View{viewAt(10), viewAt(50)}, readable(1, 9), 0},
	} {
		var all outages
		for _, view := range slices.Concat([]*lag.View{viewAt(0, readable(1, 5))}, c.during, []*lag.View{viewAt(60, c.after)}) {
			all.observe(view, &claims{})
		}
		if got := len(all.due()); got != c.reads {
			t.Errorf("%s: %d reads, want %d", name, got, c.reads)
		}
	}
}

func TestAnOutageSaysWhatItLeftOut(t *testing.T) {
	var all outages
	var known claims
	all.observe(viewAt(0, readable(1, 5), readable(1, 5)), &known)
	all.observe(viewAt(10, offline, offline), &known)
	all.observe(viewAt(20, readable(3, 9), offline), &known)
	all.observe(viewAt(30, readable(3, 9), readable(3, 9)), &known)
	late := viewAt(30+int(checkLimit.Seconds()), readable(3, 9), readable(3, 9))
	for _, c := range all.due() {
		newReading(c, late.Ended).apply(&known, late.Ended)
	}
	want := lag.Doubt{Topic: "orders", Partition: 1, First: 5, Last: 8, Reason: lag.OutcomeStoppedEarly}
	if got := all.observe(late, &known); len(got) != 1 || got[0].Unchecked != 2 || got[0].Doubts[1] != want {
		t.Errorf("got %+v", got)
	}
}
