package incident

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/lso-exporter/lso-exporter/judge"
	"github.com/lso-exporter/lso-exporter/judge/alert"
	"github.com/lso-exporter/lso-exporter/judge/condition"
	"github.com/lso-exporter/lso-exporter/lag"
)

func minute(n int) time.Time { return start.Add(time.Duration(n) * time.Minute) }

// dueOn is a due alert whose problem began at some minute.
func dueOn(kind *condition.Kind, subject condition.Subject, since int) alert.Alert {
	a := alert.Alert{Key: alert.Key{Name: kind.Alert, Subject: subject}, Kind: kind, State: alert.Due, Since: minute(since)}
	if kind.OfTransaction {
		a.Transaction = &alert.Transaction{Cause: condition.Cause{TransactionalID: "sink-0-7", Application: "sink"}}
	}
	return a
}

func on(group, topic string) condition.Subject { return condition.Subject{Group: group, Topic: topic} }

func recovered(a alert.Alert) alert.Alert {
	a.State, a.Recovered = alert.Ended, true
	return a
}

// see applies a view with some alerts in place of its own.
func (h *History) see(v *lag.View, alerts ...alert.Alert) Changes {
	result := judge.New(judge.Options{}).Next(v)
	result.Alerts = &alert.Set{All: alerts, Current: v.Failure == ""}
	return h.Observe(result, time.Minute)
}

// told describes a history in minutes, with a line for each incident.
func (h *History) told() string {
	span := func(from, to time.Time) string {
		if to.IsZero() {
			return fmt.Sprintf("%.0f-", from.Sub(start).Minutes())
		}
		return fmt.Sprintf("%.0f-%.0f", from.Sub(start).Minutes(), to.Sub(start).Minutes())
	}
	var lines []string
	for _, i := range h.List() {
		line := strings.TrimSpace(span(i.Start, i.End)+" "+string(i.Ending)) + ":"
		for _, a := range i.Alerts {
			line += fmt.Sprintf(" %s(%s %s)", strings.TrimPrefix(a.Name, "Kafka"), a.Topic, span(a.Start, a.End))
		}
		lines = append(lines, line)
	}
	return strings.Join(lines, "\n")
}

func TestAlertsOnOneProblemAreOneIncident(t *testing.T) {
	stop, lags := dueOn(condition.Stopped, on("billing", "orders"), 2), dueOn(condition.LagSeconds, on("billing", "orders"), 1)
	secondStop, unread := dueOn(condition.Stopped, on("billing", "refunds"), 3), dueOn(condition.PartitionsUnread, on("billing", "audit"), 0)
	turnedOff, nextStop := stop, stop
	turnedOff.State, nextStop.Since = alert.Undecided, minute(12)
	ofSink := dueOn(condition.Stopped, on("sink-source", "orders"), 9)
	ofSink.Aborting = "sink"
	timeout := func(at int) alert.Alert { return dueOn(condition.TimedOut, condition.Subject{Application: "sink"}, at) }
	for name, c := range map[string]struct {
		sweeps [][]alert.Alert // one each minute, from minute 10
		want   string
	}{
		"a ticket becomes a page": {
			[][]alert.Alert{{lags}, {stop, lags}, {lags, recovered(stop)}, {recovered(lags)}},
			"1-13 group_recovered: GroupLSOLagSeconds(orders 1-13) GroupStopped(orders 2-12)",
		},
		"a ticket follows its page": {
			[][]alert.Alert{{stop}, {recovered(stop)}, {}, {lags}},
			"1-: GroupStopped(orders 2-11) GroupLSOLagSeconds(orders 1-)",
		},
		"two topics, of which one is deleted": {
			[][]alert.Alert{{stop, secondStop}, {recovered(stop)}},
			"2-11 alert_ended: GroupStopped(orders 2-11) GroupStopped(refunds 3-11)",
		},
		"another problem of the group": {
			[][]alert.Alert{{unread}, {stop, unread}},
			"2-: GroupStopped(orders 2-)\n0-: GroupPartitionsUnread(audit 0-)",
		},
		"a second stop": {
			[][]alert.Alert{{stop}, {recovered(stop)}, {}, {nextStop}},
			"12-: GroupStopped(orders 12-)\n2-11 group_recovered: GroupStopped(orders 2-11)",
		},
		"a stop follows the timeouts of its application": {
			[][]alert.Alert{{timeout(8)}, {ofSink, timeout(8)}},
			"8-: TransactionTimedOut( 8-) GroupStopped(orders 9-)",
		},
		"the timeouts follow the stop": {
			[][]alert.Alert{{ofSink}, {ofSink, timeout(11)}},
			"9-: GroupStopped(orders 9-) TransactionTimedOut( 11-)",
		},
		"a similar name that the stop's alert does not link": {
			[][]alert.Alert{{dueOn(condition.Stopped, on("sink-source", "orders"), 2), timeout(8)}},
			"8-: TransactionTimedOut( 8-)\n2-: GroupStopped(orders 2-)",
		},
		"a reload turns it off": {[][]alert.Alert{{stop}, {turnedOff}}, "2-11 alert_ended: GroupStopped(orders 2-11)"},
		"an event ends with its last occurrence": {
			[][]alert.Alert{{timeout(8)}, {timeout(11)}, {timeout(11)}, {}},
			"8-11 alert_ended: TransactionTimedOut( 8-11)",
		},
	} {
		var h History
		for n, alerts := range c.sweeps {
			h.see(view(time.Duration(10+n), ""), alerts...)
		}
		if got := h.told(); got != c.want {
			t.Errorf("%s:\n%s\nwant\n%s", name, got, c.want)
		}
	}
}

func TestANewJudgeEndsNothingUntilItHasRead(t *testing.T) {
	var h History
	h.see(view(10, ""), dueOn(condition.Stopped, on("billing", "orders"), 2))
	h.see(&lag.View{Ended: minute(11), Failure: "no broker responds"})
	listed := h.List()
	h.see(view(12, ""))
	if got, want := h.told(), "2-12 alert_ended: GroupStopped(orders 2-12)"; got != want {
		t.Errorf("%s, want %s", got, want)
	}
	if !listed[0].Alerts[0].End.IsZero() {
		t.Error("a sweep has changed a list that a request may be reading")
	}
}

func TestAStallKeepsEachOfItsAlerts(t *testing.T) {
	stalled, deadline := dueOn(condition.Stalled, condition.OfPartition("orders", 0), 0), dueOn(condition.NearTimeout, condition.OfPartition("orders", 1), 0)
	blocked := dueOn(condition.Blocked, on("billing", "orders"), 0)
	var h History
	h.see(view(1, lag.OngoingTransaction), stalled)
	h.see(view(2, lag.OngoingTransaction), deadline, blocked)
	h.see(view(3, lag.OngoingTransaction), blocked)
	learned := view(4, "")
	learned.Topics[0].Partitions[0].UsualTransaction = lag.KnownInt(3 * time.Minute)
	h.see(learned)
	want := "0-4 before_deadline: LSOStalled(orders 0-2) TransactionNearTimeout(orders 0-3) GroupBlockedByTransaction(orders 0-4)"
	if got := h.told(); got != want || h.List()[0].Alert != deadline.Name {
		t.Errorf("%s\nwant\n%s\nwith the last page as its alert: %+v", got, want, h.List())
	}
}

func TestAStallIsAnIncidentOnceItsAlertIsDue(t *testing.T) {
	var h History
	result := judge.New(judge.Options{}).Next(view(2, lag.OngoingTransaction))
	result.Alerts = &alert.Set{All: []alert.Alert{dueOn(condition.Stalled, condition.OfPartition("orders", 0), 0)}}
	h.Observe(result, time.Hour)
	if list := h.List(); len(list) != 1 || list[0].TransactionalID != "sink-0-7" || len(list[0].Alerts) != 1 {
		t.Errorf("%+v", list)
	}
}

func TestAPendingCommitJoinsTheStallOfItsOffsets(t *testing.T) {
	v := view(2, lag.OngoingTransaction)
	v.Topics[0].Name = "__consumer_offsets"
	var h History
	h.see(v, dueOn(condition.PendingCommit, condition.Subject{Group: "billing", Topic: "orders", Partition: "0"}, 0))
	if got, want := h.told(), "0-: GroupOffsetCommitPending(orders 0-)"; got != want || h.List()[0].OfAlerts() {
		t.Errorf("%s, want %s in the stall's incident", got, want)
	}
}

// ofGroups returns an alert for each of many groups.
func ofGroups(kind *condition.Kind, groups, since int) (alerts []alert.Alert) {
	for n := range groups {
		alerts = append(alerts, dueOn(kind, on(fmt.Sprint("group-", n), "orders"), since))
	}
	return alerts
}

func TestOnlyPagesPushOutAPage(t *testing.T) {
	var h History
	hasPage := func() bool {
		return slices.ContainsFunc(h.List(), func(i Incident) bool { return i.Alerts != nil && i.Alerts[0].Group == "billing" })
	}
	h.see(view(1, ""), dueOn(condition.Stopped, on("billing", "orders"), 0))
	h.see(view(2, ""), ofGroups(condition.LagSeconds, maxEnded[ticketed]+7, 0)...)
	for range maxEnded[silent] + 1 {
		h.see(view(3, lag.OngoingTransaction))
		h.see(view(4, ""))
	}
	if want := 1 + maxEnded[ticketed] + maxEnded[silent]; !hasPage() || len(h.List()) != want || h.Dropped() != 7 {
		t.Fatalf("%d incidents and %d dropped, want %d and 7; has the page: %t", len(h.List()), h.Dropped(), want, hasPage())
	}
	h.see(view(6, ""), ofGroups(condition.Stopped, 3*maxEnded[paged], 5)...)
	if open := slices.IndexFunc(h.List(), func(i Incident) bool { return !i.End.IsZero() }); open != 3*maxEnded[paged] {
		t.Errorf("%d incidents are open, want one for each page", open)
	}
	h.see(view(7, ""))
	if want := 7 + 1 + 2*maxEnded[paged]; hasPage() || h.Dropped() != want {
		t.Errorf("%d dropped, want %d; has the page: %t", h.Dropped(), want, hasPage())
	}
}

func TestListedAlertsAreBounded(t *testing.T) {
	const stalls, tickets = 2 * maxEndedAlerts / maxTickets, maxTickets + 3
	blocked, page := ofGroups(condition.Blocked, tickets, 0), dueOn(condition.Stalled, condition.OfPartition("orders", 0), 0)
	var h History
	for range stalls {
		h.see(view(2, lag.OngoingTransaction), blocked...)
		h.see(view(3, lag.OngoingTransaction), append([]alert.Alert{page}, blocked...)...)
		h.see(view(4, ""))
	}
	listed := 0
	for _, i := range h.List() {
		listed += len(i.Alerts)
		if len(i.Alerts)+i.OmittedAlerts != tickets+1 || len(i.Alerts) > maxTickets+1 || !slices.ContainsFunc(i.Alerts, Alert.IsPage) {
			t.Fatalf("incident %d lists %d alerts and omits %d, or lacks its page", i.ID, len(i.Alerts), i.OmittedAlerts)
		}
	}
	if len(h.List()) != stalls || listed > maxEndedAlerts+stalls {
		t.Errorf("%d incidents with %d alerts", len(h.List()), listed)
	}
}

// BenchmarkMassStop has three sweeps: the groups page, remain stopped, and recover.
func BenchmarkMassStop(b *testing.B) {
	for _, groups := range []int{0, 1000, 10_000} {
		b.Run(fmt.Sprint(groups), func(b *testing.B) {
			stops := ofGroups(condition.Stopped, groups, 0)
			for b.Loop() {
				var h History
				h.see(view(1, ""), stops...)
				h.see(view(2, ""), stops...)
				h.see(view(3, ""))
			}
		})
	}
}
