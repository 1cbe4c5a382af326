package web

import (
	"fmt"
	"strings"
	"time"

	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/web/recent"
)

// maxCharts is the number of charts on a subject's page.
const maxCharts = 6

// chart is the recent lag of a group on a topic. Its paths fill a box of 100 by 100.
type chart struct {
	Group, Topic string
	LSO, HWM     string
	Most         int
	Span         time.Duration
}

// newChart returns nil if there are too few points for a line.
func newChart(group, topic string, points []recent.Point) *chart {
	if len(points) < 2 {
		return nil
	}
	c := &chart{Group: group, Topic: topic, Span: points[len(points)-1].At.Sub(points[0].At)}
	for _, p := range points {
		c.Most = max(c.Most, int(p.HWMLag))
	}
	path := func(of func(recent.Point) lag.Count) string {
		var d strings.Builder
		for i, p := range points {
			command := "L"
			if i == 0 || !points[i-1].Known {
				command = "M" // a gap stays a gap
			}
			if p.Known {
				fmt.Fprintf(&d, "%s%.1f %.1f", command, 100*float64(p.At.Sub(points[0].At))/float64(max(1, c.Span)), 97-94*float64(of(p))/float64(max(1, c.Most)))
			}
		}
		return d.String()
	}
	c.LSO, c.HWM = path(func(p recent.Point) lag.Count { return p.LSOLag }), path(func(p recent.Point) lag.Count { return p.HWMLag })
	return c
}
