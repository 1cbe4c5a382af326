package web

import (
	"fmt"
	"strings"
	"testing"
	"time"
)

func TestAPageSaysHowLongItIsCurrent(t *testing.T) {
	for _, c := range []struct{ period, age, want time.Duration }{
		{10 * time.Second, 3 * time.Second, 27 * time.Second},
		{10 * time.Second, 30 * time.Second, 0},
		{10 * time.Second, time.Hour, 20 * time.Second}, // the page says that the view has expired
		{time.Minute, 50 * time.Second, 130 * time.Second},
		{time.Second, time.Second, 19 * time.Second},
	} {
		v := aView()
		v.Period, v.Ended = c.period, now.Add(-c.age)
		checkPageSays(t, statusOf(v), "/", fmt.Sprintf(`data-current-ms="%d"`, c.want.Milliseconds()))
	}
}

func TestTheListOfClustersIsOldWithItsOldestRow(t *testing.T) {
	older := aView()
	older.Ended = now.Add(-25 * time.Second)
	blue, green := statusOf(aView()), statusOf(older)
	green.Cluster = "green"
	index := NewClustersHandler([]Cluster{{blue, handler(nil)}, {green, handler(nil)}}, handler(nil))
	page := get(index, "GET", "/").Body.String()
	for _, want := range []string{`data-current-ms="5000"`, "at 2026-11-30 11:59:57 UTC", "the state at 2026-11-30 11:59:35 UTC"} {
		if !strings.Contains(page, want) {
			t.Errorf("the list lacks %q", want)
		}
	}
}
