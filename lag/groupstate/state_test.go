package groupstate

import (
	"testing"

	"github.com/lso-exporter/lso-exporter/lag"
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
