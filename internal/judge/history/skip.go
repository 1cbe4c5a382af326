package history

import (
	"regexp"
	"strings"
	"time"

	"github.com/lso-exporter/lso-exporter/internal/lag/cadence"
	"github.com/lso-exporter/lso-exporter/lag"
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
}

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

// purgedTopic matches the topics whose records Kafka Streams deletes once it has committed them.
var purgedTopic = regexp.MustCompile(`(?i)(-repartition|-subscription-(registration|response)(-\d+)?-topic)$`)

// reader is how a group has been reading one partition, which tells a skip from an ordinary commit.
// There is a reader for each committed offset of the cluster, so its size matters.
type reader struct {
	rate   float32 // the recent peak of its progress, in offsets per second
	since  Seconds // the start of the next measurement of that rate
	empty  uint32  // offsets after the committed offset that are known to hold no record
	record bool    // a record was seen after the committed offset
	pace   pace
}

// pace is how a group was doing before deletion reached its committed offset.
type pace uint8

const (
	keepingUp pace = iota // the group's next record was no older than an ordinary commit explains
	trailing
	stuck // the group was stopped or blocked
)

// RecordDeleted reports whether the offsets below the log start that a group has not committed may
// hold a record. A single offset is usually the last transaction marker of an idle topic.
func (s *Subject) RecordDeleted(row *lag.GroupPartitionView) bool {
	return value(row.Lost) > 1 || s.readers[row.Partition].record
}

// recordSkips applies the committed offsets of a view, and returns the skips that they reveal.
func (s *Subject) recordSkips(view *lag.View) (skips []Skip) {
	rows, now := s.TopicView.Partitions, s.now
	if len(rows) > 0 {
		s.readers = grown(s.readers, int(rows[len(rows)-1].Partition)+1)
	}
	retention, cycle := view.Retention[s.Topic], s.Cycle()
	for i := range rows {
		row, log := &rows[i], s.Partition(rows[i].Partition)
		if log == nil || !measured(row) {
			continue
		}
		p := &s.readers[row.Partition]
		switch last, known := s.previous.offset(row.Partition); {
		case !known:
			*p = reader{since: now}
		case value(row.Committed) > last.committed:
			skips = append(skips, s.advance(view, row, last, value(log.LogStart))...)
			*p = reader{since: now, rate: p.rate}
		case value(row.Committed) < last.committed:
			*p = reader{since: now, rate: p.rate}
		}
		p.observe(row, now, cadence.LateAfter(BehindAfter, cycle), s.TopicView.Expectation.LateAfter)
	}
	s.expected = s.TopicView.Expectation
	// Without the policy "delete", only compaction can have removed the records.
	if len(skips) == 0 || (retention.Read && !retention.Deletes) || (strings.HasPrefix(s.Topic, s.Group) && purgedTopic.MatchString(s.Topic)) {
		return nil
	}
	for _, k := range skips {
		if k.Cause == Deleted {
			s.Deleted += k.Offsets()
		} else {
			s.Reset += k.Offsets()
		}
	}
	s.Skips = append(s.Skips, skips...)
	s.Skips = s.Skips[max(0, len(s.Skips)-maxSkips):]
	return skips
}

// observe applies a row whose offsets are known. ordinary is the age that the group's rhythm explains,
// and late the wait after which a commit is late.
func (p *reader) observe(row *lag.GroupPartitionView, now Seconds, ordinary, late time.Duration) {
	lost := saturated(value(row.Lost))
	if !row.HasUnread && row.State != lag.StateBlocked && lost == 0 {
		p.since = now
	}
	switch {
	case lost == 0:
		p.empty, p.pace = row.Empty, keepingUp
		p.record = p.record || row.RecordSeen || row.State == lag.StateBlocked || row.State == lag.StateStopped
	case row.LostNoRecords:
		p.empty = max(p.empty, lost)
	}
	// After a time without input, the state is lost as soon as new records are deleted, although their
	// commit is not late yet. No wait is measured for a single deleted offset. Retention continues
	// during an outage of Kafka, so that time counts here.
	overdue := row.State == lag.StateLost && (row.WaitingFor+row.PausedFor >= late || lost == 1)
	switch {
	case row.State == lag.StateStopped || row.State == lag.StateBlocked || overdue:
		p.pace = stuck
	case value(Age(row)) >= ordinary:
		p.pace = max(p.pace, trailing)
	}
}

// advance returns the skips of a commit, and learns the rate from a commit without a skip.
//
// Deletion close to the end of the log, or an application that deletes what it has read, can
// pass a committed offset although every record was read. A commit therefore skipped records
// only if the group was stuck, or trailed and then jumped or was passed by more than one ordinary
// commit.
func (s *Subject) advance(view *lag.View, row *lag.GroupPartitionView, last lastKnown, logStart lag.Offset) (skips []Skip) {
	p, committed, expected := &s.readers[row.Partition], value(row.Committed), s.expected
	took := max(1, s.now-p.since).Duration()
	ordinary := lag.Offset(float64(p.rate) * min(took, cadence.LateAfter(sampledSweeps*view.Period, expected.Usual)).Seconds())
	from, overtaken := last.committed+lag.Offset(p.empty), last.lost > 0
	if committed < logStart {
		logStart = last.committed + lag.Offset(last.lost) // deletion has overtaken the group again
	}
	skip := func(cause Cause, from, to lag.Offset) []Skip {
		return append(skips, Skip{view.Ended, s.Group, s.Topic, row.Partition, cause, from, to})
	}
	jump := committed - logStart
	// A share group always continues at the log start.
	jumpedToEnd := s.GroupView.Type != lag.ShareGroup && jump > max(1, jumpFactor*ordinary) && float64(value(row.LSOLag)) <= atEndShare*float64(jump)
	switch gap := logStart - from; {
	case p.pace == keepingUp:
	case expected.Provisional && took < firstCycle && p.mayHaveRead(gap, took): // the jump may be an ordinary commit
	case p.rate == 0 && p.pace != stuck && !overtaken:
	case value(row.Lost) > 0 && (gap <= 0 || committed < logStart):
		// A consumer that resets to the log start can be overtaken before every commit. Only its speed
		// distinguishes it from a consumer that commits records that it had fetched.
		if p.rate > 0 && committed-from > jumpFactor*ordinary+1 {
			return skip(Deleted, from, committed)
		}
	case gap <= 0, gap == 1 && !p.record: // at most a transaction marker
	case !overtaken && committed == logStart: // a purge ends exactly at the commit
	case p.pace == stuck || jumpedToEnd || float64(gap) > cadence.Tolerance*float64(ordinary):
		skips = skip(Deleted, from, logStart)
		if jumpedToEnd {
			skips = skip(Reset, logStart, committed)
		}
		return skips
	}
	// A commit that deletion had passed can hide a small skip. Learning its speed would hide each larger one.
	if passed := overtaken || value(row.Lost) > 0; passed && p.pace != keepingUp && p.rate > 0 {
		return nil
	}
	p.rate = max(rateDecay*p.rate, float32(float64(committed-last.committed)/took.Seconds()))
	return nil
}

// mayHaveRead reports whether the group's speed, if it is known, suffices for some offsets.
func (p *reader) mayHaveRead(offsets lag.Offset, within time.Duration) bool {
	return p.rate == 0 || float64(offsets) <= cadence.Tolerance*float64(p.rate)*within.Seconds()
}

// firstCycle is how long a commit of a group that is not known may take and still be ordinary.
// It is the wait after which a group that is known to be fast pages.
const firstCycle = 6 * time.Minute
