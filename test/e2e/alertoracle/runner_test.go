package alertoracle

import (
	"cmp"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/lso-exporter/lso-exporter/alerting"
	decision "github.com/lso-exporter/lso-exporter/judge/alert"
	"github.com/lso-exporter/lso-exporter/judge/condition"
	"github.com/lso-exporter/lso-exporter/monitor"
	"github.com/lso-exporter/lso-exporter/test/promtool"
)

// dueAlert is an alert at the time when an exporter first found it due.
type dueAlert struct {
	decision.Alert
	at time.Duration
}

// run fills some databases with the scrapes, and returns the first due page of each subject.
func (s *story) run(t *testing.T, scrapes ...*database) (due map[string]dueAlert) {
	c := settings(t, s.settings...)
	interval := c.Sweep.Interval
	w := newWorld(t, s.cluster, max(sweepInterval, interval))
	if s.describeOnly {
		w.describeOnly()
	}
	s.setup(w)
	due = make(map[string]dueAlert)
	var running []target
	starts := 0
	for range w.ticks(s.length) {
		switch {
		case w.absent():
			running = nil
		case running == nil, w.restarts():
			running = s.startExporters(w)
			w.noteExporterStart()
			starts++
		}
		for _, e := range running {
			if w.every(interval) {
				e.Runner.Sweep(t.Context())
				w.swept(e.Pipeline)
				e.recorded.check(t, e.Last(), c.GroupStates.StillAfter)
				notePages(due, e.Pipeline, w.now)
			}
			for _, db := range scrapes {
				if w.every(db.step) {
					db.scrape(t, e.Pipeline, e.labels, w.start, w.now)
				}
			}
		}
		losses := w.newLosses(&c)
		for _, db := range scrapes {
			db.losses = append(db.losses, losses...)
		}
		for _, f := range w.newFloorCases(&c) {
			if !slices.ContainsFunc(running, f.reportedBy) {
				t.Errorf("%v, and its report is HEALTHY", f)
			}
			if len(scrapes) == 0 && starts == 1 && !slices.ContainsFunc(running, f.dueIn) { // only the rules bridge a restart
				t.Errorf("%v, and no alert is due", f)
			}
			for _, db := range scrapes {
				db.floor = append(db.floor, f)
			}
		}
	}
	return due
}

// target is a running exporter and the labels of its scrapes.
type target struct {
	*monitor.Pipeline
	labels   string
	recorded *recorded
}

// startExporters starts a standalone exporter as a new pod, and sidecars as new containers of their pods.
func (s *story) startExporters(w *world) (started []target) {
	start := func(labels string, further ...string) {
		if w.now > 0 {
			further = slices.Concat(further, s.laterSettings)
		}
		c := settings(w.t, slices.Concat(s.settings, further)...)
		started = append(started, target{monitor.NewSerialPipeline(w, c, w.sim.Now), labels, new(recorded)})
	}
	for i, further := range s.instances {
		start(fmt.Sprintf(`job="exporter",instance="%d-%.0f"`, i, w.now.Seconds()), further...)
	}
	if s.exporters == nil && s.instances == nil {
		start(fmt.Sprintf(`job="exporter",instance="%.0f"`, w.now.Seconds()))
	}
	for i, further := range s.exporters {
		start(fmt.Sprintf(`job="team-%d/app-lso-exporter",instance="pod"`, i), further...)
	}
	return started
}

func notePages(due map[string]dueAlert, p *monitor.Pipeline, now time.Duration) {
	for _, a := range p.Last().Alerts.All {
		subject := cmp.Or(a.Group, a.Application(), a.Topic, "cluster")
		deadline := a.Kind == condition.NearTimeout && strings.HasPrefix(a.Step, "Kafka ")
		if _, seen := due[subject]; !seen && a.State == decision.Due && a.Critical() && !deadline {
			due[subject] = dueAlert{a, now}
		}
	}
}

// play runs a story, checks the exporters' own decisions and returns the scrapes.
func play(t *testing.T, s *story) *database {
	rules := s.rules
	if rules == nil {
		c := settings(t, s.settings...)
		rules = alerting.PrometheusRules(alerting.All(c.Cluster, c.Alerts))
	}
	if _, groups, has := strings.Cut(s.ownRules, "groups:\n"); has {
		rules = append(rules, groups...)
	}
	db := databaseOf(t, rules, cmp.Or(s.scrape, scrapeInterval), s.length)
	if s.rules != nil {
		db.verdicts.from = never // other rules need not follow the exporter's verdicts
	}
	for series, value := range s.foreign {
		for at := time.Duration(0); at <= s.length; at += db.step {
			db.add(series, at, value)
		}
	}
	s.compareDecisions(t, s.run(t, db))
	return db
}

// check compares the notifications. Without Prometheus, it compares only what paged and says expect.
func (s *story) check(t *testing.T) {
	if s.paged != nil && os.Getenv("LSO_PROMETHEUS") == "" {
		t.Parallel()
		s.compareDecisions(t, s.run(t))
		return
	}
	promtool.Require(t)
	t.Parallel()
	alerts := play(t, s).alerts(t)
	s.compare(t, alerts)
	s.compareVariants(t, alerts)
}

func (s *story) compareDecisions(t *testing.T, due map[string]dueAlert) {
	if s.paged == nil {
		return
	}
	for subject, a := range due {
		if by, wanted := s.paged[subject]; !wanted || a.at > by {
			t.Errorf("at %v: %s: %+v", a.at, a.Name, a.Text)
		}
	}
	for subject, by := range s.paged {
		if _, paged := due[subject]; !paged && by != never {
			t.Errorf("%s does not page", subject)
		}
	}
	for subject, parts := range s.says {
		text := fmt.Sprint(due[subject].Text)
		for _, part := range parts {
			if words, absent := strings.CutPrefix(part, "!"); strings.Contains(text, words) == absent {
				t.Errorf("the page on %s does not match %q: %s", subject, part, text)
			}
		}
	}
}
