package bench

import (
	"cmp"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/lso-exporter/lso-exporter/test/program"
)

var listsBinary = flag.String("lists-binary", "", "path of another build of lso-exporter, for the lists of BenchmarkDeclarations")

// BenchmarkDeclarations compares 1,000 entries of applications with 1,000 entries of each of the three lists.
// Two processes monitor the same 20,000 groups side by side, and each is scraped once per sweep. It reports
// the ratios of entries to lists. The CPU time includes the start.
func BenchmarkDeclarations(b *testing.B) {
	const declarations, groupsEach, sweeps, interval = 1000, 20, 18, 10 * time.Second
	sim, _ := start(b)
	fillLarge(b, sim, declarations*groupsEach/largeTopics, declarations*groupsEach, 1)
	var entries, intervals, durations, objectives strings.Builder
	for n := range declarations {
		groups := fmt.Sprintf("group-(%03[1]d|1%03[1]d)[0-9]", n)
		fmt.Fprintf(&entries, "- {name: app-%d, team: team-%d, groups: %q, transactional_ids: tx-%[1]d-.*, commit_interval: 10s, transaction_duration: 5s, max_lag: 1m, max_lag_offsets: 1000}\n", n, n%50, groups)
		fmt.Fprintf(&intervals, "  - %s 10s\n", groups)
		fmt.Fprintf(&durations, "  - tx-%d 5s\n", n)
		fmt.Fprintf(&objectives, "  - %s 1000 1m\n", groups)
	}
	serveFile := func(binary, content string) string {
		file := filepath.Join(b.TempDir(), "exporter.yml")
		must(b, os.WriteFile(file, []byte(content), 0o600))
		return "http://" + program.Serve(b, exec.Command(binary, "--kafka.brokers="+strings.Join(sim.Bootstrap(), ","), "--config.file="+file)).Address
	}
	ours := program.Path(b)
	urls := [2]string{
		serveFile(ours, "applications:\n"+entries.String()),
		serveFile(cmp.Or(*listsBinary, ours), fmt.Sprintf("groups:\n  commit_intervals:\n%stransactions:\n  durations:\n%salerts:\n  group_lag:\n%s", &intervals, &durations, &objectives)),
	}
	var pages [2]string
	var resident [2]float64
	for b.Loop() {
		for range sweeps {
			time.Sleep(interval)
			for i, url := range urls {
				pages[i] = get(b, url+"/metrics")
				resident[i] += value(pages[i], "process_resident_memory_bytes")
			}
		}
	}
	for _, page := range pages {
		if n := strings.Count(page, `result="met"`); n != declarations*groupsEach {
			b.Errorf("%d groups have an objective", n)
		}
	}
	const cpu = "process_cpu_seconds_total"
	b.ReportMetric(0, "ns/op")
	b.ReportMetric(value(pages[0], cpu)/value(pages[1], cpu), "x-CPU")
	b.ReportMetric(resident[0]/resident[1], "x-memory")
	b.ReportMetric(float64(strings.Count(pages[0], "\n"))/float64(strings.Count(pages[1], "\n")), "x-series")
}
