package history

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/lso-exporter/lso-exporter/lag"
)

// log is a partition with one group. One record arrives per second.
type log struct {
	start, committed, end lag.Offset
	state                 lag.GroupState // default: consuming
	record                bool           // a Fetch has found one
	waited                time.Duration
}

func viewOf(sweep int, topic string, logs ...log) *lag.View {
	t, g := lag.TopicView{Name: topic, ID: lag.TopicID{1}}, lag.GroupTopicView{Topic: topic}
	for i, l := range logs {
		behind := lag.Count(l.end - max(l.start, l.committed))
		if l.state == lag.StateUnknown {
			l.state = lag.StateConsuming
		}
		t.Partitions = append(t.Partitions, lag.PartitionView{Number: int32(i), LogStart: lag.KnownInt(l.start), LastStable: lag.KnownInt(l.end), HighWatermark: lag.KnownInt(l.end)})
		g.Partitions = append(g.Partitions, lag.GroupPartitionView{
			Partition: int32(i), Committed: lag.KnownInt(l.committed), LSOLag: lag.KnownInt(behind), HWMLag: lag.KnownInt(behind), Lost: lag.KnownInt(lag.Count(max(0, l.start-l.committed))),
			LSOLagFor: lag.KnownInt(time.Duration(behind) * time.Second), State: l.state, HasUnread: behind > 0, RecordSeen: l.record, WaitingFor: l.waited,
			LostRecord: l.start > l.committed+1,
		})
	}
	return &lag.View{
		Ended: time.Unix(1e9, 0).Add(time.Duration(sweep) * period), Period: period,
		Topics: []lag.TopicView{t}, Groups: []lag.GroupView{{Name: "app", Duty: lag.DutyExpected, Topics: []lag.GroupTopicView{g}}},
	}
}

func firstTopic(v *lag.View) *lag.GroupTopicView { return &v.Groups[0].Topics[0] }

func TestSkips(t *testing.T) {
	// This group is far behind, and reads ten records per sweep.
	slow := func(then ...log) []log {
		return append([]log{{committed: 0, end: 1000}, {committed: 10, end: 1000}}, then...)
	}
	jump, stopped := slow(log{start: 400, committed: 1000, end: 1000}), log{committed: 10, end: 1000, state: lag.StateStopped}
	provisional := func(_ int, v *lag.View) { firstTopic(v).Expectation.Provisional = true }
	// A burst is deleted as it arrives, and committed after a wait.
	burst := func(waited time.Duration) []log {
		return []log{{}, {start: 50, end: 50, state: lag.StateLost, waited: waited}, {start: 50, committed: 50, end: 50}}
	}
	lateAfterAMinute := func(_ int, v *lag.View) { firstTopic(v).Expectation.LateAfter = time.Minute }
	purged, emptied := log{start: 20, committed: 20, end: 1000}, log{start: 1000, committed: 1000, end: 1000}
	hourlyCycle := slow(log{start: 400, committed: 10, end: 1000, waited: time.Minute}, log{start: 400, committed: 410, end: 1000})
	hourly := func(a lag.Attendance) func(int, *lag.View) {
		return func(_ int, v *lag.View) {
			firstTopic(v).Attendance = a
			firstTopic(v).Expectation = lag.Expectation{Usual: time.Hour, LateAfter: 90 * time.Minute}
		}
	}
	for name, c := range map[string]struct {
		topic string
		logs  []log
		amend func(sweep int, v *lag.View)
		want  string
	}{
		"a jump between two sweeps":      {logs: jump, want: "deleted 10-400 reset 400-1000"},
		"a reset to the log start":       {logs: slow(log{start: 400, committed: 410, end: 1000}), want: "deleted 10-400"},
		"three ordinary commits":         {logs: slow(log{start: 400, committed: 430, end: 430}), want: "deleted 10-400"},
		"more than that":                 {logs: slow(log{start: 400, committed: 431, end: 431}), want: "deleted 10-400 reset 400-431"},
		"a jump that leaves a quarter":   {logs: slow(log{start: 400, committed: 800, end: 900}), want: "deleted 10-400 reset 400-800"},
		"fast reading that leaves more":  {logs: slow(log{start: 400, committed: 800, end: 901}), want: "deleted 10-400"},
		"passed by an ordinary commit":   {logs: slow(log{start: 25, committed: 30, end: 1000})},
		"passed by more":                 {logs: slow(log{start: 26, committed: 30, end: 1000}), want: "deleted 10-26"},
		"passed by little while stopped": {logs: slow(stopped, log{start: 12, committed: 20, end: 1000}), want: "deleted 10-12"},
		"passed by little, then a jump":  {logs: slow(log{start: 14, committed: 1000, end: 1000}), want: "deleted 10-14 reset 14-1000"},
		"fast recovery":                  {logs: slow(stopped, log{start: 10, committed: 1000, end: 1000})},
		"a rewind":                       {logs: slow(log{start: 5, committed: 5, end: 1000})},
		"it deletes what it has read":    {logs: slow(purged, log{start: 500, committed: 500, end: 1000})},
		"it recovers, and then purges":   {logs: slow(purged, log{start: 20, committed: 20, end: 1000, state: lag.StateStopped}, emptied)},
		"it purges between commits":      {logs: slow(log{start: 10, committed: 10, end: 1000}, emptied)},
		"a first commit may be a purge":  {logs: []log{stopped, emptied}},
		"the topic is emptied":           {logs: slow(emptied), want: "deleted 10-1000"},
		"blocked, and then at the log start": {want: "deleted 10-500",
			logs: slow(log{committed: 10, end: 1000, state: lag.StateBlocked}, log{start: 500, committed: 500, end: 1000})},
		"between two runs of a job":     {logs: hourlyCycle, amend: hourly(lag.Unattended), want: "deleted 10-400"},
		"between two commits of a sink": {logs: hourlyCycle, amend: hourly(lag.Attended)},
		"overtaken, and at the log start": {logs: slow(log{start: 500, committed: 10, end: 1000}, log{start: 500, committed: 500, end: 1000}),
			want: "deleted 10-500"},
		"prefetched records": {logs: slow(log{start: 400, committed: 20, end: 1000}, log{start: 400, committed: 30, end: 1000}, log{start: 400, committed: 405, end: 1000}),
			want: "deleted 30-400"},
		"three commits of prefetched records": {logs: slow(log{start: 400, committed: 41, end: 1000})},
		"resets that never reach the log start": {logs: slow(log{start: 200, committed: 110, end: 1000}, log{start: 300, committed: 190, end: 1000}),
			want: "deleted 10-110 deleted 110-190"},
		"a first reset that looks like prefetched records": {want: "deleted 50-140 deleted 140-230", logs: slow(log{start: 150, committed: 20, end: 1000},
			log{start: 240, committed: 50, end: 1000}, log{start: 330, committed: 140, end: 1000}, log{start: 420, committed: 230, end: 1000})},
		"a first reset within an ordinary commit": {want: "deleted 45-75", logs: slow(log{start: 35, committed: 20, end: 1000},
			log{start: 35, committed: 45, end: 1000}, log{start: 75, committed: 85, end: 1000})},
		"overtaken again after a reset": {logs: slow(log{start: 200, committed: 10, end: 1000}, log{start: 300, committed: 210, end: 1000}), want: "deleted 10-200"},
		"deletion passes a group that keeps up": {logs: []log{
			{committed: 10, end: 15}, {committed: 20, end: 25}, {start: 2025, committed: 20, end: 2030}, {start: 2025, committed: 2030, end: 2030}}},
		"a loss after an earlier purge": {want: "deleted 20-410 reset 410-1010", logs: []log{
			{}, {start: 5, committed: 10, end: 10}, {start: 5, committed: 10, end: 1000}, {start: 5, committed: 20, end: 1010}, {start: 410, committed: 1010, end: 1010}}},

		"a burst committed in time": {logs: burst(50 * time.Second), amend: lateAfterAMinute},
		"a burst committed late":    {logs: burst(time.Minute), amend: lateAfterAMinute, want: "deleted 0-50"},

		"a marker": {logs: []log{{committed: 9, end: 10}, {start: 10, committed: 9, end: 10, state: lag.StateLost}, {start: 10, committed: 11, end: 11}}},
		"one record": {logs: []log{{committed: 9, end: 10, record: true}, {start: 10, committed: 9, end: 10, state: lag.StateLost}, {start: 10, committed: 11, end: 11}},
			want: "deleted 9-10", amend: lateAfterAMinute},
		"one record of an open transaction": {logs: []log{{committed: 9, end: 10, state: lag.StateBlocked}, {start: 10, committed: 11, end: 11}}, want: "deleted 9-10"},
		"aborted records": {logs: slow(stopped, log{start: 400, committed: 410, end: 1000}), want: "deleted 60-400",
			amend: func(_ int, v *lag.View) { firstTopic(v).Partitions[0].Empty = 50 }},
		"deleted offsets without a record": {logs: slow(stopped, log{start: 400, committed: 10, end: 1000}, log{start: 400, committed: 410, end: 1000}),
			amend: func(_ int, v *lag.View) { firstTopic(v).Partitions[0].LostNoRecords = true }},

		"an unknown speed":               {logs: []log{{end: 1000}, {start: 400, committed: 410, end: 1000}}},
		"an unknown speed, but stopped":  {logs: []log{stopped, {start: 400, committed: 410, end: 1000}}, want: "deleted 10-400"},
		"it may be a first cycle":        {logs: append(slices.Repeat([]log{stopped}, 35), log{start: 400, committed: 410, end: 1000}), amend: provisional},
		"too long for a first cycle":     {logs: append(slices.Repeat([]log{stopped}, 36), log{start: 400, committed: 410, end: 1000}), amend: provisional, want: "deleted 10-400"},
		"it may be a second cycle":       {logs: slow(append(slices.Repeat([]log{stopped}, 11), log{start: 130, committed: 135, end: 1000})...), amend: provisional},
		"a new group with a known speed": {logs: jump, amend: provisional, want: "deleted 10-400 reset 400-1000"},

		"a repartition topic":         {topic: "app-x-repartition", logs: jump},
		"a foreign-key join":          {topic: "app-KTABLE-FK-JOIN-SUBSCRIPTION-RESPONSE-0000000014-topic", logs: jump},
		"another application's topic": {topic: "x-repartition", logs: jump, want: "deleted 10-400 reset 400-1000"},
		"a re-created topic":          {logs: jump, amend: func(sweep int, v *lag.View) { v.Topics[0].ID[1] = byte(sweep / 2) }},
		"compaction":                  {logs: jump, amend: func(_ int, v *lag.View) { v.Retention = map[string]lag.Retention{"": {Read: true}} }},
		"a share group has no reset":  {logs: jump, want: "deleted 10-400", amend: func(_ int, v *lag.View) { v.Groups[0].Type = lag.ShareGroup }},
		"a partition that returns to a sidecar": {logs: slow(log{}, log{}, log{}, jump[2]), amend: func(sweep int, v *lag.View) {
			v.Coverage.Scoped = true
			if sweep >= 2 && sweep <= 4 {
				firstTopic(v).Partitions = nil
			}
		}},
		"a partition that was offline": {logs: slow(log{}, log{}, log{}, jump[2]), want: "deleted 10-400 reset 400-1000", amend: func(sweep int, v *lag.View) {
			if sweep >= 2 && sweep <= 4 {
				firstTopic(v).Partitions[0] = lag.GroupPartitionView{}
			}
		}},
	} {
		var store Store
		var found []string
		counted := make(map[Cause]lag.Count)
		for sweep, l := range c.logs {
			view := viewOf(sweep, c.topic, l)
			if c.amend != nil {
				c.amend(sweep, view)
			}
			store.Observe(view, time.Minute)
			for _, k := range store.Skips {
				found = append(found, fmt.Sprintf("%s %d-%d", k.Cause, k.From, k.To))
				counted[k.Cause] += lag.Count(k.To - k.From)
			}
		}
		s := store.Subjects[0]
		if got := strings.Join(found, " "); got != c.want || s.Deleted != counted[Deleted] || s.Reset != counted[Reset] || len(s.Skips) != len(found) {
			t.Errorf("%s: %q, want %q; counted %d and %d", name, got, c.want, s.Deleted, s.Reset)
		}
	}
}

func TestWhatAGapHeld(t *testing.T) {
	for _, c := range []struct {
		lost                           lag.Offset
		empty                          uint32
		record, inferred, transactions bool
		want                           Contents
	}{
		{lost: 1, want: LastMarker},
		{lost: 1, record: true, want: Records},
		{lost: 2, want: Records},
		{lost: 2, transactions: true, want: PerhapsMarkers},
		{lost: 2, transactions: true, record: true, want: Records},
		{lost: 2, transactions: true, inferred: true, want: Records},
		{lost: 100, transactions: true, want: PerhapsMarkers},
		{lost: 101, transactions: true, want: Records},
		{lost: 150, empty: 150, record: true, want: NoRecords},
		{lost: 3, empty: 2, want: PerhapsMarkers},
	} {
		var store Store
		before := viewOf(0, "t", log{end: 200, record: c.record})
		before.Topics[0].Partitions[0].Below = c.transactions
		firstTopic(before).Partitions[0].Empty = c.empty
		store.Observe(before, time.Minute)
		after := viewOf(6, "t", log{start: c.lost, end: 200})
		row := &firstTopic(after).Partitions[0]
		row.LostRecord = c.inferred
		store.Observe(after, time.Minute)
		if got := store.Subjects[0].GapOf(row); got != (Gap{End: c.lost, Contents: c.want, Inherited: !c.record}) {
			t.Errorf("%+v: %+v", c, got)
		}
	}
}
