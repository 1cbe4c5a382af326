package condition

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/lso-exporter/lso-exporter/lag"
)

type row = lag.GroupPartitionView

// behind returns a partition with unread offsets. An age of 0 is unknown.
func behind(offsets lag.Count, age time.Duration) row {
	r := row{State: lag.StateConsuming, Committed: lag.KnownInt[lag.Offset](7), LSOLag: lag.KnownInt(offsets), HWMLag: lag.KnownInt(offsets), HasUnread: offsets > 0}
	if age > 0 {
		r.LSOLagFor = lag.KnownInt(age)
	}
	return r
}

// readerView returns a view in which group g has a member and some partitions of topic t.
func readerView(rows ...row) *lag.View {
	log := lag.TopicView{Name: "t"}
	for i := range rows {
		rows[i].Partition = int32(i)
		log.Partitions = append(log.Partitions, lag.PartitionView{Number: int32(i)})
	}
	return &lag.View{Ended: origin, Period: sweepInterval, Topics: []lag.TopicView{log},
		Groups: []lag.GroupView{{Name: "g", Members: lag.KnownInt(1), Topics: []lag.GroupTopicView{{Topic: "t", Partitions: rows}}}}}
}

func TestLagThatCountsAgainstAnObjective(t *testing.T) {
	seen, stopped, aborted := behind(1, minute), behind(1, minute), behind(50, hour)
	seen.RecordSeen, stopped.State, aborted.HasUnread = true, lag.StateStopped, false
	known := func(offsets lag.Count, age time.Duration) Unread {
		return Unread{lag.KnownInt(offsets), lag.KnownInt(age)}
	}
	for reason, c := range map[string]struct {
		rows []row
		want Unread
	}{
		"the sum and the oldest":     {[]row{behind(2, minute), behind(3, hour)}, known(5, hour)},
		"perhaps a marker":           {[]row{behind(1, hour)}, known(0, 0)},
		"single records":             {[]row{seen, stopped}, known(2, minute)},
		"aborted records":            {[]row{aborted}, known(0, 0)},
		"an unknown age":             {[]row{behind(2, 0)}, Unread{Offsets: lag.KnownInt[lag.Count](2)}},
		"a lower bound":              {[]row{{}, behind(2, minute)}, known(2, minute)},
		"a lower bound of 0 is none": {[]row{{}, behind(0, 0)}, Unread{}},
	} {
		if got := UnreadOf(&lag.GroupTopicView{}, c.rows); got != c.want {
			t.Errorf("%s: %+v, want %+v", reason, got, c.want)
		}
	}
}

func TestCadenceExtendsTheDefaultObjective(t *testing.T) {
	for reason, c := range map[string]struct {
		usual, transaction time.Duration
		basis              lag.Basis
		slowed             bool
		excused            time.Duration
	}{
		"short cycles":                  {usual: minute, transaction: minute},
		"slow members":                  {usual: 20 * minute, basis: lag.BasisWithMembers, slowed: true},
		"members that were always slow": {usual: 20 * minute, basis: lag.BasisWithMembers, excused: 30 * minute},
		"a job":                         {usual: 20 * minute, excused: 30 * minute},
		"long transactions":             {transaction: 10 * minute, excused: 15 * minute},
		"both":                          {usual: 20 * minute, transaction: 10 * minute, excused: 45 * minute},
	} {
		objective := Objective{Offsets: 100, Age: 10 * minute}
		for excess := range 2 {
			view := readerView(behind(lag.Count(100+excess), max(objective.Age, c.excused)+time.Duration(excess)))
			view.Groups[0].Topics[0].Expectation = lag.Expectation{Usual: c.usual, Basis: c.basis}
			view.Groups[0].Topics[0].Slowed = c.slowed
			view.Topics[0].Partitions[0].UsualTransaction = lag.KnownInt(c.transaction)
			set := NewTracker(Policy{Objective: func(string) Objective { return objective }}).Judge(view)
			if exceeded := excess > 0; set.Holds(LagSeconds, reader) != exceeded || set.Holds(LagOffsets, reader) != exceeded {
				t.Errorf("%s, exceeded by %d: conditions %+v", reason, excess, set.All)
			}
		}
	}
}

func TestLagNamesThePartitionsThatAreFarBehind(t *testing.T) {
	set := NewTracker(Policy{Objective: func(string) Objective { return Objective{Offsets: 1} }}).Judge(readerView(behind(101, 0), behind(10, 0), behind(9, 0)))
	if got := set.Find(LagOffsets, reader).Detail; !matches(got, "Its objective is a lag of at most 1 offset. It concerns partitions 0, 1. *") {
		t.Error(got)
	}
}

func TestAConditionOutlastsOnlyShortGaps(t *testing.T) {
	for gap, want := range map[time.Duration]time.Duration{longestGap: longestGap, longestGap + 1: 0} {
		tracker := NewTracker(Policy{Objective: func(string) Objective { return Objective{Offsets: 1} }})
		tracker.Judge(readerView(behind(5, 0)))
		later := readerView(behind(5, 0))
		later.Ended = origin.Add(gap)
		if got := tracker.Judge(later).Find(LagOffsets, reader).For; got != want {
			t.Errorf("after %v: has held for %v, want %v", gap, got, want)
		}
	}
}

// A backlog of 36,000 records shrinks by 600 a minute.
func TestLagNamesItsForecastInFewSteps(t *testing.T) {
	var said []string
	run{length: 55 * minute, objective: Objective{Offsets: 1000}, behave: func(c *consumer) {
		if c.now == minute {
			c.end += 36_000
		}
		c.read(100)
	}}.each(func(_ time.Duration, set *Set) {
		if c := set.Find(LagOffsets, reader); c != nil {
			forecast, _, _ := strings.Cut(strings.TrimPrefix(c.Detail, "Its objective is a lag of at most 1000 offsets. "), "It concerns")
			said = append(said, strings.TrimPrefix(forecast, "At this rate, it catches up "))
		}
	})
	if got, want := slices.Compact(said), []string{"", "within 1h. ", "within 30m. ", "within 15m. "}; !slices.Equal(got, want) {
		t.Errorf("it says %q, want %q", got, want)
	}
}

func TestAnObjectiveInWords(t *testing.T) {
	for want, o := range map[string]Objective{
		"5000000 offsets and 10 minutes": {Offsets: 5000000, Age: 10 * minute},
		"1 offset":                       {Offsets: 1},
		"1 hour":                         {Age: hour},
		"90 seconds":                     {Age: 3 * minute / 2},
	} {
		if got := o.sentence(); got != "Its objective is a lag of at most "+want+"." {
			t.Errorf("%+v: %s", o, got)
		}
	}
}
