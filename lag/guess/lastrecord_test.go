package guess_test

import (
	"testing"
	"time"

	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/lag/tracker"
	"github.com/lso-exporter/lso-exporter/test/lagtest"
)

// quietLog is a partition with a committed record at each offset from firstRecord on.
type quietLog struct{ start, firstRecord, end lag.Offset }

// sweep responds to the fetches that a tracker wants, and returns a group with a member.
func (l quietLog) sweep(views *tracker.Tracker, seconds int, committed lag.Offset) lag.GroupView {
	return l.sweepGroup(views, seconds, lagtest.WithOneMember(committed))
}

func (l quietLog) sweepGroup(views *tracker.Tracker, seconds int, g lag.Group) lag.GroupView {
	now := float64(seconds)
	s := lagtest.Sample(now, lagtest.Topic(1, lagtest.Read(now, 0, l.start, l.end, l.end, l.end)), g)
	for _, wanted := range views.WantFetches(&s) {
		next := max(wanted.From, l.firstRecord)
		records := lag.Count(l.end - next)
		s.Topics[0].Partitions[0].Fetches = []lag.Fetch{{From: wanted.From, Until: l.end, Committed: records, All: records, Empty: lag.Count(next - wanted.From)}}
	}
	return views.Observe(s).Groups[0]
}

// withCommitStyle returns settings with all groups in groups.commits_last_record, or none.
func withCommitStyle(lastRecord bool) lag.Settings {
	return lag.Settings{Period: 10 * time.Second, Policy: lag.Policy{CommitsLastRecord: func(string) bool { return lastRecord }}}
}

// These groups commit every two minutes, and always have exactly one record to read.
func TestLearningWhoCommitsItsLastRecord(t *testing.T) {
	const interval = 120 // seconds
	for reason, c := range map[string]struct {
		after quietLog // relative to the committed offset
		want  bool
	}{
		"it stays one record behind":      {quietLog{start: -9, firstRecord: -9, end: 1}, true},
		"retention leaves it one record":  {quietLog{start: 9, firstRecord: 9, end: 10}, false},
		"compaction leaves it one record": {quietLog{start: -9, firstRecord: 9, end: 10}, false},
	} {
		views := tracker.New(withCommitStyle(false))
		var g lag.GroupView
		for now := interval; now < 3*interval; now += 10 {
			committed := lag.Offset(now - now%interval)
			log := quietLog{committed + c.after.start, committed + c.after.firstRecord, committed + c.after.end}
			g = log.sweep(views, now, committed)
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
	for _, added := range []bool{false, true} {
		views, log := tracker.New(withCommitStyle(!added)), quietLog{end: 12}
		for now := 0; now < 100; now += 10 {
			log.sweep(views, now, 5)
		}
		views.Reconfigure(withCommitStyle(added))
		for now := 100; now < 130; now += 10 {
			row := log.sweep(views, now, 5).Topics[0].Partitions[0]
			if row.State != lag.StateStopped || row.WaitingFor != time.Duration(now)*time.Second {
				t.Errorf("added %t, at %d s: %s after a wait of %v", added, now, row.State, row.WaitingFor)
			}
		}
	}
}

// Deleted offsets cannot be fetched again, so the tracker must remember that they held no record.
func TestANewCommitStyleIsNoLoss(t *testing.T) {
	views, log := tracker.New(withCommitStyle(false)), quietLog{firstRecord: 500, end: 500}
	for now := 0; now < 100; now += 10 {
		log.sweep(views, now, 5)
	}
	log.start = log.end
	views.Reconfigure(withCommitStyle(true))
	if got := log.sweep(views, 100, 5).Topics[0].State; got != lag.StateCaughtUp {
		t.Errorf("the state is %q, want %q", got, lag.StateCaughtUp)
	}
}

// Each group is at the end of its log once. Then it twice has exactly one record left for two minutes.
func TestReadingToTheEndRulesOutALastRecordClient(t *testing.T) {
	type step struct {
		log       quietLog
		committed lag.Offset
		members   int
	}
	ten, twenty := quietLog{end: 10}, quietLog{end: 20}
	purged, endsInMarker := quietLog{start: 15, end: 20}, quietLog{firstRecord: 20, end: 20}
	for reason, c := range map[string]struct {
		steps       []step
		wantLearned bool
	}{
		"a member reads to the end":          {[]step{{ten, 5, 1}, {twenty, 20, 1}}, false},
		"a member reads up to a marker":      {[]step{{ten, 5, 1}, {endsInMarker, 19, 1}}, false},
		"a member joins and reads at once":   {[]step{{ten, 10, 0}, {twenty, 10, 0}, {twenty, 20, 1}}, false},
		"the client is fixed after learning": {[]step{{quietLog{end: 5}, 4, 1}, {ten, 9, 1}, {twenty, 20, 1}}, false},
		"its first offset is the end":        {[]step{{twenty, 20, 1}}, true},
		"a tool resets it":                   {[]step{{ten, 9, 1}, {twenty, 20, 0}, {twenty, 20, 1}}, true},
		"a member joins just after a reset":  {[]step{{ten, 9, 0}, {twenty, 20, 1}}, true},
		"its offset was deleted":             {[]step{{purged, 9, 1}, {purged, 20, 1}}, true},
		"its offset was truncated":           {[]step{{ten, 15, 1}, {twenty, 20, 1}}, true},
	} {
		views, now := tracker.New(withCommitStyle(false)), 0
		var g lag.GroupView
		for _, s := range append(c.steps, step{quietLog{end: 22}, 21, 1}, step{quietLog{end: 23}, 22, 1}) {
			group := lagtest.WithOneMember(s.committed)
			if s.members == 0 {
				group = lagtest.Committed(s.committed)
			}
			for until := now + 120; now < until; now += 10 {
				g = s.log.sweepGroup(views, now, group)
			}
		}
		if g.CommitsLastRecord != c.wantLearned {
			t.Errorf("%s: CommitsLastRecord is %t", reason, g.CommitsLastRecord)
		}
	}
}

func TestWhoCommitsItsLastRecord(t *testing.T) {
	policy := lag.Policy{CommitsLastRecord: func(group string) bool { return group == "declared" }}
	for _, c := range []struct {
		name   string
		behind lag.Offset
		want   bool
	}{{"declared", 5, true}, {"learned", 1, true}, {"ordinary", 5, false}} {
		views := tracker.New(lag.Settings{Period: lagtest.Tick, Policy: policy})
		for now := 120; now < 360; now += 10 {
			offset := lag.Offset(now - now%120)
			g := lagtest.WithOneMember(offset)
			g.Name = c.name
			got := quietLog{end: offset + c.behind}.sweepGroup(views, now, g).CommitsLastRecord
			if first, last := now == 120, now == 350; first && got != (c.name == "declared") || last && got != c.want {
				t.Errorf("%s, at %d s: %t", c.name, now, got)
			}
		}
	}
}
