package recovery_test

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"flag"
	"fmt"
	"maps"
	"net"
	"os"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/internal/testutil/matrix"
	"github.com/lso-exporter/lso-exporter/test/harness"
)

var protocolStride = flag.Int("stride", 0, "check every case of the restore protocol at every Nth step; 0 runs a sample of the cases")

// stepper holds one command before each of its requests. It knows the command by its client ID.
type stepper struct {
	// before reports whether to pause before a request. The command pauses once at most.
	before          func(kmsg.Key) bool
	paused, resumed chan struct{}
	held, dead      atomic.Bool
}

const steppedClient = "stepped"

type steppedConn struct {
	net.Conn
	*stepper
}

func (c steppedConn) Write(frame []byte) (int, error) {
	const keyAt, clientIDAt = 4, 14
	if len(frame) < clientIDAt || !bytes.HasPrefix(frame[clientIDAt:], []byte(steppedClient)) {
		return c.Conn.Write(frame)
	}
	if !c.held.Load() && c.before(kmsg.Key(binary.BigEndian.Uint16(frame[keyAt:]))) && !c.held.Swap(true) {
		close(c.paused)
	}
	if c.held.Load() {
		<-c.resumed
	}
	if c.dead.Load() {
		return 0, net.ErrClosed
	}
	return c.Conn.Write(frame)
}

// interrupt runs a command, and an event before the first request that before selects. The
// event can kill the command. reached is false if the command ended first.
func interrupt(s *harness.Site, line string, before func(kmsg.Key) bool, event func(kill func())) (status int, output string, reached bool) {
	stop, cancel := context.WithCancel(context.Background())
	defer cancel()
	st := &stepper{before: before, paused: make(chan struct{}), resumed: make(chan struct{})}
	release := harness.Intercept(func(conn net.Conn, _ string) net.Conn { return steppedConn{conn, st} })
	defer release()
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		var stdout, stderr string
		status, stdout, stderr = s.Run(stop, line+" --kafka.client-id "+steppedClient)
		output = stdout + stderr
	}()
	select {
	case <-ended:
	case <-st.paused:
		reached = true
		event(func() { st.dead.Store(true); cancel() })
		close(st.resumed)
		<-ended
	}
	return status, output, reached
}

// atStep selects a request by its position among those that read or change a log or a
// transaction.
func atStep(step int) func(kmsg.Key) bool {
	var seen atomic.Int64
	return func(key kmsg.Key) bool {
		static := slices.Contains([]kmsg.Key{kmsg.ApiVersions, kmsg.Metadata, kmsg.FindCoordinator, kmsg.DescribeConfigs}, key)
		return !static && seen.Add(1) == int64(step)+1
	}
}

// job is what the command has to do.
type job string

const (
	restoring  job = "restore"
	rewriting  job = "rewrite"
	committing job = "commit"  // the hangs have only committed records
	delivering job = "deliver" // they are aborted, and only the exporter has their proof
)

// shape is the state of a partition before the command.
type shape struct {
	job              job
	compacted, equal bool
	producers        int
	// streamed: the backup comes on standard input, and there is no room for a copy.
	streamed bool
}

// trial is one history with its oracle.
type trial struct {
	*harness.Site
	shape
	exporter *harness.Site
	hanging  []*kgo.Client
	// committed has the applications' committed records, oldest first.
	committed []*kgo.Record
	// exposed: a producer's own commit may have delivered its aborted record.
	exposed bool
	began   time.Time
}

func (tr *trial) record(key, value string) *kgo.Record {
	if tr.equal {
		key, value = "shared", "equal"
	}
	r := harness.Keyed(key, value)
	r.Timestamp = tr.began
	return r
}

// newTrial lets each producer commit two records and abort one, all without markers. The
// producers' records alternate. An exporter then sees the hangs. For a restore and a delivery, they
// are aborted afterwards.
func newTrial(t *testing.T, sh shape) *trial {
	tr := &trial{Site: harness.NewFragile(t, ""), shape: sh, began: time.Now()}
	tr.Create("orders", harness.Fragile)
	if sh.compacted {
		tr.Configure("orders", "cleanup.policy", "compact")
	}
	for n := range sh.producers {
		tr.hanging = append(tr.hanging, tr.Writer(fmt.Sprint("app-", n)))
	}
	tr.loseMarkers(kgo.TryCommit, func(n int) *kgo.Record { return tr.record("shared", fmt.Sprint("shared-", n)) },
		func(n int) *kgo.Record { return tr.record(fmt.Sprint("own-", n), fmt.Sprint("own-", n)) })
	if sh.job != committing {
		tr.loseMarkers(kgo.TryAbort, func(int) *kgo.Record { return harness.Keyed("shared", "withdrawn") })
	}
	tr.exporter = harness.NewSite(t, tr.Cluster, "--collector.groups=false", "--collector.audit=false")
	tr.exporter.AwaitText("/api/v1/proofs", fmt.Sprint("app-", sh.producers-1))
	if sh.job == restoring {
		tr.Command(0, "repair --all --save --backup saved.jsonl")
	}
	if sh.job == restoring || sh.job == delivering {
		abortByHand(tr.Site, "orders")
	}
	if sh.streamed {
		withoutScratch(t)
		tr.saveToStdin()
		mustRefuseDamage(tr.Site, tr.line(""), tr.Stdin)
	}
	return tr
}

// saveToStdin saves the backup that the next commands read.
func (tr *trial) saveToStdin() {
	if tr.job == restoring {
		saved, err := os.ReadFile("saved.jsonl")
		tr.Must(err)
		tr.Stdin = string(saved)
	} else if status, saved, _ := tr.Run(tr.T.Context(), dryRunOf(tr.line(""))); status == 0 {
		tr.Stdin = saved
	}
}

func (tr *trial) loseMarkers(how kgo.TransactionEndTry, rounds ...func(producer int) *kgo.Record) {
	for _, cl := range tr.hanging {
		tr.Must(cl.BeginTransaction())
	}
	for _, next := range rounds {
		for n, cl := range tr.hanging {
			r := next(n)
			tr.Must(cl.ProduceSync(tr.T.Context(), r).FirstErr())
			if how == kgo.TryCommit {
				tr.committed = append(tr.committed, r)
			}
		}
	}
	tr.Must(errors.Join(tr.Cluster.Stop(2), tr.Cluster.Stop(3)))
	for _, cl := range tr.hanging {
		tr.End(cl, how)
	}
	time.Sleep(2 * time.Second)
	tr.Must(errors.Join(tr.Cluster.Start(3), tr.Cluster.Start(2)))
	time.Sleep(10 * time.Second)
}

func (tr *trial) line(backup string) string {
	saved := "saved.jsonl"
	if tr.streamed {
		backup, saved = "-", "-"
	}
	if tr.job != restoring {
		return "repair --all --execute --proof " + tr.exporter.URL + " --backup=" + backup
	}
	return "restore --execute --backup=" + saved
}

func (tr *trial) commitRecord(cl *kgo.Client, r *kgo.Record) {
	tr.Must(cl.BeginTransaction())
	tr.Must(cl.ProduceSync(tr.T.Context(), r).FirstErr())
	tr.End(cl, kgo.TryCommit)
	tr.committed = append(tr.committed, r)
}

// otherRun runs the command for the first or the last of the records.
func (tr *trial) otherRun(first bool) {
	producer, selection := tr.producers-1, "--source-topic orders --from 1"
	if first {
		producer, selection = 0, "--to 0"
	}
	if tr.job != restoring {
		selection = fmt.Sprint("--transactional-id app-", producer)
		tr.Run(tr.T.Context(), "repair --execute --backup other.jsonl --proof "+tr.exporter.URL+" "+selection)
		return
	}
	tr.Run(tr.T.Context(), tr.line("")+" "+selection)
}

// After killAndCommit, a second run can find nothing to repair. The killed run's transaction then
// holds the LSO for killedRunLasts, which is its timeout.
const (
	killAndCommit  = "kill, and hanging producer commits"
	killedRunLasts = 5 * time.Minute
)

// events return the backup file for a rerun of repair.
var events = map[string]func(tr *trial, kill func()) string{
	"plain write": func(tr *trial, _ func()) string {
		r := tr.record("shared", "new")
		tr.Must(tr.Client.ProduceSync(tr.T.Context(), r).FirstErr())
		tr.committed = append(tr.committed, r)
		return "saved.jsonl"
	},
	"transactional write": func(tr *trial, _ func()) string {
		tr.commitRecord(tr.Writer("other"), tr.record("shared", "new"))
		return "saved.jsonl"
	},
	"hanging producer commits": func(tr *trial, _ func()) string {
		tr.commitRecord(tr.hanging[0], harness.Keyed("shared", "next"))
		tr.exposed = tr.job == rewriting
		return "again.jsonl"
	},
	"hanging producer aborts": func(tr *trial, _ func()) string {
		abortNext(tr.Site, tr.hanging[0])
		return "again.jsonl"
	},
	"kill, and hanging producer aborts": func(tr *trial, kill func()) string {
		kill()
		abortNext(tr.Site, tr.hanging[0])
		return "again.jsonl"
	},
	killAndCommit: func(tr *trial, kill func()) string {
		kill()
		tr.commitRecord(tr.hanging[0], harness.Keyed("shared", "next"))
		tr.exposed = tr.job == rewriting
		return "again.jsonl"
	},
	"kill": func(_ *trial, kill func()) string {
		kill()
		return "saved.jsonl"
	},
	"kill, write and other run": func(tr *trial, kill func()) string {
		kill()
		tr.commitRecord(tr.Writer("other"), tr.record("shared", "new"))
		tr.otherRun(false)
		return "again.jsonl"
	},
	"run for the first records": func(tr *trial, _ func()) string {
		tr.otherRun(true)
		return "again.jsonl"
	},
	"run for the last records": func(tr *trial, _ func()) string {
		tr.otherRun(false)
		return "again.jsonl"
	},
}

// judge returns what is wrong with the records that a read_committed consumer receives.
// In a compacted topic, a value may be missing if its key has a newer one.
func (tr *trial) judge() error {
	want, newest := make(map[string]int), make(map[string]string)
	for _, r := range tr.committed {
		want[string(r.Value)]++
		newest[string(r.Key)] = string(r.Value)
	}
	var values []string
	got, last := make(map[string]int), make(map[string]string)
	for _, r := range visible(tr.Site, "orders", 0) {
		values = append(values, string(r.Value))
		got[string(r.Value)]++
		last[string(r.Key)] = string(r.Value)
	}
	if got["withdrawn"] > 1 || got["withdrawn"] == 1 && !tr.exposed {
		return fmt.Errorf("an aborted record was delivered: %q", values)
	}
	for _, r := range tr.committed {
		key, value := string(r.Key), string(r.Value)
		switch {
		case got[value] > want[value]:
			return fmt.Errorf("%s is duplicated: %q", value, values)
		case !tr.compacted && got[value] < want[value]:
			return fmt.Errorf("%s is lost: %q", value, values)
		case tr.compacted && last[key] != newest[key]:
			return fmt.Errorf("%s ends as %q instead of %q: %q", key, last[key], newest[key], values)
		}
	}
	return nil
}

// has reports whether an event is tried on a shape. An abort matters only while the transactions
// hang. It and the kills that are combined with the producer's marker skip the larger shapes, to
// save time.
func (sh shape) has(event string) bool {
	everywhere := event == "hanging producer commits" || !strings.Contains(event, "hanging producer")
	return everywhere || (sh.job == rewriting || sh.job == committing) && !sh.equal && sh.producers < 3
}

func shapes() (all []shape) {
	for producers := 1; producers <= 3; producers++ {
		for bits := range 4 {
			for _, j := range []job{restoring, rewriting} {
				all = append(all, shape{job: j, compacted: bits&1 != 0, equal: bits&2 != 0, producers: producers})
			}
		}
	}
	for _, j := range []job{committing, delivering} {
		all = append(all, shape{job: j, producers: 1}, shape{job: j, compacted: true, producers: 2})
	}
	for _, j := range []job{restoring, rewriting, committing, delivering} {
		all = append(all, shape{job: j, producers: 2, streamed: true})
	}
	return all
}

// Each event happens before each request of each job. Whatever state that leaves, the exporter
// must account for every committed record; the kills expose the state at each step. A command
// that succeeds must have finished the job. One that fails is run once more.
func TestRestoreProtocol(t *testing.T) {
	const sampleStride = 97              // a prime, so that the sample reaches other steps in each case
	const reportDelay = 50 * time.Second // one sweep finds a change, and the next has the result
	histories, position := 0, 0
	for _, sh := range shapes() {
		for _, name := range slices.Sorted(maps.Keys(events)) {
			if !sh.has(name) {
				continue
			}
			t.Run(fmt.Sprintf("%+v/%s", sh, name), func(t *testing.T) {
				position++
				stride := *protocolStride
				if stride <= 0 {
					stride = sampleStride
					if position%matrix.Choose(35, 5) != 0 {
						t.Skip("not run: use make protocol")
					}
				}
				step := position * position % stride
				for reached := true; reached && !t.Failed(); step += stride {
					histories++
					harness.InDirectory(t, func(t *testing.T) {
						tr, backup := newTrial(t, sh), "saved.jsonl"
						var status int
						var output string
						status, output, reached = interrupt(tr.Site, tr.line(backup), atStep(step), func(kill func()) { backup = events[name](tr, kill) })
						time.Sleep(reportDelay)
						if err := tr.account(reportOf(tr.exporter)); err != nil {
							t.Errorf("step %d: %v\n%s", step, err, output)
						}
						if status != 0 {
							if sh.streamed && backup != "saved.jsonl" {
								tr.saveToStdin()
							}
							_, stdout, stderr := tr.Run(t.Context(), tr.line(backup))
							output += "\nThe second run:\n" + stdout + stderr
						}
						if name == killAndCommit {
							time.Sleep(killedRunLasts)
						}
						if err := tr.judge(); err != nil {
							t.Errorf("step %d: %v\n%s", step, err, output)
						}
					})
				}
			})
		}
	}
	t.Logf("%d histories", histories)
}
