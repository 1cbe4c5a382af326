package command

import (
	"fmt"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/lso-exporter/lso-exporter/test/memnet"
)

func TestSeveralClusters(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		notKafka := serveHTTP(t, http.NotFoundHandler())
		entry := func(name, brokers, topics string) string {
			return fmt.Sprintf("  - {cluster: %s, kafka: {brokers: %s}, topics: {include: %s}}\n", name, brokers, topics)
		}
		const shared = "reload: {interval: 0s}\nsweep: {interval: 1s}\nclusters:\n"
		blue := entry("blue", "BROKERS", "orders.*")
		r := newReloading(t, newCluster(t), shared+entry("broken", `"`+notKafka+`"`, "any")+blue)
		r.create("orders", []int32{1})
		r.create("ledger", []int32{1})
		r.produce("orders", 0, 5)
		r.produce("ledger", 0, 7)

		const orders = `kafka_partition_high_watermark{cluster="blue",partition="0",topic="orders"} 5`
		if body := r.awaitText("/metrics", orders); !strings.Contains(body, `lso_exporter_last_sweep_success{cluster="broken"} 0`) {
			t.Errorf("the broken cluster is not reported:\n%s", body)
		}
		r.awaitText("/readyz", "blue: ready")
		r.awaitText("/clusters/broken/readyz", "not ready")
		r.awaitText("/clusters/blue/api/v1/topics", `"topic":"orders"`)
		r.awaitText("/api/v1/status", "use /clusters/NAME/api/")
		r.awaitText("/", `href="./clusters/blue/"`)
		r.awaitText("/", `href="./README.md"`)
		r.awaitText("/README.md", "lso-exporter manual")

		r.reload(shared+blue+entry("green", "BROKERS", "ledger"), reloaded)
		body := r.awaitText("/metrics", `kafka_partition_high_watermark{cluster="green",partition="0",topic="ledger"} 7`)
		if strings.Contains(body, `cluster="broken"`) || strings.Contains(body, `cluster="green",partition="0",topic="orders"`) {
			t.Errorf("series of a removed cluster or another filter:\n%s", body)
		}
		r.awaitText("/metrics", orders)

		// A single cluster is logged without its name, as after a start.
		r.reload(shared+entry("blue", "BROKERS", "none"), reloaded)
		if line := r.log.await(t, `topics.include and topics.exclude select none of the topics: each is one regular expression that must match the whole name (not selected: "ledger", "orders")`); line["cluster"] != nil {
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
		r := newReloading(t, newCluster(t), limit+one)
		r.create("orders", slices.Repeat([][]int32{{1}}, 100)...) // with 1,100 series
		r.produce("orders", 99, 5)
		const detail = `kafka_partition_high_watermark{cluster="blue",partition="99",topic="orders"} 5`
		r.awaitText("/metrics", detail)

		r.reload(limit+two, reloaded)
		const total = `kafka_topic_high_watermark_offsets{cluster="green",topic="orders"} 5`
		body := r.awaitText("/metrics", total)
		if samples := len(regexp.MustCompile(`(?m)^\w`).FindAllString(body, -1)); samples > 2000 || strings.Contains(body, detail) {
			t.Errorf("two clusters have %d samples:\n%s", samples, body)
		}
		r.awaitText("/clusters/blue/api/v1/partitions?topic=orders", `"partition":1,`)

		r.reload("sample_limit: 1\n"+two, reloaded)
		time.Sleep(time.Minute)
		if n := r.logged("alerts and totals alone exceed"); n != 2 {
			t.Errorf("%d warnings, want one for each cluster", n)
		}
		r.awaitText("/metrics", total)
		r.reload(two, reloaded)
		r.awaitText("/metrics", detail)
	})
}
