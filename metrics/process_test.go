package metrics

import (
	"net/http/httptest"
	"strings"
	"testing"
)

// An OpenMetrics response declares each metric once, keeps its samples together
// and ends with the EOF marker.
func TestOpenMetricsResponse(t *testing.T) {
	e := at(0, Options{Process: Process()})
	e.Publish(judged(aView()))
	r := httptest.NewRequest("GET", "/metrics", nil)
	r.Header.Set("Accept", "application/openmetrics-text;version=1.0.0")
	w := httptest.NewRecorder()
	e.ServeHTTP(w, r)
	body, ended := strings.CutSuffix(w.Body.String(), "# EOF\n")
	if !ended {
		t.Error("the page does not end with # EOF")
	}
	// The suffixes that a sample name may add to its metric name.
	endings := map[string][]string{
		"gauge": {""}, "counter": {"_total", "_created"}, "unknown": {""},
		"histogram": {"_bucket", "_count", "_sum", "_created"}, "summary": {"", "_count", "_sum", "_created"},
	}
	seen := make(map[string]bool)
	var name, kind string
	for line := range strings.Lines(body) {
		fields := strings.Fields(line)
		switch {
		case fields[1] == "HELP":
			name, kind = fields[2], ""
			if seen[name] {
				t.Errorf("%s appears twice", name)
			}
			seen[name] = true
		case fields[1] == "TYPE":
			kind = fields[3]
			if fields[2] != name || endings[kind] == nil {
				t.Errorf("after the help of %s: %s", name, line)
			}
		default:
			sample, _, _ := strings.Cut(fields[0], "{")
			ending, ok := strings.CutPrefix(sample, name)
			found := false
			for _, e := range endings[kind] {
				found = found || e == ending
			}
			if !ok || !found {
				t.Errorf("a sample of the %s %s is called %s", kind, name, sample)
			}
		}
	}
	for _, want := range []string{"go_memstats_alloc_bytes", "go_gc_heap_allocs_bytes", "process_start_time_seconds", "kafka_partition_last_stable_offset"} {
		if !seen[want] {
			t.Errorf("no %s", want)
		}
	}
}
