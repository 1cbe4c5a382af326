package producer_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/lag/tracker"
	"github.com/lso-exporter/lso-exporter/test/lagtest"
)

// ends is one sweep of a partition. With a timeout, its open transaction was looked up.
type ends struct {
	lso, hwm     lag.Offset
	age, timeout time.Duration
	result       *lag.Ending // of a Fetch, if one is wanted
}

// follow returns the wanted fetches and the ended transactions of some sweeps.
func follow(sweeps ...ends) (events []string) {
	views := tracker.New(lag.Settings{Period: lagtest.Tick})
	for i, e := range sweeps {
		now := float64(10 * i)
		s := lagtest.Sample(now, lagtest.Topic(1, lagtest.Read(now, 0, 0, e.lso, e.hwm, e.hwm)))
		p := &s.Topics[0].Partitions[0]
		if e.timeout > 0 {
			p.Lookup = &lag.Lookup{
				Producers: []lag.Producer{{ID: 7, Start: lag.KnownInt(e.lso)}}, LastStable: p.LastStable, ProducersFailed: lag.ReasonNone, LastStableFailed: lag.ReasonNone,
			}
			s.Transactions = &lag.Transactions{Uncovered: lag.ReasonNone, Unseen: lag.ReasonNone, Found: []lag.Transaction{{
				ID: "app", Producer: 7, Described: 7, Undescribed: lag.ReasonNone, State: lag.Ongoing, Timeout: e.timeout,
				Start: lag.Known(s.Ended.Add(-e.age)), Topics: []lag.TopicPartitions{{Topic: "t", Partitions: []int32{0}}},
			}}}
		}
		for _, want := range views.WantEndings(&s) {
			events, p.Ending = append(events, fmt.Sprint(i, ": fetch ", want.From)), e.result
		}
		for _, ended := range views.Observe(s).Fetched {
			events = append(events, fmt.Sprint(i, ": ", ended.Application, " ", ended.Result))
		}
		if i == len(sweeps)-1 && views.WantBlocker("t", 0) {
			events = append(events, "followed")
		}
	}
	return events
}

func TestWhichEndsAreFetched(t *testing.T) {
	const second = time.Second
	aborted, commits := &lag.Ending{Aborted: lag.KnownInt[lag.ProducerID](7)}, &lag.Ending{Committers: []lag.ProducerID{7}}
	idle := func(at lag.Offset, n int) []ends { return slices.Repeat([]ends{{lso: at, hwm: at}}, n) }
	closes := func(lso lag.Offset, age time.Duration, result *lag.Ending) []ends {
		return []ends{{lso, lso + 3, age, time.Minute, nil}, {lso: lso + 5, hwm: lso + 5, result: result}}
	}
	timesOut := closes(1, 50*second, aborted)
	first := []string{"1: fetch 4", "1: app timed_out"}
	for reason, c := range map[string]struct {
		sweeps []ends
		want   []string
	}{
		"in time":         {closes(1, 49*second, aborted), nil},
		"at its deadline": {timesOut, append(first, "followed")},
		"committed just in time": {slices.Concat(closes(1, 50*second, commits), idle(6, 9), closes(6, 50*second, commits), closes(11, 50*second, commits)),
			[]string{"1: fetch 4", "1: app committed", "14: fetch 14", "14: app committed"}},
		"two minutes after a commit": {slices.Concat(closes(1, 50*second, commits), idle(6, 10), closes(6, 50*second, commits)),
			[]string{"1: fetch 4", "1: app committed", "13: fetch 9", "13: app committed"}},
		"aborted by its producer": {closes(1, 50*second, &lag.Ending{Aborted: aborted.Aborted, Marked: lag.Known(lagtest.Start.Add(9 * second))}),
			[]string{"1: fetch 4", "1: app aborted", "followed"}},
		"restarted after an unusual time": {[]ends{{1, 4, 2 * time.Minute, time.Hour, nil}, {lso: 5, hwm: 5, result: aborted}}, []string{"1: fetch 4", "1: app aborted", "followed"}},
		"restarted sooner":                {[]ends{{1, 4, 2*time.Minute - second, time.Hour, nil}, {lso: 5, hwm: 5}}, nil},
		"denied":                          {slices.Concat(closes(1, 50*second, &lag.Ending{Failed: true}), idle(6, 20), closes(6, 50*second, aborted)), []string{"1: fetch 4"}},

		"a commit follows":               {append(timesOut[:2:2], ends{lso: 9, hwm: 9, result: commits}), append(first[:2:2], "2: fetch 6", "2: app committed")},
		"another producer commits":       {append(timesOut[:2:2], ends{lso: 9, hwm: 9, result: &lag.Ending{Committers: []lag.ProducerID{8}}}), append(first[:2:2], "2: fetch 6", "followed")},
		"it commits with a new producer": {slices.Concat(timesOut, closes(6, second, &lag.Ending{})), append(first[:2:2], "3: fetch 9", "3: app committed")},
		"nothing for ten minutes":        {slices.Concat(timesOut, idle(6, 60)), append(first[:2:2], "followed")},
		"nothing for longer":             {slices.Concat(timesOut, idle(6, 61)), first},

		"short transactions":          {[]ends{{lso: 1, hwm: 3}, {lso: 11, hwm: 13}, {lso: 21, hwm: 23}, {lso: 31, hwm: 33}}, nil},
		"twice only a marker follows": {[]ends{{lso: 1, hwm: 3}, {lso: 4, hwm: 6}, {lso: 7, hwm: 9, result: aborted}}, []string{"2: fetch 6", "followed"}},
		"twice after a pause": {[]ends{{lso: 1, hwm: 1}, {lso: 1, hwm: 3}, {lso: 9, hwm: 9}, {lso: 9, hwm: 11}, {lso: 19, hwm: 19}},
			[]string{"4: fetch 11"}},
		"with an unseen one between":           {[]ends{{lso: 1, hwm: 3}, {lso: 4, hwm: 4}, {lso: 6, hwm: 6}, {lso: 6, hwm: 8}, {lso: 9, hwm: 9}}, nil},
		"of a producer with a long timeout":    {slices.Concat(closes(1, second, nil), []ends{{lso: 6, hwm: 7}, {lso: 8, hwm: 9}, {lso: 10, hwm: 11}}), nil},
		"the next one began before the marker": {[]ends{{1, 9, 50 * second, time.Minute, nil}, {lso: 4, hwm: 12}}, []string{"1: fetch 3"}},
	} {
		if got := follow(c.sweeps...); !slices.Equal(got, c.want) {
			t.Errorf("%s: %q, want %q", reason, got, c.want)
		}
	}
}
