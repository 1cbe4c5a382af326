package readable

import (
	"testing"

	"github.com/lso-exporter/lso-exporter/lag"
)

func TestWhenOffsetsImplyARecord(t *testing.T) {
	const stall = -1 // before an end: a transaction was open for long
	for reason, c := range map[string]struct {
		committed lag.Offset
		ends      []lag.Offset
		want      bool
	}{
		"steady input":                 {5, []lag.Offset{6, 8, 10, 12}, true},
		"one aborted transaction":      {5, []lag.Offset{6, 500, 501, 501}, false},
		"a backlog of unknown origin":  {5, []lag.Offset{500, 500, 500, 500}, false},
		"input after the very end":     {5, []lag.Offset{5, 7}, true},
		"a single offset after it":     {5, []lag.Offset{5, 6}, false},
		"an empty partition is no end": {0, []lag.Offset{0, 7}, false},
		"growth below its position":    {9, []lag.Offset{6, 7, 8, 11}, false},
		"transactions that time out":   {5, []lag.Offset{6, stall, 8, 10, 12, 14}, false},
	} {
		var a arrivals
		g, got := growth{position: c.committed}, false
		for _, end := range c.ends {
			if end == stall {
				g.stalled = true
				continue
			}
			g.before, g.lastStable, g.highWatermark = g.lastStable, end, end
			got, g.stalled = a.observe(g), false
		}
		if got != c.want {
			t.Errorf("%s: %t", reason, got)
		}
	}
}

func TestInputIsSteadyDespiteShortPauses(t *testing.T) {
	for reason, c := range map[string]struct {
		ends []lag.Offset
		want bool
	}{
		"one burst":         {[]lag.Offset{1, 2, 3}, false},
		"a short pause":     {[]lag.Offset{1, 2, 3, 4, 4, 4, 4, 4, 4}, true},
		"its end":           {[]lag.Offset{1, 2, 3, 4, 4, 4, 4, 4, 4, 4}, false},
		"after it restarts": {[]lag.Offset{1, 2, 3, 4, 4, 4, 4, 4, 4, 4, 5}, true},
	} {
		var a arrivals
		for i, end := range c.ends[1:] {
			a.observe(growth{before: c.ends[i], lastStable: end, highWatermark: end})
		}
		if got := a.steady(); got != c.want {
			t.Errorf("%s: %t", reason, got)
		}
	}
}

func TestWhenAGroupStopsShort(t *testing.T) {
	for reason, c := range map[string]struct {
		sweeps [][2]lag.Offset // its position and the LSO
		want   bool
	}{
		"two transactions":       {[][2]lag.Offset{{1, 3}, {1, 7}, {5, 7}, {5, 11}, {9, 11}}, true},
		"a stop within a batch":  {[][2]lag.Offset{{1, 3}, {1, 9}, {5, 9}, {6, 9}, {6, 9}}, false},
		"it has reached the end": {[][2]lag.Offset{{3, 3}, {3, 7}, {5, 7}, {5, 11}, {9, 11}}, false},
		"input in every sweep":   {[][2]lag.Offset{{1, 3}, {5, 7}, {9, 11}, {13, 15}}, false},
		"it reads nothing":       {[][2]lag.Offset{{1, 3}, {1, 7}, {1, 7}, {1, 11}, {1, 11}}, false},
	} {
		var a arrivals
		var g growth
		for _, sweep := range c.sweeps {
			if sweep[0] != g.position {
				a = a.afterCommit()
			}
			g = growth{position: sweep[0], before: g.lastStable, lastStable: sweep[1], highWatermark: sweep[1]}
			a.observe(g)
		}
		if got := a.stopsShort(); got != c.want {
			t.Errorf("%s: %t", reason, got)
		}
	}
}
