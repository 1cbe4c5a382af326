package text

import (
	"fmt"
	"strings"
	"time"
)

// Duration formats a duration exactly, as the configuration does: 45s, 1m30s, 24h.
// Prometheus' model.Duration would print 1d for the last.
func Duration(d time.Duration) string { return withoutZeroUnits.Replace(d.String()) }

var withoutZeroUnits = strings.NewReplacer("h0m0s", "h", "m0s", "m")

// Span formats a duration roughly, in at most two units, as reports and pages do: 12 m, 2 h 4 m, 3 d.
func Span(d time.Duration) string {
	d = d.Abs()
	units := []struct {
		size time.Duration
		name string
	}{{24 * time.Hour, "d"}, {time.Hour, "h"}, {time.Minute, "m"}, {time.Second, "s"}}
	for i, u := range units {
		if d < u.size {
			continue
		}
		n := d / u.size
		s := Number(n) + " " + u.name
		if i+1 < len(units) && n < 10 {
			if rest := d % u.size / units[i+1].size; rest > 0 {
				s += fmt.Sprintf(" %d %s", rest, units[i+1].name)
			}
		}
		return s
	}
	if ms := d.Milliseconds(); ms > 0 {
		return fmt.Sprintf("%d ms", ms)
	}
	return "0 s"
}
