package command

import (
	"testing"
	"time"
)

func TestSinceAcceptsDurationsAndPrintedTimes(t *testing.T) {
	want := time.Date(2026, 5, 4, 23, 30, 0, 0, time.UTC)
	now := want.Add(90 * time.Minute)
	for _, text := range []string{
		"90m", "1.5h", "1 h 30 m", "0d1h30m", "2026-05-04T23:30:00Z", "2026-05-05T01:30:00.000+02:00",
		"2026-05-04 23:30:00 +0000 UTC", "2026-05-04 23:30:00 UTC", "2026-05-04 23:30 UTC", "23:30 UTC",
	} {
		if got, err := parseSince(text, now); err != nil || !got.Equal(want) {
			t.Errorf("%q is %v, %v", text, got, err)
		}
	}
	for _, text := range []string{"", "0", "-1h", "90", "2026-05-04 23:30", "2026-05-04 23:30 CET", "2026-05-06T00:00:00Z", "0001-01-01T00:00:00Z"} {
		if got, err := parseSince(text, now); err == nil {
			t.Errorf("%q is accepted as %v", text, got)
		}
	}
}
