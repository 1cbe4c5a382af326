package recovery_test

import (
	"context"
	"encoding/json"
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
	"github.com/lso-exporter/lso-exporter/simbroker/scenario"
	"github.com/lso-exporter/lso-exporter/simbroker/scenario/simulated"
	"github.com/lso-exporter/lso-exporter/test/harness"
)

// adviceOf returns the report of diagnose and its only command.
func adviceOf(s *harness.Site) (diagnose.Report, string) {
	s.T.Helper()
	var r diagnose.Report
	s.Must(json.Unmarshal([]byte(s.Command(1, "diagnose --output json")), &r))
	var commands []string
	for _, t := range r.Transactions {
		commands = append(commands, t.Commands...)
	}
	commands = slices.Compact(commands)
	if len(commands) != 1 {
		s.T.Fatalf("want one command, got %q in %+v", commands, r.Transactions)
	}
	return r, commands[0]
}

// visible returns what a read_committed consumer receives from a partition.
func visible(s *harness.Site, topic string, partition int32) (records []*kgo.Record) {
	cl := harness.Connect(s.T, s.Cluster, kgo.FetchIsolationLevel(kgo.ReadCommitted()),
		kgo.ConsumePartitions(map[string]map[int32]kgo.Offset{topic: {partition: kgo.NewOffset().AtStart()}}))
	defer cl.Close()
	ctx, cancel := context.WithTimeout(s.T.Context(), 2*time.Second)
	defer cancel()
	for ctx.Err() == nil {
		records = append(records, cl.PollFetches(ctx).Records()...)
	}
	return records
}

func mustShow(s *harness.Site, topic string, partition int32, want ...string) {
	s.T.Helper()
	var got []string
	for _, r := range visible(s, topic, partition) {
		got = append(got, string(r.Value))
	}
	if !slices.Equal(got, want) {
		s.T.Fatalf("%s-%d shows %q, want %q", topic, partition, got, want)
	}
}

// onWallClock lets a scenario wait for the cluster's own clock.
type onWallClock struct{ simulated.InProcess }

func (onWallClock) Wait(_ context.Context, d time.Duration) error { time.Sleep(d); return nil }

// scenarios is resolved before any test changes the working directory.
var scenarios = func() string { dir, _ := os.Getwd(); return dir + "/testdata/" }()

// play runs a scenario and lets a minute pass. Its topic T1 is called NAME-t1.
func play(t *testing.T, name string) *harness.Site {
	s := &harness.Site{T: t}
	text, err := os.ReadFile(scenarios + name + ".txt")
	s.Must(err)
	story, err := scenario.Parse(path.Base(name), string(text))
	s.Must(err)
	config, err := simulated.Config(story)
	s.Must(err)
	config.Brokers = 3
	s.Cluster = harness.StartCluster(t, config)
	result, err := story.Run(t.Context(), onWallClock{simulated.New(s.Cluster)}, scenario.Options{Given: config.Properties})
	s.Must(err)
	s.Must(result.Err())
	s.Client = harness.Connect(t, s.Cluster, kgo.RecordPartitioner(kgo.ManualPartitioner()))
	s.Admin = kadm.NewClient(s.Client)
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
			harness.InDirectory(t, func(t *testing.T) {
				s := play(t, name)
				r, command := adviceOf(s)
				found := r.Transactions[0]
				outcome := string(found.Outcome)
				if found.Merged {
					outcome = "merged"
				}
				if advice := strings.ReplaceAll(strings.Join(found.Remedy, " "), "do not restart", ""); found.Verdict != "hanging" || outcome != c.outcome || regexp.MustCompile("restart|Stop|Flink").MatchString(advice) {
					t.Fatalf("want hanging and %s, got %+v", c.outcome, found)
				}
				command += " --execute --backup saved.jsonl "
				s.Command(1, command+c.refused, "refused")
				if len(visible(s, name+"-t1", 0)) > 0 {
					t.Fatal("a refused repair exposed records")
				}
				s.Command(0, command+c.flags)
				if got := len(visible(s, name+"-t1", 0)); got != c.visible {
					t.Errorf("%d records are visible, want %d", got, c.visible)
				}
			})
		})
	}
}

func TestOneCommandRepairsAnIncident(t *testing.T) {
	harness.InDirectory(t, func(t *testing.T) {
		s := harness.NewFragile(t, "")
		for _, topic := range []string{"orders", "payments"} {
			s.Create(topic, slices.Repeat([][]int32{{2}, {3}}, 3)...)
		}
		for id, how := range []kgo.TransactionEndTry{kgo.TryCommit, kgo.TryAbort, kgo.TryCommit} {
			var records []*kgo.Record
			for p := range int32(6) {
				records = append(records, harness.Record("orders", p, fmt.Sprint(id)), harness.Record("payments", p, fmt.Sprint(id)))
			}
			s.LeaveOpen(s.Writer(fmt.Sprint("app-", id)), how, records...)
		}
		live := s.Writer("live")
		s.Begin(live, "orders", 0, 1)
		time.Sleep(time.Minute)
		r, command := adviceOf(s)
		if len(r.Transactions) != 3 || len(r.Transactions[2].Partitions) != 12 || !strings.HasSuffix(command, " --all") || !strings.Contains(r.Summary, "block 12 partitions") {
			t.Fatalf("%s: %s for %+v", r.Summary, command, r.Transactions)
		}
		s.Command(0, command, "Ready: 36.", "To apply the plan, add --execute --backup FILE")
		s.Command(1, command+" --abort", "one transaction only")
		s.Command(0, "repair --transactional-id app-1", "Ready: 12.")
		s.Command(0, "repair --topic orders", "Ready: 18.")
		var plan repair.Plan
		s.Must(json.Unmarshal([]byte(s.Command(0, command+" --execute --backup saved.jsonl --output json")), &plan))
		file, err := backup.Open("saved.jsonl")
		s.Must(err)
		defer file.Close()
		saved := file.Transactions
		if len(plan.Transactions) != 36 || !plan.Transactions[35].Done || len(saved) != 36 {
			t.Fatalf("%d repaired and %d saved", len(plan.Transactions), len(saved))
		}
		mustShow(s, "payments", 5, "0", "2")
		s.End(live, kgo.TryCommit)
		mustShow(s, "orders", 0, "0", "2", "v")
		s.Command(0, command+" --execute --backup saved.jsonl", "Nothing to repair")
		s.Command(1, "restore --backup saved.jsonl --execute", "already visible", "was aborted")
	})
}

// The repair guide's exercise ends as the guide says.
func TestRepairExercise(t *testing.T) {
	harness.InDirectory(t, func(t *testing.T) {
		s := play(t, "../../docs/guides/hanging-commit")
		s.Command(0, "repair --all", "Outcome: committed", "wrote to no other partition", "Ready: 1.")
		s.Command(0, "repair --all --execute --backup saved.jsonl", "Wrote the COMMIT marker")
		if got := len(visible(s, "hanging-commit-t1", 0)); got != 3 {
			t.Errorf("%d records are visible, want 3", got)
		}
	})
}

// A plan that does nothing gives a reason that matches the request.
func TestPlansExplainWhyNothingHappens(t *testing.T) {
	harness.InDirectory(t, func(t *testing.T) {
		s := harness.NewFragile(t, "")
		s.Create("orders", harness.Fragile)
		s.Command(0, "repair --all --save --backup saved.jsonl", "Nothing to save: no open transaction")
		old := harness.Connect(t, s.Cluster, kgo.TransactionalID("old"), kgo.MaxVersions(kversion.V3_9_0()))
		s.Begin(old, "orders", 0, 1)
		s.End(old, kgo.TryAbort)
		s.LeaveOpen(old, kgo.TryAbort, harness.Record("orders", 0, "withdrawn"))
		s.Command(1, "repair --transactional-id old --transactional-id odl", `no coordinator knows the transactional ID "odl"`)
		s.Command(0, "repair --topic orders --partition 0 --start-offset 0", "no transaction is open at offset 0")
		s.Command(0, "repair --all", "Not ready: the epoch would not fence", "Refused: 0.")
		s.Command(0, "repair --all --save --backup saved.jsonl")
		s.Command(0, "restore --backup saved.jsonl", "the transaction was aborted")
	})
}

// A transaction that cannot be repaired does not hold up the others.
func TestRepairListsWhatItLeaves(t *testing.T) {
	harness.InDirectory(t, func(t *testing.T) {
		s := harness.NewFragile(t, "")
		const topic = "orders"
		s.Create(topic, harness.Fragile)
		old := harness.Connect(t, s.Cluster, kgo.TransactionalID("old"), kgo.MaxVersions(kversion.V3_9_0()))
		s.Begin(old, topic, 0, 1)
		s.End(old, kgo.TryAbort) // under version 1, this one can have written late
		s.LeaveOpen(old, kgo.TryCommit, harness.Record(topic, 0, "record"))
		s.LeaveOpen(s.Writer("behind"), kgo.TryCommit, harness.Record(topic, 0, "v"))
		s.Command(1, "repair --all --execute --backup saved.jsonl", "Refused: the outcome is unknown", "Wrote the COMMIT marker")
		s.Command(1, "repair --all --execute --backup saved.jsonl --commit --producer-stopped", "never overwritten")
		s.Command(0, "repair --all --execute --backup second.jsonl --commit --producer-stopped")
		mustShow(s, topic, 0, "record", "v")
	})
}

// The producer's next transaction has written to the partition and is still open.
func TestSavedRecordsSurviveALiveAbort(t *testing.T) {
	harness.InDirectory(t, func(t *testing.T) {
		s := harness.NewFragile(t, "")
		s.Create("orders", harness.Fragile)
		cl := s.Writer("app")
		s.LeaveOpen(cl, kgo.TryCommit, harness.Record("orders", 0, "paid"))
		s.Begin(cl, "orders", 0, 150)
		time.Sleep(2 * time.Minute)
		_, save := adviceOf(s)
		s.Command(0, save, "open-0-0-0.jsonl: 151")
		s.Command(1, "repair --topic orders --partition 0 --execute --backup x --abort --producer-stopped", "refused")
		s.Command(1, "restore --execute --backup open-0-0-0.jsonl", "has not ended")
		s.End(cl, kgo.TryAbort)
		time.Sleep(time.Second)
		s.Command(0, "restore --execute --backup open-0-0-0.jsonl", "Records restored: 1", "Skipped 150: the transaction was aborted")
		mustShow(s, "orders", 0, "paid")
	})
}

func TestRepairAfterDeletedRecords(t *testing.T) {
	harness.InDirectory(t, func(t *testing.T) {
		s := harness.NewFragile(t, "")
		s.Create("orders", harness.Fragile, harness.Fragile)
		first, second := s.Writer("first"), s.Writer("second")
		s.Begin(second, "orders", 0, 1)
		s.LeaveOpen(first, kgo.TryCommit, harness.Record("orders", 0, "deleted"), harness.Record("orders", 0, "a"), harness.Record("orders", 1, "deleted"))
		s.Must(second.ProduceSync(t.Context(), harness.Record("orders", 0, "b")).FirstErr())
		s.EndOffline(second, kgo.TryCommit)
		_, err := s.Admin.DeleteRecords(t.Context(), kadm.Offsets{"orders": {0: {Topic: "orders", At: 2}, 1: {Topic: "orders", Partition: 1, At: 1}}})
		s.Must(err)
		s.Command(1, "repair --topic orders --partition 0 --execute --backup 1", "Wrote the COMMIT marker", "while they hung")
		s.Command(1, "repair --topic orders --partition 0 --execute --backup 2", "Wrote the COMMIT marker", "while they hung")
		s.Command(0, "repair --topic orders --partition 1 --execute --backup 3", "no marker affects any record", "Wrote the ABORT marker")
		s.Must(s.Client.ProduceSync(t.Context(), harness.Record("orders", 1, "next")).FirstErr())
		mustShow(s, "orders", 0, "a", "b")
		mustShow(s, "orders", 1, "next")
	})
}

// Kafka 2.8 describes producers, but not transactions.
func TestAdviceWithoutTransactionAPIs(t *testing.T) {
	harness.InDirectory(t, func(t *testing.T) {
		s := harness.NewFragile(t, "kafka-2.8")
		s.Create("orders", harness.Fragile)
		s.LeaveOpen(s.Writer("app"), kgo.TryAbort, harness.Record("orders", 0, "v"))
		time.Sleep(20 * time.Minute)
		r, command := adviceOf(s)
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
		s.Command(0, dryRun, "Write the ABORT marker", "Dry run")
		if text := s.Command(1, "diagnose"); !strings.Contains(text, "\n    "+dryRun+"\n  2. ") {
			t.Errorf("step 1 lacks its command:\n%s", text)
		}
		s.Command(0, save, "Records saved to open-e52ffdee-0-0-0.jsonl: 1")
		s.Command(0, "repair --all --execute --backup saved.jsonl --producer-stopped", "Wrote the ABORT marker")
		s.Command(0, "restore --backup saved.jsonl --include aborted --execute")
		mustShow(s, "orders", 0, "v")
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
func killAfter(s *harness.Site, requests int, line string) bool {
	stop, die := context.WithCancel(context.Background())
	defer die()
	left := new(atomic.Int64)
	left.Store(int64(requests))
	release := harness.Intercept(func(conn net.Conn, _ string) net.Conn { return mortalConn{conn, left, die} })
	defer release()
	s.Run(stop, line)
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
				harness.InDirectory(t, func(t *testing.T) {
					s := harness.NewFragile(t, "")
					s.Create("orders", harness.Fragile, harness.Fragile)
					cl := s.Writer("app")
					s.LeaveOpen(cl, kgo.TryCommit, harness.Record("orders", 0, "a"), harness.Record("orders", 0, "a"), harness.Record("orders", 1, "b"))
					s.LeaveOpen(cl, kgo.TryAbort, harness.Record("orders", 0, "x"))
					if c.prepare != "" {
						s.Command(0, c.prepare)
						s.Must(cl.BeginTransaction())
						s.Must(cl.ProduceSync(t.Context(), harness.Record("orders", 0, "x"), harness.Record("orders", 1, "x")).FirstErr())
						s.End(cl, kgo.TryAbort)
						time.Sleep(time.Second)
					}
					died = killAfter(s, requests, c.killed)
					if status, stdout, stderr := s.Run(t.Context(), c.again); status != 0 && (c.prepare == "" || !strings.Contains(stdout+stderr, "already")) {
						t.Fatalf("killed after %d requests, the second run failed:\n%s%s", requests, stdout, stderr)
					}
					mustShow(s, "orders", 0, "a", "a")
					mustShow(s, "orders", 1, "b")
				})
				if !died {
					t.Logf("the command ends within %d requests", requests)
				}
			}
		})
	}
}
