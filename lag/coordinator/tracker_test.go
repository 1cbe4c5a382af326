package coordinator

import (
	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/test/lagtest"
)

func observe(tracker *Tracker, s lag.Sample) *lag.View {
	view := lag.NewView(&s, lagtest.Tick)
	tracker.Observe(view, &s)
	return view
}
