package condition

import (
	"slices"
	"testing"
	"time"

	"github.com/lso-exporter/lso-exporter/lag"
)

// stalledView returns a view whose only partition has been stalled at an offset for some time.
func stalledView(now time.Duration, topic byte, lso lag.Offset, stalled time.Duration, b *lag.Blocker) *lag.View {
	p := lag.PartitionView{LastStable: lag.KnownInt(lso), HighWatermark: lag.KnownInt(lso + 1), Below: true, StalledFor: stalled, Blocker: b}
	return &lag.View{
		Ended: time.Unix(1_800_000_000, 0).Add(now), Period: 10 * time.Second,
		Topics: []lag.TopicView{{Name: "out", ID: lag.TopicID{topic}, Partitions: []lag.PartitionView{p}}},
	}
}

func TestProducerTimestampsDateOnlyHangs(t *testing.T) {
	for verdict, want := range map[lag.Verdict]time.Duration{lag.Unknown: 2 * time.Minute, lag.Hanging: time.Hour, lag.Ownerless: time.Hour} {
		b := &lag.Blocker{Verdict: verdict, Age: time.Hour, AgeSource: lag.AgeByProducer}
		if got := NewTracker(Policy{}).Judge(stalledView(0, 1, 5, 2*time.Minute, b)).Find(Stalled, OfPartition("out", 0)).For; got != want {
			t.Errorf("%s: stalled for %v, want %v", verdict, got, want)
		}
	}
}

func TestRecreatedTopicStartsANewStall(t *testing.T) {
	tracker := NewTracker(Policy{})
	tracker.Judge(stalledView(0, 1, 0, 20*time.Minute, nil))
	if got := tracker.Judge(stalledView(time.Minute, 2, 0, 40*time.Second, nil)).Find(Stalled, OfPartition("out", 0)).For; got != 40*time.Second {
		t.Errorf("stalled for %v, want 40s", got)
	}
}

func TestRecurringStallIsOrdinaryUntilOneTakesLonger(t *testing.T) {
	tracker := NewTracker(Policy{})
	for i, stall := range []struct {
		lasts time.Duration
		want  Concern
	}{{2 * time.Minute, Trouble}, {2 * time.Minute, Trouble}, {2 * time.Minute, Ordinary}, {time.Minute, Ordinary}, {4 * time.Minute, Trouble}} {
		set := tracker.Judge(stalledView(time.Duration(i*i)*time.Hour, 1, lag.Offset(i), stall.lasts, nil))
		if got := set.Find(Stalled, OfPartition("out", 0)).Concern; got != stall.want {
			t.Errorf("stall %d has concern %d, want %d", i, got, stall.want)
		}
	}
}

func TestRecurringTimeoutIsNeverOrdinary(t *testing.T) {
	const age = 55 * time.Second
	for timeout, want := range map[time.Duration]Concern{minute: Unfamiliar, 2 * minute: Ordinary} {
		tracker := NewTracker(Policy{})
		var got Concern
		for i := range 3 {
			b := &lag.Blocker{Verdict: lag.OngoingTransaction, Age: age, Timeout: lag.KnownInt(timeout)}
			got = tracker.Judge(stalledView(time.Duration(i)*hour, 1, lag.Offset(i), age, b)).Find(Stalled, out).Concern
		}
		if got != want {
			t.Errorf("with a timeout of %v, the third stall has concern %d, want %d", timeout, got, want)
		}
	}
}

func TestDeclaredDurationCoversAPendingCommit(t *testing.T) {
	const declared = 10 * time.Minute
	for pending, want := range map[time.Duration]bool{8 * time.Minute: false, 16 * time.Minute: true} {
		set := NewTracker(Policy{}).Judge(&lag.View{
			Topics: []lag.TopicView{{Name: "__consumer_offsets", Partitions: []lag.PartitionView{{Application: "app", UsualTransaction: lag.KnownInt(declared), DurationDeclared: true}}}},
			Groups: []lag.GroupView{{Name: "g", Pending: []lag.PendingCommit{{Topic: "in", For: pending}}}},
		})
		if got := set.Find(PendingCommit, Subject{Group: "g", Topic: "in", Partition: "0"}) != nil; got != want {
			t.Errorf("pending for %v: has a condition %t, want %t", pending, got, want)
		}
	}
}

func TestAbortingWaitsAfterTheLastCommit(t *testing.T) {
	tracker := NewTracker(Policy{})
	for now := time.Duration(0); now <= 2*withoutCommit; now += 10 * time.Second {
		result := lag.Aborted
		if now == 0 {
			result = lag.Committed
		}
		log := &lag.TransactionLog{Ended: []lag.EndedTransaction{{Application: "a", Result: result}}}
		set := tracker.Judge(&lag.View{Ended: time.Unix(1_800_000_000, 0).Add(now), TransactionLog: log})
		if got, want := set.Holds(Aborting, Subject{Application: "a"}), now > withoutCommit; got != want {
			t.Fatalf("%v after a commit: aborting is %t, want %t", now, got, want)
		}
	}
}

// open returns a view in which the application app has had a transaction open for some time.
func open(age, timeout, usual time.Duration, verdict lag.Verdict) *lag.View {
	b := &lag.Blocker{Verdict: verdict, Reason: lag.ReasonNone, TransactionalID: "app-1", Coordinator: lag.NoBroker, Age: age, AgeSource: lag.AgeByCoordinator}
	if timeout > 0 {
		b.Timeout = lag.KnownInt(timeout)
	}
	view := stalledView(age, 1, 5, age, b)
	p := &view.Topics[0].Partitions[0]
	p.Application = "app"
	if usual > 0 {
		p.UsualTransaction = lag.KnownInt(usual)
	}
	return view
}

// started returns a tracker whose first view was an hour ago.
func started(policy Policy) *Tracker {
	tracker := NewTracker(policy)
	tracker.Judge(&lag.View{Ended: stalledView(-hour, 0, 0, 0, nil).Ended})
	return tracker
}

var out = OfPartition("out", 0)

// rating describes a condition in the tables of these tests.
func rating(c *Condition) string {
	if c == nil {
		return "none"
	}
	text := map[Concern]string{Trouble: "trouble", Unfamiliar: "unfamiliar", Ordinary: "ordinary"}[c.Concern]
	if c.Excused {
		text += ", excused"
	}
	return text
}

func TestStalls(t *testing.T) {
	const s, ongoing = time.Second, lag.OngoingTransaction
	declared := func(view *lag.View) *lag.View {
		view.Topics[0].Partitions[0].DurationDeclared = true
		return view
	}
	lowered := Policy{Lowered: map[string]time.Duration{"alerts.stalled": 3 * minute}}
	for reason, c := range map[string]struct {
		policy Policy
		view   *lag.View
		want   string
	}{
		"too young":                  {view: open(9*s, 0, 0, ongoing), want: "none"},
		"brief":                      {view: open(10*s, 0, 0, ongoing), want: "unfamiliar"},
		"no longer brief":            {view: open(Brief, 0, 0, ongoing), want: "trouble"},
		"brief, but not looked up":   {view: open(20*s, 0, 0, lag.Unknown), want: "unfamiliar"},
		"long, and not looked up":    {view: open(Brief, 0, 0, lag.Unknown), want: "trouble"},
		"brief and usual":            {view: open(Brief-s, 0, 8*minute, ongoing), want: "none"},
		"long, but usual":            {view: open(Brief, 0, 8*minute, ongoing), want: "ordinary, excused"},
		"longer than usual":          {view: open(12*minute, 0, 8*minute, ongoing), want: "trouble"},
		"declared":                   {view: declared(open(7*minute, 0, 8*minute, ongoing)), want: "none"},
		"longer than declared":       {view: declared(open(12*minute, 0, 8*minute, ongoing)), want: "trouble"},
		"at a lowered threshold":     {policy: lowered, view: open(3*minute, 0, 8*minute, ongoing), want: "ordinary, excused"},
		"beyond a lowered threshold": {policy: lowered, view: open(3*minute+s, 0, 8*minute, ongoing), want: "trouble"},
		"no cadence explains a hang": {view: open(s, 0, 8*minute, lag.Hanging), want: "trouble"},
		"nor an overdue transaction": {view: open(20*s, 0, 8*minute, lag.Overdue), want: "trouble"},
	} {
		if got := rating(started(c.policy).Judge(c.view).Find(Stalled, out)); got != c.want {
			t.Errorf("%s: %s, want %s", reason, got, c.want)
		}
	}
}

func TestATransactionOlderThanTheProcessIsUnfamiliarUntilItCouldAlert(t *testing.T) {
	for age, want := range map[time.Duration]Concern{earliestAlert - time.Second: Unfamiliar, earliestAlert: Trouble} {
		if got := NewTracker(Policy{}).Judge(open(age, 0, 0, lag.OngoingTransaction)).Find(Stalled, out).Concern; got != want {
			t.Errorf("after %v: concern %d, want %d", age, got, want)
		}
	}
}

func TestAStallOutlastsFailedLookupsButNotAMovingLSO(t *testing.T) {
	tracker := started(Policy{})
	tracker.Judge(open(10*minute, 0, 0, lag.OngoingTransaction))
	c := tracker.Judge(stalledView(11*minute, 1, 5, sweepInterval, &lag.Blocker{Verdict: lag.Unknown})).Find(Stalled, out)
	if want := (Cause{Application: "app", TransactionalID: "app-1", Verdict: lag.OngoingTransaction}); c.For != 11*minute || c.Cause != want || c.Cause.Name() != "app-1" {
		t.Errorf("after a failed lookup: %+v", c)
	}
	if c := tracker.Judge(stalledView(12*minute, 1, 6, 20*time.Second, nil)).Find(Stalled, out); c.For != 20*time.Second || c.Episode != "6" || c.Cause.Name() != "unknown" {
		t.Errorf("after the LSO moved: %+v", c)
	}
}

func TestNearTimeoutNeedsTimeToAct(t *testing.T) {
	for _, c := range []struct {
		age, timeout, usual time.Duration
		want                bool
	}{
		{9 * minute, 15 * minute, 0, false}, {9*minute + time.Second, 15 * minute, 0, true},
		{9*minute + time.Second, 15 * minute, 8 * minute, false}, {10 * minute, 15 * minute, 8 * minute, true},
		{4 * minute, 5 * minute, 0, false},
	} {
		if got := started(Policy{}).Judge(open(c.age, c.timeout, c.usual, lag.OngoingTransaction)).Holds(NearTimeout, out); got != c.want {
			t.Errorf("%+v: got %t", c, got)
		}
	}
}

func TestAnApplicationsLimitRemembersTheTimeout(t *testing.T) {
	tracker := started(Policy{})
	for _, step := range []struct{ timeout, usual, want time.Duration }{
		{0, 16 * minute, 24 * minute}, {30 * minute, 16 * minute, 18 * minute}, {0, 16 * minute, 18 * minute},
		{0, 0, DefaultThresholds["alerts.stalled"]}, {0, 16 * minute, 18 * minute},
	} {
		if got := tracker.Judge(open(minute, step.timeout, step.usual, lag.OngoingTransaction)).Handover.Limits["stalled/app"].DueAfter; got != step.want {
			t.Errorf("%+v: limit %v", step, got)
		}
	}
}

func TestAVerdictHasItsOwnDuration(t *testing.T) {
	for verdict, kind := range map[lag.Verdict]*Kind{lag.Hanging: Hanging, lag.Ownerless: Ownerless, lag.Overdue: Overdue, lag.Completing: Completing} {
		tracker := started(Policy{})
		tracker.Judge(open(20*minute, 0, 0, verdict))
		set := tracker.Judge(open(21*minute, 0, 0, verdict))
		if c := set.Find(kind, out); c == nil || c.For != minute || !c.Holds() || len(set.All) != 2 {
			t.Errorf("%s: %+v", verdict, set.All)
		}
	}
}

func TestACheckpointsMarkerMayTakeAMoment(t *testing.T) {
	tracker := started(Policy{})
	for _, step := range []struct {
		age  time.Duration
		want string
	}{{0, "none"}, {time.Second, "ordinary, excused"}, {11 * time.Second, "trouble"}} {
		if got := rating(tracker.Judge(open(step.age, 0, 8*minute, lag.Completing)).Find(Completing, out)); got != step.want {
			t.Errorf("after %v: %s, want %s", step.age, got, step.want)
		}
	}
}

func TestDescriptionOfABlocker(t *testing.T) {
	const id = "Transactional ID: a, verdict "
	committed, aborted := &lag.Evidence{Committed: true}, &lag.Evidence{Aborted: true}
	for want, b := range map[string]lag.Blocker{
		id + "ongoing, producer ID 7, producer epoch 2, coordinator broker 0.":  {Verdict: lag.OngoingTransaction, Producer: lag.Known(lag.Producer{ID: 7, Epoch: 2})},
		"An abort, a restart or the timeout would also lose*":                   {Verdict: lag.OngoingTransaction, Evidence: &lag.Evidence{Suspect: true}},
		"Outcome: aborted. Write its ABORT marker*":                             {Verdict: lag.Hanging, Evidence: aborted},
		"Outcome: committed. Do not abort it, and do not restart its producer*": {Verdict: lag.Hanging, Evidence: committed},
		"Outcome: merged*": {Verdict: lag.Hanging, Evidence: &lag.Evidence{Committed: true, Aborted: true}},
		"Outcome: unknown (not_authorized). Reading it needs the Read ACL*": {Verdict: lag.Hanging, Evidence: &lag.Evidence{Reason: lag.OutcomeNotAuthorized}},
		"Outcome: unknown (x). Do not abort it*":                            {Verdict: lag.Hanging, Evidence: &lag.Evidence{Reason: "x"}},
	} {
		b.TransactionalID, b.Reason = "a", lag.ReasonNone
		if got := describe(&b); !matches(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestABlockedGroupTakesTheOldestStallOfConcern(t *testing.T) {
	type partition struct {
		age, usual time.Duration
		waits      bool
	}
	for want, partitions := range map[string][]partition{
		"1@5 It concerns partitions 0, 1.*": {{6 * minute, 0, true}, {7 * minute, 0, true}},
		"0@5 It concerns partitions 0, 1.*": {{6 * minute, 0, true}, {6*minute + time.Second, 0, true}},
		"1@5 It concerns partition 1.*":     {{9 * minute, 8 * minute, true}, {2 * minute, 0, true}, {20 * minute, 0, false}},
		"0@5 Transactional ID*":             {{9 * minute, 8 * minute, true}},
		"":                                  {{9 * minute, 0, false}},
	} {
		view, group := open(0, 0, 0, ""), lag.GroupTopicView{Topic: "out"}
		view.Topics[0].Partitions = nil
		for i, p := range partitions {
			stalled := open(p.age, 0, p.usual, lag.OngoingTransaction).Topics[0].Partitions[0]
			stalled.Number = int32(i)
			view.Topics[0].Partitions = append(view.Topics[0].Partitions, stalled)
			group.Partitions = append(group.Partitions, lag.GroupPartitionView{Partition: int32(i), Waits: p.waits})
		}
		view.Groups = []lag.GroupView{{Name: "g", Topics: []lag.GroupTopicView{group}}}
		var got string
		if c := started(Policy{}).Judge(view).Find(Blocked, Subject{Group: "g", Topic: "out"}); c != nil {
			got = c.Episode + " " + c.Detail
		}
		if !matches(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestPendingCommits(t *testing.T) {
	for _, c := range []struct {
		pending, usual, stalled time.Duration
		want                    string
	}{
		{9 * time.Second, 0, 0, "none"}, {10 * time.Second, 0, 0, "unfamiliar"}, {earliestAlert, 0, 0, "trouble"},
		{11 * minute, 8 * minute, 0, "ordinary, excused"}, {12 * minute, 8 * minute, 0, "trouble"},
		{time.Second, 8 * minute, 6 * minute, "trouble"},
	} {
		view := open(c.stalled, 0, 0, lag.OngoingTransaction)
		view.Topics[0].Name = "__consumer_offsets"
		view.Groups = []lag.GroupView{{Name: "g", CommitInterval: lag.KnownInt(c.usual), Pending: []lag.PendingCommit{{Topic: "in", For: c.pending}}}}
		set := started(Policy{}).Judge(view)
		if got := rating(set.Find(PendingCommit, Subject{Group: "g", Topic: "in", Partition: "0"})); got != c.want || set.Handover.Limits["pending/g"].DueAfter != c.usual*3/2 {
			t.Errorf("%+v: %s, limits %v", c, got, set.Handover.Limits)
		}
	}
}

// logged returns the seconds in which an application's condition held, and had ended.
func logged(kind *Kind, until time.Duration, log lag.TransactionLog) (held, ended []int) {
	tracker := NewTracker(Policy{})
	for now := time.Duration(0); now <= 20*minute; now += sweepInterval {
		view := &lag.View{Ended: origin.Add(now)}
		if now <= until {
			view.TransactionLog = &log
		}
		switch c := tracker.Judge(view).Find(kind, Subject{Application: "a"}); {
		case c == nil:
		case c.Ended:
			ended = append(ended, int(now.Seconds()))
		case c.For == now:
			held = append(held, int(now.Seconds()))
		}
	}
	ends := func(list []int) []int {
		if len(list) == 0 {
			return nil
		}
		return []int{list[0], list[len(list)-1]}
	}
	return ends(held), ends(ended)
}

func TestFailuresOfAnApplication(t *testing.T) {
	ending := func(r lag.TransactionResult) lag.TransactionLog {
		return lag.TransactionLog{Ended: []lag.EndedTransaction{{Application: "a", Result: r}}}
	}
	takeover := lag.TransactionLog{TakenOver: []string{"a"}}
	for reason, c := range map[string]struct {
		kind        *Kind
		until       time.Duration
		log         lag.TransactionLog
		held, ended []int
	}{
		"aborts for five minutes":    {Aborting, 5 * minute, ending(lag.Aborted), []int{30, 540}, []int{550, 830}},
		"the aborts of a restart":    {Aborting, 20 * time.Second, ending(lag.Aborted), nil, nil},
		"takeovers for five minutes": {Fencing, 5 * minute, takeover, []int{50, 420}, []int{430, 710}},
		"five takeovers":             {Fencing, 40 * time.Second, takeover, nil, nil},
		"a timeout":                  {TimedOut, 0, ending(lag.TimedOut), []int{0, 590}, nil},
		"an abort is no timeout":     {TimedOut, 0, ending(lag.Aborted), nil, nil},
	} {
		if held, ended := logged(c.kind, c.until, c.log); !slices.Equal(held, c.held) || !slices.Equal(ended, c.ended) {
			t.Errorf("%s: held in the seconds %v and ended in %v, want %v and %v", reason, held, ended, c.held, c.ended)
		}
	}
}

func TestCoordinatorCompleting(t *testing.T) {
	set := NewTracker(Policy{}).Judge(&lag.View{Completing: []lag.Completion{{Broker: 1}, {Broker: 2, Longest: minute}}})
	if c := set.Find(CoordinatorCompleting, Subject{Broker: "2"}); len(set.All) != 1 || c == nil || c.For != minute {
		t.Errorf("%+v", set.All)
	}
}
