package grouplag

import (
	"fmt"
	"strings"
	"testing"

	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/test/lagtest"
)

func observe(tracker *Tracker, s lag.Sample) *lag.View {
	view := lag.NewView(&s, lagtest.Tick)
	tracker.Observe(view, &s)
	return view
}

// showGroup renders a group: uncommitted partitions and orphans, then per topic the
// sums and per partition commit, both lags, lost and ahead.
func showGroup(g lag.GroupView) string {
	var b strings.Builder
	fmt.Fprintf(&b, "uncommitted %s orphans %s\n", lagtest.Show(g.Uncommitted), lagtest.Show(g.Orphans))
	for _, t := range g.Topics {
		fmt.Fprintf(&b, "%s lso %s hwm %s\n", t.Topic, lagtest.Show(t.LSOLag), lagtest.Show(t.HWMLag))
		for _, p := range t.Partitions {
			fmt.Fprintf(&b, "%d@%s lso %s hwm %s lost %s ahead %s\n", p.Partition, lagtest.Show(p.Committed),
				lagtest.Show(p.LSOLag), lagtest.Show(p.HWMLag), lagtest.Show(p.Lost), lagtest.Show(p.Ahead))
		}
	}
	return b.String()
}

// lines joins the lines of a text.
func lines(l ...string) string { return strings.Join(l, "\n") + "\n" }

func TestLagIsASumOfParts(t *testing.T) {
	unknownCommit := lagtest.Commits(2)
	unknownCommit = append(unknownCommit, lag.Commit{Partition: 1})
	undescribed := lagtest.Committed(5)
	undescribed.Assignment = lag.Optional[[]lag.TopicAssignment]{}
	assigned := lagtest.Committed(5)
	assigned.Assignment = lagtest.AssignedTo(-1, "other", "t")
	for _, c := range []struct {
		reason string
		topics []lag.Topic
		group  lag.Group
		want   string
	}{
		{"blocked by a transaction: the two lags differ",
			lagtest.Topic(1, lagtest.Read(0, 0, 0, 200, 1663, 1663)), lagtest.Committed(200),
			lines("uncommitted 0 orphans 0", "t lso 0 hwm 1463", "0@200 lso 0 hwm 1463 lost 0 ahead 0")},
		{"a read_uncommitted group has no negative lag",
			lagtest.Topic(1, lagtest.Read(0, 0, 0, 200, 1663, 1663)), lagtest.Committed(1500),
			lines("uncommitted 0 orphans 0", "t lso 0 hwm 163", "0@1500 lso 0 hwm 163 lost 0 ahead 0")},
		{"each lag is measured against its own end offset",
			lagtest.Topic(1, lagtest.Read(0, 0, 0, 913095344, 913097449, 913097449)), lagtest.Committed(913095344),
			lines("uncommitted 0 orphans 0", "t lso 0 hwm 2105", "0@913095344 lso 0 hwm 2105 lost 0 ahead 0")},
		{"a marker at the end is not subtracted",
			lagtest.Topic(1, lagtest.Read(0, 0, 0, 20, 20, 20)), lagtest.Committed(19),
			lines("uncommitted 0 orphans 0", "t lso 1 hwm 1", "0@19 lso 1 hwm 1 lost 0 ahead 0")},
		{"retention passed a stale committed offset of an empty partition",
			lagtest.Topic(1, lagtest.Read(0, 0, 5000000, 5000000, 5000000, 5000000)), lagtest.Committed(1000),
			lines("uncommitted 0 orphans 0", "t lso 0 hwm 0", "0@1000 lso 0 hwm 0 lost 4999000 ahead 0")},
		{"retention passed a stale committed offset",
			lagtest.Topic(1, lagtest.Read(0, 0, 4000, 5000, 5000, 5000)), lagtest.Committed(1000),
			lines("uncommitted 0 orphans 0", "t lso 1000 hwm 1000", "0@1000 lso 1000 hwm 1000 lost 3000 ahead 0")},
		{"partitions without a committed offset have no lag and are counted",
			lagtest.Topic(1, lagtest.Read(0, 0, 0, 3083, 3083, 3083), lagtest.Read(0, 1, 0, 0, 0, 0), lagtest.Read(0, 2, 0, 4388, 4388, 4388)), lagtest.Committed(lagtest.None, lagtest.None, 4388),
			lines("uncommitted 2 orphans 0", "t lso 0 hwm 0", "2@4388 lso 0 hwm 0 lost 0 ahead 0")},
		{"partitions without a committed offset do not suppress the sum",
			lagtest.Topic(1, lagtest.Read(0, 0, 0, 0, 0, 0), lagtest.Read(0, 1, 0, 0, 0, 0), lagtest.Read(0, 2, 0, 2034, 2034, 2034), lagtest.Read(0, 3, 0, 209169, 209169, 209169),
				lagtest.Read(0, 4, 0, 306859, 306859, 306859), lagtest.Read(0, 5, 0, 4632, 4632, 4632), lagtest.Read(0, 6, 0, 21561733, 21561733, 21561733)),
			lagtest.Committed(lagtest.None, lagtest.None, 2033, 209168, 306817, 4627, 21561733),
			lines("uncommitted 2 orphans 0", "t lso 49 hwm 49",
				"2@2033 lso 1 hwm 1 lost 0 ahead 0", "3@209168 lso 1 hwm 1 lost 0 ahead 0", "4@306817 lso 42 hwm 42 lost 0 ahead 0",
				"5@4627 lso 5 hwm 5 lost 0 ahead 0", "6@21561733 lso 0 hwm 0 lost 0 ahead 0")},
		{"a committed offset for a nonexistent partition is an orphan",
			lagtest.Topic(1, lagtest.Read(0, 0, 0, 9, 9, 9), lagtest.Read(0, 1, 0, 9, 9, 9)),
			lagtest.GroupOf(lag.TopicCommits{Topic: "t", Partitions: []lag.Commit{{Partition: 0, Offset: lag.KnownInt(lag.Offset(9))}, {Partition: 1, Offset: lag.KnownInt(lag.Offset(8))}, {Partition: 72, Offset: lag.KnownInt(lag.Offset(500))}}}),
			lines("uncommitted 0 orphans 1", "t lso 1 hwm 1", "0@9 lso 0 hwm 0 lost 0 ahead 0", "1@8 lso 1 hwm 1 lost 0 ahead 0")},
		{"commits for a topic that does not exist are orphans",
			lagtest.Topic(1, lagtest.Read(0, 0, 0, 9, 9, 9)),
			lagtest.GroupOf(lag.TopicCommits{Topic: "gone", Partitions: lagtest.Commits(1, 2, 3)}, lag.TopicCommits{Topic: "t", Partitions: lagtest.Commits(9)}),
			lines("uncommitted 0 orphans 3", "t lso 0 hwm 0", "0@9 lso 0 hwm 0 lost 0 ahead 0")},
		{"a topic whose partitions are not known has no orphans and no sum",
			[]lag.Topic{{Name: "t", Unreadable: true}}, lagtest.Committed(9),
			lines("uncommitted - orphans 0", "t lso - hwm -", "0@9 lso - hwm - lost - ahead -")},
		{"an incomplete sum is absent",
			lagtest.Topic(1, lagtest.Read(0, 0, 0, 30, 30, 30), lag.Partition{Number: 1, Leader: lag.NoBroker}), lagtest.Committed(20, 20),
			lines("uncommitted 0 orphans 0", "t lso - hwm -", "0@20 lso 10 hwm 10 lost 0 ahead 0", "1@20 lso - hwm - lost - ahead -")},
		{"the only partition has no leader",
			lagtest.Topic(1, lag.Partition{Number: 0, Leader: lag.NoBroker}), lagtest.Committed(20),
			lines("uncommitted 0 orphans 0", "t lso - hwm -", "0@20 lso - hwm - lost - ahead -")},
		{"a leaderless partition without a committed offset is not part of the sum",
			lagtest.Topic(1, lagtest.Read(0, 0, 0, 30, 30, 30), lag.Partition{Number: 1, Leader: lag.NoBroker}), lagtest.Committed(20, lagtest.None),
			lines("uncommitted 1 orphans 0", "t lso 10 hwm 10", "0@20 lso 10 hwm 10 lost 0 ahead 0")},
		{"each sum has its own parts",
			lagtest.Topic(1, lagtest.Read(0, 0, 0, 30, 40, 40), lagtest.Read(0, 1, 0, lagtest.None, 40, 40)), lagtest.Committed(20, 20),
			lines("uncommitted 0 orphans 0", "t lso - hwm 40", "0@20 lso 10 hwm 20 lost 0 ahead 0", "1@20 lso - hwm 20 lost 0 ahead 0")},
		{"without the log start the position is not known",
			lagtest.Topic(1, lagtest.Read(0, 0, lagtest.None, 30, 40, 40)), lagtest.Committed(20),
			lines("uncommitted 0 orphans 0", "t lso - hwm -", "0@20 lso - hwm - lost - ahead 0")},
		{"a commit that could not be read withholds sum and count",
			lagtest.Topic(1, lagtest.Read(0, 0, 0, 9, 9, 9), lagtest.Read(0, 1, 0, 9, 9, 9)), lagtest.GroupOf(lag.TopicCommits{Topic: "t", Partitions: unknownCommit}),
			lines("uncommitted - orphans 0", "t lso - hwm -", "0@2 lso 7 hwm 7 lost 0 ahead 0", "1@- lso - hwm - lost - ahead -")},
		{"Event Hubs",
			lagtest.Topic(1, lagtest.Read(0, 0, 0, 6885, 6885, lagtest.None), lagtest.Read(0, 1, 0, 18204, 18204, lagtest.None), lagtest.Read(0, 2, 0, 7146, 7146, lagtest.None)), lagtest.Committed(6885, 18204, 7136),
			lines("uncommitted 0 orphans 0", "t lso 10 hwm 10", "0@6885 lso 0 hwm 0 lost 0 ahead 0", "1@18204 lso 0 hwm 0 lost 0 ahead 0", "2@7136 lso 10 hwm 10 lost 0 ahead 0")},
		{"a topic without a commit counts when it is assigned",
			[]lag.Topic{lagtest.Named("other", 2, lagtest.Read(0, 0, 0, 1, 1, 1), lagtest.Read(0, 1, 0, 1, 1, 1)), lagtest.Named("t", 1, lagtest.Read(0, 0, 0, 9, 9, 9))}, assigned,
			lines("uncommitted 2 orphans 0", "t lso 4 hwm 4", "0@5 lso 4 hwm 4 lost 0 ahead 0")},
		{"uncommitted partitions are not known without the assignment",
			lagtest.Topic(1, lagtest.Read(0, 0, 0, 9, 9, 9)), undescribed,
			lines("uncommitted - orphans 0", "t lso 4 hwm 4", "0@5 lso 4 hwm 4 lost 0 ahead 0")},
		{"unread committed offsets are unknown, not absent",
			lagtest.Topic(1, lagtest.Read(0, 0, 0, 9, 9, 9)), lag.Group{Name: "g", Assignment: lagtest.AssignedTo(-1, "t")},
			lines("uncommitted - orphans -")},
		{"an Empty group without commits",
			lagtest.Topic(1, lagtest.Read(0, 0, 0, 9, 9, 9)), lagtest.GroupOf(),
			lines("uncommitted 0 orphans 0")},
	} {
		t.Run(c.reason, func(t *testing.T) {
			view := observe(New(), lagtest.Sample(0, c.topics, c.group))
			if got := showGroup(view.Groups[0]); got != c.want {
				t.Errorf("got\n%swant\n%s", got, c.want)
			}
		})
	}
}

func TestAhead(t *testing.T) {
	type glance struct {
		hwm, commit lag.Offset // commit none: not read
		want        string
	}
	for _, c := range []struct {
		reason  string
		glances []glance
	}{
		{"a race in one sweep is ignored, and lag is never negative", []glance{{990, 1005, "-"}, {1010, 1010, "0"}}},
		{"from the second consecutive sweep on", []glance{{20, 100, "-"}, {20, 100, "80"}, {30, 100, "70"}, {100, 100, "0"}}},
		{"not consecutive", []glance{{20, 100, "-"}, {100, 100, "0"}, {50, 100, "-"}, {50, 100, "50"}}},
		{"a sweep that did not read it breaks the row", []glance{{20, 100, "-"}, {20, lagtest.None, ""}, {20, 100, "-"}, {20, 100, "80"}}},
		{"a sweep that did not read the high watermark breaks it too", []glance{{20, 100, "-"}, {lagtest.None, 100, "-"}, {20, 100, "-"}}},
	} {
		t.Run(c.reason, func(t *testing.T) {
			tracker := New()
			for i, g := range c.glances {
				view := observe(tracker, lagtest.Sample(float64(10*i), lagtest.Topic(1, lagtest.Read(float64(10*i), 0, 0, g.hwm, g.hwm, g.hwm)), lagtest.Committed(g.commit)))
				if g.commit == lagtest.None {
					continue
				}
				row := view.Groups[0].Topics[0].Partitions[0]
				if got := lagtest.Show(row.Ahead); got != g.want {
					t.Errorf("sweep %d: ahead %s, want %s", i, got, g.want)
				}
				if lag, ok := row.HWMLag.Get(); ok && lag != 0 {
					t.Errorf("sweep %d: lag %d, want 0", i, lag)
				}
			}
		})
	}
}

func TestGroupsComeAndGo(t *testing.T) {
	tracker := New()
	live := lagtest.Committed(100)
	live.State, live.Members = "Stable", lag.KnownInt(2)
	view := observe(tracker, lagtest.Sample(0, lagtest.Topic(1, lagtest.Read(0, 0, 0, 100, 100, 100)), live))
	if got := view.Groups[0]; got.State != "Stable" || got.Members != lag.KnownInt(2) {
		t.Errorf("got state %s, members %v", got.State, got.Members)
	}
	t.Run("all members stop", func(t *testing.T) {
		view := observe(tracker, lagtest.Sample(10, lagtest.Topic(1, lagtest.Read(10, 0, 0, 600, 600, 600)), lagtest.Committed(100)))
		g := view.Groups[0]
		if g.Members != lag.KnownInt(0) || g.Topics[0].LSOLag != lag.KnownInt(lag.Count(500)) || g.Topics[0].HWMLag != lag.KnownInt(lag.Count(500)) {
			t.Errorf("got members %v, lags %v and %v; want 0, 500 and 500", g.Members, g.Topics[0].LSOLag, g.Topics[0].HWMLag)
		}
	})
	t.Run("the group is deleted", func(t *testing.T) {
		if view := observe(tracker, lagtest.Sample(20, lagtest.Topic(1, lagtest.Read(20, 0, 0, 600, 600, 600)))); len(view.Groups) != 0 {
			t.Errorf("got %v, want no group", view.Groups)
		}
	})
}
