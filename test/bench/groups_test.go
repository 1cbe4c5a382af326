package bench

import (
	"io"
	"net/http"
	"os/exec"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/lso-exporter/lso-exporter/simbroker"
	"github.com/lso-exporter/lso-exporter/test/program"
)

// BenchmarkManyGroups checks that many groups neither slow sweeps nor exhaust memory.
// The binary monitors 5,000 groups with 4 committed offsets each and 20,000 partitions,
// at 10 ms per request. It reports the mean sweep time, peak resident memory and the
// slowest /healthz response. The targets are 5 s, 256 MiB and 1 s.
func BenchmarkManyGroups(b *testing.B) {
	sim, _ := start(b)
	fillLarge(b, sim, 20_000/largeTopics, 5000, 4)
	sim.Install(simbroker.DelayRequests{Delay: 10 * time.Millisecond})
	url := serve(b, "--kafka.brokers="+strings.Join(sim.Bootstrap(), ","))
	var page string
	var sweeps, resident float64
	var health time.Duration
	for b.Loop() {
		for before := sweeps; sweeps == before; sweeps = value(page, "lso_exporter_sweep_duration_seconds_count") {
			time.Sleep(500 * time.Millisecond)
			requested := time.Now()
			get(b, url+"/healthz")
			health = max(health, time.Since(requested))
			page = get(b, url+"/metrics")
			resident = max(resident, value(page, "process_resident_memory_bytes"))
		}
	}
	if n := strings.Count(page, "\nkafka_group_members{"); n != 5000 || value(page, "lso_exporter_last_sweep_success") != 1 {
		b.Errorf("the last sweep, of %d groups, is not complete", n)
	}
	b.ReportMetric(0, "ns/op")
	b.ReportMetric(value(page, "lso_exporter_sweep_duration_seconds_sum")/sweeps, "sweep-s")
	b.ReportMetric(resident/(1<<20), "MiB-resident")
	b.ReportMetric(health.Seconds(), "healthz-s")
}

// serve builds and starts the program, and returns its URL once it listens.
func serve(b *testing.B, arguments ...string) string {
	return "http://" + program.Serve(b, exec.Command(program.Path(b), arguments...)).Address
}

func get(b *testing.B, url string) string {
	resp, err := http.Get(url)
	must(b, err)
	defer resp.Body.Close()
	body, err := io.ReadAll(resp.Body)
	must(b, err)
	return string(body)
}

// value returns the value of a metric without labels, or 0 if the scrape lacks it.
func value(page, metric string) float64 {
	_, rest, _ := strings.Cut(page, "\n"+metric+" ")
	text, _, _ := strings.Cut(rest, "\n")
	v, _ := strconv.ParseFloat(text, 64)
	return v
}
