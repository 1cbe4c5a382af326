package metrics

import (
	"iter"
	"time"

	"github.com/lso-exporter/lso-exporter/internal/judge/condition"
	"github.com/lso-exporter/lso-exporter/lag"
)

// A backlog is the lag that counts against an objective, with the totals that other metrics
// show for the same partitions. Those are unknown in a scoped exporter.
type backlog struct{ unread, total condition.Unread }

// ofBacklog declares one measure of each group's backlog on a topic. It has no sample where
// the total says the same, because two more series per group and topic would be a tenth of
// all in the compact profile. The rules then read the total.
func ofBacklog[T comparable](m Metric, measure func(condition.Unread) lag.Optional[T], sample func(lag.Optional[T], emit)) source {
	m.Type, m.Section, m.Collector = Gauge, 5, "groups"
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

// backlogs yields the backlog of each group on each topic. A scoped exporter has only some
// of the partitions, so it yields each one.
func (o *objects) backlogs(yield func(labelled[backlog]) bool) {
	var labels []*label
	// of yields the backlog on some partitions.
	of := func(l labelled[*lag.GroupTopicView], rows []lag.GroupPartitionView, partition *label, retired bool, total condition.Unread) bool {
		b := backlog{condition.Unread{Offsets: lag.Known[lag.Count](0), Age: lag.Known[time.Duration](0)}, total}
		if !retired {
			b.unread = condition.UnreadOf(l.object, rows)
		}
		labels = append(append(labels[:0], l.labels...), partition)
		sortPairs(labels)
		return yield(labelled[backlog]{b, labels})
	}
	committed, shared := o.groupTopics, o.shareTopics // in the order of the groups
	for _, g := range o.groups {
		topics := committed[:len(g.object.Topics)]
		if len(g.object.ShareTopics) > 0 {
			topics = shared[:len(g.object.ShareTopics)]
		}
		committed, shared = committed[len(g.object.Topics):], shared[len(g.object.ShareTopics):]
		retired := o.conditions.Retired[g.object.Name]
		for _, l := range topics {
			t, total := l.object, condition.Unread{}
			if len(g.object.Topics) > 0 { // a share group has no totals
				total = condition.Unread{Offsets: t.LSOLag, Age: t.LSOLagFor}
			}
			if !o.scoped && !of(l, t.Partitions, wholeTopic, retired, total) {
				return
			}
			for i := 0; o.scoped && i < len(t.Partitions); i++ {
				if !of(l, t.Partitions[i:i+1], o.partition(t.Partitions[i].Partition), retired, condition.Unread{}) {
					return
				}
			}
		}
	}
}
