package outage

import (
	"reflect"
	"slices"
	"testing"
	"time"
)

var (
	orders  = Key{"orders", 1}
	visible = map[string]int{OffsetsTopic: 50, TransactionTopic: 50}
	epoch   = time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)
)

func ids(list ...int32) []int32 { return list }

func TestAvailability(t *testing.T) {
	for name, c := range map[string]struct {
		brokers, silent  []int32
		partition        Replication
		want             Availability
		missing, lagging []int32
	}{
		"no leader":                     {ids(1, 2), nil, Replication{orders, -1, ids(3), ids(3), 0}, NoLeader, ids(3), nil},
		"at the minimum":                {ids(0, 2), nil, Replication{orders, 0, ids(0, 2, 3), ids(0, 2), 2}, Available, ids(3), nil},
		"below the minimum":             {ids(1), nil, Replication{orders, 1, ids(3, 2, 1), ids(1), 2}, TooFewReplicas, ids(2, 3), ids(2, 3)},
		"followers have fallen behind":  {ids(1, 2, 3), nil, Replication{orders, 1, ids(1, 2, 3), ids(1), 2}, TooFewReplicas, nil, ids(2, 3)},
		"a minimum of one":              {ids(1), nil, Replication{orders, 1, ids(1, 2, 3), ids(1), 1}, Available, ids(2, 3), nil},
		"a minimum above the replicas":  {ids(1), nil, Replication{orders, 1, ids(1), ids(1), 2}, Available, nil, nil},
		"hidden minimum, two of three":  {ids(1, 2), nil, Replication{orders, 1, ids(1, 2, 3), ids(1, 2), 0}, Available, ids(3), nil},
		"hidden minimum, one of two":    {ids(1), nil, Replication{orders, 1, ids(1, 2), ids(1), 0}, Available, ids(2), nil},
		"hidden minimum, one of three":  {ids(1), nil, Replication{orders, 1, ids(1, 2, 3), ids(1), 0}, Unknown, ids(2, 3), ids(2, 3)},
		"half the brokers are silent":   {ids(1, 2), ids(2), Replication{orders, 2, ids(1, 2), ids(1, 2), 0}, Unknown, ids(2), nil},
		"the controller quorum is lost": {ids(1, 2, 3), ids(2, 3), Replication{orders, 1, ids(1, 2, 3), ids(1, 2, 3), 0}, Unknown, ids(2, 3), nil},
	} {
		reading := &Reading{Brokers: c.brokers, Silent: c.silent, Degraded: []Replication{c.partition}, Coordinators: visible}
		cluster, got := clusterOf(reading), Available
		if i := cluster.Impairment(orders); i != nil {
			got = i.Availability
		}
		if got != c.want || !slices.Equal(cluster.MissingBrokers(), c.missing) || !slices.Equal(cluster.LaggingBrokers(), c.lagging) {
			t.Errorf("%s: %s with the missing brokers %v and the lagging brokers %v", name, got, cluster.missing, cluster.lagging)
		}
		if want := c.want != Available || c.silent != nil; reading.Troubled() != want {
			t.Errorf("%s: Troubled is %v", name, !want)
		}
	}
}

func TestHiddenCoordinatorsAreUnknownWithTwoMissingBrokers(t *testing.T) {
	for _, alive := range [][]int32{{1}, {1, 2}} {
		c := clusterOf(&Reading{Brokers: alive, Degraded: []Replication{{orders, 1, ids(1, 2, 3), alive, 1}}, Coordinators: map[string]int{TransactionTopic: 50}})
		if got := c.Impairment(Key{OffsetsTopic, AnyPartition}); (got != nil) != (len(alive) == 1) || len(c.Impaired()) > 1 {
			t.Errorf("with the brokers %v: %v", alive, c.Impaired())
		}
	}
}

var (
	healthy = &Reading{Brokers: ids(1, 2), Coordinators: visible}
	offline = &Reading{Brokers: ids(1), Coordinators: visible, Degraded: []Replication{
		{Key: Key{"unread", 0}, Leader: -1, Replicas: ids(2)}, {Key: orders, Leader: -1, Replicas: ids(2)},
	}}
)

// sweeps applies one sweep per minute: "." for a healthy cluster, "x" for an offline partition, and "?"
// for no response.
func sweeps(pattern string) (sets []Set) {
	var tracker Tracker
	for n, state := range pattern {
		switch at := epoch.Add(time.Duration(n) * time.Minute); state {
		case '.':
			tracker.Begin(at, healthy)
		case 'x':
			tracker.Begin(at, offline)
		default:
			tracker.BeginUnreachable(at)
		}
		sets = append(sets, tracker.End())
	}
	return sets
}

func TestClocks(t *testing.T) {
	const quiet = "................................"
	for _, c := range []struct {
		sweeps, service string
		paused          time.Duration // in minutes
	}{
		{"...", "...", 0},
		{".x..", ".U..", 0},
		{".xxx....", ".UUUrr..", 5},
		{".???.", ".UUUr", 3},
		{".??xx??....", ".UUUUUUrr..", 8},
		{"xx.xx.xx.xx.xx.xx.xx.", "UUrUUrUUrUUrUUrUU.UU.", 17},
		{"xx.xx.xx.xx.xx.xx" + quiet + "xx.", "UUrUUrUUrUUrUUrUU" + quiet + "UUr", 18},
	} {
		var service string
		var last Clock
		for _, set := range sweeps(c.sweeps) { // later sweeps must not have changed an earlier set
			last = set.Clock(Readers(orders))
			service += string(".rU"[last.Service()])
		}
		if paused := last.PausedWithin(time.Hour); service != c.service || paused != c.paused*time.Minute {
			t.Errorf("%s: %s, paused for %v", c.sweeps, service, paused)
		}
	}
}

func TestOnlyThePausesWithinAPeriodCount(t *testing.T) {
	last := sweeps("xxx......")[8]
	for period, want := range map[time.Duration]time.Duration{2 * time.Minute: 0, 4 * time.Minute: time.Minute} {
		if got := last.Clock(Readers(orders)).PausedWithin(period); got != want {
			t.Errorf("within %v: %v", period, got)
		}
	}
	if got := last.Clock(Group("elsewhere")).PausedWithin(time.Hour); got != 0 {
		t.Errorf("another subject was paused for %v", got)
	}
}

func TestOutagesAreForgotten(t *testing.T) {
	sets := sweeps("??xx" + string(slices.Repeat([]byte("."), 130)))
	if !sets[100].Recent() || sets[130].Recent() {
		t.Errorf("recent after 100 minutes: %v, after 130: %v", sets[100].Recent(), sets[130].Recent())
	}
}

func TestAFaultLastsUntilItsPartitionReturns(t *testing.T) {
	var tracker Tracker
	tracker.Begin(epoch, offline)
	if f := tracker.End().Fault; f != nil {
		t.Errorf("nobody waits: %+v", f)
	}
	tracker.Begin(epoch.Add(time.Minute), offline)
	cause := tracker.Impairment(orders)
	for _, s := range []Subject{Group("billing"), Application("late"), Application("soon"), Unidentified("orders")} {
		tracker.Wait(s, cause)
	}
	tracker.AddDeadline("served", epoch.Add(2*time.Minute))
	tracker.AddDeadline("late", epoch.Add(9*time.Minute))
	for _, minutes := range []time.Duration{0, 20, 5, 30} {
		tracker.AddDeadline("soon", epoch.Add(minutes*time.Minute))
	}
	want := &Fault{[]*Impairment{cause}, []string{"billing"}, []string{"late", "soon"}, epoch.Add(5 * time.Minute), "soon"}
	if got := tracker.End().Fault; !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v, want %+v", got, want)
	}
	tracker.BeginUnreachable(epoch.Add(90 * time.Second))
	tracker.End()
	tracker.BeginUnreachable(epoch.Add(2 * time.Minute))
	tracker.End()
	tracker.Begin(epoch.Add(3*time.Minute), offline)
	if set := tracker.End(); set.Fault == nil || !set.Fault.Deadline.IsZero() || set.Clock(Anybody).Began() != epoch.Add(time.Minute) {
		t.Errorf("without new evidence: %+v", set.Fault)
	}
	tracker.Begin(epoch.Add(4*time.Minute), healthy)
	if f := tracker.End().Fault; f != nil {
		t.Errorf("after the return: %+v", f)
	}
}

// A producer depends on whole topics, and waits only for a proven fault.
func TestATopicHasItsMostCertainImpairment(t *testing.T) {
	hidden := Replication{Key: Key{"orders", 0}, Leader: 1, Replicas: ids(1, 2, 3), InSync: ids(1)}
	short := Replication{Key: Key{"orders", 1}, Leader: 1, Replicas: ids(1, 2, 3), InSync: ids(1), MinInSync: 2}
	leaderless := Replication{Key: Key{"orders", 2}, Leader: -1, Replicas: ids(2)}
	for _, c := range []struct {
		degraded []Replication
		want     string
		proven   bool
	}{
		{[]Replication{hidden}, "orders-0", false},
		{[]Replication{hidden, short, leaderless}, "orders-1", true},
		{[]Replication{leaderless, hidden}, "orders-2", true},
	} {
		cluster := clusterOf(&Reading{Brokers: ids(1, 2, 3), Degraded: c.degraded})
		if i := cluster.Impairment(Key{"orders", AnyPartition}); i.Key.String() != c.want || i.Availability.Proven() != c.proven {
			t.Errorf("%+v: got %s, which is %s", c, i.Key, i.Availability)
		}
	}
}

func TestAnOutageStopsOnlyItsSubjects(t *testing.T) {
	var tracker Tracker
	tracker.Begin(time.Unix(10, 0), &Reading{Brokers: ids(1)})
	if set := tracker.End(); set.Recent() || set.Unreachable() {
		t.Errorf("a healthy first sweep: %+v", set)
	}
	tracker.Begin(time.Unix(20, 0), &Reading{Brokers: ids(1)})
	tracker.Stop(Group("waiting"))
	set := tracker.End()
	if !set.Recent() || !set.Clock(Group("waiting")).Paused() || set.Clock(Group("other")).Paused() {
		t.Errorf("a sweep that stops one group: %+v", set)
	}
}

func clusterOf(r *Reading) cluster { return new(cluster).next(r, Impairment{}) }
