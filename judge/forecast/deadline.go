package forecast

import (
	"strings"
	"time"

	"github.com/lso-exporter/lso-exporter/judge/history"
	"github.com/lso-exporter/lso-exporter/lag"
)

// Limit is a property of Kafka that can cost a group its unread records.
type Limit string

// The limits.
const (
	RetentionTime  Limit = "retention.ms"
	RetentionBytes Limit = "retention.bytes"
	// Tombstones: compaction removes a key's deletion, which the group then never sees.
	Tombstones Limit = "delete.retention.ms"
	// OffsetExpiry: the group continues according to auto.offset.reset.
	OffsetExpiry Limit = "offsets.retention.minutes"
)

// Deadline is when a limit can cost the next unread record.
type Deadline struct {
	Limit Limit
	// Left is the time until then, and Of the whole time that the limit gives.
	Left, Of time.Duration
	// Backdated is the age of the record's timestamp, if that is much older than the record.
	Backdated time.Duration
}

// Reason is why a group that is behind has no headroom.
type Reason string

// The reasons.
const (
	Unlimited   Reason = "no_time_limit"                // no limit applies
	Denied      Reason = "no_describe_configs_on_topic" // a missing ACL
	NotRead     Reason = "retention_not_read"           // not yet, or the request failed
	NoTimestamp Reason = "timestamp_not_found"          // not yet, or the lookups failed
	Incomplete  Reason = "partition_not_read"
)

// backdatedShare is the part of the retention by which a timestamp must precede its record's arrival
// to be named as a cause. A skewed clock or a buffering producer stays below that share.
const backdatedShare = 0.1

// limits computes the deadlines of one subject.
type limits struct {
	view           *lag.View
	subject        *history.Subject
	retention      lag.Retention
	bytesPerOffset float64    // 0 if retention.bytes cannot be estimated
	buffer         []Deadline // reused by deadlines
}

func limitsOf(view *lag.View, s *history.Subject) limits {
	l := limits{view: view, subject: s, retention: view.Retention[s.Topic]}
	r := &l.retention
	deletesBySize := r.Bytes.IsKnown() && r.Deletes
	// Log directories hold only the local part of a tiered topic.
	sizeMeasurable := !r.Tiered && len(view.Storage.LogDirs) > 0
	if deletesBySize && sizeMeasurable {
		l.bytesPerOffset = bytesPerOffset(view, s.Log)
	}
	return l
}

// deadlines returns the deadlines of a group's next record, and the reason if the earliest time limit
// is unknown. Retention stops at the high watermark, not at the last stable offset, so a blocked group
// has deadlines too. The list is valid until the next call.
//
// retention.ms applies if cleanup.policy includes delete. A tombstone's time counts from its arrival, plus
// min.compaction.lag.ms. The offsets of a share group do not expire. The real deletion may come later,
// because Kafka deletes whole segments and checks only periodically.
func (l *limits) deadlines(row *lag.GroupPartitionView) (list []Deadline, why Reason) {
	r := &l.retention
	switch {
	case r.Denied:
		return nil, Denied
	case !r.Read:
		return nil, NotRead
	}
	list = l.buffer[:0]
	add := func(limit Limit, of, used time.Duration) {
		// A client can set any timestamp, so the time used may be far outside the limit.
		list = append(list, Deadline{Limit: limit, Left: (of - max(-of, min(of, used))).Truncate(time.Second), Of: of})
	}
	waited := max(history.Age(row).OrZero(), row.WaitingFor)
	if of, limited := r.Time.Get(); limited && r.Deletes {
		why = NoTimestamp
		if timestamp, found := waitOf(l.view, "", row).timestamp(r.Stamps[row.Partition], of, l.view.Ended.UnixMilli()); found {
			why = ""
			age := l.view.Ended.Sub(time.UnixMilli(timestamp))
			add(RetentionTime, of, age)
			if age > waited && float64(age-waited) > backdatedShare*float64(of)+float64(waited) {
				list[0].Backdated = age
			}
		}
	}
	// The cleaner never passes the last stable offset, and starts the clock only when it first sees a tombstone.
	atLSO := row.LSOLag == lag.KnownInt[lag.Count](0) || row.State == lag.StateBlocked
	if of, limited := r.Tombstones.Get(); limited && !atLSO {
		add(Tombstones, r.CompactionLag+of, waited)
	}
	if of, limited := r.Offsets.Get(); limited && l.offsetsCanExpire() {
		add(OffsetExpiry, of, l.unused(row))
	}
	if len(list) == 0 && why == "" {
		why = Unlimited
	}
	l.buffer = append(list, l.bySize(row)...)
	return l.buffer, why
}

// offsetsCanExpire reports whether no member's subscription keeps the committed offsets.
func (l *limits) offsetsCanExpire() bool {
	g := l.subject.GroupView
	if g.Type == lag.ShareGroup {
		return false
	}
	return g.Empty() || l.subject.TopicView.Left
}

// unused returns how much of the offset retention a partition has used. Kafka counts from when a
// classic consumer group became empty, and from the partition's last commit for all others. If
// that was before the history began, the age of the next record is the best estimate.
func (l *limits) unused(row *lag.GroupPartitionView) time.Duration {
	g, used := l.subject.GroupView, row.UnchangedFor
	mayBeClassic := g.Type == lag.Classic || g.Type == lag.UnknownGroup
	emptyConsumerGroup := g.ProtocolType == "consumer" && g.Empty()
	if mayBeClassic && emptyConsumerGroup {
		used = g.EmptyFor
	}
	if g.Duty == lag.DutyUnknown || l.subject.TopicView.Left {
		return max(used, history.Age(row).OrZero())
	}
	return used
}

// bySize estimates the deadline that retention.bytes sets, if possible. Kafka keeps at least that many
// bytes of each partition, so a record is safe until as many bytes follow the record.
func (l *limits) bySize(row *lag.GroupPartitionView) []Deadline {
	readings := l.subject.Readings
	if l.bytesPerOffset <= 0 || len(readings) == 0 {
		return nil
	}
	const windows = 2 // enough to even out batches, and recent enough to follow the traffic
	from, now := &readings[max(0, len(readings)-windows*history.ReadingsPerWindow)], &readings[len(readings)-1]
	_, arrived := now.Of(row.Partition).Since(from.Of(row.Partition))
	rate, kept := float64(arrived)/float64(now.At-from.At), float64(l.retention.Bytes.OrZero())/l.bytesPerOffset
	of, known := seconds(kept / rate).Get()
	rateMeasured := arrived > 0 && (now.At-from.At).Duration() >= history.BehindAfter
	if !known || !rateMeasured {
		return nil
	}
	left := seconds((kept - float64(row.HWMLag.OrZero()-lag.Count(row.Empty))) / rate)
	return []Deadline{{Limit: RetentionBytes, Left: left.OrZero(), Of: of}}
}

// bytesPerOffset returns the average size of a topic's offsets on disk, or 0 if the view
// lacks a part of the topic or of its log directories.
func bytesPerOffset(view *lag.View, topic *lag.TopicView) float64 {
	var bytes, offsets float64
	brokers := make(map[lag.BrokerID]bool)
	for i := range view.Storage.LogDirs {
		dir := &view.Storage.LogDirs[i]
		if !strings.HasPrefix(dir.Path, "remote://") { // Redpanda's remote directory overlaps with the local directories
			bytes += float64(dir.TopicBytes[topic.Name])
		}
		brokers[dir.Broker] = true
	}
	for i := range topic.Partitions {
		p := &topic.Partitions[i]
		if !p.LogStart.IsKnown() || !p.HighWatermark.IsKnown() {
			return 0
		}
		offsets += float64(p.Replicas) * float64(p.HighWatermark.OrZero()-p.LogStart.OrZero())
	}
	lacksBroker := len(brokers) < len(view.Cluster.OrZero().Brokers)
	if view.Coverage.Scoped || lacksBroker || offsets == 0 {
		return 0
	}
	return bytes / offsets
}
