package tracker

import (
	"fmt"
	"testing"
	"time"

	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/lag/internal/lagtest"
	"github.com/lso-exporter/lso-exporter/lag/readable"
)

// TestStateOfPartition covers every state, each with a counterexample. The log
// starts at offset 10.
func TestStateOfPartition(t *testing.T) {
	none, one := readable.Found{Whole: true}, readable.Found{Committed: 1, All: 1}
	for _, c := range []struct {
		reason        string
		committed     lag.Offset
		lso, hwm      lag.Offset
		still, moved  bool // still: with something to read all the time
		stalled, idle bool // idle: the group is inactive
		ahead, ru     bool
		found         readable.Found
		want          lag.GroupState
	}{
		{reason: "ahead", committed: 60, lso: 50, hwm: 50, ahead: true, want: lag.StateAhead},
		{reason: "ahead comes before inactive", committed: 60, lso: 50, hwm: 50, ahead: true, idle: true, still: true, want: lag.StateAhead},
		{reason: "above the high watermark at first sight only", committed: 60, lso: 50, hwm: 50, want: lag.StateCaughtUp},

		{reason: "lost", committed: 5, lso: 50, hwm: 50, still: true, want: lag.StateLost},
		{reason: "lost comes before inactive", committed: 5, lso: 50, hwm: 50, still: true, idle: true, want: lag.StateLost},
		{reason: "lost comes before blocked", committed: 5, lso: 10, hwm: 50, still: true, stalled: true, want: lag.StateLost},
		{reason: "below the log start, and it moves: it reads on from there", committed: 5, lso: 50, hwm: 50, moved: true, want: lag.StateConsuming},
		{reason: "below the log start, not watched for long enough", committed: 5, lso: 50, hwm: 50, want: lag.StateUndetermined},
		{reason: "at the log start nothing is lost", committed: 10, lso: 50, hwm: 50, still: true, found: one, want: lag.StateStopped},

		{reason: "inactive, whatever its lag", committed: 20, lso: 50, hwm: 50, still: true, idle: true, want: lag.StateInactive},
		{reason: "inactive without lag", committed: 50, lso: 50, hwm: 50, still: true, idle: true, want: lag.StateInactive},
		{reason: "inactive comes before blocked", committed: 50, lso: 50, hwm: 90, still: true, idle: true, stalled: true, want: lag.StateInactive},

		{reason: "blocked", committed: 50, lso: 50, hwm: 90, still: true, stalled: true, want: lag.StateBlocked},
		{reason: "blocked on first observation: only the LSO must be stalled", committed: 50, lso: 50, hwm: 90, stalled: true, want: lag.StateBlocked},
		{reason: "blocked behind a marker", committed: 49, lso: 50, hwm: 90, still: true, stalled: true, found: none, want: lag.StateBlocked},
		{reason: "blocked behind aborted records", committed: 20, lso: 50, hwm: 90, stalled: true, found: readable.Found{All: 29, Whole: true}, want: lag.StateBlocked},
		{reason: "blocked at the log start", committed: 5, lso: 10, hwm: 90, moved: true, stalled: true, want: lag.StateBlocked},
		{reason: "waits for a transaction that is not stalled", committed: 50, lso: 50, hwm: 90, still: true, want: lag.StateCaughtUp},
		{reason: "has something to read before the transaction", committed: 49, lso: 50, hwm: 90, still: true, stalled: true, found: one, want: lag.StateStopped},
		{reason: "reads on before the transaction", committed: 49, lso: 50, hwm: 90, moved: true, stalled: true, found: one, want: lag.StateConsuming},
		{reason: "may have something to read before the transaction", committed: 49, lso: 50, hwm: 90, still: true, stalled: true, want: lag.StateUndetermined},
		{reason: "nothing seen in a part of the range proves nothing", committed: 20, lso: 50, hwm: 90, still: true, stalled: true, found: readable.Found{All: 5}, want: lag.StateUndetermined},
		{reason: "a read_uncommitted group is never blocked", committed: 50, lso: 50, hwm: 90, still: true, stalled: true, ru: true, want: lag.StateUndetermined},

		{reason: "stopped", committed: 20, lso: 50, hwm: 50, still: true, found: one, want: lag.StateStopped},
		{reason: "stopped though the range was not seen whole", committed: 20, lso: 500_000, hwm: 500_000, still: true, moved: true, found: one, want: lag.StateStopped},
		{reason: "a record is there, and the commit moves", committed: 20, lso: 50, hwm: 50, moved: true, found: one, want: lag.StateConsuming},
		{reason: "only a marker is there: it is as far as it can be", committed: 49, lso: 50, hwm: 50, still: true, found: none, want: lag.StateCaughtUp},
		{reason: "aborted records are not readable under read_committed", committed: 20, lso: 50, hwm: 50, still: true, found: readable.Found{All: 29, Whole: true}, want: lag.StateCaughtUp},
		{reason: "aborted records are records to read_uncommitted", committed: 20, lso: 50, hwm: 50, still: true, ru: true, found: readable.Found{All: 29, Whole: true}, want: lag.StateStopped},
		{reason: "a read_uncommitted group before a marker, and nothing behind it", committed: 49, lso: 50, hwm: 50, still: true, ru: true, found: none, want: lag.StateCaughtUp},
		{reason: "a read_uncommitted group before a marker, and something behind it", committed: 49, lso: 50, hwm: 90, still: true, ru: true, found: none, want: lag.StateStopped},

		{reason: "nobody could look", committed: 20, lso: 50, hwm: 50, still: true, want: lag.StateUndetermined},
		{reason: "not watched for long enough", committed: 20, lso: 50, hwm: 50, want: lag.StateUndetermined},
		{reason: "not watched for long enough, and a record is there", committed: 20, lso: 50, hwm: 50, found: one, want: lag.StateUndetermined},
		{reason: "a read_uncommitted group above the last stable offset", committed: 70, lso: 50, hwm: 90, still: true, ru: true, want: lag.StateUndetermined},

		{reason: "consuming", committed: 20, lso: 50, hwm: 50, moved: true, want: lag.StateConsuming},
		{reason: "a read_uncommitted group above the last stable offset moves", committed: 70, lso: 50, hwm: 90, moved: true, stalled: true, ru: true, want: lag.StateConsuming},

		{reason: "caught up", committed: 50, lso: 50, hwm: 50, still: true, want: lag.StateCaughtUp},
		{reason: "caught up at first sight", committed: 50, lso: 50, hwm: 50, want: lag.StateCaughtUp},
		{reason: "a read_uncommitted group at the high watermark", committed: 90, lso: 50, hwm: 90, still: true, stalled: true, ru: true, want: lag.StateCaughtUp},
		{reason: "an empty log that lost everything, and the group moved on", committed: 5, lso: 10, hwm: 10, moved: true, want: lag.StateCaughtUp},
	} {
		t.Run(c.reason, func(t *testing.T) {
			s := stateInputs{
				Committed: c.committed, LogStart: 10, LastStable: c.lso, HighWatermark: c.hwm,
				ahead: c.ahead, unchangedTooLong: c.still, waitedTooLong: c.still, works: c.moved, idle: c.idle, stalled: c.stalled,
				ReadUncommitted: c.ru, Found: c.found,
			}
			if got := s.state(); got != c.want {
				t.Errorf("%s, want %s", got, c.want)
			}
		})
	}
}

func TestStateOfTopic(t *testing.T) {
	for _, c := range []struct {
		reason string
		rows   []lag.GroupState // "" is unknown
		want   lag.GroupState
	}{
		{"the first of the order", []lag.GroupState{lag.StateCaughtUp, lag.StateStopped, lag.StateConsuming}, lag.StateStopped},
		{"ahead before all", []lag.GroupState{lag.StateLost, lag.StateAhead}, lag.StateAhead},
		{"one", []lag.GroupState{lag.StateCaughtUp}, lag.StateCaughtUp},
		{"none", nil, lag.StateUnknown},
		{"an unknown one might be trouble", []lag.GroupState{lag.StateCaughtUp, lag.StateUnknown}, lag.StateUnknown},
		{"an unknown one might be trouble, not merely undetermined", []lag.GroupState{lag.StateUndetermined, lag.StateUnknown}, lag.StateUnknown},
		{"trouble is trouble beside an unknown one", []lag.GroupState{lag.StateUnknown, lag.StateBlocked}, lag.StateBlocked},
		{"all unknown", []lag.GroupState{lag.StateUnknown, lag.StateUnknown}, lag.StateUnknown},
	} {
		t.Run(c.reason, func(t *testing.T) {
			var rows []lag.GroupPartitionView
			for _, s := range c.rows {
				rows = append(rows, lag.GroupPartitionView{State: s})
			}
			if got := firstState(rows); got != c.want {
				t.Errorf("%q, want %q", got, c.want)
			}
		})
	}
}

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
func play(t *testing.T, tracker *Tracker, readings []groupReading) {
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
		if got := showState(tracker.Observe(lagtest.Sample(s.seconds, lagtest.Topic(1, p), groups...))); got != s.want {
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
		t.Run(c.reason, func(t *testing.T) { play(t, New(lag.Settings{Period: 10 * time.Second}), c.readings) })
	}
}

func TestConfiguredReadUncommitted(t *testing.T) {
	tracker := New(lag.Settings{Period: lagtest.Tick, ReadUncommitted: func(group string) bool { return group == "g" }})
	play(t, tracker, []groupReading{
		{seconds: 0, committed: 9, lso: 9, hwm: 12, members: 1, want: "undetermined"},
		{seconds: 20, committed: 9, lso: 9, hwm: 12, members: 1, want: "undetermined"},
	})
}

// A group without members is inactive only if none of its committed offsets
// moves, on any topic. A new committed offset counts as movement.
func TestCommitsKeepAGroupActive(t *testing.T) {
	topics := []lag.Topic{lagtest.Named("a", 1, lagtest.Read(0, 0, 0, 9, 9, 9)), lagtest.Named("b", 2, lagtest.Read(0, 0, 0, 99, 99, 99), lagtest.Read(0, 1, 0, 99, 99, 99))}
	tracker := New(lag.Settings{Period: 30 * time.Second, Policy: lag.Policy{GroupSeen: time.Minute}})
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
		v := tracker.Observe(lagtest.Sample(float64(30*i), topics, g))
		if got := v.Groups[0].Topics[0].State; got != b.want {
			t.Errorf("sweep %d: %s, want %s", i, got, b.want)
		}
	}
}

// A recreated topic inherits no state from the old topic of the same name.
func TestRecreatedTopicHasNoState(t *testing.T) {
	tracker := New(lag.Settings{Period: 30 * time.Second})
	for i, want := range []string{"undetermined", "undetermined", "stopped readable 4"} {
		p := lagtest.Read(float64(30*i), 0, 0, 9, 9, 9)
		p.Fetches = []lag.Fetch{{From: 5, Until: 9, Committed: 4, All: 4}}
		g := lagtest.Committed(5)
		g.Members = lag.KnownInt(1)
		if got := showState(tracker.Observe(lagtest.Sample(float64(30*i), lagtest.Topic(1, p), g))); i == 2 && got != want {
			t.Errorf("%s, want %s", got, want)
		}
	}
	g := lagtest.Committed(5)
	g.Members = lag.KnownInt(1)
	if got := showState(tracker.Observe(lagtest.Sample(90, lagtest.Topic(2, lagtest.Read(90, 0, 0, 9, 9, 9)), g))); got != "undetermined" {
		t.Errorf("re-created: %s, want undetermined", got)
	}
}
