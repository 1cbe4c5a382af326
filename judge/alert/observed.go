package alert

import (
	"maps"
	"slices"
	"strconv"
	"time"

	"github.com/lso-exporter/lso-exporter/judge/condition"
	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/lag/identity"
	"github.com/lso-exporter/lso-exporter/lag/outage"
)

// missingFor is how long a topic or group must be absent from incomplete views before it counts as
// deleted. The time spans an outage of a coordinator. A lasting error must not keep alerts for good.
const missingFor = 30 * time.Minute

// observes reports whether a view would have the condition of an alert if that still held.
func observes(view *lag.View, a *Alert) bool {
	switch {
	case a.Kind.Event && a.For >= condition.EventLasts:
		return true
	case view.Failure != "":
		return false
	case a.Kind.Level == condition.Application:
		return a.Kind.Event || observesApplication(view, a)
	case view.Hides(a.Topic):
		return false
	case a.Kind.Event, a.Topic == "":
		return true
	case a.Group == "":
		return observesPartition(view, a)
	}
	return observesGroup(view, a)
}

// Deleted reports whether a topic, partition or group that a view lacks no longer exists. seen is
// when a view last had it. It does not apply to a hidden topic.
func Deleted(view *lag.View, seen time.Time) bool {
	return view.CompleteBesideHidden() || view.Ended.Sub(seen) > missingFor
}

func observesApplication(view *lag.View, a *Alert) bool {
	hasLog := view.Coverage.TransactionLog && view.LogAccess == lag.LogNotRefused
	if !hasLog && a.Failed.OnAny(view.Hides) {
		return false // only that topic has shown the failures
	}
	// A producer's failures are ignored while Kafka does not serve it.
	waits := func(id string) bool {
		return view.Outages.Clock(outage.Application(identity.Of(a.Application(), id))).Paused()
	}
	return !waits("") && !slices.ContainsFunc(slices.Collect(maps.Keys(a.Failed)), waits)
}

func observesPartition(view *lag.View, a *Alert) bool {
	p := partitionOf(view, a.Subject)
	if p == nil {
		return Deleted(view, a.seen)
	}
	lso, read := p.LastStable.Get()
	if !read {
		return false
	}
	if a.Transaction == nil {
		return true
	}
	stalledAtSameOffset := p.Below && strconv.FormatInt(int64(lso), 10) == a.Transaction.LastStable
	if !stalledAtSameOffset {
		return !a.Kind.OfHang() || !condition.AwaitsCheck(view, a.Subject)
	}
	// The same transaction still holds the partition. A hang continues when its producer begins another
	// transaction.
	if p.Blocker == nil || p.Blocker.Verdict == lag.Unknown {
		return false
	}
	return p.Blocker.Verdict.NeedsRepair() || !a.Kind.OfHang()
}

func observesGroup(view *lag.View, a *Alert) bool {
	g := view.Group(a.Group)
	if g != nil && a.Kind.Level == condition.GroupPartition {
		return g.OffsetsRead()
	}
	t := groupTopicOf(g, a.Topic)
	if t == nil {
		return Deleted(view, a.seen) && !view.Outages.Clock(outage.Group(a.Group)).Paused()
	}
	for row := range t.AllPartitions {
		mayBeAhead := a.Kind == condition.Ahead && row.Committed.IsKnown() && !row.Ahead.IsKnown()
		if a.concerns(row) && (row.State == lag.StateUnknown || mayBeAhead) {
			return false
		}
	}
	return true
}

// groupWorks reports whether a view shows that an alert's group reads each partition that the alert concerned,
// or has read all that it can.
func groupWorks(view *lag.View, a *Alert) (works bool) {
	t := groupTopicOf(view.Group(a.Group), a.Topic)
	if t == nil {
		return false
	}
	for row := range t.AllPartitions {
		if !a.concerns(row) {
			continue
		}
		if row.State != lag.StateConsuming && row.State != lag.StateCaughtUp {
			return false
		}
		works = true
	}
	return works
}

// concerns reports whether an alert on a group is about one of its partitions.
func (a *Alert) concerns(row *lag.GroupPartitionView) bool {
	return len(a.partitions) == 0 || slices.Contains(a.partitions, row.Partition)
}

// partitionOf returns the partition of a subject, or nil.
func partitionOf(view *lag.View, s condition.Subject) *lag.PartitionView {
	number, err := strconv.ParseInt(s.Partition, 10, 32)
	t := view.Topic(s.Topic)
	if err != nil || t == nil {
		return nil
	}
	return t.Partition(int32(number))
}

// groupTopicOf returns a topic of a group, or nil. The group may be nil.
func groupTopicOf(g *lag.GroupView, topic string) *lag.GroupTopicView {
	if g == nil {
		return nil
	}
	for t := range g.AllTopics {
		if t.Topic == topic {
			return t
		}
	}
	return nil
}
