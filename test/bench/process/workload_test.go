package main

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/lso-exporter/lso-exporter/collector"
	"github.com/lso-exporter/lso-exporter/simbroker"
	"github.com/lso-exporter/lso-exporter/test/internal/inprocess"
	testkafka "github.com/lso-exporter/lso-exporter/test/kafka"
)

// On cluster B, the limits on timestamp lookups must not delay the time lags.
func TestTimeLagsOnClusterB(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		testkafka.Long(t)
		cluster, err := simbroker.Start(simbroker.Config{Brokers: brokers, Properties: properties, Clock: simbroker.Simulated(time.Unix(1_800_000_000, 0)), Seed: 1})
		if err != nil {
			t.Fatal(err)
		}
		defer cluster.Close()
		w := &lagging{size: size{1000, 1000}, client: client{cluster, cluster.Advance}}
		if err := w.fill(); err != nil {
			t.Fatal(err)
		}
		runner := collector.NewRunner(inprocess.Client{Cluster: cluster, Bootstrap: []int32{1}}, collector.Options{Serial: true, Now: cluster.Now})
		for elapsed := time.Duration(0); elapsed <= 5*time.Minute; elapsed += tick {
			cluster.Advance(tick)
			if err := w.advance(); err != nil {
				t.Fatal(err)
			}
			runner.Sweep(t.Context())
			known := 0
			for _, g := range runner.View().Groups {
				for _, topic := range g.Topics {
					for _, p := range topic.Partitions {
						if p.HWMLagFor.IsKnown() {
							known++
						}
					}
				}
			}
			t.Logf("%v: %d time lags, errors %v", elapsed, known, runner.View().Missed)
			if all := w.groups * groupTopics * topicPartitions; elapsed >= 3*time.Minute && known < all*99/100 {
				t.Errorf("%v: want 99%% of %d", elapsed, all)
			}
		}
	})
}
