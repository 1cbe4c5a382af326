package monitor_test

import (
	"fmt"
	"regexp"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/lso-exporter/lso-exporter/simbroker"
	"github.com/lso-exporter/lso-exporter/test/harness"
	"github.com/lso-exporter/lso-exporter/test/memnet"
)

// On brokers with fewer APIs than Kafka 4.3, all available data is exported:
// offsets and lags with any OffsetFetch version, and blockers if transactions
// can be described. Missing data is counted and gets no substitute value. See
// docs/reference/compatibility.md.
func TestOtherBrokers(t *testing.T) {
	const (
		missing  = `lso_exporter_errors_total{kind="api_missing"}`
		unlisted = `{age_source="producer_timestamp",coordinator="",partition="0",producer_epoch="0",producer_id="P",reason="api_missing",topic="orders",transactional_id="",verdict="unknown"}`
		ongoing  = `{age_source="coordinator",coordinator="1",partition="0",producer_epoch="0",producer_id="P",reason="none",topic="orders",transactional_id="tx",verdict="ongoing"}`
	)
	for vendor, offers := range map[string]struct {
		transactions bool   // producers can begin any
		groupType    string // as the broker reports it
		blocker      string // the expected labels of the blocking transaction
		lacking      bool   // APIs are counted as missing
	}{
		"kafka-2.8":  {true, "", unlisted, true},
		"kafka-3.0":  {true, "", ongoing, false},
		"kafka-3.9":  {true, "classic", ongoing, false},
		"kafka-4.0":  {true, "classic", ongoing, false},
		"redpanda":   {true, "", ongoing, false},
		"event-hubs": {false, "", "", true},
	} {
		t.Run(vendor, func(t *testing.T) {
			memnet.Test(t, func(t *testing.T) {
				cluster := harness.StartCluster(t, simbroker.Config{Vendor: vendor})
				s := harness.NewSite(t, cluster)
				if _, err := s.Admin.CreateTopic(t.Context(), 1, 1, nil, "orders"); err != nil {
					t.Fatal(err)
				}
				plain := harness.Connect(t, cluster, kgo.DisableIdempotentWrite())
				for range 5 {
					if err := plain.ProduceSync(t.Context(), &kgo.Record{Topic: "orders", Value: []byte("v")}).FirstErr(); err != nil {
						t.Fatal(err)
					}
				}
				for i := range 3 {
					s.Commit([]string{"billing", "settlement", "waiting"}[i], "orders", 0, []int64{2, 0, 5}[i])
				}
				hwm := 5.0
				if offers.transactions {
					s.Begin(s.Writer("tx"), "orders", 0, 2)
					hwm = 7
				}
				want := offsetsOf("orders", 0, 0, 5, hwm, hwm)
				for group, committed := range map[string]float64{"billing": 2, "settlement": 0, "waiting": 5} {
					of := fmt.Sprintf(`{group=%q,partition="0",topic="orders"}`, group)
					want["kafka_group_partition_committed_offset"+of] = committed
					want["kafka_group_partition_lso_lag"+of] = 5 - committed
					want["kafka_group_partition_hwm_lag"+of] = hwm - committed
					want[fmt.Sprintf(`kafka_group_members{group=%q}`, group)] = 0
				}
				want[fmt.Sprintf(`kafka_group_info{coordinator="1",group="billing",protocol_type="",type=%q}`, offers.groupType)] = 1
				want["lso_exporter_groups{}"] = 3
				want["lso_exporter_last_sweep_success{}"] = 1
				p := s.Await(func(p harness.Samples) string {
					if got := holds(p, "orders"); got != offers.blocker {
						return fmt.Sprintf("%s (last: %s)", offers.blocker, got)
					}
					if offers.lacking && p[missing] == 0 {
						return "an API that is missing"
					}
					return harness.Has(want)(p)
				})
				if !offers.lacking && p[missing] > 0 {
					t.Errorf("APIs that are missing: counted %v", p[missing])
				}
				if d := s.Diagnose("--wait=0s", "--group=billing"); strings.Contains(d.Stdout, "cannot tell what the groups") || strings.Contains(d.Stdout, "has no commits") {
					t.Errorf("a diagnosis with the status %d:\n%s", d.Status, d.Stdout)
				}
			})
		})
	}
}

// producerID matches the producer ID label, whose value is unpredictable.
var producerID = regexp.MustCompile(`producer_id="\d+"`)

// holds returns the blocker series of a topic's partition, with P for the
// producer ID. It returns "" if there is none.
func holds(p harness.Samples, topic string) string {
	for name := range p {
		labels, is := strings.CutPrefix(name, "kafka_partition_blocking_transaction_info")
		if is && strings.Contains(labels, fmt.Sprintf("topic=%q", topic)) {
			return producerID.ReplaceAllString(labels, `producer_id="P"`)
		}
	}
	return ""
}
