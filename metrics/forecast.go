package metrics

import (
	"slices"

	"github.com/lso-exporter/lso-exporter/judge/condition"
	"github.com/lso-exporter/lso-exporter/judge/forecast"
	"github.com/lso-exporter/lso-exporter/judge/history"
)

// ofForecast declares a metric of each group that is behind on a topic. A scoped exporter
// has it too, for its own partitions.
func ofForecast(m Metric, samples func(*objects, *forecast.Forecast, emit), extra ...string) source {
	m.Collector = "groups"
	s := declare(m, nil, slices.Concat(groupTopicLabels, extra), func(o *objects) []labelled[*objects] { return []labelled[*objects]{{o, o.commonLabels}} },
		func(o *objects, add emit) {
			var all []string
			for _, f := range o.Conditions.Forecasts.All {
				samples(o, f, func(value float64, values ...string) {
					all = append(all[:0], f.Group, f.Topic)
					all = append(all, values...)
					add(value, all...)
				})
			}
		})
	s.level, s.everyScope = perTopic, true
	return s
}

// atRisk reports whether a group may soon skip records.
func (o *objects) atRisk(f *forecast.Forecast) bool {
	return o.Conditions.Holds(condition.RetentionNear, condition.Subject{Group: f.Group, Topic: f.Topic})
}

// forecastSources are the metrics of package forecast.
var forecastSources = []source{
	ofForecast(Metric{
		Name: "kafka_group_skipped_offsets_total", Type: Counter, Unit: "offsets",
		Meaning: "Offsets that the group passed without reading them. The reason deleted is an upper bound. The reason reset counts records that still existed when the group may have jumped to the end. The reason moved counts those that a stopped service was moved past, and has a series only after a move.",
		Sparse:  "after a skip, and as 0 while retention is near",
	}, func(o *objects, f *forecast.Forecast, add emit) {
		if f.Deleted > 0 || o.atRisk(f) {
			add(float64(f.Deleted), string(history.Deleted))
			add(float64(f.Reset), string(history.Reset))
		}
		if f.Moved > 0 {
			add(float64(f.Moved), string(history.Moved))
		}
	}, "reason"),

	ofForecast(Metric{
		Name: "kafka_group_topic_retention_headroom_seconds", Type: Gauge, Unit: "seconds, as of the sweep",
		Meaning: "Lower bound of the time until the group can lose an unread record: by retention.ms, by delete.retention.ms on a compacted topic, or by the expiry of its offsets while it has no member on the topic. 0 if that can happen now.",
		Sparse:  "while the group is a minute behind, stopped or blocked; with granularity compact, only in those two states, while falling behind, or after half the retention",
	}, func(o *objects, f *forecast.Forecast, add emit) {
		if !o.rollup.replacesGroup(f.Group, f.Topic) || f.Waiting || len(f.Notable) > 0 {
			seconds(f.Headroom, add)
		}
	}),

	ofForecast(Metric{
		Name: "kafka_group_topic_size_headroom_estimate_seconds", Type: Gauge, Unit: "seconds, as of the sweep",
		Meaning: "Estimated time until retention.bytes deletes a record that the group has not read, at the current produce rate and average record size.",
		Sparse:  "while the group is behind, with the logdirs collector",
	}, func(_ *objects, f *forecast.Forecast, add emit) { seconds(f.SizeHeadroom, add) }),

	ofForecast(Metric{
		Name: "kafka_group_topic_catch_up_seconds", Type: Gauge, Unit: "seconds, as of the sweep",
		Meaning: "Time until the group has caught up on the partitions of its slowest member, at the current rates.",
		Sparse:  "while the backlog of every member that is behind shrinks",
	}, func(_ *objects, f *forecast.Forecast, add emit) { seconds(f.CatchUp, add) }),

	atLevel(perTopic, declare(Metric{
		Name: "kafka_group_topic_backlog", Type: Gauge, Unit: "offsets", Collector: "groups",
		Meaning: "Work that more replicas could do, for autoscalers. Records behind an open transaction and known markers count 0. So does a topic that the group has left. At least 1 while a partition has no committed offset. Absent if any partition is unknown.",
	}, nil, groupTopicLabels, func(o *objects) []labelled[*objects] { return []labelled[*objects]{{o, o.commonLabels}} }, func(o *objects, add emit) {
		for _, l := range o.groups {
			for t := range l.object.AllTopics {
				if backlog, known := forecast.Backlog(o.View, l.object, t).Get(); known {
					add(float64(backlog), l.object.Name, t.Topic)
				}
			}
		}
	})),
}
