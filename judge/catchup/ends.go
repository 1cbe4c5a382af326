package catchup

import (
	"slices"
	"time"

	"github.com/lso-exporter/lso-exporter/lag"
)

// pointsPerMaxLag limits the memory of a partition. A record may have to be committed that fraction of
// Goal.MaxLag too early, but never too late.
const pointsPerMaxLag = 60

// ends is what sweeps have seen of the end of one partition.
type ends struct {
	// first is the end of the log in the first sweep that read it, and last in the latest sweep.
	first, last end
	// firstStart is the first log start offset that was read.
	firstStart lag.Offset
	// recent spans the last Goal.MaxLag, oldest first. It always has the latest sweep.
	recent []point
}

// An end is the offset after a log's last record. It includes open transactions.
type end struct {
	offset lag.Offset
	// provisional means that the HWM stands in for a log end offset that a later sweep may still read.
	provisional bool
}

// A point has every record that was readable when its sweep started.
type point struct {
	started                   time.Time
	lastStable, highWatermark lag.Offset
}

// logEnd includes the records that a producer with acks=1 has written, but that are not replicated yet.
func logEnd(p *lag.PartitionView) lag.Offset { return max(p.HighWatermark.OrZero(), p.LogEnd.OrZero()) }

// refusesLogEnd reports whether a leader does not return log end offsets at all, as on Redpanda.
func refusesLogEnd(view *lag.View, leader lag.BrokerID) bool {
	return slices.ContainsFunc(view.Missed, func(m lag.Miss) bool {
		return m.API == lag.APILogEnd && m.Resource == lag.BrokerResource(int32(leader)) && (m.Kind == lag.MissAPIMissing || m.Code != 0)
	})
}

func newEnds(p *lag.PartitionView) *ends {
	return &ends{first: end{provisional: true}, firstStart: p.LogStart.OrZero()}
}

// observe applies a partition whose log start offset and LSO are known.
func (e *ends) observe(p *lag.PartitionView, view *lag.View, maxLag time.Duration) {
	e.last = end{offset: logEnd(p), provisional: !p.LogEnd.IsKnown() && !refusesLogEnd(view, p.Leader)}
	switch {
	case e.first.provisional:
		e.first = e.last
	case p.LogEnd.IsKnown():
		e.first.offset = min(e.first.offset, e.last.offset) // a new leader may lack some records
	}
	oldest := view.Ended.Add(-maxLag)
	e.recent = slices.DeleteFunc(e.recent, func(p point) bool { return p.started.Before(oldest) })
	if n := len(e.recent); n > 1 && e.recent[n-1].started.Sub(e.recent[n-2].started) < maxLag/pointsPerMaxLag {
		e.recent = e.recent[:n-1]
	}
	e.recent = append(e.recent, point{view.Started, p.LastStable.OrZero(), p.HighWatermark.OrZero()})
}

func (e *ends) latest() point { return e.recent[len(e.recent)-1] }

// due returns the offset below which every record is from before the start, or has been readable for Goal.MaxLag.
//
// A record became readable at some time between two sweeps. The first sweep after the time in question
// therefore decides, so that a gap between sweeps excuses no record.
func (e *ends) due(readUncommitted bool) lag.Offset {
	then, now := e.recent[0], e.latest()
	return max(e.first.offset, min(then.readable(readUncommitted), now.readable(readUncommitted)))
}

// readable returns the end of what a group could read.
func (p point) readable(readUncommitted bool) lag.Offset {
	if readUncommitted {
		return p.highWatermark
	}
	return p.lastStable
}
