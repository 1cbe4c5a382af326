package outcomes

import (
	"errors"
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
	return lag.PartitionView{Leader: 1, Replicas: 3, InSync: 3, LeaderEpoch: epoch, LastStable: lag.KnownInt(end), HighWatermark: lag.KnownInt(end)}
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

func TestIntactNeedsEveryPartitionBackAndWhole(t *testing.T) {
	before, after := readable(1, 5), readable(3, 5)
	open := readable(1, 9)
	open.LastStable = lag.KnownInt[lag.Offset](5)
	unread := lag.PartitionView{Leader: 1, Replicas: 3, InSync: 3}
	for name, c := range map[string]struct {
		views [][]lag.PartitionView
		want  lag.OutageResult
	}{
		"both return":          {[][]lag.PartitionView{{before, before}, {offline, before}, {offline, offline}, {after, after}}, lag.OutageIntact},
		"the earlier returns":  {[][]lag.PartitionView{{before, before}, {offline, before}, {offline, offline}, {after, offline}}, lag.OutageChecking},
		"the later returns":    {[][]lag.PartitionView{{before, before}, {offline, before}, {offline, offline}, {offline, after}}, lag.OutageChecking},
		"one stays unreadable": {[][]lag.PartitionView{{before, before}, {unread, offline}, {unread, after}}, lag.OutageChecking},
		"one was never read":   {[][]lag.PartitionView{{unread, before}, {offline, offline}, {offline, after}}, lag.OutageChecking},
		"truncated to the LSO": {[][]lag.PartitionView{{open}, {offline}, {after}}, lag.OutageDamaged},
	} {
		var all outages
		var known claims
		var view *lag.View
		for n, partitions := range c.views {
			view = viewAt(10*n, partitions...)
			all.observe(view, &known)
		}
		for _, due := range all.due() {
			newReading(due, view.Ended).apply(&known, view.Ended)
		}
		if got := all.observe(view, &known); len(got) != 1 || got[0].Result() != c.want {
			t.Errorf("%s: got %+v, want %s", name, got, c.want)
		}
	}
}

func TestAFailedCheckIsRepeated(t *testing.T) {
	var all outages
	var known claims
	for n, p := range []lag.PartitionView{readable(1, 5), offline, readable(3, 9)} {
		all.observe(viewAt(10*n, p), &known)
	}
	now := viewAt(20).Ended
	runReadings(t.Context(), unconnected{errors.New("refused")}, []*reading{newReading(all.due()[0], now)})[0].apply(&known, now)
	for want, seconds := range []int{30, 40} {
		if got := all.observe(viewAt(seconds, readable(3, 9)), &known); len(all.due()) != want || got[0].Result() != lag.OutageChecking {
			t.Errorf("at %d s: %d reads are due, and the result is %s", seconds, len(all.due()), got[0].Result())
		}
	}
}
