package condition

import (
	"slices"
	"testing"
	"time"

	"github.com/lso-exporter/lso-exporter/lag"
)

func TestConditionsOfAnEndedHang(t *testing.T) {
	const records = "records of transactional ID sink at offsets 7 to 9"
	for _, c := range []struct {
		result lag.HangResult
		marker string
		kind   *Kind
		want   string
	}{
		{lag.HangUnproven, "ABORT", Unproven, "The " + records + " got the marker ABORT, and their outcome is unknown."},
		{lag.HangUnproven, "", Unproven, "The marker of the " + records + " is deleted, or beyond the read limit."},
		{lag.HangOffsetsAborted, "ABORT", Unproven, "The " + records + " are committed offsets, but got an ABORT marker. Their group may process that input again."},
		{lag.HangExposed, "COMMIT", Exposed, "They are the " + records + "."},
		{lag.HangDeleted, "ABORT", Deleted, "Kafka has deleted the undelivered " + records + "."},
	} {
		hang := lag.EndedHang{Topic: "out", TransactionalID: "sink", First: 7, Last: 9, Result: c.result, Marker: c.marker, Since: origin}
		view := &lag.View{Ended: origin.Add(minute), EndedHangs: []lag.EndedHang{hang}}
		found := NewTracker(Policy{}).Judge(view).All
		if len(found) != 1 || found[0].Kind != c.kind || found[0].For != minute || found[0].Detail != c.want {
			t.Fatalf("%s: got %+v, want %s", c.result, found, c.want)
		}
		if behind := EndedBehind(view, &found[0]); !c.kind.OfEndedHangs() || !slices.Equal(behind, view.EndedHangs) {
			t.Errorf("%s: the hangs behind the condition are %+v", c.result, behind)
		}
	}
}

func TestAnUncheckedHangIsAwaitedOrHasItsTicket(t *testing.T) {
	for _, c := range []struct {
		failure string
		age     time.Duration
		ticket  bool
	}{
		{"refused", 29 * time.Second, false}, {"refused", 30 * time.Second, true}, {"", 4 * minute, false}, {"", 5 * minute, true},
	} {
		view := &lag.View{Ended: origin.Add(c.age), EndedHangs: []lag.EndedHang{{Topic: "out", Result: lag.HangUnchecked, Since: origin, Failure: c.failure}}}
		ticket, awaited := NewTracker(Policy{}).Judge(view).Holds(Unchecked, OfPartition("out", 0)), AwaitsCheck(view, OfPartition("out", 0))
		if ticket != c.ticket || awaited == c.ticket {
			t.Errorf("%+v: the ticket is %t, and awaited is %t", c, ticket, awaited)
		}
	}
}

func TestAnOutageHasOneConditionForItsUncheckedRanges(t *testing.T) {
	check := func(ago time.Duration, reason lag.OutcomeReason, topics ...string) lag.OutageCheck {
		c := lag.OutageCheck{DoubtedAt: origin.Add(-ago)}
		for _, topic := range topics {
			c.Doubts = append(c.Doubts, lag.Doubt{Topic: topic, First: 7, Last: 9, Reason: reason})
		}
		return c
	}
	const at = "-0 at offsets 7 to 9 (why)"
	for reason, c := range map[string]struct {
		checks []lag.OutageCheck
		want   []string
	}{
		"no doubt":       {checks: []lag.OutageCheck{check(0, "why")}},
		"an old doubt":   {checks: []lag.OutageCheck{check(EventLasts, "why", "a")}},
		"three ranges":   {[]lag.OutageCheck{check(0, "why", "a", "b", "c")}, []string{"Not checked: a" + at + ", b" + at + ", c" + at + "."}},
		"four ranges":    {[]lag.OutageCheck{check(0, "why", "a", "b", "c", "d")}, []string{"Not checked: a" + at + ", b" + at + ", c" + at + ". The outage's incident has more."}},
		"two outages":    {[]lag.OutageCheck{check(minute, "why", "a"), check(0, "why", "b")}, []string{"Not checked: b" + at + ".", "Not checked: a" + at + "."}},
		"on one subject": {[]lag.OutageCheck{check(minute, "why", "a", "b"), check(0, "why", "a")}, []string{"Not checked: a" + at + ", a" + at + ", b" + at + "."}},
		"a missing ACL": {[]lag.OutageCheck{check(0, lag.OutcomeNotAuthorized, "a")},
			[]string{"The check needs the Read ACL on the topics and on __transaction_state. Not checked: a-0 at offsets 7 to 9 (" + string(lag.OutcomeNotAuthorized) + ")."}},
	} {
		var got []string
		for _, found := range NewTracker(Policy{}).Judge(&lag.View{Ended: origin, OutageChecks: c.checks}).All {
			got = append(got, found.Detail)
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("%s: got %q, want %q", reason, got, c.want)
		}
	}
}
