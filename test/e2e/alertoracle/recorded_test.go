package alertoracle

import (
	"fmt"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/lso-exporter/lso-exporter/judge"
	decision "github.com/lso-exporter/lso-exporter/judge/alert"
	"github.com/lso-exporter/lso-exporter/judge/condition"
	"github.com/lso-exporter/lso-exporter/monitor"
	incidentlog "github.com/lso-exporter/lso-exporter/web/incident"
)

// recorded is an exporter's history of incidents. Every story and every seeded history checks it after each
// sweep: an alert that becomes due or ends is in an incident, and among the changes that are logged.
type recorded struct {
	incidentlog.History
	due map[decision.Key]dueSince
}

// dueSince is an alert as it was when it became due.
type dueSince struct {
	decision.Alert
	at time.Time
}

func (r *recorded) check(t *testing.T, result judge.Result, stillAfter time.Duration) {
	changes, now := r.Observe(result, stillAfter), result.View.Ended
	r.checkStops(t, result)
	before, expected := r.due, 0
	r.due = make(map[decision.Key]dueSince)
	expect := func(d dueSince, what string, rightEnd func(time.Time) bool) {
		expected++
		is := func(a incidentlog.Alert) bool { return d.isRecordedAs(a) && rightEnd(a.End) }
		logged := slices.IndexFunc(changes.Alerts, func(c incidentlog.AlertChange) bool { return is(c.Alert) })
		if logged < 0 {
			t.Errorf("%v: %+v %s, but the log gets %+v", now, d.Key, what, changes.Alerts)
			return
		}
		lists := func(i incidentlog.Incident) bool {
			return i.ID == changes.Alerts[logged].Incident && slices.ContainsFunc(i.Alerts, is) && spansItsAlerts(i) &&
				!(i.OfAlerts() && hasCause(d.Kind))
		}
		if list := r.List(); !slices.ContainsFunc(list, lists) {
			t.Errorf("%v: %+v %s, but the history has %+v", now, d.Key, what, list)
		}
	}
	for _, a := range result.Alerts.All {
		d, wasDue := before[a.Key]
		switch {
		case a.State != decision.Due:
			continue
		case !wasDue:
			d = dueSince{a, now}
			expect(d, "has become due", time.Time.IsZero)
		}
		d.Kind = a.Kind
		r.due[a.Key] = d
		delete(before, a.Key)
	}
	for _, d := range before {
		expect(d, "has ended", func(end time.Time) bool {
			return end.Equal(now) || d.Kind.Event && !end.Before(d.Since) && end.Before(now)
		})
	}
	if len(changes.Alerts) != expected {
		t.Errorf("%v: %d alerts have become due or ended, but the log gets %+v", now, expected, changes.Alerts)
	}
}

func TestAStallAndItsConsequencesAreOneIncident(t *testing.T) {
	t.Parallel()
	var h incidentlog.History
	(&story{length: fault + 60*minute, setup: func(w *world) {
		w.busy("orders", 1).exactlyOnce("billing", 40*minute, fault)
		w.swept = func(p *monitor.Pipeline) { h.Observe(p.Last(), minute) }
	}}).run(t)
	var got []string
	for _, i := range h.List() {
		var names []string
		for _, a := range i.Alerts {
			names = append(names, a.Name)
		}
		got = append(got, fmt.Sprint(i.TransactionalID, slices.Compact(names)))
	}
	want := []string{"billing-0[KafkaGroupBlockedByTransaction KafkaGroupStopped KafkaTransactionNearTimeout KafkaTransactionTimedOut]"}
	if !slices.Equal(got, want) {
		t.Errorf("incidents: %q, want %q", got, want)
	}
}

func (d dueSince) isRecordedAs(a incidentlog.Alert) bool {
	samePartition := a.Partition == nil && d.Partition == "" || a.Partition != nil && fmt.Sprint(*a.Partition) == d.Partition
	sameSubject := a.Group == d.Group && a.Topic == d.Topic && samePartition && a.Application == d.Application() && a.Affects == string(d.Affects)
	return a.Name == d.Name && a.Severity == d.Severity() && sameSubject && a.Start.Equal(d.Since) && a.Due.Equal(d.at)
}

// hasCause reports whether the cause of a kind is an incident already, which its alert must join.
func hasCause(k *condition.Kind) bool {
	ofOffsets := k == condition.Skipped || k == condition.OffsetsMoved || k == condition.OffsetsRemoved
	return k.OfTransaction || k.Level == condition.Partition || k == condition.Unavailable || ofOffsets
}

// spansItsAlerts reports whether an incident that consists of alerts and stops ends with the last of them, and
// begins no later than the first. A stop can precede its own alert.
func spansItsAlerts(i incidentlog.Incident) bool {
	var starts, ends []time.Time
	for _, a := range i.Alerts {
		starts, ends = append(starts, a.Start), append(ends, a.End)
	}
	for _, s := range i.Stops {
		starts, ends = append(starts, s.Start), append(ends, s.End)
	}
	last := slices.MaxFunc(ends, time.Time.Compare)
	if slices.ContainsFunc(ends, time.Time.IsZero) {
		last = time.Time{}
	}
	return !i.OfAlerts() || !i.Start.After(slices.MinFunc(starts, time.Time.Compare)) && i.End.Equal(last)
}

// checkStops requires an open incident for each stop that a report shows.
func (r *recorded) checkStops(t *testing.T, result judge.Result) {
	list := sync.OnceValue(r.List)
	for n := range result.Conditions.All {
		c := &result.Conditions.All[n]
		isStop := func(s incidentlog.Stop) bool { return s.Group == c.Group && s.Topic == c.Topic && s.End.IsZero() }
		isAlert := func(a incidentlog.Alert) bool {
			return a.Group == c.Group && a.Topic == c.Topic && a.Name == c.Kind.Alert
		}
		lists := func(i incidentlog.Incident) bool {
			return slices.ContainsFunc(i.Stops, isStop) || slices.ContainsFunc(i.Alerts, isAlert)
		}
		if c.Kind == condition.Stopped && c.Holds() && !slices.ContainsFunc(list(), lists) {
			t.Errorf("%v: %+v has stopped, but the history has %+v", result.View.Ended, c.Subject, list())
		}
	}
}
