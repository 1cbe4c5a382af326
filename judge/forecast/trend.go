package forecast

import (
	"math"
	"time"

	"github.com/lso-exporter/lso-exporter/judge/history"
	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/lag/cadence"
)

// Heading is how the age of the next unread record develops.
type Heading uint8

// The headings.
const (
	Undecided Heading = iota // not observed for long enough
	Gaining                  // the backlog shrinks, and the age does not grow
	Holding
	Losing // the age grows
)

// significant is how many times the sampling error a backlog must shrink. It bounds the error
// of the time to catch up to a sixth.
const significant = 6

// trends are the functions of one subject's readings.
type trends struct {
	readings []history.Reading
	period   history.Seconds // the sampling error: a commit can be this old when a sweep reads it
	ordinary history.Seconds // the age that the group's rhythm explains
	catchUp  map[*lag.Member]lag.OptionalInt[time.Duration]
}

func trendsOf(view *lag.View, s *history.Subject) *trends {
	t := &trends{
		readings: s.Readings, period: history.Seconds(max(1, view.Period/time.Second)),
		ordinary: history.Seconds(cadence.LateAfter(history.BehindAfter, s.Cycle()) / time.Second),
		catchUp:  make(map[*lag.Member]lag.OptionalInt[time.Duration]),
	}
	if len(s.Readings) > 1 {
		// A member's partitions share its capacity, and a client may work on one partition at a time.
		for _, rows := range s.ByMember(func(*lag.GroupPartitionView) bool { return true }) {
			t.catchUp[rows[0].Owner] = t.timeToCatchUp(rows, s.TopicView.Expectation.LateAfter)
		}
	}
	return t
}

// of returns the trends of a partition.
func (t *trends) of(row *lag.GroupPartitionView) Partition {
	p := Partition{Row: row, CatchUp: t.catchUp[row.Owner]}
	if len(t.readings) > 1 {
		p.Heading, p.FallingFor = t.heading(&p), t.fallingFor(row.Partition)
	}
	return p
}

// timeToCatchUp divides a member's backlog by its rate of decrease. It measures over the last
// window, or from further back until the decrease is significant, but never across a stop.
func (t *trends) timeToCatchUp(rows []*lag.GroupPartitionView, late time.Duration) (left lag.OptionalInt[time.Duration]) {
	last := len(t.readings) - 1
	now := &t.readings[last]
	backlog, idle := totals(rows, now)
	for i := last - 1; i >= 0 && idle.Duration() < max(late, history.BehindAfter); i-- {
		from := &t.readings[i]
		_, idleThen := totals(rows, from)
		wasStopped := idleThen.Duration() >= max(late, history.BehindAfter)
		measuredFullWindow := left.IsKnown() && last-i > history.ReadingsPerWindow
		if wasStopped || measuredFullWindow {
			break
		}
		// Reading is measured from commit to commit, which cancels the sawtooth.
		read, arrived := history.Progress(rows, from, now)
		reading, arriving := float64(now.At-idle-from.At+idleThen), float64(now.At-from.At)
		if read <= 0 || reading <= 0 || arriving <= 0 {
			continue
		}
		speed, input := float64(read)/reading, float64(arrived)/arriving
		if (speed-input)*reading >= significant*speed*float64(t.period) {
			left = seconds((backlog - speed*float64(idle)) / (speed - input))
		} else if left.IsKnown() {
			break // the backlog was still growing then
		}
	}
	return left
}

// totals returns the backlog of some partitions, and the time since the last commit on any partition
// with a backlog.
func totals(rows []*lag.GroupPartitionView, r *history.Reading) (backlog float64, idle history.Seconds) {
	idle = math.MaxUint16
	for _, row := range rows {
		if c := r.Of(row.Partition); c.Known && c.Backlog > 0 {
			backlog += float64(c.Backlog)
			idle = min(idle, c.Waited())
		}
	}
	return backlog, idle
}

// minima returns the least backlog and age of a partition in a window. Window 0 is the latest. known
// is false if the window has no reading of the partition.
func (t *trends) minima(partition int32, window int) (backlog uint32, age history.Seconds, known bool) {
	backlog, age = math.MaxUint32, math.MaxInt32
	end := len(t.readings) - window*history.ReadingsPerWindow
	for i := max(0, end-history.ReadingsPerWindow); i < end; i++ {
		if c := t.readings[i].Of(partition); c.Known {
			backlog, age, known = min(backlog, c.Backlog), min(age, c.Age()), true
		}
	}
	return backlog, age, known
}

// fallingFor returns how long a partition's lag has grown, if it did in every window. A burst
// raises the age but not the backlog, and more traffic the backlog but not the age, so both must
// rise.
func (t *trends) fallingFor(partition int32) time.Duration {
	now := &t.readings[len(t.readings)-1]
	if len(t.readings) <= history.Windows*history.ReadingsPerWindow || now.Of(partition).Age() <= t.ordinary {
		return 0
	}
	if read, _ := now.Of(partition).Since(t.readings[len(t.readings)-1-history.ReadingsPerWindow].Of(partition)); read <= 0 {
		return 0 // the group is stopped or blocked, not slow
	}
	backlog, age := now.Of(partition).Backlog+1, now.Of(partition).Age()+t.period+1
	for window := range history.Windows {
		earlierBacklog, earlierAge, known := t.minima(partition, window)
		bothRose := backlog > earlierBacklog && age > earlierAge+t.period
		if !known || !bothRose {
			return 0
		}
		backlog, age = earlierBacklog, earlierAge
	}
	return (now.At - t.readings[1].At).Duration()
}

// heading compares a partition's age with the age in the last two windows.
func (t *trends) heading(p *Partition) Heading {
	now := &t.readings[len(t.readings)-1]
	age := now.Of(p.Row.Partition).Age()
	_, recent, _ := t.minima(p.Row.Partition, 0)
	_, earlier, _ := t.minima(p.Row.Partition, 1)
	grown := age - min(recent, earlier)
	switch {
	case p.CatchUp.IsKnown() && age-recent <= t.period:
		return Gaining
	case grown > 2*t.period && age > t.ordinary: // each of the two ages has the sampling error
		return Losing
	case now.At-t.readings[0].At < 2*t.ordinary: // two commits show no trend before that
		return Undecided
	}
	return Holding
}
