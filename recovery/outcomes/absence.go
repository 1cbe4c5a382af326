package outcomes

import (
	"cmp"
	"slices"
	"time"

	"github.com/lso-exporter/lso-exporter/lag"
	faults "github.com/lso-exporter/lso-exporter/lag/outage"
)

// failoverTime is how long a replicated partition can be unreadable while another replica takes
// over. It exceeds the default session timeouts of KRaft (9 s) and ZooKeeper (18 s).
const failoverTime = 30 * time.Second

// An absence is a period in which the views did not have a partition's offsets.
type absence struct {
	place place
	// since is the first view without the offsets, and lastRead the start of the sweep before.
	since, lastRead time.Time
	cause           absenceCause
	// before and after are unknown if no view had the partition's offsets at that time.
	before, after position
	// inSync has the last in-sync replicas before the return, or is empty if no view showed them.
	inSync []int32
	// aborted means that the transaction log has shown an abort in the partition's topic meanwhile.
	aborted bool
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

// position is what a view shows of a readable partition. The zero value is unknown.
type position struct {
	known                     bool
	lastStable, highWatermark lag.Offset
	leaderEpoch               lag.LeaderEpoch
	leader                    lag.BrokerID
	replicas, inSync          int
}

// positionOf accepts nil.
func positionOf(p *lag.PartitionView) position {
	if p == nil || !p.LastStable.IsKnown() {
		return position{}
	}
	return position{
		known: true, lastStable: p.LastStable.OrZero(), highWatermark: p.HighWatermark.OrZero(),
		leaderEpoch: p.LeaderEpoch, leader: p.Leader, replicas: p.Replicas, inSync: p.InSync,
	}
}

// absences finds the partitions that return from an outage, by comparing consecutive views.
//
// The check reads from the last LSO before the outage. It covers a partition that had no leader, and
// one whose leader epoch rose while it had one in-sync replica, while no broker responded, or while it
// was unreadable for failoverTime. Any other election with an incomplete ISR is checked for truncation.
// If no view shows what happened around an election, the transactions that are still open are checked, and
// also the ended ones if the transaction log shows an abort.
type absences struct {
	previous *lag.View
	current  map[place]*absence
	cluster  string // of the last view that had one
}

// observe applies a view, and returns the absences that it ends and that can have lost a marker or records.
func (as *absences) observe(view *lag.View) (returned []*absence) {
	if cluster, known := view.Cluster.Get(); known && (as.current == nil || cluster.ID != as.cluster) {
		as.start(view, cluster.ID)
	}
	if as.previous != nil {
		as.addMissing(view)
	}
	aborted := abortedTopics(view)
	as.addUnwatched(view, aborted)
	as.previous = view
	complete := view.Complete()
	for at, a := range as.current {
		p := partitionAt(view, at)
		a.after, a.aborted = positionOf(p), a.aborted || aborted[at.Topic]
		unwatched := p == nil && (complete || view.Ended.Sub(a.since) > forgetAfter)
		if !a.after.known && !unwatched {
			a.cause = max(a.cause, a.causeIn(view, p))
			a.noteInSync(view, p)
			continue
		}
		delete(as.current, at)
		if a.mayHaveLostMarker() || a.mayBeTruncated() || a.mayCoverLostMarker() || a.mayHaveAbortedHang() {
			returned = append(returned, a)
		}
	}
	slices.SortFunc(returned, func(a, b *absence) int { return a.place.Compare(b.place.TopicPartition) })
	return returned
}

// start applies the first view of a cluster, which can be in the middle of an outage.
func (as *absences) start(view *lag.View, cluster string) {
	*as = absences{current: make(map[place]*absence), cluster: cluster}
	eachPartition(view, func(at place, p *lag.PartitionView) {
		if p.Leader == lag.NoBroker {
			as.current[at] = &absence{place: at, since: view.Ended, lastRead: view.Started, cause: leaderless}
		}
	})
}

// addMissing begins an absence for each partition that the previous view read and this view did not, or
// that has no leader. An election between the views is an absence too, if a marker or records can be lost in it.
func (as *absences) addMissing(view *lag.View) {
	for i := range as.previous.Topics {
		was := &as.previous.Topics[i]
		topic := view.Topic(was.Name)
		for j := range was.Partitions {
			before, p := &was.Partitions[j], partitionIn(topic, was.Partitions[j].Number)
			if !interrupted(before, p) {
				continue
			}
			a := &absence{place: placeIn(as.cluster, was, before.Number), since: view.Ended, lastRead: as.previous.Started, before: positionOf(before)}
			if before.Replicas == 1 {
				a.cause = unexplained
			}
			a.noteInSync(as.previous, before)
			as.current[a.place] = cmp.Or(as.current[a.place], a)
		}
	}
}

// abortedTopics returns the topics of the aborts that a view's sweep has read from the transaction log.
func abortedTopics(view *lag.View) map[string]bool {
	topics := make(map[string]bool)
	if view.TransactionLog != nil {
		for _, e := range view.TransactionLog.Ended {
			for _, topic := range e.AbortedOn {
				topics[topic] = true
			}
		}
	}
	return topics
}

// addUnwatched adds an absence for each partition with an open transaction or an abort whose leader epoch the
// previous view did not show. That includes every such partition of the first view, and of a scope that has grown.
func (as *absences) addUnwatched(view *lag.View, aborted map[string]bool) {
	for i := range view.Topics {
		topic := &view.Topics[i]
		var was *lag.TopicView
		if as.previous != nil {
			was = as.previous.Topic(topic.Name)
		}
		for j := range topic.Partitions {
			p := &topic.Partitions[j]
			if !p.Below && !aborted[topic.Name] {
				continue
			}
			before := positionOf(partitionIn(was, p.Number))
			if p.LeaderEpoch > before.leaderEpoch {
				a := &absence{place: placeIn(as.cluster, topic, p.Number), since: view.Ended, lastRead: view.Started, before: before}
				as.current[a.place] = cmp.Or(as.current[a.place], a)
			}
		}
	}
}

// interrupted compares a partition in two consecutive views. p is nil if the later view lacks it.
func interrupted(before, p *lag.PartitionView) bool {
	switch {
	case !before.LastStable.IsKnown():
		return p != nil && p.Leader == lag.NoBroker
	case !positionOf(p).known:
		return true
	case p.LeaderEpoch <= before.LeaderEpoch:
		return false
	case before.Replicas == 1:
		return p.Leader == before.Leader
	}
	return before.InSync < before.Replicas
}

// noteInSync records the replicas that can take over without losing records. Below the minimum ISR the
// high watermark stops, so other replicas can be complete too.
func (a *absence) noteInSync(view *lag.View, p *lag.PartitionView) {
	switch impaired := view.Outages.Impairment(faults.Key{Topic: a.place.Topic, Partition: a.place.Number}); {
	case p == nil:
	case p.Leader == lag.NoBroker && impaired != nil && len(impaired.InSync) > 0:
		a.inSync = impaired.InSync
	case p.Leader != lag.NoBroker && impaired == nil && p.InSync == 1:
		a.inSync = []int32{int32(p.Leader)}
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
	return a.cause == leaderless || (a.cause == unexplained && a.after.known && a.after.leaderEpoch != a.before.leaderEpoch)
}

// mayCoverLostMarker reports that a transaction is open after an election that can have lost a marker.
func (a *absence) mayCoverLostMarker() bool {
	return a.after.lastStable < a.after.highWatermark && a.mayHideOutage()
}

// mayHaveAbortedHang reports that an abort has followed such an election before any view could show the hang.
func (a *absence) mayHaveAbortedHang() bool {
	return a.before.known && a.aborted && a.after.highWatermark > a.before.highWatermark && a.mayHideOutage()
}

// mayHideOutage reports an election that can have lost a marker unnoticed. Losing and regaining a leader raises
// the leader epoch twice, so a single election in which an in-sync replica could take over, as in a rolling
// restart, has lost none.
func (a *absence) mayHideOutage() bool {
	handedOver := a.before.known && a.after.leaderEpoch == a.before.leaderEpoch+1 && a.before.inSync > 1
	return a.after.leaderEpoch > a.before.leaderEpoch && !handedOver
}

// mayBeTruncated reports an election in which a replica without all records can have won.
func (a *absence) mayBeTruncated() bool {
	incomplete := a.before.inSync < a.before.replicas || a.after.highWatermark < a.before.highWatermark
	return a.before.known && a.after.known && a.after.leaderEpoch > a.before.leaderEpoch && incomplete
}

// electedUncleanly reports that a replica outside the ISR has ended an outage. Offsets cannot show
// whether it lacks records that were written after the last sweep.
func (a *absence) electedUncleanly() bool {
	return a.after.known && a.cause == leaderless && len(a.inSync) > 0 && !slices.Contains(a.inSync, int32(a.after.leader))
}

// electionUnknown reports that neither offsets nor the ISR can rule out an unclean election.
func (a *absence) electionUnknown() bool {
	return !a.before.known && len(a.inSync) == 0 && a.after.replicas > 1
}

// hadTransaction reports whether a view showed an open transaction before or after the absence.
func (a *absence) hadTransaction() bool {
	return a.before.lastStable < a.before.highWatermark || a.after.lastStable < a.after.highWatermark
}

// idle reports that no transaction was open before the absence, and that the log has not changed since.
func (a *absence) idle() bool {
	unchanged := a.before.known && a.after.known && a.after.highWatermark == a.before.highWatermark
	return unchanged && !a.hadTransaction() && !a.mayBeTruncated() && !a.electedUncleanly()
}
