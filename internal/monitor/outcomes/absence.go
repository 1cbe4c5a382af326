package outcomes

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/lso-exporter/lso-exporter/internal/judge/history"
	"github.com/lso-exporter/lso-exporter/lag"
)

// failoverTime is how long a replicated partition can be unreadable while another replica takes
// over. It exceeds the default session timeouts of KRaft (9 s) and ZooKeeper (18 s).
const failoverTime = 30 * time.Second

// An absence is a period in which the views did not have a partition's offsets.
type absence struct {
	place place
	since time.Time
	cause absenceCause
	// before and after are unknown if no view had the partition's offsets at that time.
	before, after lag.Optional[position]
}

// absenceCause is how likely it is that a partition had no leader.
type absenceCause int

const (
	// failover: an in-sync replica could take over at once, which loses no marker.
	failover absenceCause = iota
	// unexplained: only the leader epoch shows whether the partition kept its leader.
	unexplained
	leaderless
)

// position is what a view shows of a readable partition.
type position struct {
	lastStable, highWatermark lag.Offset
	leaderEpoch               lag.LeaderEpoch
}

// positionOf accepts nil.
func positionOf(p *lag.PartitionView) lag.Optional[position] {
	if p == nil || !p.LastStable.IsKnown() {
		return lag.Optional[position]{}
	}
	lso, _ := p.LastStable.Get()
	hwm, _ := p.HighWatermark.Get()
	return lag.Known(position{lso, hwm, p.LeaderEpoch})
}

// absences finds the partitions that return from an outage, by comparing consecutive views.
type absences struct {
	previous *lag.View
	current  map[place]*absence
	cluster  string // of the last view that had one
}

// observe applies a view, and returns the absences that it ends and that can have lost a marker.
func (as *absences) observe(view *lag.View) (returned []*absence) {
	if cluster, known := view.Cluster.Get(); known && (as.current == nil || cluster.ID != as.cluster) {
		as.start(view, cluster.ID)
	}
	if as.previous != nil {
		as.addMissing(view)
	}
	as.previous = view
	complete := view.Complete()
	for at, a := range as.current {
		p := partitionAt(view, at)
		a.after = positionOf(p)
		unwatched := p == nil && (complete || view.Ended.Sub(a.since) > forgetAfter)
		if !a.after.IsKnown() && !unwatched {
			a.cause = max(a.cause, a.causeIn(view, p))
			continue
		}
		delete(as.current, at)
		if a.mayHaveLostMarker() {
			returned = append(returned, a)
		}
	}
	slices.SortFunc(returned, func(a, b *absence) int {
		return cmp.Or(strings.Compare(a.place.Topic, b.place.Topic), cmp.Compare(a.place.Number, b.place.Number))
	})
	return returned
}

// start applies the first view of a cluster, which can be in the middle of an outage.
func (as *absences) start(view *lag.View, cluster string) {
	*as = absences{current: make(map[place]*absence), cluster: cluster}
	eachPartition(view, func(at place, p *lag.PartitionView) {
		if p.Leader == lag.NoBroker {
			as.current[at] = &absence{place: at, since: view.Ended, cause: leaderless}
		}
	})
}

// addMissing begins an absence for each partition that the previous view read and this view did not.
// A partition with a single replica also has one if its leader epoch has risen between the views.
func (as *absences) addMissing(view *lag.View) {
	for i := range as.previous.Topics {
		was := &as.previous.Topics[i]
		topic := history.Topic(view, was.Name)
		for j := range was.Partitions {
			before, p := &was.Partitions[j], partitionIn(topic, was.Partitions[j].Number)
			read := positionOf(p).IsKnown()
			restarted := read && before.Replicas == 1 && p.Leader == before.Leader && p.LeaderEpoch > before.LeaderEpoch
			if !before.LastStable.IsKnown() || (read && !restarted) {
				continue
			}
			a := &absence{place: placeIn(as.cluster, was, before.Number), since: view.Ended, before: positionOf(before)}
			if before.Replicas == 1 {
				a.cause = unexplained
			}
			as.current[a.place] = a
		}
	}
}

// causeIn returns what one view shows of an absent partition, which is nil if the view lacks it.
func (a *absence) causeIn(view *lag.View, p *lag.PartitionView) absenceCause {
	switch {
	case p != nil && p.Leader == lag.NoBroker:
		return leaderless
	case p != nil && p.InSync <= 1, !view.Cluster.IsKnown(), view.Ended.Sub(a.since) >= failoverTime:
		return unexplained
	}
	return failover
}

func (a *absence) mayHaveLostMarker() bool {
	before, _ := a.before.Get()
	after, read := a.after.Get()
	return a.cause == leaderless || (a.cause == unexplained && read && after.leaderEpoch != before.leaderEpoch)
}

// idle reports that no transaction was open before the absence, and that nothing was written since.
func (a *absence) idle() bool {
	before, known := a.before.Get()
	after, read := a.after.Get()
	return known && read && after.highWatermark == before.lastStable
}
