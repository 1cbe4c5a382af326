package alertoracle

import (
	"fmt"
	"slices"
	"time"

	"github.com/lso-exporter/lso-exporter/collector"
	"github.com/lso-exporter/lso-exporter/diagnose"
	"github.com/lso-exporter/lso-exporter/internal/judge/condition"
	"github.com/lso-exporter/lso-exporter/internal/monitor"
)

// report stores what diagnose --exporter would report now: the series
// reported exists if the report shows the alert, or is UNKNOWN. In an incomplete sweep, or
// until a new exporter can have seen a late commit, any result but healthy will do.
func (e *exporter) report(db *database, now time.Duration) {
	if e.reports == nil {
		return
	}
	names := []string{}
	for _, p := range e.pipelines {
		names = append(names, p.name)
	}
	if e.job != nil {
		names = append(names, e.job.name)
	}
	for _, r := range e.readers {
		names = append(names, r.name)
	}
	view, reports := e.Runner.View(), make(map[string]*diagnose.Report)
	unsure := !view.Complete() || e.Judge(view).Observed < allowed(condition.EventLasts, slices.Max(cycles))+latency
	db.add(fmt.Sprintf("reporting{cluster=%q}", e.cluster(false)), now, 1)
	for _, name := range names {
		for _, k := range condition.Kinds() {
			if k.OfTransaction {
				continue // its command asks Kafka
			}
			selection := diagnose.Selection{Groups: []string{name}}
			if k.Level == condition.Application {
				selection = diagnose.Selection{Applications: []string{name}}
			}
			key := fmt.Sprint(selection)
			if reports[key] == nil {
				reports[key] = e.reports.ReportOn(selection)
			}
			r := reports[key]
			shown := slices.ContainsFunc(r.Alerts, func(a diagnose.Alert) bool { return a.Name == k.Alert })
			if r.Status == diagnose.Unknown || r.Status == diagnose.HeldBack && (shown || unsure) {
				db.add(e.reported(k.Alert, name), now, 1)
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
	watch  *diagnose.Watch
}

func (h *history) newDiagnosis(topic string) *diagnosis {
	command := monitor.Diagnosis{Topics: []string{topic}}
	options := command.Options(h.config)
	options.Serial, options.Now = true, h.sim.Now
	return &diagnosis{collector.NewRunner(&exporter{history: h}, options), diagnose.NewWatch(diagnose.Options{
		Topics: command.Topics, Judge: condition.NewTracker(monitor.Policy(h.config)).Judge,
		HeldAfter: h.config.Transactions.LookUpAfter, StillAfter: options.StillAfter,
	})}
}

// diagnoseOnce runs one second of diagnose --topic, the command of the alerts on a transaction.
// It starts without any history ten seconds before each scrape, and its report is stored then.
func (h *history) diagnoseOnce(db *database, p *pipeline, now time.Duration) {
	const pause, wait = 2 * time.Second, 10 * time.Second
	if now < p.from || p.incident != producerKilled && p.incident != lateWrite {
		return
	}
	if (now+wait)%scrapeInterval == 0 {
		p.diagnosis = h.newDiagnosis(p.name)
	}
	d := p.diagnosis
	if d == nil || now%pause != 0 {
		return
	}
	if d.runner.View() == nil || len(d.watch.Pending()) > 0 {
		d.runner.Sweep(h.t.Context())
		d.watch.See(d.runner.View())
	}
	if now%scrapeInterval == 0 {
		for _, c := range d.watch.Report().Conditions {
			db.add(h.reported(c.Alert, p.name), now, 1)
		}
		p.diagnosis = nil
	}
}
