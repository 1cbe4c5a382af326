package web

import (
	"time"

	"github.com/lso-exporter/lso-exporter/lag"
)

// minCurrentFor is how long a page stays current after its sweep, however short the sweeps' interval. It
// outlasts the refresh that the page offers. Without JavaScript, status.css waits for the same time.
const minCurrentFor = 20 * time.Second

// freshness tells a browser when the data of a page is old.
type freshness struct {
	// At is the time of the data.
	At time.Time
	// CurrentFor is the time left. It is relative, because the browser's clock can be wrong.
	CurrentFor time.Duration
}

// freshnessOf returns the freshness of a page on a view, which may be nil. Without a usable view, a page
// says that there is none, and that gets old too.
func freshnessOf(view *lag.View, now time.Time) freshness {
	if view == nil || view.Expired(now) {
		return freshness{now, minCurrentFor}
	}
	return freshness{view.Ended, max(view.Lifetime(), minCurrentFor) - now.Sub(view.Ended)}
}
