package alert

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/lso-exporter/lso-exporter/judge/condition"
	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/lag/tracker"
)

const streamsID = "billing-" + processID + "-1"

// An amendment changes a scene's view.
type amendment = func(*lag.View)

func all(amendments ...amendment) amendment {
	return func(v *lag.View) {
		for _, amend := range amendments {
			amend(v)
		}
	}
}

// when applies an amendment in the sweeps whose time from now passes a test.
func (s *scene) when(test func(elapsed time.Duration) bool, amend amendment) amendment {
	began := s.now
	return func(v *lag.View) {
		if test(s.now - began) {
			amend(v)
		}
	}
}

func (s *scene) every(period time.Duration, amend amendment) amendment {
	return s.when(func(elapsed time.Duration) bool { return elapsed%period == 0 }, amend)
}

func (s *scene) after(delay time.Duration, amend amendment) amendment {
	return s.when(func(elapsed time.Duration) bool { return elapsed == delay }, amend)
}

// ends adds a transaction with a timeout of 10 seconds to the transaction log.
func ends(application, id string, result lag.TransactionResult) amendment {
	return func(v *lag.View) {
		if v.TransactionLog == nil {
			v.TransactionLog = new(lag.TransactionLog)
		}
		v.TransactionLog.Ended = append(v.TransactionLog.Ended, lag.EndedTransaction{Application: application, ID: id, Result: result, Timeout: 10 * time.Second})
	}
}

func asStreams(v *lag.View) {
	v.Groups[0].MemberList[0].ClientID = "billing-" + processID + "-StreamThread-1-consumer"
}

func inState(state string) amendment { return func(v *lag.View) { v.Groups[0].State = state } }

// expectation lists what the parts of a text must have, and what none of them may have.
type expectation struct{ title, step, detail, nowhere []string }

func (e expectation) check(t *testing.T, a Alert) {
	t.Helper()
	if a.State != Due {
		t.Fatalf("the alert is %q", a.State)
	}
	for part, wanted := range map[string][]string{a.Title: e.title, a.Step: e.step, a.Detail: e.detail} {
		for _, words := range wanted {
			if !strings.Contains(part, words) {
				t.Errorf("want %q in %q", words, part)
			}
		}
	}
	for _, words := range e.nowhere {
		if text := sentences(a.Title, a.Step, a.Detail); strings.Contains(text, words) {
			t.Errorf("want no %q in %q", words, text)
		}
	}
}

func TestTheStrongestEvidenceLeads(t *testing.T) {
	type words = []string
	const restore = "Restoration in progress"
	aborted, timedOut, committed := ends("billing", "billing-0", lag.Aborted), ends("billing", "billing-0", lag.TimedOut), ends("billing", "billing-0", lag.Committed)
	for name, c := range map[string]struct {
		amend   func(*scene) amendment
		works   []int // the partitions that still commit
		members int
		expectation
	}{
		"aborts come before a rebalance": {
			amend:   func(s *scene) amendment { return all(inState("PreparingRebalance"), s.every(time.Minute, aborted)) },
			members: 2,
			expectation: expectation{
				title: words{"keep aborting"}, step: words{"exception"}, detail: words{"0 at offset 1200, 1 at 1200"}, nowhere: words{"rebalanc", "busy member"},
			},
		},
		"aborts come before the absence of members": {
			amend:       func(s *scene) amendment { return s.every(2*time.Minute, aborted) },
			expectation: expectation{title: words{"keep aborting"}, nowhere: words{"start it"}},
		},
		"timeouts count between commits, and the second partition is named": {
			amend: func(s *scene) amendment {
				return all(s.every(time.Minute, timedOut), s.every(sweepInterval, committed))
			},
			works: []int{0}, members: 1,
			expectation: expectation{
				title: words{"keep timing out"}, step: words{"offset 1200 of partition 1", "transaction.timeout.ms"},
				detail: words{"billing-0", "timeout 10s"}, nowhere: words{"restart", "kip"},
			},
		},
		"timeouts come before the aborts that follow them": {
			amend: func(s *scene) amendment {
				return all(s.every(time.Minute, timedOut), s.every(time.Minute, aborted), s.every(time.Minute, committed))
			},
			members: 1, expectation: expectation{title: words{"keep timing out"}},
		},
		"one timeout is named": {
			amend:   func(s *scene) amendment { return all(inState("PreparingRebalance"), s.after(time.Minute, timedOut)) },
			members: 1, expectation: expectation{title: words{"a transaction has timed out"}, step: words{"thread dump"}, detail: words{"billing-0"}},
		},
		"one timeout does not hide that the members are gone": {
			amend:       func(s *scene) amendment { return s.after(time.Minute, timedOut) },
			expectation: expectation{title: words{"no members"}, detail: words{"a transaction time out"}},
		},
		"one timeout that a Fetch finds again is still one": {
			amend: func(s *scene) amendment {
				fetched := func(v *lag.View) {
					v.Fetched = []lag.EndedTransaction{{Application: "billing", ID: "billing-0", Result: lag.TimedOut, Timeout: 10 * time.Second}}
				}
				return all(s.after(4*time.Minute, timedOut), s.after(6*time.Minute, fetched))
			},
			members: 1, expectation: expectation{title: words{"a transaction has timed out"}},
		},
		"another application's timeouts are not named": {
			amend:   func(s *scene) amendment { return s.every(time.Minute, ends("shipping", "shipping-0", lag.TimedOut)) },
			members: 1, expectation: expectation{title: words{"does not commit"}, nowhere: words{"time"}},
		},
		"Streams may be restoring": {
			amend:   func(*scene) amendment { return asStreams },
			members: 1, expectation: expectation{title: words{"restoring"}, step: words{restore}, nowhere: words{"restart it", "kip"}},
		},
		"Streams restores one task after another": {
			amend: func(*scene) amendment { return asStreams },
			works: []int{0}, members: 1,
			expectation: expectation{title: words{"restoring"}, step: words{restore}, nowhere: words{"restart it", "kip"}},
		},
		"Streams with its own protocol may be restoring": {
			amend:   func(*scene) amendment { return func(v *lag.View) { v.Groups[0].Type = lag.StreamsGroup } },
			members: 1, expectation: expectation{step: words{restore}},
		},
		"Streams restores after a rolling kill": {
			amend: func(s *scene) amendment {
				return all(asStreams, s.after(20*time.Second, timedOut), s.after(time.Minute, timedOut))
			},
			members: 1, expectation: expectation{step: words{restore}, nowhere: words{"restart it", "transaction.timeout.ms"}},
		},
		"Streams fails before its transaction begins": {
			amend:   func(*scene) amendment { return all(asStreams, inState("PreparingRebalance")) },
			members: 2, expectation: expectation{step: words{"an error at or after"}, nowhere: words{"busy member"}},
		},
	} {
		t.Run(name, func(t *testing.T) {
			s := working()
			s.members, s.amend = c.members, c.amend(s)
			s.run(7*time.Minute, func() {
				for _, n := range c.works {
					s.committed[n] = s.end[n]
				}
			})
			c.check(t, s.find(condition.Stopped))
		})
	}
}

func TestAbortsBeforeAStopDoNotExplainIt(t *testing.T) {
	s := working()
	s.amend = all(s.every(time.Minute, ends("billing", "billing-0", lag.Aborted)), ends("billing", "billing-0", lag.Committed))
	s.run(5*time.Minute, s.catchUp)
	s.amend = nil
	s.run(2*time.Minute, s.catchUp)
	s.run(7 * time.Minute)
	expectation{nowhere: []string{"abort"}}.check(t, s.find(condition.Stopped))
}

func TestAStopKeepsItsEvidence(t *testing.T) {
	s := working()
	s.amend = s.after(time.Minute, ends("billing", "billing-0", lag.TimedOut))
	s.run(3 * time.Hour)
	expectation{title: []string{"timed out"}}.check(t, s.find(condition.Stopped))
}

// declared returns a working scene in which every group has a commit interval. Its group commits once in each.
func declared(interval time.Duration, membersBetween int) *scene {
	s := newScene()
	s.views = tracker.New(lag.Settings{Period: sweepInterval, Policy: lag.Policy{CommitInterval: func(string) time.Duration { return interval }}})
	s.run(2*max(interval, 10*time.Minute), func() {
		s.members = membersBetween
		if s.now%interval == 0 {
			s.members = 1
			s.catchUp()
		}
	})
	return s
}

func TestAPageNamesTheGroupThatMayHaveTakenOver(t *testing.T) {
	reading := lag.GroupTopicView{Topic: "orders", Partitions: []lag.GroupPartitionView{{State: lag.StateCaughtUp}}}
	for name, c := range map[string]struct {
		other  string
		change func(own, other *lag.GroupView)
		named  bool
	}{
		"another colour":        {other: "billing-green", named: true},
		"a colour that leads":   {other: "green-billing", named: true},
		"a version":             {other: "billingV2", named: true},
		"another service":       {other: "shipping"},
		"another declaration":   {other: "billing-apart"},
		"an entry":              {other: "billing-apart", named: true, change: func(own, other *lag.GroupView) { own.Application, other.Application = "a", "a" }},
		"another entry":         {other: "billing-green", change: func(own, other *lag.GroupView) { own.Application, other.Application = "a", "b" }},
		"an undeclared group":   {other: "billing-green", change: func(_, other *lag.GroupView) { other.Declared = false }},
		"a group that has left": {other: "billing-green", change: func(_, other *lag.GroupView) { other.Running = false }},
		"another topic":         {other: "billing-green", change: func(_, other *lag.GroupView) { other.Topics[0].Topic = "refunds" }},
	} {
		t.Run(name, func(t *testing.T) {
			s, o := declared(sweepInterval, 1), options
			o.DeclaredTogether = func(_, other string) bool { return other != "billing-apart" }
			s.alerts = NewTracker(o)
			s.members = 0
			s.amend = func(v *lag.View) {
				v.Groups = append(v.Groups, lag.GroupView{Name: c.other, Declared: true, Running: true, Topics: slices.Clone([]lag.GroupTopicView{reading})})
				if c.change != nil {
					c.change(&v.Groups[0], &v.Groups[1])
				}
			}
			s.run(7 * time.Minute)
			want := expectation{step: []string{"start it again"}, nowhere: []string{c.other}}
			if c.named {
				want = expectation{title: []string{c.other}, step: []string{"leave this group stopped", "Otherwise find out"}, nowhere: []string{"start it"}}
			}
			want.check(t, s.find(condition.Stopped))
		})
	}
}

func TestAJobsPageSaysThatARunWasMissed(t *testing.T) {
	for _, c := range []struct {
		interval time.Duration
		protocol string
		members  int // between two commits
		missed   bool
	}{{time.Hour, "consumer", 0, true}, {time.Hour, "", 0, true}, {time.Hour, "consumer", 1, false}, {sweepInterval, "consumer", 1, false}, {sweepInterval, "", 1, false}} {
		s := declared(c.interval, c.members)
		s.members, s.protocol = 0, c.protocol
		s.run(2*c.interval + 7*time.Minute)
		if page := s.find(condition.Stopped); page.State != Due || strings.Contains(page.Title, "missed a run") != c.missed {
			t.Errorf("%+v: %s: %s", c, page.State, page.Title)
		}
	}
}

func TestALearnedJobsPageSaysSoToo(t *testing.T) {
	const period = 15 * time.Minute
	s := newScene()
	s.run(4*time.Hour, func() {
		s.members = 0
		if s.now%period == 0 {
			s.members = 1
			s.catchUp()
		}
	})
	s.members = 0
	s.run(3 * period)
	expectation{title: []string{"missed a run"}}.check(t, s.find(condition.Stopped))
}

func TestAPageHasTheFiguresOfItsBeginning(t *testing.T) {
	s := working()
	for s.find(condition.Stopped).State != Due {
		s.run(sweepInterval)
	}
	// Each of two partitions gets ten records in a sweep, and the first of them is as old as the stop.
	stopped := s.now - 20*time.Minute
	want := fmt.Sprintf("Lag at %s: %d offsets, oldest unread record 6 m", origin.Add(s.now).Format(dateAndTime), 20*stopped/sweepInterval)
	expectation{detail: []string{want}}.check(t, s.find(condition.Stopped))
}

func TestATicketOnLagHasFigures(t *testing.T) {
	s := working()
	s.run(20*time.Minute, func() { s.committed[0], s.committed[1] = s.committed[0]+2, s.committed[1]+2 })
	expectation{detail: []string{"1,696 offsets, oldest unread record 14 m old"}}.check(t, s.find(condition.LagSeconds))
}

// Each text is a series.
func TestFiguresChangeRarely(t *testing.T) {
	s := working()
	texts := make(map[string]bool)
	s.run(12*time.Hour, func() { texts[s.find(condition.Stopped).Detail] = true })
	const wanted = 10 // none, pending, due after 5 minutes, and at each doubling up to 640
	if len(texts) != wanted {
		t.Errorf("got %d texts: %v", len(texts), texts)
	}
}

func TestARunningCrashLoopKeepsItsText(t *testing.T) {
	s := working()
	creeps := func() { s.committed[0], s.committed[1] = s.committed[0]+1, s.committed[1]+1 }
	for range 4 {
		s.run(3 * time.Minute)
		creeps()
	}
	s.run(sweepInterval, creeps)
	before := s.find(condition.Stopped)
	s.run(3*sweepInterval, creeps)
	if after := s.find(condition.Stopped); after.State != Due || after.Text != before.Text {
		t.Errorf("the text has changed from\n%+v to\n%+v", before.Text, after.Text)
	}
}

func TestANewExporterNamesTheAbortsOfASimilarApplication(t *testing.T) {
	s := working()
	s.run(time.Hour)
	s.conditions, s.alerts = condition.NewTracker(s.policy), NewTracker(options)
	s.views = tracker.New(lag.Settings{Period: sweepInterval, Policy: lag.Policy{CommitInterval: func(string) time.Duration { return sweepInterval }}})
	s.amend = all(s.every(time.Minute, ends("billing-tx", "billing-tx-0", lag.Aborted)), ends("billing-tx", "billing-tx-0", lag.Committed))
	s.run(7 * time.Minute)
	expectation{title: []string{"keep aborting"}}.check(t, s.find(condition.Stopped))
}

func TestAnEarlierAbortDoesNotHideThoseOfASimilarApplication(t *testing.T) {
	for result, want := range map[lag.TransactionResult]string{lag.Aborted: "keep aborting", lag.TimedOut: "keep timing out"} {
		for _, earlier := range []time.Duration{5 * time.Minute, 15 * time.Minute} {
			s, fails, commits := working(), ends("billing-tx", "billing-tx-0", result), ends("billing-tx", "billing-tx-0", lag.Committed)
			s.amend = all(s.after(sweepInterval, fails), commits)
			s.run(earlier, s.catchUp)
			s.amend = all(s.every(time.Minute, fails), commits)
			s.run(7 * time.Minute)
			expectation{title: []string{want}}.check(t, s.find(condition.Stopped))
			s.run(time.Hour)
			expectation{title: []string{want}}.check(t, s.find(condition.Stopped))
		}
	}
}

func TestRoutineAbortsAreNoCause(t *testing.T) {
	s := working()
	s.amend = all(s.every(2*time.Minute, ends("billing", "billing-0", lag.Aborted)), ends("billing", "billing-0", lag.Committed))
	s.run(time.Hour, s.catchUp)
	s.members = 0
	for _, length := range []time.Duration{7 * time.Minute, time.Hour} {
		s.run(length)
		expectation{title: []string{"no members"}, detail: []string{"as it did before the stop"}}.check(t, s.find(condition.Stopped))
	}
}

func TestNewTransactionalIDsMakeNoNewText(t *testing.T) {
	s := working()
	s.members, s.protocol = 0, ""
	s.amend = s.every(time.Minute, func(v *lag.View) { ends("billing", fmt.Sprint("billing-0-", int(s.now.Minutes())), lag.TimedOut)(v) })
	s.run(3 * time.Hour)
	before := s.find(condition.Stopped)
	expectation{step: []string{"checkpoints", "lacks records"}, nowhere: []string{"that record"}}.check(t, before)
	s.run(time.Hour)
	if after := s.find(condition.Stopped); after.Text != before.Text {
		t.Errorf("the text has changed from\n%+v to\n%+v", before.Text, after.Text)
	}
}

func TestAbortsComeBeforeASimilarGroup(t *testing.T) {
	s := declared(sweepInterval, 1)
	s.members = 0
	s.amend = all(s.every(time.Minute, ends("billing", "billing-0", lag.Aborted)), func(v *lag.View) {
		reading := lag.GroupTopicView{Topic: "orders", Partitions: []lag.GroupPartitionView{{State: lag.StateCaughtUp}}}
		v.Groups[0].Application = "billing"
		v.Groups = append(v.Groups, lag.GroupView{Name: "billing-audit", Application: "billing", Declared: true, Running: true, Topics: []lag.GroupTopicView{reading}})
	})
	s.run(7 * time.Minute)
	expectation{title: []string{"keep aborting"}, detail: []string{"billing-audit"}}.check(t, s.find(condition.Stopped))
}
