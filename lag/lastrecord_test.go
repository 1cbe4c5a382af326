package lag

import (
	"testing"
	"time"
)

// withOneRecord returns a topic in which a Fetch has found one record, just below the end of the log.
func withOneRecord(seconds float64, logStart, end Offset) []Topic {
	p := four(seconds, 0, logStart, end, end, end)
	p.Fetches = []Fetch{{From: end - 1, Until: end, Committed: 1, All: 1}}
	return topic(1, p)
}

// Both groups commit every two minutes, and always have exactly one record to read.
func TestLearningWhoCommitsItsLastRecord(t *testing.T) {
	const interval = 120 // seconds
	for reason, c := range map[string]struct {
		log  func(now, committed Offset) (start, end Offset)
		want bool
	}{
		"it stays one record behind":    {func(_, committed Offset) (Offset, Offset) { return 0, committed + 1 }, true},
		"deletion leaves it one record": {func(now, _ Offset) (Offset, Offset) { return now, now + 1 }, false},
	} {
		tracker := NewTracker(10 * time.Second)
		var g GroupView
		for now := Offset(interval); now < 3*interval; now += 10 {
			committed, seconds := now-now%interval, float64(now)
			start, end := c.log(now, committed)
			g = tracker.Observe(sampled(seconds, withOneRecord(seconds, start, end), withOneMember(committed))).Groups[0]
		}
		if g.CommitsLastRecord != c.want {
			t.Errorf("%s: CommitsLastRecord is %t", reason, g.CommitsLastRecord)
		}
		if got := g.Topics[0].Partitions[0].UnchangedFor; got != 110*time.Second {
			t.Errorf("%s: the offset is unchanged for %v, want 1m50s", reason, got)
		}
	}
}

// A reload adds a stopped group to groups.commits_last_record, or removes it.
func TestANewCommitStyleIsNoCommit(t *testing.T) {
	settings := func(declared bool) Settings {
		return Settings{Period: 10 * time.Second, Policy: Policy{CommitsLastRecord: func(string) bool { return declared }}}
	}
	for _, declared := range []bool{false, true} {
		tracker := settings(!declared).NewTracker()
		for now := range Offset(20) {
			if now == 15 {
				tracker.Reconfigure(settings(declared))
			}
			seconds, end := float64(10*now), 100+10*now
			view := tracker.Observe(sampled(seconds, topic(1, four(seconds, 0, 0, end, end, end)), withOneMember(5)))
			row := view.Groups[0].Topics[0].Partitions[0]
			if now >= 10 && (row.State != StateStopped || row.WaitingFor.Seconds() != seconds) {
				t.Errorf("declared %t, at %v s: %s after a wait of %v", declared, seconds, row.State, row.WaitingFor)
			}
		}
	}
}
