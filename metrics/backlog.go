package metrics

import (
	"iter"
	"time"

	"github.com/lso-exporter/lso-exporter/judge/condition"
	"github.com/lso-exporter/lso-exporter/lag"
)

// A backlog is the lag that counts against an objective, with the totals that other metrics
// show for the same partitions. Those are unknown in a scoped exporter.
type backlog struct{ unread, total condition.Unread }

// ofBacklog declares one measure of each group's backlog on a topic. It has no sample where
// the total says the same, because two more series per group and topic would be a tenth of
// all in the compact profile. The rules then read the total.
func ofBacklog[T lag.Int](m Metric, measure func(condition.Unread) lag.OptionalInt[T], sample func(lag.OptionalInt[T], emit)) source {
	m.Type, m.Collector = Gauge, "groups"
	s := declareSeq(m, groupPartitionLabels, nil, func(o *objects) iter.Seq[labelled[backlog]] { return o.backlogs },
		func(b backlog, add emit) {
			if measure(b.unread) != measure(b.total) {
				sample(measure(b.unread), add)
			}
		})
	s.level, s.everyScope = perTopic, true
	return s
}

// wholeTopic is the label of a sample about all partitions.
var wholeTopic = newLabel("partition", "")

type groupOnTopic struct {
	group *lag.GroupView
	topic *lag.GroupTopicView
}

// backlogs yields the backlog of each group on each topic. Without a total, an exporter may have only
// some of the partitions, so it yields each one.
func (o *objects) backlogs(yield func(labelled[backlog]) bool) {
	var labels []*label
	// of yields the backlog on some partitions.
	of := func(l labelled[groupOnTopic], rows []lag.GroupPartitionView, partition *label) bool {
		g, t := l.object.group, l.object.topic
		b := backlog{unread: condition.Unread{Offsets: lag.KnownInt[lag.Count](0), Age: lag.KnownInt[time.Duration](0)}}
		if !o.Conditions.Retired[g.Name] {
			b.unread = condition.UnreadOf(t, rows)
		}
		// A share group has no totals. The rules ignore a sidecar's total while another has partitions.
		if len(g.Topics) > 0 && !o.rollup.scoped {
			b.total = condition.Unread{Offsets: t.LSOLag, Age: t.LSOLagFor}
		}
		labels = append(append(labels[:0], l.labels...), partition)
		sortPairs(labels)
		return yield(labelled[backlog]{b, labels})
	}
	for _, l := range o.withBacklog {
		t := l.object.topic
		whole := o.rollup.hasGroupTotals(l.object.group.Name, t.Topic)
		if whole && !of(l, t.Partitions, wholeTopic) {
			return
		}
		for i := 0; !whole && i < len(t.Partitions); i++ {
			if !of(l, t.Partitions[i:i+1], o.partition(t.Partitions[i].Partition)) {
				return
			}
		}
	}
}
