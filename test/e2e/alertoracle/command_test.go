package alertoracle

import (
	"fmt"
	"slices"
	"time"

	"github.com/lso-exporter/lso-exporter/collector"
	"github.com/lso-exporter/lso-exporter/diagnose"
	"github.com/lso-exporter/lso-exporter/judge"
	"github.com/lso-exporter/lso-exporter/judge/condition"
	"github.com/lso-exporter/lso-exporter/monitor"
)

// report stores what diagnose --exporter would report now: the series
// reported exists if the report shows the alert, or is UNKNOWN. In an incomplete sweep, or
// until a new exporter can have seen a late commit, any result but healthy will do.
func (e *exporter) report(db *database) {
	if e.reports == nil {
		return
	}
	view, reports := e.Runner.View(), make(map[string]*diagnose.Report)
	unsure := !view.Complete() || e.Last().Conditions.Observed < allowed(condition.EventLasts, slices.Max(cycles))+latency
	db.add(fmt.Sprintf("reporting{cluster=%q}", e.cluster(false)), e.now, 1)
	for _, g := range e.groups {
		for _, k := range condition.Kinds() {
			if k.OfTransaction {
				continue // its command asks Kafka
			}
			selection := diagnose.Selection{Groups: []string{g.name}}
			if k.Level == condition.Application {
				selection = diagnose.Selection{Applications: []string{g.name}}
			}
			key := fmt.Sprint(selection)
			if reports[key] == nil {
				reports[key] = e.reports.ReportOn(selection)
			}
			r := reports[key]
			shown := slices.ContainsFunc(r.Alerts, func(a diagnose.Alert) bool { return a.Name == k.Alert })
			heldBack := r.Status == diagnose.HeldBack && (shown || unsure)
			if r.Status == diagnose.Unknown || heldBack {
				db.add(e.reported(k.Alert, g.name), e.now, 1)
			}
		}
	}
}

func (h *history) reported(alert, subject string) string {
	return fmt.Sprintf("reported{cluster=%q,alertname=%q,subject=%q}", h.cluster(false), alert, subject)
}

// diagnosis is one run of diagnose against Kafka.
type diagnosis struct {
	runner *collector.Runner
	judge  *judge.Judge
	watch  *diagnose.Watch
}

func (h *history) newDiagnosis(topic string) *diagnosis {
	command := monitor.Diagnosis{Selection: diagnose.Selection{Topics: []string{topic}}}
	options := command.Options(h.config)
	options.Serial, options.Now = true, h.sim.Now
	return &diagnosis{collector.NewRunner(&exporter{history: h}, options), judge.New(h.judging()), diagnose.NewWatch(diagnose.Options{
		Selection: command.Selection, HeldAfter: h.config.Transactions.LookUpAfter, StillAfter: options.StillAfter,
	})}
}

// diagnoseRepeatedly runs diagnose --topic, the command of the alerts on a transaction, from a time on.
// The command starts without any history ten seconds before each scrape, and its report is stored then.
func (h *history) diagnoseRepeatedly(db *database, topic string, from time.Duration) {
	const pause, wait = 2 * time.Second, 10 * time.Second
	var d *diagnosis // nil unless the command runs
	h.each(func() {
		if h.now >= from && (h.now+wait)%scrapeInterval == 0 {
			d = h.newDiagnosis(topic)
		}
		if d == nil || !h.every(pause) {
			return
		}
		if d.runner.View() == nil || len(d.watch.Pending()) > 0 {
			d.runner.Sweep(h.t.Context())
			d.watch.See(d.judge.Next(d.runner.View()))
		}
		if h.every(scrapeInterval) {
			for _, c := range d.watch.Report().Conditions {
				db.add(h.reported(c.Alert, topic), h.now, 1)
			}
			d = nil
		}
	})
}
