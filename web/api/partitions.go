package api

import (
	"cmp"
	"slices"

	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/web/incident"
)

// Topic sums up a topic. The sums are unknown if one partition is.
type Topic struct {
	Topic          string     `json:"topic"`
	Partitions     int        `json:"partitions"`
	Unstable       *lag.Count `json:"unstable_offsets,omitempty"`
	StalledSeconds *float64   `json:"stalled_seconds,omitempty"`
}

// Topics lists the topics.
func (s Snapshot) Topics(q Query) (*Page[Topic], error) {
	var items []Topic
	selected, selectedPartition := s.selected(), s.selectedPartitions(s.readers())
	for _, t := range s.View.Topics {
		involved := selected.HasWholeTopic(t.Name) || slices.ContainsFunc(t.Partitions, func(p lag.PartitionView) bool { return selectedPartition(t.Name, &p) })
		if t.Unreadable || !involved || !q.finds(t.Name) {
			continue
		}
		item := Topic{Topic: t.Name, Partitions: len(t.Partitions), Unstable: new(lag.Count), StalledSeconds: new(float64)}
		for _, p := range t.Partitions {
			unstable, known := p.Unstable().Get()
			if !known {
				item.Unstable, item.StalledSeconds = nil, nil
				break
			}
			*item.Unstable += unstable
			*item.StalledSeconds = max(*item.StalledSeconds, p.StalledFor.Seconds())
		}
		items = append(items, item)
	}
	q.Sort = cmp.Or(q.Sort, "-stalled_seconds")
	return paged(items, q, orders[Topic]{
		"topic":            by(func(t Topic) string { return t.Topic }),
		"partitions":       by(func(t Topic) int { return t.Partitions }),
		"unstable_offsets": byKnown(func(t Topic) *lag.Count { return t.Unstable }),
		"stalled_seconds":  byKnown(func(t Topic) *float64 { return t.StalledSeconds }),
	})
}

// Partition is a partition with the position of one group: the requested group, or
// else the one that is furthest behind.
type Partition struct {
	Topic          string         `json:"topic"`
	Partition      int32          `json:"partition"`
	LogStart       *lag.Offset    `json:"log_start_offset,omitempty"`
	LastStable     *lag.Offset    `json:"last_stable_offset,omitempty"`
	HighWatermark  *lag.Offset    `json:"high_watermark,omitempty"`
	LogEnd         *lag.Offset    `json:"log_end_offset,omitempty"`
	StalledSeconds *float64       `json:"stalled_seconds,omitempty"`
	Transaction    string         `json:"transaction,omitempty"`
	Group          string         `json:"group,omitempty"`
	State          lag.GroupState `json:"state,omitempty"`
	Committed      *lag.Offset    `json:"committed_offset,omitempty"`
	HWMLag         *lag.Count     `json:"hwm_lag,omitempty"`

	// TransactionalID is Transaction, unless that only describes a transaction without an ID.
	TransactionalID string `json:"-"`
}

var partitionOrders = orders[Partition]{
	"partition": func(a, b Partition) int {
		return cmp.Or(cmp.Compare(a.Topic, b.Topic), cmp.Compare(a.Partition, b.Partition))
	},
	"stalled_seconds": byKnown(func(p Partition) *float64 { return p.StalledSeconds }),
	"hwm_lag":         byKnown(func(p Partition) *lag.Count { return p.HWMLag }),
}

// Partitions lists the partitions.
func (s Snapshot) Partitions(q Query) (*Page[Partition], error) {
	readers := s.readers()
	selected := s.selectedPartitions(readers)
	var items []Partition
	for t, p := range s.View.AllPartitions {
		r, read := readers[incident.Partition{Topic: t.Name, Partition: p.Number}]
		holder := holderOf(p)
		if !selected(t.Name, p) || !q.finds(partitionName(t.Name, &p.Number), holder) {
			continue
		}
		item := Partition{
			Topic: t.Name, Partition: p.Number, Transaction: holder,
			LogStart: p.LogStart.Pointer(), LastStable: p.LastStable.Pointer(), HighWatermark: p.HighWatermark.Pointer(), LogEnd: p.LogEnd.Pointer(),
		}
		if p.Blocker != nil {
			item.TransactionalID = p.Blocker.TransactionalID
		}
		if p.LastStable.IsKnown() {
			item.StalledSeconds = new(p.StalledFor.Seconds())
		}
		if read {
			item.Group, item.State, item.Committed, item.HWMLag = r.group, r.State, r.Committed.Pointer(), r.HWMLag.Pointer()
		}
		items = append(items, item)
	}
	slices.SortStableFunc(items, func(a, b Partition) int {
		return cmp.Or(partitionOrders["stalled_seconds"](b, a), cmp.Compare(urgency[b.State], urgency[a.State]))
	})
	return paged(items, q, partitionOrders)
}

// holderOf returns the name of the transaction that holds a partition, or "".
func holderOf(p *lag.PartitionView) string {
	if p.Blocker == nil {
		return ""
	}
	if producer, known := p.Blocker.Producer.Get(); known {
		return transactionName(p.Blocker.TransactionalID, &producer.ID)
	}
	return transactionName(p.Blocker.TransactionalID, nil)
}

// reader is a group on a partition.
type reader struct {
	group string
	named bool // the selection asks for this group here
	*lag.GroupPartitionView
}

// outranks reports whether a partition's row shows this reader rather than another.
func (r reader) outranks(other reader) bool {
	if r.named != other.named {
		return r.named
	}
	return byKnown(func(r reader) *lag.Count { return r.HWMLag.Pointer() })(r, other) > 0
}

// readers returns a group for each partition: a named one, or else the one that is furthest behind.
// Abandoned groups count only if they are named, and those that wait for their turn only by their own name.
func (s Snapshot) readers() map[incident.Partition]reader {
	readers := make(map[incident.Partition]reader)
	selected := s.selected()
	for _, g := range s.View.Groups {
		for t := range g.AllTopics {
			named := selected.NamesGroup(g.Name) && selected.HasGroupOn(g.Name, t.Topic)
			idle := t.RelievedBy != "" && !slices.Contains(s.Selection.Groups, g.Name)
			if g.Abandoned && !named || idle {
				continue
			}
			for row := range t.AllPartitions {
				at, r := incident.Partition{Topic: t.Topic, Partition: row.Partition}, reader{g.Name, named, row}
				if other, found := readers[at]; !found || r.outranks(other) {
					readers[at] = r
				}
			}
		}
	}
	return readers
}
