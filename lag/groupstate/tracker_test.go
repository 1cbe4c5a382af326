package groupstate_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/lag/tracker"
	"github.com/lso-exporter/lso-exporter/test/lagtest"
)

// groupReading is one sweep's observation of group g on t-0.
type groupReading struct {
	seconds   float64
	committed lag.Offset // none: the commit was not read
	start     lag.Offset
	lso, hwm  lag.Offset
	members   int
	fetched   []lag.Fetch
	unread    bool // the group's coordinator did not answer
	want      string
}

// show renders the state of a group's first partition.
func showState(v *lag.View) string {
	if len(v.Groups) == 0 || len(v.Groups[0].Topics) == 0 {
		return "none"
	}
	topic := &v.Groups[0].Topics[0]
	row := &topic.Partitions[0]
	text := row.State.String()
	if text == "" {
		text = "unknown"
	}
	if row.State != topic.State {
		text += " of topic " + topic.State.String()
	}
	if n, ok := row.Readable.Get(); ok {
		text += fmt.Sprint(" readable ", n)
	}
	if d, ok := row.BlockedFor.Get(); ok {
		text += fmt.Sprint(" blocked ", d)
	}
	if topic.ReadUncommitted {
		text += " ru"
	}
	return text
}

// play feeds observations to a tracker and compares the results.
func play(t *testing.T, views *tracker.Tracker, readings []groupReading) {
	t.Helper()
	for _, s := range readings {
		p := lagtest.Read(s.seconds, 0, s.start, s.lso, s.hwm, s.hwm)
		p.Fetches = s.fetched
		g := lagtest.Committed(s.committed)
		if s.committed == lagtest.None {
			g.Commits = []lag.TopicCommits{{Topic: "t", Partitions: []lag.Commit{{Partition: 0}}}}
		}
		g.Members = lag.KnownInt(s.members)
		groups := []lag.Group{g}
		if s.unread {
			groups = nil
		}
		if got := showState(views.Observe(lagtest.Sample(s.seconds, lagtest.Topic(1, p), groups...))); got != s.want {
			t.Errorf("after %v s: %s, want %s", s.seconds, got, s.want)
		}
	}
}

func TestStateOverTime(t *testing.T) {
	one := []lag.Fetch{{From: 5, Until: 9, Committed: 4, All: 4}}
	marker := []lag.Fetch{{From: 8, Until: 9}}
	for _, c := range []struct {
		reason   string
		readings []groupReading
	}{
		{"stopped after the configured time, once a record was seen", []groupReading{
			{seconds: 0, committed: 5, lso: 9, hwm: 9, members: 1, want: "undetermined"},
			{seconds: 20, committed: 5, lso: 9, hwm: 9, members: 1, want: "undetermined"},
			{seconds: 40, committed: 5, lso: 9, hwm: 9, members: 1, fetched: one, want: "undetermined readable 4"},
			{seconds: 60, committed: 5, lso: 9, hwm: 9, members: 1, want: "stopped readable 4"},
			{seconds: 80, committed: 5, lso: 12, hwm: 12, members: 1, want: "stopped"},
			{seconds: 100, committed: 6, lso: 12, hwm: 12, members: 1, want: "consuming"},
			{seconds: 120, committed: 12, lso: 12, hwm: 12, members: 1, want: "caught_up"},
		}},
		{"an idle group is not stopped when a record arrives", []groupReading{
			{seconds: 0, committed: 9, lso: 9, hwm: 9, members: 1, want: "caught_up"},
			{seconds: 30, committed: 9, lso: 9, hwm: 9, members: 1, want: "caught_up"},
			{seconds: 60, committed: 9, lso: 9, hwm: 9, members: 1, want: "caught_up"},
			{seconds: 90, committed: 9, lso: 10, hwm: 10, members: 1, fetched: []lag.Fetch{{From: 9, Until: 10, Committed: 1, All: 1}}, want: "consuming readable 1"},
			{seconds: 120, committed: 9, lso: 10, hwm: 10, members: 1, want: "consuming readable 1"},
			{seconds: 150, committed: 9, lso: 10, hwm: 10, members: 1, want: "stopped readable 1"},
		}},
		{"a group with only a marker left is caught up until a record arrives", []groupReading{
			{seconds: 0, committed: 8, lso: 9, hwm: 9, members: 1, want: "undetermined"},
			{seconds: 30, committed: 8, lso: 9, hwm: 9, members: 1, want: "undetermined"},
			{seconds: 60, committed: 8, lso: 9, hwm: 9, members: 1, fetched: marker, want: "caught_up readable 0"},
			{seconds: 90, committed: 8, lso: 10, hwm: 10, members: 1, want: "consuming"},
			{seconds: 120, committed: 10, lso: 10, hwm: 10, members: 1, want: "caught_up"},
		}},
		{"unobserved time does not count", []groupReading{
			{seconds: 0, committed: 5, lso: 9, hwm: 9, members: 1, fetched: one, want: "undetermined readable 4"},
			{seconds: 20, committed: 5, lso: 9, hwm: 9, members: 1, want: "undetermined readable 4"},
			{seconds: 100, committed: 5, lso: 9, hwm: 9, members: 1, want: "undetermined readable 4"},
			{seconds: 120, committed: 5, lso: 9, hwm: 9, members: 1, want: "undetermined readable 4"},
			{seconds: 140, committed: 5, lso: 9, hwm: 9, members: 1, want: "stopped readable 4"},
		}},
		{"a group keeps its state while its coordinator is offline", []groupReading{
			{seconds: 0, committed: 5, lso: 9, hwm: 9, members: 1, fetched: one, want: "undetermined readable 4"},
			{seconds: 30, committed: 5, lso: 9, hwm: 9, members: 1, want: "undetermined readable 4"},
			{seconds: 60, unread: true, lso: 9, hwm: 9, want: "none"},
			{seconds: 90, committed: 5, lso: 9, hwm: 9, members: 1, want: "undetermined readable 4"},
			{seconds: 120, committed: 5, lso: 9, hwm: 9, members: 1, want: "stopped readable 4"},
		}},
		{"a commit that could not be read has no state", []groupReading{
			{seconds: 0, committed: lagtest.None, lso: 9, hwm: 9, members: 1, want: "unknown"},
			{seconds: 30, committed: 5, lso: 9, hwm: 9, members: 1, want: "undetermined"},
		}},
		{"offsets that could not be read give no state", []groupReading{
			{seconds: 0, committed: 5, lso: lagtest.None, hwm: lagtest.None, members: 1, want: "unknown"},
		}},
		{"committed below the log start with nothing to read: lost, without a lookup", []groupReading{
			{seconds: 0, committed: 5, start: 9, lso: 9, hwm: 9, members: 1, want: "caught_up"},
			{seconds: 30, committed: 5, start: 9, lso: 9, hwm: 9, members: 1, want: "caught_up"},
			{seconds: 60, committed: 5, start: 9, lso: 9, hwm: 9, members: 1, want: "lost"},
		}},
		{"without members: inactive until it commits, then stopped for a day", []groupReading{
			{seconds: 0, committed: 5, lso: 9, hwm: 9, want: "undetermined"},
			{seconds: 30, committed: 5, lso: 9, hwm: 9, want: "undetermined"},
			{seconds: 60, committed: 5, lso: 9, hwm: 9, want: "inactive"},
			{seconds: 90, committed: 6, lso: 9, hwm: 9, want: "consuming"},
			{seconds: 120, committed: 6, lso: 9, hwm: 9, want: "consuming"},
			{seconds: 150, committed: 6, lso: 9, hwm: 9, fetched: []lag.Fetch{{From: 6, Until: 7, Committed: 1, All: 1}}, want: "stopped"},
			{seconds: 86_490, committed: 6, lso: 9, hwm: 9, want: "inactive"},
		}},
		{"blocked from the moment on at which the last stable offset counts as stalled", []groupReading{
			{seconds: 0, committed: 9, lso: 9, hwm: 12, members: 1, want: "caught_up"},
			{seconds: 5, committed: 9, lso: 9, hwm: 13, members: 1, want: "caught_up"},
			{seconds: 10, committed: 9, lso: 9, hwm: 14, members: 1, want: "blocked blocked 0s"},
			{seconds: 30, committed: 9, lso: 9, hwm: 15, members: 1, want: "blocked blocked 20s"},
			{seconds: 40, committed: 9, lso: 12, hwm: 15, members: 1, want: "consuming"},
		}},
		{"blocked behind a marker, as soon as that was looked up", []groupReading{
			{seconds: 0, committed: 8, lso: 9, hwm: 12, members: 1, want: "undetermined"},
			{seconds: 10, committed: 8, lso: 9, hwm: 13, members: 1, fetched: marker, want: "blocked readable 0 blocked 0s"},
			{seconds: 20, committed: 8, lso: 9, hwm: 14, members: 1, want: "blocked readable 0 blocked 10s"},
		}},
		{"blocked for no longer than the stall, even if the group's progress was not observed", []groupReading{
			{seconds: 0, committed: 9, lso: 9, hwm: 12, members: 1, want: "caught_up"},
			{seconds: 10, committed: 9, lso: 9, hwm: 14, members: 1, want: "blocked blocked 0s"},
			{seconds: 20, unread: true, lso: 9, hwm: 14, want: "none"},
			{seconds: 30, committed: 9, lso: 9, hwm: 14, members: 1, want: "blocked blocked 20s"},
			{seconds: 40, unread: true, lso: 15, hwm: 16, want: "none"},
			{seconds: 50, committed: 15, lso: 15, hwm: 16, members: 1, want: "blocked blocked 0s"},
			{seconds: 60, committed: 15, lso: 15, hwm: 16, members: 1, want: "blocked blocked 10s"},
		}},
		{"without Read, a stopped group looks like one before a marker", []groupReading{
			{seconds: 0, committed: 8, lso: 9, hwm: 9, members: 1, want: "undetermined"},
			{seconds: 30, committed: 8, lso: 9, hwm: 9, members: 1, want: "undetermined"},
			{seconds: 60, committed: 8, lso: 9, hwm: 9, members: 1, fetched: []lag.Fetch{{From: 8, Failed: lag.MissUnauthorized}}, want: "undetermined"},
		}},
		{"read_uncommitted evidence lasts a day", []groupReading{
			{seconds: 0, committed: 12, lso: 9, hwm: 12, members: 1, want: "caught_up ru"},
			{seconds: 20, committed: 12, lso: 9, hwm: 14, members: 1, want: "consuming ru"},
			{seconds: 40, committed: 13, lso: 9, hwm: 14, members: 1, want: "consuming ru"},
			{seconds: 60, committed: 14, lso: 14, hwm: 14, members: 1, want: "caught_up ru"},
			{seconds: 86_439, committed: 14, lso: 14, hwm: 14, members: 1, want: "caught_up ru"},
			{seconds: 86_440, committed: 14, lso: 14, hwm: 14, members: 1, want: "caught_up"},
		}},
		{"a committed offset above the HWM is not evidence", []groupReading{
			{seconds: 0, committed: 20, lso: 9, hwm: 12, members: 1, want: "caught_up"},
			{seconds: 10, committed: 20, lso: 9, hwm: 12, members: 1, want: "ahead"},
		}},
	} {
		t.Run(c.reason, func(t *testing.T) { play(t, tracker.New(lag.Settings{Period: 10 * time.Second}), c.readings) })
	}
}

func TestConfiguredReadUncommitted(t *testing.T) {
	views := tracker.New(lag.Settings{Period: lagtest.Tick, ReadUncommitted: func(group string) bool { return group == "g" }})
	play(t, views, []groupReading{
		{seconds: 0, committed: 9, lso: 9, hwm: 12, members: 1, want: "undetermined"},
		{seconds: 20, committed: 9, lso: 9, hwm: 12, members: 1, want: "undetermined"},
	})
}

// A group without members is inactive only if none of its committed offsets
// moves, on any topic. A new committed offset counts as movement.
func TestCommitsKeepAGroupActive(t *testing.T) {
	topics := []lag.Topic{lagtest.Named("a", 1, lagtest.Read(0, 0, 0, 9, 9, 9)), lagtest.Named("b", 2, lagtest.Read(0, 0, 0, 99, 99, 99), lagtest.Read(0, 1, 0, 99, 99, 99))}
	views := tracker.New(lag.Settings{Period: 30 * time.Second, Policy: lag.Policy{GroupSeen: time.Minute}})
	for i, b := range []struct {
		commits []lag.Commit
		want    lag.GroupState
	}{
		{lagtest.Commits(10), lag.StateUndetermined},
		{lagtest.Commits(20), lag.StateUndetermined},
		{lagtest.Commits(30), lag.StateUndetermined},
		{lagtest.Commits(30), lag.StateUndetermined},
		{lagtest.Commits(30), lag.StateInactive},
		{lagtest.Commits(30, 1), lag.StateUndetermined},
		{lagtest.Commits(30, 1), lag.StateUndetermined},
		{lagtest.Commits(30, 1), lag.StateInactive},
	} {
		g := lagtest.GroupOf(lag.TopicCommits{Topic: "a", Partitions: lagtest.Commits(5)}, lag.TopicCommits{Topic: "b", Partitions: b.commits})
		v := views.Observe(lagtest.Sample(float64(30*i), topics, g))
		if got := v.Groups[0].Topics[0].State; got != b.want {
			t.Errorf("sweep %d: %s, want %s", i, got, b.want)
		}
	}
}

// A recreated topic inherits no state from the old topic of the same name.
func TestRecreatedTopicHasNoState(t *testing.T) {
	views := tracker.New(lag.Settings{Period: 30 * time.Second})
	for i, want := range []string{"undetermined", "undetermined", "stopped readable 4"} {
		p := lagtest.Read(float64(30*i), 0, 0, 9, 9, 9)
		p.Fetches = []lag.Fetch{{From: 5, Until: 9, Committed: 4, All: 4}}
		g := lagtest.Committed(5)
		g.Members = lag.KnownInt(1)
		if got := showState(views.Observe(lagtest.Sample(float64(30*i), lagtest.Topic(1, p), g))); i == 2 && got != want {
			t.Errorf("%s, want %s", got, want)
		}
	}
	g := lagtest.Committed(5)
	g.Members = lag.KnownInt(1)
	if got := showState(views.Observe(lagtest.Sample(90, lagtest.Topic(2, lagtest.Read(90, 0, 0, 9, 9, 9)), g))); got != "undetermined" {
		t.Errorf("re-created: %s, want undetermined", got)
	}
}

func TestPolicyForGroups(t *testing.T) {
	record := []lag.Fetch{{From: 5, Until: 6, Committed: 1, All: 1}}
	for name, c := range map[string]struct {
		policy lag.Policy
		want   string
	}{
		"its member left":    {lag.Policy{}, "stopped"},
		"a console consumer": {lag.Policy{Ephemeral: func(string) bool { return true }}, "inactive"},
		"an hourly job":      {lag.Policy{CommitInterval: func(string) time.Duration { return time.Hour }}, "consuming"},
	} {
		t.Run(name, func(t *testing.T) {
			play(t, tracker.New(lag.Settings{Period: time.Minute, Policy: c.policy}), []groupReading{
				{seconds: 0, committed: 5, lso: 5, hwm: 5, members: 1, want: "caught_up"},
				{seconds: 10, committed: 5, lso: 9, hwm: 9, want: "consuming"},
				{seconds: 70, committed: 5, lso: 9, hwm: 9, fetched: record, want: c.want},
			})
		})
	}
}

func TestReadableLagResumes(t *testing.T) {
	play(t, tracker.New(lag.Settings{Period: time.Minute}), []groupReading{
		{seconds: 0, committed: 5, lso: 90, hwm: 90, members: 1, fetched: []lag.Fetch{{From: 5, Until: 50, All: 45}}, want: "undetermined"},
		{seconds: 60, committed: 5, lso: 90, hwm: 90, members: 1, fetched: []lag.Fetch{{From: 50, Until: 90, Committed: 2, All: 39}}, want: "stopped readable 2"},
		{seconds: 70, committed: 5, lso: 93, hwm: 93, members: 1, fetched: []lag.Fetch{{From: 90, Until: 93, Committed: 3, All: 3}}, want: "stopped readable 5"},
	})
}
