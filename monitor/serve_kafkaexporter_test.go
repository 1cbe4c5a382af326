package monitor_test

import (
	"strings"
	"testing"

	"github.com/lso-exporter/lso-exporter/test/harness"
	"github.com/lso-exporter/lso-exporter/test/memnet"
)

// The metrics match kafka_exporter's names and labels. Lag is measured against
// the HWM, even if a transaction is open.
func TestCompatibilityWithKafkaExporter(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		s := harness.NewSite(t, harness.NewCluster(t), "--compatibility.kafka-exporter", "--topics.exclude=__.*")
		s.Create("orders", []int32{2, 1}, []int32{3, 1})
		s.Produce("orders", 0, 5)
		s.Begin(s.Writer("billing"), "orders", 0, 2)
		s.Commit("settlement", "orders", 0, 3)
		want := harness.Samples{
			`kafka_brokers{}`:                        3,
			`kafka_topic_partitions{topic="orders"}`: 2,
			`kafka_topic_partition_current_offset{partition="0",topic="orders"}`:                          7,
			`kafka_topic_partition_current_offset{partition="1",topic="orders"}`:                          0,
			`kafka_topic_partition_oldest_offset{partition="0",topic="orders"}`:                           0,
			`kafka_topic_partition_oldest_offset{partition="1",topic="orders"}`:                           0,
			`kafka_topic_partition_leader{partition="0",topic="orders"}`:                                  2,
			`kafka_topic_partition_leader{partition="1",topic="orders"}`:                                  3,
			`kafka_topic_partition_leader_is_preferred{partition="0",topic="orders"}`:                     1,
			`kafka_topic_partition_leader_is_preferred{partition="1",topic="orders"}`:                     1,
			`kafka_topic_partition_replicas{partition="0",topic="orders"}`:                                2,
			`kafka_topic_partition_replicas{partition="1",topic="orders"}`:                                2,
			`kafka_topic_partition_in_sync_replica{partition="0",topic="orders"}`:                         2,
			`kafka_topic_partition_in_sync_replica{partition="1",topic="orders"}`:                         2,
			`kafka_topic_partition_under_replicated_partition{partition="0",topic="orders"}`:              0,
			`kafka_topic_partition_under_replicated_partition{partition="1",topic="orders"}`:              0,
			`kafka_consumergroup_members{consumergroup="settlement"}`:                                     0,
			`kafka_consumergroup_current_offset{consumergroup="settlement",partition="0",topic="orders"}`: 3,
			`kafka_consumergroup_current_offset_sum{consumergroup="settlement",topic="orders"}`:           3,
			`kafka_consumergroup_lag{consumergroup="settlement",partition="0",topic="orders"}`:            4,
			`kafka_consumergroup_lag_sum{consumergroup="settlement",topic="orders"}`:                      4,
		}
		p := s.Await(harness.Has(want))
		for series := range p {
			if _, wanted := want[series]; !wanted && (strings.HasPrefix(series, "kafka_brokers") || strings.HasPrefix(series, "kafka_topic_partition") || strings.HasPrefix(series, "kafka_consumergroup_")) {
				t.Errorf("the page also has %s", series)
			}
		}
		// The native metric shows how much of that lag is readable.
		s.Await(harness.Has(harness.Samples{`kafka_group_topic_lso_lag{group="settlement",topic="orders"}`: 2}))

		// The leader of partition 0 fails: the other replica takes over.
		if err := s.Cluster.Kill(2); err != nil {
			t.Fatal(err)
		}
		s.Await(harness.Has(harness.Samples{
			`kafka_brokers{}`: 2,
			`kafka_topic_partition_leader{partition="0",topic="orders"}`:                     1,
			`kafka_topic_partition_leader_is_preferred{partition="0",topic="orders"}`:        0,
			`kafka_topic_partition_in_sync_replica{partition="0",topic="orders"}`:            1,
			`kafka_topic_partition_under_replicated_partition{partition="0",topic="orders"}`: 1,
		}))
	})
}
