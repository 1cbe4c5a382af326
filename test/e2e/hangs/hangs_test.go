// Package hangs makes transactions hang on a real Kafka, follows the advice of diagnose,
// and checks what a read_committed consumer receives. Run it with "make hangs".
package hangs

import (
	"encoding/json"
	"flag"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/lso-exporter/lso-exporter/diagnose"
	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/recovery/backup"
	"github.com/lso-exporter/lso-exporter/test/kafka"
	"github.com/lso-exporter/lso-exporter/test/kit"
	"github.com/lso-exporter/lso-exporter/test/program"
)

var (
	wanted = flag.Int("hangs", 0, "the least number of hangs to create; a hang is one producer in one partition")
	seed   = flag.Uint64("seed", 1, "selects the brokers, partitions and outcomes")
)

const kill, pause, killTwice = "kill", "pause", "kill twice"

// producersByLibrary favours librdkafka, because only it uses version 1 on Kafka 4.
var producersByLibrary = map[string]int{"java": 6, "librdkafka": 15, "franz-go": 6}

type run struct {
	t         *testing.T
	cluster   *kafka.Cluster
	kafka3    bool
	client    *kgo.Client
	admin     *kadm.Client
	libraries map[string]library
	random    *rand.Rand
	dir       string         // has the program and the backups
	counts    map[string]int // of hangs, by library and result
	version1  unknownShare
	hangs     int
	checked   int // records
}

func TestHangs(t *testing.T) {
	if *wanted == 0 {
		t.Skip("not run: use make hangs")
	}
	r := &run{t: t, kafka3: strings.HasPrefix(kafka.Version(t), "3."), random: rand.New(rand.NewPCG(*seed, 0)), dir: t.TempDir(), counts: make(map[string]int)}
	faults, minISR := []string{kill, pause, killTwice}, "2"
	if r.kafka3 {
		faults, minISR = []string{kill}, "1"
	}
	r.must(os.Symlink(program.Path(t), filepath.Join(r.dir, "lso-exporter")))
	r.cluster = kafka.StartFor(t, kafka.Config{Version: kafka.Version(t), Brokers: 3, Parent: kafka.InMemory(), Properties: map[string]string{
		"transaction.state.log.num.partitions": "6", "transaction.state.log.min.isr": minISR, "broker.heartbeat.interval.ms": "1000",
		"auto.leader.rebalance.enable": "false", "unclean.leader.election.interval.ms": "1000", "log.cleaner.backoff.ms": "1000",
	}})
	r.client = r.newClient()
	r.admin, r.libraries = kadm.NewClient(r.client), libraries(t, r.cluster.Bootstrap())
	for n := 0; (r.hangs < *wanted || n < len(faults)) && !t.Failed(); n++ {
		i, before := r.newIncident(n), r.hangs
		i.play(faults[n%len(faults)])
		i.verify(i.followAdvice())
		t.Logf("%s: %s, %d hangs", i.topic, faults[n%len(faults)], r.hangs-before)
	}
	for _, label := range slices.Sorted(maps.Keys(r.counts)) {
		t.Logf("%4d %s", r.counts[label], label)
	}
	t.Logf("%d hangs, %d records checked", r.hangs, r.checked)
	r.version1.check(t)
}

func (r *run) must(err error) {
	r.t.Helper()
	if err != nil {
		r.t.Fatal(err)
	}
}

func (r *run) await(what string, done func() bool) {
	r.t.Helper()
	kit.Until(r.t, 5*time.Minute, 500*time.Millisecond, what, done)
}

func (r *run) newClient(options ...kgo.Opt) *kgo.Client {
	client, err := kgo.NewClient(append(options, kgo.SeedBrokers(r.cluster.Bootstrap()...), kgo.MetadataMinAge(100*time.Millisecond),
		kgo.RetryTimeout(2*time.Second), kgo.RequestTimeoutOverhead(3*time.Second))...)
	r.must(err)
	r.t.Cleanup(client.Close)
	return client
}

// shell runs a command line and returns its standard output and exit status.
func (r *run) shell(line string) (string, int) {
	cmd := exec.CommandContext(r.t.Context(), "sh", "-c", line)
	var problems strings.Builder
	cmd.Dir, cmd.Env, cmd.Stderr = r.dir, append(os.Environ(), "PATH="+r.dir+":"+os.Getenv("PATH")), &problems
	out, _ := cmd.Output()
	if problems.Len() > 0 {
		r.t.Logf("%s\n%.400s", line, problems.String())
	}
	return string(out), cmd.ProcessState.ExitCode()
}

// hang is one producer's open transaction in one partition.
type hang struct {
	partition int32
	start     int64
}

// open asks the leaders for the open transactions.
func (i *incident) open() map[hang]bool {
	var set kadm.TopicsSet
	all, _ := i.partitions()
	set.Add(i.topic, all...)
	described, err := i.admin.DescribeProducers(i.t.Context(), set)
	i.must(err)
	open := make(map[hang]bool)
	described.EachProducer(func(p kadm.DescribedProducer) {
		if p.CurrentTxnStartOffset >= 0 {
			open[hang{p.Partition, p.CurrentTxnStartOffset}] = true
		}
	})
	return open
}

var applyFlags = regexp.MustCompile(`To apply the plan, add (.*)`)

// followAdvice runs diagnose, its command, and that command with the flags it prints. It
// returns the values that stay open because their outcome is unknown.
func (i *incident) followAdvice() (unresolved map[string]bool) {
	open, connection := i.open(), "--bootstrap-server "+strings.Join(i.cluster.Bootstrap(), ",")
	i.hangs += len(open)
	if len(open) == 0 {
		return nil
	}
	out, _ := i.shell("lso-exporter diagnose --output json " + connection)
	var report diagnose.Report
	i.must(json.Unmarshal([]byte(out), &report))
	var commands []string
	listed, unknown := make(map[hang]bool), make(map[hang]bool)
	stoppedEarly := make(map[hang]bool) // diagnose has a time limit, so repair may know more
	for _, t := range report.Transactions {
		commands = append(commands, t.Commands...)
		result := string(t.Outcome)
		if t.Merged {
			result = "merged"
		}
		for _, p := range t.Partitions {
			if t.Verdict != lag.Hanging {
				i.t.Fatalf("want the verdict hanging: %+v", t)
			}
			h := hang{p.Partition, int64(*p.StartOffset)}
			listed[h], unknown[h] = true, result == "unknown"
			stoppedEarly[h] = strings.Contains(strings.Join(t.Evidence, " "), "The reads stopped early")
			i.count(t.TransactionalID, result)
		}
	}
	commands = slices.Compact(commands)
	if len(commands) != 1 || !maps.Equal(listed, open) {
		i.t.Fatalf("diagnose lists %d of %d hangs, with the commands %q", len(listed), len(open), commands)
	}
	plan, _ := i.shell(commands[0])
	if flags := applyFlags.FindStringSubmatch(plan); flags != nil {
		i.shell(commands[0] + " " + strings.Replace(flags[1], "FILE", i.topic+".jsonl", 1))
	}
	left := i.open()
	for h := range open {
		if left[h] && !unknown[h] {
			i.t.Errorf("%+v is still open, although its outcome is known:\n%s", h, plan)
		} else if unknown[h] && !left[h] && !stoppedEarly[h] {
			i.t.Errorf("%+v was ended, although its outcome is unknown:\n%s", h, plan)
		}
	}
	if len(left) == 0 {
		return nil
	}
	return i.resolve(connection)
}

// resolve ends the unknown transactions as an operator would who has the application's
// log. The true marker must be accepted. It returns the values of those that have no
// true marker.
func (i *incident) resolve(connection string) (unresolved map[string]bool) {
	repair, file := fmt.Sprintf("lso-exporter repair %s --topic %s", connection, i.topic), i.topic+"-unknown.jsonl"
	i.shell(repair + " --save --backup " + file)
	saved, err := backup.Open(filepath.Join(i.dir, file))
	i.must(err)
	defer saved.Close()
	truth := make(map[string]lag.Outcome)
	i.eachValue(func(_ *transaction, value string, outcome lag.Outcome) { truth[value] = outcome })
	unresolved = make(map[string]bool)
	for n, t := range saved.Transactions {
		var records []backup.Record
		for r, err := range t.Records {
			i.must(err)
			records = append(records, r)
		}
		first := truth[string(records[0].Value)]
		choice := map[lag.Outcome]string{lag.OutcomeCommitted: "--commit", lag.OutcomeAborted: "--abort"}[first]
		if choice == "" || slices.ContainsFunc(records, func(r backup.Record) bool { return truth[string(r.Value)] != first }) {
			choice = "--abort"
			if slices.ContainsFunc(records, func(r backup.Record) bool { return r.Outcome == lag.OutcomeCommitted }) {
				choice = "--rewrite"
			}
			for _, r := range records {
				unresolved[string(r.Value)] = r.Outcome == lag.OutcomeUnknown
			}
			i.count(t.TransactionalID, unknownMerge)
		} else {
			i.countUnknown(t.TransactionalID, t.Partition, string(records[0].Value))
		}
		line := fmt.Sprintf("%s --partition %d --start-offset %d %s --producer-stopped --execute --backup %s-%d.jsonl", repair, t.Partition, t.StartOffset, choice, i.topic, n)
		if out, status := i.shell(line); status != 0 {
			i.t.Fatalf("%s failed:\n%s", line, out)
		}
	}
	return unresolved
}

func (i *incident) eachValue(visit func(t *transaction, value string, outcome lag.Outcome)) {
	for _, p := range i.producers {
		for _, t := range p.history {
			for _, values := range t.values {
				for _, v := range values {
					visit(t, v, t.outcome)
				}
			}
		}
	}
}

// verify requires each committed record once and no aborted one. If a client did not
// learn its transaction's outcome, it requires all records or none.
func (i *incident) verify(unresolved map[string]bool) {
	seen := i.consume()
	atomic := make(map[*transaction]int)
	i.eachValue(func(t *transaction, value string, outcome lag.Outcome) {
		if unresolved[value] {
			return
		}
		want := map[lag.Outcome]int{lag.OutcomeCommitted: 1}[outcome]
		if outcome == lag.OutcomeUnknown {
			if _, known := atomic[t]; !known {
				atomic[t] = min(1, seen[value])
			}
			want = atomic[t]
		}
		i.checked++
		if seen[value] != want {
			i.t.Errorf("%s is %s, but was received %d times", value, outcome, seen[value])
		}
	})
}

// consume counts the values that a read_committed consumer receives.
func (i *incident) consume() map[string]int {
	ctx := i.t.Context()
	client := i.newClient(kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.ConsumeTopics(i.topic), kgo.FetchIsolationLevel(kgo.ReadCommitted()))
	defer client.Close()
	for p := range i.replicas {
		i.must(client.ProduceSync(ctx, &kgo.Record{Topic: i.topic, Partition: int32(p), Value: []byte("end")}).FirstErr())
	}
	i.await("the last markers", func() bool { return len(i.open()) == 0 })
	seen := make(map[string]int)
	for seen["end"] < len(i.replicas) && ctx.Err() == nil {
		client.PollFetches(ctx).EachRecord(func(r *kgo.Record) { seen[string(r.Value)]++ })
	}
	return seen
}
