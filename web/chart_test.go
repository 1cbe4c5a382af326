package web

import (
	"strings"
	"testing"
	"time"

	"github.com/lso-exporter/lso-exporter/web/recent"
)

func TestChartLeavesGapsOpen(t *testing.T) {
	at := func(minute int64) time.Time { return time.Unix(60*minute, 0) }
	c := newChart("<billing>", "orders", []recent.Point{
		{At: at(0), Known: true}, {At: at(1), HWMLag: 50, Known: true}, {At: at(2)},
		{At: at(3), LSOLag: 100, HWMLag: 100, Known: true}, {At: at(4), Known: true},
	})
	var page strings.Builder
	if err := templates.ExecuteTemplate(&page, "chart", c); err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{`d="M0.0 97.0L25.0 50.0M75.0 3.0L100.0 97.0"`, `d="M0.0 97.0L25.0 97.0M75.0 3.0L100.0 97.0"`, "&lt;billing&gt;", "last 4 m", "at most 100"} {
		if !strings.Contains(page.String(), want) {
			t.Errorf("%s is missing in %s", want, page.String())
		}
	}
}
