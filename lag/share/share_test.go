package share

import (
	"testing"

	"github.com/lso-exporter/lso-exporter/lag"
)

func TestSharePosition(t *testing.T) {
	type sweep struct {
		start, end lag.Offset
		lag        lag.Count
	}
	for reason, c := range map[string]struct {
		sweeps []sweep
		want   lag.Offset
	}{
		"the start offset trails the acknowledgement": {[]sweep{{0, 5, 0}}, 5},
		"a record arrives afterwards":                 {[]sweep{{0, 5, 0}, {0, 6, 1}}, 5},
		"so it is for a new exporter":                 {[]sweep{{0, 6, 1}}, 5},
		"records arrive between the two reads":        {[]sweep{{0, 10, 9}, {0, 20, 15}, {0, 30, 28}}, 1},
		"it catches up":                               {[]sweep{{0, 10, 9}, {0, 10, 0}}, 10},
		"it moves on":                                 {[]sweep{{0, 10, 9}, {4, 10, 3}}, 7},
		"it never moves back":                         {[]sweep{{0, 10, 0}, {4, 12, 5}}, 10},
		"unless it is reset":                          {[]sweep{{8, 10, 0}, {2, 10, 8}}, 2},
		"also to its old start offset":                {[]sweep{{0, 10, 0}, {0, 10, 10}, {0, 10, 10}}, 0},
		"a record arrives between the two reads":      {[]sweep{{0, 10, 0}, {0, 10, 1}, {0, 11, 1}}, 10},
		"the start offset is read after the end":      {[]sweep{{12, 10, 0}}, 10},
	} {
		var m position
		for i, s := range c.sweeps {
			m = m.advance(i > 0, lag.SharePartition{Start: lag.KnownInt(s.start), Lag: lag.KnownInt(s.lag)}, lag.KnownInt(s.end))
		}
		if m.next != c.want {
			t.Errorf("%s: position %d, want %d", reason, m.next, c.want)
		}
	}
}
