//go:build linux

package frameworks

import (
	"encoding/json"
	"fmt"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/prometheus/common/model"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/lso-exporter/lso-exporter/diagnose"
	"github.com/lso-exporter/lso-exporter/test/internal/promapi"
)

const (
	retentionNear     = "KafkaGroupRetentionNear"
	retentionImminent = "KafkaGroupRetentionImminent"
	skipped           = "KafkaGroupSkippedRecords"

	// leastNotice is how long before a loss its alerts must fire.
	leastNotice = 2 * time.Minute
	// The page's margin is a third of the retention.
	shortRetention = 3 * (leastNotice + latency)
)

// Four Streams applications with repartition topics form a pipeline. A transaction blocks the
// second one until its records expire, and retention overtakes a slow consumer.
func TestForecasts(t *testing.T) {
	s := newSite(t, "clients")
	t.Parallel()
	stages := []string{"stage-0", "stage-1", "stage-2", "stage-3"}
	s.startTraffic(stages)
	s.shortenRetention("input", "stage-0")
	prometheus := s.startMonitoring()
	s.clients("stages", stages...)
	s.readSlowly("slow", "input")
	s.awaitOutput(stages)

	time.Sleep(time.Minute)
	held := s.block("stage-0", "root")
	time.Sleep(3 * time.Minute)
	s.checkRoot("stage-3-reader", "root", 3)

	deleted := s.awaitDeletion("stage-0", held)
	s.checkDeadline(prometheus, "stage-1", "stage-0", deleted)
	of := func(fired []firing, name, group string) int {
		return slices.IndexFunc(fired, func(f firing) bool { return f.name == name && f.subject == group })
	}
	s.await("the slow consumer's skip", func() bool { return of(s.firings(prometheus), skipped, "slow") >= 0 })

	fired := s.firings(prometheus)
	for _, f := range fired {
		t.Logf("%-31s %-15s from %s", f.name, f.subject, f.from.Format(time.TimeOnly))
		if slices.Contains([]string{"stage-0", "stage-2", "stage-3"}, f.subject) && strings.HasPrefix(f.name, "KafkaGroup") {
			t.Errorf("false alert %s for %s", f.name, f.subject)
		}
	}
	for group, loss := range map[string]time.Time{"stage-1": deleted, "slow": fired[of(fired, skipped, "slow")].from} {
		for _, name := range []string{retentionNear, retentionImminent} {
			if i := of(fired, name, group); i < 0 || loss.Sub(fired[i].from) < leastNotice {
				t.Errorf("%s did not raise %s %v before its loss at %s", group, name, leastNotice, loss.Format(time.TimeOnly))
			}
		}
	}
	if losses := promapi.Query[model.Vector](s.t, prometheus, `kafka_group_skipped_offsets_total{topic=~".*-repartition"} > 0`, time.Now()); len(losses) > 0 {
		t.Errorf("purges count as losses: %v", losses)
	}
	if purged := promapi.Query[model.Vector](s.t, prometheus, `kafka_partition_log_start_offset{topic=~".*-repartition"} > 0`, time.Now()); len(purged) != len(stages) {
		t.Errorf("not every repartition topic was purged: %v", purged)
	}
}

func (s *site) shortenRetention(topics ...string) {
	altered, err := kadm.NewClient(s.client()).AlterTopicConfigs(s.t.Context(), []kadm.AlterConfig{
		{Name: "retention.ms", Value: new(fmt.Sprint(shortRetention.Milliseconds()))}, {Name: "segment.ms", Value: new("10000")},
	}, topics...)
	s.must(err)
	for _, a := range altered {
		s.must(a.Err)
	}
}

// readSlowly runs a group that reads one record in ten seconds, and that resets to the end.
func (s *site) readSlowly(group, topic string) {
	ctx := s.t.Context()
	// Small fetches keep the client from buffering records that Kafka then deletes.
	cl := s.client(kgo.ConsumerGroup(group), kgo.ConsumeTopics(topic), kgo.DisableAutoCommit(),
		kgo.FetchMaxPartitionBytes(1), kgo.ConsumeResetOffset(kgo.NewOffset().AtEnd()))
	var running sync.WaitGroup
	s.t.Cleanup(running.Wait)
	running.Go(func() {
		for ctx.Err() == nil {
			_ = cl.CommitRecords(ctx, cl.PollRecords(ctx, 1).Records()...) // the next commit makes up for a failure
			time.Sleep(10 * time.Second)
		}
	})
}

// block leaves a transaction open on a topic and returns its offset.
func (s *site) block(topic, transactionalID string) int64 {
	cl := s.client(kgo.TransactionalID(transactionalID), kgo.TransactionTimeout(15*time.Minute))
	s.must(cl.BeginTransaction())
	record, err := cl.ProduceSync(s.t.Context(), &kgo.Record{Topic: topic, Value: []byte("0")}).First()
	s.must(err)
	return record.Offset
}

// checkRoot requires that diagnose follows a starved group to a transaction.
func (s *site) checkRoot(group, transactionalID string, applications int) {
	// Exit status 1 is expected, and any failure leaves invalid JSON.
	out, _ := exec.Command(s.path("lso-exporter"), "diagnose", "--kafka.brokers="+s.bootstrap, "--group="+group, "--output=json").Output()
	var report diagnose.Report
	s.must(json.Unmarshal(out, &report))
	if !slices.ContainsFunc(report.Downstream, func(d diagnose.Downstream) bool {
		groups := slices.CompactFunc(slices.Clone(d.Via), func(a, b diagnose.Hop) bool { return a.Group == b.Group })
		return d.Group == group && d.Root.TransactionalID == transactionalID && len(groups) == applications
	}) {
		s.t.Errorf("diagnose does not follow %s through %d applications to %s:\n%s", group, applications, transactionalID, out)
	}
}

// awaitDeletion returns the last time at which an offset was seen in the log.
func (s *site) awaitDeletion(topic string, offset int64) (seen time.Time) {
	admin := kadm.NewClient(s.client())
	for end := time.Now().Add(2 * shortRetention); time.Now().Before(end); time.Sleep(250 * time.Millisecond) {
		now := time.Now()
		starts, err := admin.ListStartOffsets(s.t.Context(), topic)
		s.must(err)
		if starts[topic][0].Offset > offset {
			return seen
		}
		seen = now
	}
	s.t.Fatalf("offset %d of %s was not deleted", offset, topic)
	return seen
}

// checkDeadline requires that no sweep predicted a deadline after the real deletion.
func (s *site) checkDeadline(prometheus, group, topic string, deleted time.Time) {
	latest := promapi.Query[model.Vector](s.t, prometheus, fmt.Sprintf(`max_over_time(((kafka_group_topic_retention_headroom_seconds{group=%q,topic=%q} > 0)
		+ on () lso_exporter_last_sweep_timestamp_seconds)[1h:5s])`, group, topic), deleted)
	if len(latest) != 1 {
		s.t.Fatalf("%s has no deadline on %s", group, topic)
	}
	margin := deleted.Sub(time.UnixMilli(int64(latest[0].Value * 1000)))
	s.t.Logf("the records of %s were deleted at %s, %s after the latest predicted deadline", group, deleted.Format(time.TimeOnly), margin.Round(time.Second))
	if margin < 0 {
		s.t.Error("the deadline was too late")
	}
}
