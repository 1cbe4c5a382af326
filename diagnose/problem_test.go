package diagnose

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/lso-exporter/lso-exporter/judge/alert"
	"github.com/lso-exporter/lso-exporter/judge/condition"
	"github.com/lso-exporter/lso-exporter/lag"
)

func conditionOn(subject condition.Subject, kind *condition.Kind) Condition {
	return newCondition(&condition.Condition{Kind: kind, Subject: subject, For: time.Minute}, false)
}

func TestAFailingProducerIsOneFinding(t *testing.T) {
	r := &Report{Status: HeldBack}
	for _, kind := range []*condition.Kind{condition.TimedOut, condition.Aborting, condition.NotCommitting} {
		r.Conditions = append(r.Conditions, conditionOn(condition.Subject{Application: "sink"}, kind))
		r.Alerts = append(r.Alerts, Alert{Name: kind.Alert, Application: "sink", State: string(alert.Due)})
	}
	text := remoteText(t, r)
	for phrase, want := range map[string]int{"\n  - ": 1, "\nApplication sink": 1, "What to do": 1, "Runbook": 1, "Also: application sink": 2, condition.NotCommitting.Runbook: 1} {
		if got := strings.Count(text, phrase); got != want {
			t.Errorf("%q appears %d times, want %d:\n%s", phrase, got, want, text)
		}
	}
}

func TestAnAlertIsNotPostponedByItself(t *testing.T) {
	const name = "KafkaCoordinatorOrPartitionDown"
	coordinators := Alert{Name: name, Affects: "coordinators", State: string(alert.Due)}
	for partitions, want := range map[Alert]int{
		{Name: name, State: string(alert.Superseded), Delay: "more_specific"}: 1,
		{Name: name, State: string(alert.Ended)}:                              2,
	} {
		text := remoteText(t, &Report{Status: HeldBack, Alerts: []Alert{coordinators, partitions}})
		if got := strings.Count(text, name); got != want {
			t.Errorf("%s: the name appears %d times, want %d:\n%s", partitions.State, got, want, text)
		}
	}
}

func TestTheMostUrgentFindingComesFirst(t *testing.T) {
	on := func(group string) condition.Subject { return condition.Subject{Group: group, Topic: "orders"} }
	r := &Report{
		Conditions: []Condition{
			conditionOn(on("lags"), condition.LagSeconds), conditionOn(on("late"), condition.Stopped),
			conditionOn(on("pages"), condition.Stopped), conditionOn(on("loses"), condition.RetentionImminent),
		},
		Alerts: []Alert{{Name: condition.Stopped.Alert, Group: "pages", Topic: "orders", State: string(alert.Due)}},
	}
	var got []string
	for _, p := range r.problems() {
		got = append(got, p[0].owner)
	}
	if want := []string{"loses", "pages", "late", "lags"}; !slices.Equal(got, want) {
		t.Errorf("the order is %v, want %v", got, want)
	}
}

func TestAReportHasTheCommandOfTheAlertOnAHang(t *testing.T) {
	for _, ids := range [][]string{{"billing-7"}, {"billing-7", "ledger-1"}} {
		r := stood(func(v *lag.View) {
			for i, id := range ids {
				held(v, "orders", i, blocker(lag.Hanging, lag.CompleteCommit, time.Hour)).Blocker.TransactionalID = id
			}
		}).about(ofExporter).alerting(alert.Options{Address: "exporter:10308", Connection: []string{"--bootstrap-server=kafka-1:9092"}}).watch().Report()
		text, printed := remoteText(t, r), 0
		for _, a := range r.Alerts {
			if a.Name == condition.Hanging.Alert && strings.Contains(text, a.Command+"\n") {
				printed++
			}
		}
		if printed != len(ids) {
			t.Errorf("the report has the commands of %d of %d hangs:\n%s", printed, len(ids), text)
		}
	}
}

func TestTheTextOmitsADistantDeletion(t *testing.T) {
	week, hour := new((7 * 24 * time.Hour).Seconds()), new(time.Hour.Seconds())
	r := &Report{Forecasts: []Forecast{
		{Group: "soon", RetentionHeadroomSeconds: hour, Sentence: "By time."},
		{Group: "large", RetentionHeadroomSeconds: week, SizeHeadroomSeconds: hour, Sentence: "By size."},
		{Group: "recovering", RetentionHeadroomSeconds: week, CatchUpSeconds: hour, Sentence: "In a week."},
		{Group: "safe", RetentionHeadroomSeconds: week, Sentence: "In a week."},
	}}
	checkWords(t, remoteText(t, r), []string{"By time.", "By size.", "catches up in about 1 h"}, []string{"In a week.", "safe"})
}

func TestTitleKeepsTheCaseOfATopic(t *testing.T) {
	for headline, want := range map[string]string{"group g is slow": "Group g is slow", "group-0 is blocked": "Partition group-0 is blocked"} {
		if got := Title(headline); got != want {
			t.Errorf("%q, want %q", got, want)
		}
	}
}
