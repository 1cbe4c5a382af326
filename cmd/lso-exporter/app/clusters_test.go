package app_test

import (
	"fmt"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/lso-exporter/lso-exporter/test/harness"
	"github.com/lso-exporter/lso-exporter/test/memnet"
)

func TestSeveralClusters(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		notKafka := harness.ServeHTTP(t, http.NotFoundHandler())
		entry := func(name, brokers, topics string) string {
			return fmt.Sprintf("  - {cluster: %s, kafka: {brokers: %s}, topics: {include: %s}}\n", name, brokers, topics)
		}
		const shared = "reload: {interval: 0s}\nsweep: {interval: 1s}\nclusters:\n"
		blue := entry("blue", "BROKERS", "orders.*")
		r := harness.NewReloading(t, harness.NewCluster(t), shared+entry("broken", `"`+notKafka+`"`, "any")+blue)
		r.Create("orders", []int32{1})
		r.Create("ledger", []int32{1})
		r.Produce("orders", 0, 5)
		r.Produce("ledger", 0, 7)

		const orders = `kafka_partition_high_watermark{cluster="blue",partition="0",topic="orders"} 5`
		if body := r.AwaitText("/metrics", orders); !strings.Contains(body, `lso_exporter_last_sweep_success{cluster="broken"} 0`) {
			t.Errorf("the broken cluster is not reported:\n%s", body)
		}
		r.AwaitText("/readyz", "blue: ready")
		r.AwaitText("/clusters/broken/readyz", "not ready")
		r.AwaitText("/clusters/blue/api/v1/topics", `"topic":"orders"`)
		r.AwaitText("/api/v1/status", "use /clusters/NAME/api/")
		r.AwaitText("/", `href="./clusters/blue/"`)
		r.AwaitText("/", `href="./README.md"`)
		r.AwaitText("/README.md", "lso-exporter manual")

		r.Reload(shared+blue+entry("green", "BROKERS", "ledger"), harness.Reloaded)
		body := r.AwaitText("/metrics", `kafka_partition_high_watermark{cluster="green",partition="0",topic="ledger"} 7`)
		if strings.Contains(body, `cluster="broken"`) || strings.Contains(body, `cluster="green",partition="0",topic="orders"`) {
			t.Errorf("series of a removed cluster or another filter:\n%s", body)
		}
		r.AwaitText("/metrics", orders)

		// A single cluster is logged without its name, as after a start.
		r.Reload(shared+entry("blue", "BROKERS", "none"), harness.Reloaded)
		if line := r.Log.Await(t, `topics.include and topics.exclude select none of the topics: each is one regular expression that must match the whole name (not selected: "ledger", "orders")`); line["cluster"] != nil {
			t.Errorf("the last cluster is still logged by name: %v", line)
		}
	})
}

func TestClustersShareTheSampleLimit(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		const (
			one   = "reload: {interval: 0s}\nsweep: {interval: 1s}\nclusters:\n  - {cluster: blue, kafka: {brokers: BROKERS}}\n"
			two   = one + "  - {cluster: green, kafka: {brokers: BROKERS}}\n"
			limit = "sample_limit: 2000\n"
		)
		r := harness.NewReloading(t, harness.NewCluster(t), limit+one)
		r.Create("orders", slices.Repeat([][]int32{{1}}, 100)...) // with 1,100 series
		r.Produce("orders", 99, 5)
		const detail = `kafka_partition_high_watermark{cluster="blue",partition="99",topic="orders"} 5`
		r.AwaitText("/metrics", detail)

		r.Reload(limit+two, harness.Reloaded)
		const total = `kafka_topic_high_watermark_offsets{cluster="green",topic="orders"} 5`
		body := r.AwaitText("/metrics", total)
		if samples := len(regexp.MustCompile(`(?m)^\w`).FindAllString(body, -1)); samples > 2000 || strings.Contains(body, detail) {
			t.Errorf("two clusters have %d samples:\n%s", samples, body)
		}
		r.AwaitText("/clusters/blue/api/v1/partitions?topic=orders", `"partition":1,`)

		r.Reload("sample_limit: 1\n"+two, harness.Reloaded)
		time.Sleep(time.Minute)
		if n := r.Logged("alerts and totals alone exceed"); n != 2 {
			t.Errorf("%d warnings, want one for each cluster", n)
		}
		r.AwaitText("/metrics", total)
		r.Reload(two, harness.Reloaded)
		r.AwaitText("/metrics", detail)
	})
}
