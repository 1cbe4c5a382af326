package forecast

import "github.com/lso-exporter/lso-exporter/lag"

// Backlog returns the work that more replicas of a group could do on a topic. It is unknown
// if any partition is, because an autoscaler would take a partial sum for less work.
// A sidecar has none, because it vanishes with the pods that it would scale.
func Backlog(view *lag.View, g *lag.GroupView, t *lag.GroupTopicView) (unknown lag.OptionalInt[lag.Count]) {
	topic := view.Topic(t.Topic)
	if topic == nil || topic.Unreadable || view.Coverage.Scoped {
		return unknown
	}
	if t.Left {
		return lag.KnownInt[lag.Count](0)
	}
	var total, floor lag.Count
	rows, readUncommitted := t.Partitions, g.ReadUncommitted || t.ReadUncommitted
	for i := range topic.Partitions {
		p := &topic.Partitions[i]
		if !p.ReadableRangeKnown() {
			return unknown
		}
		if len(rows) == 0 || rows[0].Partition != p.Number {
			// A backlog of 1 keeps a consumer running, even on an empty partition. A consumer that started later
			// would skip the records before its start, unless auto.offset.reset is earliest.
			floor = 1
			continue
		}
		row := &rows[0]
		_, mayBeReleased := g.UnacknowledgedFrom(t, row, p)
		if g.Type == lag.ShareGroup && row.HasUnread {
			floor = 1 // Kafka's lag may already omit the markers that are subtracted below
		}
		switch {
		case row.State == lag.StateUnknown, row.Checking:
			return unknown
		case mayBeReleased: // only a member's next fetch shows whether Kafka's lag is a record or a marker
			total += row.LSOLag.OrZero()
		case !row.HasUnread:
		case readUncommitted:
			total += max(0, row.HWMLag.OrZero()-lag.Count(row.Empty))
		case row.Readable.IsKnown():
			total += row.Readable.OrZero()
		default:
			total += max(0, row.LSOLag.OrZero()-lag.Count(row.Empty))
		}
		rows = rows[1:]
	}
	return lag.KnownInt(max(total, floor))
}
