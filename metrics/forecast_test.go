package metrics

import (
	"strings"
	"testing"
	"time"

	"github.com/lso-exporter/lso-exporter/judge"
	"github.com/lso-exporter/lso-exporter/lag"
)

// forecasting returns an exposition that has watched a group for three minutes. The group
// skipped 100 deleted offsets, and reads 110 offsets per sweep while 10 arrive.
func forecasting(o Options, amend func(*lag.View)) *Exposition {
	e, j := at(0, o), judge.New(judge.Options{})
	for sweep := range int64(19) {
		now := sweepEnd.Add(time.Duration(sweep-18) * 10 * time.Second)
		committed, end := lag.Offset(100*min(sweep, 1)+110*sweep), lag.Offset(10_000+10*sweep)
		behind, age := lag.KnownInt(lag.Count(end-max(committed, 100))), lag.KnownInt(10*time.Minute)
		view := &lag.View{
			Ended: now, Period: 10 * time.Second,
			Topics: []lag.TopicView{{Name: "orders", Partitions: []lag.PartitionView{{Replicas: 1, LogStart: offset(100), LastStable: lag.KnownInt(end), HighWatermark: lag.KnownInt(end)}}}},
			Groups: []lag.GroupView{{Name: "billing", Topics: []lag.GroupTopicView{{Topic: "orders", Partitions: []lag.GroupPartitionView{{
				Committed: lag.KnownInt(committed), Lost: lag.KnownInt(lag.Count(max(0, 100-committed))), LSOLag: behind, HWMLag: behind,
				LSOLagFor: age, State: lag.StateConsuming, HasUnread: true,
			}}}}}},
			Storage: lag.Storage{LogDirs: []lag.LogDir{{TopicBytes: map[string]int64{"orders": 100 * int64(end-100)}}}},
			Retention: map[string]lag.Retention{"orders": {
				Read: true, Deletes: true, Time: lag.KnownInt(time.Hour), Bytes: lag.KnownInt[int64](1_000_000),
				Stamps: map[int32][]lag.Stamp{0: {{Asked: 1, Offset: committed, Timestamp: lag.KnownInt(now.Add(-10 * time.Minute).UnixMilli())}}},
			}},
		}
		if sweep == 18 {
			amend(view)
		}
		e.Publish(j.Next(view))
	}
	return e
}

func TestForecasts(t *testing.T) {
	const subject = `{group="billing",topic="orders"} `
	values := []string{"backlog" + subject + "8100", "catch_up_seconds" + subject + "810", "retention_headroom_seconds" + subject + "3000", "size_headroom_estimate_seconds" + subject + "1900"}
	page := text(t, forecasting(Options{}, func(*lag.View) {}))
	// A second partition is unknown, so every total would be too optimistic.
	partial := text(t, forecasting(Options{}, func(v *lag.View) {
		topic := &v.Groups[0].Topics[0]
		v.Topics[0].Partitions = append(v.Topics[0].Partitions, lag.PartitionView{Number: 1})
		topic.Partitions = append(topic.Partitions, lag.GroupPartitionView{Partition: 1, Committed: offset(5)})
	}))
	for _, value := range values {
		if name, _, _ := strings.Cut(value, "{"); !strings.Contains(page, "kafka_group_topic_"+value+"\n") || strings.Contains(partial, "kafka_group_topic_"+name+"{") {
			t.Errorf("want %s, and no sample with an unknown partition:\n%s\n%s", value, page, partial)
		}
	}
}
