// Command process measures whole exporter processes side by side, on simulated clusters
// with lagging groups or open transactions. It needs Linux. Run it with make bench-process.
package main

import (
	"cmp"
	"context"
	"errors"
	"flag"
	"fmt"
	"log"
	"os"
	"os/exec"
	"os/signal"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/lso-exporter/lso-exporter/simbroker"
)

var (
	binary         = flag.String("exporter", "dist/lso-exporter", "path of lso-exporter")
	baseline       = flag.String("baseline", "", "path of another build of lso-exporter, to compare with on the clusters B and D")
	kminion        = flag.String("kminion", "", "path of kminion, to compare with")
	kafkaExporter  = flag.String("kafka-exporter", "", "path of kafka_exporter, to compare with on cluster A")
	onA            = flag.Duration("a", time.Minute, "time on cluster A (2,000 partitions); 0 skips it")
	onB            = flag.Duration("b", 450*time.Second, "time on cluster B (20,000 partitions); 40m fills the histories")
	onC            = flag.Duration("c", 2*time.Minute, "time on cluster C (200,000 partitions)")
	withPrometheus = flag.Duration("prometheus", 9*time.Minute, "time of each round on cluster B with a real Prometheus per exporter, which needs 8 GiB; 0 skips them")
	granularities  = flag.Duration("a-prometheus", 3*time.Minute, "time on cluster A with a Prometheus for each granularity; 0 skips it")
	onD            = flag.Duration("d", 7*time.Minute, "time on cluster D (20,000 partitions in transactions); 0 skips it")
	onSlowD        = flag.Duration("d-slow", 22*time.Minute, "time on cluster D with checkpoints of five minutes, long enough for two of them after the restart; 0 skips it")
	onStuckD       = flag.Duration("d-stuck", 7*time.Minute, "time on cluster D with 50 stuck applications, from 6m to 7m; 0 skips it")
	onManyStuckD   = flag.Duration("d-many-stuck", 7*time.Minute, "the same with 250 stuck applications")
	applications   = flag.Int("applications", 1000, "applications on cluster D, each with 20 partitions")
	realKafka      = flag.String("kafka", "", "address of an empty real cluster with the brokers 1 to 3; measures only the load on it")
	brokerPIDs     = flag.String("kafka-pids", "", "comma-separated process IDs of those brokers")
	onKafka        = flag.Duration("kafka-round", time.Minute, "time of each round on the real cluster")
	only           = flag.String("only", "", "comma-separated names of the exporters to run, besides those that have targets on cluster D; default all")
)

const scrapeInterval = 15 * time.Second

func ours(name string, every time.Duration, flags ...string) *exporter {
	return build(*binary, name, every, flags...)
}

func build(path, name string, every time.Duration, flags ...string) *exporter {
	return &exporter{name: name, every: every, command: func(ctx context.Context, brokers, port string) *exec.Cmd {
		return exec.CommandContext(ctx, path, append(flags, "--log.level=error", "--kafka.brokers="+brokers, "--web.listen-address=127.0.0.1:"+port)...)
	}}
}

// kminionByTopic is kminion's reduced granularity, the counterpart of compact.
var kminionByTopic = []string{"MINION_TOPICS_GRANULARITY=topic", "MINION_CONSUMERGROUPS_GRANULARITY=topic"}

// peerKminion returns kminion with its defaults, except for the settings in some variables.
func peerKminion(name string, every time.Duration, variables ...string) *exporter {
	return &exporter{name: name, every: every, command: func(ctx context.Context, brokers, port string) *exec.Cmd {
		cmd := exec.CommandContext(ctx, *kminion)
		cmd.Env = append([]string{"KAFKA_BROKERS=" + brokers, "EXPORTER_HOST=127.0.0.1", "EXPORTER_PORT=" + port}, variables...)
		return cmd
	}}
}

// kminionSystems returns kminion at both granularities, each with a Prometheus. It returns none without -kminion.
func kminionSystems() []*exporter {
	if *kminion == "" {
		return nil
	}
	return []*exporter{
		peerKminion("kminion+no-rules", 0).scrapedBy(prometheus{}),
		peerKminion("kminion-topic+no-rules", 0, kminionByTopic...).scrapedBy(prometheus{}),
	}
}

// lineUp returns the exporters for the three clusters.
func lineUp() (a, b, c []*exporter) {
	const scope, client = "--scope.kind=assigned", "--scope.client-id=" + sidecar
	common := func() []*exporter {
		auto, topic := "--scope.kind=auto", "--topics.include="+topicName(0)
		return []*exporter{
			ours("default", scrapeInterval), ours("sidecar-named", 0, scope, client, "--groups.include="+sidecar),
			ours("auto-named", 0, auto, topic, "--groups.include="+sidecar, "--scope.transactional-ids="+sidecar+"-.*"), ours("auto-topic", 0, auto, topic),
		}
	}
	plain := ours("uncompressed", time.Minute)
	plain.plain = true
	a, c = common(), append(common(), ours("compact", scrapeInterval, "--granularity=compact"))
	b = append(common(), ours("sidecar", 0, scope, client), ours("default-60s", time.Minute), plain, ours("compact", scrapeInterval, "--granularity=compact"))
	for i := range 4 {
		c = append(c, ours(fmt.Sprint("shard-", i), scrapeInterval, "--shard.count=4", fmt.Sprint("--shard.index=", i)))
	}
	if *baseline != "" {
		b = append(b, build(*baseline, "baseline", scrapeInterval), build(*baseline, "baseline-compact", scrapeInterval, "--granularity=compact"))
	}
	if *kminion != "" {
		a = append(a, peerKminion("kminion", scrapeInterval))
		b = append(b, peerKminion("kminion", scrapeInterval), peerKminion("kminion-60s", time.Minute), peerKminion("kminion-topic", scrapeInterval, kminionByTopic...))
	}
	if *kafkaExporter != "" {
		a = append(a, &exporter{name: "kafka_exporter", every: scrapeInterval, command: func(ctx context.Context, brokers, port string) *exec.Cmd {
			return exec.CommandContext(ctx, *kafkaExporter, "--kafka.server="+brokers, "--web.listen-address=127.0.0.1:"+port)
		}})
	}
	return a, b, c
}

// rounds returns the exporters that have a Prometheus. Those of one round run side by side
// and are compared. The rounds run in turn, because a rule group's duration is elapsed time,
// which includes waiting for the processor behind every other system.
func rounds() [][]*exporter {
	// The stopped groups never work during a run. Without a declared interval they would not page in it.
	const declared = `--groups.commit-intervals=group-\d+9 10s`
	compact := []string{"--granularity=compact", declared}
	small := []*exporter{
		ours("compact+rules", 0, compact...).scrapedBy(prometheus{rules: *binary}), ours("compact+no-rules", 0, compact...).scrapedBy(prometheus{}),
		ours("compact+day", 0, compact...).scrapedBy(prometheus{rules: *binary, day: true}),
	}
	small = append(small, kminionSystems()...)
	if *baseline != "" {
		small = append(small,
			build(*baseline, "baseline+rules", 0, compact...).scrapedBy(prometheus{rules: *baseline}),
			build(*baseline, "baseline+day", 0, compact...).scrapedBy(prometheus{rules: *baseline, day: true}))
	}
	return [][]*exporter{
		{ours("default+rules", 0, declared).scrapedBy(prometheus{rules: *binary}), ours("default+no-rules", 0, declared).scrapedBy(prometheus{})},
		small,
	}
}

// chosen applies the flag -only.
func chosen(exporters []*exporter) []*exporter {
	return slices.DeleteFunc(exporters, func(e *exporter) bool { return *only != "" && !slices.Contains(strings.Split(*only, ","), e.name) })
}

func main() {
	flag.Parse()
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	steps := []func(context.Context) error{compareExporters, compareGranularities, compareSystems, compareOnTransactions}
	if *realKafka != "" {
		steps = []func(context.Context) error{compareBrokerLoad}
	}
	for _, step := range steps {
		if err := step(ctx); err != nil {
			log.Fatal(err)
		}
	}
	targets.print()
}

// laggingOf returns the workload of the clusters A to C.
func laggingOf(s size) func(client) workload {
	return func(c client) workload { return &lagging{size: s, client: c} }
}

// compareExporters measures exporters without a Prometheus.
func compareExporters(ctx context.Context) error {
	if *onA+*onB+*onC == 0 {
		return nil
	}
	a, b, c := lineUp()
	results := make(map[string]*exporter)
	fmt.Println("| | CPU s/min | peak RSS MiB | series | slowest scrape | Kafka MB/min | time lags from |\n|---|--:|--:|--:|--:|--:|--:|")
	for _, run := range []struct {
		name      string
		size      size
		length    time.Duration
		exporters []*exporter
	}{{"A", size{100, 100}, *onA, a}, {"B", size{1000, 1000}, *onB, b}, {"C", size{10_000, 1000}, *onC, c}} {
		if run.length == 0 {
			continue
		}
		chosen := chosen(run.exporters)
		if err := measure(ctx, laggingOf(run.size), run.length, chosen); err != nil {
			return fmt.Errorf("cluster %s: %w", run.name, err)
		}
		for _, e := range chosen {
			results[run.name+" "+e.name] = e
			fmt.Printf("| %s %s | %.2f | %.0f | %d | %s | %.3f | %s |\n", run.name, e.name, e.cpu, e.rss, e.series,
				shown(e.slowest, time.Millisecond), e.kafka/1e6, shown(e.timeLagsFrom, time.Second))
		}
	}
	printRatios(results)
	return nil
}

// compareGranularities measures what the default granularity costs with Prometheus, on cluster A.
func compareGranularities(ctx context.Context) error {
	round := []*exporter{
		ours("default+rules", 0).scrapedBy(prometheus{rules: *binary}),
		ours("compact+rules", 0, "--granularity=compact").scrapedBy(prometheus{rules: *binary}),
	}
	if round = chosen(append(round, kminionSystems()...)); *granularities == 0 || len(round) == 0 {
		return nil
	}
	if err := measure(ctx, laggingOf(size{100, 100}), *granularities, round); err != nil {
		return fmt.Errorf("cluster A with Prometheus: %w", err)
	}
	printSystems("A", round)
	return nil
}

// compareSystems measures exporters together with their Prometheus, on cluster B.
func compareSystems(ctx context.Context) error {
	for _, round := range rounds() {
		round = chosen(round)
		if *withPrometheus == 0 || len(round) == 0 {
			continue
		}
		if err := measure(ctx, laggingOf(size{1000, 1000}), *withPrometheus, round); err != nil {
			return fmt.Errorf("cluster B with Prometheus: %w", err)
		}
		printSystems("B", round)
	}
	return nil
}

func shown(d, unit time.Duration) string {
	if d == 0 {
		return "-"
	}
	return d.Round(unit).String()
}

// measure runs exporters on a new cluster. CPU and traffic cover the last two minutes,
// or the second half of a short run. That excludes the first fetches of readable lag, which
// take five minutes on B. Everything else covers the whole run. An exporter that restarts does so
// after two fifths of the run.
func measure(ctx context.Context, newWorkload func(client) workload, length time.Duration, exporters []*exporter) error {
	for _, e := range exporters {
		if p := e.prometheus; p != nil {
			defer func() { os.RemoveAll(p.dir) }()
			if err := p.prepare(ctx); err != nil {
				return err
			}
		}
	}
	cluster, err := simbroker.Start(simbroker.Config{Brokers: brokers, ListenAddress: "127.0.0.1:0", Properties: properties})
	if err != nil {
		return err
	}
	defer cluster.Close()
	w := newWorkload(client{cluster, time.Sleep})
	if err := w.fill(); err != nil {
		return err
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	for _, e := range exporters {
		if err := cmp.Or(w.advance(), e.start(ctx, cluster.Bootstrap()[0])); err != nil {
			return err
		}
		defer func() { cancel(); _ = e.cmd.Wait() }() // it reports the kill
		if p := e.prometheus; p != nil {
			if err := p.watch(ctx, e.url); err != nil {
				return err
			}
			defer func() { cancel(); _ = p.cmd.Wait() }()
		}
		time.Sleep(tick / time.Duration(len(exporters))) // spreads the sweeps
	}
	steady := min(length/2, 2*time.Minute)
	untilRestart := length * 2 / 5
	err = drive(ctx, w, exporters, untilRestart)
	for _, e := range exporters {
		if err == nil && e.restarts {
			err = e.restart(ctx, cluster.Bootstrap()[0])
		}
	}
	if err != nil {
		return err
	}
	if err := drive(ctx, w, exporters, length-steady-untilRestart); err != nil {
		return err
	}
	for _, e := range exporters {
		if e.mark, err = e.usage(); err != nil {
			return err
		}
		if p := e.prometheus; p != nil {
			if p.mark, err = p.usage(); err != nil {
				return err
			}
		}
	}
	err = drive(ctx, w, exporters, steady)
	for _, e := range exporters {
		if e.prometheus != nil {
			err = errors.Join(err, e.prometheus.conclude(e.started))
		}
		err = errors.Join(err, e.finish())
	}
	return err
}

// drive runs the workload and the scrapes, one at a time.
func drive(ctx context.Context, w workload, exporters []*exporter, length time.Duration) error {
	for end := time.Now().Add(length); time.Now().Before(end); time.Sleep(50 * time.Millisecond) {
		for _, e := range exporters {
			err := cmp.Or(ctx.Err(), w.advance())
			if err == nil && e.every > 0 && time.Now().After(e.due) {
				e.due, err = e.due.Add(e.every), e.scrape()
			}
			if p := e.prometheus; err == nil && p != nil && time.Since(p.polled) > tick {
				p.polled, err = time.Now(), p.poll()
			}
			if err == nil && e.health != nil {
				err = e.checkHealth()
			}
			if err != nil {
				return err
			}
		}
	}
	return nil
}

func printRatios(results map[string]*exporter) {
	fmt.Println("\n| ratio | CPU | peak RSS | series | slowest scrape | Kafka bytes |\n|---|--:|--:|--:|--:|--:|")
	for _, pair := range [][2]string{
		{"B default", "B kminion"}, {"B default-60s", "B kminion-60s"}, {"B compact", "B kminion-topic"},
		{"B default", "B baseline"}, {"B compact", "B baseline-compact"},
		{"C shard-0", "C default"}, {"C shard-1", "C default"}, {"C shard-2", "C default"}, {"C shard-3", "C default"},
		{"C sidecar-named", "A sidecar-named"}, {"C auto-named", "A auto-named"}, {"C auto-topic", "A auto-topic"}, {"B sidecar", "B sidecar-named"},
	} {
		if x, y := results[pair[0]], results[pair[1]]; x != nil && y != nil {
			row := fmt.Sprintf("| %s / %s | %.2f | %.2f | %.2f | %.3f | %.2f |", pair[0], pair[1],
				x.cpu/y.cpu, x.rss/y.rss, float64(x.series)/float64(y.series), x.slowest.Seconds()/y.slowest.Seconds(), x.kafka/y.kafka)
			fmt.Println(strings.ReplaceAll(row, "NaN", "-"))
		}
	}
}
