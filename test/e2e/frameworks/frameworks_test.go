//go:build linux

// Package frameworks runs Flink, Kafka Streams, Connect and Spring Kafka beside
// the exporter on a real Kafka, and checks the alerts that Prometheus raises.
// Run it with "make frameworks" and "make live". The logs stay in dist/_artifacts.
//
// Healthy jobs must raise no alert. Kills, freezes, crash loops, poison records and shared IDs must
// raise theirs, whose commands must run as printed. Forecasts are compared with real deletions, and
// pages must last through restarts. The first step of a page on Kafka Streams must lead to its cause.
// Prometheus has the default rules and an interval of 15 s.
package frameworks

import (
	"encoding/json"
	"os"
	"os/exec"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/lso-exporter/lso-exporter/diagnose"
)

// The schedule, from the moment every job has written output. The exporter knows the fast
// jobs by the time of the fault, and the run covers four cycles of the slowest.
const (
	faultAt        = 11 * time.Minute
	connectFaultAt = faultAt + 9*time.Minute
	restoreAt      = faultAt + 12*time.Minute
	endAt          = faultAt + 22*time.Minute
)

// Arguments of FlinkJobs.java and ClientJobs.java.
var (
	survivingFlink = []string{
		"flink-10s,input,10,900,HEALTHY", "flink-30s,input,30,900,HEALTHY", "flink-3m,input,180,900,HEALTHY",
		"flink-6m,input,360,900,HEALTHY", "flink-8m,input,480,900,HEALTHY", "flink-declared,input,480,900,HEALTHY",
		"flink-pooled,input,10,900,POOLING", "flink-downstream,flink-restored,10,900,HEALTHY", "flink-looping,input,10,900,CRASH_LOOP",
	}
	killedFlink      = []string{"flink-restored,input,30,900,FREEZE", "flink-expired,input,30,120,FREEZE", "flink-abandoned,input,30,900,FREEZE"}
	restoredFlink    = []string{"flink-restored,input,30,900,RESTORE", "flink-expired,input,30,120,RESTORE"}
	survivingClients = []string{"streams-healthy", "streams-poisoned", "listener-healthy", "listener-poisoned", "sender-healthy", "sender-poisoned", "sender-twins"}
)

func names(lists ...[]string) (all []string) {
	for _, jobs := range lists {
		for _, job := range jobs {
			name, _, _ := strings.Cut(job, ",")
			all = append(all, name)
		}
	}
	return all
}

func TestFrameworks(t *testing.T) {
	s := newSite(t, "clients", "flink")
	t.Parallel()
	topics := names(survivingFlink, killedFlink, survivingClients, []string{"streams-frozen", "files"})
	s.startTraffic(topics)
	s.flink("flink", survivingFlink...)
	s.clients("clients", survivingClients...)
	flink, streams, connect := s.flink("flink-killed", killedFlink...), s.clients("streams-frozen", "streams-frozen"), s.connect()
	s.awaitOutput(topics)
	// The jobs can take minutes to start. A group that appears that long after the exporter, and leaves
	// within half an hour, counts as a test and does not page.
	prometheus := s.startMonitoring("--transactions.durations=flink-declared 8m", "--groups.commit-intervals=flink-declared 8m")
	s.record("input", "flink-8m", "flink-looping", "streams-frozen", "listener-poisoned")
	l := timeline{start: time.Now()}
	at := func(offset time.Duration, event string) time.Time {
		time.Sleep(time.Until(l.start.Add(offset)))
		t.Logf("%s: %s", time.Now().Format(time.TimeOnly), event)
		return time.Now()
	}

	l.fault = at(faultAt, "inject faults")
	s.write("fault", "")
	s.must(streams.Signal(syscall.SIGSTOP))
	for _, job := range names(killedFlink) {
		s.await("the last checkpoint of "+job, func() bool { _, err := os.Stat(s.path(job + ".checkpointed")); return err == nil })
	}
	s.must(flink.Kill())

	l.connectFault = at(connectFaultAt, "kill Connect")
	s.awaitYoungTransaction("files")
	s.must(connect.Kill())
	l.deadline = s.checkAdvice("flink-restored")
	s.checkCommands(prometheus)

	at(restoreAt, "restore Flink")
	s.flink("flink-restored", restoredFlink...)

	l.end = at(endAt, "check")
	fired := s.firings(prometheus)
	l.checkRaised(t, fired)
	l.checkNoOthers(t, fired)
	s.checkOutput(int((restoreAt + endAt).Seconds() / 2))
}

// checkAdvice requires that diagnose first advises a restore, and returns the deadline.
func (s *site) checkAdvice(topic string) time.Time {
	// Exit status 1 is expected, and any failure leaves invalid JSON.
	out, _ := exec.Command(s.path("lso-exporter"), "diagnose", "--kafka.brokers="+s.bootstrap, "--topic="+topic, "--output=json").Output()
	s.write("diagnose.json", string(out))
	var report diagnose.Report
	s.must(json.Unmarshal(out, &report))
	for _, txn := range report.Transactions {
		// The first step that mentions an abort must be the warning against it.
		i := slices.IndexFunc(txn.Remedy, func(step string) bool { return strings.Contains(strings.ToLower(step), "abort") })
		if txn.Deadline != nil && i >= 0 && strings.Contains(txn.Remedy[i], "restore it from its checkpoint before the deadline") {
			return *txn.Deadline
		}
	}
	s.t.Errorf("diagnose does not advise a restore before any abort:\n%s", out)
	return time.Time{}
}

// checkOutput verifies the first n records of the restored jobs. The job that
// missed its deadline is the control: it shows that the kill put records at risk.
func (s *site) checkOutput(n int) {
	inTime, late := s.missing("flink-restored", n), s.missing("flink-expired", n)
	s.t.Logf("records lost: %d when restored before the deadline, %d after it", inTime, late)
	if inTime != 0 || late == 0 {
		s.t.Error("want no loss before the deadline, and some after it")
	}
}
