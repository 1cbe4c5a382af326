package alertoracle

import "time"

// A pace is how many records a consumer reads per partition and tick.
type pace func() int64

// The paces of a consumer without a member, and of one whose member reads nothing.
const gone, frozen = -1, 0

func at(records int64) pace { return func() int64 { return records } }

// unless replaces a pace between pairs of times.
func (w *world) unless(usual, other pace, times ...time.Duration) pace {
	return func() int64 {
		for i := 0; i < len(times); i += 2 {
			if w.within(times[i], times[i+1]) {
				return other()
			}
		}
		return usual()
	}
}

// lives is a consumer that exists only for some time.
func (w *world) lives(from, to time.Duration) pace { return w.unless(at(gone), at(plenty), from, to) }

// during has a pace for a part of each period, and no member otherwise.
func (w *world) during(period, from, to time.Duration, records int64) pace {
	return func() int64 {
		if into := w.now % period; into >= from && into < to {
			return records
		}
		return gone
	}
}

// crashing is a pod that joins at an interval and commits nothing.
func (w *world) crashing(backoff time.Duration) pace {
	return w.during(backoff, 0, 20*time.Second, frozen)
}

// consumer starts a group that begins at the end of the topic.
func (t *topic) consumer(name string, p pace) *group { return t.paced(name, p, (*group).attend) }

// service is consumer with a member in each pod.
func (t *topic) service(name string, p pace) *group { return t.paced(name, p, (*group).attendInPods) }

func (t *topic) paced(name string, p pace, attend func(g *group, present bool)) *group {
	g, begun := t.groupNamed(name), false
	t.each(func() {
		n := p()
		attend(g, n != gone)
		if n != gone && !begun {
			begun = true
			copy(g.at, t.end)
		} else if n > 0 {
			g.read(n)
		}
	})
	return g
}
