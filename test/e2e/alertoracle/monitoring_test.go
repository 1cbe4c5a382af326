package alertoracle

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"gopkg.in/yaml.v3"
)

// oneDeadGroup is a story in which the group dead stops after two hours, beside healthy groups
// with several rhythms. The exporter is replaced at the time restart.
func oneDeadGroup(length, restart time.Duration, want wanted) *story {
	return &story{
		length: length, scrape: minute,
		setup: func(w *world) {
			w.restarts = func() bool { return w.now == restart }
			orders := w.busy("orders", 3)
			orders.consumer("dead", w.lives(0, 2*hour))
			orders.consumer("healthy", at(30))
			orders.consumer("healthy-hourly", w.during(hour, 0, 3*minute, plenty))
			orders.groupNamed("healthy-checkpoints").checkpoints(20 * minute)
		},
		wanted: map[string]wanted{"dead": want, "healthy|cluster": nothing, "healthy-.*": noPage},
	}
}

func TestStoriesOfMonitoring(t *testing.T) {
	t.Run("two replicas are replaced in turn", func(t *testing.T) {
		longStory(t)
		s := oneDeadGroup(clock(3, 30), clock(2, 30), stays(2*hour))
		db := play(t, s)
		db.addReplica(play(t, oneDeadGroup(s.length, clock(2, 32), stays(2*hour))))
		s.compare(t, db.alerts(t))
	})

	t.Run("Prometheus restarts", func(t *testing.T) {
		longStory(t)
		s := oneDeadGroup(clock(3, 10), never, stays(2*hour))
		s.compare(t, prometheusRestart{at: clock(2, 30)}.alerts(t, play(t, s)))
	})

	// Nothing remembers that the group ran. It looks like a leftover, so a ticket replaces its page.
	t.Run("Prometheus loses its samples while the exporter is replaced", func(t *testing.T) {
		longStory(t)
		const ticket = "KafkaGroupMayBeStopped"
		s := oneDeadGroup(clock(4, 40), clock(2, 30), allOf(promptly(2*hour), notifiedBy(ticket, clock(4, 10)), firesFrom(ticket, clock(4, 10))))
		s.compare(t, prometheusRestart{at: clock(2, 28), losesSamples: true}.alerts(t, play(t, s)))
	})

	t.Run("Prometheus loses its samples before the retention of a long dead group ends", func(t *testing.T) {
		longStory(t)
		s := &story{
			length: 5 * hour, scrape: minute, settings: []string{"ALERTS_GROUP_SEEN=1h"},
			setup: func(w *world) {
				w.busy("orders", 1, "retention.ms", "18000000").consumer("dead", w.lives(0, fault))
			},
			wanted: map[string]wanted{"dead": allOf(resolvedBy(2*hour), notifiedBy("RetentionImminent", clock(4, 40)))},
		}
		s.compare(t, prometheusRestart{at: 3 * hour, losesSamples: true}.alerts(t, play(t, s)))
	})

	t.Run("Prometheus restarts just after a late commit", func(t *testing.T) {
		longStory(t)
		const commits = fault + 13*minute
		s := &story{
			length: 50 * minute, scrape: minute,
			setup: func(w *world) {
				w.topic("invoices", partitions)
				p := w.initProducer("invoices-0")
				w.once(fault, func() {
					p.begin("invoices")
					p.write("invoices")
				})
				w.once(commits, func() { p.end(true) })
			},
			wanted: map[string]wanted{"invoices": allOf(pages(1, 1), silentFrom(commits), resolvedBy(commits+10*minute))},
		}
		s.compare(t, prometheusRestart{at: commits + 2*minute}.alerts(t, play(t, s)))
	})
}

// addReplica adds the scrapes of another run of the same workload, as those of a second exporter.
func (db *database) addReplica(other *database) {
	for key, verdicts := range other.verdicts.of {
		for at, verdict := range verdicts {
			db.verdicts.add(key, at, verdict)
		}
	}
	for series, values := range other.series {
		db.series[strings.Replace(series, `instance="`, `instance="replica-`, 1)] = values
	}
}

// prometheusRestart is a restart in which Prometheus forgets the state of its alerts. promtool
// cannot restart, so the times before and after it are two evaluations.
type prometheusRestart struct {
	at           time.Duration
	losesSamples bool
}

// alerts returns when each alert fired, as Alertmanager saw it.
func (r prometheusRestart) alerts(t *testing.T, db *database) []*alert {
	// Alertmanager keeps an alert for four minutes after Prometheus last sent it.
	back, expiry := r.at+2*minute, r.at+4*minute

	alerts := slices.DeleteFunc(db.alerts(t), func(a *alert) bool { return a.from >= r.at })
	for _, a := range alerts {
		db.fired(a, min(a.to, r.at))
		if a.to >= r.at {
			a.to = expiry
		}
	}
	if r.losesSamples {
		db.forgetBefore(back)
	}
	db.alertOnlyFrom(t, back)

	for _, later := range db.alerts(t) {
		if later.from < back {
			continue // a stored sample of ALERTS
		}
		i := slices.IndexFunc(alerts, func(a *alert) bool { return maps.Equal(a.labels, later.labels) && a.firesAt(later.from) })
		if i >= 0 {
			alerts[i].to = later.to
		} else {
			alerts = append(alerts, later)
		}
	}
	return alerts
}

// alertOnlyFrom changes the alerting rules so that they have no result before a time.
func (db *database) alertOnlyFrom(t *testing.T, at time.Duration) {
	db.verdicts.from = max(db.verdicts.from, at)
	var file ruleFile
	if err := yaml.Unmarshal(db.rules, &file); err != nil {
		t.Fatal(err)
	}
	for _, g := range file.Groups {
		for _, rule := range g.Rules {
			if _, isAlert := rule["alert"]; isAlert {
				expr := rule["expr"]
				expr.SetString(fmt.Sprintf("(\n%s\n) and on() vector(time()) >= %.0f", expr.Value, at.Seconds()))
				rule["expr"] = expr
			}
		}
	}
	var err error
	if db.rules, err = yaml.Marshal(file); err != nil {
		t.Fatal(err)
	}
}
