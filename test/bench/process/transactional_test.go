package main

import (
	"flag"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/lso-exporter/lso-exporter/diagnose"
	"github.com/lso-exporter/lso-exporter/lag"
)

var soak = flag.Duration("soak", 0, "simulated time of TestSoak, over one hour; 0 skips it")

// A seriesSet holds all series that scrapes have had, as Prometheus does.
type seriesSet map[string]bool

// add returns the series that are new.
func (s seriesSet) add(scraped []string) (added []string) {
	for _, series := range scraped {
		if !s[series] {
			s[series] = true
			added = append(added, series)
		}
	}
	return added
}

// isDetail reports whether a series is one that the compact profile reserves for trouble.
func isDetail(series string) bool {
	identified := strings.Contains(series, `transactional_id="service`)
	return identified || strings.HasPrefix(series, "kafka_partition_leader{") || strings.HasPrefix(series, "kafka_group_partition_")
}

// The jobs start with the exporter, so their first checkpoints are short.
func TestOpenTransactionsAreHealthy(t *testing.T) {
	d := simulateD(t, transactional{count: 20, checkpoints: time.Minute})
	e := d.startExporter("compact")
	for elapsed := time.Duration(0); elapsed <= 3*time.Minute; elapsed += tick {
		e.sweep(t)
		scraped := e.scrape()
		d.run(tick)
		if i := slices.IndexFunc(scraped, isDetail); i >= 0 {
			t.Fatalf("%v: %s", elapsed, scraped[i])
		}
		if elapsed <= time.Minute {
			continue
		}
		if report := e.watch.Report(); report.Status != diagnose.Healthy {
			t.Errorf("%v: %s", elapsed, report.Summary)
		}
		for prefix, want := range map[string]int{
			"kafka_group_topic_max_lso_lag_seconds{": d.count * groupTopics, "kafka_group_unread_": 0, "kafka_condition_seconds{": 0,
		} {
			if got := strings.Count(strings.Join(scraped, "\n"), prefix); got != want {
				t.Errorf("%v: %d series begin with %s, want %d", elapsed, got, prefix, want)
			}
		}
	}
}

func TestSlowCheckpointsGetNoDetail(t *testing.T) {
	d := simulateD(t, transactional{count: 10, checkpoints: 5 * time.Minute})
	e := d.startExporter("compact")
	for elapsed := time.Duration(0); elapsed <= 11*time.Minute; elapsed += tick {
		e.sweep(t)
		scraped := e.scrape()
		if i := slices.IndexFunc(scraped, isDetail); i >= 0 {
			t.Fatalf("%v: %s", elapsed, scraped[i])
		}
		d.run(tick)
	}
	if report := e.watch.Report(); report.Status != diagnose.Healthy {
		t.Errorf("after two checkpoints: %s", report.Summary)
	}
}

// A transaction of 40s every three minutes is never learned as a cadence.
func TestTransactionsWithPausesCreateNoSeries(t *testing.T) {
	const cycle, open, learning = 3 * time.Minute, 40 * time.Second, 9 * time.Minute
	d := simulateD(t, transactional{count: groupTopics + 1})
	e, seen := d.startExporter("partition"), seriesSet{}
	for elapsed := tick; elapsed <= learning+2*cycle; elapsed += tick {
		d.sim.Advance(tick)
		switch elapsed % cycle {
		case 0:
			d.everyApplication(d.begin)
		case open:
			d.everyApplication(d.commitOffsets)
			d.everyApplication(d.commit)
		case open + tick:
			d.everyApplication(d.commitOffsetsAlone)
		}
		e.sweep(t)
		added := slices.DeleteFunc(seen.add(e.scrape()), func(series string) bool { return !strings.Contains(series, "partition=") })
		if elapsed > learning && len(added) > 0 {
			t.Fatalf("%v: %d new series, such as %s", elapsed, len(added), added[0])
		}
	}
}

func TestEachStuckApplicationIsNamed(t *testing.T) {
	d := simulateD(t, transactional{count: 10, checkpoints: time.Minute, stuck: 8})
	e := d.startExporter("compact")
	for range (stuckFrom + stuckTimeout/2 + tick) / tick {
		d.run(tick)
		e.sweep(t)
	}
	scraped := e.scrape()
	for _, a := range d.all {
		named := slices.ContainsFunc(scraped, func(series string) bool {
			return strings.Contains(series, `condition="near_timeout"`) && strings.Contains(series, `application="`+a.group+`"`) &&
				strings.Contains(series, `transactional_id="`+a.producer.TransactionalID+`"`)
		})
		if named != a.sticks {
			t.Errorf("%s: stuck %t, named %t", a.producer.TransactionalID, a.sticks, named)
		}
	}
}

// Two exporters watch a tenth of cluster D. Measuring the heap ends an exporter, so one is measured
// after an hour and the other at the end.
func TestSoak(t *testing.T) {
	if *soak == 0 {
		t.Skip("not run: use make soak")
	}
	d := simulateD(t, transactional{count: *applications / 10, checkpoints: time.Minute})
	early, late, seen := d.startExporter("compact"), d.startExporter("compact"), seriesSet{}
	for range time.Hour / tick {
		d.run(tick)
		early.sweep(t)
		late.sweep(t)
		seen.add(late.scrape())
	}
	heap := early.retire()
	t.Logf("after 1h: %d KiB of heap, %d distinct series", heap>>10, len(seen))
	for elapsed := time.Hour + tick; elapsed <= *soak; elapsed += tick {
		d.run(tick)
		late.sweep(t)
		if added := seen.add(late.scrape()); len(added) > 0 {
			t.Errorf("%v: %d new series, such as %s", elapsed, len(added), added[0])
		}
		if elapsed%time.Hour == 0 {
			t.Logf("after %v: %s", elapsed, late.watch.Report().Summary)
		}
	}
	final := late.retire()
	t.Logf("after %v: %d KiB of heap, %d distinct series", *soak, final>>10, len(seen))
	if tolerance := heap / 20; heap <= 0 || final > heap+tolerance { // the stalled partitions differ between sweeps
		t.Error("the heap has grown")
	}
}

// BenchmarkTenTimesTheIDs compares cluster D with one in which each application has ten producers.
// The times exclude the simulator's.
func BenchmarkTenTimesTheIDs(b *testing.B) {
	const factor, sweeps = 10, 12
	measure := func(producers int) (seconds, heap float64) {
		d := simulateD(b, transactional{count: *applications, checkpoints: time.Minute})
		d.parallelize(producers)
		e := d.startExporter("compact")
		for range sweeps {
			d.run(tick)
			began, waited := time.Now(), d.responding
			e.sweep(b)
			e.scrape()
			seconds += (time.Since(began) - (d.responding - waited)).Seconds()
		}
		open := 0
		counts, _ := e.View().TransactionalIDs.Get()
		for _, c := range counts {
			if c.State == lag.Ongoing {
				open += int(c.Count)
			}
		}
		heap = float64(e.retire())
		b.Logf("%d open transactions: %.0f ms per sweep and scrape, %.1f MiB of heap", open, 1000*seconds/sweeps, heap/(1<<20))
		return seconds, heap
	}
	for b.Loop() {
		seconds, heap := measure(1)
		moreSeconds, moreHeap := measure(factor)
		b.ReportMetric(moreSeconds/seconds, "times-the-time")
		b.ReportMetric(moreHeap/heap, "times-the-heap")
		if moreSeconds > factor*seconds || moreHeap > factor*heap {
			b.Error("the cost grows faster than the IDs")
		}
	}
}

// parallelize divides the partitions of each application among some producers.
func (d *simulatedD) parallelize(producers int) {
	d.everyApplication(d.commit)
	for _, a := range d.all {
		parts := slices.Collect(slices.Chunk(allPartitions, topicPartitions/producers))
		a.partitions = parts[0]
		for _, part := range parts[1:] {
			other := *a
			other.partitions, other.inputs, other.transactions = part, nil, 0
			d.all = append(d.all, &other)
		}
	}
	d.everyApplication(d.begin)
}
