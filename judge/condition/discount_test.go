package condition

import (
	"reflect"
	"slices"
	"testing"
	"time"

	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/lag/outage"
)

// unserved returns the outages at a time, if Kafka did not serve some subjects for a while that ended
// some time earlier.
func unserved(at time.Time, lasted, endedAgo time.Duration, subjects ...outage.Subject) outage.Set {
	var tracker outage.Tracker
	for ago := lasted + endedAgo; ago >= 0; ago -= sweepInterval {
		tracker.Begin(at.Add(-ago), &outage.Reading{})
		if ago < endedAgo {
			continue
		}
		for _, subject := range subjects {
			tracker.Stop(subject)
		}
	}
	return tracker.End()
}

// discounted returns a condition with the outages applied.
func discounted(c Condition, outages outage.Set) Condition {
	s := &evaluation{View: &lag.View{Ended: origin, Outages: outages}, policy: &Policy{StillAfter: minute}, set: &Set{All: []Condition{c}}}
	s.discountOutages()
	return s.set.All[0]
}

func TestWhoseOutageAConditionAwaits(t *testing.T) {
	readers := func(partition int32) outage.Subject {
		return outage.Readers(outage.Key{Topic: "t", Partition: partition})
	}
	subjects := []outage.Subject{outage.Application("app"), outage.Unidentified("out"), outage.Anybody, outage.Group("g"), readers(0), readers(1)}
	paused, served := &row{Partition: 0, Paused: true}, &row{Partition: 1}
	for reason, c := range map[string]struct {
		condition Condition
		want      []outage.Subject
	}{
		"a known transaction":         {Condition{Kind: Stalled, Subject: out, Cause: Cause{Application: "app"}}, subjects[:1]},
		"an unknown transaction":      {Condition{Kind: Stalled, Subject: out}, []outage.Subject{outage.Unidentified("out")}},
		"an application":              {Condition{Kind: Aborting, Subject: Subject{Application: "app"}}, subjects[:1]},
		"a coordinator":               {Condition{Kind: CoordinatorCompleting}, []outage.Subject{outage.Anybody}},
		"a group without partitions":  {Condition{Kind: PendingCommit, Subject: reader}, []outage.Subject{outage.Group("g")}},
		"a group's paused partition":  {Condition{Kind: Stopped, Subject: reader, Rows: []*row{paused}}, []outage.Subject{outage.Group("g"), readers(0)}},
		"a served partition decides":  {Condition{Kind: Stopped, Subject: reader, Rows: []*row{paused, served}}, []outage.Subject{outage.Group("g"), readers(1)}},
		"a hang":                      {condition: Condition{Kind: Hanging, Subject: out, Cause: Cause{Application: "app", Verdict: lag.Hanging}}},
		"an event":                    {condition: Condition{Kind: TimedOut, Subject: Subject{Application: "app"}}},
		"an unchecked marker":         {condition: Condition{Kind: Unchecked, Subject: out}},
		"the page on Kafka":           {condition: Condition{Kind: Unavailable}},
		"records that are being lost": {condition: Condition{Kind: RetentionImminent, Subject: reader}},
	} {
		for _, subject := range subjects {
			got := discounted(c.condition, unserved(origin, minute, 0, subject))
			if want := slices.Contains(c.want, subject); got.AwaitsKafka() != want || got.Due() == want {
				t.Errorf("%s, in an outage of %v: awaits Kafka is %t, want %t", reason, subject, got.AwaitsKafka(), want)
			}
		}
	}
}

func TestAnOutageAndItsRecoveryDoNotCount(t *testing.T) {
	const lasted = 4 * minute
	for reason, c := range map[string]struct {
		kind                *Kind
		endedAgo, paused    time.Duration
		awaits, interrupted bool
	}{
		"during the outage":             {kind: PendingCommit, paused: lasted, awaits: true, interrupted: true},
		"during the recovery":           {kind: PendingCommit, endedAgo: minute, paused: lasted + minute, awaits: true, interrupted: true},
		"after the recovery":            {kind: PendingCommit, endedAgo: 5 * minute, paused: lasted + outage.Recovery, interrupted: true},
		"lag has left the outage out":   {kind: MayBeStopped, endedAgo: 5 * minute, interrupted: true},
		"in the wait for the condition": {kind: PendingCommit, endedAgo: 10*minute + outage.Recovery, interrupted: true},
		"before that wait":              {kind: PendingCommit, endedAgo: 11*minute + outage.Recovery},
	} {
		got := discounted(Condition{Kind: c.kind, Subject: reader, For: 10 * minute}, unserved(origin, lasted, c.endedAgo, outage.Group("g")))
		if got.Paused != c.paused || got.Counted() != 10*minute-c.paused || got.AwaitsKafka() != c.awaits || got.Interrupted != c.interrupted {
			t.Errorf("%s: paused for %v, awaits Kafka %t, interrupted %t", reason, got.Paused, got.AwaitsKafka(), got.Interrupted)
		}
	}
}

func TestADeadlineInAnOutagePagesOnlyWhileThereIsJustTimeToAct(t *testing.T) {
	const timeout = 15 * minute
	for reason, c := range map[string]struct {
		visibleFrom, age time.Duration
		due              bool
	}{
		"Kafka can still return in time": {visibleFrom: 10 * minute, age: 12*minute - sweepInterval},
		"three minutes are left":         {visibleFrom: 10 * minute, age: 12 * minute, due: true},
		"the producer may reconnect":     {visibleFrom: 13 * minute, age: 14*minute - sweepInterval},
		"it has not reconnected":         {visibleFrom: 13 * minute, age: 14 * minute, due: true},
		"the deadline has passed":        {visibleFrom: 13 * minute, age: timeout},
	} {
		tracker := started(Policy{})
		var set *Set
		for age := c.visibleFrom; age <= c.age; age += sweepInterval {
			view := open(age, timeout, 0, lag.OngoingTransaction)
			view.Topics[0].Partitions[0].Blocker.Deadline = lag.Known(view.Ended.Add(timeout - age))
			view.Outages = unserved(view.Ended, minute, 0, outage.Application("app"))
			set = tracker.Judge(view)
		}
		if got := set.Find(NearTimeout, out).Due(); got != c.due {
			t.Errorf("%s: due is %t, want %t", reason, got, c.due)
		}
	}
}

func TestWhichFailuresAnOutageExcuses(t *testing.T) {
	ended := []lag.EndedTransaction{
		{ID: "short timeout", Application: "waiting", Result: lag.TimedOut, Timeout: minute},
		{ID: "abort", Application: "waiting", Result: lag.Aborted, Timeout: hour},
		{ID: "long timeout", Application: "waiting", Result: lag.TimedOut, Timeout: hour},
		{ID: "commit", Application: "waiting", Result: lag.Committed},
		{ID: "unaffected", Application: "served", Result: lag.Aborted},
	}
	view := &lag.View{
		Fetched:        slices.Clone(ended),
		TransactionLog: &lag.TransactionLog{Ended: slices.Clone(ended), TakenOver: []string{"waiting", "served"}},
		Outages:        unserved(origin, minute, 0, outage.Application("waiting")),
	}
	got := withoutExcusedFailures(view)
	if log := got.TransactionLog; !reflect.DeepEqual(got.Fetched, ended[2:]) || !reflect.DeepEqual(log.Ended, ended[2:]) || !slices.Equal(log.TakenOver, []string{"served"}) {
		t.Errorf("fetched %+v, logged %+v", got.Fetched, log)
	}
	if !reflect.DeepEqual(view.Fetched, ended) || !reflect.DeepEqual(view.TransactionLog.Ended, ended) {
		t.Errorf("the view that others read has changed: %+v", view)
	}
}
