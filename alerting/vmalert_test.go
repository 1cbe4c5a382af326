package alerting

import (
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"io"
	"maps"
	"math"
	"net"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"
)

var vmalertMinutes = flag.Int("vmalert", 0, "play this many minutes of each scenario to VictoriaMetrics and vmalert")

// VictoriaMetrics scrapes the scenarios in real time, and vmalert evaluates the default rules.
// A replay would be faster, but it neither expands annotations nor stores recorded series late.
// The same alerts must fire as on Prometheus, within two minutes of the same times.
func TestAlertScenariosOnVictoriaMetrics(t *testing.T) {
	if *vmalertMinutes == 0 {
		t.Skip("not run: use make rulers")
	}
	played, all := make(map[int]*story), make(map[string][]float64)
	own := regexp.MustCompile(`\b((?:cluster|instance)="[^"]*)`)
	for i := range stories {
		if s := &stories[i]; s.shareable() {
			played[i] = s
			for series, values := range watch(s.exporters, s.minutes, usualScrape).series {
				series = strings.Replace(series, `lso-exporter"`, fmt.Sprintf(`%d-lso-exporter"`, i), 1) // its job
				all[own.ReplaceAllString(series, fmt.Sprint("$1/", i))] = values
			}
		}
	}
	origin := time.Now()
	target := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { expose(w, all, origin) }))
	defer target.Close()
	server := startVictoriaMetrics(t, target.Listener.Addr().String())
	runVmalert(t, server, time.Duration(*vmalertMinutes)*time.Minute)

	fired := firedAlerts(t, server, origin)
	for i, s := range played {
		end := min(s.minutes, *vmalertMinutes-1)
		for _, f := range s.firing {
			l := maps.Clone(f.labels)
			l["alertname"] = f.alert
			s.ignoreBorderline(l)
			// keep_firing_for is off, so an alert may end five minutes earlier.
			got, found := fired[i][labels(l)]
			if f.from+2 <= end && (!found || got[0] < f.from-2 || got[0] > f.from+2 || got[1] < min(f.to, end)-7 || (f.to < end && got[1] > f.to+2)) {
				t.Errorf("%s: %s fires in the minutes %v, want %d to %d", s.name, labels(l), got, f.from, f.to)
			}
			delete(fired[i], labels(l))
		}
		for alert, minutes := range fired[i] {
			// A scenario's series end with it, and its exporters then count as gone.
			if minutes[0] <= s.minutes {
				t.Errorf("%s: %s fires in the minutes %v", s.name, alert, minutes)
			}
		}
	}
	t.Logf("%d of %d scenarios", len(played), len(stories))
}

// shareable reports whether a scenario can share a database and a rule file with others.
func (s *story) shareable() bool {
	return s.settings == nil && s.scrape == 0 && s.exporters != nil && !slices.ContainsFunc(s.exporters, func(e *exporter) bool { return e.of.name == "" })
}

// ignoreBorderline removes the label of a mass stop from an alert on the borderline group. vmalert
// needs one evaluation for each chained rule, so it counts the stopped groups about a minute late.
func (s *story) ignoreBorderline(alert map[string]string) {
	if s.borderline != "" && alert["group"] == s.borderline {
		delete(alert, massLabel)
	}
}

// expose writes the current sample of each series.
func expose(w io.Writer, all map[string][]float64, origin time.Time) {
	tick := int(time.Since(origin) / usualScrape)
	for series, values := range all {
		if tick >= len(values) || math.IsNaN(values[tick]) {
			continue
		}
		value := values[tick]
		if strings.HasPrefix(series, lastSweep) {
			value += float64(origin.Unix())
		}
		fmt.Fprintln(w, series, value)
	}
}

func startVictoriaMetrics(t *testing.T, target string) (address string) {
	free, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	free.Close()
	scrape := writeTemporary(t, fmt.Appendf(nil, "scrape_configs: [{job_name: all, scrape_interval: 15s, honor_labels: true, static_configs: [{targets: [%q]}]}]", target))
	server := exec.CommandContext(t.Context(), "victoria-metrics", "-storageDataPath="+t.TempDir(), "-httpListenAddr="+free.Addr().String(),
		"-promscrape.config="+scrape, "-search.latencyOffset=5s")
	if err := server.Start(); err != nil {
		t.Fatalf("%v; Debian's package is victoria-metrics", err)
	}
	t.Cleanup(func() { _ = server.Wait() }) // it reports the kill
	for range 600 {
		if conn, err := net.Dial("tcp", free.Addr().String()); err == nil {
			conn.Close()
			break
		}
		time.Sleep(100 * time.Millisecond)
	}
	return "http://" + free.Addr().String()
}

// runVmalert evaluates the rules with the settings that the manual gives for vmalert.
func runVmalert(t *testing.T, server string, length time.Duration) {
	alertmanager := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
	defer alertmanager.Close()
	groups := All("", (&story{settings: []string{"ALERTS_KEEP_FIRING=0s"}}).config(t).Alerts)
	for i := range groups {
		groups[i].Interval = 0
	}
	rules := writeTemporary(t, PrometheusRules(groups))
	ctx, stop := context.WithTimeout(t.Context(), length)
	defer stop()
	log, err := exec.CommandContext(ctx, "vmalert", "-rule="+rules, "-datasource.url="+server, "-remoteWrite.url="+server,
		"-notifier.url="+alertmanager.URL, "-evaluationInterval=15s", "-httpListenAddr=127.0.0.1:0", "-loggerLevel=ERROR").CombinedOutput()
	if ctx.Err() == nil || len(log) > 0 {
		t.Errorf("vmalert: %v\n%.3000s", err, log)
	}
}

// firedAlerts returns the first and last minute of each alert, by scenario and labels.
func firedAlerts(t *testing.T, server string, origin time.Time) map[int]map[string][2]int {
	response, err := http.Get(server + "/api/v1/export?match[]=" + url.QueryEscape(`ALERTS{alertstate="firing"}`))
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	fired := make(map[int]map[string][2]int)
	minute := func(ms int64) int { return int(time.UnixMilli(ms).Sub(origin).Minutes()) }
	for lines := json.NewDecoder(response.Body); lines.More(); {
		var series struct {
			Metric     map[string]string
			Timestamps []int64
		}
		if err := lines.Decode(&series); err != nil {
			t.Fatal(err)
		}
		l := series.Metric
		number := unshare(t, l)
		for _, name := range []string{"__name__", "alertstate", "alertgroup", "severity"} {
			delete(l, name)
		}
		stories[number].ignoreBorderline(l)
		if fired[number] == nil {
			fired[number] = make(map[string][2]int)
		}
		first, last := minute(slices.Min(series.Timestamps)), minute(slices.Max(series.Timestamps))
		if earlier, found := fired[number][labels(l)]; found { // the export may split a series
			first, last = min(first, earlier[0]), max(last, earlier[1])
		}
		fired[number][labels(l)] = [2]int{first, last}
	}
	return fired
}

// unshare removes a scenario's number from the labels of an alert, and returns it. The alert of a
// target that was never scraped has no cluster.
func unshare(t *testing.T, l map[string]string) int {
	var suffix string
	for _, name := range []string{"cluster", "instance"} {
		if value, found := l[name]; found {
			l[name], suffix, _ = strings.Cut(value, "/")
		}
	}
	if job, found := l["job"]; found {
		l["job"] = strings.Replace(job, suffix+"-lso-exporter", "lso-exporter", 1)
	}
	number, err := strconv.Atoi(suffix)
	if err != nil {
		t.Errorf("an alert belongs to no scenario: %v", l)
	}
	return number
}

func writeTemporary(t *testing.T, content []byte) (path string) {
	path = filepath.Join(t.TempDir(), "file.yml")
	if err := os.WriteFile(path, content, 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}
