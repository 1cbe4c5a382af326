package command

import (
	"errors"
	"strings"
	"time"

	"github.com/prometheus/common/model"

	"github.com/lso-exporter/lso-exporter/judge/advice"
)

// The forms in which alerts, reports, logs and the status page print a time. Each has its zone. UTC is
// the only name that stands alone, because Go would read an unknown one, such as CET, as UTC.
var (
	dateLayouts  = []string{time.RFC3339, "2006-01-02 15:04:05 -0700 MST", "2006-01-02 15:04:05 UTC", "2006-01-02 15:04 UTC"}
	clockLayouts = []string{"15:04:05 UTC", "15:04 UTC"}
)

// parseSince returns the past time that the value of --since stands for.
func parseSince(text string, now time.Time) (time.Time, error) {
	since := parseTime(text, now)
	if since.Before(time.Unix(0, 0)) || since.After(now) {
		return time.Time{}, errors.New("must be a duration such as 90m or 3d, or a past time with its zone, such as 2026-05-04T13:30:00Z or '2026-05-04 13:30 UTC'")
	}
	return since, nil
}

// parseTime returns the zero time for an unknown form. A time without a date is its latest occurrence.
func parseTime(text string, now time.Time) time.Time {
	const day = 24 * time.Hour
	for _, layout := range dateLayouts {
		if t, err := time.Parse(layout, text); err == nil {
			return t
		}
	}
	for _, layout := range clockLayouts {
		t, err := time.Parse(time.DateOnly+" "+layout, now.UTC().Format(time.DateOnly)+" "+text)
		switch {
		case err != nil:
		case t.After(now):
			return t.Add(-day)
		default:
			return t
		}
	}
	text = strings.ReplaceAll(text, " ", "") // reports print "3 m 2 s"
	ago, err := time.ParseDuration(text)
	if err != nil {
		withDays, _ := model.ParseDuration(text) // 0 after an error
		ago = time.Duration(withDays)
	}
	if ago <= 0 {
		return time.Time{}
	}
	return now.Add(-ago)
}

// withFixedSince replaces the value of --since by its time. A duration would select other transactions
// in each command that a plan prints.
func withFixedSince(flags []advice.Flag, since time.Time) []advice.Flag {
	for n, f := range flags {
		if f.Name == "--since" {
			flags[n].Value = since.UTC().Format(time.RFC3339)
		}
	}
	return flags
}
