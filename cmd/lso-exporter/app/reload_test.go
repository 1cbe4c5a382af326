package app_test

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"net/http"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/lso-exporter/lso-exporter/test/harness"
	"github.com/lso-exporter/lso-exporter/test/memnet"
)

// The log messages of a reload.
const (
	unchanged   = "files reloaded; no setting changed"
	notReloaded = "reload failed; the previous configuration stays in effect"
)

// seriesNamed finds the only series of a metric.
func seriesNamed(p harness.Samples, t *testing.T, name string) (series string, value float64) {
	t.Helper()
	for s, v := range p {
		if strings.HasPrefix(s, name+"{") {
			return s, v
		}
	}
	t.Fatalf("no %s", name)
	return "", 0
}

const (
	reloadSuccessful = "lso_exporter_config_last_reload_successful"
	reloadedAt       = "lso_exporter_config_last_reload_success_timestamp_seconds"
	fingerprint      = "lso_exporter_config_info"
)

// Counters and state survive a reload, and scrapes are served throughout.
func TestReloadKeepsState(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		r := harness.NewReloading(t, harness.NewCluster(t), harness.ReloadBase)
		r.Create("orders", []int32{1})
		r.Create("internal", []int32{1})
		r.Begin(r.Writer("billing"), "orders", 0, 1)
		const stalled = `kafka_partition_lso_stalled_seconds{partition="0",topic="orders"}`
		before := r.Await(func(p harness.Samples) string {
			if p[stalled] < 1 || p[`lso_exporter_sweeps_total{result="complete"}`] < 3 {
				return stalled
			}
			return ""
		})
		_, started := seriesNamed(before, t, reloadedAt)

		// Scrape continuously.
		scraping, stop := context.WithCancel(t.Context())
		scraped := make(chan error, 1)
		go func() {
			for ; scraping.Err() == nil; time.Sleep(20 * time.Millisecond) {
				response, err := http.Get(r.URL + "/metrics")
				if err != nil {
					scraped <- err
					return
				}
				body, err := io.ReadAll(response.Body)
				response.Body.Close()
				complete := bytes.Contains(body, []byte("\nlso_exporter_last_sweep_success 1\n"))
				if err != nil || complete && !bytes.Contains(body, []byte("\nkafka_partition_lso_stalled_seconds{")) {
					scraped <- fmt.Errorf("a scrape gave %s, %d bytes, %v", response.Status, len(body), err)
					return
				}
			}
			scraped <- nil
		}()

		line := r.Reload(harness.ReloadBase+"granularity: topic\ntopics: {exclude: internal}\n", harness.Reloaded)
		if got := fmt.Sprint(line["changed"]); got != "[granularity topics.exclude]" {
			t.Errorf("changed %s", got)
		}
		after := r.Await(func(p harness.Samples) string {
			if _, there := p[`kafka_partition_high_watermark{partition="0",topic="internal"}`]; there {
				return "no topic that is excluded"
			}
			at, read := p[stalled]
			switch {
			case read && at < before[stalled]:
				t.Fatalf("%s fell from %v to %v", stalled, before[stalled], at)
			case !read || at == before[stalled]:
				return "a longer " + stalled
			}
			return ""
		})
		stop()
		if err := <-scraped; err != nil {
			t.Error(err)
		}
		for name, value := range before {
			if strings.HasPrefix(name, "lso_exporter_") && strings.Contains(name, "_total{") && after[name] < value {
				t.Errorf("%s fell from %v to %v", name, value, after[name])
			}
		}
		if _, at := seriesNamed(after, t, reloadedAt); at <= started {
			t.Errorf("reloaded at %v, started at %v", at, started)
		}

		// A different label starts new series. Routes can move.
		r.Reload(harness.ReloadBase+"cluster: blue\nweb: {telemetry_path: /m}\n", harness.Reloaded)
		_, body := harness.Get(t, r.URL+"/m")
		for _, want := range []string{`lso_exporter_sweeps_total{cluster="blue",result="complete"}`, `kafka_partition_lso_stalled_seconds{cluster="blue",partition="0",topic="orders"}`} {
			if !strings.Contains(body, want) {
				t.Errorf("after a reload with another label, no %s", want)
			}
		}
		if _, body := harness.Get(t, r.URL+"/config"); !strings.Contains(body, `cluster: "blue"`) {
			t.Error("the page of the configuration shows another one")
		}
	})
}

// After a switch to another cluster, no state or series of the previous cluster
// remains.
func TestReloadToAnotherCluster(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		first, second := harness.NewCluster(t), harness.NewCluster(t)
		r := harness.NewReloading(t, first, harness.ReloadBase)
		r.Create("orders", []int32{1})
		const watermark = `kafka_partition_high_watermark{partition="0",topic="orders"}`
		r.Await(harness.Has(harness.Samples{watermark: 0}))
		r.Cluster = second
		r.Reload(harness.ReloadBase, harness.Reloaded)
		r.Await(func(p harness.Samples) string {
			if _, there := p[watermark]; there {
				t.Fatal("a topic of the cluster before is shown")
			}
			for series := range p {
				if strings.HasPrefix(series, "kafka_cluster_info{") {
					return ""
				}
			}
			return "another cluster"
		})
	})
}

// An invalid configuration is rejected as a whole.
func TestReloadRefuses(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		r := harness.NewReloading(t, harness.NewCluster(t), harness.ReloadBase)
		before, _ := seriesNamed(r.Scrape(), t, fingerprint)
		for _, step := range []struct{ content, reason string }{
			{harness.ReloadBase + "cluster: blue\nlog:\n  level: loud\n  colour: red\n",
				`exporter.yml:6: invalid log.level "loud": must be one of trace, debug, info, warn, error; exporter.yml:7: log.colour is an unknown key; remove it`},
			{harness.ReloadBase + "cluster: blue\nsweep: {interval: 1s}\n", `exporter.yml:5: sweep is already set in line 3; remove one of the two`},
			{harness.ReloadBase + "cluster: blue\nweb: {config_file: /dev/null}\n",
				`exporter.yml:5: invalid web.config_file "/dev/null": requires a restart to change (currently ""); revert it, or restart the exporter`},
			{"cluster: blue\n", `exporter.yml: kafka.brokers is required; pass --bootstrap-server HOST:PORT, or set it in the file or in LSO_EXPORTER_KAFKA_BROKERS`},
		} {
			if reason := r.Reload(step.content, notReloaded)["reason"]; reason != step.reason {
				t.Errorf("refused because %s\nwant %s", reason, step.reason)
			}
			p := r.Scrape()
			if _, successful := seriesNamed(p, t, reloadSuccessful); successful != 0 {
				t.Error("the metrics do not say that it was refused")
			}
			if got, _ := seriesNamed(p, t, fingerprint); got != before {
				t.Errorf("in effect is %s, want %s", got, before)
			}
		}
		r.Reload(harness.ReloadBase+"granularity: group\n", harness.Reloaded)
		p := r.Scrape()
		if _, successful := seriesNamed(p, t, reloadSuccessful); successful != 1 {
			t.Error("the metrics do not say that it was reloaded")
		}
		if got, _ := seriesNamed(p, t, fingerprint); got == before {
			t.Error("a good configuration is not in effect")
		}
		r.Reload(harness.ReloadBase+"granularity: group\n", unchanged)
	})
}

// Changes to the configuration or a referenced file are detected without a
// signal.
func TestReloadOfChangedFiles(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		base := strings.Replace(harness.ReloadBase, "0s", "100ms", 1)
		r := harness.NewReloading(t, harness.NewCluster(t), base)
		r.Write(base + "granularity: group\n")
		if changed := fmt.Sprint(r.Next(harness.Reloaded)["changed"]); changed != "[granularity]" {
			t.Errorf("changed %s", changed)
		}
		const withPassword = "kafka:\n  brokers: BROKERS\n  sasl: {mechanism: PLAIN, username: alice, password: 'file:password'}\nreload: {interval: 100ms}\n"
		r.Write(withPassword)
		if reason, _ := r.Next(notReloaded)["reason"].(string); !strings.Contains(reason, "cannot be read") {
			t.Errorf("refused because %s", reason)
		}
		secret := func(content string) {
			if err := os.WriteFile("password", []byte(content), 0o600); err != nil {
				t.Fatal(err)
			}
		}
		secret("one")
		r.Write(withPassword + "\n")
		r.Next(harness.Reloaded)
		secret("two")
		r.Next(unchanged) // a setting: the secret stands in the same file
		secret("")
		r.Next(notReloaded)
	})
}

func TestWarningAboutACollectorOutsideTheScope(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		const scoped = harness.ReloadBase + "scope: {kind: auto}\n"
		const warning = " has no effect with scope.kind auto, because it reads the whole cluster; enable it in a standalone exporter instead"
		r := harness.NewReloading(t, harness.NewCluster(t), scoped+"collectors: {txnlog: true}")
		r.AwaitText("/metrics", "lso_exporter_last_sweep_success 1")
		if r.Logged("collectors.txnlog"+warning) != 1 {
			t.Errorf("no warning at startup: %v", r.Log.Seen)
		}
		r.Reload(scoped+"collectors: {txnlog: true, log_dirs: true}", harness.Reloaded)
		for collector, want := range map[string]int{"txnlog": 0, "log_dirs": 1, "replica_offsets": 0, "audit": 0} {
			if got := r.Logged("collectors." + collector + warning); got != want {
				t.Errorf("%s: %d warnings after the reload, want %d: %v", collector, got, want, r.Log.Seen)
			}
		}
	})
}
