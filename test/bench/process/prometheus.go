package main

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"github.com/lso-exporter/lso-exporter/test/internal/promserver"
)

// A prometheus scrapes one exporter and evaluates its rules, as a user's would.
type prometheus struct {
	exporter           // the process
	rules       string // the build of lso-exporter that prints them; empty for none
	day         bool   // it starts with a day of history
	sampleLimit int    // 0 for none
	dir         string
	polled      time.Time

	slowestGroup, missed, stopped float64
	held                          float64 // series in the head block, including those that have ended
	firing                        float64 // alerts at the end
	rejected                      float64 // scrapes above the sample limit
	pages                         float64 // applications with a page that names their transactional ID

	// paging has the name, application and group of every page at the end.
	paging map[[3]string]bool
}

// stoppedWithin is the documented time of KafkaGroupStopped, with its allowance for latency.
const stoppedWithin = 8 * time.Minute

// scrapedBy gives an exporter a Prometheus, which replaces the benchmark's own scrapes.
func (e *exporter) scrapedBy(p prometheus) *exporter {
	e.prometheus, e.every, p.name = &p, 0, "prometheus of "+e.name
	return e
}

// prepare creates the folder with rules and history.
func (p *prometheus) prepare(ctx context.Context) (err error) {
	if p.dir, err = os.MkdirTemp("", "prometheus"); err != nil {
		return err
	}
	rules := []byte("groups: []")
	if p.rules != "" {
		if rules, err = exec.CommandContext(ctx, p.rules, "rules").Output(); err != nil {
			return fmt.Errorf("print the rules: %w", err)
		}
	}
	if err := os.WriteFile(filepath.Join(p.dir, "rules.yml"), rules, 0o600); err != nil || !p.day {
		return err
	}
	return backfill(ctx, p.dir, dayOf(rules, time.Now()))
}

// watch starts the process.
func (p *prometheus) watch(ctx context.Context, target string) error {
	configuration := fmt.Sprintf(`
global: {scrape_interval: %[1]v, scrape_timeout: %[1]v, evaluation_interval: %[1]v}
rule_files: [rules.yml]
scrape_configs: [{job_name: exporter, honor_labels: true, sample_limit: %[2]d, file_sd_configs: [{files: [targets.yml]}]}]
`, scrapeInterval, p.sampleLimit)
	if err := p.setTarget(target); err != nil {
		return err
	}
	server := promserver.Server{Dir: p.dir, Config: configuration, Flags: []string{"--log.level=warn"}}
	if err := server.WriteConfig(); err != nil {
		return err
	}
	p.command = func(ctx context.Context, _, port string) *exec.Cmd {
		server.Address = "127.0.0.1:" + port
		command := server.Command()
		return exec.CommandContext(ctx, command[0], command[1:]...)
	}
	p.every = scrapeInterval                  // only so that finish does not scrape it
	p.polled = time.Now().Add(scrapeInterval) // it takes a moment to listen
	return p.start(ctx, "")
}

// setTarget makes it scrape a URL.
func (p *prometheus) setTarget(target string) error {
	address := strings.TrimSuffix(strings.TrimPrefix(target, "http://"), "/metrics")
	return os.WriteFile(filepath.Join(p.dir, "targets.yml"), fmt.Appendf(nil, "[{targets: [%q]}]", address), 0o600)
}

// poll reads the durations of the last evaluations. It must run more often than they do.
func (p *prometheus) poll() error {
	own, err := http.Get(p.url)
	if err != nil {
		return err
	}
	defer own.Body.Close()
	p.missed = 0
	lines := bufio.NewScanner(own.Body)
	for lines.Scan() {
		line := lines.Text()
		value, _ := strconv.ParseFloat(line[strings.LastIndexByte(line, ' ')+1:], 64)
		switch {
		case strings.HasPrefix(line, "prometheus_rule_group_iterations_missed_total"):
			p.missed += value
		case strings.HasPrefix(line, "prometheus_tsdb_head_series "):
			p.held = value
		case strings.HasPrefix(line, "prometheus_target_scrapes_exceeded_sample_limit_total "):
			p.rejected = value
		case strings.HasPrefix(line, "prometheus_rule_group_last_duration_seconds"):
			p.slowestGroup = max(p.slowestGroup, value)
		}
	}
	return lines.Err()
}

// conclude ends the measured period. started is when the exporter started.
func (p *prometheus) conclude(started time.Time) error {
	if err := p.finish(); err != nil || p.rules == "" {
		return err
	}
	query := url.Values{
		"query": {`count(ALERTS{alertname="KafkaGroupStopped",alertstate="firing"})`}, "time": {fmt.Sprint(started.Add(stoppedWithin).Unix())},
	}
	var reply struct {
		Data struct {
			Result []struct{ Value [2]json.Number }
		}
	}
	err := getJSON(p.url, "/api/v1/query?"+query.Encode(), &reply)
	for _, r := range reply.Data.Result {
		p.stopped, err = r.Value[1].Float64()
	}
	return errors.Join(err, p.countPages())
}

func (p *prometheus) countPages() error {
	var reply struct {
		Data struct {
			Alerts []struct {
				State               string
				Labels, Annotations map[string]string
			}
		}
	}
	err := getJSON(p.url, "/api/v1/alerts", &reply)
	paged := make(map[string]bool)
	p.paging = make(map[[3]string]bool)
	for _, a := range reply.Data.Alerts {
		if a.State != "firing" {
			continue
		}
		p.firing++
		if a.Labels["severity"] != "critical" {
			continue
		}
		application := a.Labels["application"]
		p.paging[[3]string{a.Labels["alertname"], application, a.Labels["group"]}] = true
		if application != "" && strings.HasPrefix(a.Annotations["transactional_id"], application+"-") {
			paged[application] = true
		}
	}
	p.pages = float64(len(paged))
	return err
}

// getJSON decodes a path of the process that serves metrics at a URL.
func getJSON[T any](metrics, path string, reply *T) error {
	response, err := http.Get(strings.TrimSuffix(metrics, "/metrics") + path)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	return json.NewDecoder(response.Body).Decode(reply)
}

// printSystems prints the cost of each exporter together with its Prometheus.
func printSystems(cluster string, exporters []*exporter) {
	fmt.Println("\n| " + cluster + " | series | series in Prometheus | exporter CPU s/min | Prometheus CPU s/min | exporter MiB | Prometheus MiB | slowest rule group | missed | stopped alerts in time | firing | skipped sweeps |\n|---|--:|--:|--:|--:|--:|--:|--:|--:|--:|--:|--:|")
	byName := make(map[string]*exporter)
	for _, e := range exporters {
		p := e.prometheus
		byName[e.name] = e
		fmt.Printf("| %s | %d | %.0f | %.2f | %.2f | %.0f | %.0f | %.2f s | %.0f | %.0f | %.0f | %d |\n", e.name, e.series, p.held, e.cpu, p.cpu, e.rss, p.rss, p.slowestGroup, p.missed, p.stopped, p.firing, e.skippedSweeps())
	}
	fmt.Println("\n| ratio | total CPU | total memory | exporter CPU | exporter memory | Prometheus CPU |\n|---|--:|--:|--:|--:|--:|")
	for _, pair := range compared {
		if x, y := byName[pair[0]], byName[pair[1]]; x != nil && y != nil {
			p, q := x.prometheus, y.prometheus
			fmt.Printf("| %s / %s | %.2f | %.2f | %.2f | %.2f | %.2f |\n", pair[0], pair[1],
				(x.cpu+p.cpu)/(y.cpu+q.cpu), (x.rss+p.rss)/(y.rss+q.rss), x.cpu/y.cpu, x.rss/y.rss, p.cpu/q.cpu)
		}
	}
}

// compared are the pairs of systems that get a ratio. kminion is compared only at the same granularity.
var compared = [][2]string{
	{"default+rules", "kminion+no-rules"},
	{"compact+rules", "kminion-topic+no-rules"},
	{"no-txnlog+rules", "kminion-topic+no-rules"},
	{"baseline+rules", "kminion-topic+no-rules"},
	{"default+rules", "default+no-rules"},
	{"compact+rules", "compact+no-rules"},
	{"compact+day", "compact+rules"},
	{"compact+rules", "baseline+rules"},
	{"compact+day", "baseline+day"},
}
