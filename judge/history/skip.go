package history

import (
	"time"

	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/lag/cadence"
)

// Cause is why a group skipped some offsets.
type Cause string

// The causes.
const (
	// Deleted: retention or DeleteRecords removed them first. The consumer may have fetched
	// some of them before, so the range is an upper bound.
	Deleted Cause = "deleted"
	// Reset: the group then reached the end of the log so fast that it may have jumped there, as
	// auto.offset.reset=latest does. These records still existed.
	Reset Cause = "reset"
	// Moved: the offset of a stopped service advanced while its group had no members. These records still existed.
	Moved Cause = "moved"
)

// Skip is a range of offsets that a group passed without reading them.
type Skip struct {
	At        time.Time `json:"at"`
	Group     string    `json:"group"`
	Topic     string    `json:"topic"`
	Partition int32     `json:"partition"`
	Cause     Cause     `json:"reason"`
	// From is the first skipped offset, and To the first offset after the skip.
	From lag.Offset `json:"from"`
	To   lag.Offset `json:"to"`

	gap    Gap
	notice Notice
}

// Gap returns the deleted offsets that caused the skip.
func (s Skip) Gap() Gap { return s.gap }

// Offsets returns the size of the range.
func (s Skip) Offsets() lag.Count { return lag.Count(s.To - s.From) }

const (
	// jumpFactor is how many ordinary commits one commit must advance to be a jump.
	jumpFactor = 3
	// atEndShare is the backlog that a jump to the end can leave, as a part of the jump. More
	// records arrive before the next sweep.
	atEndShare = 0.25
	// rateDecay is the weight of the previous peak rate at each commit. A burst then counts for
	// about ten commits.
	rateDecay = 0.8
	// sampledSweeps is how many sweeps of reading one observed commit can hold, if the group commits more
	// often than sweeps run.
	sampledSweeps = 3
)

// reader is how a group has been reading one partition, which tells a skip from an ordinary commit.
// There is a reader for each committed offset of the cluster, so its size matters.
type reader struct {
	rate     float32 // the recent peak of its progress, in offsets per second
	since    Seconds // the start of the next measurement of that rate
	empty    uint32  // offsets after the committed offset that are known to hold no record
	evidence evidence
	origin   origin
	pace     pace
	atStart  bool // the committed offset was the log start offset
}

// pace is how a group was doing before deletion reached its committed offset.
type pace uint8

const (
	keepingUp pace = iota // the group's next record was no older than an ordinary commit explains
	trailing
	stuck  // the group was stopped or blocked
	absent // no consumer was running, so it cannot have read the records
)

// recordSkips applies the committed offsets of a view, and returns the skips that they reveal.
func (s *Subject) recordSkips(view *lag.View) (skips []Skip) {
	rows, now := s.TopicView.Partitions, s.now
	if len(rows) > 0 {
		s.readers = grown(s.readers, int(rows[len(rows)-1].Partition)+1)
	}
	ordinary := cadence.LateAfter(BehindAfter, s.Cycle())
	s.followMembers(view)
	for i := range rows {
		row, log := &rows[i], s.Log.Partition(rows[i].Partition)
		if log == nil || !measured(row) {
			continue
		}
		s.noteOwner(row)
		s.transactional = s.transactional || s.showsTransactions(row, log)
		p, atStart := &s.readers[row.Partition], row.Committed == log.LogStart
		logStartReachedCommit := atStart && !p.atStart
		switch last, known := s.previous.offset(row.Partition); {
		case !known && row.Lost.OrZero() > 0:
			*p = reader{since: now, origin: foundBelowLog}
		case !known:
			*p = reader{since: now, origin: foundInLog}
		case row.Committed.OrZero() > last.committed:
			lost := s.advance(view, row, last, log.LogStart.OrZero())
			if len(lost) == 0 {
				s.noteMove(view, row, last, log.LogStart.OrZero())
			}
			skips = append(skips, lost...)
			s.noteCommit()
			s.noteCommitter()
			delete(s.paged, row.Partition)
			p.restart(now)
		case row.Committed.OrZero() < last.committed:
			s.noteRewind(row)
			delete(s.paged, row.Partition)
			p.restart(now)
		case logStartReachedCommit && row.UnchangedFor < purgeDelay:
			s.purgedAt = now
		}
		p.atStart = atStart
		p.observe(s.TopicView, row, now, ordinary)
	}
	skips = append(skips, s.settlePostponed(view)...)
	s.expected = s.TopicView.Expectation
	if len(skips) > 0 && s.deletesOnPurpose(view) {
		skips = nil
	}
	skips = append(skips, s.settleMoves(view)...)
	for _, k := range skips {
		switch k.Cause {
		case Deleted:
			s.Deleted += k.Offsets()
		case Reset:
			s.Reset += k.Offsets()
		case Moved:
			s.Moved += k.Offsets()
		}
	}
	s.Skips = append(s.Skips, skips...)
	s.Skips = s.Skips[max(0, len(s.Skips)-maxSkips):]
	return skips
}

// restart keeps only what outlasts a commit.
func (p *reader) restart(now Seconds) { *p = reader{since: now, rate: p.rate} }

// observe applies a row whose offsets are known. ordinary is the age that the group's rhythm explains.
func (p *reader) observe(t *lag.GroupTopicView, row *lag.GroupPartitionView, now Seconds, ordinary time.Duration) {
	stoppedOrBlocked := StoppedOrBlocked(row)
	lost := saturated(row.Lost.OrZero())
	nothingToRead := !row.HasUnread && row.State != lag.StateBlocked
	if nothingToRead && lost == 0 {
		p.since = now
	}
	switch {
	case lost == 0:
		p.empty, p.pace = row.Empty, keepingUp
		if row.RecordSeen || stoppedOrBlocked {
			p.evidence = recordSeen
		}
	case row.LostNoRecords:
		p.empty = max(p.empty, lost)
	case row.LostRecord:
		p.evidence = max(p.evidence, recordInferred)
	}
	overdue := p.origin == foundBelowLog || deletedAfter(row, t.Expectation.LateAfter)
	switch {
	case t.Attendance == lag.Unattended && (LostWaitingRecord(row) || row.LostRecord && p.waitedBeforeHistory(row)):
		p.pace = absent
	case stoppedOrBlocked, row.State == lag.StateLost && overdue:
		p.pace = max(p.pace, stuck)
	case Age(row).OrZero() >= ordinary:
		p.pace = max(p.pace, trailing)
	}
}

// waitedBeforeHistory reports whether the wait for a commit began at an unknown time before the first view.
func (p *reader) waitedBeforeHistory(row *lag.GroupPartitionView) bool {
	return p.origin == foundBelowLog || p.origin == foundInLog && wholeWait(row) >= row.UnchangedFor
}

// wholeWait returns for how long a commit has been awaited. Retention continues during an outage of Kafka, and
// while a topic has no member, so those times count.
func wholeWait(row *lag.GroupPartitionView) time.Duration {
	return row.WaitingFor + row.PausedFor + row.UnassignedFor
}

// LostWaitingRecord reports whether Kafka has deleted a record that had waited for BehindAfter.
func LostWaitingRecord(row *lag.GroupPartitionView) bool {
	return row.LostRecord && deletedAfter(row, BehindAfter)
}

// deletedAfter reports whether a row has deleted offsets, and their commit has been awaited for some time.
func deletedAfter(row *lag.GroupPartitionView, wait time.Duration) bool {
	switch lost := row.Lost.OrZero(); {
	case lost == 0, row.LostNoRecords:
		return false
	case lost == 1:
		return true // no wait is measured for a single deleted offset
	}
	return wholeWait(row) >= wait
}

// advance returns the skips of a commit, and learns from a commit without a skip.
//
// Deletion close to the end of the log, or an application that deletes what it has read, can
// pass a committed offset although every record was read. A commit therefore skipped records
// only if the group was absent or stuck, or trailed and then jumped or was passed by more than one
// ordinary commit. If the history is too short to show that, the decision is postponed.
func (s *Subject) advance(view *lag.View, row *lag.GroupPartitionView, last lastKnown, logStart lag.Offset) (skips []Skip) {
	p, committed := &s.readers[row.Partition], row.Committed.OrZero()
	took := max(1, s.now-p.since).Duration()
	ordinary := lag.Offset(float64(p.rate) * min(took, longestCycle(view, s.expected)).Seconds())
	wasOvertaken, isOvertaken := last.lost > 0, row.Lost.OrZero() > 0
	if isOvertaken {
		logStart = last.committed + lag.Offset(last.lost) // the later deletion belongs to the next commit
	}
	from := last.committed + lag.Offset(p.empty)
	gap, deleted := logStart-from, s.gap(row.Partition, last.committed, logStart)
	notice := s.noticeOf(row, last, logStart)
	skip := func(cause Cause, from, to lag.Offset) []Skip {
		return append(skips, Skip{view.Ended, s.Group, s.Topic, row.Partition, cause, from, to, deleted, notice})
	}
	jumpedToEnd := s.jumpedToEnd(row, committed-logStart, ordinary)
	loss := func() []Skip {
		skips = skip(Deleted, from, logStart)
		if !jumpedToEnd {
			return skips
		}
		if p.pace == trailing { // it was at work on a backlog, and has lost that too
			deleted = s.gap(row.Partition, last.committed, committed)
		}
		return skip(Reset, logStart, committed)
	}
	endsAtCommit := !wasOvertaken && committed == logStart
	unknownSpeed := p.rate == 0 && p.pace == trailing
	crossedGap := gap > 0 && committed >= logStart
	mayBeFirstCycle := s.expected.Provisional && p.mayBeFirstCycle(gap, took)
	paceUnknown := mayBeFirstCycle || p.pace == keepingUp && p.origin == foundBelowLog
	passedLostRecords := wasOvertaken && crossedGap && p.evidence != noEvidence && deleted.Contents == Records
	switch {
	case paceUnknown && passedLostRecords && s.predatesHistory():
		s.postpone(row.Partition, postponedLoss{loss(), lag.Count(gap), took})
		return nil
	case p.pace == keepingUp, mayBeFirstCycle:
	case unknownSpeed && !wasOvertaken:
	case isOvertaken && !crossedGap:
		// A consumer that resets to the log start can be overtaken before every commit. Only its speed
		// distinguishes it from a consumer that commits records that it had fetched.
		if p.rate > 0 && committed-from > jumpFactor*ordinary+1 {
			deleted = s.gap(row.Partition, last.committed, max(committed, logStart))
			return skip(Deleted, from, committed)
		}
	case deleted.Contents <= LastMarker:
	case endsAtCommit && s.mayPurge(p): // a purge leaves the same offsets as a reset
	case p.pace >= stuck, jumpedToEnd, float64(gap) > cadence.Tolerance*float64(ordinary):
		return loss()
	}
	if gap > 0 {
		s.purgedAt = s.now
	}
	// A commit that deletion had passed can hide a small skip. Learning its speed would hide each larger one.
	passedByDeletion := wasOvertaken || isOvertaken
	mayHideSkip := passedByDeletion && p.pace != keepingUp
	if p.rate == 0 || !mayHideSkip {
		p.rate = max(rateDecay*p.rate, float32(float64(committed-last.committed)/took.Seconds()))
	}
	return nil
}

// longestCycle returns the time of reading that one ordinary commit can hold.
func longestCycle(view *lag.View, e lag.Expectation) time.Duration {
	return cadence.LateAfter(sampledSweeps*view.Period, e.Usual)
}

// jumpedToEnd reports whether a commit went from the log start to the end of the log, faster than the
// group reads. ordinary is the progress of one of its commits.
func (s *Subject) jumpedToEnd(row *lag.GroupPartitionView, jump, ordinary lag.Offset) bool {
	if s.GroupView.Type == lag.ShareGroup {
		return false // it always continues at the log start
	}
	return jump > max(1, jumpFactor*ordinary) && endsAtEnd(row, jump)
}

// endsAtEnd reports whether a commit that advanced by some offsets has reached the end of the log.
func endsAtEnd(row *lag.GroupPartitionView, advance lag.Offset) bool {
	return float64(row.LSOLag.OrZero()) <= atEndShare*float64(advance)
}

// mayBeFirstCycle reports whether a group whose usual wait is unknown may have read some deleted offsets,
// and then made an ordinary commit.
func (p *reader) mayBeFirstCycle(offsets lag.Offset, took time.Duration) bool {
	switch {
	case p.pace == absent, took >= firstCycle:
		return false
	case p.rate == 0:
		return true // it may also be a replay from the log start
	}
	return float64(offsets) <= cadence.Tolerance*float64(p.rate)*took.Seconds()
}

// firstCycle is how long a commit of a group that is not known may take and still be ordinary.
// It is the wait after which a group that is known to be fast pages.
const firstCycle = 6 * time.Minute
