package command

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kversion"

	"github.com/lso-exporter/lso-exporter/diagnose"
	"github.com/lso-exporter/lso-exporter/internal/testutil/matrix"
	"github.com/lso-exporter/lso-exporter/recovery/backup"
	"github.com/lso-exporter/lso-exporter/recovery/repair"
	"github.com/lso-exporter/lso-exporter/simbroker"
	"github.com/lso-exporter/lso-exporter/simbroker/scenario"
	"github.com/lso-exporter/lso-exporter/simbroker/scenario/simulated"
)

func (s *site) must(err error) {
	s.t.Helper()
	if err != nil {
		s.t.Fatal(err)
	}
}

// command runs a command line and requires an exit status and some texts in its output.
func (s *site) command(status int, line string, texts ...string) string {
	s.t.Helper()
	got, stdout, stderr := s.start(context.Background(), line)
	if got != status || slices.ContainsFunc(texts, func(text string) bool {
		return !strings.Contains(strings.Join(strings.Fields(stdout+stderr), " "), text)
	}) {
		s.t.Fatalf("%s: status %d, want %d and %q in\n%s%s", line, got, status, texts, stdout, stderr)
	}
	return stdout
}

func (s *site) start(stop context.Context, line string) (status int, stdout, stderr string) {
	return s.startWith(stop, line, s.stdin)
}

func (s *site) startWith(stop context.Context, line, stdin string) (status int, stdout, stderr string) {
	environment := []string{"LSO_EXPORTER_KAFKA_BROKERS=" + strings.Join(s.cluster.Bootstrap(), ",")}
	r := run(stop, environment, stdin, strings.Fields(strings.TrimPrefix(line, "lso-exporter "))...)
	return r.status, r.stdout, r.stderr
}

// advice returns the report of diagnose and its only command.
func (s *site) advice() (diagnose.Report, string) {
	s.t.Helper()
	var r diagnose.Report
	s.must(json.Unmarshal([]byte(s.command(1, "diagnose --output json")), &r))
	var commands []string
	for _, t := range r.Transactions {
		commands = append(commands, t.Commands...)
	}
	commands = slices.Compact(commands)
	if len(commands) != 1 {
		s.t.Fatalf("want one command, got %q in %+v", commands, r.Transactions)
	}
	return r, commands[0]
}

// fragile are replicas that leaveOpen takes offline.
var fragile = []int32{2}

// newFragile returns a cluster whose transaction coordinator is broker 1.
func newFragile(t *testing.T, vendor string) *site {
	return newFragileWith(t, vendor, map[string]string{})
}

func newFragileWith(t *testing.T, vendor string, properties map[string]string) *site {
	properties["transaction.state.log.num.partitions"], properties["offsets.topic.num.partitions"] = "1", "1"
	cluster := startCluster(t, simbroker.Config{Vendor: vendor, Brokers: 3, Properties: properties})
	s := siteOf(t, cluster)
	s.create("__transaction_state", []int32{1})
	s.create("__consumer_offsets", fragile)
	return s
}

// leaveOpen runs a transaction whose markers are lost.
func (s *site) leaveOpen(cl *kgo.Client, how kgo.TransactionEndTry, records ...*kgo.Record) {
	s.t.Helper()
	s.must(cl.BeginTransaction())
	s.must(cl.ProduceSync(s.t.Context(), records...).FirstErr())
	s.endOffline(cl, how)
}

// endOffline ends a transaction while brokers 2 and 3 are down.
func (s *site) endOffline(cl *kgo.Client, how kgo.TransactionEndTry) {
	s.t.Helper()
	s.must(errors.Join(s.cluster.Stop(2), s.cluster.Stop(3)))
	s.end(cl, how)
	time.Sleep(2 * time.Second)
	s.must(errors.Join(s.cluster.Start(3), s.cluster.Start(2)))
	time.Sleep(10 * time.Second)
}

func record(topic string, partition int32, value string) *kgo.Record {
	return &kgo.Record{Topic: topic, Partition: partition, Value: []byte(value)}
}

// visible returns what a read_committed consumer receives from a partition.
func (s *site) visible(topic string, partition int32) (records []*kgo.Record) {
	cl := connect(s.t, s.cluster, kgo.FetchIsolationLevel(kgo.ReadCommitted()),
		kgo.ConsumePartitions(map[string]map[int32]kgo.Offset{topic: {partition: kgo.NewOffset().AtStart()}}))
	defer cl.Close()
	ctx, cancel := context.WithTimeout(s.t.Context(), 2*time.Second)
	defer cancel()
	for ctx.Err() == nil {
		records = append(records, cl.PollFetches(ctx).Records()...)
	}
	return records
}

func (s *site) mustShow(topic string, partition int32, want ...string) {
	s.t.Helper()
	var got []string
	for _, r := range s.visible(topic, partition) {
		got = append(got, string(r.Value))
	}
	if !slices.Equal(got, want) {
		s.t.Fatalf("%s-%d shows %q, want %q", topic, partition, got, want)
	}
}

// onWallClock lets a scenario wait for the cluster's own clock.
type onWallClock struct{ simulated.InProcess }

func (onWallClock) Wait(_ context.Context, d time.Duration) error { time.Sleep(d); return nil }

// scenarios is resolved before any test changes the working directory.
var scenarios = func() string { dir, _ := os.Getwd(); return dir + "/testdata/" }()

// play runs a scenario and lets a minute pass. Its topic T1 is called NAME-t1.
func play(t *testing.T, name string) *site {
	s := &site{t: t}
	text, err := os.ReadFile(scenarios + name + ".txt")
	s.must(err)
	story, err := scenario.Parse(path.Base(name), string(text))
	s.must(err)
	config, err := simulated.Config(story)
	s.must(err)
	config.Brokers = 3
	s.cluster = startCluster(t, config)
	result, err := story.Run(t.Context(), onWallClock{simulated.New(s.cluster)}, scenario.Options{Given: config.Properties})
	s.must(err)
	s.must(result.Err())
	s.client = connect(t, s.cluster, kgo.RecordPartitioner(kgo.ManualPartitioner()))
	s.admin = kadm.NewClient(s.client)
	time.Sleep(time.Minute)
	return s
}

// Each scenario once ended in a wrong marker or in lost records.
func TestFollowingTheAdvice(t *testing.T) {
	for name, c := range map[string]struct {
		outcome string
		refused string // a flag that contradicts the proof
		flags   string // what the operator adds
		visible int
	}{
		"failed-commit-then-abort":         {"aborted", "--commit", "", 0},
		"failed-abort-then-commit":         {"committed", "--abort", "", 3},
		"upgrade-within-an-epoch":          {"unknown", "", "--abort", 0},
		"commit-then-empty-abort":          {"unknown", "", "--commit --producer-stopped", 3},
		"long-commit-merged-with-abort":    {"merged", "--abort", "", 120},
		"live-transaction-without-records": {"committed", "--abort", "", 3},
	} {
		t.Run(name, func(t *testing.T) {
			inDirectory(t, func(t *testing.T) {
				s := play(t, name)
				r, command := s.advice()
				found := r.Transactions[0]
				outcome := string(found.Outcome)
				if found.Merged {
					outcome = "merged"
				}
				if advice := strings.ReplaceAll(strings.Join(found.Remedy, " "), "do not restart", ""); found.Verdict != "hanging" || outcome != c.outcome || regexp.MustCompile("restart|Stop|Flink").MatchString(advice) {
					t.Fatalf("want hanging and %s, got %+v", c.outcome, found)
				}
				command += " --execute --backup saved.jsonl "
				s.command(1, command+c.refused, "refused")
				if len(s.visible(name+"-t1", 0)) > 0 {
					t.Fatal("a refused repair exposed records")
				}
				s.command(0, command+c.flags)
				if got := len(s.visible(name+"-t1", 0)); got != c.visible {
					t.Errorf("%d records are visible, want %d", got, c.visible)
				}
			})
		})
	}
}

func TestOneCommandRepairsAnIncident(t *testing.T) {
	inDirectory(t, func(t *testing.T) {
		s := newFragile(t, "")
		for _, topic := range []string{"orders", "payments"} {
			s.create(topic, slices.Repeat([][]int32{{2}, {3}}, 3)...)
		}
		for id, how := range []kgo.TransactionEndTry{kgo.TryCommit, kgo.TryAbort, kgo.TryCommit} {
			var records []*kgo.Record
			for p := range int32(6) {
				records = append(records, record("orders", p, fmt.Sprint(id)), record("payments", p, fmt.Sprint(id)))
			}
			s.leaveOpen(s.writer(fmt.Sprint("app-", id)), how, records...)
		}
		live := s.writer("live")
		s.begin(live, "orders", 0, 1)
		time.Sleep(time.Minute)
		r, command := s.advice()
		if len(r.Transactions) != 3 || len(r.Transactions[2].Partitions) != 12 || !strings.HasSuffix(command, " --all") || !strings.Contains(r.Summary, "block 12 partitions") {
			t.Fatalf("%s: %s for %+v", r.Summary, command, r.Transactions)
		}
		s.command(0, command, "Ready: 36.", "To apply the plan, add --execute --backup FILE")
		s.command(1, command+" --abort", "one transaction only")
		s.command(0, "repair --transactional-id app-1", "Ready: 12.")
		s.command(0, "repair --topic orders", "Ready: 18.")
		var plan repair.Plan
		s.must(json.Unmarshal([]byte(s.command(0, command+" --execute --backup saved.jsonl --output json")), &plan))
		file, err := backup.Open("saved.jsonl")
		s.must(err)
		defer file.Close()
		saved := file.Transactions
		if len(plan.Transactions) != 36 || !plan.Transactions[35].Done || len(saved) != 36 {
			t.Fatalf("%d repaired and %d saved", len(plan.Transactions), len(saved))
		}
		s.mustShow("payments", 5, "0", "2")
		s.end(live, kgo.TryCommit)
		s.mustShow("orders", 0, "0", "2", "v")
		s.command(0, command+" --execute --backup saved.jsonl", "Nothing to repair")
		s.command(1, "restore --backup saved.jsonl --execute", "already visible", "was aborted")
	})
}

// The repair guide's exercise ends as the guide says.
func TestRepairExercise(t *testing.T) {
	inDirectory(t, func(t *testing.T) {
		s := play(t, "../../../../docs/guides/hanging-commit")
		s.command(0, "repair --all", "Outcome: committed", "wrote to no other partition", "Ready: 1.")
		s.command(0, "repair --all --execute --backup saved.jsonl", "Wrote the COMMIT marker")
		if got := len(s.visible("hanging-commit-t1", 0)); got != 3 {
			t.Errorf("%d records are visible, want 3", got)
		}
	})
}

// A plan that does nothing gives a reason that matches the request.
func TestPlansExplainWhyNothingHappens(t *testing.T) {
	inDirectory(t, func(t *testing.T) {
		s := newFragile(t, "")
		s.create("orders", fragile)
		s.command(0, "repair --all --save --backup saved.jsonl", "Nothing to save: no open transaction")
		old := connect(t, s.cluster, kgo.TransactionalID("old"), kgo.MaxVersions(kversion.V3_9_0()))
		s.begin(old, "orders", 0, 1)
		s.end(old, kgo.TryAbort)
		s.leaveOpen(old, kgo.TryAbort, record("orders", 0, "withdrawn"))
		s.command(1, "repair --transactional-id old --transactional-id odl", `no coordinator knows the transactional ID "odl"`)
		s.command(0, "repair --topic orders --partition 0 --start-offset 0", "no transaction is open at offset 0")
		s.command(0, "repair --all", "Not ready: the epoch would not fence", "Refused: 0.")
		s.command(0, "repair --all --save --backup saved.jsonl")
		s.command(0, "restore --backup saved.jsonl", "the transaction was aborted")
	})
}

// A transaction that cannot be repaired does not hold up the others.
func TestRepairListsWhatItLeaves(t *testing.T) {
	inDirectory(t, func(t *testing.T) {
		s := newFragile(t, "")
		const topic = "orders"
		s.create(topic, fragile)
		old := connect(t, s.cluster, kgo.TransactionalID("old"), kgo.MaxVersions(kversion.V3_9_0()))
		s.begin(old, topic, 0, 1)
		s.end(old, kgo.TryAbort) // under version 1, this one can have written late
		s.leaveOpen(old, kgo.TryCommit, record(topic, 0, "record"))
		s.leaveOpen(s.writer("behind"), kgo.TryCommit, record(topic, 0, "v"))
		s.command(1, "repair --all --execute --backup saved.jsonl", "Refused: the outcome is unknown", "Wrote the COMMIT marker")
		s.command(1, "repair --all --execute --backup saved.jsonl --commit --producer-stopped", "never overwritten")
		s.command(0, "repair --all --execute --backup second.jsonl --commit --producer-stopped")
		s.mustShow(topic, 0, "record", "v")
	})
}

// The producer's next transaction has written to the partition and is still open.
func TestSavedRecordsSurviveALiveAbort(t *testing.T) {
	inDirectory(t, func(t *testing.T) {
		s := newFragile(t, "")
		s.create("orders", fragile)
		cl := s.writer("app")
		s.leaveOpen(cl, kgo.TryCommit, record("orders", 0, "paid"))
		s.begin(cl, "orders", 0, 150)
		time.Sleep(2 * time.Minute)
		_, save := s.advice()
		s.command(0, save, "open-0-0-0.jsonl: 151")
		s.command(1, "repair --topic orders --partition 0 --execute --backup x --abort --producer-stopped", "refused")
		s.command(1, "restore --execute --backup open-0-0-0.jsonl", "has not ended")
		s.end(cl, kgo.TryAbort)
		time.Sleep(time.Second)
		s.command(0, "restore --execute --backup open-0-0-0.jsonl", "Records restored: 1", "Skipped 150: the transaction was aborted")
		s.mustShow("orders", 0, "paid")
	})
}

func TestRepairAfterDeletedRecords(t *testing.T) {
	inDirectory(t, func(t *testing.T) {
		s := newFragile(t, "")
		s.create("orders", fragile, fragile)
		first, second := s.writer("first"), s.writer("second")
		s.begin(second, "orders", 0, 1)
		s.leaveOpen(first, kgo.TryCommit, record("orders", 0, "deleted"), record("orders", 0, "a"), record("orders", 1, "deleted"))
		s.must(second.ProduceSync(t.Context(), record("orders", 0, "b")).FirstErr())
		s.endOffline(second, kgo.TryCommit)
		_, err := s.admin.DeleteRecords(t.Context(), kadm.Offsets{"orders": {0: {Topic: "orders", At: 2}, 1: {Topic: "orders", Partition: 1, At: 1}}})
		s.must(err)
		s.command(1, "repair --topic orders --partition 0 --execute --backup 1", "Wrote the COMMIT marker", "while they hung")
		s.command(1, "repair --topic orders --partition 0 --execute --backup 2", "Wrote the COMMIT marker", "while they hung")
		s.command(0, "repair --topic orders --partition 1 --execute --backup 3", "no marker affects any record", "Wrote the ABORT marker")
		s.must(s.client.ProduceSync(t.Context(), record("orders", 1, "next")).FirstErr())
		s.mustShow("orders", 0, "a", "b")
		s.mustShow("orders", 1, "next")
	})
}

// Kafka 2.8 describes producers, but not transactions.
func TestAdviceWithoutTransactionAPIs(t *testing.T) {
	inDirectory(t, func(t *testing.T) {
		s := newFragile(t, "kafka-2.8")
		s.create("orders", fragile)
		s.leaveOpen(s.writer("app"), kgo.TryAbort, record("orders", 0, "v"))
		time.Sleep(20 * time.Minute)
		r, command := s.advice()
		save, _, abort := splitAbortLine(t, command)
		advice := strings.Join(r.Transactions[0].Remedy, " ")
		if !regexp.MustCompile(`^kafka-transactions.sh .* abort --topic orders --partition 0 --producer-id \d+ --producer-epoch 0 --coordinator-epoch 0$`).MatchString(abort) ||
			!regexp.MustCompile(`(?s)transaction.max.timeout.ms .* Kafka 3.0 or later.* WARNING`).MatchString(advice) || strings.Contains(advice, "deadline") {
			t.Errorf("%s\n%s", advice, command)
		}
		if len(r.NotRead) == 0 || slices.ContainsFunc(r.NotRead, func(u diagnose.NotChecked) bool { return u.Harmless }) {
			t.Errorf("the missing APIs make the verdict unknown, but got %+v", r.NotRead)
		}
		_, dryRun, _ := strings.Cut(r.Transactions[0].Remedy[0], "\n")
		s.command(0, dryRun, "Write the ABORT marker", "Dry run")
		if text := s.command(1, "diagnose"); !strings.Contains(text, "\n    "+dryRun+"\n  2. ") {
			t.Errorf("step 1 lacks its command:\n%s", text)
		}
		s.command(0, save, "Records saved to open-e52ffdee-0-0-0.jsonl: 1")
		s.command(0, "repair --all --execute --backup saved.jsonl --producer-stopped", "Wrote the ABORT marker")
		s.command(0, "restore --backup saved.jsonl --include aborted --execute")
		s.mustShow("orders", 0, "v")
	})
}

// mortalConn is a connection of a process that dies after some requests.
type mortalConn struct {
	net.Conn
	left *atomic.Int64
	die  func()
}

func (c mortalConn) Write(b []byte) (int, error) {
	if c.left.Add(-1) < 0 {
		c.die()
		return 0, net.ErrClosed
	}
	return c.Conn.Write(b)
}

// killAfter runs a command that can send only some requests, and reports whether it died.
func (s *site) killAfter(requests int, line string) bool {
	stop, die := context.WithCancel(context.Background())
	defer die()
	left := new(atomic.Int64)
	left.Store(int64(requests))
	release := intercept(func(conn net.Conn, _ string) net.Conn { return mortalConn{conn, left, die} })
	defer release()
	s.start(stop, line)
	return left.Load() < 0
}

// The command is killed before each of its requests in turn, and then run again.
func TestKilledCommandsCanRunAgain(t *testing.T) {
	for name, c := range map[string]struct{ prepare, killed, again string }{
		"repair":          {"", "repair --all --execute --backup FILE", "repair --all --execute --backup FILE"},
		"repair, renamed": {"", "repair --all --execute --backup FILE", "repair --all --execute --backup FILE2"},
		"restore":         {"repair --all --save --backup FILE", "restore --execute --backup FILE", "restore --execute --backup FILE"},
	} {
		t.Run(name, func(t *testing.T) {
			stride := 1
			if os.Getenv("LSO_LONG") == "" {
				stride = matrix.Choose(39, 13)
			}
			for requests, died := 0, true; died && !t.Failed(); requests += stride {
				inDirectory(t, func(t *testing.T) {
					s := newFragile(t, "")
					s.create("orders", fragile, fragile)
					cl := s.writer("app")
					s.leaveOpen(cl, kgo.TryCommit, record("orders", 0, "a"), record("orders", 0, "a"), record("orders", 1, "b"))
					s.leaveOpen(cl, kgo.TryAbort, record("orders", 0, "x"))
					if c.prepare != "" {
						s.command(0, c.prepare)
						s.must(cl.BeginTransaction())
						s.must(cl.ProduceSync(t.Context(), record("orders", 0, "x"), record("orders", 1, "x")).FirstErr())
						s.end(cl, kgo.TryAbort)
						time.Sleep(time.Second)
					}
					died = s.killAfter(requests, c.killed)
					if status, stdout, stderr := s.start(t.Context(), c.again); status != 0 && (c.prepare == "" || !strings.Contains(stdout+stderr, "already")) {
						t.Fatalf("killed after %d requests, the second run failed:\n%s%s", requests, stdout, stderr)
					}
					s.mustShow("orders", 0, "a", "a")
					s.mustShow("orders", 1, "b")
				})
				if !died {
					t.Logf("the command ends within %d requests", requests)
				}
			}
		})
	}
}
