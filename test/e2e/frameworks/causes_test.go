//go:build linux

package frameworks

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/lso-exporter/lso-exporter/diagnose"
	"github.com/lso-exporter/lso-exporter/internal/testutil/matrix"
	"github.com/lso-exporter/lso-exporter/test/kit"
)

// The applications of ClientJobs.java that stop. Each copies the topic input to the topic of its name.
const (
	parser   = "parser"   // throws on the record "poison", and replaces its thread
	geocoder = "geocoder" // needs longer for the record "slow" than its transaction may take
	indexer  = "indexer"  // restores ten records per second

	inputPartitions = 3
	// indexedRecords take over eight minutes to restore, which outlasts the latest page by a minute.
	indexedRecords = 5100
)

var stoppingApplications = []string{parser, geocoder, indexer}

// onCall is an operator who has the pages and the applications' logs.
type onCall struct {
	*live
	pager   *pager
	running map[string]*os.Process // by application
	written int                    // the number of ordinary input records
}

// Three exactly-once Streams applications stop: on a poison record, during a long restore, and on a record
// that outlasts its transaction. The first step of each page leads to the cause, and loses or repeats no record.
func TestPagesLeadToTheirCauses(t *testing.T) {
	o := &onCall{live: &live{site: newSite(t, "clients")}, running: make(map[string]*os.Process)}
	t.Parallel()
	o.startApplications()

	// All earlier records are committed, so the applications stop exactly at these two.
	poison, slow := inputRecord(1, "poison"), inputRecord(2, "slow")
	o.must(o.producer.ProduceSync(t.Context(), poison, slow).FirstErr())
	o.deploy(indexer, indexer)
	stopInput := o.startInput()

	o.followRestorePage()
	o.followPoisonPage(poison)
	o.followTimeoutPage(slow)

	stopInput()
	o.awaitCatchUp()
	o.checkExactlyOnce()

	o.startInput()
	o.awaitEndOfPages()
	o.checkNotifications()
}

// startApplications returns when the applications have worked beside the exporter, and have read all input.
func (o *onCall) startApplications() {
	o.producer = o.client(kgo.RecordPartitioner(kgo.ManualPartitioner()))
	kit.Create(o.t, o.producer, kit.Sized("input", inputPartitions, 1))
	o.writeInput(indexedRecords)
	config := "applications:\n"
	for _, name := range stoppingApplications {
		kit.Create(o.t, o.producer, kit.Sized(name, inputPartitions, 1))
		config += fmt.Sprintf("  - {name: %s, groups: %[1]s, commit_interval: 10s}\n", name)
		o.running[name] = o.clients(name+"-old", name)
	}
	o.write("lso-exporter.yml", config)
	o.awaitOutput(stoppingApplications)
	o.pager, _, _ = o.monitorWith(1, "--config.file=lso-exporter.yml")
	stopInput := o.startInput()
	o.play(0.5)
	stopInput()
	o.awaitCatchUp()
}

func inputRecord(partition int, value string) *kgo.Record {
	return &kgo.Record{Topic: "input", Partition: int32(partition), Key: []byte(value), Value: []byte(value)}
}

// writeInput spreads some numbered records over the partitions.
func (o *onCall) writeInput(count int) {
	var records []*kgo.Record
	for range count {
		records = append(records, inputRecord(o.written%inputPartitions, strconv.Itoa(o.written)))
		o.written++
	}
	if err := o.producer.ProduceSync(o.t.Context(), records...).FirstErr(); err != nil && o.t.Context().Err() == nil {
		o.t.Error(err)
	}
}

// startInput writes one record per second to each partition. None is in flight once stop has returned.
func (o *onCall) startInput() (stop func()) {
	ctx, cancel := context.WithCancel(o.t.Context())
	done := make(chan struct{})
	go func() {
		defer close(done)
		for ; ctx.Err() == nil; time.Sleep(time.Second) {
			o.writeInput(inputPartitions)
		}
	}()
	stop = func() { cancel(); <-done }
	o.t.Cleanup(stop)
	return stop
}

// deploy replaces an application's process with a job, which logs to APPLICATION-new.log.
func (o *onCall) deploy(application, job string) {
	o.must(o.running[application].Signal(syscall.SIGTERM))
	o.running[application] = o.clients(application+"-new", job)
}

func (o *onCall) readLog(name string) string {
	content, err := os.ReadFile(o.path(name + ".log"))
	o.must(err)
	return string(content)
}

// awaitPage returns the next step of a group's page, and all of its text.
func (o *onCall) awaitPage(group string) (step, text string) {
	var page notice
	kit.Until(o.t, 10*time.Minute, time.Second, "the page on "+group, func() (found bool) {
		page, found = o.findPage(group, "firing")
		return found
	})
	step, _, _ = strings.Cut(page.annotations["next_step"], "Run: ")
	return step, strings.Join([]string{page.annotations["summary"], step, page.annotations["detail"]}, "\n")
}

func (o *onCall) findPage(group, status string) (notice, bool) {
	for _, n := range o.pager.received() {
		if n.receiver == "kafka-pager" && n.alert == stopped && n.subject == group && n.status == status {
			return n, true
		}
	}
	return notice{}, false
}

// followRestorePage looks in the log for the words that the page quotes, and leaves the application alone.
func (o *onCall) followRestorePage() {
	step, _ := o.awaitPage(indexer)
	o.checkFirst(step, "restor", "restart", "skip")
	quoted := regexp.MustCompile(`"(.+?)"`).FindStringSubmatch(step)
	if quoted == nil {
		o.t.Fatalf("the step quotes no words to look for: %s", step)
	}
	log := o.readLog(indexer + "-new")
	progress := regexp.MustCompile(regexp.QuoteMeta(quoted[1])+".*").FindAllString(log, -1)
	if len(progress) == 0 || strings.Count(log, "Restored and ready to run") == inputPartitions {
		o.t.Fatalf("the log of %s shows no restore at the time of its page", indexer)
	}
	o.t.Logf("the log of %s has: %s", indexer, progress[len(progress)-1])
}

// followPoisonPage looks for an exception at the page's offsets, and deploys a fix.
func (o *onCall) followPoisonPage(poison *kgo.Record) {
	step, text := o.awaitPage(parser)
	o.checkFirst(text, "abort", "rebalanc")
	o.checkFirst(step, "exception", "rebalanc", "restart", "skip")
	o.checkPosition(text, poison)
	exception := fmt.Sprintf("topic=input, partition=%d, offset=%d\n", poison.Partition, poison.Offset)
	if !strings.Contains(o.readLog(parser+"-old"), exception) {
		o.t.Errorf("the log of %s has no exception with %s", parser, exception)
	}
	o.deploy(parser, "parser-fixed")
}

// followTimeoutPage raises the timeout. Streams' log does not name it, and only says that the thread was fenced.
func (o *onCall) followTimeoutPage(slow *kgo.Record) {
	step, text := o.awaitPage(geocoder)
	o.checkFirst(text, "timing out", "rebalanc")
	o.checkFirst(step, "transaction.timeout.ms", "rebalanc", "restart", "skip")
	o.checkPosition(text, slow)
	o.deploy(geocoder, "geocoder-fixed")
}

// checkFirst requires that a text has a word, and none of some misleading words before it.
func (o *onCall) checkFirst(text, word string, misleading ...string) {
	o.t.Helper()
	before, _, found := strings.Cut(strings.ToLower(text), word)
	if !found || slices.ContainsFunc(misleading, func(m string) bool { return strings.Contains(before, m) }) {
		o.t.Errorf("want %q before any of %q in: %s", word, misleading, text)
	}
}

// checkPosition requires that a page has the partition and offset of a record.
func (o *onCall) checkPosition(text string, r *kgo.Record) {
	o.t.Helper()
	position := fmt.Sprintf(`\b(%d at (offset )?%d|offset %[2]d of partition %[1]d)\b`, r.Partition, r.Offset)
	if !regexp.MustCompile(position).MatchString(text) {
		o.t.Errorf("the page lacks offset %d of partition %d:\n%s", r.Offset, r.Partition, text)
	}
}

func (o *onCall) awaitCatchUp() {
	for _, group := range stoppingApplications {
		o.wait(0, "--group="+group, "--max-lag=0s", "--timeout=4m")
	}
}

// awaitEndOfPages requires that the exporter soon has no critical alert.
func (o *onCall) awaitEndOfPages() {
	kit.Await(o.t, 3*time.Minute, time.Second, func() (lasting string) {
		resp, err := http.Get("http://" + o.pager.exporters[0] + "/api/v1/alerts")
		o.must(err)
		defer resp.Body.Close()
		var alerts struct{ Items []diagnose.Alert }
		o.must(json.NewDecoder(resp.Body).Decode(&alerts))
		for _, a := range alerts.Items {
			if a.Severity == "critical" && a.State != "ended" {
				lasting += fmt.Sprintf("%s of %s is still %s. ", a.Name, a.Application, a.State)
			}
		}
		return lasting
	})
	o.t.Logf("%v the exporter has ended its pages", time.Since(o.began).Round(time.Second))
}

// checkExactlyOnce compares each application's output with the input.
func (o *onCall) checkExactlyOnce() {
	input := o.countCommitted("input")
	if want := o.written + 2; len(input) != want { // with "poison" and "slow"
		o.t.Fatalf("read %d different input records, want %d", len(input), want)
	}
	for _, topic := range stoppingApplications {
		output := o.countCommitted(topic)
		o.t.Logf("%s has %d of the %d input records", topic, len(output), len(input))
		if !maps.Equal(output, input) {
			maps.DeleteFunc(output, func(value string, count int) bool { return count == input[value] })
			o.t.Errorf("%s has lost or repeated records; the wrong counts of those that it has are %v", topic, output)
		}
	}
}

// countCommitted reads a topic to its end with read_committed, and counts each value.
func (s *site) countCommitted(topic string) map[string]int {
	ctx, cancel := context.WithTimeout(s.t.Context(), time.Minute)
	defer cancel()
	reader := s.client(kgo.ConsumeTopics(topic), kgo.KeepControlRecords())
	ends, err := kadm.NewClient(reader).ListEndOffsets(ctx, topic)
	s.must(err)
	s.must(ends.Error())
	counts, unfinished := make(map[string]int), ends[topic]
	for len(unfinished) > 0 {
		fetched := reader.PollFetches(ctx)
		s.must(fetched.Err())
		for r := range fetched.RecordsAll() {
			if !r.Attrs.IsControl() {
				counts[string(r.Value)]++
			}
			if r.Offset+1 >= unfinished[r.Partition].Offset {
				delete(unfinished, r.Partition)
			}
		}
	}
	return counts
}

// checkNotifications allows no page but those on the groups. Only a full run waits for them to resolve
// in Alertmanager, which keep_firing_for and group_interval delay by up to five minutes each.
func (o *onCall) checkNotifications() {
	if matrix.Full() {
		for _, group := range stoppingApplications {
			kit.Until(o.t, 2*keepFiring+latency, time.Second, "the page on "+group+" to resolve", func() bool {
				_, found := o.findPage(group, "resolved")
				return found
			})
		}
	}
	for _, n := range o.pager.received() {
		if n.receiver == "kafka-pager" && n.alert != stopped {
			o.t.Errorf("unwanted: %+v", n)
		}
	}
}
