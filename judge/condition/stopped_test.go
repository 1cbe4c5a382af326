package condition

import (
	"slices"
	"testing"
	"time"

	"github.com/lso-exporter/lso-exporter/lag"
)

// late returns a partition that has waited for just as long as a group may take.
func late(state lag.GroupState, offsets lag.Count, age time.Duration) row {
	r := behind(offsets, age)
	r.State, r.WaitingFor = state, minute
	return r
}

func TestWhichPartitionsAreStopped(t *testing.T) {
	seen, uncommitted := late(lag.StateInactive, 5, 0), late(lag.StateUndetermined, 5, 0)
	seen.RecordSeen, uncommitted.Committed = true, lag.OptionalInt[lag.Offset]{}
	for reason, c := range map[string]struct {
		rows    []row
		members int
		episode string // empty for no condition
		dormant bool
	}{
		"a job that was seen to stop":    {rows: []row{late(lag.StateStopped, 5, 0)}, episode: "0@7"},
		"a job that died earlier":        {rows: []row{seen}, episode: "0@7", dormant: true},
		"perhaps aborted records":        {rows: []row{late(lag.StateUndetermined, 5, 0)}, episode: "0@7?", dormant: true},
		"the same with a member":         {rows: []row{late(lag.StateUndetermined, 5, 0)}, members: 1},
		"perhaps a marker":               {rows: []row{late(lag.StateInactive, 1, 0)}},
		"no committed offset":            {rows: []row{uncommitted}},
		"overtaken by deletion":          {rows: []row{late(lag.StateLost, 5, 0)}, members: 1, episode: "0@7?"},
		"ages within their error":        {rows: []row{late(lag.StateStopped, 5, 8*minute), late(lag.StateStopped, 5, 10*minute)}, episode: "0@7"},
		"the second has waited for long": {rows: []row{late(lag.StateStopped, 5, 7*minute), late(lag.StateStopped, 5, 10*minute)}, episode: "1@7"},
	} {
		view := readerView(c.rows...)
		view.Groups[0].Members = lag.KnownInt(c.members)
		got := NewTracker(Policy{}).Judge(view).Find(Stopped, reader)
		if (got == nil) != (c.episode == "") || (got != nil && (got.Episode != c.episode || got.Dormant() != c.dormant || got.Hint != "")) {
			t.Errorf("%s: %+v", reason, got)
		}
	}
}

func TestAGroupThatNeverCommittedIsStoppedOnlyIfItShouldRun(t *testing.T) {
	for reason, c := range map[string]struct {
		members int
		duty    lag.Duty
		stopped bool
	}{
		"a member":                 {members: 1, duty: lag.DutyTrying, stopped: true},
		"members that come and go": {duty: lag.DutyTrying, stopped: true},
		"no member and no duty":    {duty: lag.DutyUnknown},
	} {
		waiting := late(lag.StateUndetermined, 5, 0)
		waiting.Committed, waiting.RecordSeen = lag.OptionalInt[lag.Offset]{}, true
		view := readerView(waiting)
		g := &view.Groups[0]
		g.Members, g.Duty = lag.KnownInt(c.members), c.duty
		g.Topics, g.UncommittedTopics = nil, []lag.GroupTopicView{{Topic: "t", Uncommitted: []row{waiting}}}
		if got := NewTracker(Policy{}).Judge(view).Find(Stopped, reader); (got != nil) != c.stopped {
			t.Errorf("%s: %+v", reason, got)
		}
	}
}

func TestAHangOnItsChangelogIsTheProbableCause(t *testing.T) {
	for _, c := range []struct {
		topic   string
		verdict lag.Verdict
		want    bool
	}{
		{"g-counts-changelog", lag.Hanging, true}, {"g-counts-changelog", lag.Ownerless, true},
		{"g-counts-changelog", lag.OngoingTransaction, false}, {"g-counts", lag.Hanging, false}, {"go-counts-changelog", lag.Hanging, false},
	} {
		view, hang := readerView(late(lag.StateStopped, 5, 0)), stalledView(0, 1, 5, hour, &lag.Blocker{Verdict: c.verdict})
		hang.Topics[0].Name = c.topic
		view.Topics = append(hang.Topics, view.Topics...)
		if got := NewTracker(Policy{}).Judge(view).Find(Stopped, reader).Changelog; (got == OfPartition(c.topic, 0)) != c.want {
			t.Errorf("%+v: %+v", c, got)
		}
	}
}

func TestOneRecordBehind(t *testing.T) {
	one, empty, unstarted := behind(1, 0), behind(0, 0), behind(5, 0)
	one.Readable, empty.Committed, unstarted.Committed = lag.KnownInt[lag.Count](1), lag.KnownInt[lag.Offset](0), lag.KnownInt[lag.Offset](0)
	for reason, c := range map[string]struct {
		rows    []row
		members int
		want    bool
	}{
		"beside an empty partition": {[]row{one, empty}, 1, true},
		"caught up on another":      {[]row{one, behind(0, 0)}, 1, false},
		"further behind on another": {[]row{one, unstarted}, 1, false},
		"without members":           {[]row{one}, 0, false},
		"without partitions":        {nil, 1, false},
	} {
		if got := OneRecordBehind(&lag.GroupView{Members: lag.KnownInt(c.members)}, &lag.GroupTopicView{Partitions: c.rows}); got != c.want {
			t.Errorf("%s: %t", reason, got)
		}
	}
}

// The rules would take the polls of one episode for one long stop.
func TestWaitingForItsTurnIsNoEpisode(t *testing.T) {
	c := run{length: fault + 11*minute, behave: service(2, 1, bulk(50_000, func(c *consumer) {
		if c.every(3 * minute) {
			c.on(1).read(3000)
		}
	})), settings: lag.Policy{FixedStillAfter: func(string) bool { return true }}}.last().Find(Stopped, reader)
	if c == nil || c.Episode != "" || c.For != minute {
		t.Errorf("%+v", c)
	}
}

// A member reads one record per sweep in some minutes after the fault, and none in the others.
func TestWhenACrashLoopIsShown(t *testing.T) {
	for _, c := range []struct {
		minutes string
		want    bool
	}{
		{"...", false}, {"...r", false}, {"...r..", true}, {"..r..r", false}, {"..r..r..r", true},
		{".......rrrr", true}, {".......rrrrr", false}, {"...rrrrrr..", false},
	} {
		set := run{length: fault + time.Duration(len(c.minutes))*minute, behave: service(1, 1, func(member *consumer) {
			if c.minutes[(member.now-fault-1)/minute] == 'r' {
				member.read(1)
			}
		})}.last()
		if got := set.Holds(NotRecovered, reader); got != c.want {
			t.Errorf("%s: %t", c.minutes, got)
		}
	}
}

// A new exporter cannot know when the wait began. The rules can, if they get a condition.
func TestAWaitThatMayHaveBegunEarlierIsExcused(t *testing.T) {
	for reason, c := range map[string]struct {
		state  lag.GroupState
		waited time.Duration
		lost   lag.Count
		want   []*Kind
	}{
		"not seen working":      {state: lag.StateUndetermined, waited: minute, want: []*Kind{Stopped}},
		"overtaken by deletion": {state: lag.StateUndetermined, waited: minute, lost: 1, want: []*Kind{Stopped, Lost}},
		"just started":          {state: lag.StateUndetermined, waited: minute - time.Second},
		"seen working":          {state: lag.StateConsuming, waited: 10 * minute, lost: 1},
	} {
		r := late(c.state, 5, 0)
		r.WaitingFor, r.Lost, r.RecordSeen = c.waited, lag.KnownInt(c.lost), true
		view := readerView(r)
		view.Groups[0].Topics[0].Expectation = lag.Expectation{Usual: 20 * minute, LateAfter: 30 * minute, Basis: lag.BasisConfigured}
		var got []*Kind
		for _, found := range NewTracker(Policy{}).Judge(view).All {
			got = append(got, found.Kind)
			if !found.Excused {
				t.Errorf("%s: %s is not excused", reason, found.Kind.Name)
			}
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("%s: %d conditions, want %d", reason, len(got), len(c.want))
		}
	}
}
