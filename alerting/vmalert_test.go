package alerting

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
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
	"strings"
	"sync/atomic"
	"testing"
	"time"
)

// vmalert replays the scenarios with default settings on VictoriaMetrics, whose functions
// and staleness differ from Prometheus'. Each scenario gets clusters and targets of its own.
// The same alerts must fire, within two minutes of the same times.
func TestAlertScenariosOnVictoriaMetrics(t *testing.T) {
	if os.Getenv("LSO_VMALERT") == "" {
		t.Skip("not run: use make rulers")
	}
	server, origin := startVictoriaMetrics(t), time.Now().Add(-6*time.Hour).Truncate(time.Minute)
	var samples bytes.Buffer
	replayed := make(map[int]*story)
	for i := range stories {
		if s := &stories[i]; s.replayable() {
			replayed[i] = s
			s.export(&samples, i, origin)
		}
	}
	call(t, server+"/api/v1/import/prometheus", &samples)
	replay(t, server, origin)

	fired := make(map[string][2]int) // the first and last minute
	lines := bufio.NewScanner(bytes.NewReader(call(t, server+"/api/v1/export?match[]="+url.QueryEscape(`ALERTS{alertstate="firing"}`), nil)))
	for lines.Buffer(nil, 1<<20); lines.Scan(); {
		var series struct {
			Metric     map[string]string
			Timestamps []int64
		}
		if err := json.Unmarshal(lines.Bytes(), &series); err != nil {
			t.Fatal(err)
		}
		var number int
		cluster, suffix, _ := strings.Cut(series.Metric["cluster"], "/")
		minute := func(ms int64) int { return int(time.UnixMilli(ms).Sub(origin).Minutes()) }
		// A scenario's series end with it, and its exporters then count as gone.
		if _, err := fmt.Sscan(suffix, &number); err == nil && minute(slices.Min(series.Timestamps)) <= replayed[number].minutes {
			l := series.Metric
			if slices.Max(series.Timestamps)-slices.Min(series.Timestamps) <= 30_000 {
				// Each query of a replay still spans two steps. Where the application changes between
				// them, a join gives both steps the same one.
				t.Logf("%s: ignored, because it spans one query: %v", replayed[number].name, l)
				continue
			}
			l["cluster"] = cluster
			maps.DeleteFunc(l, func(name, _ string) bool {
				return slices.Contains([]string{"__name__", "alertstate", "alertgroup", "severity"}, name)
			})
			if instance, found := l["instance"]; found {
				l["instance"], _, _ = strings.Cut(instance, "/")
			}
			fired[fmt.Sprint(number, labels(l))] = [2]int{minute(slices.Min(series.Timestamps)), minute(slices.Max(series.Timestamps))}
		}
	}
	for i, s := range replayed {
		for _, f := range s.firing {
			l := maps.Clone(f.labels)
			l["alertname"] = f.alert
			key := fmt.Sprint(i, labels(l))
			// keep_firing_for is off, so an alert may end five minutes earlier.
			if got, found := fired[key]; !found || got[0] < f.from-2 || got[0] > f.from+2 || got[1] < f.to-7 || f.to < s.minutes && got[1] > f.to+2 {
				t.Errorf("%s: %s fires in the minutes %v, want %d to %d", s.name, labels(l), got, f.from, f.to)
			}
			delete(fired, key)
		}
	}
	for key, minutes := range fired {
		var i int
		fmt.Sscanf(key, "%d", &i)
		t.Errorf("%s: %s fires in the minutes %v", stories[i].name, key, minutes)
	}
	t.Logf("%d of %d scenarios", len(replayed), len(stories))
}

// A replay cannot run the queries in annotations, and vmalert drops an alert whose
// annotation fails. This test evaluates the unchanged rules live, in minute 15 of each scenario.
func TestAlertScenariosNotifyFromVictoriaMetrics(t *testing.T) {
	if os.Getenv("LSO_VMALERT") == "" {
		t.Skip("not run: use make rulers")
	}
	server, origin := startVictoriaMetrics(t), time.Now().Add(-15*time.Minute)
	var samples, log bytes.Buffer
	for i := range stories {
		if stories[i].replayable() {
			stories[i].export(&samples, i, origin)
		}
	}
	call(t, server+"/api/v1/import/prometheus", &samples)
	var notified atomic.Bool
	alertmanager := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		if body, _ := io.ReadAll(r.Body); bytes.Contains(body, []byte(`"verdict":"hanging"`)) {
			notified.Store(true)
		}
	}))
	defer alertmanager.Close()
	file := filepath.Join(t.TempDir(), "rules.yml")
	if err := os.WriteFile(file, PrometheusRules(withoutKeepFiring(t)), 0o600); err != nil {
		t.Fatal(err)
	}
	ctx, stop := context.WithTimeout(t.Context(), 10*time.Minute)
	defer stop()
	command := exec.CommandContext(ctx, "vmalert", "-rule="+file, "-datasource.url="+server, "-remoteWrite.url="+server, "-remoteWrite.flushInterval=200ms",
		"-notifier.url="+alertmanager.URL, "-evaluationInterval=5s", "-httpListenAddr=127.0.0.1:0", "-loggerLevel=ERROR")
	command.Stderr = &log
	if err := command.Start(); err != nil {
		t.Fatal(err)
	}
	for !notified.Load() && ctx.Err() == nil {
		time.Sleep(time.Second)
	}
	stop()
	_ = command.Wait() // it reports the kill
	if !notified.Load() || log.Len() > 0 {
		t.Errorf("a hanging transaction was sent: %t; vmalert's errors:\n%.3000s", notified.Load(), &log)
	}
}

// withoutKeepFiring returns the default rules for Debian's vmalert, which has no keep_firing_for.
func withoutKeepFiring(t *testing.T) []Group {
	return All("", (&story{settings: []string{"ALERTS_KEEP_FIRING=0s"}}).config(t).Alerts)
}

// replayable reports whether a scenario can share a database and a rule file with others.
func (s *story) replayable() bool {
	return s.settings == nil && s.exporters != nil && !slices.ContainsFunc(s.exporters, func(e *exporter) bool { return e.of.name == "" })
}

// export writes the scenario's samples, with its number in the names of clusters and targets.
func (s *story) export(w io.Writer, number int, origin time.Time) {
	own := regexp.MustCompile(`\b((?:cluster|instance)="[^"]*)`)
	for series, values := range watch(s.exporters, s.minutes).series {
		series = own.ReplaceAllString(series, fmt.Sprint("$1/", number))
		for tick, value := range values {
			if strings.HasPrefix(series, lastSweep) {
				value += float64(origin.Unix())
			}
			if !math.IsNaN(value) {
				fmt.Fprintln(w, series, value, origin.Add(time.Duration(tick)*time.Minute/ticksPerMinute).UnixMilli())
			}
		}
	}
}

// replay evaluates the rules. vmalert replays one rule at a time over the whole range, so
// they are ordered by what they read.
func replay(t *testing.T, server string, origin time.Time) {
	var records []Record
	var instant, pending Group
	for _, g := range withoutKeepFiring(t) {
		records = append(records, g.Records...)
		for _, a := range g.Alerts {
			records, a.Records = append(records, a.Records...), nil
			a.Summary, a.Description, a.NextStep, a.Extra = "", "", "", nil // replay cannot run their queries
			if a.For > 0 {
				pending.Alerts = append(pending.Alerts, a)
			} else {
				instant.Alerts = append(instant.Alerts, a)
			}
		}
	}
	for len(records) > 0 {
		i := slices.IndexFunc(records, func(r Record) bool {
			return !slices.ContainsFunc(records, func(read Record) bool { return regexp.MustCompile(read.Name + `\b`).MatchString(r.Expr) })
		})
		instant.Records, records = append(instant.Records, records[i]), slices.Delete(records, i, i+1)
	}
	// Over a range, MetricsQL's "or" fills the gaps of its left series, which no live
	// evaluation does. Only "for" needs a range.
	replayGroup(t, server, origin, instant, 1)
	replayGroup(t, server, origin, pending, 1000)
}

func replayGroup(t *testing.T, server string, origin time.Time, g Group, stepsPerQuery int) {
	g.Name, g.Interval = "all", 30*time.Second
	file := filepath.Join(t.TempDir(), "rules.yml")
	if err := os.WriteFile(file, PrometheusRules([]Group{g}), 0o600); err != nil {
		t.Fatal(err)
	}
	flush := func() { call(t, server+"/internal/force_flush", nil) }
	flush()
	command := exec.Command("vmalert", "-rule="+file, "-datasource.url="+server, "-remoteWrite.url="+server, "-remoteWrite.flushInterval=200ms",
		"-datasource.queryStep=30s", fmt.Sprint("-replay.maxDatapointsPerQuery=", stepsPerQuery), "-replay.rulesDelay=2s", "-replay.disableProgressBar", "-httpListenAddr=127.0.0.1:0",
		"-replay.timeFrom="+origin.UTC().Format(time.RFC3339), "-replay.timeTo="+origin.Add(101*time.Minute).UTC().Format(time.RFC3339))
	var output bytes.Buffer
	command.Stdout, command.Stderr = &output, &output
	done := make(chan error)
	go func() { done <- command.Run() }()
	for {
		select {
		case <-time.After(300 * time.Millisecond):
			flush() // makes recorded series visible to the next rule
		case err := <-done:
			if flush(); err != nil {
				t.Fatalf("vmalert: %v\n%s", err, &output)
			}
			return
		}
	}
}

func startVictoriaMetrics(t *testing.T) (address string) {
	free, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	free.Close()
	server := exec.CommandContext(t.Context(), "victoria-metrics", "-storageDataPath="+t.TempDir(), "-httpListenAddr="+free.Addr().String(), "-search.disableCache")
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

// call sends a request and returns the response's body.
func call(t *testing.T, address string, body io.Reader) []byte {
	response, err := http.Post(address, "text/plain", body)
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	content, err := io.ReadAll(response.Body)
	if err != nil || response.StatusCode >= 300 {
		t.Fatalf("%s: %s, %v\n%s", address, response.Status, err, content)
	}
	return content
}
