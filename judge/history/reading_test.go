package history

import (
	"slices"
	"testing"
	"time"

	"github.com/lso-exporter/lso-exporter/lag"
)

func TestBehind(t *testing.T) {
	type row = lag.GroupPartitionView
	lagging := func(offsets lag.Count, age time.Duration, r row) row {
		r.HWMLag, r.HWMLagFor = lag.KnownInt(offsets), lag.KnownInt(age)
		if !r.LSOLag.IsKnown() {
			r.LSOLag = r.HWMLag
		}
		return r
	}
	for reason, c := range map[string]struct {
		row
		want bool
	}{
		"an old backlog":             {lagging(11, time.Minute, row{}), true},
		"a young one":                {lagging(1000, time.Minute-1, row{}), false},
		"perhaps only markers":       {lagging(10, time.Hour, row{}), false},
		"one record that was seen":   {lagging(1, time.Hour, row{RecordSeen: true}), true},
		"behind an open transaction": {lagging(1, time.Hour, row{LSOLag: lag.KnownInt[lag.Count](0)}), true},
		"only aborted records":       {lagging(50, time.Hour, row{Empty: 50, State: lag.StateStopped}), false},
		"caught up":                  {lagging(50, time.Hour, row{State: lag.StateCaughtUp}), false},
		"stopped":                    {lagging(1, 0, row{State: lag.StateStopped}), true},
		"blocked":                    {lagging(1, 0, row{State: lag.StateBlocked}), true},
	} {
		if got := Behind(&c.row); got != c.want {
			t.Errorf("%s: %t", reason, got)
		}
	}
}

// observe returns the subject after some sweeps.
func observe(sweeps int, viewAt func(sweep int) *lag.View) *Subject {
	var store Store
	for sweep := range sweeps {
		store.Observe(viewAt(sweep), time.Minute)
	}
	return store.Subjects[0]
}

// trailing is a group that reads 5 of the 10 records that arrive per sweep, on two partitions.
func trailingAt(sweep int) *lag.View {
	l := log{committed: lag.Offset(5 * sweep), end: lag.Offset(1000 + 10*sweep), waited: period}
	return viewOf(sweep, "t", l, l)
}

func amended(amend func(sweep int, v *lag.View)) func(int) *lag.View {
	return func(sweep int) *lag.View {
		view := trailingAt(sweep)
		amend(sweep, view)
		return view
	}
}

func TestTimesOfReadings(t *testing.T) {
	inSweep := func(n int, amend func(*lag.View)) func(int) *lag.View {
		return amended(func(sweep int, v *lag.View) {
			if sweep == n {
				amend(v)
			}
		})
	}
	for reason, c := range map[string]struct {
		viewAt func(int) *lag.View
		want   []Seconds
	}{
		"a third of a window apart": {trailingAt, []Seconds{1, 101, 201, 241}},
		"or one cycle": {amended(func(_ int, v *lag.View) {
			firstTopic(v).Expectation.Usual, v.Topics[0].Partitions[1].UsualTransaction = 2*time.Minute, lag.KnownInt(time.Minute)
		}), []Seconds{1, 181, 241}},
		"catching up ends them":     {inSweep(21, func(v *lag.View) { firstTopic(v).Partitions = nil }), []Seconds{221, 241}},
		"an offline partition not":  {inSweep(21, func(v *lag.View) { firstTopic(v).Partitions = make([]lag.GroupPartitionView, 1) }), []Seconds{1, 101, 201, 241}},
		"nor does it start them":    {amended(func(_ int, v *lag.View) { firstTopic(v).Partitions = make([]lag.GroupPartitionView, 1) }), nil},
		"a topic that it has left":  {inSweep(24, func(v *lag.View) { firstTopic(v).Left = true }), nil},
		"an abandoned group":        {inSweep(24, func(v *lag.View) { v.Groups[0].Abandoned = true }), nil},
		"another cluster":           {inSweep(24, func(v *lag.View) { v.Cluster = lag.Known(lag.Cluster{ID: "other"}) }), []Seconds{1}},
		"a skip makes them useless": {inSweep(24, func(v *lag.View) { *v = *viewOf(24, "t", log{start: 400, committed: 410, end: 1240}) }), []Seconds{241}},
	} {
		var got []Seconds
		for _, r := range observe(25, c.viewAt).Readings {
			got = append(got, r.At)
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("%s: %v, want %v", reason, got, c.want)
		}
	}
}

func TestProgressBetweenReadings(t *testing.T) {
	s := observe(11, amended(func(sweep int, v *lag.View) {
		if row := &firstTopic(v).Partitions[1]; sweep == 10 {
			row.HWMLag, row.Lost = lag.KnownInt[lag.Count](1000), lag.KnownInt[lag.Count](50)
		}
	}))
	rows := s.ByMember(func(*lag.GroupPartitionView) bool { return true })[0]
	rows = append(rows, &lag.GroupPartitionView{Partition: 2}) // which has no cell
	if read, arrived := Progress(rows, &s.Readings[0], &s.Readings[1]); read != 100 || arrived != 200 {
		t.Errorf("%d read and %d arrived, want 100 and 200", read, arrived)
	}
	if c := s.Readings[1].Of(0); c.Waited() != 10 || c.Age().Duration() != 1040*time.Second {
		t.Errorf("waited %d s, age %d s", c.Waited(), c.Age())
	}
	if read, arrived := s.Readings[1].Of(0).Since(Cell{}); read != 0 || arrived != 0 {
		t.Errorf("%d read and %d arrived since an unknown cell", read, arrived)
	}
}

func TestStops(t *testing.T) {
	type row = lag.GroupPartitionView
	waits := func(r *row) { r.WaitingFor, r.RecordSeen = time.Minute, true }
	for reason, c := range map[string]struct {
		amend    map[int]func(*row) // by sweep
		from, to Seconds
	}{
		"a long wait for a record": {map[int]func(*row){15: waits}, 91, 151},
		"the state stopped":        {map[int]func(*row){15: func(r *row) { r.WaitingFor, r.State = time.Minute, lag.StateStopped }}, 91, 151},
		"a short wait":             {amend: map[int]func(*row){15: func(r *row) { r.WaitingFor, r.RecordSeen = time.Minute-1, true }}},
		"perhaps nothing to read":  {amend: map[int]func(*row){15: func(r *row) { r.WaitingFor = time.Minute }}},
		"a rewind":                 {map[int]func(*row){15: func(r *row) { r.Committed = lag.KnownInt[lag.Offset](69) }}, 141, 151},
		"a short run between two":  {map[int]func(*row){15: waits, 50: waits}, 91, 501},
		"a long run between two":   {map[int]func(*row){15: waits, 51: waits}, 451, 511},
		"catching up ends them":    {amend: map[int]func(*row){15: waits, 20: func(r *row) { r.State = lag.StateCaughtUp }}},
		"an offline partition not": {map[int]func(*row){15: waits, 20: func(r *row) { *r = row{} }}, 91, 151},
	} {
		s := observe(60, amended(func(sweep int, v *lag.View) {
			first := &firstTopic(v).Partitions[0]
			first.Unassigned = true // so no commit explains a wait
			if amend := c.amend[sweep]; amend != nil {
				amend(first)
			}
		}))
		if got := s.Stops(0); got.From != c.from || got.To != c.to || s.Stops(1).To != 0 {
			t.Errorf("%s: %+v", reason, got)
		}
	}
}

func TestPartitionsByMemberAndNumber(t *testing.T) {
	a, b := &lag.Member{}, &lag.Member{}
	s := Subject{
		TopicView: &lag.GroupTopicView{Partitions: []lag.GroupPartitionView{{Partition: 0, Owner: a}, {Partition: 1, Owner: b}, {Partition: 2, Owner: a}, {Partition: 3}}},
		Log:       &lag.TopicView{Partitions: []lag.PartitionView{{Number: 1}, {Number: 4}}},
	}
	if m := s.ByMember(func(r *lag.GroupPartitionView) bool { return r.Partition != 1 }); len(m) != 2 || m[0][1].Partition != 2 || m[1][0].Partition != 3 {
		t.Errorf("%+v", m)
	}
	for number, exists := range []bool{false, true, false, false, true} {
		if p := s.Log.Partition(int32(number)); exists != (p != nil) || (exists && p.Number != int32(number)) {
			t.Errorf("partition %d: %+v", number, p)
		}
	}
}
