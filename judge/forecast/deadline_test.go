package forecast

import (
	"slices"
	"testing"
	"time"

	"github.com/lso-exporter/lso-exporter/lag"
)

const minute, hour = time.Minute, time.Hour

// outlook returns the forecast after ten minutes in which one record per second arrived, and the
// group has stayed at offset 400. The next record is 20 minutes old.
func outlook(amend func(*lag.View, *lag.Retention, *lag.GroupView)) *Forecast {
	var tracker tracker
	var set *Set
	for sweep := range 61 {
		view := viewOf(sweep, "orders", 1, log{committed: 400, end: lag.Offset(1000 + 10*sweep)})
		view.Groups[0].Members, view.Groups[0].Duty, view.Topics[0].Partitions[0].Replicas = lag.KnownInt(1), lag.DutyExpected, 2
		view.Groups[0].Topics[0].Partitions[0].UnchangedFor = time.Duration(sweep) * 10 * time.Second
		retention := lag.Retention{Read: true}
		amend(view, &retention, &view.Groups[0])
		view.Retention = map[string]lag.Retention{"orders": retention}
		set = tracker.Observe(view)
	}
	return set.Of("app", "orders")
}

func TestHeadroom(t *testing.T) {
	type amend = func(*lag.View, *lag.Retention, *lag.GroupView)
	dated := func(age time.Duration) amend {
		return func(v *lag.View, r *lag.Retention, _ *lag.GroupView) {
			r.Deletes, r.Time = true, lag.KnownInt(10*hour)
			r.Stamps = map[int32][]lag.Stamp{0: {{Offset: 400, Timestamp: lag.KnownInt(v.Ended.Add(-age).UnixMilli())}}}
		}
	}
	empty := func(kind lag.GroupType, protocol string, seen bool) amend {
		return func(_ *lag.View, r *lag.Retention, g *lag.GroupView) {
			r.Offsets, g.Members, g.EmptyFor = lag.KnownInt(hour), lag.KnownInt(0), 2*minute
			g.Type, g.ProtocolType = kind, protocol
			if !seen {
				g.Duty = lag.DutyUnknown
			}
		}
	}
	both := func(a, b amend) amend {
		return func(v *lag.View, r *lag.Retention, g *lag.GroupView) {
			a(v, r, g)
			b(v, r, g)
		}
	}
	retention := func(to lag.Retention) amend { return func(_ *lag.View, r *lag.Retention, _ *lag.GroupView) { *r = to } }
	compacted := retention(lag.Retention{Read: true, Time: lag.KnownInt(minute), Tombstones: lag.KnownInt(hour)})
	for reason, c := range map[string]struct {
		amend
		want Deadline
		why  Reason
	}{
		"retention":                {amend: dated(20 * minute), want: Deadline{RetentionTime, 580 * minute, 10 * hour, 0}},
		"timestamps a little old":  {amend: dated(100 * minute), want: Deadline{RetentionTime, 500 * minute, 10 * hour, 0}},
		"a backfill":               {amend: dated(101 * minute), want: Deadline{RetentionTime, 499 * minute, 10 * hour, 101 * minute}},
		"timestamps in seconds":    {amend: dated(9000 * hour), want: Deadline{RetentionTime, 0, 10 * hour, 9000 * hour}},
		"timestamps in the future": {amend: dated(-9000 * hour), want: Deadline{RetentionTime, 20 * hour, 10 * hour, 0}},
		"tombstones":               {amend: compacted, want: Deadline{Tombstones, 40 * minute, hour, 0}},
		"the nearest limit":        {amend: both(compacted, dated(9*hour+50*minute)), want: Deadline{RetentionTime, 10 * minute, 10 * hour, 590 * minute}},

		"a classic group expires after its last member": {amend: empty(lag.Classic, "consumer", true), want: Deadline{OffsetExpiry, 58 * minute, hour, 0}},
		"so does one of an older broker":                {amend: empty(lag.UnknownGroup, "consumer", true), want: Deadline{OffsetExpiry, 58 * minute, hour, 0}},
		"a consumer group after its last commit":        {amend: empty(lag.ConsumerGroup, "consumer", true), want: Deadline{OffsetExpiry, 50 * minute, hour, 0}},
		"so does a group that only commits":             {amend: empty(lag.Classic, "", true), want: Deadline{OffsetExpiry, 50 * minute, hour, 0}},
		"it was gone before the history began":          {amend: both(dated(0), empty(lag.Classic, "consumer", false)), want: Deadline{OffsetExpiry, 40 * minute, hour, 0}},
		"a share group does not expire":                 {amend: empty(lag.ShareGroup, "share", true), why: Unlimited},

		"a member keeps the offsets": {amend: retention(lag.Retention{Read: true, Offsets: lag.KnownInt(hour)}), why: Unlimited},
		"min.compaction.lag.ms":      {amend: retention(lag.Retention{Read: true, Tombstones: lag.KnownInt(hour), CompactionLag: hour}), want: Deadline{Tombstones, 100 * minute, 2 * hour, 0}},
		"tombstones at the LSO": {amend: both(compacted, func(_ *lag.View, _ *lag.Retention, g *lag.GroupView) {
			g.Topics[0].Partitions[0].LSOLag = lag.KnownInt[lag.Count](0)
		}), why: Unlimited},
		"half of the limit": {amend: retention(lag.Retention{Read: true, Tombstones: lag.KnownInt(40 * minute)}), want: Deadline{Tombstones, 20 * minute, 40 * minute, 0}},

		"denied":       {amend: retention(lag.Retention{Denied: true}), why: Denied},
		"not read":     {amend: retention(lag.Retention{}), why: NotRead},
		"no timestamp": {amend: retention(lag.Retention{Read: true, Deletes: true, Time: lag.KnownInt(hour)}), why: NoTimestamp},
		"an offline partition": {amend: both(compacted, func(_ *lag.View, _ *lag.Retention, g *lag.GroupView) {
			g.Topics[0].Partitions = append(g.Topics[0].Partitions, lag.GroupPartitionView{Partition: 1})
		}), why: Incomplete},
	} {
		f := outlook(c.amend)
		if left, known := f.Headroom.Get(); f.NoHeadroom != c.why || known != (c.why == "") || (known && (f.Nearest != c.want || left != c.want.Left)) {
			t.Errorf("%s: %+v (%q), want %+v (%q)", reason, f.Nearest, f.NoHeadroom, c.want, c.why)
		}
		if notable := c.want.Left <= c.want.Of/2; c.why == "" && notable != (len(f.Notable) == 1) {
			t.Errorf("%s: notable partitions %+v", reason, f.Notable)
		}
	}
}

// The log has 100 bytes per offset and keeps 3,000 offsets. 1,200 are unread.
func TestSizeHeadroom(t *testing.T) {
	for reason, c := range map[string]struct {
		amend func(*lag.View, *lag.Retention)
		known bool
	}{
		"local storage": {func(*lag.View, *lag.Retention) {}, true},
		"Redpanda's remote directory": {func(v *lag.View, _ *lag.Retention) {
			v.Storage.LogDirs = append(v.Storage.LogDirs, lag.LogDir{Path: "remote://bucket", TopicBytes: map[string]int64{"orders": 1 << 30}})
		}, true},
		"tiered":    {func(_ *lag.View, r *lag.Retention) { r.Tiered = true }, false},
		"compacted": {func(_ *lag.View, r *lag.Retention) { r.Deletes = false }, false},
		"a sidecar": {func(v *lag.View, _ *lag.Retention) { v.Coverage.Scoped = true }, false},
		"a broker is missing": {func(v *lag.View, _ *lag.Retention) {
			v.Cluster = lag.Known(lag.Cluster{Brokers: make([]lag.Broker, 2)})
		}, false},
		"an offline partition": {func(v *lag.View, _ *lag.Retention) {
			v.Topics[0].Partitions[0].LogStart = lag.OptionalInt[lag.Offset]{}
		}, false},
	} {
		f := outlook(func(v *lag.View, r *lag.Retention, _ *lag.GroupView) {
			p := &v.Topics[0].Partitions[0]
			p.LogStart = lag.KnownInt[lag.Offset](100)
			r.Deletes, r.Bytes, v.Cluster = true, lag.KnownInt[int64](300_000), lag.Known(lag.Cluster{Brokers: make([]lag.Broker, 1)})
			v.Storage.LogDirs = []lag.LogDir{{TopicBytes: map[string]int64{"orders": 2 * 100 * int64(p.HighWatermark.OrZero()-100)}}}
			c.amend(v, r)
		})
		if left, known := f.SizeHeadroom.Get(); known != c.known || (known && left != 30*minute) {
			t.Errorf("%s: %v, known %t", reason, left, known)
		}
	}
}

// The first partition gets two records per second, and the second four. Each keeps 3,000 offsets.
func TestSizeHeadroomIsThatOfTheWorstPartition(t *testing.T) {
	for _, c := range []struct {
		sweeps, perSweep int
		want             []Deadline
	}{
		{sweeps: 6, perSweep: 20}, // too short for a rate
		{sweeps: 7, perSweep: 0},
		{7, 20, []Deadline{{Limit: RetentionBytes, Left: 445 * time.Second, Of: 1500 * time.Second}, {Limit: RetentionBytes, Left: 190 * time.Second, Of: 750 * time.Second}}},
	} {
		var tracker tracker
		var f *Forecast
		for sweep := range c.sweeps {
			n := lag.Offset(sweep * c.perSweep)
			view := viewOf(sweep, "orders", 1, log{end: 2000 + n}, log{end: 2000 + 2*n})
			view.Topics[0].Partitions[0].Replicas, view.Topics[0].Partitions[1].Replicas = 1, 1
			view.Groups[0].Topics[0].Partitions[0].Empty = 10
			view.Retention = map[string]lag.Retention{"orders": {Read: true, Deletes: true, Bytes: lag.KnownInt[int64](3000)}}
			view.Storage.LogDirs = []lag.LogDir{{TopicBytes: map[string]int64{"orders": int64(4000 + 3*n)}}}
			f = tracker.Observe(view).Of("app", "orders")
		}
		var got []Deadline
		for _, p := range f.Notable {
			got = append(got, p.Deadlines...)
		}
		if !slices.Equal(got, c.want) || f.SizeHeadroom.IsKnown() != (c.want != nil) || (c.want != nil && f.SizeHeadroom.OrZero() != c.want[1].Left) {
			t.Errorf("%+v: deadlines %+v, headroom %v", c, got, f.SizeHeadroom)
		}
	}
}
