package secured

import (
	"net/http"
	"strings"
	"testing"
)

func TestProfilesAreOptIn(t *testing.T) {
	w := onSimulator(t)
	const base = "kafka: {brokers: ['"
	file := w.write(t, "exporter.yml", base+w.seed+"']}\n")
	s := serve(t, nil, "--config.file", file, "--reload.interval=50ms")
	served := func(path string) bool {
		status, _ := s.get(path)
		return status == http.StatusOK
	}
	if served("/debug/pprof/heap") {
		t.Error("profiles are served by default")
	}
	w.write(t, "exporter.yml", base+w.seed+"']}\nweb: {pprof: true}\n")
	s.until("a reload enables profiles", func() bool { return served("/debug/pprof/heap") })
	if _, stacks := s.get("/debug/pprof/goroutine?debug=1"); !strings.Contains(stacks, "goroutine profile") || served("/debug/pprof/cmdline") || !served("/metrics") {
		t.Errorf("wrong routes; stacks: %.100s", stacks)
	}
}
