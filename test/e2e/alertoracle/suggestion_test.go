package alertoracle

import (
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/lso-exporter/lso-exporter/diagnose/suggest"
	"github.com/lso-exporter/lso-exporter/monitor"
)

// suggestedAt is when the fleet has shown each of its habits at least once.
const suggestedAt = 75 * minute

// mixedFleet keeps its habits for ever, except that the groups whose names end in "-dies" end at a time.
func mixedFleet(w *world, dies time.Duration) {
	orders := w.busy("orders", 1)
	job := w.during(30*minute, 0, 2*minute, plenty)
	orders.consumer("service", at(plenty))
	orders.consumer("service-dies", w.lives(0, dies))
	orders.consumer("new-service-dies", w.lives(suggestedAt-15*minute, dies))
	orders.consumer("deploys", w.during(25*minute, 0, 23*minute, plenty))
	orders.consumer("job", job)
	orders.consumer("job-dies", w.unless(job, at(gone), dies, never))
	orders.groupNamed("flink").checkpoints(8 * minute)
	w.sink("flink", 8*minute, hour, func() int { return 1 })
	w.transactional("relay", func() int { return 1 })
	w.busy("slow", 1).beside("two-paces", w.unless(at(plenty), func() int64 { return max(frozen, job()) }, 0, never))
	w.busy("replays", 1).beside("scheduled-listener", job)
	w.busy("refunds", 1).beside("left-a-topic", w.lives(0, fault))

	// These must be commented out.
	orders.consumer("paused-once", w.during(hour, 10*minute, 35*minute, plenty))
	orders.consumer("finished-test", w.lives(50*minute, suggestedAt-2*minute))
	orders.consumer("first-run", w.lives(suggestedAt-2*minute, suggestedAt+2*minute))
	orders.consumer("never-commits", w.unless(at(gone), at(frozen), 70*minute, suggestedAt+10*minute))
	for i, pods := range [][]string{{"cache-x2k9p", "cache-b7rrs"}, {"cache-qwz4t", "cache-mn7rs"}, {"cache-ff5gh", "cache-j8kll"}} {
		for _, pod := range pods {
			from := time.Duration(i) * 50 * minute
			orders.consumer(pod, w.lives(from, from+51*minute+time.Duration(i/2)*day))
		}
	}
	w.busy("old-input", 1).listen("job-left-a-topic", w.lives(0, 2*w.tick))
	orders.listen("job-left-a-topic", job)
	// Its input has come late in each pause so far.
	w.topic("rare", 1).fed(w.only(0, 14*minute, 38*minute, 62*minute, 98*minute)).consumer("sparse-job", w.during(24*minute, 0, 2*minute, plenty))

	orders.consumer("console-consumer-1", at(plenty))
	orders.consumer("abandoned", w.lives(0, w.tick))
}

// suggestionFor returns what an exporter suggests at the end of a workload.
func suggestionFor(t *testing.T, length time.Duration, setup func(*world)) (yaml string) {
	var observed suggest.Observations
	s := &story{length: length, cluster: promptCluster, setup: func(w *world) {
		setup(w)
		w.swept = func(p *monitor.Pipeline) {
			if observed.Observe(p.View()); w.now == length {
				yaml = observed.Suggest(settings(t), p.View()).YAML
			}
		}
	}}
	s.run(t)
	return yaml
}

func fileSettings(t *testing.T, yaml string) []string {
	file := filepath.Join(t.TempDir(), "lso-exporter.yml")
	must(t, os.WriteFile(file, []byte(yaml), 0o600))
	return []string{"CONFIG_FILE=" + file}
}

// The entries apply from the start, so they must also suit the time in which the fleet was observed.
func TestASuggestionPagesOnlyForAChange(t *testing.T) {
	const dies, length = 100 * minute, 150 * minute
	fleet := func(w *world) {
		w.absent = func() bool { return w.now < minute }
		w.replacedAt(suggestedAt + 5*minute) // as an upgrade of the chart may do
		mixedFleet(w, dies)
	}
	yaml := suggestionFor(t, suggestedAt, fleet)
	declared := make(map[string]string)
	for _, a := range settings(t, fileSettings(t, yaml)...).Declared().Applications() {
		declared[a.Name] = a.CommitInterval.String() + " " + a.TransactionDuration.String()
	}
	const prompt, job = "10s 0s", "30m0s 0s"
	if want := (map[string]string{
		"service": prompt, "service-dies": prompt, "new-service-dies": prompt, "deploys": prompt, "job": job, "job-dies": job, "flink": "8m0s 8m0s",
		"flink-reader": prompt, "relay": "0s 0s", "two-paces": job, "scheduled-listener": prompt, "left-a-topic": prompt,
	}); !maps.Equal(declared, want) {
		t.Errorf("got the entries %v, want %v:\n%s", declared, want, yaml)
	}
	if strings.Contains(yaml, "console") || strings.Contains(yaml, "abandoned") {
		t.Error("an ephemeral or dormant group is suggested")
	}
	if advice := "If that is normal, set commit_interval to 22m.\n  # - name: sparse-job\n"; !strings.Contains(yaml, advice) {
		t.Errorf("%q is not in\n%s", advice, yaml)
	}
	died := dueBy{"service-dies": dies + 7*minute, "new-service-dies": dies + 7*minute, "job-dies": dies + 43*minute}
	merged := &story{
		name: "merged", length: length, scrape: minute, cluster: promptCluster, settings: fileSettings(t, yaml), setup: fleet, paged: died,
		wanted: map[string]wanted{"service-dies": stays(dies), "new-service-dies": stays(dies), "job-dies": stays(dies + 38*minute)},
	}
	for name := range declared {
		if _, dead := died[name]; !dead {
			merged.wanted[name] = noPage
		}
	}
	for _, undeclared := range []string{"sparse-job", "paused-once", "never-commits", "cache-qwz4t", "cache-mn7rs"} {
		died[undeclared] = never // the guesses decide, as before the merge
	}
	t.Run(merged.name, merged.check)

	t.Run("each doubt prevents a page", func(t *testing.T) {
		t.Parallel()
		all := regexp.MustCompile(`(?m)^  # (- |  |# )`).ReplaceAllString(yaml, "  $1")
		due := (&story{length: length, cluster: promptCluster, settings: fileSettings(t, all), setup: fleet}).run(t)
		for _, name := range []string{"paused-once", "finished-test", "cache-qwz4t", "cache-mn7rs", "job-left-a-topic"} {
			if _, paged := due[name]; !paged {
				t.Errorf("%s does not page, only %v:\n%s", name, slices.Sorted(maps.Keys(due)), all)
			}
		}
	})
}
