// Package recent keeps the recent lag of each group on each topic, for the status page's
// charts. Prometheus keeps the longer history.
package recent

import (
	"maps"
	"sync"
	"time"

	"github.com/lso-exporter/lso-exporter/lag"
)

const (
	// Length is the number of points of a chart, and periods the sweeps between two.
	Length  = 40
	periods = 3
)

// Point is a group's lag at one time. Known is false for a gap.
type Point struct {
	At             time.Time
	LSOLag, HWMLag lag.Count
	Known          bool
}

type subject struct{ group, topic string }

// series is a ring of lags plus one, so that 0 is a gap. A chart needs no more precision.
type series struct {
	lso, hwm [Length]float32
	last     int // the last step that had it
}

// History holds the lags. The zero value is empty and ready. It is safe for concurrent use.
type History struct {
	mu     sync.Mutex
	steps  int
	times  [Length]time.Time
	series map[subject]*series
}

// Observe applies the next view.
func (h *History) Observe(view *lag.View) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.series == nil {
		h.series = make(map[subject]*series)
	} else if view.Ended.Sub(h.times[h.steps%Length]) < periods*view.Period-view.Period/2 {
		return
	}
	h.steps++
	at := h.steps % Length
	h.times[at] = view.Ended
	maps.DeleteFunc(h.series, func(_ subject, s *series) bool {
		s.lso[at], s.hwm[at] = 0, 0
		return h.steps-s.last >= Length
	})
	for i := range view.Groups {
		for j := range view.Groups[i].Topics {
			t := &view.Groups[i].Topics[j]
			lso, known := t.LSOLag.Get()
			if hwm, _ := t.HWMLag.Get(); known {
				key := subject{view.Groups[i].Name, t.Topic}
				s := h.series[key]
				if s == nil {
					s = &series{}
					h.series[key] = s
				}
				s.lso[at], s.hwm[at], s.last = float32(lso+1), float32(hwm+1), h.steps
			}
		}
	}
}

// Of returns the points of a group on a topic, oldest first.
func (h *History) Of(group, topic string) (points []Point) {
	h.mu.Lock()
	defer h.mu.Unlock()
	s := h.series[subject{group, topic}]
	for step := max(1, h.steps-Length+1); s != nil && step <= h.steps; step++ {
		at := step % Length
		points = append(points, Point{h.times[at], lag.Count(max(0, s.lso[at]-1)), lag.Count(max(0, s.hwm[at]-1)), s.lso[at] > 0})
	}
	return points
}
