package main

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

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

		r.reload(shared+blue+entry("green", "BROKERS", "ledger"), reloaded)
		body := r.awaitText("/metrics", `kafka_partition_high_watermark{cluster="green",partition="0",topic="ledger"} 7`)
		if strings.Contains(body, `cluster="broken"`) || strings.Contains(body, `cluster="green",partition="0",topic="orders"`) {
			t.Errorf("series of a removed cluster or another filter:\n%s", body)
		}
		r.awaitText("/metrics", orders)
	})
}
