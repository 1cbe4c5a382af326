package command

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"net/http"
	"os"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/lso-exporter/lso-exporter/cmd/lso-exporter/cli"
	"github.com/lso-exporter/lso-exporter/simbroker"
	"github.com/lso-exporter/lso-exporter/test/memnet"
)

// reloading is a site whose exporter has a configuration file.
type reloading struct {
	*site
	hangUps chan<- os.Signal
}

// newReloading starts an exporter with the given configuration. BROKERS is
// replaced by the cluster's broker addresses.
func newReloading(t *testing.T, cluster *simbroker.Cluster, content string) *reloading {
	t.Helper()
	t.Chdir(t.TempDir())
	r := &reloading{site: siteOf(t, cluster)}
	r.write(content)
	hangUps := make(chan chan<- os.Signal, 1)
	r.startExporter(&cli.Process{NotifyHangUp: func(c chan<- os.Signal) { hangUps <- c }}, "--config.file=exporter.yml")
	r.hangUps = <-hangUps
	return r
}

// write replaces the configuration file.
func (r *reloading) write(content string) {
	r.t.Helper()
	content = strings.ReplaceAll(content, "BROKERS", "["+strings.Join(r.cluster.Bootstrap(), ", ")+"]")
	if err := os.WriteFile("next.yml", []byte(content), 0o600); err != nil {
		r.t.Fatal(err)
	}
	if err := os.Rename("next.yml", "exporter.yml"); err != nil {
		r.t.Fatal(err)
	}
}

// The log messages of a reload.
const (
	reloaded    = "the configuration was reloaded"
	unchanged   = "files reloaded; no setting changed"
	notReloaded = "reload failed; the previous configuration stays in effect"
)

// next returns the next line of the log with a message.
func (r *reloading) next(message string) map[string]any {
	r.t.Helper()
	r.log.seen = nil
	return r.log.await(r.t, message)
}

// reload writes a configuration, sends the reload signal and returns the log
// line.
func (r *reloading) reload(content, message string) map[string]any {
	r.t.Helper()
	r.write(content)
	r.hangUps <- syscall.SIGHUP
	return r.next(message)
}

// named finds the only series of a metric.
func (p page) named(t *testing.T, name string) (series string, value float64) {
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

const reloadBase = "kafka: {brokers: BROKERS}\nreload: {interval: 0s}\nsweep: {interval: 1s}\n"

// Counters and state survive a reload, and scrapes are served throughout.
func TestReloadKeepsState(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		r := newReloading(t, newCluster(t), reloadBase)
		r.create("orders", []int32{1})
		r.create("internal", []int32{1})
		r.begin(r.writer("billing"), "orders", 0, 1)
		const stalled = `kafka_partition_lso_stalled_seconds{partition="0",topic="orders"}`
		before := r.await(func(p page) string {
			if p[stalled] < 1 || p[`lso_exporter_sweeps_total{result="complete"}`] < 3 {
				return stalled
			}
			return ""
		})
		_, started := before.named(t, reloadedAt)

		// Scrape continuously.
		scraping, stop := context.WithCancel(t.Context())
		scraped := make(chan error, 1)
		go func() {
			for ; scraping.Err() == nil; time.Sleep(20 * time.Millisecond) {
				response, err := http.Get(r.base + "/metrics")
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

		line := r.reload(reloadBase+"granularity: topic\ntopics: {exclude: internal}\n", reloaded)
		if got := fmt.Sprint(line["changed"]); got != "[granularity topics.exclude]" {
			t.Errorf("changed %s", got)
		}
		after := r.await(func(p page) string {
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
		if _, at := after.named(t, reloadedAt); at <= started {
			t.Errorf("reloaded at %v, started at %v", at, started)
		}

		// A different label starts new series. Routes can move.
		r.reload(reloadBase+"cluster: blue\nweb: {telemetry_path: /m}\n", reloaded)
		_, body := get(t, r.base+"/m")
		for _, want := range []string{`lso_exporter_sweeps_total{cluster="blue",result="complete"}`, `kafka_partition_lso_stalled_seconds{cluster="blue",partition="0",topic="orders"}`} {
			if !strings.Contains(body, want) {
				t.Errorf("after a reload with another label, no %s", want)
			}
		}
		if _, body := get(t, r.base+"/config"); !strings.Contains(body, `cluster: "blue"`) {
			t.Error("the page of the configuration shows another one")
		}
	})
}

// After a switch to another cluster, no state or series of the previous cluster
// remains.
func TestReloadToAnotherCluster(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		first, second := newCluster(t), newCluster(t)
		r := newReloading(t, first, reloadBase)
		r.create("orders", []int32{1})
		const watermark = `kafka_partition_high_watermark{partition="0",topic="orders"}`
		r.await(has(page{watermark: 0}))
		r.cluster = second
		r.reload(reloadBase, reloaded)
		r.await(func(p page) string {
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
		r := newReloading(t, newCluster(t), reloadBase)
		before, _ := r.scrape().named(t, fingerprint)
		for _, step := range []struct{ content, reason string }{
			{reloadBase + "cluster: blue\nlog:\n  level: loud\n  colour: red\n",
				`exporter.yml:6: invalid log.level "loud": must be one of trace, debug, info, warn, error; exporter.yml:7: log.colour is an unknown key; remove it`},
			{reloadBase + "cluster: blue\nsweep: {interval: 1s}\n", `exporter.yml:5: sweep is already set in line 3; remove one of the two`},
			{reloadBase + "cluster: blue\nweb: {config_file: /dev/null}\n",
				`exporter.yml:5: invalid web.config_file "/dev/null": requires a restart to change (currently ""); revert it, or restart the exporter`},
			{"cluster: blue\n", `exporter.yml: kafka.brokers is required; pass --bootstrap-server HOST:PORT, or set it in the file or in LSO_EXPORTER_KAFKA_BROKERS`},
		} {
			if reason := r.reload(step.content, notReloaded)["reason"]; reason != step.reason {
				t.Errorf("refused because %s\nwant %s", reason, step.reason)
			}
			p := r.scrape()
			if _, successful := p.named(t, reloadSuccessful); successful != 0 {
				t.Error("the metrics do not say that it was refused")
			}
			if got, _ := p.named(t, fingerprint); got != before {
				t.Errorf("in effect is %s, want %s", got, before)
			}
		}
		r.reload(reloadBase+"granularity: group\n", reloaded)
		p := r.scrape()
		if _, successful := p.named(t, reloadSuccessful); successful != 1 {
			t.Error("the metrics do not say that it was reloaded")
		}
		if got, _ := p.named(t, fingerprint); got == before {
			t.Error("a good configuration is not in effect")
		}
		r.reload(reloadBase+"granularity: group\n", unchanged)
	})
}

// Changes to the configuration or a referenced file are detected without a
// signal.
func TestReloadOfChangedFiles(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		base := strings.Replace(reloadBase, "0s", "100ms", 1)
		r := newReloading(t, newCluster(t), base)
		r.write(base + "granularity: group\n")
		if changed := fmt.Sprint(r.next(reloaded)["changed"]); changed != "[granularity]" {
			t.Errorf("changed %s", changed)
		}
		const withPassword = "kafka:\n  brokers: BROKERS\n  sasl: {mechanism: PLAIN, username: alice, password: 'file:password'}\nreload: {interval: 100ms}\n"
		r.write(withPassword)
		if reason, _ := r.next(notReloaded)["reason"].(string); !strings.Contains(reason, "cannot be read") {
			t.Errorf("refused because %s", reason)
		}
		secret := func(content string) {
			if err := os.WriteFile("password", []byte(content), 0o600); err != nil {
				t.Fatal(err)
			}
		}
		secret("one")
		r.write(withPassword + "\n")
		r.next(reloaded)
		secret("two")
		r.next(unchanged) // a setting: the secret stands in the same file
		secret("")
		r.next(notReloaded)
	})
}

func TestWarningAboutACollectorOutsideTheScope(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		const scoped = reloadBase + "scope: {kind: auto}\n"
		const warning = " has no effect with scope.kind auto, because it reads the whole cluster; enable it in a standalone exporter instead"
		r := newReloading(t, newCluster(t), scoped+"collectors: {txnlog: true}")
		r.awaitText("/metrics", "lso_exporter_last_sweep_success 1")
		if r.logged("collectors.txnlog"+warning) != 1 {
			t.Errorf("no warning at startup: %v", r.log.seen)
		}
		r.reload(scoped+"collectors: {txnlog: true, log_dirs: true}", reloaded)
		for collector, want := range map[string]int{"txnlog": 0, "log_dirs": 1, "replica_offsets": 0, "audit": 0} {
			if got := r.logged("collectors." + collector + warning); got != want {
				t.Errorf("%s: %d warnings after the reload, want %d: %v", collector, got, want, r.log.seen)
			}
		}
	})
}
