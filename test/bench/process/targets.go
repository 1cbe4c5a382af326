package main

import (
	"context"
	"fmt"
	"log"
	"maps"
	"time"
)

// The sizes of an incident, as stuck applications in a thousand.
const (
	someStuck = 50
	manyStuck = 250
)

// samplesPerApplication sets the sample limit: over twice a healthy scrape, but too low for many stuck applications.
const samplesPerApplication = 120

// A variant is cluster D with some checkpoint interval and some stuck applications.
type variant struct {
	name        string
	length      time.Duration
	checkpoints time.Duration
	stuck       int
	sampleLimit int // of a second system; 0 for none
}

// systems returns what runs side by side on a variant. compact has otherwise default settings, and always
// runs, because the targets are its own. limited is nil without a sample limit.
func (v variant) systems() (compact, limited *exporter, all []*exporter) {
	system := func(path, name string, sampleLimit int, flags ...string) *exporter {
		e := build(path, name, 0, flags...).scrapedBy(prometheus{rules: path, sampleLimit: sampleLimit})
		e.health = &health{}
		return e
	}
	const reduced = "--granularity=compact"
	compact = system(*binary, "compact+rules", 0, reduced)
	compact.health.expected = v.stuck == 0
	all = []*exporter{compact}
	if v.sampleLimit > 0 {
		limited = system(*binary, "limited+rules", v.sampleLimit, reduced, fmt.Sprint("--sample-limit=", v.sampleLimit))
		all = append(all, limited)
	}
	others := []*exporter{system(*binary, "default+rules", 0), system(*binary, "no-txnlog+rules", 0, reduced, "--no-collector.txnlog")}
	if *baseline != "" {
		others = append(others, system(*baseline, "baseline+rules", 0, reduced))
	}
	all = append(all, chosen(append(others, kminionSystems()...))...)
	for _, e := range all {
		e.restarts = true // all, because a restart doubles the series that Prometheus holds
	}
	return compact, limited, all
}

// compareOnTransactions measures the systems on cluster D and its variants.
func compareOnTransactions(ctx context.Context) error {
	for _, run := range []variant{
		{"D", *onD, time.Minute, 0, 0},
		{"D with five-minute checkpoints", *onSlowD, 5 * time.Minute, 0, 0},
		{"D with stuck applications", *onStuckD, time.Minute, *applications * someStuck / 1000, 0},
		{"D with many stuck applications", *onManyStuckD, time.Minute, *applications * manyStuck / 1000, *applications * samplesPerApplication},
	} {
		if run.length == 0 {
			continue
		}
		compact, limited, round := run.systems()
		err := measure(ctx, func(c client) workload {
			return &transactional{client: c, count: *applications, checkpoints: run.checkpoints, stuck: run.stuck}
		}, run.length, round)
		if err != nil {
			return fmt.Errorf("cluster %s: %w", run.name, err)
		}
		printSystems(run.name, round)
		p, h := compact.prometheus, compact.health
		targets.add(run.name+": complete sweeps after the first minute", "all", "%d of %d", h.complete, h.checks)
		targets.add(run.name+": skipped sweeps", "0", "%d", compact.skippedSweeps())
		if run.sampleLimit > 0 {
			targets.addLimit(run.name, limited, compact)
		}
		switch {
		case run.stuck > 0:
			targets.add(run.name+": pages with their transactional ID", fmt.Sprint(run.stuck), "%.0f", p.pages)
		case run.checkpoints > time.Minute:
			targets.add(run.name+": last report that was not HEALTHY, after the restart", "", "%v", h.unhealthyAt.Round(time.Second))
			targets.add(run.name+": firing alerts", "0", "%.0f", p.firing)
		default:
			targets.add(run.name+": slowest rule group", "≤ 1 s", "%.2f s", p.slowestGroup)
			targets.add(run.name+": HEALTHY after the first minute", "all", "%d of %d", h.healthy, h.checks)
			targets.add(run.name+": series in Prometheus per exporter process, relative to one scrape", "≤ 1.3", "%.2f", p.held/float64(compact.processes*compact.series))
			targets.add(run.name+": firing alerts", "0", "%.0f", p.firing)
		}
	}
	return nil
}

// health counts the results of an exporter's sweeps, from a minute after each start.
type health struct {
	expected                  bool // any other status than healthy is logged
	checked                   time.Time
	checks, complete, healthy int
	unhealthyAt               time.Duration // the exporter's age at its last such status
}

// firstReport is when the first sweep after an exporter's first minute has ended.
const firstReport = time.Minute + tick*3/2

// checkHealth reads the report about once per sweep. That counts towards the exporter's cost.
func (e *exporter) checkHealth() error {
	h := e.health
	if time.Since(e.started) < firstReport || time.Since(h.checked) < tick {
		return nil
	}
	var report struct {
		Status, Summary string
		Errors          []struct{} `json:"not_read"`
	}
	err := getJSON(e.url, "/api/report", &report)
	h.checked = time.Now()
	h.checks++
	if len(report.Errors) == 0 {
		h.complete++
	}
	if report.Status == "healthy" {
		h.healthy++
	} else if h.expected {
		h.unhealthyAt = time.Since(e.started)
		log.Printf("%v after the start: %s", h.unhealthyAt.Round(time.Second), report.Summary)
	}
	return err
}

// A table holds the figures that have a target.
type table []string

var targets table

func (t *table) add(name, target, format string, values ...any) {
	*t = append(*t, fmt.Sprintf("| %s | %s | %s |", name, fmt.Sprintf(format, values...), target))
}

// addLimit compares a system that has a sample limit with one that has none.
func (t *table) addLimit(cluster string, limited, free *exporter) {
	p := limited.prometheus
	name := fmt.Sprintf("%s, limited to %d samples: ", cluster, p.sampleLimit)
	t.add(name+"rejected scrapes", "0", "%.0f", p.rejected)
	t.add(name+"skipped sweeps", "0", "%d", limited.skippedSweeps())
	t.add(name+"pages with their transactional ID", fmt.Sprint(free.prometheus.pages), "%.0f", p.pages)
	t.add(name+"the same pages", "true", "%t (%d and %d)", maps.Equal(p.paging, free.prometheus.paging), len(p.paging), len(free.prometheus.paging))
}

func (t table) print() {
	if len(t) > 0 {
		fmt.Println("\n| compact exporter with Prometheus and the rules | measured | target |\n|---|--:|--:|")
	}
	for _, row := range t {
		fmt.Println(row)
	}
}
