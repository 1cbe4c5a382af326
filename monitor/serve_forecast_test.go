package monitor_test

import (
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/lso-exporter/lso-exporter/test/harness"
	"github.com/lso-exporter/lso-exporter/test/memnet"
)

// A slow consumer is overtaken and jumps to the end. The loss stays visible after its alert.
func TestSkippedRecordsStayVisible(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		s := harness.NewSite(t, harness.NewCluster(t))
		s.Create("orders", harness.Everywhere(1))
		s.Produce("orders", 0, 1000)
		for _, offset := range []int64{125, 130, 135} {
			s.Commit("billing", "orders", 0, offset)
			time.Sleep(30 * time.Second)
		}
		if _, err := s.Admin.DeleteRecords(t.Context(), kadm.Offsets{"orders": {0: {Topic: "orders", At: 400}}}); err != nil {
			t.Fatal(err)
		}
		s.Commit("billing", "orders", 0, 1000)
		time.Sleep(time.Minute)
		s.DiagnoseExporter("--group=billing").MustSay(t, 1, `^HELD BACK: group billing on orders probably skipped records`, `offsets 135 to 399 \(265\)`, `offsets 400 to 999 \(600\)`,
			`^    kafka-consumer-groups.sh --bootstrap-server \S+ --reset-offsets --group billing --topic orders:0 --to-offset 400 --execute$`)
		time.Sleep(10 * time.Minute)
		s.DiagnoseExporter("--group=billing").MustSay(t, 0, `^HEALTHY`)
		s.MustServe("/api/v1/incidents?group=billing", `"ending":"records_skipped"`, `"reason":"deleted","from":135,"to":400`, `"reason":"reset","from":400,"to":1000`)
		s.MustServe("/?group=billing", "skipped offsets from 135 up to 400", "<figcaption>billing on orders")
		s.MustServe("/metrics", `kafka_group_skipped_offsets_total{group="billing",reason="reset",topic="orders"} 600`)
	})
}

// A blocked group has a deadline. The page names its consumer, and ends when the printed
// retention is set.
func TestBlockedGroupHasADeadline(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		s := harness.NewSite(t, harness.NewCluster(t))
		s.Create("orders", harness.Everywhere(1))
		retain := func(ms string) {
			if _, err := s.Admin.AlterTopicConfigs(t.Context(), []kadm.AlterConfig{{Name: "retention.ms", Value: &ms}}, "orders"); err != nil {
				t.Fatal(err)
			}
		}
		retain("600000")
		s.Produce("orders", 0, 1)
		s.Commit("billing", "orders", 0, 1)
		harness.Connect(t, s.Cluster, kgo.ConsumerGroup("billing"), kgo.ConsumeTopics("orders"), kgo.DisableAutoCommit(), kgo.ClientID("worker-1"))
		s.Begin(s.Writer("import-7"), "orders", 0, 3)
		time.Sleep(7*time.Minute + 30*time.Second)
		for _, d := range []harness.Result{s.DiagnoseExporter("--group=billing"), s.Diagnose("--group=billing")} {
			d.MustSay(t, 1, `^Group billing on orders is about to lose unread records to retention`, `Assigned to worker-1 at 127\.0\.0\.1`, `records in 2 m \d+ s at the earliest`,
				`^    kafka-configs.sh --bootstrap-server \S+ --alter --entity-type topics --entity-name orders --add-config retention.ms=3600000$`)
		}
		s.MustServe("/", "; retention in 2 m")
		s.MustServe("/api/v1/groups?group=billing&topic=orders", `"hwm_lag":3`, `"backlog":0`)
		retain("3600000")
		time.Sleep(90 * time.Second)
		if d := s.DiagnoseExporter("--group=billing"); strings.Contains(d.Stdout, "kafka-configs.sh") || !strings.Contains(d.Stdout, "records in 5") {
			t.Errorf("after the extension:\n%s", d.Stdout)
		}
	})
}

// A reload that restarts the sweeps leaves no gap in the deadline.
func TestReloadKeepsTheDeadline(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		const headroom = `kafka_group_topic_retention_headroom_seconds{group="billing",topic="orders"}`
		r := harness.NewReloading(t, harness.NewCluster(t), harness.ReloadBase)
		r.Create("orders", harness.Everywhere(1))
		r.Produce("orders", 0, 10)
		r.Commit("billing", "orders", 0, 1)
		r.Await(func(p harness.Samples) string {
			if p[headroom] == 0 {
				return headroom
			}
			return ""
		})
		r.Reload(harness.ReloadBase+"topics: {exclude: other}\n", harness.Reloaded)
		for i := range 12 {
			if r.Scrape()[headroom] == 0 {
				t.Fatalf("scrape %d after the reload lacks %s", i, headroom)
			}
			time.Sleep(250 * time.Millisecond)
		}
	})
}
