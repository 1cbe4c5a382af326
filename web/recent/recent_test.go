package recent

import (
	"testing"
	"time"

	"github.com/lso-exporter/lso-exporter/lag"
)

func TestHistoryIsBoundedAndKeepsGaps(t *testing.T) {
	var h History
	observe := func(sweep int, present bool) {
		view := &lag.View{Ended: time.Unix(int64(10*sweep), 0), Period: 10 * time.Second}
		if present {
			view.Groups = []lag.GroupView{{Name: "billing", Topics: []lag.GroupTopicView{{Topic: "orders", LSOLag: lag.KnownInt[lag.Count](0), HWMLag: lag.KnownInt(lag.Count(sweep))}}}}
		}
		h.Observe(view)
	}
	for sweep := range 301 {
		observe(sweep, sweep != 297)
	}
	points := h.Of("billing", "orders")
	if len(points) != Length || points[0].HWMLag != 183 || points[Length-2].Known || points[Length-1] != (Point{time.Unix(3000, 0), 0, 300, true}) {
		t.Errorf("points: %v", points)
	}
	for sweep := range 3 * Length {
		observe(301+sweep, false)
	}
	if points := h.Of("billing", "orders"); points != nil {
		t.Errorf("a deleted group has points: %v", points)
	}
}
