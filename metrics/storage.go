package metrics

import (
	"maps"
	"slices"
	"strconv"

	"github.com/lso-exporter/lso-exporter/lag"
)

// ofReplica declares a gauge of the collector replica_offsets.
func ofReplica(name, meaning string, value func(lag.Replica, emit)) source {
	m := Metric{Name: name, Type: Gauge, Unit: "offsets", Collector: "replica_offsets", Meaning: meaning}
	return ofView(m, func(v *lag.View, add emit) {
		for _, r := range v.Storage.Replicas {
			value(r, func(value float64, _ ...string) {
				add(value, r.Topic, strconv.Itoa(int(r.Partition)), strconv.Itoa(int(r.Broker)))
			})
		}
	}, "topic", "partition", "broker")
}

// ofLogDir declares a gauge of the collector log_dirs.
func ofLogDir(name, meaning string, samples func(lag.LogDir, emit), labels ...string) source {
	m := Metric{Name: name, Type: Gauge, Unit: "bytes", Collector: "log_dirs", Meaning: meaning}
	return ofView(m, func(v *lag.View, add emit) {
		for _, d := range v.Storage.LogDirs {
			samples(d, func(value float64, extra ...string) {
				add(value, append(extra, strconv.Itoa(int(d.Broker)), d.Path)...)
			})
		}
	}, append(labels, "broker", "dir")...)
}

var storageSources = []source{
	ofReplica("kafka_replica_log_end_offset", "Log end offset of the replica.",
		func(r lag.Replica, add emit) { add(float64(r.LogEnd)) }),
	ofReplica("kafka_replica_lag", "Log end offset of the leader minus that of the replica. The leader is read first, so this is a lower bound.",
		func(r lag.Replica, add emit) { known(r.Lag, add) }),

	ofLogDir("kafka_log_dir_size_bytes", "Size of all local log segments in the log directory.",
		func(d lag.LogDir, add emit) { add(float64(d.Bytes)) }),
	ofLogDir("kafka_log_dir_volume_size_bytes", "Total size of the volume that holds the log directory.",
		func(d lag.LogDir, add emit) { known(d.VolumeBytes, add) }),
	ofLogDir("kafka_log_dir_volume_usable_bytes", "Usable space on the volume that holds the log directory.",
		func(d lag.LogDir, add emit) { known(d.UsableBytes, add) }),
	ofLogDir("kafka_log_dir_topic_size_bytes", "Size of the topic's local log segments in the log directory.",
		func(d lag.LogDir, add emit) {
			for _, topic := range slices.Sorted(maps.Keys(d.TopicBytes)) {
				add(float64(d.TopicBytes[topic]), topic)
			}
		}, "topic"),
}
