package objective

import (
	"slices"
	"time"

	"github.com/lso-exporter/lso-exporter/judge/condition"
	"github.com/lso-exporter/lso-exporter/judge/history"
	"github.com/lso-exporter/lso-exporter/lag"
)

// A Result says whether a group is within its objective, and otherwise who is responsible.
type Result uint8

// The results. A group has the greatest result of its partitions: one unknown partition may be behind,
// so it leaves only Behind to be proven.
const (
	// Met means that every partition is known to be within the objective.
	Met Result = iota
	// Blocked means that records have waited behind an open transaction for longer than the objective's age.
	Blocked
	// Unknown means that the exporter cannot tell.
	Unknown
	// Behind means that records that the group could have read exceed the objective.
	Behind
)

// Results lists all results.
var Results = [...]Result{Met, Blocked, Unknown, Behind}

// String returns the value of the label result.
func (r Result) String() string { return [...]string{"met", "blocked", "unknown", "behind"}[r] }

// A decision finds the result of one group in one view.
type decision struct {
	view      *lag.View
	group     *lag.GroupView // nil if the view lacks it
	objective condition.Objective
	holds     holds
	leftovers leftovers
	shares    shares
}

// ofGroup returns the group's result. hasPartitions is false if the view shows that the group reads nothing.
func (d decision) ofGroup() (result Result, hasPartitions bool) {
	switch {
	case d.group == nil:
		return Unknown, !d.view.Complete()
	case !d.group.OffsetsRead() && len(d.group.ShareTopics) == 0:
		return Unknown, true
	}
	for t := range d.group.AllTopics {
		switch {
		case t.Readership == lag.ReadershipRelieved: // another group is measured here
			hasPartitions = true
		case t.Left:
			result = max(result, ofLeftTopic(t))
		default:
			result, hasPartitions = max(result, d.ofTopic(t)), true
		}
	}
	if !hasPartitions {
		return Unknown, result != Met
	}
	return result, true
}

// ofLeftTopic judges a topic that has no member. Its records count against no objective. But its listener
// may have died, and a new exporter cannot know.
func ofLeftTopic(t *lag.GroupTopicView) Result {
	mayHaveRecord := func(row lag.GroupPartitionView) bool {
		return row.HasUnread && (row.LSOLag.OrZero() > 1 || history.HasRecord(&row))
	}
	if slices.ContainsFunc(t.Partitions, mayHaveRecord) {
		return Unknown
	}
	return Met
}

// ofTopic judges one topic, to which the objective's limits apply as a whole.
//
// Aborted records can count as Behind in the sweep that sees a commit, and for longer without the Read ACL.
func (d decision) ofTopic(t *lag.GroupTopicView) Result {
	log := d.view.Topic(t.Topic)
	if log == nil {
		return Unknown
	}
	result := d.ofUncommitted(t, log)
	var own, released, doubtful backlog // by who is responsible: the consumer, a producer, or perhaps neither
	for i := range t.Partitions {
		row, p := &t.Partitions[i], log.Partition(t.Partitions[i].Partition)
		if p == nil {
			result = max(result, Unknown)
			continue
		}
		unread, mayBeLate := d.withoutLeftover(t, row, p, d.unreadOf(t, i))
		result = max(result, d.ofPartition(t, row, p, unread, mayBeLate))
		if d.group.Type == lag.ShareGroup {
			doubtful = doubtful.plus(d.belowPosition(t, row, p, unread))
		}
		switch {
		case row.Paused:
			doubtful.add(unread)
		case d.catchesUp(t, row, p, unread):
			released.add(unread)
		case row.MayBeAborted:
			doubtful.add(unread)
		default:
			own.add(unread)
		}
	}
	switch {
	case own.exceeds(d.objective):
		return Behind
	case own.plus(released).exceeds(d.objective):
		return max(result, Blocked)
	case own.plus(released).plus(doubtful).exceeds(d.objective):
		return Unknown
	}
	return result
}

// readsUncommitted reports whether the group reads up to the high watermark.
func (d decision) readsUncommitted(t *lag.GroupTopicView) bool {
	return d.group.ReadUncommitted || t.ReadUncommitted
}

// canBeBlocked reports whether an open transaction can make the group miss its objective.
func (d decision) canBeBlocked(t *lag.GroupTopicView) bool {
	return d.objective.Age > 0 && !d.readsUncommitted(t)
}

// unreadOf returns what the group could read on the topic's i-th partition.
func (d decision) unreadOf(t *lag.GroupTopicView, i int) condition.Unread {
	row := t.Partitions[i]
	row.RecordSeen = row.RecordSeen || row.OneRecord // an alert can wait for a Fetch, but this time is counted now
	if d.readsUncommitted(t) {
		row.LSOLag, row.LSOLagFor = row.HWMLag, row.HWMLagFor
	}
	return condition.UnreadOf(t, []lag.GroupPartitionView{row})
}

// catchesUp reports whether the unread records of a partition were blocked until less than the objective's
// age ago.
func (d decision) catchesUp(t *lag.GroupTopicView, row *lag.GroupPartitionView, p *lag.PartitionView, unread condition.Unread) bool {
	if unread.Offsets.OrZero() == 0 || !d.canBeBlocked(t) {
		return false
	}
	next := max(row.Committed.OrZero(), p.LogStart.OrZero()) + lag.Offset(row.Empty)
	last, wasHeld := d.holds.lastOf(holdKey{t.Topic, p.Number, d.objective.Age}, next, p.LastStable.OrZero(), d.view.Ended)
	// If transactions overlap, the LSO keeps moving, and only the record's age shows how long it was held.
	heldFor := unread.Age.OrZero() - d.view.Ended.Sub(last.seen)
	return wasHeld && (last.blocked || heldFor > d.objective.Age)
}

// ofPartition judges a partition apart from the size of its backlog, and remembers its open transaction.
func (d decision) ofPartition(t *lag.GroupTopicView, row *lag.GroupPartitionView, p *lag.PartitionView, unread condition.Unread, mayBeLate bool) Result {
	held := d.ofOpenTransaction(t, row, p)
	if p.Below && d.canBeBlocked(t) {
		d.holds.note(holdKey{t.Topic, p.Number, d.objective.Age}, hold{p.LastStable.OrZero(), d.view.Ended, held == Blocked})
	}
	undated := d.objective.Age > 0 && !unread.Age.IsKnown()
	// Deleted records are no part of a lag, and a commit beyond the log says nothing about what was read.
	mayStillCommit := row.State != lag.StateLost && d.group.Running
	lost := !mayStillCommit && (row.LostRecord || row.Lost.OrZero() > 1 && !row.LostNoRecords)
	switch {
	case !unread.Offsets.IsKnown(), undated, lost, row.State == lag.StateAhead:
		return Unknown
	case held == Met && mayBeLate:
		return Unknown
	}
	return held
}

// ofOpenTransaction judges the records behind a partition's open transaction, if it has one.
func (d decision) ofOpenTransaction(t *lag.GroupTopicView, row *lag.GroupPartitionView, p *lag.PartitionView) Result {
	if !p.Below || !d.canBeBlocked(t) {
		return Met
	}
	// No held record is older than the group's next offset. At the LSO, that is the first held record.
	oldest, dated := row.HWMLagFor.Get()
	atLSO := row.LSOLag.OrZero() == 0
	switch sawBegin := p.ObservedFor > p.StalledFor; {
	case dated && oldest <= d.objective.Age:
		return Met
	case dated && atLSO, p.OpenFor() > d.objective.Age:
		return Blocked
	case sawBegin:
		return Met
	}
	return Unknown
}

// ofUncommitted judges the partitions without a committed offset. They have no lag, so their records
// cannot be compared with the objective. That includes older records, which the group may or may not have to read.
func (d decision) ofUncommitted(t *lag.GroupTopicView, log *lag.TopicView) (result Result) {
	if slices.ContainsFunc(t.Uncommitted, func(row lag.GroupPartitionView) bool { return row.State != lag.StateCaughtUp }) {
		return Unknown
	}
	if len(t.Partitions) == len(log.Partitions) || d.group.ReadsPartially {
		return Met
	}
	for i := range log.Partitions { // a partition has no row until a record is readable there
		p := &log.Partitions[i]
		mayBeOfOtherPod := d.view.Coverage.Scoped && history.Row(t.Uncommitted, p.Number) == nil
		switch {
		case mayBeOfOtherPod, history.Row(t.Partitions, p.Number) != nil:
		case !p.LastStable.IsKnown(), p.LastStable != p.LogStart:
			return Unknown
		default:
			result = max(result, d.ofOpenTransaction(t, &lag.GroupPartitionView{}, p))
		}
	}
	return result
}

// A backlog adds up the unread records of partitions. An unknown part adds nothing.
type backlog struct {
	offsets lag.Count
	age     time.Duration
}

func (b *backlog) add(unread condition.Unread) {
	*b = b.plus(backlog{unread.Offsets.OrZero(), unread.Age.OrZero()})
}

func (b backlog) plus(other backlog) backlog {
	return backlog{b.offsets + other.offsets, max(b.age, other.age)}
}

func (b backlog) exceeds(o condition.Objective) bool {
	return condition.Unread{Offsets: lag.KnownInt(b.offsets), Age: lag.KnownInt(b.age)}.Exceeds(o)
}
