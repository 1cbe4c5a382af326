package forecast

import (
	"slices"
	"sort"
	"testing"
	"time"

	"github.com/lso-exporter/lso-exporter/lag"
)

// A search must end after a few lookups, with a bound that is never late and not much too early.
func TestSearch(t *testing.T) {
	const records = 100_000
	now := time.Unix(1e9, 0)
	arrival := func(offset int) time.Time { return now.Add(-time.Duration(records-offset) * time.Second) }
	backdated := func(by time.Duration) func(int) time.Time {
		return func(offset int) time.Time { return arrival(offset).Add(-by) }
	}
	for reason, c := range map[string]struct {
		timestamp func(offset int) time.Time
		retention time.Duration
		want      []int // the lookups for each of the offsets below
	}{
		"timestamps of arrival": {arrival, 168 * hour, []int{3, 1, 1}},
		"a near deadline":       {arrival, 28 * hour, []int{5, 3, 1}},
		"a slow clock":          {backdated(2 * minute), 28 * hour, []int{4, 4, 4}},
		"a fast clock":          {backdated(-50 * minute), 28 * hour, []int{3, 4, 1}},
		"a backfill":            {backdated(140 * hour), 168 * hour, []int{8, 8, 16}},
		"a faster backfill":     {func(offset int) time.Time { return now.Add(-time.Duration(records-offset) * minute) }, 2000 * hour, []int{7, 5, 5}},
	} {
		var got []int
		for _, offset := range []int{1000, 60_000, 99_900} {
			w := Wait{offset: lag.Offset(offset), appended: arrival(offset).UnixMilli()}
			s, lookups := Search{Waits: []Wait{w}, Retention: c.retention}, 0
			for asked, wanted := s.Next(now); wanted && lookups < 50; asked, wanted = s.Next(now) {
				d := lag.Dating{Asked: asked}
				if first := sort.Search(records, func(o int) bool { return !c.timestamp(o).Before(asked) }); first < records {
					d.Offset, d.Dated = lag.KnownInt(lag.Offset(first)), c.timestamp(first)
				}
				s.Add(d, records)
				s.Trim(0, records)
				lookups++
			}
			got = append(got, lookups)
			bound, found := w.timestamp(s.Stamps, c.retention, now.UnixMilli())
			early, left := c.timestamp(offset).Sub(time.UnixMilli(bound)), c.retention-now.Sub(c.timestamp(offset))
			tolerated := max(left/100+minute, now.Sub(arrival(offset))/8) + max(0, c.timestamp(offset).Sub(arrival(offset)))
			if !found || early < 0 || early > tolerated || len(s.Stamps) > 2 {
				t.Errorf("%s, offset %d: found %t, %v early, with %d stamps", reason, offset, found, early, len(s.Stamps))
			}
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("%s: %v lookups, want %v", reason, got, c.want)
		}
	}
}

func TestAStampFarBeforeTheRecordIsNoBound(t *testing.T) {
	const now, retention = int64(1e12), hour
	w := Wait{offset: 500, appended: now - minute.Milliseconds()}
	for early, want := range map[time.Duration]bool{minute: true, 2 * minute: false} {
		stamps := []lag.Stamp{{Asked: 1, Offset: 499, Timestamp: lag.KnownInt(w.appended - early.Milliseconds())}}
		if _, found := w.timestamp(stamps, retention, now); found != want {
			t.Errorf("%v early: found %t", early, found)
		}
	}
}

func TestTrimFollowsTheLog(t *testing.T) {
	stamp := func(offset lag.Offset) lag.Stamp {
		return lag.Stamp{Asked: int64(offset), Offset: offset, Timestamp: lag.KnownInt(int64(offset))}
	}
	s := Search{Waits: []Wait{{offset: 5}, {offset: 25}, {offset: 40}}, Stamps: []lag.Stamp{stamp(4), stamp(10), stamp(20), stamp(22), stamp(40), stamp(41)}}
	s.Trim(10, 40)
	if !slices.Equal(s.Stamps, []lag.Stamp{stamp(10), stamp(22), stamp(40)}) || !slices.Equal(s.Waits, []Wait{{offset: 10}, {offset: 25}}) {
		t.Errorf("%+v", s)
	}
}

func TestWaitsAreTheNextRecordsOfGroupsThatAreBehind(t *testing.T) {
	view := viewOf(0, "orders", 1, log{committed: 990, end: 1000}, log{start: 400, committed: 100, end: 1000})
	view.Groups[0].Topics[0].Partitions[1].Empty = 2
	want := []Wait{{"orders", 1, 402, view.Ended.Add(-10 * minute).UnixMilli()}}
	if got := Waits(view, nil); !slices.Equal(got, want) {
		t.Errorf("got %+v, want %+v", got, want)
	}
	if got := Waits(&lag.View{Failure: "no broker"}, want); len(got) != 1 {
		t.Errorf("a failed sweep left %+v", got)
	}
	if got := Waits(&lag.View{}, want); len(got) != 0 {
		t.Errorf("a cluster without groups left %+v", got)
	}
}

func TestASearchEndsAtTheFirstRecordThatCompactionLeft(t *testing.T) {
	now := time.UnixMilli(1e9)
	s := Search{Waits: []Wait{{offset: 5, appended: now.UnixMilli()}}, Retention: hour}
	for asked, wanted := s.Next(now); wanted; asked, wanted = s.Next(now) {
		s.Add(lag.Dating{Asked: asked, Offset: lag.KnownInt[lag.Offset](70), Dated: now}, 100)
	}
	if bound, found := s.Waits[0].timestamp(s.Stamps, hour, now.UnixMilli()); !found || bound != now.UnixMilli() {
		t.Errorf("bound %d, found %t, after the lookups %+v", bound, found, s.Stamps)
	}
}

// The time lag dates the record at 800 s before now. The retention leaves no tolerance.
func TestNextLookup(t *testing.T) {
	const now, appended = 10_000_000, 9_200_000
	found := func(offset lag.Offset, timestamp int64) lag.Stamp {
		return lag.Stamp{Asked: timestamp, Offset: offset, Timestamp: lag.KnownInt(timestamp)}
	}
	for reason, c := range map[string]struct {
		stamps []lag.Stamp
		want   int64 // 0 for none
	}{
		"just before the time lag":        {nil, appended - 5000},
		"back by the time lag's error":    {[]lag.Stamp{found(600, appended)}, appended - 100_000},
		"far back in a backfill":          {[]lag.Stamp{found(600, appended-20_000)}, now - 8*820_000},
		"forward to the time lag":         {[]lag.Stamp{found(400, 5_000_000)}, appended - 5000},
		"forward by half the error":       {[]lag.Stamp{found(400, appended)}, appended + 50_000},
		"as late as the time lag allows":  {[]lag.Stamp{found(400, appended+90_000)}, 0},
		"interpolated":                    {[]lag.Stamp{found(400, 100_000), found(800, 180_000)}, 120_000},
		"not too close to the low stamp":  {[]lag.Stamp{found(499, 100_000), found(800, 180_000)}, 110_000},
		"not too close to the high stamp": {[]lag.Stamp{found(400, 100_000), found(501, 180_000)}, 170_000},
		"precise enough":                  {[]lag.Stamp{found(400, 100_000), found(800, 110_000)}, 0},
	} {
		search := Search{Waits: []Wait{{offset: 500, appended: appended}}, Stamps: c.stamps}
		if got, wanted := search.Next(time.UnixMilli(now)); wanted != (c.want > 0) || (wanted && got.UnixMilli() != c.want) {
			t.Errorf("%s: %d, %t; want %d", reason, got.UnixMilli(), wanted, c.want)
		}
	}
}
