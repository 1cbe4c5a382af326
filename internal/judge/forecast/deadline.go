package forecast

import (
	"time"

	"github.com/lso-exporter/lso-exporter/lag"
)

// byTime returns the deadline that retention.ms sets for a group's next record. Retention
// stops at the high watermark, not at the last stable offset, so a blocked group has one too.
func byTime(view *lag.View, r *lag.Retention, row *lag.GroupPartitionView) (d lag.Optional[Deadline], why Reason) {
	limit, limited := r.Time.Get()
	switch {
	case r.Denied:
		return d, Denied
	case !r.Read:
		return d, NotRead
	case !r.Deletes || !limited:
		return d, Unlimited
	}
	timestamp, found := waitOf(view, "", row).timestamp(r.Stamps[row.Partition], limit, view.Ended.UnixMilli())
	if !found {
		return d, NoTimestamp
	}
	// A client can set any timestamp, so the age may not fit into a duration.
	age := max(-limit, min(limit, view.Ended.Sub(time.UnixMilli(timestamp))))
	return lag.Known(Deadline{Left: (limit - age).Truncate(time.Second), Of: limit}), ""
}

// bytesPerOffset returns the average size of a topic's offsets on disk, or 0 if the view
// lacks a part of the topic or of its log directories.
func bytesPerOffset(view *lag.View, topic *lag.TopicView) float64 {
	var bytes, offsets float64
	brokers := make(map[lag.BrokerID]bool)
	for i := range view.Storage.LogDirs {
		dir := &view.Storage.LogDirs[i]
		bytes, brokers[dir.Broker] = bytes+float64(dir.TopicBytes[topic.Name]), true
	}
	for i := range topic.Partitions {
		p := &topic.Partitions[i]
		if !p.LogStart.IsKnown() || !p.HighWatermark.IsKnown() {
			return 0
		}
		offsets += float64(p.Replicas) * float64(value(p.HighWatermark)-value(p.LogStart))
	}
	if view.Coverage.Scoped || offsets == 0 || len(brokers) < len(value(view.Cluster).Brokers) {
		return 0
	}
	return bytes / offsets
}

// bySize estimates the deadline that retention.bytes sets. Kafka keeps at least that many
// bytes of each partition, so a record is safe until as many follow it.
func bySize(limit int64, bytesPerOffset, offsetsPerSecond float64, row *lag.GroupPartitionView) (d lag.Optional[Deadline]) {
	const longest = 100 * 365 * 24 * 3600
	kept := float64(limit) / bytesPerOffset
	if bytesPerOffset <= 0 || offsetsPerSecond <= 0 || kept/offsetsPerSecond > longest {
		return d
	}
	left := max(0, kept-float64(value(row.HWMLag)-lag.Count(row.Empty)))
	return lag.Known(Deadline{Left: seconds(left / offsetsPerSecond), Of: seconds(kept / offsetsPerSecond)})
}

// seconds returns a duration in whole seconds.
func seconds(s float64) time.Duration { return time.Duration(s+0.5) * time.Second }

// lower returns the earlier of a time that may be unknown and a deadline that may be.
func lower(least lag.Optional[time.Duration], deadline lag.Optional[Deadline]) lag.Optional[time.Duration] {
	if d, known := deadline.Get(); known && (!least.IsKnown() || d.Left < value(least)) {
		return lag.Known(d.Left)
	}
	return least
}
